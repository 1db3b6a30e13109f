// SPDX-License-Identifier: Apache-2.0
#include "canary/analysis.h"

#include "base/first_few.h"
#include "base/text.h"
#include "canary/locked_out.h"
#include "clients/client_balance.h"
#include "cluster/client_library.h"
#include "cluster/snapshot_summary.h"
#include "findings/acceptances.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace canary {

const findings::Kind kRegression(
    {.id = "regression",
     .severity = findings::Severity::risk,
     .why = "The failure occurs only on updated servers, so finishing the run would spread it to "
            "all servers.",
     .explanation =
         "Publishes failed on an updated server, and worked again when "
         "natsctl moved the leaders to an old server, twice in a row. natsctl rolls back the "
         "upgrade "
         "where that is safe. Otherwise it pauses, with the leaders on an old server."
         "\n\nFix the application or the config, and try again."});

const findings::Kind kRequestsRejected(
    {.id = "requests-rejected",
     .severity = findings::Severity::risk,
     .why = "The requests fail only on updated servers, so finishing the run would break them on "
            "all servers.",
     .explanation =
         "JetStream API requests failed on an updated server, and worked again when natsctl moved "
         "the leaders to an old server, twice in a row. The run pauses, with the leaders on an old "
         "server. natsctl does not roll back by itself, because it learns about these requests "
         "from API advisories, which any client can publish in its own account."
         "\n\nIf the application does not see these errors, accept the risk. Otherwise, roll back, "
         "or fix the application or the config and resume. "
         "For example, error 10025 from 2.12 or later means that a request has an unknown field. "
         "To fix it, upgrade the client library or set `jetstream { strict: false }`."});

const findings::Kind kAuthRejected(
    {.id = "auth-rejected",
     .severity = findings::Severity::risk,
     .why = "Once every server is updated, these clients would be unable to connect.",
     .explanation =
         "An updated server rejects clients or leaf nodes that the old servers accept. natsctl "
         "rolls back the upgrade if that is safe. Otherwise the run pauses.\n\nThe server log "
         "shows why they were rejected. Fix their credentials or the config, and upgrade again."});

const findings::Kind kInconclusive(
    {.id = "canary-inconclusive",
     .severity = findings::Severity::risk,
     .why = "Either the update or a change to the application has caused the failure.",
     .explanation = "Something that worked earlier in the run keeps failing on updated servers, "
                    "and natsctl could not "
                    "compare it with an old server. The traffic may be too infrequent, or no old "
                    "server can take it over. "
                    "natsctl never rolls back without that comparison. It pauses while an old "
                    "server remains, and otherwise "
                    "finishes with exit code 6.\n\nCheck whether the application has changed. If "
                    "it has not, roll back."});

namespace {

using State = Comparison::State;

constexpr auto kFrequent = std::chrono::seconds(2);
// A client that loses a request in an election sends the next one after its timeout, which is 5 to
// 10 s by default. A longer silence means that the requests were a burst, as when a client reconnects.
constexpr auto kMaxRequestPause = std::chrono::seconds(10) + kFrequent;
constexpr std::size_t kMaxNames = 3;
// Clients choose their names and subjects, so memory must be bounded.
constexpr std::size_t kMaxUncountedCalls = 100'000;
constexpr std::size_t kMaxRequestKinds = 10'000;

constexpr std::uint64_t kMaxSuccessesPerSample = 3;
constexpr int kNotStored = -1;  // stands for the error code, which only the publisher sees
constexpr auto kMinWatcherAge = std::chrono::seconds(5);

// Returns whether the meta leader validates this request, even if another leader responds to it.
bool goes_to_meta_leader(const RequestKind& kind) {
  return kind.stream.empty() ||
         !(kind.operation.ends_with(".INFO") || kind.operation.starts_with("STREAM.MSG."));
}

std::string stream_path(const RequestKind& kind) {
  return kind.account + "/" + kind.stream;
}

std::string finding_subject(const RequestKind& kind) {
  return kind.account + "/" + kind.application;
}

findings::Finding request_rejected(const ApiCall& call) {
  const auto& kind = call.kind;
  return kRequestsRejected.at(
      finding_subject(kind),
      fmt::format("{} rejected this application's {}{} request: {} (error {}).",
                  call.server,
                  kind.operation,
                  kind.stream.empty() ? "" : "." + kind.stream,
                  call.error,
                  call.error_code));
}

findings::Finding publishes_rejected(const std::string& stream, const std::string& leader) {
  return kRegression.at(stream,
                        leader + " received publishes for this stream, but did not store them.",
                        "Check the publishers for errors or duplicates.");
}

// A full stream with `discard: new` rejects publishes by design. The next message may not fit even
// though a few bytes are free.
bool is_full(const nats::StreamDetail& stream) {
  const auto is_reached = [](std::uint64_t used, std::int64_t limit) {
    return limit > 0 && std::cmp_greater_equal(used, limit - limit / 10);
  };
  return stream.config.discard == "new" &&
         (is_reached(stream.state.messages, stream.config.max_msgs) ||
          is_reached(stream.state.bytes, stream.config.max_bytes));
}

// Key-value watchers and other ordered consumers are lost with their server.
bool is_active_watcher(const cluster::RaftGroupView& group, const cluster::GroupReplica& leader) {
  return group.may_be_recreated() &&
         (leader.consumer->push_bound || leader.consumer->num_waiting > 0);
}

std::optional<std::uint64_t> last_seq_before_run(const cluster::Baseline& before,
                                                 const std::string& key) {
  const auto first = before.find(cluster::kWholeCluster);
  if (first == before.end() || !first->second.jetstream) return std::nullopt;
  const auto& streams = first->second.jetstream->streams;
  return streams.contains(key) ? std::optional(streams.at(key).last_seq) : std::nullopt;
}

}  // namespace

