// SPDX-License-Identifier: Apache-2.0

// The rehearse command: runs the compiled steps on a local sandbox cluster under traffic.
#include "base/text.h"
#include "cli/command.h"
#include "cli/fault_injection.h"
#include "cluster/snapshot_summary.h"
#include "nats/version.h"
#include "output/reports.h"
#include "plan/plan_reader.h"
#include "playbook/render.h"
#include "rehearsal/client_load.h"
#include "rehearsal/host_capacity.h"
#include "rehearsal/jetstream_load.h"
#include "rehearsal/local_cluster.h"
#include "rehearsal/result_tables.h"
#include "rehearsal/sandbox_plan.h"
#include "rehearsal/snapshot_checks.h"
#include "upgrade/execute_run.h"

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <limits>
#include <mutex>
#include <set>
#include <system_error>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

namespace cli {

namespace {

struct RehearseOptions {
  std::string plan;
  std::string playbook;
  std::string from_binary;
  std::string snapshot;
  bool bundled_broker = false;
  std::uint64_t max_bytes = 200'000'000;
  std::int64_t max_clients = 1000;
  std::string junit;
  std::string summary;
  bool with_faults = false;
  FaultOptions faults;
  upgrade::RunOptions run_options;

  RehearseOptions() { run_options.keeps_run = false; }
};

// A directory for a sandbox. The destructor kills the servers that were started from it and removes
// it.
class SandboxDirectory {
 public:
  static base::Result<std::unique_ptr<SandboxDirectory>> create() {
    std::error_code failure;
    auto name = (run::fs::temp_directory_path(failure) / "natsctl-rehearsal-XXXXXX").string();
    if (failure) {
      return base::Error(base::ErrorCode::io,
                         fmt::format("TMPDIR: {}; set it to a directory for the sandbox",
                                     base::reason_of(failure.value())));
    }
    if (::mkdtemp(name.data()) == nullptr) {
      return base::Error(
          base::ErrorCode::io,
          fmt::format("{}: cannot be created: {}", name, std::generic_category().message(errno)));
    }
    return std::make_unique<SandboxDirectory>(name);
  }

  explicit SandboxDirectory(run::fs::path path) : path_(std::move(path)) {}

  SandboxDirectory(const SandboxDirectory&) = delete;
  SandboxDirectory& operator=(const SandboxDirectory&) = delete;

  ~SandboxDirectory() { rehearsal::remove_sandbox(path_); }

  const run::fs::path& path() const { return path_; }

