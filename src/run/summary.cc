// SPDX-License-Identifier: Apache-2.0
#include "run/summary.h"

#include "base/first_few.h"
#include "base/text.h"
#include "playbook/operation_type.h"
#include "playbook/playbook.h"
#include "run/data_verdict.h"
#include "run/status.h"
#include "run/way_back.h"

#include <algorithm>
#include <ranges>
#include <set>

#include <fmt/format.h>

namespace run {

namespace {

std::string in_whole_seconds(base::nanoseconds duration) {
  return base::format_duration(std::chrono::round<std::chrono::seconds>(duration));
}

std::string describe_reconnected_applications(const ApplicationCount& count, bool is_any_stalled) {
  if (count.expected == 0) return {};
  const auto part_of = [](std::int64_t part, std::int64_t all, const char* noun) {
    return fmt::format("{} of {}", part, base::count_of(static_cast<std::size_t>(all), noun));
  };
  auto text = part_of(count.reconnected, count.expected, "application") +
              (is_any_stalled ? " connected" : " reconnected");
  // Instances are counted at the start, so an application that has connected since has none.
  if (count.instances < count.expected && count.instances_reconnected == count.instances)
    return text;
  return text + " (" + part_of(count.instances_reconnected, count.instances, "instance") + ")";
}

// Returns a sentence for each kind of unexpected exit of each server, with its last log line.
std::vector<std::string> describe_exits(const RunState& state) {
  struct Exits {
    std::string text;
    std::size_t count = 0;
    std::string log = {};
  };

  std::vector<Exits> kinds;
  for (const auto& [node, exited] :
       attempts_of(state) | std::views::transform(&RunState::exits) | std::views::join) {
    const auto text = describe_exit(node, exited);
    auto kind = std::ranges::find(kinds, text, &Exits::text);
    if (kind == kinds.end()) kind = kinds.insert(kind, {text});
    ++kind->count;
    // The log line of a fatal signal only repeats it.
    const auto& [cause, status, log] = exited.exit;
    kind->log = !status.empty() && log.starts_with(status) ? "" : log;
  }

  std::vector<std::string> lines;
  for (const auto& [text, count, log] : kinds)
    lines.push_back(fmt::format("During the run, {}{}{}",
                                text,
                                count > 1 ? fmt::format(" ({} times)", count) : "",
                                log.empty() ? "." : ": " + log));
  return lines;
}

std::string describe_consumer_impact(const ConsumerReport& consumers) {
  constexpr std::size_t kMaxStalled = 2;
  std::vector<std::string> parts;
  if (!consumers.stalled.empty())
    parts.push_back(
        fmt::format("stalled with a backlog: {}", base::first_few(consumers.stalled, kMaxStalled)));
  if (consumers.longest_pause >= std::chrono::seconds(1))
    parts.push_back(fmt::format("longest pause of a consumer: {} ({})",
                                in_whole_seconds(consumers.longest_pause),
                                consumers.paused_consumer));
  if (!consumers.disconnected.empty())
    parts.push_back(base::count_of(consumers.disconnected.size(), "stalled client") +
                    " reconnected");
  return base::join(parts, "; ");
}

std::string describe_traffic(const std::optional<probe::ProbeResult>& traffic) {
  if (!traffic) return {};
  const auto gap = [](const auto& stats) {
    return base::format_duration(std::chrono::duration_cast<base::milliseconds>(stats.longest_gap));
  };
  return fmt::format(
      "{} messages confirmed{}; handover subscribers lost {} (max gap {}), subscribers with "
      "default reconnect behavior lost {} (max gap {})",
      traffic->confirmed,
      traffic->unconfirmed() > 0 ? fmt::format(", {} unconfirmed", traffic->unconfirmed()) : "",
      traffic->handover.lost,
      gap(traffic->handover),
      traffic->plain.lost,
      gap(traffic->plain));
}

std::string describe_broken_link(const RunState& state) {
  const std::pair<const std::string, BrokenLink>* worst = nullptr;
  for (const auto* hop : attempts_of(state)) {
    for (const auto& link : hop->broken_links) {
      if (worst == nullptr || link.second.longest > worst->second.longest) worst = &link;
    }
  }
  if (worst == nullptr) return {};
  const auto longest = worst->second.longest;
  return fmt::format(
      "For {}, {}, so messages and requests across that link may have failed",
      longest < std::chrono::seconds(1) ? "a moment" : "at least " + in_whole_seconds(longest),
      worst->first);
}

std::string describe_unwatched_time(const RunState& state) {
  constexpr auto kMaxShortGap = std::chrono::seconds(5);  // an outage that short is not unusual
  base::nanoseconds unwatched{};
  for (const auto* hop : attempts_of(state))
    unwatched += hop->interruptions.unwatched;
  if (unwatched <= kMaxShortGap) return {};
  return fmt::format(
      "natsctl was killed, and did not watch the cluster for {}; streams and consumers may have "
      "paused for longer than it has seen",
      in_whole_seconds(unwatched));
}

std::vector<std::string> describe_outages(const RunState& state, const cluster::Outages& outages) {
  std::vector<std::string> lines;
  if (outages.longest > base::nanoseconds()) {
    const auto duration =
        in_whole_seconds(std::chrono::ceil<std::chrono::seconds>(outages.longest));
    lines.push_back(outages.is_ongoing && result_of(state)
                        ? "R1 and R2 streams have been offline for up to " + duration +
                              ", and still are"
                        : "R1 and R2 streams were offline for up to " + duration);
  }
  if (outages.began_earlier)
    lines.emplace_back("Some were already offline before this command, for an unknown time");
  if (!outages.leaderless_stream.empty())
    lines.push_back(fmt::format("Stream {} had no leader for at least {}",
                                outages.leaderless_stream,
                                in_whole_seconds(outages.longest_leaderless)));
  lines.push_back(describe_broken_link(state));
  if (outages.unobserved > base::milliseconds())
    lines.push_back(
        fmt::format("natsctl could not see the cluster for {}; any outage in that time is unknown",
                    in_whole_seconds(outages.unobserved)));
  lines.push_back(describe_unwatched_time(state));
  return lines;
}

std::vector<std::string> describe_earlier_failures(const RunState& state) {
  std::vector<Event> failures;
  for (const auto* hop : attempts_of(state)) {
    failures.append_range(hop->failures);
    failures.append_range(hop->interruptions.failed_stops);
  }
  std::ranges::stable_sort(failures, {}, &Event::time);
  // The result states the failure that has stopped the run.
  if (!failures.empty() && result_of(state) &&
      (failures.back().step.empty() ? failures.back().time == state.ended
                                    : state.failed && message_of(state).contains(state.message)))
    failures.pop_back();

  std::vector<std::string> lines;
  for (const auto& failure : failures) {
    lines.push_back(
        fmt::format("At {} UTC, {}: {}",
                    base::format_time(failure.time).substr(11, 8),
                    failure.step.empty() ? "the run stopped" : "step " + failure.step + " failed",
                    failure.text));
  }
  return lines;
}

std::string state_result(const RunState& state) {
  const auto result = result_of(state);
  if (!result) return "natsctl was killed, or it was still running when this was written";
  if (result != Reason::succeeded) return message_of(state);
  return fmt::format("{}, {}{}",
                     message_of(state),
                     in_whole_seconds(state.ended - start_of(state)),
                     has_several_hops(state) ? " for the whole path" : "");
}

// Returns, for example, "Path: 2.10.27 → 2.11.17 (35s) → 2.12.15 (not started)".
std::string describe_path(const RunState& state) {
  if (!has_several_hops(state)) return {};
  auto text = "Path: " + base::join(change_of_path(state).from, ", ");
  for (const auto& hop : hops_of(state)) {
    const auto result = describe_hop(hop);
    text += fmt::format(" → {} ({})", hop.release, result.empty() ? "unfinished" : result);
  }
  return text;
}

std::optional<probe::ProbeResult> total_traffic(const RunState& state) {
  std::optional<probe::ProbeResult> total;
  for (const auto* hop : attempts_of(state)) {
    const auto& traffic = hop->ending.traffic;
    if (traffic && total) *total += *traffic;
    if (!total) total = traffic;
  }
  return total;
}

ConsumerReport total_consumers(const RunState& state, const Measurements& measured) {
  ConsumerReport total{measured.paused_consumer, measured.longest_pause};
  for (const auto* hop : attempts_of(state))
    total.disconnected.append_range(hop->ending.consumers.disconnected);
  if (state.reason) total.stalled = state.ending.consumers.stalled;
  return total;
}

void add_statements(Summary& summary,
                    Topic topic,
                    Tone tone,
                    const std::vector<std::string>& texts) {
  for (const auto& text : texts) {
    if (!text.empty() || topic == Topic::result) summary.statements.push_back({topic, tone, text});
  }
}

// Returns what one hop has verified. Each hop compares the cluster with its own start.
std::vector<Statement> state_verification(const RunState& hop) {
  if (!hop.reason) return {};
  Summary summary;
  const auto& ending = hop.ending;
  const auto data = compare_jetstream_data(hop);
  if (hop.succeeded() || is_rolled_back(ending.reason)) {
    std::vector verified = {
        describe_reconnected_applications(ending.applications, !ending.consumers.stalled.empty()),
        data.brief};
    std::erase(verified, "");
    add_statements(summary, Topic::verified, Tone::plain, {base::join(verified, "; ")});
  }
  add_statements(summary, Topic::consumers, Tone::warning, {data.lost_acks});
  add_statements(summary, Topic::canary, Tone::plain, ending.canary);
  add_statements(summary, Topic::jetstream, Tone::detail, {data.full});
  return summary.statements;
}

// A statement names its hop, unless it is true of all that have verified anything.
void add_verifications(Summary& summary, const RunState& state) {
  std::vector<std::pair<std::string, std::vector<Statement>>> by_release;
  for (const auto* hop : attempts_of(state)) {
    if (hop == &state || hop->succeeded() || !hop->exits.empty())
      by_release.emplace_back(hop->release, state_verification(*hop));
  }
  for (const auto& [release, statements] : by_release) {
    for (auto statement : statements) {
      const bool is_common = std::ranges::all_of(by_release, [&](const auto& other) {
        return std::ranges::contains(other.second, statement.text, &Statement::text);
      });
      if (is_common && &statements != &by_release.front().second) continue;
      if (!is_common && !statement.text.starts_with(' '))
        statement.text.insert(0, fmt::format("Hop to {}: ", release));
      summary.statements.push_back(std::move(statement));
    }
  }
}

// Each hop repeats the preflight checks.
void add_findings(Summary& summary, const RunState& state) {
  std::set<std::string> of_earlier_hops;
  for (const auto* hop : attempts_of(state)) {
    summary.accepted.add_all(hop->accepted.entries);
    for (const auto& finding : hop->findings) {
      if (!of_earlier_hops.contains(to_line(finding))) summary.findings.push_back(finding);
    }
    for (const auto& finding : hop->findings)
      of_earlier_hops.insert(to_line(finding));
  }
  if (state.path.stop) findings::append(summary.findings, state.path.stop->findings);
}

// Those of a hop replace those of the one before, unless it has restarted no server.
std::vector<std::string> list_follow_ups(const RunState& state) {
  if (!state.reason) return {};
  auto tasks = state.ending.follow_ups;
  if (const auto* reached = last_reached_hop(state);
      reached != nullptr && reached != &state && state.nodes.empty() && !state.has_recovered_node) {
    for (const auto& task : reached->ending.follow_ups) {
      if (!std::ranges::contains(tasks, task)) tasks.push_back(task);
    }
  }
  return tasks;
}

}  // namespace

std::vector<std::string> Summary::about(Topic topic) const {
  std::vector<std::string> texts;
  for (const auto& statement : statements) {
    if (statement.topic == topic) texts.push_back(statement.text);
  }
  return texts;
}

std::string describe_hop(const Hop& hop) {
  if (hop.state == nullptr) return "not started";
  const auto& state = *hop.state;
  if (state.succeeded()) return in_whole_seconds(state.path.hop_ended - state.started);
  return state.reason ? word_for(status_of(*state.reason)) : "";
}

Summary summarize(const RunState& state) {
  Summary summary{{}, recovery_options(state)};
  const auto add = [&](Topic topic, Tone tone, const std::vector<std::string>& texts) {
    add_statements(summary, topic, tone, texts);
  };
  const auto result = result_of(state);
  const auto measured = measurements_of(state);
  const auto consumers = total_consumers(state, measured);
  const auto traffic = total_traffic(state);
  const bool has_loss = traffic && traffic->handover.lost > 0;
  if (has_loss) {
    summary.traffic_failure = fmt::format("{} lost", traffic->handover.lost);
  } else if (traffic && result == Reason::messages_lost) {
    summary.traffic_failure = state.message;
  }
  add_findings(summary, state);

  if (state.reason) add(Topic::impact, Tone::warning, state.ending.impact);
  add(Topic::result, Tone::plain, {state_result(state)});
  add(Topic::path, Tone::plain, {describe_path(state)});
  if (result != Reason::succeeded &&
      (!playbook::members_of(state.steps).empty() ||
       playbook::describe_progress(state.steps, state.done, state.undo)))
    add(Topic::servers, Tone::plain, {describe_servers(state)});
  add(Topic::outage, Tone::warning, describe_outages(state, measured.outages));
  add(Topic::consumers,
      consumers.stalled.empty() ? Tone::plain : Tone::warning,
      {describe_consumer_impact(consumers)});
  add_verifications(summary, state);
  if (state.succeeded() || (state.reason && is_rolled_back(*state.reason)))
    add(Topic::clients, Tone::plain, {state.balance});
  add(Topic::exit, Tone::warning, describe_exits(state));
  add(Topic::traffic, has_loss ? Tone::warning : Tone::detail, {describe_traffic(traffic)});
  add(Topic::failure, Tone::detail, describe_earlier_failures(state));
  add(Topic::accepted, Tone::detail, summary.accepted.entries);
  add(Topic::way_back, Tone::plain, describe_way_back(state));
  add(Topic::follow_up, Tone::plain, list_follow_ups(state));
  std::ranges::stable_sort(summary.statements, {}, &Statement::topic);
  return summary;
}

}  // namespace run
