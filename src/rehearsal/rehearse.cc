// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/rehearse.h"

#include "base/files.h"
#include "base/first_few.h"
#include "base/printable.h"
#include "base/text.h"
#include "cluster/replication.h"
#include "cluster/snapshot_summary.h"
#include "commands/execute_run.h"
#include "commands/monitoring_proxy.h"
#include "config/config_editor.h"
#include "config/proposed_config.h"
#include "findings/not_checked.h"
#include "output/console.h"
#include "output/overview.h"
#include "output/reports.h"
#include "parity/test_target.h"
#include "playbook/reload.h"
#include "playbook/render.h"
#include "rehearsal/config_validation.h"
#include "rehearsal/manifest_review.h"
#include "rehearsal/snapshot_checks.h"
#include "rules/catalog.h"
#include "run/exit_code.h"

#include <algorithm>
#include <csignal>
#include <utility>

#include <fmt/format.h>

namespace rehearsal {

namespace {

const findings::Kind kSandboxFailed(
    {.id = "sandbox-failed",
     .severity = findings::Severity::error,
     .why = "Nothing was rehearsed.",
     .explanation = "A rehearsal starts a copy of the cluster on this host. That requires binaries "
                    "of both versions that can run here, and enough memory, ports and disk space. "
                    "The real cluster is not affected."});

const findings::Kind kSandboxDataDamaged(
    {.id = "sandbox-data-damaged",
     .severity = findings::Severity::error,
     .why = "The data problem found in the rehearsal could also affect the real cluster's streams.",
     .explanation = "Test clients publish to and consume from the sandbox streams during the "
                    "upgrade. Afterwards, a stored message was missing or changed, an acked "
                    "message was redelivered, a consumer had stopped delivering or taking acks, or "
                    "the data could not be read."});

const findings::Kind kConfigNotRehearsed(
    {.id = "config-not-rehearsed",
     .severity = findings::Severity::error,
     .why = "This playbook only applies a config change, so a rehearsal without that change proves "
            "nothing.",
     .explanation =
         "The sandbox servers start from the config files currently on disk, which "
         "already contain the change. Reloading them therefore tests nothing. To rehearse a "
         "change before you install it, pass the new files with --config."});

commands::NewRun make_run(const plan::Plan& after,
                          const playbook::Playbook& playbook,
                          const playbook::Preview& preview,
                          findings::Findings omissions) {
  return {.steps = preview.steps,
          .forecast = preview.forecast,
          .playbook = playbook.name,
          .command = "rehearse",
          .verified = fmt::format("every sandbox server is running {}", after.release.version),
          .findings = std::move(omissions)};
}

// The inputs from which a sandbox is built.
struct Model {
  const plan::Plan& plan;
  const playbook::Playbook& playbook;
  const ClusterSnapshot& cluster;
  const Releases& releases;
  // Those of the real cluster, so that the sandbox scales the same streams.
  const plan::ShortOutages& short_outages;
  bool restarts = false;         // even if the version stays
  bool without_secrets = false;  // see SandboxSource
};

// The result of a rehearsal.
struct Verdict {
  commands::RunSummary run;
  findings::Findings findings = {};       // in addition to those of the run
  std::string verified = {};              // the result of comparing the streams, if they are intact
  std::string damage = {};                // the first difference, if they are not
  std::vector<std::string> omitted = {};  // see omitted_parts()
  bool has_reloaded = false;              // a config change succeeded before `run`
  std::string path = {};                  // see Input::describe_path()