bool is_regression(const std::string& risk) {
  const auto id = findings::id_of(risk);
  return id == kRegression.id || id == kAuthRejected.id;
}

bool is_traffic_failure(const findings::Finding& finding) {
  return finding.id == kRegression.id || finding.id == kRequestsRejected.id ||
         finding.id == kInconclusive.id;
}

std::string kind_of(const nats::LeafInfo& leaf) {
  return "leaf node " + leaf.account +
         (leaf.name.empty() ? "" : "/" + cluster::application_name({.name = leaf.name}));
}

findings::Finding describe_auth_rejection(const cluster::Sample& node,
                                          const std::vector<std::string>& instances) {
  return kAuthRejected.at(
      node.node,
      fmt::format("On version {}, the server rejects {} with an authentication failure.",
                  node.varz->version,
                  base::first_few(instances, kMaxNames)),
      "Check the server log.");
}

findings::Finding as_inconclusive(const findings::Finding& finding) {
  return kInconclusive.at(finding.subject, finding.what, finding.remedy);
}

void Analysis::observe(const cluster::Snapshot& now,
                       const cluster::Baseline& before,
                       const std::string& release) {
  for (const auto& [node, baseline] : before) {
    const auto* sample = now.find(node);
    if (!sample || !sample->varz) continue;
    const auto& varz = *sample->varz;
    if (release.empty() ? varz.config_load_time != baseline.config_loaded
                        : varz.version == release) {
      changed_at_.try_emplace(node, release.empty() ? varz.config_load_time : varz.start);
      change_times_.try_emplace(node, sample->taken - (varz.now - changed_at_.at(node)));
      old_servers_.erase(node);
    } else {
      old_servers_.insert(node);
      changed_at_.erase(node);
      change_times_.erase(node);
    }

    time_ = varz.now;
    // On a large cluster, /varz is much more recent than /jsz.
    if (varz.jetstream["meta"]["leader"].text() == node && meta_leader_ != node) {
      previous_meta_leader_ = std::exchange(meta_leader_, node);
      meta_leader_since_ = varz.now;
    }
  }

  work_.set_canaries(change_times_);
  groups_ = cluster::shared_raft_groups(now);
  count_calls(now);
  observe_auth_results(now, before);
  observe_clients(now);
  observe_streams(before);
}

std::set<std::string> Analysis::servers_on(Side side) const {
  if (side == Side::old_server) return old_servers_;
  std::set<std::string> canaries;
  for (const auto& [node, time] : changed_at_)
    canaries.insert(node);
  return canaries;
}

// ---- JetStream API

void Analysis::add_call(ApiCall call) {
  if (uncounted_.size() < kMaxUncountedCalls) uncounted_.push_back(std::move(call));
}