 private:
  run::fs::path path_;
};

upgrade::NewRun make_run(const plan::Plan& after,
                         const playbook::Playbook& playbook,
                         const playbook::Preview& preview) {
  return {.steps = preview.steps,
          .forecast = preview.chosen,
          .playbook = playbook.name,
          .command = "rehearse",
          .verified = fmt::format("every server of the sandbox runs {}", after.release.version)};
}

// What every sandbox of a rehearsal is made from.
struct Model {
  const plan::Plan& plan;
  const playbook::Playbook& playbook;
  const rehearsal::ClusterSnapshot& cluster;
  const rehearsal::Releases& releases;
};

// The result of a rehearsal.
struct Verdict {
  upgrade::RunSummary run;
  std::vector<output::ExtraCheck> checks = {};
  std::vector<output::Table> tables = {};
};

// Writes the reports that a CI system shows, and returns the exit code.
int write_reports(const RehearseOptions& options,
                  const std::string& cluster,
                  const Verdict& verdict) {
  const auto& [run, checks, tables] = verdict;
  const auto title = "Rehearsal of " + (cluster.empty() ? "the cluster" : cluster);
  const auto write = [&](const std::string& file, const std::string& text) {
    if (file.empty()) return true;
    const auto written = base::write_file(file, text);
    if (!written) print_error(written.error().what);
    return static_cast<bool>(written);
  };
  auto summary = output::markdown_summary(run.events, title, run.exit_code, checks);
  for (const auto& table : tables)
    summary += "\n" + output::markdown_table(table);
  const bool done = write(options.junit, output::junit_report(run.events, title, checks)) &&
                    write(options.summary, summary);
  return done ? run.exit_code : run::kInternalError;
}

// Reports why the upgrade of a sandbox cannot begin, and returns the exit code.
int fail_to_begin(const RehearseOptions& options,
                  const plan::Plan& plan,
                  const base::Error& error) {
  if (error.code == base::ErrorCode::canceled) {
    print_error("interrupted");
    return run::kInterrupted;
  }
  const upgrade::RunSummary failed{
      .exit_code = fail(error, run::kRefused), .run = {}, .events = {}};
  return write_reports(
      options,
      plan.cluster,
      {.run = failed, .checks = {{.name = "sandbox", .passed = false, .details = error.what}}});
}

// Compares the data after the upgrade, and adjusts the exit code.
void compare_data(Session& session, rehearsal::JetStreamLoad& load, Verdict& verdict) {
  const auto data = load.finish(*session.poller, session.settings.graceful());
  const bool passed = data && data->violations.empty();
  auto& code = verdict.run.exit_code;
  if (code == run::kSuccess && !passed)
    code = session.settings.graceful().stop_requested() ? run::kInterrupted : run::kMessagesLost;
  verdict.checks.push_back({.name = "JetStream data",
                            .passed = passed,
                            .details = data ? data->sentence() : data.error().what});
}

constexpr const char* kReleasesNotTested =
    "neither the releases nor JetStream were tested: the bundled broker stood in for nats-server";

void note_bundled_broker(Verdict& verdict) {
  verdict.checks.insert(verdict.checks.begin(),
                        {.name = "releases", .passed = false, .details = kReleasesNotTested});
  if (verdict.run.exit_code == run::kSuccess) verdict.run.exit_code = run::kOtherReleases;
}

void print_verdict(const Globals& globals, const Verdict& verdict) {
  for (const auto& check : verdict.checks)
    print_line(fmt::format("{}: {}", check.name, check.details));
  auto terminal = globals.terminal();
  terminal.width = std::numeric_limits<int>::max();  // figures must not be clipped
  for (const auto& table : verdict.tables)
    print("\n" + base::join(output::format_table(table, terminal), "\n") + "\n");
  auto result = output::make_run_result(verdict.run.events);
  result.state.exit_code = verdict.run.exit_code;
  if (result.traffic)
    print(fmt::format("\ntraffic: {}\n", output::traffic_sentence(result.traffic)));
  print_line(fmt::format("rehearsal: {} (exit code {})",
                         output::describe_result(result.state),
                         verdict.run.exit_code));
}

playbook::Preview production_preview(const Model& model) {
  const auto view = cluster::observe(model.plan, rehearsal::monitoring_of(model.cluster));
  return playbook::make_preview(model.plan, model.playbook, view);
}

// Adds what the sandbox cannot reproduce to the verdict (I22).
void note_omissions(const Model& model, std::vector<std::string> parts, Verdict& verdict) {
  const auto steps = production_preview(model).steps.list;
  const auto has = [&](playbook::Effect effect) {
    return std::any_of(
        steps.begin(), steps.end(), [&](const auto& step) { return step.type().effect == effect; });
  };
  if (has(playbook::Effect::runs_command)) parts.emplace_back("hooks and run-command steps");
  const auto& nodes = model.cluster.nodes;
  if (std::any_of(nodes.begin(), nodes.end(), [](const auto& node) {
        return node.config.find("leafnodes") || node.config.find("leaf");
      }))
    parts.emplace_back("leaf nodes that are not in the plan");
  for (const auto& part : parts)
    verdict.checks.push_back({.name = "not rehearsed", .passed = true, .details = part});
  if (!has(playbook::Effect::reloads_config)) return;
  verdict.checks.push_back(
      {.name = "not rehearsed",
       .passed = false,
       .details = "the change of the config: the sandbox started with the files on disk"});
  if (verdict.run.exit_code == run::kSuccess) verdict.run.exit_code = run::kOtherReleases;
}

// A sandbox with running servers.
struct Started {
  std::unique_ptr<SandboxDirectory> directory;
  std::unique_ptr<rehearsal::Sandbox> sandbox;
  std::unique_ptr<rehearsal::JetStreamLoad> load;  // nullptr without streams
  Globals globals;                                 // with a state directory of its own
};

base::Result<void> start_servers(const Globals& globals, const rehearsal::Sandbox& sandbox) {
  Session session(globals, sandbox.plan);
  const auto print_progress = [&](const std::string& sentence) {
    if (globals.output == output::Output::text) print_line(sentence);
  };
  rehearsal::LocalCluster cluster{.plan = session.plan,
                                  .executors = session.executors,
                                  .poller = *session.poller,
                                  .clock = *session.clock,
                                  .stop = globals.graceful(),
                                  .report_progress = print_progress,
                                  .releases = sandbox.before};
  return rehearsal::up(cluster);
}

base::Result<Started> start_sandbox(const Globals& globals,
                                    const RehearseOptions& options,
                                    const Model& model) {
  Started started{.directory = {}, .sandbox = {}, .load = {}, .globals = globals};
  started.directory = TRY(SandboxDirectory::create());
  const auto& path = started.directory->path();
  started.globals.state_dir = path / "natsctl";
  // The bundled broker has no JetStream.
  const auto streams =
      options.bundled_broker ? std::vector<rehearsal::StreamModel>() : model.cluster.streams;
  std::set<std::string> accounts;
  for (const auto& stream : streams)
    accounts.insert(stream.account);
  started.sandbox = std::make_unique<rehearsal::Sandbox>(
      TRY(rehearsal::make_sandbox({.plan = model.plan,
                                   .cluster = model.cluster,
                                   .releases = model.releases,
                                   .accounts = accounts,
                                   .without_secrets = !options.snapshot.empty(),
                                   .bundled_broker = options.bundled_broker},
                                  path)));
  const auto& sandbox = *started.sandbox;
  TRY(start_servers(started.globals, sandbox));
  if (streams.empty()) return started;
  started.load = TRY(rehearsal::JetStreamLoad::start(
      sandbox.plan,
      {.streams = streams, .logins = sandbox.logins, .max_bytes = options.max_bytes},
      globals.graceful()));
  return started;
}

// Before 2.10.16 a server confirms an acknowledgment without waiting for its replicas, so a fault
// of that server can undo it, whatever natsctl does. Returns the periods in which that is possible.
// Source: nats-server server/consumer.go, addAckReply.
std::vector<rehearsal::Period> periods_of_unreliable_acks(
    const rehearsal::Sandbox& sandbox, const std::vector<verify::Disturbance>& disturbances) {
  constexpr auto kMargin = std::chrono::seconds(2);  // for replication, and for a stale leader
  using Effect = verify::Disturbance::Effect;
  std::vector<rehearsal::Period> periods;
  for (const auto& [effect, node, from, until] : disturbances) {
    const auto release = nats::Version::parse(sandbox.before.at(node).version);
    const bool affects_server = effect == Effect::server_down ||
                                effect == Effect::server_unresponsive ||
                                effect == Effect::server_impaired;
    if (affects_server && release && *release < nats::Version{2, 10, 16})
      periods.push_back({from - kMargin, until + kMargin});
  }
  return periods;
}

// Adds what JetStream lost or repeated during the runs of a sandbox to their result.
void verify_data(const Started& started, faults::FaultRunResult& result) {
  if (!started.load) return;
  Session session(started.globals, started.sandbox->plan);
  const auto data =
      started.load->finish(*session.poller,
                           session.settings.graceful(),
                           periods_of_unreliable_acks(*started.sandbox, result.disturbances));
  for (const auto& lost : data ? data->violations : std::vector<std::string>{data.error().what})
    result.violations.push_back({11, lost, "JetStream clients of the rehearsal"});
  if (data && data->excused_repeats > 0) {
    result.notes.push_back(
        fmt::format("the fault of a server undid {}, which releases before 2.10.16 confirm before "
                    "they replicate",
                    base::count_of(data->excused_repeats, "acknowledgment")));
  }
}

int rehearse_with_faults(const Globals& globals,
                         const RehearseOptions& options,
                         const Model& model,
                         std::uint64_t max_sandboxes) {
  auto quiet = globals;
  quiet.output = output::Output::jsonl;  // without the progress of each sandbox
  std::once_flag first_sandbox;
  std::vector<std::string> left_out;
  const auto start = [&]() -> std::optional<StartedSandbox> {
    auto sandbox = start_sandbox(quiet, options, model);
    if (!sandbox) {
      if (!globals.graceful().stop_requested()) print_error(sandbox.error().what);
      return std::nullopt;
    }
    const auto started = std::make_shared<Started>(*std::move(sandbox));
    std::call_once(first_sandbox, [&] { left_out = started->sandbox->left_out; });
    return StartedSandbox{
        .plan = started->sandbox->plan,
        .directory = started->directory->path(),
        .verify_data = [started](auto& result) { verify_data(*started, result); }};
  };
  if (options.bundled_broker) print_line(fmt::format("releases: {}", kReleasesNotTested));
  auto faults = options.faults;
  faults.max_sandboxes = max_sandboxes;
  auto [exit_code, seeds] =
      rehearse_faults(globals, faults, options.playbook, model.playbook, start);
  Verdict verdict{.run = {.exit_code = exit_code, .run = {}, .events = {}}};
  note_omissions(model, left_out, verdict);
  for (const auto& check : verdict.checks)
    print_line(fmt::format("{}: {}", check.name, check.details));
  verdict.checks.insert(verdict.checks.begin(), seeds.begin(), seeds.end());
  if (options.bundled_broker) note_bundled_broker(verdict);
  return write_reports(options, model.plan.cluster, verdict);
}

int rehearse_once(const Globals& globals, const RehearseOptions& options, const Model& model) {
  const auto sandbox = start_sandbox(globals, options, model);
  if (!sandbox) return fail_to_begin(options, model.plan, sandbox.error());
  const auto& started = *sandbox;
  const auto& plan = started.sandbox->plan;
  probe::StepLedger ledger;
  const auto clients = rehearsal::ClientLoad::start(
      plan, model.cluster, options.max_clients, ledger, globals.graceful());
  if (!clients) return fail_to_begin(options, plan, clients.error());
  Session session(started.globals, plan);
  const auto at_start = session.view();
  const auto preview = playbook::make_preview(session.plan, model.playbook, at_start);
  if (globals.output == output::Output::text) print(playbook::to_text(session.plan, preview));
  auto run_options = options.run_options;
  run_options.step_ledger = &ledger;
  Verdict verdict{
      .run = upgrade::execute_run(session, make_run(plan, model.playbook, preview), run_options)};
  const int exit_code = verdict.run.exit_code;
  // Otherwise the run says nothing about the clients and the data.
  if (exit_code != run::kInterrupted && exit_code != run::kRefused) {
    verdict.checks.push_back({.name = "clients", .passed = true, .details = (*clients)->finish()});
    verdict.tables.push_back(rehearsal::traffic_table(ledger.result(session.clock->now())));
    if (started.load) compare_data(session, *started.load, verdict);
  }
  if (exit_code == run::kSuccess) {
    // The run may have changed the order of the nodes.
    const auto result = output::make_run_result(verdict.run.events);
    verdict.tables.push_back(
        rehearsal::forecast_table(playbook::forecast(session.plan, result.state.steps, at_start),
                                  result,
                                  session.view(),
                                  production_preview(model).chosen));
  }
  if (options.bundled_broker) note_bundled_broker(verdict);
  note_omissions(model, started.sandbox->left_out, verdict);
  if (globals.output == output::Output::text) print_verdict(globals, verdict);
  return write_reports(options, plan.cluster, verdict);
}

// Returns how many sandboxes fit on this host at the same time; an error if none does.
base::Result<std::uint64_t> check_capacity(const RehearseOptions& options,
                                           const Model& model,
                                           const run::fs::path& directory) {
  std::uint64_t data = 0;
  for (const auto& stream : model.cluster.streams)
    data += options.bundled_broker ? 0 : stream.bytes;
  const auto clients =
      options.with_faults ? 0 : std::min(model.cluster.clients().connections, options.max_clients);
  const auto host = TRY(rehearsal::read_host_capacity(directory));
  return rehearsal::sandboxes_that_fit(
      rehearsal::sandbox_size(
          model.releases, static_cast<std::uint64_t>(clients), std::min(data, options.max_bytes)),
      host);
}

// The plan, its cluster and the access to it, or the exit code if the rehearsal must not start.
struct Input {
  std::unique_ptr<Session> session = {};  // nullptr with a snapshot
  plan::Plan plan = {};
  playbook::Playbook playbook = {};
  rehearsal::ClusterSnapshot cluster = {};
  int failed = run::kSuccess;
};

// Reports the findings of the preflight checks if they prevent the upgrade.
int report_findings(const Globals& globals,
                    const RehearseOptions& options,
                    const plan::Plan& plan,
                    const findings::Findings& found) {
  const auto blocking = findings::blocking(found, plan.policy.accept);
  if (blocking.empty()) return run::kSuccess;
  std::vector<output::ExtraCheck> checks;
  for (const auto& finding : blocking)
    checks.push_back({.name = "preflight", .passed = false, .details = to_line(finding)});
  const upgrade::RunSummary rejected{
      .exit_code = upgrade::print_verdict(globals, found, plan.policy.accept),
      .run = {},
      .events = {}};
  return write_reports(options, plan.cluster, {.run = rejected, .checks = checks});
}

Input read_running_cluster(const Globals& globals, const RehearseOptions& options) {
  Input input{.failed = run::kUsageError};
  input.session = Session::open(globals, options.plan);
  if (!input.session) return input;
  auto& session = *input.session;
  input.plan = session.plan;
  auto playbook = upgrade::load_playbook(session.plan, options.playbook);
  if (!playbook) return input;
  input.playbook = *std::move(playbook);
  input.failed = report_findings(
      globals, options, session.plan, upgrade::review_cluster(session, input.playbook).findings);
  if (input.failed != run::kSuccess) return input;
  auto cluster = rehearsal::read_cluster(
      session.plan, *session.poller, session.poller->latest(), session.executors);
  if (cluster)
    input.cluster = *std::move(cluster);
  else
    input.failed = fail(cluster.error(), run::kRefused);
  return input;
}

// The plan may name files that only the host of the upgrade has.
Input read_recorded_cluster(const Globals& globals, const RehearseOptions& options) {
  Input input{.failed = run::kUsageError};
  const auto text = base::read_file(options.plan);
  auto cluster = rehearsal::read_snapshot(options.snapshot);
  for (const auto* error : {text ? nullptr : &text.error(), cluster ? nullptr : &cluster.error()}) {
    if (error) print_error(error->what);
  }
  if (!text || !cluster) return input;
  base::Problems problems;
  auto plan = plan::parse_plan(options.plan, *text, problems);
  for (const auto& problem : problems)
    print_error(problem.text());
  if (!plan) return input;
  auto playbook = upgrade::load_playbook(*plan, options.playbook);
  if (!playbook) return input;
  input.plan = *std::move(plan);
  input.playbook = *std::move(playbook);
  input.cluster = *std::move(cluster);
  const auto findings = rehearsal::check_snapshot(input.plan, input.cluster, input.playbook);
  input.failed = report_findings(globals, options, input.plan, findings);
  if (input.failed == run::kSuccess && globals.output == output::Output::text)
    print_line(to_line(findings.back()));
  return input;
}

int rehearse(const Globals& globals, const RehearseOptions& options) {
  // Ctrl-C also ends the reader in `natsctl rehearse | tee`; the sandbox must still be removed.
  std::signal(SIGPIPE, SIG_IGN);
  if (!options.run_options.deadline.empty() &&
      !upgrade::duration_option("--deadline", options.run_options.deadline))
    return run::kUsageError;
  auto input = options.snapshot.empty() ? read_running_cluster(globals, options)
                                        : read_recorded_cluster(globals, options);
  if (input.failed != run::kSuccess) return input.failed;
  const auto binaries = SandboxDirectory::create();
  if (!binaries) return fail_to_begin(options, input.plan, binaries.error());
  const checks::Executors none = {};
  const auto releases =
      options.bundled_broker
          ? rehearsal::find_bundled_brokers(
                input.plan, globals.program.parent_path() / "releases", input.playbook.release)
          : rehearsal::find_releases(input.plan,
                                     input.cluster,
                                     {.given = options.from_binary,
                                      .executors = input.session ? input.session->executors : none,
                                      .download = upgrade::download_options(globals),
                                      .directory = (*binaries)->path()});
  if (!releases) return fail_to_begin(options, input.plan, releases.error());
  input.session.reset();  // stops polling the real cluster
  const Model model{.plan = input.plan,
                    .playbook = input.playbook,
                    .cluster = input.cluster,
                    .releases = *releases};
  const auto sandboxes = check_capacity(options, model, (*binaries)->path().parent_path());
  if (!sandboxes) return fail_to_begin(options, input.plan, sandboxes.error());
  return options.with_faults ? rehearse_with_faults(globals, options, model, *sandboxes)
                             : rehearse_once(globals, options, model);
}

// Returns --inject-faults.
CLI::Option* add_fault_options(CLI::App& app, FaultOptions& options) {
  auto* faults = app.add_option("--inject-faults",
                                options.numbers,
                                "Inject faults into servers, monitoring and natsctl, and "
                                "verify the invariants; NUMBERS selects among the seed's faults")
                     ->expected(0, 1)
                     ->type_name("NUMBERS");
  app.add_option("--seed", options.seed, "Seed that selects the faults; default: random")
      ->type_name("NUMBER")
      ->needs(faults);
  app.add_option("--runs", options.runs, "Number of runs with successive seeds")
      ->check(CLI::Range(1, 1'000'000).description(""))
      ->type_name("NUMBER")
      ->needs(faults);
  return faults;
}

}  // namespace

Command rehearse_command() {
  return {
      "rehearse",
      "Run the same steps on a local sandbox cluster under traffic",
      [](CLI::App& app) -> Run {
        auto options = std::make_shared<RehearseOptions>();
        app.add_option("PLAN", options->plan, "Path of the plan file")->required()->type_name("");
        app.add_option("--playbook",
                       options->playbook,
                       "Name of a built-in playbook, or path of a playbook file")
            ->type_name("NAME");
        app.add_option("--from-binary",
                       options->from_binary,
                       "nats-server binary of the running release; default: that of the nodes")
            ->type_name("FILE");
        app.add_option("--snapshot",
                       options->snapshot,
                       "Rehearse without access to the cluster, from a file of `natsctl discover "
                       "--snapshot`")
            ->type_name("FILE");
        app.add_flag("--bundled-broker",
                     options->bundled_broker,
                     "Use the bundled broker, which tests neither the releases nor JetStream");
        app.add_option(
               "--data",
               options->max_bytes,
               "Limit for the generated JetStream messages, without replicas; default: 200MB")
            ->transform(CLI::AsSizeValue(true).description(""))
            ->type_name("SIZE");
        auto* clients =
            app.add_option(
                   "--clients",
                   options->max_clients,
                   "Limit for the clients that stand in for those of the cluster; default: 1000")
                ->check(CLI::Range(0, 1'000'000).description(""))
                ->type_name("NUMBER");
        app.add_option("--junit", options->junit, "Write the result as JUnit XML to this file")
            ->type_name("FILE");
        app.add_option("--summary",
                       options->summary,
                       "Write the result as Markdown to this file; default: $GITHUB_STEP_SUMMARY")
            ->envname("GITHUB_STEP_SUMMARY")
            ->type_name("FILE");
        app.add_option("--report", options->run_options.html, "Write the HTML report to this file")
            ->type_name("FILE");
        app.add_option(
               "--deadline", options->run_options.deadline, "Stop after this time, for example 10m")
            ->type_name("DURATION");
        auto* faults = add_fault_options(app, options->faults)->excludes(clients);
        return [options, faults](const Globals& globals) {
          options->with_faults = faults->count() > 0;
          const int code = rehearse(globals, *options);
          // Whatever is being prepared fails when it is interrupted.
          const bool interrupted = code == run::kRefused && globals.graceful().stop_requested();
          return interrupted ? int{run::kInterrupted} : code;
        };
      }};
}

}  // namespace cli
