// SPDX-License-Identifier: Apache-2.0
#include "actions/canary/stuck_work.h"

#include "actions/clients/client_drain.h"
#include "base/log.h"
#include "base/redact.h"
#include "base/text.h"
#include "cluster/client_library.h"
#include "cluster/restart_risks.h"

#include <algorithm>

#include <fmt/format.h>

namespace actions {

namespace {

using base::Result;
using canary::Side;
using cluster::Backlog;
using cluster::kMaxClientPause;
using cluster::Work;

const findings::Kind kMqttStuck(
    {.id = "mqtt-stuck",
     .severity = findings::Severity::risk,
     .why = "Reloading the other servers would stop their MQTT sessions too.",
     .explanation =
         "After a reload, all active MQTT sessions of a server made no progress for a minute, "
         "while messages were waiting. A session lives in the server process, and a second reload "
         "does not reset it. natsctl therefore restores the previous files and restarts that "
         "server, so that the devices reconnect."
         "\n\nIf the new config is correct, apply it with a restart."});

// How long to wait for the effect of moving leaders, before any client is disconnected. The clients of a
// pull consumer are only guessed, so they first get the time to notice their missing heartbeats.
constexpr base::nanoseconds kTimeForLeaders = std::chrono::seconds(5);
constexpr base::nanoseconds kTimeForPulls = std::chrono::seconds(30);
// How much longer work must stay stuck on an old server to be excused.
constexpr base::nanoseconds kTimeForConsumers = std::chrono::seconds(35);
constexpr base::nanoseconds kTimeForSubscriptions = std::chrono::seconds(10);
constexpr base::nanoseconds kMinConfirmation = std::chrono::seconds(10);
constexpr base::nanoseconds kCheckpointInterval = std::chrono::milliseconds(100);
constexpr std::size_t kMaxMovedClients = 20;
constexpr int kMaxExperiments = 3;  // at one checkpoint

// One test of stuck work against an old server.
class Experiment {
 public:
  Experiment(Context& context, const std::vector<const Work*>& stuck)
      : context_(context), analysis_(context.canary->analysis), began_(context.clock.now()) {
    for (const auto* work : stuck)
      trials_.push_back({.work = *work, .since = began_, .groups = find_groups(*work)});
  }

  Result<findings::Findings> run() {
    TRY(try_old_leaders());
    TRY(try_old_clients());
    TRY(wait_while_stuck("to see whether stuck work resumes",
                         kMaxClientPause,
                         [&](const Trial& trial, const Work& work) {
                           return !trial.is_compared && may_be_pausing(work) &&
                                  !analysis_.work().has_other_explanation(work);
                         }));
    auto found = conclude_uncured();
    findings::append(found, TRY(confirm_cures()));
    return found;
  }

 private:
  struct Trial {
    Work work;         // when it was found to be stuck
    base::Time since;  // only later moves count
    GroupKeys groups;
    GroupKeys moved_groups = {};
    std::set<std::string> moved_clients = {};  // by cluster::instance_name()
    bool is_compared = false;  // as far as natsctl knows, only old servers handle it
    std::optional<base::nanoseconds> stalled_for = {};  // once it has moved

    bool was_moved() const { return !moved_groups.empty() || !moved_clients.empty(); }
  };

  using Condition = std::function<bool(const Trial&, const Work&)>;

  static bool may_be_pausing(const Work& work) {
    return work.progress.backlog() != Backlog::none && work.progress.waited() < kMaxClientPause;
  }

  // Any application that pauses can explain the silence of a subscription. After a cure, that only earns
  // it more time.
  static bool is_silent(const Work& work) {
    return work.type == Work::Type::subscription && work.progress.backlog() == Backlog::none;
  }

  // The leader of an origin stream also runs the consumer that feeds its copies.
  GroupKeys find_groups(const Work& work) const {
    const auto groups = cluster::shared_raft_groups(context_.poller.cached());
    const auto group = groups->find(work.key);
    if (group == groups->end()) return {};
    GroupKeys keys{work.key, group->second.stream_key()};
    if (work.type != Work::Type::copy) return keys;
    for (const auto* origin : cluster::origins_of(group->second, *groups))
      keys.insert(origin->key());
    return keys;
  }

  // Returns the current state of the work, or nullptr once it has moved or ended.
  const Work* find_stuck(Trial& trial) const {
    const auto* work = analysis_.work().find(trial.work.key);
    if (work && !trial.stalled_for && work->progress.has_moved_since(trial.since))
      trial.stalled_for = trial.work.progress.waited() + (context_.clock.now() - began_);
    if (trial.stalled_for) return nullptr;
    if (work) return work;
    // It may only be in an election, or reconnecting.
    return trial.was_moved() ? &trial.work : nullptr;
  }