// Counts calls in order, stopping at the first one that is newer than its server's latest sample.
void Analysis::count_calls(const cluster::Snapshot& now) {
  // Any client can publish an advisory, and one from the far future would hold back all others.
  constexpr auto kMaxLead = std::chrono::seconds(30);
  for (; !uncounted_.empty(); uncounted_.pop_front()) {
    const auto& call = uncounted_.front();
    const auto* sample = now.find(call.server);
    if (!sample) continue;
    if (!sample->varz) return;
    if (call.time > sample->varz->now + kMaxLead) continue;
    if (call.time > sample->varz->now) return;
    count(call);
  }
}

void Analysis::count(const ApiCall& call) {
  if (requests_.size() >= kMaxRequestKinds && !requests_.contains(call.kind)) return;
  auto& requests = requests_[call.kind];
  auto& comparison = requests.comparison;
  if (worked_before_.contains(finding_subject(call.kind))) comparison.assume_worked();
  requests.interval = call.time - std::exchange(requests.last_seen, call.time);

  const auto side_at_call = [&](const std::string& node) {
    return is_canary(node) && call.time >= changed_at_.at(node) ? Side::canary : Side::old_server;
  };
  const bool knows_meta_leader = !meta_leader_.empty() && call.time >= meta_leader_since_;
  if (call.error_code != 0) {
    requests.last_error = call;
    requests.fails_on_meta_leader = goes_to_meta_leader(call.kind) &&
                                    (call.server == meta_leader_ ||
                                     (!knows_meta_leader && call.server == previous_meta_leader_));
    return comparison.add_error(side_at_call(call.server), call.error_code, call.time);
  }

  requests.has_canary_responded |= side_at_call(call.server) == Side::canary;
  requests.has_passed_meta_leader |=
      knows_meta_leader && side_at_call(meta_leader_) == Side::canary;
  // If the meta leader returned the error, credit a success to the meta leader's side too.
  if (!requests.fails_on_meta_leader) return comparison.add_success(side_at_call(call.server));
  if (knows_meta_leader) comparison.add_success(side_at_call(meta_leader_));
}

Verdict Analysis::verdict_of(const RequestKind& kind, const Requests& requests) const {
  const bool needs_meta_leader = goes_to_meta_leader(kind) && !meta_leader_.empty();
  const bool covers_all_roles =
      requests.has_canary_responded && (requests.has_passed_meta_leader || !needs_meta_leader);
  const auto verdict = requests.comparison.verdict(time_);
  return verdict == Verdict::passed && !covers_all_roles ? Verdict::not_covered : verdict;
}

// ---- Clients

void Analysis::observe_auth_results(const cluster::Snapshot& now, const cluster::Baseline& before) {
  std::set<std::string> leafs_on_old_servers;
  for (const auto& node : old_servers_) {
    const auto* sample = now.find(node);
    if (!sample) continue;
    if (sample->auth_results) {
      for (const auto& [instance, application] : sample->auth_results->rejected)
        rejected_by_old_servers_.insert(instance);
    }
    if (!sample->leafz) continue;
    for (const auto& leaf : sample->leafz->leafs)
      leafs_on_old_servers.insert(leaf.name);
  }

  auth_rejections_.clear();
  for (const auto& [node, time] : changed_at_) {
    auto locked_out = find_locked_out(before, now, node);
    auto& instances = locked_out.instances;
    std::erase_if(instances,
                  [&](const auto& name) { return rejected_by_old_servers_.contains(name); });
    if (instances.empty()) continue;
    // A leaf node tries another server only while it is disconnected.
    const bool has_leaf_returned = std::ranges::any_of(instances, [&](const std::string& name) {
      return leafs_on_old_servers.contains(name.substr(0, name.rfind(" (")));
    });
    auth_rejections_[node] = {describe_auth_rejection(*now.find(node), instances),
                              instances,
                              locked_out.is_significant(),
                              has_leaf_returned};
  }
}

void Analysis::observe_clients(const cluster::Snapshot& now) {
  untested_clients_.clear();
  for (const auto& [node, sample] : now.nodes) {
    auto& names = is_canary(node) ? tested_clients_ : untested_clients_;
    if (is_canary(node)) {
      for (const auto& application : cluster::accepted_applications(sample))
        names.insert(fleets_.generalize(application));
    }
    if (!sample.leafz) continue;
    for (const auto& leaf : sample.leafz->leafs) {
      if (!leaf.is_spoke.value_or(false)) names.insert(*applications_.insert(kind_of(leaf)).first);
    }
  }
  std::erase_if(untested_clients_,
                [&](const auto& name) { return tested_clients_.contains(name); });
}

