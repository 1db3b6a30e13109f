// SPDX-License-Identifier: Apache-2.0
#include "commands/between_hops.h"

#include "base/user_name.h"
#include "cluster/snapshot_summary.h"
#include "commands/run_controls.h"
#include "commands/run_report.h"
#include "commands/stop_conditions.h"
#include "commands/web_page.h"
#include "commands/window.h"
#include "output/run_view.h"
#include "rules/release_path.h"
#include "run/path_reader.h"
#include "run/state_owner.h"

#include <algorithm>

#include <fmt/format.h>
#include <unistd.h>

namespace commands {

namespace {

constexpr const char* kAbortedBetweenHops = "the run was aborted between two hops";

base::Result<run::Event> append_to_hop(const Settings& settings,
                                       const std::string& hop,
                                       run::Event event) {
  auto journal = TRY(run::Journal::reopen(settings.store().journal_of(hop), base::current_clock()));
  return journal.append(std::move(event));
}

// Journals, prints and posts the event. Returns the events of the path, including this one.
base::Result<std::vector<run::Event>> announce(const Settings& settings,
                                               run::Event event,
                                               const RunOptions& options) {
  TRY(run::check_state_owner(settings.store()));  // natsctl may have started long ago
  const auto journal = settings.store().journal_of(options.path->run);
  auto events = TRY(run::load_path(journal));
  const auto state = run::fold(events);
  output::RunView view(output::console().out(), settings.output, settings.terminal());
  for (const auto& earlier : events)
    view.add(earlier);

  const auto controls = controls_from(options, state.controls);
  if (auto* continued = std::get_if<run::PathContinued>(&event.data))
    continued->controls = controls;
  const auto notifier = start_notifier(controls, journal);
  events.push_back(TRY(append_to_hop(settings, state.run, std::move(event))));
  view.show(events.back());
  if (notifier) wait_for_last_posts(*notifier, settings);
  return events;
}

// Returns how much longer the servers must run the release of the last hop.
base::nanoseconds time_left_to_settle(Session& session, const run::RunState& last_hop) {
  base::nanoseconds left{};
  const auto now = session.poller->fetch();
  for (const auto& [node, sample] : now.nodes) {
    if (!cluster::has_jetstream(sample) || !cluster::is_clustered(sample)) continue;
    const auto needed = rules::time_to_settle(last_hop.version_before(node), last_hop.release);
    left = std::max<base::nanoseconds>(left, needed - (sample.varz->now - sample.varz->start));
  }
  return left;
}

}  // namespace

// A rollback has come too late for the last hop, and needs the checks of an idle run, so it only
// pauses the path.
std::optional<PathStop> find_reason_to_stop(const Settings& settings,
                                            const RunOptions& options,
                                            base::nanoseconds wait) {
  const auto request = settings.store().pending_request(options.path->run);
  if (request && request->request == run::ControlRequest::abort)
    return PathStop{{run::Reason::aborted_elsewhere, request->by}, kAbortedBetweenHops};
  if (settings.graceful().stop_requested()) return interrupted_path();
  if (request)
    return PathStop{{run::Reason::paused, request->by}, "paused on request, between two hops"};
  if (const auto left = time_left_until(options.deadline); left && *left <= wait)
    return PathStop{{run::Reason::deadline_exceeded},
                    "the deadline leaves no time for the next hop"};
  return std::nullopt;
}

PathStop interrupted_path() {
  return {{run::Reason::interrupted}, "interrupted between two hops"};
}

PathStop refused_hop(const std::string& target,
                     const std::string& cause,
                     std::vector<std::string> risks) {
  return {{.reason = run::Reason::hop_refused, .risks = std::move(risks)},
          fmt::format("cannot continue to {}: {}", target, cause)};
}

base::Result<HeldPath> hold_path(const Settings& settings, const std::string& run) {
  auto lock = settings.store().lock_path(
      run, fmt::format("natsctl {}, process {}", settings.command, ::getpid()));
  if (!lock && lock.error().code == base::ErrorCode::refused) return lock.error();
  // A run must be resumable with a full disk. The cluster's lock still protects each hop.
  return HeldPath{run::path_id_of(run),
                  lock ? std::make_shared<run::StateLock>(*std::move(lock)) : nullptr};
}

std::optional<PathStop> wait_for_next_hop(Session& next,
                                          const run::RunState& reached,
                                          const std::string& by,
                                          const RunOptions& options) {
  const auto& settings = next.settings;
  const auto wait = time_left_to_settle(next, reached);
  auto releases = reached.path.next_releases;
  if (releases.empty()) {  // an earlier natsctl has recorded them only in the plan
    releases = next.plan.release.via.value_or(std::vector<std::string>());
    std::erase(releases, reached.release);
    releases.push_back(next.plan.release.version);
  }
  const auto text =
      wait > base::nanoseconds()
          ? fmt::format("waiting {} for the servers on {} to compact their Raft logs",
                        base::format_duration(std::chrono::ceil<std::chrono::seconds>(wait)),
                        reached.release)
          : "checking the cluster for the hop to " + releases.front();

  auto stop = find_reason_to_stop(settings, options, wait);
  if (stop && by.empty()) return stop;
  if (options.site) show_on_site(*options.site, reached.run);
  const auto announced =
      announce(settings,
               {.text = text, .data = run::PathContinued{.by = by, .releases = releases}},
               options);
  if (!announced) return PathStop{{run::Reason::hop_refused}, announced.error().what};
  if (stop || wait <= base::nanoseconds()) return stop;

  const StopConditions stops(settings, *next.clock, std::nullopt, [&] {
    return settings.store().pending_request(reached.run).has_value();
  });
  next.clock->wait(wait, stops.graceful());
  return find_reason_to_stop(settings, options, {});
}

int stop_path(const Settings& settings, const PathStop& stop, const RunOptions& options) {
  const auto store = settings.store();
  const auto& run = options.path->run;
  const auto events = announce(settings, {.text = stop.text, .data = stop.data}, options);
  if (!events) {
    output::print_error(events.error().what);
    return output::fail(settings.output, stop.data.reason, stop.text);
  }
  store.clear_request(run);
  print_next_steps(settings, run::fold(*events), write_report(store, run, options.html, *events));
  return exit_code_of(stop.data.reason);
}

int abort_idle_path(const Settings& settings, const std::string& run, RunOptions options) {
  auto held = hold_path(settings, run);
  if (!held) return output::fail(settings.output, run::Reason::locked, held.error().what);
  options.path = *std::move(held);
  return stop_path(
      settings, {{run::Reason::aborted, base::user_at_host()}, kAbortedBetweenHops}, options);
}

base::Result<void> supersede_path(const Settings& settings,
                                  const run::RunState& state,
                                  const std::string& successor) {
  const auto held = TRY(hold_path(settings, state.run));
  TRY(append_to_hop(settings,
                    state.run,
                    {.text = "taken over by run " + run::path_id_of(successor),
                     .data = run::PathStopped{run::Reason::superseded}}));
  return {};
}

}  // namespace commands
