// SPDX-License-Identifier: Apache-2.0
#include "commands/execute_run.h"

#include "actions/action_table.h"
#include "actions/clients/reconnects.h"
#include "base/build_info.h"
#include "base/digest.h"
#include "base/host_name.h"
#include "base/log.h"
#include "base/searchable_directory.h"
#include "base/text.h"
#include "base/user_name.h"
#include "base/wait.h"
#include "checks/auth_failures.h"
#include "checks/outdated_servers.h"
#include "commands/between_hops.h"
#include "commands/edit_configs.h"
#include "commands/release_path.h"
#include "commands/run_controls.h"
#include "commands/run_report.h"
#include "commands/same_cluster.h"
#include "commands/stop_conditions.h"
#include "commands/traffic.h"
#include "commands/unfinished_run.h"
#include "commands/web_page.h"
#include "commands/window.h"
#include "gates/gate_waiter.h"
#include "output/console.h"
#include "output/run_view.h"
#include "plan/plan_reader.h"
#include "plan/plan_writer.h"
#include "platform/operator_name.h"
#include "platform/platform.h"
#include "playbook/node_order.h"
#include "run/cluster_sampler.h"
#include "run/consumer_recovery.h"
#include "run/control_request.h"
#include "run/path_reader.h"
#include "run/rollback_checks.h"
#include "run/runner.h"

#include <algorithm>
#include <array>
#include <csignal>
#include <thread>

#include <fmt/format.h>
#include <unistd.h>