std::string Analysis::application_name(const nats::ConnInfo& client) const {
  return fleets_.generalize(cluster::application_name(client));
}

void Analysis::add_connections(const clients::Connections& all, base::Time time) {
  work_.add_connections(all, time);
  fleets_.detect(clients::without_nodes(all));
  for (const auto& [node, client] : all) {
    if (!clients::is_application(client)) continue;
    // The temporary node runs the new version, so its clients count as tested.
    const bool is_old = old_servers_.contains(node);
    (is_old ? untested_clients_ : tested_clients_)
        .insert(*applications_.insert(application_name(client)).first);
    // Only a new, named connection proves that an old server accepts the client. An older one may
    // have used different credentials, and an unnamed one may belong to a different application.
    for (auto& [canary, rejected] : auth_rejections_) {
      rejected.works_on_old_server |=
          is_old && !client.name.empty() && client.start >= changed_at_.at(canary) &&
          std::ranges::contains(rejected.instances, cluster::instance_name(client));
    }
  }
  std::erase_if(untested_clients_,
                [&](const auto& name) { return tested_clients_.contains(name); });
}

void Analysis::add_leaf_messages(const std::string& node,
                                 const nats::LeafInfo& leaf,
                                 std::int64_t count) {
  if (leaf_messages_.try_emplace({node, leaf.id, leaf.name}, count).first->second < count)
    working_leafs_.insert(kind_of(leaf));
}

// ---- Streams

void Analysis::observe_streams(const cluster::Baseline& before) {
  std::map<std::string, int> watchers;
  for (const auto& [key, group] : *groups_) {
    const auto* leader = group.leader();
    if (!leader || nats::is_internal(*leader->stream)) continue;
    if (leader->consumer) {
      // Clients also create such consumers for a moment, for example to list keys.
      if (is_active_watcher(group, *leader) &&
          (has_canary() || time_ - group.created() >= kMinWatcherAge))
        ++watchers[group.stream_key()];
      continue;
    }

    const auto [at, is_new] = streams_.try_emplace(key);
    auto& stream = at->second;
    if (is_new) {
      stream.path = group.path();
      stream.last_seq = last_seq_before_run(before, key).value_or(leader->stream->state.last_seq);
    }
    if (worked_before_.contains(stream.path)) stream.comparison.assume_worked();
    observe_publishes(stream, *leader);
  }

  for (auto& [key, stream] : streams_) {
    stream.watchers = watchers[key];
    if (!has_canary()) stream.watchers_before = std::max(stream.watchers_before, stream.watchers);
  }
}

// Duplicates and compare-and-swap conflicts are not stored either, but a healthy stream still grows.
// So publishes count as rejected only while the stream stores nothing at all.
void Analysis::observe_publishes(Stream& stream, const cluster::GroupReplica& leader) const {
  const auto requested = leader.sample->requested;
  if (std::exchange(stream.sampled, requested) == requested) return;
  const auto side = side_of(leader.node);
  // A server that leads a stream both before and after its restart is a new leader, too.
  const bool is_first_canary =
      side == Side::canary && !std::exchange(stream.was_led_by_canary, true);
  const bool is_same_leader =
      std::exchange(stream.leader, leader.node) == leader.node && !is_first_canary;

  const auto last_seq = leader.stream->state.last_seq;
  const auto stored = last_seq - std::min(last_seq, std::exchange(stream.last_seq, last_seq));
  if (stored > 0) {
    stream.comparison.assume_worked();
    stream.last_growth = time_;
  }
  if (stored > 0 || !is_same_leader || is_full(*leader.stream)) stream.arrivals.clear();

  // Growth in a new leader's first sample may have happened under the previous leader.
  stream.is_growing = stored > 0 && is_same_leader;
  // The stream recovered on a canary, so rejections are normal for it, as with a contended lock.
  if (stream.is_growing && side == Side::canary && stream.comparison.state() == State::failing)
    stream.comparison.excuse(kNotStored);
  for (std::uint64_t i = 0; stream.is_growing && i < std::min(stored, kMaxSuccessesPerSample); ++i)
    stream.comparison.add_success(side);

  for (auto& arrivals = stream.arrivals;
       arrivals.size() > 1 && arrivals[1].taken + kMaxStoreDelay <= requested;
       arrivals.pop_front()) {
    stream.comparison.add_error(side, kNotStored, time_);
    stream.rejecting_leader = leader.node;
  }
}