  Result<void> wait_while_stuck(const std::string& purpose,
                                base::nanoseconds timeout,
                                const Condition& is_awaited) {
    base::Wait wait{.timeout = timeout};
    return traffic_.wait_while(wait, [&] {
      bool is_waiting = false;
      for (auto& trial : trials_) {
        const auto* work = find_stuck(trial);
        if (!work || !is_awaited(trial, *work) || std::exchange(is_waiting, true)) continue;
        wait.progress = fmt::format(
            "waiting up to {} {}: {}", base::format_duration(timeout), purpose, trial.work.path);
      }
      return is_waiting;
    });
  }

  std::set<std::string> collect(std::set<std::string> Trial::* member) const {
    std::set<std::string> all;
    for (const auto& trial : trials_)
      all.insert_range(trial.*member);
    return all;
  }

  Result<void> try_old_leaders() {
    const auto moved = TRY(traffic_.move_leaders(collect(&Trial::groups), Side::old_server));
    auto timeout = kTimeForLeaders;
    for (auto& trial : trials_) {
      std::ranges::set_intersection(
          trial.groups, moved, std::inserter(trial.moved_groups, trial.moved_groups.end()));
      if (trial.was_moved() && trial.work.type == Work::Type::pull_consumer)
        timeout = kTimeForPulls;
    }
    traffic_.update();
    return wait_while_stuck("to test stuck work on an old server",
                            timeout,
                            [](const Trial& trial, const Work&) { return trial.was_moved(); });
  }

  // Returns the clients on canaries that may be involved in the work.
  std::vector<nats::ConnInfo> find_clients(const Work& work,
                                           const clients::Connections& all) const {
    auto involved = analysis_.work().traffic().find_clients(work, all);
    std::erase_if(involved, [&](const auto& one) { return !analysis_.is_canary(one.node); });
    return clients::without_nodes(involved);
  }

  clients::Connections list_clients() const {
    auto all = list_connections(context_.poller, cluster::Poller::Subjects::detail);
    return all ? *std::move(all) : clients::Connections();
  }

  Result<void> try_old_clients() {
    if (analysis_.servers_on(Side::old_server).empty()) return {};
    auto all = list_clients();
    for (auto& trial : trials_) {
      const auto* work = find_stuck(trial);
      if (!work) continue;
      const auto involved = find_clients(*work, all);
      if (involved.size() + collect(&Trial::moved_clients).size() > kMaxMovedClients) continue;
      for (const auto& client : involved) {
        if (may_disconnect_for_test(client))
          trial.moved_clients.insert(cluster::instance_name(client));
      }
    }
    const bool has_moved =
        TRY(traffic_.move_clients(collect(&Trial::moved_clients), Side::old_server));
    traffic_.update();

    all = list_clients();
    for (auto& trial : trials_) {
      if (!has_moved) trial.moved_clients.clear();
      const auto* work = find_stuck(trial);
      // The clients of a pull consumer are only guessed, so its leader decides.
      trial.is_compared =
          work && !analysis_.is_canary(work->leader) &&
          (work->type == Work::Type::pull_consumer || find_clients(*work, all).empty());
    }
    const auto began = context_.clock.now();
    return wait_while_stuck(
        "to test stuck work on an old server", kTimeForConsumers, [&](auto& trial, auto& work) {
          return trial.was_moved() && (work.type != Work::Type::subscription ||
                                       context_.clock.now() - began < kTimeForSubscriptions);
        });
  }

  findings::Findings conclude_uncured() {
    findings::Findings found;
    for (auto& trial : trials_) {
      const auto* work = find_stuck(trial) ? analysis_.work().find(trial.work.key) : nullptr;
      if (!work || work->progress.backlog() == Backlog::none) continue;
      if (trial.is_compared || analysis_.work().has_other_explanation(*work)) {
        base::log::info("canary: {} is stuck regardless of the update",
                        base::redacted_output(work->path));
        analysis_.work().excuse(work->key);
      } else {
        found.push_back(canary::as_inconclusive(canary::describe_stuck(*work)));
      }
    }
    return found;
  }

  Result<void> move_back(Side side) {
    TRY(traffic_.move_leaders(collect(&Trial::moved_groups), side));
    TRY(traffic_.move_clients(collect(&Trial::moved_clients), side));
    traffic_.update();
    return {};
  }