  // Returns whether `findings` prevented the run.
  bool is_refused() const { return run.reason == run::Reason::findings && !findings.empty(); }
};

// How the sandbox run reports its progress.
enum class Progress { live_view, few_lines };

// Writes the reports that a CI system shows, and returns the exit code.
int write_reports(const Options& options, const std::string& cluster, const Verdict& verdict) {
  const auto& run = verdict.run;
  const auto& found = verdict.findings;
  const auto title = "Rehearsal of " + (cluster.empty() ? "the cluster" : cluster);
  const auto write = [&](const std::string& file, const std::string& text) {
    if (file.empty()) return true;
    const auto written = base::write_file(file, text);
    if (!written) output::print_error(written.error().what);
    return static_cast<bool>(written);
  };

  auto listed = found;
  if (verdict.has_reloaded)
    listed.push_back(
        {.id = "config change", .severity = findings::Severity::note, .what = "succeeded"});
  if (!verdict.verified.empty())
    listed.push_back(
        {.id = "JetStream", .severity = findings::Severity::note, .what = verdict.verified});
  findings::append(
      listed, findings::with_id(run::fold(run.events).findings, findings::kPartNotRehearsed.id));

  const auto summary =
      output::markdown_summary(run.events,
                               title + (verdict.path.empty() ? "" : ": " + verdict.path),
                               run.exit_code(),
                               listed);
  const bool done = write(options.junit, output::junit_report(run.events, title, found)) &&
                    write(options.summary, summary);
  return done ? run.exit_code() : run::kInternalError;
}

// Reports why the upgrade of a sandbox cannot begin, and returns the exit code.
int report_start_failure(const Options& options, const plan::Plan& plan, const base::Error& error) {
  if (const int exit_code = output::fail_if_interrupted(output::Output::text)) return exit_code;
  output::print_error(
      output::with_reason("not rehearsed: " + error.what, run::Reason::not_rehearsed));
  const commands::RunSummary failed{.reason = run::Reason::not_rehearsed};
  return write_reports(
      options, plan.cluster, {.run = failed, .findings = {kSandboxFailed.at({}, error.what)}});
}

// A pipeline also runs when there is no newer version, which is not a failure.
int report_skipped(const commands::Settings& settings,
                   const Options& options,
                   const plan::Plan& plan) {
  const auto what =
      "Every server already runs " + plan.release.version + ", and there is no config to test.";
  const auto line =
      "rehearsal: skipped. " + what + "\nPass --to VERSION, --config FILE or --playbook restart.";
  settings.output == output::Output::text ? output::print_line(line) : output::print_error(line);
  return write_reports(options,
                       plan.cluster,
                       {.run = {.reason = run::Reason::succeeded},
                        .findings = {findings::kPartNotRehearsed.at({}, what)}});
}

// Compares the data after the upgrade, and adjusts the exit code.
void compare_data(commands::Session& session, JetStreamLoad& load, Verdict& verdict) {
  if (!run::fold(verdict.run.events).scaled.empty() && verdict.run.reason != run::Reason::succeeded)
    load.allow_additional_replicas();
  const auto data = load.finish(*session.poller, session.settings.graceful());
  const bool passed = data && data->violations.empty();
  auto& reason = verdict.run.reason;
  if (reason == run::Reason::succeeded && !passed)
    reason = session.settings.graceful().stop_requested() ? run::Reason::interrupted
                                                          : run::Reason::messages_lost;
  if (passed) {
    verdict.verified = data->sentence();
  } else {
    verdict.damage = data ? data->violations.front() : data.error().what;
    verdict.findings.push_back(
        kSandboxDataDamaged.at("JetStream", data ? data->sentence() : data.error().what));
  }
}

void print_verdict(const Verdict& verdict) {
  for (const auto& finding : verdict.findings)
    output::print_line(to_line(finding));
  if (!verdict.verified.empty()) output::print_line("JetStream: " + verdict.verified);
  auto result = output::make_run_result(verdict.run.events);
  result.state.reason = verdict.run.reason;
  for (const auto& traffic : summarize(result.state).about(run::Topic::traffic))
    output::print(fmt::format("\ntraffic: {}\n", traffic));
  output::print_line("rehearsal: " + output::describe_result(result.state));
  output::print_line("not exercised: " + base::join(verdict.omitted, ", "));
}

// Returns whether the upgrade of the real cluster has a step with this effect.
bool has_effect(const Model& model, playbook::Effect effect) {
  const auto view = cluster::observe(model.plan, monitoring_of(model.cluster));
  const auto steps = playbook::make_preview(model.plan, model.playbook, view).steps.list;
  return std::ranges::any_of(steps, [&](const auto& step) { return step.type().effect == effect; });
}

// Returns the parts of the real cluster that the rehearsal does not exercise (I22).
std::vector<std::string> omitted_parts(const Model& model, const Sandbox& sandbox) {
  constexpr std::pair<config::Listener, const char*> kPeers[] = {
      {config::Listener::mqtt, "MQTT clients with their sessions and retained messages"},
      {config::Listener::websocket, "WebSocket clients"},
      {config::Listener::leafnodes, "leaf nodes that are not in the plan"}};
  std::vector<std::string> parts = {"your applications"};
  for (const auto& peers : kPeers) {
    const auto listens = [&](const auto& node) {
      return node.config.address(peers.first).port != 0;
    };
    if (std::ranges::any_of(model.cluster.nodes, listens)) parts.emplace_back(peers.second);
  }
  parts.insert(parts.end(), sandbox.left_out.begin(), sandbox.left_out.end());
  if (has_effect(model, playbook::Effect::runs_command))
    parts.emplace_back("hooks and run-command steps");
  if (const auto target = nats::Version::parse(model.plan.release.version);
      target && rules::catalog().series_of(*target) == nullptr)
    parts.push_back(fmt::format("the known problems of {} (natsctl's catalog does not cover it)",
                                rules::series_name(*target)));
  return parts;
}

void report_untested_reload(Verdict& verdict) {
  verdict.findings.push_back(kConfigNotRehearsed.at(
      {}, "The sandbox started with the edited config, so the config change was not rehearsed."));
  if (verdict.run.reason == run::Reason::succeeded) verdict.run.reason = run::Reason::not_rehearsed;
}

// Returns whether any server runs a version other than the target.
bool changes_version(const plan::Plan& plan, const ClusterSnapshot& cluster) {
  return std::ranges::any_of(plan.nodes, [&](const plan::Node& node) {
    const auto* recorded = cluster.find(node.name);
    return recorded == nullptr || recorded->version() != plan.release.version;
  });
}

// Applies the changed configs to the sandbox as `natsctl reload --config` would, including its checks.
Verdict run_reload(const commands::Session& sandbox_session,
                   const Sandbox& sandbox,
                   const findings::Findings& omissions,
                   commands::RunOptions run_options) {
  auto session = sandbox_session.with(
      commands::with_release(sandbox_session.plan, sandbox.before.begin()->second));
  session.plan.policy.playbook = playbook::kReload;
  session.source.files.path = sandbox.next_configs;
  const auto playbook = commands::load_playbook(session);
  if (!playbook) return {};

  const auto review = commands::review_cluster(session, *playbook);
  if (auto open = findings::blocking(review.findings, session.plan.policy.accept); !open.empty())
    return {.run = {.reason = run::Reason::findings}, .findings = std::move(open)};
  session.plan = review.plan;
  auto new_run = make_run(session.plan, *playbook, review.preview, omissions);
  new_run.verified = "every sandbox server has loaded the new config";
  new_run.changes = review.change_lines;
  if (session.settings.output == output::Output::text && !run_options.is_quiet)
    output::print(output::config_changes_text(review.change_lines, session.settings.terminal()));
  run_options.is_checked = true;
  return {.run = commands::execute_run(session, new_run, run_options)};
}

// Upgrades the sandbox to each release of the path. Returns the last run.
commands::RunSummary run_upgrade_path(commands::Session& session,
                                      const Model& model,
                                      const findings::Findings& omissions,
                                      commands::RunOptions run_options) {
  commands::RunSummary last;
  for (const auto& release : model.releases.path) {
    session.plan = commands::with_release(session.plan, release);
    auto view = session.view();
    cluster::allow_short_outages(view, model.short_outages, session.plan, session.poller->cached());
    const auto preview = playbook::make_preview(session.plan, model.playbook, view);
    if (run_options.is_quiet) {
      output::print_error("rehearsal: upgrading the sandbox cluster to " + release.version);
    } else if (session.settings.output == output::Output::text && session.settings.verbose) {
      output::print(playbook::to_text(session.plan, preview));
    }
    last = commands::execute_run(
        session, make_run(session.plan, model.playbook, preview, omissions), run_options);
    if (last.reason != run::Reason::succeeded) break;
    run_options.deadline = last.deadline;
  }
  return last;
}

// Makes the changes to the sandbox: first the reload, if there is one, and then the upgrade.
Verdict change_sandbox(commands::Session& session,
                       const Model& model,
                       const Sandbox& sandbox,
                       const std::vector<std::string>& omitted,
                       commands::RunOptions run_options) {
  findings::Findings omissions;
  for (const auto& part : omitted)
    omissions.push_back(
        findings::kPartNotRehearsed.at({}, "The rehearsal does not exercise " + part + "."));

  if (!sandbox.next_configs.empty()) {
    auto reloaded = run_reload(session, sandbox, omissions, run_options);
    if (reloaded.run.reason != run::Reason::succeeded ||
        (!changes_version(model.plan, model.cluster) && !model.restarts))
      return reloaded;
    run_options.deadline = reloaded.run.deadline;
  }
  Verdict verdict{.run = run_upgrade_path(session, model, omissions, run_options),
                  .has_reloaded = !sandbox.next_configs.empty()};
  if (has_effect(model, playbook::Effect::reloads_config)) report_untested_reload(verdict);
  return verdict;
}

// Runs the rehearsal. Returns an error if the sandbox fails to start.
base::Result<Verdict> rehearse_in_sandbox(const commands::Settings& settings,
                                          const Options& options,
                                          const Model& model,
                                          Progress progress) {
  const auto print_progress = [&](const std::string& sentence) {
    if (settings.output == output::Output::text && progress == Progress::live_view)
      output::print_line(sentence);
  };
  const auto validation = TRY(validate_configs(model.cluster, model.releases));
  if (!validation.rejections.empty())
    return Verdict{.run = {.reason = run::Reason::findings}, .findings = validation.rejections};

  print_progress("Rehearsing on a local copy of the cluster. The real cluster is not changed.");
  const auto started = start_sandbox({.plan = model.plan,
                                      .cluster = model.cluster,
                                      .releases = model.releases,
                                      .without_secrets = model.without_secrets},
                                     {.data_limit = options.data_limit,
                                      .stop = settings.graceful(),
                                      .report_progress = print_progress});
  if (!started) return base::Error(started.error()).in("the sandbox did not start on this host");

  const auto& running = **started;
  const auto& plan = running.sandbox.plan;
  auto in_sandbox = settings;
  in_sandbox.state_dir = running.directory->path() / "natsctl";
  // The sandbox's plan has the credentials for its servers, which may differ from the real ones.
  in_sandbox.auth = in_sandbox.system = {};
  commands::Session session(in_sandbox, plan);
  auto omitted = omitted_parts(model, running.sandbox);
  omitted.insert(omitted.end(), validation.untested.begin(), validation.untested.end());
  if (!options.snapshot.empty())
    omitted.emplace_back("the preflight checks that need the real cluster");

  commands::RunOptions run_options;
  run_options.is_quiet = progress == Progress::few_lines;
  run_options.deadline = options.deadline;
  run_options.html = options.html;
  run_options.keeps_run = false;
  auto verdict = change_sandbox(session, model, running.sandbox, omitted, run_options);
  verdict.omitted = omitted;

  // Skip the data comparison if the run was interrupted or refused.
  if (running.load && verdict.run.reason != run::Reason::interrupted &&
      verdict.run.exit_code() != run::kRefused)
    compare_data(session, *running.load, verdict);
  return verdict;
}

// The plan, its cluster and the access to it, or the exit code if the rehearsal must not start.
struct Input {
  std::unique_ptr<commands::Session> session = {};  // nullptr with a snapshot
  plan::Plan plan = {};
  playbook::Playbook playbook = {};
  std::vector<plan::Release> path = {};
  ClusterSnapshot cluster = {};
  plan::ShortOutages short_outages = {};
  int failed = run::kSuccess;
  bool has_target = true;  // see commands::LoadedPlan
  std::string from = {};   // the running versions other than the target

