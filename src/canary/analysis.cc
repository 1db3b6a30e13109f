// SPDX-License-Identifier: Apache-2.0
#include "canary/analysis.h"

#include "base/first_few.h"
#include "canary/locked_out.h"
#include "clients/applications.h"
#include "clients/client_balance.h"
#include "cluster/client_library.h"
#include "cluster/snapshot_summary.h"
#include "findings/acceptances.h"

#include <algorithm>

#include <fmt/format.h>

namespace canary {

const findings::Kind kRegression(
    {.id = "regression",
     .severity = findings::Severity::risk,
     .why = "The failure occurs only on updated servers, so finishing the run would spread it to "
            "all servers.",
     .explanation =
         "natsctl compares how applications behave on updated and old servers: their JetStream API "
         "requests, their subscriptions, and the progress of streams and consumers. If it finds a "
         "regression, it rolls back the upgrade where that is safe. Otherwise it moves the leaders "
         "back to an old server and pauses.\n\nFix the application or the config, and try again. "
         "For example, error 10025 from 2.12 or later means that a request has an unknown field. "
         "To fix it, upgrade the client library or set `jetstream { strict: false }`."});

const findings::Kind kLoginRejected(
    {.id = "login-rejected",
     .severity = findings::Severity::risk,
     .why = "Once every server is updated, these clients would be unable to connect.",
     .explanation =
         "An updated server rejects clients or leaf nodes that the old servers accept. natsctl "
         "rolls back the upgrade if that is safe. Otherwise the run pauses.\n\nThe server log "
         "shows why they were rejected. Fix their credentials or the config, and upgrade again."});

namespace {

constexpr int kMinErrors = 3;
constexpr auto kFrequent = std::chrono::seconds(2);
// A client that loses a request in an election sends the next one after its timeout, which is 5 to
// 10 s by default. A longer silence means that the requests were a burst, as when a client reconnects.
constexpr auto kMaxRequestPause = std::chrono::seconds(10) + kFrequent;
constexpr std::size_t kMaxNames = 3;
// Clients choose their names and subjects, so memory must be bounded.
constexpr std::size_t kMaxUncountedCalls = 100'000;
constexpr std::size_t kMaxRequestKinds = 10'000;

// The other requests go to the leader of their stream or consumer.
bool goes_to_meta_leader(const RequestKind& kind) {
  return kind.stream.empty() ||
         !(kind.operation.ends_with(".INFO") || kind.operation.starts_with("STREAM.MSG."));
}

std::string stream_path(const RequestKind& kind) {
  return kind.account + "/" + kind.stream;
}

// Libraries create and drop inboxes by themselves.
std::set<std::string> subjects_of(const nats::ConnInfo& client) {
  std::set subjects(client.subscriptions_list.begin(), client.subscriptions_list.end());
  std::erase_if(subjects, [](const auto& subject) {
    return subject.starts_with('_') || subject.starts_with('$');
  });
  return subjects;
}

// Returns how many messages the group's leader has stored or delivered.
std::uint64_t position_of(const cluster::RaftGroupView& group) {
  const auto& leader = *group.leader();
  return leader.consumer ? leader.consumer->delivered.consumer_seq : leader.stream->state.last_seq;
}

}  // namespace

bool is_regression(const std::string& risk) {
  const auto id = findings::id_of(risk);
  return id == kRegression.id || id == kLoginRejected.id;
}

std::string kind_of(const nats::LeafInfo& leaf) {
  return "leaf node " + leaf.account +
         (leaf.name.empty() ? "" : "/" + cluster::application_name({.name = leaf.name}));
}

findings::Finding login_rejected(const cluster::Sample& node,
                                 const std::vector<std::string>& instances) {
  return kLoginRejected.at(
      node.node,
      fmt::format("On version {}, the server rejects {} with an authentication failure.",
                  node.varz->version,
                  base::first_few(instances, kMaxNames)),
      "Check the server log.");
}

void Analysis::observe(const cluster::Snapshot& now,
                       const cluster::Baseline& before,
                       const std::string& release) {
  rejected_logins_.clear();
  for (const auto& [node, baseline] : before) {
    const auto* sample = now.find(node);
    if (!sample || !sample->varz) continue;
    const bool is_changed = release.empty()
                                ? sample->varz->config_load_time != baseline.config_loaded
                                : sample->varz->version == release;
    (is_changed ? canaries_ : old_servers_).insert(node);
    (is_changed ? old_servers_ : canaries_).erase(node);
    time_ = sample->varz->now;
    if (cluster::led_meta_group(*sample)) is_meta_leader_canary_ = is_changed;
    if (!is_changed) continue;
    if (const auto locked_out = find_locked_out(before, now, node); locked_out.is_significant())
      rejected_logins_.push_back(login_rejected(*sample, locked_out.instances));
  }
  // Without an old server, credentials that have just expired look the same.
  if (old_servers_.empty()) rejected_logins_.clear();

  std::erase_if(uncounted_, [&](const ApiCall& call) {
    const auto* sample = now.find(call.server);
    if (!sample) return true;
    if (!sample->varz || sample->varz->now < call.time) return false;
    const auto changed = release.empty() ? sample->varz->config_load_time : sample->varz->start;
    count(call, is_canary(call.server) && call.time >= changed);
    return true;
  });
  observe_clients(now);
  groups_ = cluster::shared_raft_groups(now);
  observe_streams();
}

// ---- JetStream API

void Analysis::add_call(ApiCall call) {
  if (uncounted_.size() < kMaxUncountedCalls) uncounted_.push_back(std::move(call));
}

void Analysis::count(const ApiCall& call, bool is_of_canary) {
  if (requests_.size() >= kMaxRequestKinds && !requests_.contains(call.kind)) return;
  auto& requests = requests_[call.kind];
  if (is_of_canary && call.error_code == 0) {
    requests.has_succeeded = true;
  } else if (is_of_canary) {
    ++requests.errors;
    requests.last_error = call;
  } else if (call.error_code == 0) {
    ++requests.old_successes;
    requests.is_confirmed |= requests.errors >= kMinErrors;
    requests.interval = call.time - std::exchange(requests.last_old_success, call.time);
  } else {
    requests.old_errors.insert(call.error_code);
  }
}

bool Analysis::has_new_errors() const {
  return std::ranges::any_of(requests_, [&](const auto& entry) {
    const auto& requests = entry.second;
    return requests.is_failing() && requests.errors < kMinErrors &&
           time_ - requests.last_error->time < 2 * kFrequent;
  });
}

bool Analysis::expects_requests() const {
  std::set<std::string> led;
  for (const auto& [key, stream] : streams_) {
    if (is_canary(leader_of(key))) led.insert(stream.path);
  }
  return std::ranges::any_of(requests_, [&](const auto& entry) {
    const auto& [kind, requests] = entry;
    return requests.is_untested() && requests.interval <= kFrequent &&
           time_ - requests.last_old_success <= kMaxRequestPause &&
           (goes_to_meta_leader(kind) ? is_meta_leader_canary_ : led.contains(stream_path(kind)));
  });
}

std::set<std::string> Analysis::untested_requests() const {
  std::set<std::string> untested;
  std::set<std::string> tested;  // for any stream
  for (const auto& [kind, requests] : requests_) {
    // An ordered consumer sends a few requests whenever it moves.
    const bool is_regular =
        requests.old_successes >= kMinErrors && !kind.operation.ends_with(".DELETE");
    if (is_regular || !requests.is_untested())
      (requests.is_untested() ? untested : tested)
          .insert(kind.operation + " by " + kind.application);
  }
  std::erase_if(untested, [&](const auto& name) { return tested.contains(name); });
  return untested;
}

// ---- Clients

void Analysis::observe_clients(const cluster::Snapshot& now) {
  untested_clients_.clear();
  for (const auto& [node, sample] : now.nodes) {
    auto& names = is_canary(node) ? tested_clients_ : untested_clients_;
    if (is_canary(node)) names.merge(cluster::accepted_applications(sample));
    if (!sample.leafz) continue;
    for (const auto& leaf : sample.leafz->leafs) {
      if (!leaf.is_spoke.value_or(false)) names.insert(kind_of(leaf));
    }
  }
  std::erase_if(untested_clients_,
                [&](const auto& name) { return tested_clients_.contains(name); });
}

void Analysis::add_connections(const clients::Connections& all) {
  for (const auto& [node, client] : all) {
    if (!clients::is_application(client)) continue;
    // The temporary node is neither old nor a member, and runs the new release.
    const bool is_old = old_servers_.contains(node);
    (is_old ? untested_clients_ : tested_clients_).insert(cluster::application_name(client));
    // A server with very many subscriptions is not asked for their subjects.
    if (client.name.empty() || std::ssize(client.subscriptions_list) < client.subscriptions)
      continue;
    const auto name = clients::application_of(client).name;
    const auto subjects = subjects_of(client);
    auto& subscriber = subscribers_.try_emplace(name, Subscriber{subjects}).first->second;
    if (is_old) {
      subscriber.instances.insert(cluster::instance_name(client));
      subscriber.is_exempt |= subjects != subscriber.subjects;
      if (auto& loss = subscriber.loss) {
        const auto& failed = loss->client->client;
        loss->is_regression |= client.start > failed.start &&
                               cluster::instance_name(client) == cluster::instance_name(failed);
      }
    } else if (is_canary(node) && subscriber.instances.contains(cluster::instance_name(client))) {
      std::vector<std::string> lost;
      std::ranges::set_difference(subscriber.subjects, subjects, std::back_inserter(lost));
      subscriber.is_exempt |= lost.empty() || !std::ranges::includes(subscriber.subjects, subjects);
      const auto what = fmt::format("On {}, this application no longer subscribes to {}.",
                                    node,
                                    base::first_few(lost, kMaxNames));
      if (subscriber.is_exempt || (subscriber.loss && subscriber.loss->is_regression)) continue;
      subscriber.loss =
          Failure{.finding = kRegression.at(name, what, "Check the server log on " + node + "."),
                  .is_regression = false,
                  .client = {{node, client}}};
    }
  }
  std::erase_if(untested_clients_,
                [&](const auto& name) { return tested_clients_.contains(name); });
}

// ---- Streams and consumers

std::string Analysis::leader_of(const std::string& key) const {
  const auto group = groups_->find(key);
  return group != groups_->end() && group->second.leader() ? group->second.leader()->node : "";
}

void Analysis::observe_streams() {
  for (const auto& [key, group] : *groups_) {
    const auto* leader = group.consumer.empty() ? group.leader() : nullptr;
    if (!leader || nats::is_internal(*leader->stream)) continue;
    const auto last = leader->stream->state.last_seq;
    auto& stream = streams_.try_emplace(key, Stream{group.path(), last}).first->second;
    stream.is_written |= last > stream.first_seen;
    stream.is_tested |= is_canary(leader->node);
  }
}

std::vector<std::string> Analysis::untested_streams() const {
  std::set<std::string> requested;
  for (const auto& [kind, requests] : requests_)
    requested.insert(stream_path(kind));
  std::vector<std::string> keys;
  for (const auto& [key, stream] : streams_) {
    if (!stream.is_tested && groups_->contains(key) &&
        (stream.is_written || requested.contains(stream.path)))
      keys.push_back(key);
  }
  std::stable_partition(keys.begin(), keys.end(), [&](const auto& key) {
    return requested.contains(streams_.at(key).path);
  });
  return keys;
}

void Analysis::add_stalls(const std::vector<cluster::Stall>& stalls) {
  using enum cluster::Stall::Cause;
  for (const auto& stall : stalls) {
    const auto leader = leader_of(stall.key);
    if ((stall.cause != no_deliveries && stall.cause != no_messages) || !is_canary(leader) ||
        !old_servers_.contains(stall.flowing_leader))
      continue;
    const auto& group = groups_->at(stall.key);
    const auto what = fmt::format("No messages were {} while {} was the leader.",
                                  stall.cause == no_messages ? "stored" : "delivered",
                                  leader);
    stalls_.try_emplace(
        stall.key,
        StalledGroup{{.finding = kRegression.at(
                          group.path(), what, "Check the server log on " + leader + "."),
                      .stream = cluster::path_of(group.stream_key()),
                      .is_regression = false},
                     position_of(group)});
  }
  // An election also takes a stall off the list, so only a new message shows that it has ended.
  for (auto at = stalls_.begin(); at != stalls_.end();) {
    auto& [key, stalled] = *at;
    const auto leader = leader_of(key);
    const bool has_resumed = !leader.empty() && position_of(groups_->at(key)) > stalled.position;
    stalled.failure.is_regression |= has_resumed && old_servers_.contains(leader);
    at = has_resumed && !stalled.failure.is_regression ? stalls_.erase(at) : std::next(at);
  }
}

// ---- The result

std::vector<Failure> Analysis::failures() const {
  std::vector<Failure> all;
  for (const auto& finding : rejected_logins_)
    all.push_back({finding});
  for (const auto& [kind, requests] : requests_) {
    if (!requests.is_failing() || requests.errors < kMinErrors) continue;
    const auto& call = *requests.last_error;
    // If no old server can take over, it counts that the request used to work, and keeps failing.
    const bool is_regression =
        requests.is_confirmed || (requests.old_successes > 0 && time_ - call.time < kFrequent);
    if (requests.is_dismissed && !is_regression) continue;
    const auto what = fmt::format("{} rejects this application's {}{} requests: {} (error {}).",
                                  call.server,
                                  kind.operation,
                                  kind.stream.empty() ? "" : "." + kind.stream,
                                  call.error,
                                  call.error_code);
    all.push_back({kRegression.at(kind.account + "/" + kind.application, what),
                   stream_path(kind),
                   goes_to_meta_leader(kind),
                   is_regression});
  }
  for (const auto& [name, subscriber] : subscribers_) {
    if (subscriber.loss && !subscriber.is_exempt) all.push_back(*subscriber.loss);
  }
  for (const auto& [key, stalled] : stalls_)
    all.push_back(stalled.failure);
  return all;
}

void Analysis::dismiss_unconfirmed() {
  std::erase_if(stalls_, [](const auto& entry) { return !entry.second.failure.is_regression; });
  for (auto& [kind, requests] : requests_) {
    requests.is_dismissed = requests.errors >= kMinErrors;
  }
  for (auto& [name, subscriber] : subscribers_)
    subscriber.is_exempt |= subscriber.loss && !subscriber.loss->is_regression;
}

}  // namespace canary