void Analysis::add_arrivals(const std::string& key, Arrivals arrivals) {
  auto& known = streams_.at(key).arrivals;
  if (!known.empty() && known.back().counter != arrivals.counter) known.clear();
  if (known.empty() || arrivals.count > known.back().count) known.push_back(std::move(arrivals));
}

bool Analysis::has_publishes_in_flight() const {
  return std::ranges::any_of(streams_, [&](const auto& entry) {
    const auto& stream = entry.second;
    return stream.arrivals.size() > 1 && is_canary(stream.leader) &&
           !stream.comparison.has_new_error();
  });
}

std::vector<const cluster::RaftGroupView*> Analysis::quiet_streams() const {
  std::vector<const cluster::RaftGroupView*> quiet;
  for (const auto& [key, stream] : streams_) {
    const auto group = groups_->find(key);
    const bool has_leader = group != groups_->end() && group->second.leader() != nullptr;
    if (has_leader && stream.comparison.has_worked() && !stream.is_growing)
      quiet.push_back(&group->second);
  }
  std::ranges::stable_sort(quiet, std::greater(), [&](const auto* group) {
    const auto& stream = streams_.at(group->key());
    const bool is_unverified =
        is_canary(stream.leader) && stream.comparison.verdict(time_) != Verdict::passed;
    return std::tuple(
        stream.comparison.state() != State::working, is_unverified, stream.last_growth);
  });
  return quiet;
}

std::vector<std::string> Analysis::untested_streams() const {
  std::set<std::string> requested;
  for (const auto& [kind, requests] : requests_)
    requested.insert(stream_path(kind));
  std::vector<std::string> keys;
  for (const auto& [key, stream] : streams_) {
    if (!stream.was_led_by_canary && groups_->contains(key) &&
        (stream.comparison.has_worked() || requested.contains(stream.path)))
      keys.push_back(key);
  }
  std::stable_partition(keys.begin(), keys.end(), [&](const auto& key) {
    return requested.contains(streams_.at(key).path);
  });
  return keys;
}

std::vector<std::string> Analysis::streams_missing_watchers() const {
  std::vector<std::string> streams;
  for (const auto& [key, stream] : streams_) {
    if (stream.watchers < stream.watchers_before && groups_->contains(key))
      streams.push_back(fmt::format("{} ({} of {})",
                                    stream.path,
                                    stream.watchers_before - stream.watchers,
                                    stream.watchers_before));
  }
  return streams;
}

// ---- The result

bool Analysis::expects_traffic() const {
  const auto is_awaited =
      [&](const Comparison& comparison, Verdict verdict, base::WallTime last_seen) {
        return verdict == Verdict::not_covered && comparison.has_worked() &&
               !comparison.has_new_error() && time_ - last_seen <= kMaxRequestPause;
      };

  std::set<std::string> led_by_canary;
  for (const auto& [key, stream] : streams_) {
    if (!is_canary(stream.leader)) continue;
    led_by_canary.insert(stream.path);
    if (is_awaited(stream.comparison, stream.comparison.verdict(time_), stream.last_growth))
      return true;
  }

  return std::ranges::any_of(requests_, [&](const auto& entry) {
    const auto& [kind, requests] = entry;
    return is_awaited(requests.comparison, verdict_of(kind, requests), requests.last_seen) &&
           requests.interval <= kFrequent &&
           (goes_to_meta_leader(kind) ? is_canary(meta_leader_)
                                      : led_by_canary.contains(stream_path(kind)));
  });
}

