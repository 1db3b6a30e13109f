// SPDX-License-Identifier: Apache-2.0
#include "run/impact.h"

#include "actions/clients/reconnects.h"
#include "base/first_few.h"
#include "base/text.h"
#include "base/units.h"
#include "canary/analysis.h"
#include "clients/expected_clients.h"
#include "cluster/data_loss.h"
#include "cluster/lost_leader.h"
#include "cluster/restart_risks.h"
#include "rules/catalog.h"
#include "run/next_steps.h"

#include <algorithm>

#include <fmt/format.h>

namespace run {

namespace {

const findings::Kind kReplicasSplit(
    {.id = "replicas-split",
     .severity = findings::Severity::note,
     .why = "The stream will be offline while the next server hosting it restarts.",
     .explanation =
         "Replicas on the new version cannot reach replicas on the old version. You accepted this "
         "risk, and the replicas will reconnect once the upgrade is complete. natsctl therefore "
         "continues without quorum for this stream, and verifies the stream after the last "
         "restart. It never does this for a memory stream, which would lose its messages."});

using Lines = std::vector<std::string>;

constexpr std::size_t kMaxAffected = 2;

struct Stop : Ending, ImpactEvidence {};

// Returns the ID of an accepted rule that applies only until the upgrade completes, or an empty
// string if there is none.
std::string find_accepted_split(const RunState& state) {
  for (const auto& finding : state.findings) {
    const auto* rule = rules::catalog().find(finding.id);
    if (rule && rule->ends_with_upgrade && state.accepted.mentions(finding.id)) return finding.id;
  }
  return {};
}

bool has_member_to_restart(const RunState& state) {
  return std::ranges::any_of(playbook::members_of(state.steps), [&](const auto& node) {
    return state.phase_of(node) < NodePhase::restarting;
  });
}

// Lists the subjects of the risks of this kind, as in "APP/ORDERS, APP/JOBS and 3 more". Returns an
// empty string if there are none.
std::string list_risk_subjects(const Stop& evidence, const findings::Kind& kind) {
  std::vector<std::string> subjects;
  for (const auto& risk : evidence.risks) {
    if (risk.starts_with(kind.id + ":")) subjects.push_back(risk.substr(kind.id.size() + 1));
  }
  return base::first_few(subjects, kMaxAffected);
}

bool has_unavailable_server(const Stop& evidence) {
  return std::ranges::any_of(evidence.problems, &cluster::Diagnosis::is_unavailable);
}

std::string rollback_advice(const Stop& evidence) {
  return evidence.rollback.is_blocked ? "There is no safe rollback between these versions."
                                      : "A rollback should fix this.";
}

std::string stall_advice(const RunState& state, const Stop& evidence) {
  const auto& stall = evidence.stalls.front();
  if (stall.cause == cluster::Stall::Cause::no_requests)
    return "Check the consuming application, and restart it if it does not resume pulling.";
  if (stall.cause == cluster::Stall::Cause::no_leader && !find_accepted_split(state).empty())
    return "Resuming the run will fix this.";

  const auto* step = state.find(stall.step);
  if (step != nullptr && step->restarts_member() && !keeps_release(state.steps))
    return fmt::format("The stall began when {} was upgraded to {}. {}",
                       step->node,
                       state.release,
                       rollback_advice(evidence));
  return fmt::format(
      "Rolling back won't fix this: the stall began with step {}, which does not change the server "
      "version. {} may help.",
      stall.step,
      evidence.reason == Reason::succeeded ? "A leader change" : "Resuming");
}

Lines describe_stalls(const RunState& state, const Stop& evidence) {
  const auto& stalls = evidence.stalls;
  const auto more =
      stalls.size() > 1 ? fmt::format(" {} more also stalled.", stalls.size() - 1) : "";
  return {"Applications are stalled: " + stalls.front().what + "." + more,
          stall_advice(state, evidence)};
}

Lines describe_lag(const RunState& state, const Stop& evidence) {
  const auto& lag = evidence.failure->lag;
  const auto what = fmt::format(
      "The replicas on {} are out of sync, so their streams cannot tolerate another server outage.",
      lag.node);
  if (!lag.is_stuck())
    return {what, "You can resume the run, because " + lag.node + " is catching up."};
  if (!lag.is_out_of_contact)
    return {what,
            "Check the server log on " + lag.node + ". Resuming waits for the replicas again."};
  if (keeps_release(state.steps))
    return {what, "Resuming won't fix this, because " + lag.node + " is not catching up."};
  return {what, "Resuming would take these streams offline. " + rollback_advice(evidence)};
}

// The run itself starts the servers that it has changed.
std::string remedy_for_down_server(const RunState& state,
                                   const cluster::Diagnosis& fault,
                                   const Stop& evidence) {
  if (exit_code_of(evidence.reason) == kSuccess ||
      state.phase_of(fault.node) == NodePhase::pending || keeps_release(state.steps) ||
      evidence.reason == Reason::recovery_failed)
    return fault.remedy;
  if (state.request == ControlRequest::rollback) return "Resuming the rollback starts it.";
  auto text = "Resuming starts it on " + state.release;
  if (!evidence.rollback.is_blocked)
    text += ", and a rollback on " + state.version_before(fault.node);
  return text + ".";
}

Lines describe_faults(const RunState& state, const Stop& evidence) {
  constexpr std::size_t kMaxListed = 4;
  auto problems = cluster::merge_unobserved(evidence.problems);
  // A run that needed no access to a server has nothing to say about it.
  std::erase_if(problems, [&](const auto& problem) {
    return (evidence.reason == Reason::succeeded &&
            problem.health == cluster::Health::unobserved) ||
           (evidence.reason == Reason::no_progress && problem.node == state.node_in_progress());
  });
  Lines lines;
  for (auto& problem : problems) {
    if (lines.size() == kMaxListed) {
      lines.push_back("natsctl status shows " +
                      base::count_of(problems.size() - kMaxListed, "more problem") + ".");
      break;
    }
    if (problem.health == cluster::Health::down)
      problem.remedy = remedy_for_down_server(state, problem, evidence);
    lines.push_back(describe(problem, find_symptoms(evidence.now, problem, state.before)));
  }
  if (!evidence.kept_for_quorum.empty())
    lines.push_back(evidence.kept_for_quorum +
                    " was not reverted, because JetStream would lose its quorum without it.");
  return lines;
}

Lines describe_slow_start(const RunState& state, const Stop& evidence) {
  Lines lines = {"natsctl left the server running, because it may only be slow. Check its log."};
  const auto slow = cluster::diagnose(evidence.now, state.node_in_progress());
  for (const auto& symptom : find_symptoms(evidence.now, slow, state.before))
    lines.back() += "\n  " + symptom;
  const auto stall =
      std::ranges::find(evidence.stalls, cluster::Stall::Cause::no_leader, &cluster::Stall::cause);
  if (stall != evidence.stalls.end())
    lines.insert(lines.begin(), "Applications are stalled: " + stall->what + ".");
  return lines;
}

// An election can outlast the fault that caused it, and is then no symptom of any diagnosis.
Lines describe_elections(const RunState& state, const Stop& evidence) {
  const bool is_unusual = !evidence.outages.leaderless_stream.empty() || !state.exits.empty();
  if (!is_unusual || !evidence.problems.empty()) return {};
  std::vector<std::string> streams;
  for (const auto& [key, group] : cluster::raft_groups(evidence.now)) {
    if (group.consumer.empty() && cluster::has_lost_leader(group)) streams.push_back(group.path());
  }
  if (streams.empty()) return {};
  return {"Streams without a leader: " + base::first_few(streams, kMaxAffected)};
}

// Describes the impact that stopped the run, if that impact is certain.
Lines describe_loss(const RunState& state, const Stop& evidence) {
  const auto remedy =
      keeps_release(state.steps) || actions::may_apply_config_edits(state.steps, state.findings)
          ? "Check the recent config changes."
          : rollback_advice(evidence);
  if (const auto subjects = list_risk_subjects(evidence, canary::kRegression); !subjects.empty())
    return {"The following worked before the run, but now fail on the updated servers: " +
                subjects + ".",
            remedy};
  if (const auto names = list_risk_subjects(evidence, canary::kRequestsRejected); !names.empty())
    return {"API advisories show that requests of " + names + " fail only on the updated servers.",
            "Check whether the application sees these errors. " + remedy};
  if (const auto work = list_risk_subjects(evidence, canary::kWorkStuck); !work.empty())
    return {"The following work is stuck on the updated servers, and moves on an old one: " + work +
                ".",
            remedy};
  if (const auto nodes = list_risk_subjects(evidence, canary::kAuthRejected); !nodes.empty())
    return {"Applications that could authenticate before are now rejected by " + nodes + ".",
            remedy + " Resuming would lock these applications out of every server."};
  if (const auto subjects = list_risk_subjects(evidence, canary::kInconclusive); !subjects.empty())
    return {"Traffic keeps failing on the updated servers: " + subjects + ".",
            "natsctl cannot tell whether the update or the application is the cause."};
  if (const auto lost = list_risk_subjects(evidence, cluster::kDataLost); !lost.empty()) {
    if (evidence.failure && evidence.failure->error.what.contains(cluster::kCauseUnknown))
      return {fmt::format("Data is missing in {}, and {}.", lost, cluster::kCauseUnknown),
              "Unless an application deleted it during the restart, restore it from a backup."};
    return {"Data was lost in " + lost + ".",
            "Resuming or rolling back won't recover the data. Restore it from a backup."};
  }
  if (const auto gone = list_risk_subjects(evidence, clients::kMissingClients); !gone.empty())
    return {"These applications have not reconnected: " + gone + ".",
            "Resuming or rolling back won't reconnect these applications. Restart them."};
  return {};
}

Lines describe_possible_impact(const RunState& state, const Stop& evidence) {
  if (const auto damaged = list_risk_subjects(evidence, cluster::kStreamDamaged); !damaged.empty())
    return {"Consumers of " + damaged + " may miss messages or receive duplicates.",
            "Resuming or rolling back won't fix this. The replicas need a repair."};
  // A server that is down also has no interest, which says nothing about subscribers.
  if (!evidence.failure || has_unavailable_server(evidence) || !state.crashed.empty()) return {};
  if (evidence.failure->has_missing_interest)
    return {"Subscribers may miss messages published on other servers.",
            "Resuming won't fix this. Reconnect the affected subscribers."};
  // A replica cannot catch up over a link that is down.
  if (!evidence.failure->lag.names.empty() &&
      std::ranges::none_of(evidence.problems, &cluster::Diagnosis::is_about_links))
    return describe_lag(state, evidence);
  return {};
}

// Describes the impact that no fault explains.
Lines describe_other_impact(const RunState& state, const Stop& evidence) {
  const auto reason = evidence.reason;
  // By now, a pause may have undone all that the run had changed.
  const bool has_failed =
      (changed_the_cluster(state) ||
       (reason == Reason::step_failed && !state.ever_touched.empty())) &&
      (reason == Reason::step_failed || reason == Reason::recovery_failed ||
       reason == Reason::clients_missing || reason == Reason::application_errors);
  if (auto lines = describe_loss(state, evidence); has_failed && !lines.empty()) return lines;

  // A stream without new messages is weak evidence, because its publishers may have exited.
  auto certain = evidence;
  std::erase_if(certain.stalls, [](const auto& stall) {
    return stall.cause == cluster::Stall::Cause::no_messages;
  });
  const bool is_explained =
      has_unavailable_server(evidence) ||
      std::ranges::any_of(evidence.problems, &cluster::Diagnosis::is_about_links);
  if (!certain.stalls.empty()) {
    auto lines = describe_stalls(state, certain);
    if (is_explained) lines.pop_back();  // the fault has the remedy
    return lines;
  }
  const bool has_diagnosis = !evidence.problems.empty();
  if (reason == Reason::failed_and_rolled_back && !has_diagnosis &&
      (evidence.risks.empty() || canary::is_regression(evidence.risks.front())))
    return {"natsctl rolled back to the old version and sees no remaining application impact."};

  if (!has_failed) return {};
  if (auto lines = describe_possible_impact(state, evidence); !lines.empty()) return lines;

  // All other risks already describe their impact on applications.
  if (!evidence.risks.empty() || has_diagnosis || reason == Reason::clients_missing) return {};
  for (const auto& [node, sample] : evidence.now.nodes) {
    const bool is_expected = state.before.contains(node) || state.has_temp_node();
    if (is_expected && !sample.varz && !sample.is_port_closed()) return {};
  }
  if (!evidence.stalls.empty())
    return {"All servers are responding, but " + evidence.stalls.front().what + "."};
  // The summary states the outage.
  if (const auto& outages = evidence.outages;
      outages.longest + outages.longest_leaderless + outages.unobserved + outages.longest_silence >
      base::nanoseconds())
    return {"All servers are responding now, and no stream is stalled."};
  return {"No application impact seen: all servers are responding and no stream is stalled."};
}

}  // namespace

Lines describe_impact(const RunState& state, const Ending& ending, const ImpactEvidence& seen) {
  const Stop evidence{ending, seen};
  auto lines = describe_faults(state, evidence);
  std::ranges::move(evidence.reason == Reason::no_progress ? describe_slow_start(state, evidence)
                                                           : describe_other_impact(state, evidence),
                    std::back_inserter(lines));
  std::ranges::move(describe_elections(state, evidence), std::back_inserter(lines));
  if (const auto& outages = evidence.outages; !outages.silent_server.empty())
    lines.push_back(fmt::format(
        "{} did not respond for up to {}, so its streams may have been offline.",
        outages.silent_server,
        base::format_duration(std::chrono::ceil<std::chrono::seconds>(outages.longest_silence))));
  if (evidence.reason == Reason::step_failed && state.failed && !keeps_release(state.steps) &&
      state.failure.progress == Progress::start_failed &&
      state.failure.response == Response::revert)
    lines.emplace_back(
        "Resuming starts the same binary or image. To change it, abort the run first.");
  return lines;
}

findings::Findings note_split(const RunState& state, const gates::Lag& lag) {
  findings::Findings notes;
  const auto rule = find_accepted_split(state);
  if (rule.empty() || !has_member_to_restart(state)) return notes;
  for (const auto& stream : lag.streams)
    notes.push_back(
        kReplicasSplit.at(stream,
                          fmt::format("The replica on {} cannot reach the other replicas. The run "
                                      "continues because you accepted this risk ({}).",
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