  // Set only for manifests.
  findings::Findings reviewed = {};  // their effect, and the findings that do not block them
  manifests::Secrets secrets = {};
  bool restarts = false;
  bool is_reported = false;  // there is nothing to rehearse

  // "2.11.17 → 2.12.15 → 2.14.5"
  std::string describe_path() const {
    auto versions = commands::versions_of({.releases = path});
    if (!from.empty()) versions.insert(versions.begin(), from);
    return base::join(versions, " → ");
  }
};

// Reports the findings of the preflight checks if they prevent the upgrade.
int report_findings(const commands::Settings& settings,
                    const Options& options,
                    const Input& input,
                    const findings::Findings& found) {
  const auto& plan = input.plan;
  const auto blocking = findings::blocking(found, plan.policy.accept);
  if (blocking.empty()) return run::kSuccess;

  commands::print_verdict(settings, found, plan.policy.accept);
  const commands::RunSummary rejected{.reason = run::Reason::findings};
  return write_reports(options,
                       plan.cluster,
                       {.run = rejected, .findings = blocking, .path = input.describe_path()});
}

// Adds the configs of --config to the cluster. Returns the exit code.
int read_next_configs(const Options& options, Input& input) {
  if (options.config.empty()) return run::kSuccess;
  for (auto& recorded : input.cluster.nodes) {
    if (!input.plan.is_member(recorded.name)) continue;
    const auto& node = *input.plan.find(recorded.name);
    auto config = [&]() -> base::Result<config::ServerConfig> {
      TRY(config::check_proposed_files(node, options.config));
      return input.session ? config::read_proposed_config(node, options.config)
                           : config::read_offline_config(node, options.config, recorded.config);
    }();
    if (!config)
      return report_start_failure(options, input.plan, std::move(config).error().in("--config"));
    recorded.next_config = *std::move(config);
  }
  return run::kSuccess;
}

// Chooses the path and runs the checks that need only `input.cluster`. Returns the exit code. The
// sandbox runs the remaining checks of a config change.
int review_snapshot(const commands::Settings& settings, const Options& options, Input& input) {
  if (const int exit_code = read_next_configs(options, input)) return exit_code;
  if (const int exit_code = report_findings(
          settings, options, input, check_recorded_clients(input.plan, input.cluster)))
    return exit_code;
  input.path = {input.plan.release};
  input.from = output::other_releases(input.plan, monitoring_of(input.cluster));
  if (!options.config.empty() && !changes_version(input.plan, input.cluster)) return run::kSuccess;

  auto path = path_of_snapshot(input.plan, input.cluster, input.playbook);
  input.path = path.releases;
  input.short_outages = find_short_outages(input.plan, input.cluster, input.playbook);
  auto findings = std::move(path.findings);
  findings::append(
      findings,
      check_snapshot(
          commands::with_release(input.plan, input.path.front()), input.cluster, input.playbook));

  if (const int exit_code = report_findings(settings, options, input, findings)) return exit_code;
  if (settings.output == output::Output::text) output::print_line(to_line(findings.back()));
  return run::kSuccess;
}

Input read_running_cluster(const commands::Settings& settings, const Options& options) {
  auto opened = commands::open_session(settings, options.source);
  if (!opened.session) return {.failed = opened.exit_code};
  if (commands::needs_monitoring_proxy(*opened.session))
    return {.failed = commands::refuse_unmonitored(*opened.session)};
  Input input{.session = std::move(opened.session), .failed = run::kUsageError};
  auto& session = *input.session;
  input.plan = session.plan;
  input.has_target = session.has_target;

  auto playbook = commands::load_playbook(session.plan);
  if (!playbook) return input;
  input.playbook = *std::move(playbook);

  // The live checks would test the configs that --config replaces.
  if (options.config.empty()) {
    const auto review = commands::review_cluster(session, input.playbook);
    input.path = review.path.releases;
    input.from = output::other_releases(input.plan, review.now);
    input.short_outages = review.preview.steps.short_outages;
    input.failed = output::fail_if_interrupted(settings.output);
    if (input.failed != run::kSuccess) return input;
    input.failed = report_findings(settings, options, input, review.findings);
    if (input.failed != run::kSuccess) return input;
  }

  auto cluster =
      read_cluster(input.plan, *session.poller, session.poller->fetch(), session.executors);
  if (!cluster) return {.failed = output::fail(cluster.error(), run::kRefused)};
  input.cluster = *std::move(cluster);
  input.failed = options.config.empty() ? run::kSuccess : review_snapshot(settings, options, input);
  return input;
}

// Loads the plan and snapshot. Does not check the files that the plan references, since they may
// exist only on the host that runs the upgrade.
Input read_recorded_cluster(const commands::Settings& settings, const Options& options) {
  Input input{.failed = run::kUsageError};
  if (!options.source.is_file()) {
    output::print_error("--snapshot requires the plan file that the snapshot was taken with");
    return input;
  }

  auto cluster = read_snapshot(options.snapshot);
  if (!cluster) return {.failed = output::fail(cluster.error(), run::kUsageError)};
  auto source = options.source;
  source.recorded = cluster->plan.value_or(plan::Plan());
  source.recorded->file = std::filesystem::absolute(source.locations.front());
  auto loaded = commands::load_plan(settings, source, commands::NamedFiles::unchecked);
  auto& plan = loaded.plan;
  if (!plan) return input;
  input.has_target = loaded.has_target;
  auto playbook = commands::load_playbook(*plan);
  if (!playbook) return input;

  if (plan->release.version.empty() || playbook->release == playbook::ReleaseChange::none)
    plan->release = {.version = source.recorded->release.version,
                     .binary = {},
                     .sha256 = {},
                     .mirror = plan->release.mirror};
  input.plan = *std::move(plan);
  input.plan.policy.accept.add_all(settings.accept.entries);
  input.playbook = *std::move(playbook);
  input.cluster = *std::move(cluster);
  input.failed = review_snapshot(settings, options, input);
  return input;
}

// Gives the cluster the configs of the manifests, and returns whether the sandbox needs to load any.
bool add_next_configs(Input& input, const manifests::Review& review) {
  using State = manifests::ServerSetup::State;
  if (!review.changes_config) return false;
  if (std::ranges::any_of(review.servers,
                          [](const auto& one) { return one.second.state > State::guessed; })) {
    input.reviewed.push_back(
        findings::kPartNotRehearsed.at({}, "natsctl cannot read all of the new config."));
    return false;
  }
  for (auto& node : input.cluster.nodes) {
    const auto setup = review.servers.find(node.name);
    if (setup == review.servers.end()) continue;
    // The sandbox has its own users, and both of its configs need the same passwords.
    config::ConfigEditor(node.config).remove_secrets();
    config::ConfigEditor(node.next_config.emplace(setup->second.config)).remove_secrets();
  }
  return true;
}

// Checks the manifests as `natsctl check` does, and prepares a rehearsal of their effect.
Input read_manifests(const commands::Settings& settings, const ManifestOptions& options) {
  auto reviewed = review_manifests(settings, options);
  if (reviewed.failed != run::kSuccess) return {.failed = reviewed.failed};
  print_effect(settings, reviewed);
  const auto& review = reviewed.review;
  const bool is_blocked = !findings::blocking(review.findings, review.plan.policy.accept).empty();
  if (is_blocked || review.effect == manifests::Effect::nothing)
    return {.failed = report_review(settings, options, reviewed), .is_reported = true};

  Input input{.plan = review.plan,
              .from = reviewed.from,
              .reviewed = describe_effect(reviewed),
              .secrets = review.secrets,
              .restarts = review.effect >= manifests::Effect::restart};
  for (auto finding : review.findings) {
    finding.severity = findings::Severity::note;  // a risk is accepted
    input.reviewed.push_back(std::move(finding));
  }
  if (auto* session = reviewed.session.get()) {
    auto cluster =
        read_cluster(session->plan, *session->poller, session->poller->fetch(), session->executors);
    if (!cluster) return {.failed = output::fail(cluster.error(), run::kRefused)};
    reviewed.snapshot = *std::move(cluster);
  }
  input.cluster = *std::move(reviewed.snapshot);
  if (!add_next_configs(input, review) && !input.restarts) {
    input.failed = report_review(settings, options, reviewed);
    input.is_reported = true;
    return input;
  }

  // The sandbox has binaries instead of images. It goes to the next version at once, as a rollout does.
  input.plan.release.image.clear();
  input.path = {input.plan.release};
  input.plan.policy.playbook =
      review.effect == manifests::Effect::upgrade ? playbook::kUpgrade : playbook::kRestart;
  auto playbook = commands::load_playbook(input.plan);
  if (!playbook) return {.failed = run::kInternalError};
  input.playbook = *std::move(playbook);
  input.short_outages = find_short_outages(input.plan, input.cluster, input.playbook);
  input.session = std::move(reviewed.session);
  return input;
}

int prepare_and_rehearse(const commands::Settings& settings, const Options& options) {
  // In `natsctl rehearse | tee`, Ctrl-C also stops tee. Ignore SIGPIPE to still remove the sandbox.
  std::signal(SIGPIPE, SIG_IGN);
  if (!options.deadline.empty() && !commands::duration_option("--deadline", options.deadline))
    return run::kUsageError;

  ManifestOptions rendered{
      options.source, options.manifests, options.snapshot, options.junit, options.summary};
  const bool has_manifests = rendered.adopt_argument();
  auto input = has_manifests              ? read_manifests(settings, rendered)
               : options.snapshot.empty() ? read_running_cluster(settings, options)
                                          : read_recorded_cluster(settings, options);
  if (input.failed != run::kSuccess || input.is_reported) return input.failed;

  // A plan without a version falls back to a restart, which must not pass for an upgrade.
  const bool needs_target =
      !input.has_target || input.playbook.release != playbook::ReleaseChange::none;
  if (!has_manifests && options.config.empty() && needs_target &&
      !changes_version(input.plan, input.cluster)) {
    return report_skipped(settings, options, input.plan);
  }

  const auto binaries = SandboxDirectory::create();
  if (!binaries) return report_start_failure(options, input.plan, binaries.error());
  const platform::Executors none = {};
  const auto releases = find_releases(input.plan,
                                      input.path,
                                      input.cluster,
                                      {.given = options.from_binary,
                                       .executors = input.session ? input.session->executors : none,
                                       .download = commands::download_options(),
                                       .directory = (*binaries)->path()});
  if (!releases) return report_start_failure(options, input.plan, releases.error());
  if (const int exit_code = report_findings(settings, options, input, releases->risks))
    return exit_code;

  input.session.reset();  // stops polling the real cluster
  const Model model{.plan = input.plan,
                    .playbook = input.playbook,
                    .cluster = input.cluster,
                    .releases = *releases,
                    .short_outages = input.short_outages,
                    .restarts = input.restarts,
                    .without_secrets = has_manifests || !options.snapshot.empty()};
  auto verdict = rehearse_in_sandbox(settings, options, model, Progress::live_view);
  if (!verdict) return report_start_failure(options, input.plan, verdict.error());
  manifests::hide_secrets(verdict->findings, input.secrets);
  if (verdict->is_refused()) return report_findings(settings, options, input, verdict->findings);

  if (settings.output == output::Output::text) print_verdict(*verdict);
  verdict->path = input.describe_path();
  verdict->findings.insert_range(verdict->findings.begin(), input.reviewed);
  return write_reports(options, input.plan.cluster, *verdict);
}

base::Result<Verdict> rehearse_hops(const commands::Session& session,
                                    const playbook::Playbook& playbook,
                                    const commands::Review& review) {
  std::signal(SIGPIPE, SIG_IGN);
  output::print_error("rehearsal: starting a copy of the cluster on this host");
  auto plan = review.plan;
  const auto cluster =
      TRY(read_cluster(plan, *session.poller, session.poller->fetch(), session.executors));

  const auto binaries = TRY(SandboxDirectory::create());
  const auto releases = TRY(find_releases(plan,
                                          review.path.releases,
                                          cluster,
                                          {.given = {},
                                           .executors = session.executors,
                                           .download = commands::download_options(),
                                           .directory = binaries->path()}));
  TRY(findings::refusal(releases.risks, plan.policy.accept));

  // The sandbox has binaries for this host, and no images.
  plan = commands::with_release(session.plan, releases.path.front());
  for (const auto& risk : findings::blocking(review.findings, plan.policy.accept))
    plan.policy.accept.add(risk.id);

  return rehearse_in_sandbox(
      session.settings,
      {},
      {plan, playbook, cluster, releases, review.preview.steps.short_outages},
      session.settings.verbose && session.settings.output == output::Output::text
          ? Progress::live_view
          : Progress::few_lines);
}

std::string first_line_of(const std::string& text) {
  constexpr std::size_t kMaxBytes = 400;
  return base::shortened(text.substr(0, text.find('\n')), kMaxBytes);
}

commands::RehearsalResult not_rehearsed(const std::string& cause) {
  return {.text = fmt::format("The rehearsal could not run, so the upgrade is untested.\nCause: "
                              "{}\nRun `natsctl rehearse` for details.",
                              first_line_of(cause))};
}

commands::RehearsalResult summarize(const Verdict& verdict, const commands::Review& review) {
  const auto state = run::fold(verdict.run.events);
  if (verdict.run.reason == run::Reason::succeeded) {
    return {.reason = run::Reason::succeeded,
            .text = fmt::format(
                "The rehearsal passed: the copy was upgraded to {}.\n{}\nNot exercised: {}.",
                base::join(commands::versions_of(review.path), ", then "),
                verdict.verified.empty() ? "No messages were lost."
                                         : "No acked stream messages were lost or changed.",
                base::first_few(verdict.omitted, 2))};
  }

  if (verdict.is_refused()) {
    return {
        .reason = run::Reason::rehearsal_failed,
        .text = fmt::format(
            "The rehearsal FAILED for {}.\nCause: {}\nThe real upgrade would fail the same way.",
            verdict.findings.front().subject,
            first_line_of(verdict.findings.front().what))};
  }

  const auto cause = state.succeeded() && !verdict.damage.empty() ? verdict.damage : state.message;
  const bool blames_target = std::ranges::any_of(state.ending.risks, parity::is_target_risk);
  if ((verdict.run.exit_code() <= run::kPaused && !blames_target) ||
      verdict.run.reason == run::Reason::not_rehearsed)
    return not_rehearsed(cause.empty() ? "the sandbox upgrade did not start" : cause);
  return {
      .reason = run::Reason::rehearsal_failed,
      .text = fmt::format("The rehearsal FAILED while upgrading to {}.\nCause: {}\nThe real "
                          "upgrade could fail the same way. Run `natsctl rehearse` for details.",
                          state.release,
                          first_line_of(cause))};
}

}  // namespace

commands::RehearsalResult rehearse_review(const commands::Session& session,
                                          const playbook::Playbook& playbook,
                                          const commands::Review& review) {
  const auto verdict = rehearse_hops(session, playbook, review);
  return verdict ? summarize(*verdict, review) : not_rehearsed(verdict.error().what);
}

int rehearse(const commands::Settings& settings, const Options& options) {
  // A rehearsal is the remedy for this risk, and changes only its own sandbox.
  auto accepting = settings;
  accepting.accept.add(std::string(rules::kUnknownRelease));
  const int code = prepare_and_rehearse(accepting, options);
  // An interrupt makes the preparation fail. Report that as an interruption, not a refusal.
  const bool interrupted = code == run::kRefused && settings.graceful().stop_requested();
  return interrupted ? int{run::kPaused} : code;
}

}  // namespace rehearsal
