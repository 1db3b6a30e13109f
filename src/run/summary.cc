// SPDX-License-Identifier: Apache-2.0
#include "run/summary.h"

#include "base/first_few.h"
#include "base/text.h"
#include "playbook/operation_type.h"
#include "playbook/playbook.h"
#include "run/data_verdict.h"
#include "run/status.h"

#include <algorithm>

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
  for (const auto& [node, exited] : state.exits) {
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

std::vector<std::string> describe_outages(const RunState& state) {
  const auto& outages = state.ending.outages;
  std::vector<std::string> lines;
  if (outages.longest > base::nanoseconds()) {
    const auto duration =
        in_whole_seconds(std::chrono::ceil<std::chrono::seconds>(outages.longest));
    lines.push_back(outages.is_ongoing && state.reason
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
  const auto link = std::ranges::max_element(
      state.broken_links, {}, [](const auto& one) { return one.second.longest; });
  if (link != state.broken_links.end()) {
    const auto longest = link->second.longest;
    lines.push_back(fmt::format(
        "For {}, {}, so messages and requests across that link may have failed",
        longest < std::chrono::seconds(1) ? "a moment" : "at least " + in_whole_seconds(longest),
        link->first));
  }
  if (outages.unobserved > base::milliseconds())
    lines.push_back(
        fmt::format("natsctl could not see the cluster for {}; any outage in that time is unknown",
                    in_whole_seconds(outages.unobserved)));
  return lines;
}

std::vector<std::string> describe_earlier_failures(const RunState& state) {
  std::vector<std::string> lines;
  for (const auto& failure : state.failures) {
    if (&failure == &state.failures.back() && state.failed && state.reason) break;  // the result
    lines.push_back(fmt::format("At {} UTC, step {} failed: {}",
                                base::format_time(failure.time).substr(11, 8),
                                failure.step,
                                failure.text.substr(0, failure.text.find('\n'))));
  }
  return lines;
}

std::string state_result(const RunState& state) {
  if (!state.reason) return "natsctl was killed, or it was still running when this was written";
  return state.message +
         (state.succeeded() ? ", " + in_whole_seconds(state.ended - state.started) : "");
}

}  // namespace

std::vector<std::string> Summary::about(Topic topic) const {
  std::vector<std::string> texts;
  for (const auto& statement : statements) {
    if (statement.topic == topic) texts.push_back(statement.text);
  }
  return texts;
}

Summary summarize(const RunState& state) {
  Summary summary{{}, recovery_options(state)};
  const auto add = [&](Topic topic, Tone tone, const std::vector<std::string>& texts) {
    for (const auto& text : texts) {
      if (!text.empty() || topic == Topic::result)
        summary.statements.push_back({topic, tone, text});
    }
  };
  // Only the totals of an earlier stop still hold.
  const auto& totals = state.ending;
  const auto now = state.reason ? totals : Ending();
  const auto data = state.reason ? compare_jetstream_data(state) : DataVerdict();
  const bool is_settled = state.succeeded() || is_rolled_back(now.reason);
  const bool has_stalls = !now.consumers.stalled.empty();

  add(Topic::impact, Tone::warning, now.impact);
  add(Topic::result, Tone::plain, {state_result(state)});
  if (!state.succeeded() && (!playbook::members_of(state.steps).empty() ||
                             playbook::describe_progress(state.steps, state.done, state.undo)))
    add(Topic::servers, Tone::plain, {describe_servers(state)});
  std::vector verified = {describe_reconnected_applications(now.applications, has_stalls),
                          data.brief};
  std::erase(verified, "");
  if (is_settled) add(Topic::verified, Tone::plain, {base::join(verified, "; ")});
  add(Topic::outage, Tone::warning, describe_outages(state));
  add(Topic::consumers,
      has_stalls ? Tone::warning : Tone::plain,
      {describe_consumer_impact(now.consumers)});
  if (is_settled) add(Topic::clients, Tone::plain, {state.balance});
  add(Topic::exit, Tone::warning, describe_exits(state));
  add(Topic::canary, Tone::plain, now.canary);
  const bool has_loss = totals.traffic && totals.traffic->handover.lost > 0;
  add(Topic::traffic, has_loss ? Tone::warning : Tone::detail, {describe_traffic(totals.traffic)});
  add(Topic::jetstream, Tone::detail, {data.full});
  add(Topic::failure, Tone::detail, describe_earlier_failures(state));
  add(Topic::follow_up, Tone::plain, now.follow_ups);
  return summary;
}

}  // namespace run