std::vector<Suspicion> Analysis::suspicions() const {
  std::vector<Suspicion> all;
  for (const auto& [node, rejected] : auth_rejections_) {
    if (rejected.works_on_old_server) {
      all.push_back({rejected.finding, State::regression, Verdict::regression});
    } else if (rejected.is_significant) {
      all.push_back({rejected.finding, State::failing, Verdict::inconclusive});
    }
  }

  for (const auto& [key, stream] : streams_) {
    const auto& comparison = stream.comparison;
    if (comparison.state() == State::working) continue;
    all.push_back({publishes_rejected(stream.path, stream.rejecting_leader),
                   comparison.state(),
                   comparison.verdict(time_),
                   comparison.last_error(),
                   stream.path});
  }

  // These come last, because the first finding decides whether the run is rolled back.
  for (const auto& [kind, requests] : requests_) {
    const auto& comparison = requests.comparison;
    if (comparison.state() == State::working) continue;
    all.push_back({request_rejected(*requests.last_error),
                   comparison.state(),
                   comparison.verdict(time_),
                   comparison.last_error(),
                   stream_path(kind),
                   goes_to_meta_leader(kind),
                   kind.operation.starts_with("CONSUMER.")});
  }
  return all;
}

findings::Findings Analysis::new_errors() const {
  findings::Findings errors;
  for (const auto& [node, rejected] : auth_rejections_)
    errors.push_back(rejected.finding);
  for (const auto& [kind, requests] : requests_) {
    if (requests.comparison.has_new_error())
      errors.push_back(request_rejected(*requests.last_error));
  }
  for (const auto& [key, stream] : streams_) {
    // Ignore publishes that old servers do not store either: they may be duplicates or conflicts.
    if (stream.comparison.state() != State::working)
      errors.push_back(publishes_rejected(stream.path, stream.rejecting_leader));
  }
  return errors;
}

std::set<std::string> Analysis::passed_applications() const {
  auto passed = working_leafs_;
  for (const auto& application : work_.passed_applications())
    passed.insert(fleets_.generalize(application));
  for (const auto& [kind, requests] : requests_) {
    // A client asks for its consumer whenever it reconnects or misses heartbeats.
    if (verdict_of(kind, requests) == Verdict::passed && kind.operation != "CONSUMER.INFO")
      passed.insert(fleets_.generalize(kind.application));
  }
  for (const auto& application : work_.doubted_applications())
    passed.erase(fleets_.generalize(application));
  return passed;
}

std::string Analysis::describe_coverage(std::vector<std::string> unobserved) const {
  std::vector<std::string> uncovered;
  std::ranges::set_difference(applications_, passed_applications(), std::back_inserter(uncovered));
  const auto applications = applications_.size() - uncovered.size();
  const auto work = work_.coverage();
  uncovered.insert_range(uncovered.begin(), work.uncovered);

  std::size_t passed_streams = 0;
  std::size_t idle_streams = 0;
  for (const auto& [key, stream] : streams_) {
    if (stream.comparison.verdict(time_) == Verdict::passed) {
      ++passed_streams;
    } else if (!stream.comparison.has_worked()) {
      ++idle_streams;
    } else if (stream.comparison.state() == State::working) {
      uncovered.push_back("stream " + stream.path);
    }
  }

  std::map<std::string, bool> has_passed;  // for any stream
  for (const auto& [kind, requests] : requests_) {
    if (!requests.comparison.has_new_error())
      has_passed[kind.operation + " by " + fleets_.generalize(kind.application)] |=
          verdict_of(kind, requests) == Verdict::passed;
  }
  const auto passed_requests =
      std::erase_if(has_passed, [](const auto& entry) { return entry.second; });
  for (const auto& [name, passed] : has_passed)
    uncovered.push_back(name);
  std::ranges::move(unobserved, std::back_inserter(uncovered));

  std::vector<std::string> passed;
  for (const auto& [count, noun] : {std::pair(applications, "application"),
                                    {passed_streams, "stream"},
                                    {work.consumers, "consumer"},
                                    {work.subscriptions, "subscription"},
                                    {passed_requests, "request type"}}) {
    if (count > 0) passed.push_back(base::count_of(count, noun));
  }
  if (passed.empty() && uncovered.empty() && new_errors().empty())
    return "Canary analysis: no traffic to verify";
  if (idle_streams > 0) uncovered.push_back(base::count_of(idle_streams, "idle stream"));
  return "Canary analysis: " +
         (passed.empty() ? "nothing verified" : base::join(passed, ", ") + " passed") +
         (uncovered.empty() ? "" : "; not covered: " + base::first_few(uncovered, kMaxNames));
}

}  // namespace canary