  Result<findings::Findings> confirm_cures() {
    std::erase_if(trials_, [](const Trial& one) { return !one.stalled_for || !one.was_moved(); });
    if (trials_.empty()) return findings::Findings();
    base::nanoseconds timeout = kMinConfirmation;
    for (const auto& trial : trials_)
      timeout = std::max(timeout, *trial.stalled_for * 3 / 2);

    TRY(move_back(Side::canary));
    for (auto& trial : trials_) {
      trial.since = context_.clock.now();
      trial.stalled_for.reset();
    }
    TRY(wait_while_stuck("to repeat the test on an updated server",
                         std::chrono::ceil<std::chrono::seconds>(timeout),
                         [](const Trial&, const Work&) { return true; }));
    // The move itself may have cost a request, which a slow client has yet to repeat.
    TRY(wait_while_stuck(
        "to see whether stuck work resumes", kMaxClientPause, [](const Trial&, const Work& work) {
          if (is_silent(work)) return true;
          return may_be_pausing(work) &&
                 (!work.progress.is_stuck() || work.progress.backlog() == Backlog::unrequested);
        }));

    findings::Findings found;
    std::vector<Trial> confirmed;
    for (auto& trial : trials_) {
      const auto* work = find_stuck(trial) ? analysis_.work().find(trial.work.key) : nullptr;
      if (!work || (work->progress.backlog() == Backlog::none && !is_silent(*work))) continue;
      found.push_back(canary::describe_stuck(*work));
      confirmed.push_back(trial);
    }
    trials_ = std::move(confirmed);
    if (!found.empty()) TRY(move_back(Side::old_server));
    return found;
  }

  Context& context_;
  canary::Analysis& analysis_;
  CanaryTraffic traffic_{context_};
  const base::Time began_;
  std::vector<Trial> trials_;
};

}  // namespace

Result<findings::Findings> check_work(Context& context, const canary::Checkpoint& checkpoint) {
  auto& analysis = context.canary->analysis.work();
  const auto unless_accepted = [&accepted =
                                    context.plan.policy.accept](std::vector<const Work*> all) {
    std::erase_if(all, [&](const Work* work) {
      return (work->type == Work::Type::mqtt_session && accepted.covers(kMqttStuck.id, "")) ||
             accepted.covers(canary::kWorkStuck.id, work->path) ||
             accepted.covers(canary::kInconclusive.id, work->path);
    });
    return all;
  };

  for (int round = 0; round < kMaxExperiments; ++round) {
    base::Wait wait{.timeout = kMaxClientPause + kTimeForLeaders, .interval = kCheckpointInterval};
    TRY(CanaryTraffic(context).wait_while(wait, [&] {
      const auto awaited = unless_accepted(analysis.awaited(checkpoint, context.clock.now()));
      if (awaited.empty()) return false;
      wait.progress = "waiting for the work of " + awaited.front()->path + " to move";
      if (context.clock.now() - checkpoint.since > kTimeForLeaders)
        wait.interval = base::Wait().interval;
      // Work that is already stuck need not wait for a client's pause to end.
      const auto is_due_soon = [](const Work* work) {
        return work->progress.backlog() != Backlog::unrequested;
      };
      return std::ranges::any_of(awaited, is_due_soon) || unless_accepted(analysis.stuck()).empty();
    }));

    const auto stuck = unless_accepted(analysis.stuck());
    if (stuck.empty()) break;
    for (const auto* work : stuck)
      base::log::info("canary: testing on an old server: {}",
                      base::redacted_output(findings::to_line(canary::describe_stuck(*work))));
    auto found = TRY(Experiment(context, stuck).run());
    if (!found.empty()) return found;
  }
  return findings::Findings();
}

std::optional<findings::Finding> find_sessions_stuck_by_reload(const Context& context) {
  const auto& node = context.step.node;
  const auto& analysis = context.canary->analysis.work();
  const auto count = std::ranges::count_if(analysis.stuck(), [&](const Work* work) {
    return work->type == Work::Type::mqtt_session &&
           analysis.traffic().server_of(work->subject) == node;
  });
  const auto needs_server = [&](const auto& entry) {
    return entry.second.replica_on(node) && cluster::restart_risk(entry.second) != nullptr;
  };
  if (count == 0 ||
      std::ranges::any_of(*cluster::shared_raft_groups(context.poller.cached()), needs_server))
    return std::nullopt;
  return kMqttStuck.at(
      "",
      fmt::format("The reload has stopped the deliveries to {} on {}.",
                  base::count_of(static_cast<std::size_t>(count), "MQTT subscription"),
                  node),
      "Install the new files yourself, and apply them with natsctl restart.");
}

}  // namespace actions