namespace commands {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

run::RunStarted first_event(const Session& session,
                            const NewRun& new_run,
                            const std::string& plan_text) {
  const auto& plan = session.plan;
  // A command that natsctl suggests later must not follow kubectl's current context.
  const auto explicit_options = [&](const std::vector<std::string>& arguments) {
    return session.target() ? session.target()->with_explicit_options(arguments) : arguments;
  };
  run::RunStarted started{.natsctl = std::string(base::kNatsctlVersion),
                          .command = new_run.command,
                          .arguments = explicit_options(session.settings.arguments),
                          .cluster_arguments = explicit_options(session.settings.cluster_arguments),
                          .state_dir = session.settings.state_dir_option(),
                          .host = base::host_name(),
                          .user = platform::operator_name(plan),
                          .cluster = plan.cluster.empty() ? "cluster" : plan.cluster,
                          .release = plan.release.version,
                          .playbook = new_run.playbook,
                          .plan_file = plan.file.string(),
                          .plan_sha256 = base::sha256(plan_text),
                          .temp_node = plan.temp_node ? plan.temp_node->node.name : "",
                          .verified = new_run.verified,
                          .changes = new_run.changes,
                          .steps = new_run.steps,
                          .predecessor = new_run.predecessor,
                          .paused_run = new_run.paused_run,
                          .is_rollback = session.settings.command == run::kRollbackCommand &&
                                         new_run.command == run::kUpgrade,
                          .next_releases = new_run.next_releases};
  for (const auto& node : plan.nodes)
    started.servers.push_back(node.name);
  for (const auto& [step, duration] : new_run.forecast.durations)
    started.forecast[step] = std::chrono::duration_cast<base::milliseconds>(duration);
  return started;
}

// Location of a run: its directory and log, and the state lock, which is held until the run stops.
struct ActiveRun {
  run::RunStore store;
  std::optional<run::StateLock> lock;
  std::string holder;  // of the state lock
  std::string run;
  std::optional<HeldPath> path = {};  // kept after the run has stopped if another hop follows
  bool has_report = false;            // an up-to-date one
};

// Makes the run known to other processes, and begins its log.
void announce_run(const ActiveRun& active_run) {
  const auto& store = active_run.store;
  if (auto named =
          active_run.lock->name_holder({.description = active_run.holder, .run = active_run.run});
      !named)
    output::print_error(named.error().what);
  const auto file = store.run_directory(active_run.run) / "natsctl.log";
  if (auto opened = base::log::copy_to_file(file); !opened)
    output::print_error(opened.error().what);
}

platform::Executors make_lease_executors(const Session& session) {
  platform::Executors executors;
  for (const auto& name : session.servers())
    executors[name] = platform::make_executor(*session.plan.find(name));
  return executors;
}

run::RunnerOptions runner_options(Session& session,
                                  const ActiveRun& active_run,
                                  const StopConditions& stops,
                                  Traffic& traffic,
                                  const RunOptions& options) {
  run::RunnerOptions result;
  result.graceful = stops.graceful();
  // A run that is not kept cannot be resumed, so there is no safe point to wait for.
  const auto& interrupt = *session.settings.interrupt;
  result.immediate = options.keeps_run ? interrupt.immediate() : interrupt.graceful();
  result.deadline = stops.deadline();
  result.user = platform::operator_name(session.plan);
  result.target = with_target("", session.target());
  result.lease = lease_options(active_run.run, options.take_over);
  result.lease.on_request = [store = active_run.store, run = active_run.run](const auto& received) {
    if (const auto kept = store.write_request(run, received.request, received.by); !kept)
      base::log::warn("cannot keep a request from {}: {}", received.by, kept.error().what);
  };
  result.signal = session.settings.graceful();

  result.pending_request = [store = active_run.store, run = active_run.run] {
    return store.pending_request(run);
  };
  if (options.request) {
    result.pending_request =
        [request = run::RequestReceived{.request = *options.request, .by = result.user}] {
          return request;
        };
  }
  result.pending_approval = [store = active_run.store,
                             run = active_run.run](std::uint64_t question) {
    return store.pending_approval(run, question);
  };

  result.loss = [&traffic](run::Count count) { return traffic.loss(count); };
  result.count_lost_messages = [&traffic] { return traffic.current_result().handover.lost; };
  result.find_outdated_servers = [&session] {
    return checks::describe_outdated_servers(session.plan, *session.poller);
  };
  if (traffic.flows()) result.traffic = [&traffic] { return traffic.finish(); };
  return result;
}

// Reports a server that an immediate stop has left down. The summary does not, because the run may
// make no further request after such a stop.
void report_stopped_server(Session& session, const run::RunState& state) {
  const auto at = session.executors.find(state.node_in_progress());
  if (at == session.executors.end() || state.phase == run::Phase::finished ||
      (state.reason && state.reason != run::Reason::interrupted))
    return;
  const base::CleanupScope cleanup;
  const auto facts = at->second->facts();
  if (facts && !facts->running && !facts->is_restarting)
    output::print_error(at->first + " is down");
}

run::Reason report_outcome(Session& session,
                           const ActiveRun& active_run,
                           const run::RunState& state,
                           const Result<run::Outcome>& outcome,
                           const RunOptions& options) {
  const auto& settings = session.settings;
  // Without an outcome, the journal could not be written.
  const auto reason = outcome                            ? outcome->reason
                      : state.node_in_progress().empty() ? run::Reason::internal_error
                                                         : run::Reason::journal_failed;
  if (!outcome || !outcome->is_recorded)
    output::fail(settings.output, reason, outcome ? outcome->text : outcome.error().what);
  if (!options.keeps_run || (options.will_retry && options.will_retry(state))) return reason;
  report_stopped_server(session, state);
  if (!active_run.path) print_next_steps(settings, state, active_run.has_report);
  return reason;
}

// Starts a thread that prints new events, so that a slow reader of stdout cannot block the run.
// When stopped, the thread first prints the remaining journal events.
std::unique_ptr<base::Thread> start_view(const Session& session,
                                         const run::Journal& journal,
                                         const RunOptions& options) {
  run::PathReader reader(journal.path());
  output::RunView view(
      output::console().out(), session.settings.output, session.settings.terminal());
  if (options.keeps_run) view.acknowledge_signals(*session.settings.interrupt);
  view.take_answers(
      [store = session.settings.store(), run = journal.run()](run::ControlRequest answer) {
        if (const auto sent = run::send_request(store, run, answer, base::user_at_host()); !sent)
          output::print_error(sent.error().what);
      });

  // A read error can be ignored here: follow() reads the same lines again and reports it.
  if (const auto earlier = reader.read()) {
    for (const auto& event : *earlier)
      view.add(event);
  }

  return std::make_unique<base::Thread>(
      [reader = std::move(reader),
       view = std::make_shared<output::RunView>(std::move(view)),
       &clock = *session.clock](const std::stop_token& stop) mutable {
        if (const auto followed = view->follow(reader, clock, stop, [] { return true; }); !followed)
          output::print_error(followed.error().what);
      });
}

// Like start_view(), but prints only restarts and the progress of long steps, to stderr.
std::unique_ptr<base::Thread> start_brief_view(const Session& session,
                                               const run::Journal& journal) {
  constexpr auto kMaxSilence = std::chrono::seconds(15);
  return std::make_unique<base::Thread>([reader = run::JournalReader(journal.path()),
                                         &clock = *session.clock,
                                         kMaxSilence](const std::stop_token& stop) mutable {
    run::RunState state;
    auto last_line = clock.now();
    while (clock.wait(std::chrono::milliseconds(250), stop)) {
      const auto events = reader.read();
      if (!events) return;
      for (const auto& event : *events) {
        run::apply(state, event);
        const auto* step = state.find(event.step);
        const bool restarts =
            event.is<run::StepStarted>() && step && step->type().restarts_member();
        if (!restarts && (!event.is<run::StepWaiting>() || clock.now() - last_line < kMaxSilence))
          continue;
        output::print_error("rehearsal: " +
                            (restarts ? "restarting the copy of " + event.node : event.text));
        last_line = clock.now();
      }
    }
  });
}

// Disables the operator's commands in a rehearsal. Sandbox nodes have the same names as the real
// nodes, so the commands would affect the real cluster.
void skip_commands(std::vector<actions::Action>& actions) {
  for (auto& action : actions) {
    if (playbook::action_type(action.name).effect != playbook::Effect::runs_command) continue;
    action.apply = [](actions::Context& context) {
      context.add_note("not executed in a rehearsal");
      return Result<void>();
    };
  }
}

void skip_preflight(std::vector<actions::Action>& actions) {
  std::ranges::find(actions, playbook::kPreflight, &actions::Action::name)->apply =
      [](actions::Context&) { return Result<void>(); };
}

std::vector<actions::Action> actions_for(const RunOptions& options) {
  auto actions = actions::action_table();
  if (options.is_rehearsal()) skip_commands(actions);
  if (options.is_checked) skip_preflight(actions);
  return actions;
}

auto make_node_observer(Session& session) {
  return [&session](const run::RunState& state, const std::string& node) {
    return run::observe_node(session.plan, state, node, {session.executors, *session.poller});
  };
}

// The probe tries all servers and reports only the last one, so credentials are checked separately.
std::string describe_probe_failure(Session& session, const Error& error) {
  std::vector<std::string> auth_errors;
  for (const auto& finding : checks::find_auth_failures(session.plan, session.poller->fetch()))
    auth_errors.push_back(findings::to_line(finding));
  return auth_errors.empty() ? error.what : base::join(auth_errors, "\n");
}

RunSummary fail_to_start(const Settings& settings, run::Reason reason, const std::string& text) {
  output::fail(settings.output, reason, text);
  return {.reason = reason};
}

std::string format_deadline(std::optional<base::Time> deadline, const base::Clock& clock) {
  return deadline ? base::format_time(clock.wall() + (*deadline - clock.now())) : "";
}

struct StartedProbe {
  std::unique_ptr<Traffic> traffic;
  bool is_missing = false;  // required but not running: pause after the current node
};

// Starts the plan's traffic probe. Fails only if the run must not continue without it.
Result<StartedProbe> start_probe(Session& session,
                                 const playbook::Steps& steps,
                                 const run::RunState& state,
                                 const RunOptions& options) {
  auto traffic = Traffic::start(session, steps);
  if (traffic) return StartedProbe{.traffic = *std::move(traffic)};
  // An abort or a rollback does not need the probe.
  const bool is_needed = options.traffic == RunOptions::Traffic::required && !state.request;
  const auto failure = describe_probe_failure(session, traffic.error());
  // The probe may need the server that the run has stopped (I7).
  const auto node = state.node_in_progress();
  if (is_needed && node.empty()) return Error(ErrorCode::io, failure);
  output::print_error(failure);
  if (is_needed)
    output::print_error(fmt::format(
        "finishing the steps for {} without the traffic probe, then pausing the run", node));
  return StartedProbe{.traffic = std::make_unique<Traffic>(), .is_missing = is_needed};
}

using Start = std::function<Result<run::Outcome>(run::Runner&)>;

// The steps of a run, and the callback that starts the runner on them.
struct Execution {
  const playbook::Steps& steps;
  const Start& start;
};

// Takes up the measurements of the earlier process, which are in the samples if it was killed.
void continue_measuring(run::RunnerContext& context, const run::Journal& journal) {
  if (journal.events().empty()) return;
  const auto events = run::load_journal(journal.path());
  const auto state = run::fold(events ? *events : journal.events());
  const auto& earlier = state.interruptions;
  context.flows->continue_measuring(
      earlier.measured.outages,
      std::max<base::nanoseconds>(context.clock.wall() - earlier.measured_at, {}),
      state.phase == run::Phase::running);
}

// Samples the cluster and recovers stalled consumers for as long as the runner works.
Result<run::Outcome> run_with_watchers(run::Runner& runner,
                                       run::RunnerContext& context,
                                       run::Journal& journal,
                                       Traffic& traffic,
                                       const Start& start) {
  continue_measuring(context, journal);
  const run::ClusterSampler sampler(
      journal,
      context.clock,
      *context.flows,
      [&] { return context.poller.cached(); },
      [&] { return traffic.take_gaps(); });
  run::ConsumerRecovery consumer_recovery(context, [&] { return runner.holds_lease(); });
  context.consumer_recovery = &consumer_recovery;
  return start(runner);
}

// Releases the locks, except that of a continuing path. Its requests then remain pending.
void release_run(ActiveRun& active_run, const run::RunState& state, bool has_ended_hop) {
  const auto& store = active_run.store;
  // An earlier natsctl has stored the rest of the path only as a plan.
  std::error_code failure;
  const bool goes_on =
      state.path.is_between_hops ||
      (state.succeeded() && run::fs::exists(store.next_plan_of(state.run), failure));
  if (!has_ended_hop || !goes_on) {
    store.clear_request(active_run.run);
    active_run.path.reset();
  }
  active_run.lock.reset();
}

RunSummary run_steps(Session& session,
                     ActiveRun& active_run,
                     run::Journal& journal,
                     const Execution& execution,
                     const RunOptions& options) {
  // Ctrl-C also kills tee in `natsctl upgrade | tee`, but the run must still reach a safe point.
  std::signal(SIGPIPE, SIG_IGN);

  const auto state = run::fold(journal.events());
  const auto probe = start_probe(session, execution.steps, state, options);
  if (!probe) return fail_to_start(session.settings, run::Reason::not_ready, probe.error().what);
  auto& traffic = *probe->traffic;
  announce_run(active_run);
  const auto has_request = [&] {
    return active_run.store.pending_request(active_run.run).has_value();
  };
  const StopConditions stops(
      session.settings, *session.clock, time_left_until(options.deadline), has_request);

  gates::GateWaiter waiter(
      *session.clock,
      [&](const auto& freshness) { return session.poller->fetch(freshness); },
      [&](base::Time time) { return session.poller->cached_at(time); });
  const auto actions = actions_for(options);
  auto lease_executors = make_lease_executors(session);
  actions::TargetTest target_test;
  run::RunnerContext context{
      .plan = session.plan,
      .actions = actions,
      .executors = session.executors,
      .lease_executors = lease_executors,
      .poller = *session.poller,
      .clock = *session.clock,
      .wait_at_gate = [&](const auto& request) { return waiter.wait(request); },
      .observe = make_node_observer(session),
      .target_test = &target_test};

  auto runner_settings = runner_options(session, active_run, stops, traffic, options);
  if (probe->is_missing)
    runner_settings.pending_request = [] {
      return run::RequestReceived{.request = run::ControlRequest::pause, .by = "natsctl"};
    };
  runner_settings.controls =
      controls_from(options, state.run.empty() ? options.inherited : state.controls);
  const auto notifier =
      options.is_rehearsal() ? nullptr : start_notifier(runner_settings.controls, journal.path());
  run::Runner runner(context, std::move(runner_settings), journal);
  if (options.site) show_on_site(*options.site, active_run.run);
  auto view =
      options.is_quiet ? start_brief_view(session, journal) : start_view(session, journal, options);
  const auto outcome = run_with_watchers(runner, context, journal, traffic, execution.start);
  const bool is_asked_to_stop = has_request() || stops.graceful().stop_requested();
  remove_finished_draft(session, runner.state());
  // Unlock first, because the view may block on stdout.
  release_run(active_run, runner.state(), outcome && outcome->is_recorded);
  active_run.has_report =
      write_report(active_run.store, active_run.run, options.html, journal.events());
  view.reset();  // waits until all events are printed
  const auto reason = report_outcome(session, active_run, runner.state(), outcome, options);
  if (notifier) wait_for_last_posts(*notifier, session.settings);
  return {.reason = reason,
          .run = active_run.run,
          .events = journal.events(),
          .is_asked_to_stop = is_asked_to_stop,
          .deadline = format_deadline(stops.deadline(), *session.clock),
          .path = active_run.path};
}

// Adds what only the steps and the options of a run reveal.
void complete_target(Session& session, const NewRun& new_run, const RunOptions& options) {
  const auto& steps = new_run.steps;
  auto* target = session.target();
  if (target == nullptr) return;
  std::vector<std::string> nodes;
  for (const auto* list : {&session.plan.nodes, &session.plan.excluded_nodes}) {
    for (const auto& node : *list) {
      if (session.executors.contains(node.name)) nodes.push_back(node.name);
    }
  }
  target->locate(session.plan, nodes);
  auto commands = local_commands_of(session.plan, steps);
  commands.push_back(options.hold_while);
  target->add_commands(session.plan, std::move(commands));
  const auto controls = controls_from(options, options.inherited);
  target->add_paths(session.plan, steps, controls);
  if (new_run.target)
    target->add_paths(with_release(session.plan, *new_run.target), steps, controls);
}

// Adds what the options of a resume name. The run can continue without this, as on a full disk.
void extend_target(Session& session,
                   const std::string& run,
                   const run::RunState& state,
                   const RunOptions& options) {
  auto* target = session.target();
  if (target == nullptr || (options.hold_while.empty() && options.notify_file.empty())) return;
  target->add_commands(session.plan, {options.hold_while});
  target->add_paths(session.plan, state.steps, controls_from(options, state.controls));
  if (const auto written = write_target(session.settings.store(), run, target->stored()); !written)
    output::print_error(written.error().what);
}

Result<ActiveRun> acquire_state_lock(const Session& session) {
  const auto& settings = session.settings;
  auto store = settings.store();
  auto holder = fmt::format("natsctl {}, process {}", settings.command, ::getpid());
  auto lock = TRY(store.lock(state_lock_name(session), {.description = holder, .run = ""}));
  return ActiveRun{
      .store = std::move(store), .lock = std::move(lock), .holder = std::move(holder), .run = {}};
}

// Creates the directory of a new run, or of the next hop of a path.
Result<void> add_run(ActiveRun& active_run, const Session& session, const RunOptions& options) {
  auto& store = active_run.store;
  active_run.run = TRY(options.path ? store.add_hop(options.path->run)
                                    : store.add(session.plan.cluster, session.clock->wall()));
  active_run.path = options.path;
  if (!options.path) active_run.path = TRY(hold_path(session.settings, active_run.run));
  return {};
}

// Removes a run that did not start. Otherwise it would become the newest run, which `natsctl
// resume` selects by default.
void remove_run(const ActiveRun& active_run) {
  std::error_code failure;
  if (!active_run.run.empty())
    run::fs::remove_all(active_run.store.run_directory(active_run.run), failure);
}

RunSummary fail_to_lock(const Settings& settings, const Error& error) {
  const bool is_held = error.code == ErrorCode::refused;
  return fail_to_start(
      settings, is_held ? run::Reason::locked : run::Reason::internal_error, error.what);
}

}  // namespace

