// SPDX-License-Identifier: Apache-2.0
#include "cluster/removal_log.h"

#include "base/text.h"
#include "nats/api_subject.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/core.h>

namespace cluster {

namespace {

using base::Json;

constexpr auto kResolution = std::chrono::milliseconds(250);
constexpr auto kRetention = std::chrono::minutes(30);
constexpr std::size_t kMaxCountedRequests = 100'000;  // of one server
constexpr std::int64_t kMessageNotDeleted = 10057;    // nats-server server/errors.json
constexpr std::int64_t kNotFoundStatus = 404;

std::string account_key(const std::string& stream_key) {
  return stream_key.substr(0, stream_key.rfind('/') + 1);
}

// Returns the settings that decide which messages a stream keeps.
std::string describe_limits(const Json& config) {
  auto text = config["retention"].text();
  for (const auto* limit : {"max_msgs", "max_bytes", "max_age", "max_msgs_per_subject"})
    text += fmt::format(" {}", std::max<std::int64_t>(config[limit].integer(), 0));
  return text;
}

std::string describe_filters(const Json& config) {
  return config["filter_subject"].text() + base::join(config["filter_subjects"].texts(), " ");
}

// Avoids parsing the many requests for information, whose responses are large.
bool may_remove_data(std::string_view advisory) {
  constexpr std::array kVerbs = {
      ".DELETE.", ".PURGE.", ".UPDATE.", ".CREATE.", ".RESET.", ".RESTORE."};
  return std::ranges::any_of(kVerbs, [&](const char* verb) { return advisory.contains(verb); });
}

// Returns a text field of an advisory that precedes its client, request and response.
std::string leading_field(std::string_view advisory, std::string_view name) {
  const auto label = fmt::format("\"{}\":\"", name);
  const auto at = advisory.find(label);
  if (at == std::string_view::npos) return {};
  const auto rest = advisory.substr(at + label.size());
  return std::string(rest.substr(0, rest.find('"')));
}

}  // namespace

void RemovalLog::remember_settings(const RaftGroups& groups) {
  const std::lock_guard lock(mutex_);
  for (const auto& [key, group] : groups) {
    const auto& replica = group.replicas.front();
    settings_.try_emplace(key,
                          replica.consumer ? describe_filters(replica.consumer->config.reported)
                                           : describe_limits(replica.stream->config.reported));
  }
}

void RemovalLog::watch(const RaftGroupView& stream,
                       base::WallTime now,
                       std::function<bool()> is_connected) {
  const std::lock_guard lock(mutex_);
  watches_[account_key(stream.stream_key())] = {now, std::move(is_connected)};
}

void RemovalLog::add(const std::string& domain,
                     const std::string& account,
                     std::string_view advisory) {
  const RaftGroupView names{domain, account, {}, {}, {}};
  const auto parsed = Json::parse(may_remove_data(advisory) ? advisory : "{}");
  if (!parsed) return;
  const auto time = base::parse_time(leading_field(advisory, "timestamp"));

  const std::lock_guard lock(mutex_);
  if (const auto watch = watches_.find(names.key()); watch != watches_.end())
    watch->second.has_advisory = true;
  if (auto& times = answered_[leading_field(advisory, "server")];
      time && times.size() < kMaxCountedRequests)
    times.push_back(*time);
  // Leaf nodes pass on the advisories of their own domains.
  if (time && (*parsed)["domain"].text() == domain) add_request(names, *parsed, *time);
}

// A deletion also counts if its target is gone already, because the response to an earlier attempt
// may have been lost in the restart.
void RemovalLog::add_request(const RaftGroupView& account,
                             const Json& advisory,
                             base::WallTime time) {
  const auto subject = nats::parse_api_subject(advisory["subject"].text());
  const auto response = Json::parse(advisory["response"].text());
  if (!subject || !response) return;
  const auto& operation = subject->operation;
  const auto stream = account.key() + subject->stream;
  const auto& error = (*response)["error"];
  const bool is_gone = error["code"].integer() == kNotFoundStatus ||
                       error["err_code"].integer() == kMessageNotDeleted;
  if (!error.is_null() && !(is_gone && operation.ends_with("DELETE"))) return;

  const auto& config = (*response)["config"];
  if (operation == "STREAM.DELETE") {
    record(stream, Effect::deletes, time);
  } else if (operation == "STREAM.CREATE" || operation == "STREAM.RESTORE") {
    record(stream, Effect::creates, time);
  } else if (operation == "STREAM.MSG.DELETE") {
    record(stream, Effect::deletes_messages, time, 1);
  } else if (operation == "STREAM.PURGE") {
    const auto purged = (*response)["purged"].unsigned_integer();
    record(stream, purged > 0 ? Effect::deletes_messages : Effect::finds_nothing, time, purged);
  } else if (operation == "STREAM.UPDATE" && is_change(stream, describe_limits(config))) {
    record(stream, Effect::may_empty, time);
  } else if (operation == "CONSUMER.DELETE" || operation == "CONSUMER.RESET") {
    record(stream, Effect::changes_consumers, time);
    if (const auto consumer = stream + "/" + subject->consumer; settings_.contains(consumer))
      record(consumer, Effect::deletes, time);
  } else if (operation.starts_with("CONSUMER.") && operation.ends_with("CREATE") &&
             is_change(stream + "/" + (*response)["name"].text(), describe_filters(config))) {
    record(stream, Effect::changes_consumers, time);
  }
}

// Does not remember new groups, because applications may create any number of them.
bool RemovalLog::is_change(const std::string& key, const std::string& settings) {
  const auto known = settings_.find(key);
  return known == settings_.end() || std::exchange(known->second, settings) != settings;
}

void RemovalLog::record(const std::string& key,
                        Effect effect,
                        base::WallTime time,
                        std::uint64_t messages) {
  auto& requests = requests_[key];
  const auto is_similar = [&](const Request& earlier) {
    return earlier.effect == effect && std::chrono::abs(time - earlier.time) < kResolution;
  };
  if (const auto similar = std::ranges::find_if(requests.rbegin(), requests.rend(), is_similar);
      similar != requests.rend()) {
    similar->messages += messages;
    similar->most_messages = std::max(similar->most_messages, messages);
    return;
  }
  std::erase_if(requests, [&](const Request& earlier) { return time - earlier.time > kRetention; });
  requests.push_back({time, effect, messages, messages});
}

bool RemovalLog::is_complete(const std::string& stream_key, base::WallTime since) const {
  std::unique_lock lock(mutex_);
  const auto at = watches_.find(account_key(stream_key));
  if (at == watches_.end()) return false;
  const auto watch = at->second;
  lock.unlock();  // the connection's thread may be waiting in add()
  return watch.has_advisory && watch.since <= since && watch.is_connected();
}

// Source: nats-server server/jetstream_api.go, sendAPIResponse, which counts each advisory.
bool RemovalLog::has_missed_requests(const nats::Jsz& server) const {
  const std::lock_guard lock(mutex_);
  const auto at = answered_.find(server.server_id);
  if (at == answered_.end()) return server.api.total > 0;
  const auto seen =
      std::ranges::count_if(at->second, [&](auto time) { return time <= server.now; });
  return std::cmp_less(seen, server.api.total);
}

RemovalLog::Removals RemovalLog::find(const std::string& key, const Period& period) const {
  const std::lock_guard lock(mutex_);
  Removals found;
  const auto at = requests_.find(key);
  if (at == requests_.end()) return found;
  for (const auto& [time, effect, messages, most_messages] : at->second) {
    if (time < period.from || time > period.to) continue;
    found.is_deleted |= effect == Effect::deletes;
    found.is_created |= effect == Effect::creates;
    found.may_be_emptied |= effect == Effect::may_empty;
    found.has_empty_purge |= effect == Effect::finds_nothing;
    found.has_changed_consumers |= effect == Effect::changes_consumers;
    found.deleted_messages += messages;
    found.largest_deletion = std::max(found.largest_deletion, most_messages);
  }
  return found;
}

}  // namespace cluster
