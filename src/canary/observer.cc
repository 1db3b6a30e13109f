// SPDX-License-Identifier: Apache-2.0
#include "canary/observer.h"

#include "base/first_few.h"
#include "base/text.h"
#include "base/workers.h"
#include "cluster/io/leaders.h"
#include "cluster/removal_log.h"
#include "cluster/temp_node_access.h"
#include "findings/acceptances.h"

#include <algorithm>

#include <fmt/core.h>

namespace canary {

namespace {

constexpr std::size_t kMaxQueuedCalls = 100'000;
constexpr std::size_t kMaxCountedStreams = 16;
constexpr std::size_t kMaxCountedSubjects = 8;  // of one stream

// Returns a subject that matches the filter, e.g. "orders.x" for "orders.*".
std::string example_subject(const std::string& filter) {
  auto tokens = base::split(filter, '.');
  std::ranges::replace_if(
      tokens, [](const auto& token) { return token == "*" || token == ">"; }, "x");
  return base::join(tokens, ".");
}

// A stream leader subscribes to the stream's subjects, so /subsz counts the publishes that arrive.
// A client with the same subscription counts the same messages.
// Source: nats-server server/stream.go, subscribeToStream.
base::Result<Arrivals> fetch_arrivals(const cluster::Poller& poller,
                                      const cluster::RaftGroupView& stream) {
  const auto& leader = *stream.leader();
  auto subjects = leader.stream->config.subjects;
  subjects.resize(std::min(subjects.size(), kMaxCountedSubjects));
  Arrivals arrivals;
  for (const auto& subject : subjects) {
    const auto options = base::Json::object({{"subscriptions", true},
                                             {"account", stream.account_id()},
                                             {"test", example_subject(subject)}});
    const auto response =
        TRY(poller.request(leader.node, cluster::MonitoringEndpoint::subsz, options));

    std::map<std::pair<std::uint64_t, std::string>, std::int64_t>
        counts;  // oldest connection first
    for (const auto& match : response["subscriptions_list"].items()) {
      if (match["subject"].text() == subject && match["qgroup"].text().empty())
        counts[{match["cid"].unsigned_integer(), match["sid"].text()}] = match["msgs"].integer();
    }
    if (counts.empty()) continue;
    const auto& [id, count] = *counts.begin();
    arrivals.counter += fmt::format("{}/{} ", id.first, id.second);
    arrivals.count += count;
  }
  arrivals.taken = base::current_clock().now();
  return arrivals;
}

base::WallTime earliest_server_time(const cluster::Snapshot& now) {
  auto earliest = base::WallTime::max();
  for (const auto& [node, sample] : now.nodes) {
    if (sample.varz) earliest = std::min(earliest, sample.varz->now);
  }
  return earliest;
}

}  // namespace

// Called on several threads.
base::Result<void> Observer::subscribe_to_account(const cluster::RaftGroupView& stream) {
  auto& api = apis_.at(stream.domain);
  if (!api) return api.error();
  if (!TRY(api->has(stream)))
    return base::Error(base::ErrorCode::refused, "the stream is in a different account");
  const auto removals = poller_.removals();
  const auto receive = [inbox = inbox_, removals, domain = stream.domain, account = stream.account](
                           const net::Message& message) {
    removals->add(domain, account, message.data);
    auto call = parse_api_advisory(account, message.data);
    const std::lock_guard lock(inbox->mutex);
    if (!call) return;
    auto& queue = call->is_conflict ? inbox->conflicts : inbox->calls;
    if (queue.size() < kMaxQueuedCalls) queue.push_back(*std::move(call));
  };
  auto is_connected = TRY(api->subscribe(stream.account, kApiAdvisorySubject, receive));
  removals->watch(stream, earliest_server_time(poller_.cached()), std::move(is_connected));
  // The advisory of this request shows that the subscription works.
  if (stream.leader()) static_cast<void>(api->request(stream, "INFO"));
  return {};
}

void Observer::subscribe(const std::string& busy_node) {
  const auto now = poller_.cached();
  const auto* temp = plan_.temp_node ? now.find(plan_.temp_node->node.name) : nullptr;
  const bool has_temp_node = temp && cluster::gives_access(*temp);
  const auto route = has_temp_node ? temp->varz->server_id : busy_node;
  if (std::exchange(route_, route) == route) return;

  apis_.clear();
  unobserved_.clear();
  auto servers = now;
  std::erase_if(servers.nodes, [&](const auto& entry) {
    const auto& [node, sample] = entry;
    if (has_temp_node)
      return !cluster::gives_access(sample) &&
             !cluster::is_domain_of_temp_node(plan_, now, cluster::domain_of(sample));
    return node == busy_node || cluster::would_reject_natsctl(plan_, sample);
  });

  const auto max_accounts = 2 * cluster::max_concurrent_accounts();  // each keeps a connection
  std::set<std::pair<std::string, std::string>> accounts;
  const auto groups = cluster::shared_raft_groups(now);
  poller_.removals()->remember_settings(*groups);
  std::vector<const cluster::RaftGroupView*> streams;  // one of each account
  for (const auto& [key, group] : *groups) {
    if (!accounts.emplace(group.domain, group.account).second) continue;
    if (accounts.size() > max_accounts) {
      unobserved_.insert(group.account);
      continue;
    }
    streams.push_back(&group);
    if (!apis_.contains(group.domain))
      apis_.emplace(group.domain, cluster::open_api(plan_, poller_, servers, group.domain));
  }
  const auto subscribed =
      base::map_concurrently(streams, cluster::max_concurrent_accounts(), [&](const auto* stream) {
        return subscribe_to_account(*stream);
      });
  for (std::size_t i = 0; i < streams.size(); ++i) {
    if (!subscribed[i]) unobserved_.insert(streams[i]->account);
  }
}

void Observer::unsubscribe() {
  apis_.clear();
  route_.reset();
}

void Observer::update(const cluster::Baseline& before, const std::string& release) {
  std::unique_lock lock(inbox_->mutex);
  auto calls = std::exchange(inbox_->calls, {});
  lock.unlock();
  for (auto& call : calls)
    analysis.add_call(std::move(call));
  analysis.observe(poller_.cached(), before, release);
  update_work();
}

void Observer::update_work() {
  flows_.observe(poller_.cached(), base::current_clock().now());
  analysis.work().observe(flows_.work());
}

void Observer::discard_calls() {
  const std::lock_guard lock(inbox_->mutex);
  inbox_->calls.clear();
}

void Observer::count_rejections(std::set<std::string> scaled) {
  std::unique_lock lock(inbox_->mutex);
  const auto conflicts = std::exchange(inbox_->conflicts, {});
  lock.unlock();
  for (const auto& call : conflicts) {
    const auto path = call.kind.account + "/" + call.kind.stream;
    if (scaled.contains(path) || scaled_.contains(path)) ++rejections_[call.kind];
  }
  scaled_ = std::move(scaled);
}

std::string Observer::describe_rejections() const {
  constexpr std::size_t kMaxNamedCauses = 3;
  std::size_t total = 0;
  std::set<std::string> streams;
  std::set<std::string> applications;
  for (const auto& [kind, count] : rejections_) {
    total += count;
    streams.insert(kind.account + "/" + kind.stream);
    applications.insert(kind.application);
  }
  if (total == 0) return {};
  return fmt::format(
      "Rejected during scaling: {} from {} to create {} with a different configuration",
      base::count_of(total, "request"),
      base::first_few({applications.begin(), applications.end()}, kMaxNamedCauses),
      base::first_few({streams.begin(), streams.end()}, kMaxNamedCauses));
}

void Observer::count_arrivals() {
  const auto now = base::current_clock().now();
  auto streams = analysis.quiet_streams();
  streams.resize(std::min(streams.size(), kMaxCountedStreams));
  const auto next_count = [&](const auto* stream) -> base::Time& {
    return next_count_[{stream->key(), stream->leader()->node}];
  };
  std::erase_if(streams, [&](const auto* stream) { return now < next_count(stream); });
  auto counts = base::map_concurrently(streams, kMaxCountedStreams, [&](const auto* stream) {
    return fetch_arrivals(poller_, *stream);
  });
  for (std::size_t i = 0; i < streams.size(); ++i) {
    next_count(streams[i]) = now + kCountInterval;
    if (counts[i]) analysis.add_arrivals(streams[i]->key(), *std::move(counts[i]));
  }
}

void Observer::count_leaf_messages() {
  const auto is_untested = [&](const nats::LeafInfo& leaf) {
    return !leaf.is_spoke.value_or(false) && !analysis.has_passed(leaf);
  };
  const auto now = poller_.cached();
  for (const auto& [node, sample] : now.nodes) {
    if (!analysis.is_canary(node) || !sample.leafz ||
        std::ranges::none_of(sample.leafz->leafs, is_untested))
      continue;
    const auto leafz = poller_.request(node, cluster::MonitoringEndpoint::leafz, {});
    if (!leafz) continue;
    for (const auto& leaf : (*leafz)["leafs"].items())
      analysis.add_leaf_messages(node,
                                 {.name = leaf["name"].text(),
                                  .account = leaf["account"].text(),
                                  .id = leaf["id"].unsigned_integer()},
                                 leaf["in_msgs"].integer() + leaf["out_msgs"].integer());
  }
}

std::vector<std::string> Observer::summarize(const std::vector<std::string>& risks,
                                             bool is_complete) const {
  constexpr std::size_t kMaxNamedStreams = 5;
  std::vector<std::string> lines;
  for (const auto& error : analysis.new_errors()) {
    if (!std::ranges::contains(risks, findings::entry_for(error)) &&
        !std::ranges::contains(risks, findings::entry_for(as_inconclusive(error))))
      lines.push_back("New error in " + error.subject + ": " + error.what);
  }
  if (!is_complete || !analysis.has_canary()) return lines;

  if (const auto streams = analysis.streams_missing_watchers(); !streams.empty())
    lines.insert(lines.begin(),
                 "Watchers not recreated yet: " + base::first_few(streams, kMaxNamedStreams) +
                     ". Some clients need 30s, and some need a restart.");
  std::vector<std::string> unobserved;
  for (const auto& account : unobserved_)
    unobserved.push_back("the JetStream API in account " + account);
  lines.insert(lines.begin(), analysis.describe_coverage(std::move(unobserved)));
  return lines;
}

}  // namespace canary