std::optional<plan::Plan> load_plan_of_run(const run::RunStore& store, const run::RunState& state) {
  const auto text = base::read_file(store.plan_of(state.run));
  if (!text) {
    output::print_error(text.error().what);
    return std::nullopt;
  }
  base::Problems problems;
  auto plan = plan::parse_plan(state.plan_file, *text, problems);
  for (const auto& problem : problems)
    output::print_error(problem.text());
  if (!plan) return std::nullopt;
  plan->policy.accept.add_all(state.accepted.entries);
  plan->only = playbook::selection_of(*plan, state.steps);
  return plan;
}

std::optional<base::nanoseconds> duration_option(const std::string& name, const std::string& text) {
  const auto duration = base::parse_duration(text);
  if (duration) return *duration;
  output::print_error(fmt::format("{}: {}", name, duration.error().what));
  return std::nullopt;
}

RunSummary execute_run(Session& session, const NewRun& new_run, const RunOptions& options) {
  auto active_run = acquire_state_lock(session);
  if (!active_run) return fail_to_lock(session.settings, active_run.error());

  complete_target(session, new_run, options);
  // Pins the checksum of the binary: the file may be replaced before the last node is upgraded.
  auto& release = session.plan.release;
  if (release.sha256.empty()) {
    if (const auto digest = base::sha256_of_file(release.binary)) release.sha256 = *digest;
  }
  // Pins the reviewed keep_online streams for this run only, because traffic may change the choice.
  const auto reusable = session.plan;
  if (new_run.kept_online) session.plan.policy.jetstream.keep_online = new_run.kept_online;
  const auto text = plan::write_plan(session.plan);

  const auto create_journal = [&]() -> Result<run::Journal> {
    TRY(add_run(*active_run, session, options));
    TRY(base::write_file(active_run->store.plan_of(active_run->run), text, base::FileMode::secret));
    if (const auto* target = session.target())
      TRY(write_target(active_run->store, active_run->run, target->stored()));
    if (new_run.target) {
      TRY(base::write_file(active_run->store.next_plan_of(active_run->run),
                           plan::write_plan(with_release(reusable, *new_run.target)),
                           base::FileMode::secret));
    }
    if (!session.has_plan_file) {  // a command in the summary may refer to the file
      TRY(base::create_searchable_directory(session.plan.file.parent_path()));
      TRY(base::write_file(session.plan.file, plan::write_plan(reusable), base::FileMode::secret));
    }
    if (const auto& store = active_run->store; !new_run.repeats.empty())
      TRY(actions::inherit_expected_clients(store.run_directory(new_run.repeats),
                                            store.run_directory(active_run->run)));
    return run::Journal::create(
        active_run->store.journal_of(active_run->run), active_run->run, *session.clock);
  };
  auto journal = create_journal();
  if (!journal) {
    remove_run(*active_run);
    return fail_to_start(session.settings, run::Reason::internal_error, journal.error().what);
  }

  const Start start = [&](run::Runner& runner) {
    return runner.begin(first_event(session, new_run, text), new_run.findings);
  };
  auto result = run_steps(session, *active_run, *journal, {new_run.steps, start}, options);
  if (journal->events().empty()) {
    remove_run(*active_run);
    result.run.clear();
  }
  return result;
}

