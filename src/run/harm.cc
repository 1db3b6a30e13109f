// SPDX-License-Identifier: Apache-2.0
#include "run/harm.h"

#include "actions/common/reconnects.h"
#include "base/first_few.h"
#include "base/text.h"
#include "canary/analysis.h"
#include "clients/expected_clients.h"
#include "cluster/data_loss.h"
#include "cluster/restart_risks.h"
#include "rules/rule_reader.h"
#include "run/next_steps.h"

#include <algorithm>

#include <fmt/format.h>

namespace run {

namespace {

const findings::Kind kReplicasSplit(
    {.id = "replicas-split",
     .severity = findings::Severity::note,
     .why = "The stream is offline while the next of its servers restarts.",
     .explanation =
         "The replicas with the new release cannot reach those with the old one. You have accepted "
         "a risk which says so, and that the upgrade ends it. natsctl therefore goes on without a "
         "quorum for this stream, and verifies it after the last restart. It never does that for a "
         "stream in memory, which would lose its messages."});

using Lines = std::vector<std::string>;

constexpr std::size_t kMaxHarmed = 2;

// Returns the ID of the rule; empty if there is none.
std::string find_accepted_split(const RunState& state) {
  for (const auto& finding : state.findings) {
    const auto* rule = rules::built_in_rules().find(finding.id);
    if (rule && rule->ends_with_upgrade && state.accepted.mentions(finding.id)) return finding.id;
  }
  return {};
}

bool has_member_to_restart(const RunState& state) {
  return std::ranges::any_of(playbook::members_of(state.steps), [&](const auto& node) {
    return state.phase_of(node) < NodePhase::restarting;
  });
}

// Returns "APP/ORDERS, APP/JOBS and 3 more"; empty if the stop has no such risk.
std::string subjects_of(const HarmEvidence& evidence, const findings::Kind& kind) {
  std::vector<std::string> subjects;
  for (const auto& risk : evidence.risks) {
    if (risk.starts_with(kind.id + ":")) subjects.push_back(risk.substr(kind.id.size() + 1));
  }
  return base::first_few(subjects, kMaxHarmed);
}

std::string rollback_advice(const HarmEvidence& evidence) {
  return evidence.is_rollback_blocked ? "These releases do not allow a safe rollback."
                                      : "A rollback should fix this.";
}

std::string way_out_of_stall(const RunState& state, const HarmEvidence& evidence) {
  const auto& stall = evidence.stalls.front();
  if (stall.cause == cluster::Stall::Cause::no_requests)
    return "Check its application, and restart it if it does not resume pulling.";
  if (stall.cause == cluster::Stall::Cause::no_leader && !evidence.silent_members.empty())
    return "It ends when " + base::first_few(evidence.silent_members, kMaxHarmed) + " runs again.";
  if (stall.cause == cluster::Stall::Cause::no_leader && !find_accepted_split(state).empty())
    return "Going on ends it.";
  const auto* step = state.find(stall.step);
  if (step != nullptr && step->type().restarts_member() && !keeps_release(state.steps))
    return fmt::format("It began when {} was upgraded to {}. {}",
                       step->node,
                       state.release,
                       rollback_advice(evidence));
  return fmt::format(
      "Going back will not end it, since it began with {}, which changes no release. {} may.",
      stall.step,
      evidence.reason == Reason::succeeded ? "Another leader" : "Going on");
}

Lines describe_stalls(const RunState& state, const HarmEvidence& evidence) {
  const auto& stalls = evidence.stalls;
  const auto more =
      stalls.size() > 1 ? fmt::format(" {} more stopped, too.", stalls.size() - 1) : "";
  return {"Applications wait: " + stalls.front().what + "." + more,
          way_out_of_stall(state, evidence)};
}

Lines describe_lag(const RunState& state, const HarmEvidence& evidence) {
  const auto& lag = evidence.lag;
  const auto what = fmt::format(
      "Applications are served without the replicas on {}, so they cannot bear another outage.",
      lag.node);
  if (!lag.is_stuck()) return {what, "Going on ends it, since " + lag.node + " is catching up."};
  if (keeps_release(state.steps))
    return {what, "Going on does not end it, since " + lag.node + " makes no progress."};
  return {what, "Resuming would take these streams offline. " + rollback_advice(evidence)};
}

// Returns the harm for which the run has stopped, if that is certain.
Lines describe_loss(const RunState& state, const HarmEvidence& evidence) {
  const auto remedy =
      keeps_release(state.steps) || actions::may_apply_config_edits(state.steps, state.findings)
          ? "Check the recent changes to the config."
          : rollback_advice(evidence);
  if (const auto subjects = subjects_of(evidence, canary::kRegression); !subjects.empty())
    return {"Worked before, and fails on the changed servers: " + subjects + ".", remedy};
  if (const auto nodes = subjects_of(evidence, canary::kLoginRejected); !nodes.empty())
    return {"Applications that could log in before are rejected by " + nodes + ".",
            remedy + " Resuming would lock them out of every server."};
  if (const auto lost = subjects_of(evidence, cluster::kDataLost); !lost.empty())
    return {"Applications have lost data of " + lost + ".",
            "Neither going on nor going back restores it. A backup does."};
  if (const auto gone = subjects_of(evidence, clients::kMissingClients); !gone.empty())
    return {"Applications are not connected: " + gone + ".",
            "Neither going on nor going back brings them back. Their restart does."};
  return {};
}

Lines describe_danger(const RunState& state, const HarmEvidence& evidence) {
  if (const auto damaged = subjects_of(evidence, cluster::kStreamDamaged); !damaged.empty())
    return {"Readers of " + damaged + " may miss messages, or get them twice.",
            "Neither going on nor going back ends it. A repair does."};
  const auto* failed = state.failed ? state.find(*state.failed) : nullptr;
  if (failed != nullptr && failed->type().effect == playbook::Effect::repairs_interest)
    return {"Subscribers may miss the messages of other servers.",
            "Going on does not end it. A reconnect of these subscribers does."};
  if (!evidence.lag.names.empty()) return describe_lag(state, evidence);
  return {};
}

}  // namespace

std::vector<std::string> describe_harm(const RunState& state, const HarmEvidence& evidence) {
  const auto reason = evidence.reason;
  const bool has_failed = changed_the_cluster(state) &&
                          (reason == Reason::step_failed || reason == Reason::recovery_failed ||
                           reason == Reason::clients_missing);
  if (auto lines = describe_loss(state, evidence); has_failed && !lines.empty()) return lines;
  // A stream without new messages is the weakest evidence, since its publishers may have ended.
  auto certain = evidence;
  std::erase_if(certain.stalls, [](const auto& stall) {
    return stall.cause == cluster::Stall::Cause::no_messages;
  });
  if (!certain.stalls.empty()) return describe_stalls(state, certain);
  if (reason == Reason::failed_and_rolled_back && evidence.silent_members.empty() &&
      (evidence.risks.empty() || canary::is_regression(evidence.risks.front())))
    return {"natsctl has gone back to the old release, and sees no harm to applications now."};
  if (!has_failed) return {};
  if (auto lines = describe_danger(state, evidence); !lines.empty()) return lines;
  // Every other risk of a stop says by itself what applications suffer.
  if (!evidence.risks.empty() || evidence.reason == Reason::clients_missing) return {};
  if (evidence.silent_members.empty() && !evidence.stalls.empty())
    return {"All servers respond, but " + evidence.stalls.front().what + "."};
  if (evidence.silent_members.empty())
    return {"natsctl sees no harm to applications: all servers respond, and no stream stalls."};
  const auto silent = base::first_few(evidence.silent_members, kMaxHarmed);
  return {"Applications have to do without " + silent + ".",
          "Neither going on nor going back ends it. Start " + silent + " first."};
}

findings::Findings note_split(const RunState& state, const gates::Lag& lag) {
  findings::Findings notes;
  const auto rule = find_accepted_split(state);
  if (rule.empty() || !has_member_to_restart(state)) return notes;
  for (const auto& stream : lag.streams)
    notes.push_back(kReplicasSplit.at(
        stream,
        fmt::format("Its replica on {} is cut off. The run goes on, since {} was accepted.",
                    lag.node,
                    rule)));
  return notes;
}

std::vector<std::string> risks_of_split(const RunState& state) {
  std::vector<std::string> risks;
  for (const auto& split : findings::with_id(state.findings, kReplicasSplit.id))
    risks.push_back(findings::entry_for(cluster::kStreamUnhealthy.at(split.subject, {})));
  return risks.empty() || has_member_to_restart(state) ? risks : std::vector<std::string>();
}

}  // namespace run
