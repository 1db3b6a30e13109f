// SPDX-License-Identifier: Apache-2.0
#include "run/leases.h"

#include "base/printable.h"
#include "base/wait.h"
#include "platform/for_each_node_parallel.h"
#include "run/control_request.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

namespace run {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

namespace {

constexpr std::int64_t kMaxGeneration = std::int64_t{1} << 53U;
constexpr int kMaxSwapAttempts = 3;
constexpr std::int64_t kFirstFormatWithRequests = 4;

// Drops the keep-alive callback, so that lease commands do not trigger a recursive renewal.
base::WaitContext wait_context_without_callbacks() {
  const auto& outer = base::wait_context();
  return {.clock = outer.clock, .stop = outer.stop, .stop_cleanup = outer.stop_cleanup};
}

Json record_to_json(const std::optional<RunRecord>& record) {
  return record ? to_json(*record) : Json();
}

// Whoever controls a server can write its record, so no text in it may start a line of the output.
Json with_printable_texts(const Json& json) {
  if (json.is_text()) return base::printable_line(json.text());
  Json::Array items;
  for (const auto& item : json.items())
    items.push_back(with_printable_texts(item));
  Json::Object fields;
  for (const auto& [key, value] : json.fields())
    fields.emplace_back(base::printable_line(key), with_printable_texts(value));
  return json.is_array() ? Json(items) : json.is_object() ? Json(fields) : json;
}

Result<Json> parse_document(const std::string& text) {
  if (text.empty()) return Json();
  auto json = with_printable_texts(TRY(Json::parse(text)));
  TRY(check_record_format(json["format"]));
  if (json["generation"].integer() > kMaxGeneration)
    return Error(ErrorCode::invalid, "its generation number is too high");
  if (!json["record"].is_null()) TRY(record_from_json(json["record"]));
  return json;
}

bool is_lease_of(const LeaseOwner& owner, const Json& lease) {
  return lease["run"].text() == owner.run && lease["host"].text() == owner.host &&
         lease["process"].text() == owner.process;
}

}  // namespace

Leases::Leases(const plan::Plan& plan,
               platform::Executors& executors,
               base::Clock& clock,
               LeaseOptions options)
    : plan_(plan), executors_(executors), clock_(clock), options_(std::move(options)) {
  std::set<std::string> names;
  for (const auto& node : plan.nodes) {
    auto* store = executors.at(node.name)->records();
    if (store != nullptr && names.insert(store->name()).second) copies_.push_back({&node, store});
  }
}

void Leases::for_each_copy(const std::function<void(Copy&)>& work) {
  const base::WaitScope scope(wait_context_without_callbacks());
  std::vector<const plan::Node*> nodes;
  for (const auto& copy : copies_)
    nodes.push_back(copy.node);
  platform::for_each_node_parallel(nodes, [&](const plan::Node& node) {
    const base::LeaseExemption exemption;
    work(*std::ranges::find(copies_, &node, &Copy::node));
  });
}

Result<Leases::Status> Leases::read_unknown_copies() {
  for_each_copy([](Copy& copy) {
    copy.failure.reset();
    if (copy.revision) return;
    if (const auto stored = copy.store->read()) {
      copy.revision = stored->revision;
      copy.document = parse_document(stored->text);
    } else {
      copy.failure = stored.error();
    }
  });
  if (!copies_.empty() && std::ranges::all_of(copies_, [](auto& copy) { return !copy.revision; }))
    return *copies_.front().failure;

  Status status;
  const Json none;
  const auto* newest = &none;
  for (const auto& copy : copies_) {
    if (!copy.revision) continue;
    if (status.obstacle.empty()) status.obstacle = find_obstacle(copy);
    if (copy.document) deliver_request((*copy.document)["lease"]);
    if (copy.document &&
        (*copy.document)["generation"].integer() > (*newest)["generation"].integer())
      newest = &*copy.document;
  }

  generation_ = (*newest)["generation"].integer();
  if (const auto& record = (*newest)["record"]; !record.is_null())
    status.record = TRY(record_from_json(record));
  return status;
}

Result<Leases::Status> Leases::read_all_copies() {
  for (auto& copy : copies_)
    copy.revision.reset();
  are_copies_current_ = false;
  return read_unknown_copies();
}

// Whoever controls one server can write the lease, and so may stop the run, but not make it roll back.
void Leases::deliver_request(const Json& lease) const {
  const auto request = parse_control_request(lease["request"]["type"].text());
  if (options_.on_request && is_lease_of(options_.self, lease) &&
      (request == ControlRequest::pause || request == ControlRequest::abort))
    options_.on_request({.request = *request, .by = lease["request"]["by"].text()});
}

std::string Leases::find_obstacle(const Copy& copy) const {
  const bool takes_over = options_.take_over && !renewed_;
  if (!copy.document) {
    if (takes_over) return {};
    return fmt::format("the run record at {} is invalid: {}; a run with --take-over discards it",
                       copy.store->name(),
                       copy.document.error().what);
  }

  const auto& lease = (*copy.document)["lease"];
  const auto expires = base::parse_time(lease["expires"].text());
  if (!expires || *expires <= clock_.wall() || is_lease_of(options_.self, lease)) return {};
  auto text = fmt::format("another run ({}, started by {}) is changing these servers",
                          lease["run"].text(),
                          lease["user"].text());
  if (lease["host"].text() == options_.self.host)
    return options_.is_alive(lease["process"].text()) ? text : "";
  if (takes_over) return {};
  return fmt::format(
      "{}; if that process is no longer running, wait {} or start the next run with --take-over",
      text,
      base::format_duration(std::chrono::ceil<std::chrono::seconds>(*expires - clock_.wall())));
}

std::optional<Conflict> Leases::find_conflict(const Status& status) const {
  const auto& found = status.record;
  const bool is_foreign = claim_.record && (!found || found->run != claim_.record->run);
  if (is_foreign && found && found->keeps_paused(claim_.record->run)) {
    return Conflict{Reason::locked,
                    fmt::format("the {} started by {} must finish first (run {}); if it has "
                                "stopped, rerun the original command",
                                found->playbook,
                                found->user,
                                found->run)};
  }
  if (is_foreign && claim_.is_recorded) {
    return Conflict{Reason::superseded,
                    found ? "taken over by " + describe_run(*found)
                          : "taken over by another run, which has since ended"};
  }

  if (!status.obstacle.empty())
    return Conflict{renewed_ ? Reason::lease_lost : Reason::locked, status.obstacle};
  if (!is_foreign || !found || record_to_json(found) == record_to_json(claim_.predecessor))
    return std::nullopt;
  return Conflict{Reason::locked,
                  describe_run(*found) + " has changed these servers since the preflight checks"};
}

// Returns false if another process has written a copy since it was read.
bool Leases::write(Json lease, const std::optional<RunRecord>& record) {
  const bool releases = lease.is_null();
  const auto document = releases && !record ? Json()
                                            : Json::object({{"format", kRecordFormat},
                                                            {"generation", ++generation_},
                                                            {"lease", std::move(lease)},
                                                            {"record", record_to_json(record)}});
  const auto text = document.is_null() ? "" : document.dump() + "\n";

  for_each_copy([&](Copy& copy) {
    const bool is_own = copy.document && is_lease_of(options_.self, (*copy.document)["lease"]);
    if (!copy.revision || (releases && !is_own)) return;
    const auto replaced = copy.store->replace(*copy.revision, text);
    if (!replaced) copy.failure = replaced.error();
    copy.revision = replaced ? *replaced : std::nullopt;
    copy.document = document;
  });
  return std::ranges::all_of(copies_, [](auto& copy) { return copy.revision || copy.failure; });
}

Result<void> Leases::renew() {
  are_copies_current_ = false;
  const auto& self = options_.self;
  for (int attempt = 1; !conflict_; ++attempt) {
    const auto status = read_unknown_copies();
    if (!status) return Error(ErrorCode::timeout, status.error().what);
    if (attempt == 1 && (!renewed_ || !claim_.record)) found_ = status->record;
    conflict_ =
        attempt > kMaxSwapAttempts
            ? Conflict{Reason::locked,
                       "another natsctl process is trying to lock the cluster at the same time"}
            : find_conflict(*status);

    const auto now = clock_.wall();
    auto lease = Json::object({{"run", self.run},
                               {"user", self.user},
                               {"host", self.host},
                               {"process", self.process},
                               {"expires", base::format_time(now + kDuration)}});
    if (conflict_ || !write(std::move(lease), claim_.record ? claim_.record : status->record))
      continue;

    renewed_ = now;
    // If natsctl was suspended during the renewal, the lease may have been taken over since.
    confirmed_ = clock_.wall() - now < kRenewInterval ? clock_.wall() : now;
    publish_fences();
    const auto failed = std::ranges::find_if(copies_, [](auto& copy) { return !copy.revision; });
    are_copies_current_ = failed == copies_.end();
    if (are_copies_current_) return {};
    return Error(
        ErrorCode::io,
        fmt::format(
            "cannot write the lease for {}: {}", failed->node->name, failed->failure->what));
  }
  return Error(ErrorCode::refused, conflict_->text);
}

// A copy that could not be written gets no fence, because a change must still be possible there to
// bring its server back.
void Leases::publish_fences() {
  const auto mark = R"("lease":{"run":)" + Json(options_.self.run).dump();
  for (auto& copy : copies_) {
    const auto fence = copy.revision ? copy.store->fence(mark) : std::nullopt;
    copy.fence = fence ? std::make_unique<platform::PublishedFence>(*fence) : nullptr;
  }
  if (!check_) check_.emplace(base::LeaseCheck{[this](auto max_age) { return confirm(max_age); }});
}

Result<void> Leases::confirm(base::nanoseconds max_age) {
  // Another thread may be renewing the lease. A simulated clock would not notice a blocked thread.
  std::unique_lock lock(mutex_, std::defer_lock);
  TRY(base::wait_until(
      {.interval = base::milliseconds(5)},
      [&] { return lock.try_lock(); },
      wait_context_without_callbacks()));
  if (conflict_) return Error(ErrorCode::refused, conflict_->text);
  const auto is_due = [&](base::nanoseconds limit) { return clock_.wall() - confirmed_ >= limit; };
  if (!renewed_ || (max_age > base::nanoseconds() && !is_due(max_age))) return {};
  auto renewed = renew();
  const auto is_held = [&] { return renewed || renewed.error().code == ErrorCode::io; };
  if (is_held() && is_due(kRenewInterval)) renewed = renew();
  return is_held() ? Result<void>() : renewed;
}

Result<Leases::Status> Leases::read() {
  const std::lock_guard lock(mutex_);
  return read_all_copies();
}

Result<std::string> Leases::send_request(const RequestReceived& request) {
  const std::lock_guard lock(mutex_);
  const auto is_held_by_other = [&](const Copy& copy) {
    return copy.revision && copy.document && !find_obstacle(copy).empty();
  };
  const Copy* carrier = nullptr;  // has the request
  std::string run;
  const auto write_request = [&]() -> Result<bool> {
    TRY(read_all_copies());
    const auto copy = std::ranges::find_if(copies_, is_held_by_other);
    if (copy == copies_.end()) return Error(ErrorCode::not_found, "no run is active");
    auto document = *copy->document;
    auto lease = document["lease"];
    run = lease["run"].text();
    if (document["format"].integer() < kFirstFormatWithRequests)
      return Error(ErrorCode::refused,
                   "an older natsctl executes it, which takes requests only on its own machine");
    lease.set("request", Json::object({{"type", name_of(request.request)}, {"by", request.by}}));
    document.set("lease", lease);
    const base::LeaseExemption exemption;
    carrier = &*copy;
    return TRY(copy->store->replace(*copy->revision, document.dump() + "\n")).has_value();
  };
  const auto is_read = [&] {
    return carrier->revision && carrier->document &&
           (*carrier->document)["lease"]["request"].is_null();
  };
  const auto has_ended = [&]() -> Result<bool> {
    TRY(read_all_copies());
    return is_read() || (carrier->revision && !is_held_by_other(*carrier));
  };
  const base::Wait wait{
      "waiting for the run to read the request", kDuration, std::chrono::seconds(1)};
  if (TRY(base::wait_until(wait, write_request)) && TRY(base::wait_until(wait, has_ended)) &&
      is_read())
    return run;
  return Error(ErrorCode::timeout, "its process has not responded, and may have been killed");
}

Result<void> Leases::hold(Claim claim) {
  const std::lock_guard lock(mutex_);
  const bool is_current = are_copies_current_ &&
                          clock_.wall() - *renewed_ < base::kMaxLeaseAgeAtChange &&
                          record_to_json(claim.record) == record_to_json(claim_.record);
  claim_ = std::move(claim);
  return is_current ? Result<void>() : renew();
}

void Leases::keep() {
  const std::unique_lock lock(mutex_, std::try_to_lock);
  if (!lock || !renewed_ || conflict_) return;
  // Ignore a failed renewal here: hold() reports it before the next change.
  if (clock_.wall() - *renewed_ >= kRenewInterval && !renew()) renewed_ = clock_.wall();
  const auto& temp = plan_.temp_node;
  if (!temp || conflict_ || clock_.wall() - kept_alive_ < temp->ttl / 8) return;
  const base::WaitScope scope(wait_context_without_callbacks());
  const base::LeaseExemption exemption;
  kept_alive_ = clock_.wall();
  static_cast<void>(executors_.at(temp->node.name)->keep_alive());  // restarted if it expires
}

std::vector<std::string> Leases::release(const std::optional<RunRecord>& record) {
  const base::CleanupScope cleanup;
  const std::lock_guard lock(mutex_);
  // If this process lost the race for the lease, release the copies that it did write.
  if (!renewed_) write(Json(), found_);
  std::vector<std::string> unreleased;
  if (renewed_ && !conflict_) {
    for (int attempt = 1; attempt <= kMaxSwapAttempts; ++attempt) {  // a request may have arrived
      if (!read_unknown_copies() || write(Json(), claim_.record ? record : found_)) break;
    }
    for (const auto& copy : copies_) {
      if (copy.failure) unreleased.push_back(copy.node->name);
    }
  }
  for (auto& copy : copies_)
    copy.fence.reset();
  renewed_.reset();
  are_copies_current_ = false;
  return unreleased;
}

bool Leases::is_held() const {
  const std::lock_guard lock(mutex_);
  return renewed_ && !conflict_;
}

std::optional<Conflict> Leases::conflict() const {
  const std::lock_guard lock(mutex_);
  return conflict_;
}

}  // namespace run