namespace {

// Continues an existing run.
RunSummary continue_run(Session& session,
                        const std::string& run,
                        const RunOptions& options,
                        const Start& start) {
  // The run may hold a different lock if its hosts are now reached another way.
  if (const auto holder = session.settings.store().holder_of_path(run))
    return fail_to_start(
        session.settings,
        run::Reason::locked,
        fmt::format("run {} is being executed by {}", run::path_id_of(run), holder->description));
  auto active_run = acquire_state_lock(session);
  if (!active_run) return fail_to_lock(session.settings, active_run.error());
  active_run->run = run;
  auto path = hold_path(session.settings, run);
  if (!path) return fail_to_lock(session.settings, path.error());
  active_run->path = *std::move(path);
  auto journal = run::Journal::reopen(active_run->store.journal_of(run), *session.clock);
  if (!journal)
    return fail_to_start(session.settings, run::Reason::journal_failed, journal.error().what);
  const auto state = run::fold(journal->events());
  extend_target(session, run, state, options);
  return run_steps(session, *active_run, *journal, {state.steps, start}, options);
}

}  // namespace

RunSummary resume(Session& session, const std::string& run, const RunOptions& options) {
  return continue_run(session, run, options, [](run::Runner& runner) { return runner.resume(); });
}

RunSummary handle_idle_run(Session& session,
                           const std::string& run,
                           run::ControlRequest request,
                           RunOptions options) {
  options.traffic = RunOptions::Traffic::optional;
  return continue_run(session, run, options, [request](run::Runner& runner) {
    return runner.handle_request(request);
  });
}

}  // namespace commands
