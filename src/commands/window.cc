// SPDX-License-Identifier: Apache-2.0
#include "commands/window.h"

#include "base/first_few.h"
#include "base/text.h"
#include "base/values.h"
#include "cluster/scaling_facts.h"
#include "commands/partial_upgrade.h"
#include "commands/run_controls.h"
#include "commands/time_zone.h"
#include "output/overview.h"
#include "playbook/render.h"
#include "run/pace.h"

#include <algorithm>
#include <array>
#include <ctime>

#include <fmt/core.h>

namespace commands {

namespace {

// For this long after a time of day, it means the past and not tomorrow.
constexpr auto kLateStart = std::chrono::hours(6);

const findings::Kind kDeadlineTooShort(
    {.id = "deadline-too-short",
     .severity = findings::Severity::risk,
     .why = "The cluster would be left on an intermediate version.",
     .explanation =
         "An upgrade through intermediate versions waits three minutes after reaching 2.11, and "
         "again after reaching 2.12, so that the servers can compact their Raft logs. At the "
         "deadline, the upgrade pauses at a safe point, and `natsctl resume` continues it."});

const findings::Kind kPauseKeepsReplicas(
    {.id = "pause-keeps-replicas",
     .severity = findings::Severity::risk,
     .why = "Until the last server is upgraded, a request to create such a stream again fails "
            "(error 10058).",
     .explanation =
         "natsctl scales some streams to three replicas for the run, and normally scales them down "
         "whenever it pauses or waits. Some versions cannot do that safely in one cluster, so the "
         "replicas then stay until all servers run the same version. A service that creates its "
         "stream at startup cannot start in that time, unless it uses a request to create or "
         "update the stream.\n\nnatsctl reports this for --only, --approve, --hold-while, and a "
         "--deadline that is less than twice the estimated duration plus ten minutes away."});

std::tm to_local_time(base::WallTime time) {
  const std::time_t seconds =
      std::chrono::floor<std::chrono::seconds>(time).time_since_epoch().count();
  std::tm local{};
  ::localtime_r(&seconds, &local);
  return local;
}

// Returns the time of day in `clock`, so many days after today.
base::WallTime on_day(const std::tm& clock, int days) {
  auto local = to_local_time(base::wall_now());
  local.tm_mday += days;
  local.tm_hour = clock.tm_hour;
  local.tm_min = clock.tm_min;
  local.tm_sec = clock.tm_sec;
  local.tm_isdst = -1;  // daylight saving time may change tonight
  return base::WallTime(std::chrono::seconds(std::mktime(&local)));
}

std::optional<base::WallTime> read_time_of_day(const std::string& text) {
  for (const auto* format : {"%H:%M", "%H:%M:%S"}) {
    std::tm clock{};
    const auto* end = ::strptime(text.c_str(), format, &clock);
    if (end == nullptr || *end != '\0') continue;
    for (const int days : {-1, 0, 1}) {
      if (on_day(clock, days) + kLateStart > base::wall_now()) return on_day(clock, days);
    }
  }
  return std::nullopt;
}

// "at 02:00 CET, in 3h", or "in 30m" for a duration.
std::string describe_deadline(const std::string& deadline, base::nanoseconds left) {
  const auto end = base::parse_time(deadline);
  if (!end) return "in " + playbook::format_estimate(left);
  if (!check_time_zone())
    return fmt::format("at {}, in {}", base::format_time(*end), playbook::format_estimate(left));
  const auto local = to_local_time(*end);
  std::array<char, 64> text{};
  const auto size = std::strftime(text.data(), text.size(), "%H:%M %Z", &local);
  return fmt::format(
      "at {}, in {}", std::string_view(text.data(), size), playbook::format_estimate(left));
}

base::nanoseconds time_of_whole_path(const Review& review) {
  return review.preview.forecast.total * std::ssize(review.path.releases) + review.path.pauses;
}

// Of the first hop.
struct ServersInWindow {
  std::size_t fitting = 0;
  std::size_t all = 0;
};

ServersInWindow count_servers_in_window(const Review& review, base::nanoseconds left) {
  std::vector<const playbook::Step*> steps;
  for (const auto& step : review.preview.steps.list)
    steps.push_back(&step);
  const auto turns = run::estimate_turns(steps, review.preview.forecast.durations);
  const auto fits = [&](const run::TurnEstimate& turn) { return turn.duration <= left; };
  return {static_cast<std::size_t>(std::ranges::count_if(turns, fits)), turns.size()};
}

findings::Findings check_deadline(const Review& review, const std::string& deadline) {
  const auto left = time_left_until(deadline);
  const auto needed = time_of_whole_path(review);
  if (!left || review.path.pauses == base::nanoseconds() || needed <= *left) return {};
  return {kDeadlineTooShort.at({},
                               fmt::format("The upgrade takes about {}, but the deadline is in {}.",
                                           playbook::format_estimate(needed),
                                           playbook::format_estimate(*left)),
                               "Set a later --deadline.")};
}

// Returns the option that may pause the upgrade between two servers, or an empty string.
std::string find_pausing_option(const Review& review, const RunOptions& options) {
  constexpr auto kMargin = std::chrono::minutes(10);  // for a server that is slow
  if (!servers_left_behind(review).empty()) return "--only";
  if (playbook::members_of(review.preview.steps).size() < 2 && review.path.releases.size() == 1)
    return {};
  const auto controls = controls_from(options, options.inherited);
  if (controls.approve != run::Approve::never) return "--approve";
  if (!controls.hold_while.empty()) return "--hold-while";
  const auto left = time_left_until(options.deadline);
  return left && *left < 2 * time_of_whole_path(review) + kMargin ? "--deadline" : "";
}

findings::Findings check_replicas_in_pause(const Review& review, const RunOptions& options) {
  constexpr std::size_t kMaxNames = 3;
  const auto& names = review.preview.forecast.replication.names;
  const auto option = names.empty() ? "" : find_pausing_option(review, options);
  if (option.empty()) return {};
  const auto path = versions_of(review.path);
  auto obstacle = cluster::find_obstacle_of_mix(review.now, {path.front()});
  for (std::size_t hop = 1; hop < path.size() && obstacle.empty(); ++hop)
    obstacle = cluster::find_obstacle_of_mix({}, {path[hop - 1], path[hop]});
  if (obstacle.empty()) return {};
  return {kPauseKeepsReplicas.at(
      {},
      fmt::format("If {} pauses the upgrade, {} will keep three replicas: {}.",
                  option,
                  base::first_few(names, kMaxNames),
                  obstacle),
      option == "--deadline" ? "Set a later --deadline."
                             : "Upgrade without " + option + ", or keep the pause short.")};
}

}  // namespace

base::Result<std::string> read_deadline(const std::string& text) {
  if (const auto duration = base::read_duration(text)) return base::format_go_duration(*duration);
  // RFC 3339 allows a space between date and time, which `date --rfc-3339` prints.
  const auto exact = base::parse_time(base::replace_all(text, " ", "T"));
  const auto end = exact ? std::optional(*exact) : read_time_of_day(text);
  if (!end)
    return base::Error(base::ErrorCode::invalid,
                       fmt::format("invalid deadline '{}'; expected a duration like 30m or 1h30m, "
                                   "a time of day like 02:00, or a time like 2027-01-10T02:00:00Z",
                                   text));
  if (const auto zone = exact ? base::Result<void>() : check_time_zone(); !zone)
    return base::Error(base::ErrorCode::invalid,
                       zone.error().what + ", or pass a duration or a time with its UTC offset");
  if (*end > base::wall_now()) return base::format_time(*end);
  return base::Error(
      base::ErrorCode::invalid,
      fmt::format("{} was {} ago; for a later deadline, pass a duration or a time like {}",
                  text,
                  playbook::format_estimate(base::wall_now() - *end),
                  base::format_time(*end + std::chrono::hours(24))));
}

std::optional<base::nanoseconds> time_left_until(const std::string& deadline) {
  if (const auto end = base::parse_time(deadline))
    return std::max<base::nanoseconds>(*end - base::wall_now(), {});
  const auto duration = base::parse_duration(deadline);
  return duration ? std::optional(*duration) : std::nullopt;
}

std::string overview_of_window(const Review& review,
                               const std::string& deadline,
                               const output::Terminal& terminal) {
  const auto left = time_left_until(deadline);
  if (!left) return {};
  const auto [fitting, all] = count_servers_in_window(review, *left);
  auto text = "ends " + describe_deadline(deadline, *left);
  if (all > 0) text += fmt::format("; {} of {} should fit", fitting, base::count_of(all, "server"));
  if (review.path.releases.size() > 1)
    text += time_of_whole_path(review) <= *left
                ? ", for each version"
                : fmt::format(" for {}, but the whole path does not", review.plan.release.version);
  return output::overview_row("window", text, terminal);
}

base::Json window_json(const Review& review, const std::string& deadline) {
  const auto left = time_left_until(deadline);
  if (!left) return {};
  const auto [fitting, all] = count_servers_in_window(review, *left);
  return base::Json::object(
      {{"ends",
        base::format_time(std::chrono::round<std::chrono::seconds>(base::wall_now() + *left))},
       {"servers", std::uint64_t{all}},
       {"servers_that_fit", std::uint64_t{fitting}},
       {"path_fits", time_of_whole_path(review) <= *left}});
}

findings::Findings check_pauses(const Review& review, const RunOptions& options) {
  auto found = check_deadline(review, options.deadline);
  findings::append(found, check_replicas_in_pause(review, options));
  return found;
}

}  // namespace commands
