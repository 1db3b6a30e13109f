// SPDX-License-Identifier: Apache-2.0
#include "tests/system/faults/verify/summary_checks.h"

#include "run/exit_code.h"
#include "tests/system/faults/verify/invariants.h"
#include "tests/system/faults/verify/summary.h"

#include <algorithm>

#include <fmt/format.h>

namespace verify {

namespace {

// A longer outage must be reported.
constexpr auto kShortOutage = std::chrono::seconds(5);
// The clients see an outage as a gap between responses, which is up to this much longer.
constexpr auto kSamplingError = std::chrono::milliseconds(750);
// The summary is written from an earlier sample of the cluster.
constexpr auto kMaxSummaryAge = std::chrono::seconds(5);
// Clients need longer than a health check to use a server that is back.
constexpr auto kReconnectTime = std::chrono::seconds(3);
// Followers report a lost leader until their election timeout, which is at most nine seconds.
// Source: nats-server server/raft.go, maxElectionTimeoutDefault.
constexpr auto kElectionTime = std::chrono::seconds(10);

const run::Event* ending_of(const Invocation& natsctl) {
  const auto& events = natsctl.events;
  const auto end =
      std::ranges::find_if(events, [](const auto& event) { return event.ending() != nullptr; });
  return end == events.end() ? nullptr : &*end;
}

base::WallTime summary_time(const Invocation& natsctl) {
  const auto* end = ending_of(natsctl);
  return end == nullptr ? natsctl.exited : end->time;
}

std::string describe_exit(const Invocation& natsctl) {
  return fmt::format(
      "{} natsctl exits with code {}", clock_time(natsctl.exited), natsctl.exit_code);
}

// Returns for how long the stream was certainly unusable within the period.
base::nanoseconds certain_length(const Evidence& evidence, const Outage& outage, Period period) {
  period = {std::max(period.from, outage.period.from), std::min(period.until, outage.period.until)};
  auto length = period.until - period.from - kSamplingError;
  for (const auto& [from, until] : evidence.availability.unobserved)
    length -=
        std::max(base::nanoseconds(), std::min(until, period.until) - std::max(from, period.from));
  return length;
}

void check_offline_streams(const Evidence& evidence,
                           const Summary& summary,
                           base::WallTime time,
                           findings::Findings& result) {
  std::set<std::string> unusable;  // at any time that the summary may describe
  std::set<std::string> omitted;
  for (const auto& outage : evidence.availability.outages) {
    if (outage.period.from > time || outage.period.until < time - kMaxSummaryAge) continue;
    unusable.insert(outage.stream);
    if (outage.period.until >= time && !summary.offline_streams.contains(outage.stream) &&
        certain_length(evidence, outage, {outage.period.from, time}) > kShortOutage)
      omitted.insert(outage.stream);
  }

  const auto add = [&](const std::string& what) {
    result.push_back(violation_of(40, what, clock_time(time) + " the summary is written"));
  };
  for (const auto& stream : summary.offline_streams) {
    if (unusable.erase(stream) == 0)
      add(fmt::format("the summary calls {} offline, but clients could use it", stream));
  }
  if (summary.unnamed_streams > unusable.size())
    add(fmt::format("the summary counts {} more offline streams, but there were {}",
                    summary.unnamed_streams,
                    unusable.size()));
  if (omitted.size() > summary.unnamed_streams)
    add(fmt::format("the summary omits that clients could not use {}", fmt::join(omitted, ", ")));
}

// Returns the longest outage that the summary accounts for.
base::nanoseconds longest_reported(const Summary& summary) {
  auto longest = summary.unobserved_for ? base::nanoseconds(kReconnectTime) : base::nanoseconds();
  if (summary.offline_for) longest = *summary.offline_for + kReconnectTime;
  if (summary.silent_for) longest = std::max(longest, *summary.silent_for + kReconnectTime);
  if (summary.leaderless_for) longest = std::max(longest, *summary.leaderless_for + kElectionTime);
  return longest + summary.unobserved_for.value_or(base::nanoseconds());
}

void check_outages(const Evidence& evidence,
                   const Summary& summary,
                   const Period& period,
                   findings::Findings& result) {
  const auto reported = longest_reported(summary);
  for (const auto& outage : evidence.availability.outages) {
    const auto length = certain_length(evidence, outage, period);
    if (length <= kShortOutage || length <= reported) continue;
    result.push_back(violation_of(40,
                                  fmt::format("the summary {} an outage of {} of at least {}",
                                              reported.count() == 0 ? "omits" : "understates",
                                              outage.stream,
                                              base::format_seconds(length)),
                                  fmt::format("{} to {}; {} the summary is written",
                                              clock_time(outage.period.from),
                                              clock_time(outage.period.until),
                                              clock_time(period.until))));
  }
}

// Returns when the run went on with a regular step after `time`.
base::WallTime next_regular_step(const Timeline& timeline, base::WallTime time) {
  auto next = base::WallTime::max();
  for (const auto& step : timeline.steps()) {
    if (!step.recovery && step.started > time) next = std::min(next, step.started);
  }
  return next;
}

// Returns how the period after a decision contradicts its response; empty: not at all. `is_final`:
// natsctl recorded its result without deciding anything else.
std::string find_contradiction(const Timeline& timeline,
                               const Invocation& natsctl,
                               const std::string& response,
                               Period period,
                               bool is_final) {
  if (response == "wait")
    period.until = std::min(period.until, next_regular_step(timeline, period.from));
  const bool recovers = std::ranges::any_of(natsctl.events, [&](const run::Event& event) {
    return event.is<run::RecoveryStarted>() && period.contains(event.time);
  });

  if (response != "wait" && is_final && natsctl.exit_code == run::kSuccess)
    return "the run succeeded";
  if (response == "revert" || response == "roll-back") {
    const bool is_missing = is_final && !recovers && !read_summary(natsctl.output).refuses_recovery;
    return is_missing ? "neither a recovery nor a refusal followed" : "";
  }
  if (response == "abort")
    return is_final && !ending_of(natsctl)->is<run::RunFinished>() ? "the run only paused" : "";
  if (response == "pause" && recovers) return "a recovery followed";
  for (const auto& process : timeline.evidence().processes) {
    if (process.stopped && period.contains(*process.stopped) &&
        timeline.plan().is_member(process.node))
      return process.node + " was stopped";
  }
  return {};
}

void check_responses(const Timeline& timeline,
                     const Invocation& natsctl,
                     findings::Findings& result) {
  const auto decisions = read_decisions(natsctl.log);
  for (std::size_t at = 0; at < decisions.size(); ++at) {
    const auto& [time, response] = decisions[at];
    if (response == "proceed") continue;
    const bool is_last = at + 1 == decisions.size();
    const auto contradiction =
        find_contradiction(timeline,
                           natsctl,
                           response,
                           {time, is_last ? summary_time(natsctl) : decisions[at + 1].time},
                           is_last && !natsctl.was_killed && ending_of(natsctl) != nullptr);
    if (!contradiction.empty())
      result.push_back(violation_of(
          40,
          fmt::format("natsctl logged the response {}, but {}", response, contradiction),
          clock_time(time) + " natsctl decides"));
  }
}

}  // namespace

findings::Findings printed_commands_work(const Timeline& timeline) {
  findings::Findings result;
  for (const auto& natsctl : timeline.evidence().invocations) {
    if (natsctl.was_killed || natsctl.exit_code == run::kSuccess) continue;
    const bool had_fault =
        !natsctl.events.empty() && natsctl.events.front().time < natsctl.last_fault;
    // A cluster that has just been repaired may still be holding elections.
    const bool has_cause = had_fault || natsctl.exited < natsctl.last_fault + kElectionTime;
    if (natsctl.is_printed_command && (natsctl.exit_code == run::kUsageError || !has_cause))
      result.push_back(violation_of(25,
                                    "a printed command failed after the repair: " + natsctl.command,
                                    describe_exit(natsctl)));
    // A run that is tried again without the temporary node can end in a refusal.
    const auto summary = read_summary(natsctl.output);
    if (!natsctl.events.empty() && summary.command_to_continue.empty() && !summary.asks_to_repeat)
      result.push_back(violation_of(
          25, "the run stopped without a command to continue", describe_exit(natsctl)));
  }
  return result;
}

findings::Findings only_faulty_servers_are_marked(const Timeline& timeline) {
  findings::Findings result;
  for (const auto& natsctl : timeline.evidence().invocations) {
    for (const auto& node : read_summary(natsctl.output).failed_servers) {
      const auto is_its_fault = [&](const Disturbance& one) {
        return one.from < natsctl.exited && (one.node == node || one.peer == node);
      };
      if (std::ranges::none_of(timeline.evidence().disturbances, is_its_fault))
        result.push_back(violation_of(
            38, node + " is marked as failed, although it had no fault", describe_exit(natsctl)));
    }
  }
  return result;
}

findings::Findings reports_are_true(const Timeline& timeline) {
  findings::Findings result;
  for (const auto& natsctl : timeline.evidence().invocations) {
    check_responses(timeline, natsctl, result);
    // A run that is locked out leaves the reporting to the one that holds the lock.
    const auto* end = ending_of(natsctl);
    if (natsctl.was_killed || natsctl.events.empty() ||
        (end != nullptr && end->ending()->reason == run::Reason::locked))
      continue;
    const auto summary = read_summary(natsctl.output);
    const auto time = summary_time(natsctl);
    check_offline_streams(timeline.evidence(), summary, time, result);
    check_outages(timeline.evidence(), summary, {natsctl.events.front().time, time}, result);
  }
  return result;
}

}  // namespace verify
