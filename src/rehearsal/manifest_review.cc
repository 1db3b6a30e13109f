// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/manifest_review.h"

#include "base/files.h"
#include "base/first_few.h"
#include "base/text.h"
#include "base/text_file.h"
#include "commands/monitoring_proxy.h"
#include "commands/review.h"
#include "config/known_keys.h"
#include "findings/not_checked.h"
#include "manifests/live_cluster.h"
#include "output/overview.h"
#include "output/reports.h"
#include "platform/platform.h"
#include "rehearsal/config_validation.h"
#include "rehearsal/snapshot_checks.h"
#include "release/binary_version.h"

#include <algorithm>

#include <fmt/format.h>

namespace rehearsal {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using manifests::Agent;
using manifests::Effect;

base::Result<manifests::Rendered> read_manifests(const std::string& file) {
  const auto name = file == base::kStandardInput ? "standard input" : file;
  auto rendered = TRY(
      manifests::parse_manifests(name, TRY(base::read_text_file(file, base::limits::kYamlText))));
  if (std::ranges::any_of(rendered.objects,
                          [](const Json& one) { return one["kind"] == "StatefulSet"; }))
    return rendered;
  return Error(
      ErrorCode::invalid,
      name +
          ": there is no StatefulSet; pass all that `helm template` or `kustomize build` prints");
}

// Without another cluster, the manifests' only StatefulSet of servers is the one to compare with.
commands::PlanSource source_for(const ManifestOptions& options,
                                const manifests::Rendered& rendered) {
  auto source = options.source;
  source.to.clear();
  source.binary.clear();
  auto& search = source.search;
  const auto sets = rendered.servers();
  if (!source.locations.empty() || !platform::is_empty(search) || sets.size() != 1) return source;
  search.stateful_set = sets.front().name;
  if (search.kubernetes.name_space.empty())
    search.kubernetes.name_space = sets.front().object["metadata"]["namespace"].text();
  return source;
}

// What the manifests are compared with.
struct Present {
  plan::Plan plan = {};
  manifests::Workload workload = {};
  cluster::Snapshot now = {};
  platform::GetSource get = [](const platform::ConfigSource&) -> base::Result<Json> {
    return Error(ErrorCode::refused, "a snapshot has no ConfigMaps or Secrets");
  };
  std::map<std::string, config::ServerConfig> recorded = {};
};

int read_running(const commands::Settings& settings,
                 const commands::PlanSource& source,
                 ManifestReview& reviewed,
                 Present& present) {
  commands::announce_review(settings);
  auto opened = commands::open_session(settings, source);
  if (!opened.session) return opened.exit_code;
  auto& session = *(reviewed.session = std::move(opened.session));
  if (!platform::uses_pod_template(session.plan))
    return output::fail(
        settings.output,
        run::Reason::usage_error,
        "manifests need a cluster on Kubernetes; pass --statefulset, or a plan with one");
  if (commands::needs_monitoring_proxy(session)) return commands::refuse_unmonitored(session);
  auto workload = manifests::fetch_workload(session.plan);
  if (!workload)
    return output::fail(settings.output, run::Reason::not_ready, workload.error().what);
  present = {.plan = session.plan,
             .workload = *std::move(workload),
             .now = commands::poll_between_elections(session),
             .get = manifests::source_reader(session.plan)};
  return run::kSuccess;
}

int read_recorded(const commands::Settings& settings,
                  const ManifestOptions& options,
                  ManifestReview& reviewed,
                  Present& present) {
  const auto usage_error = [&](const std::string& what) {
    return output::fail(settings.output, run::Reason::usage_error, what);
  };
  auto snapshot = read_snapshot(options.snapshot);
  if (!snapshot) return usage_error(snapshot.error().what);
  if (!snapshot->workload || !snapshot->plan)
    return usage_error(
        options.snapshot +
        " has no StatefulSet; take it again with natsctl discover --statefulset NAME --snapshot");
  const auto& set = snapshot->workload->set.name;
  if (const auto& named = options.source.search.stateful_set; !named.empty() && named != set)
    return usage_error(
        fmt::format("{} is of StatefulSet {}, not {}", options.snapshot, set, named));

  present.plan = *snapshot->plan;
  if (options.source.is_file()) {
    auto source = source_for(options, {});
    source.recorded = snapshot->plan;
    source.recorded->file = std::filesystem::absolute(source.locations.front());
    auto loaded = commands::load_plan(settings, source, commands::NamedFiles::unchecked);
    if (!loaded.plan) return loaded.exit_code;
    present.plan = *std::move(loaded.plan);
  }
  present.plan.policy.accept.add_all(settings.accept.entries);
  for (const auto& node : present.plan.nodes) {
    const auto* recorded = snapshot->find(node.name);
    if (recorded == nullptr)
      return usage_error(node.name + " is not in the snapshot; take a new one with this plan");
    present.recorded[node.name] = recorded->config;
  }
  present.workload = *snapshot->workload;
  present.now = monitoring_of(*snapshot);
  reviewed.snapshot = *std::move(snapshot);
  return run::kSuccess;
}

// A running Pod of the same image can test a config that it gets on its standard input.
std::optional<ConfigTester> find_tester_in_pod(const Present& present,
                                               const plan::Release& release) {
  if (present.workload.is_recorded || present.workload.set.image != release.image)
    return std::nullopt;
  const auto argv = manifests::config_test_in_pod(present.plan);
  if (!argv) return std::nullopt;
  ConfigTester tester = [command =
                             *argv](const std::string& text) -> base::Result<base::CommandResult> {
    auto result = TRY(base::run_command({.argv = command, .input = text}));
    auto lines =
        base::split(base::replace_all(result.output, base::kStandardInput, kTestedFile), '\n');
    std::erase_if(lines,
                  [](const auto& line) { return line.starts_with("command terminated with"); });
    result.output = base::join(lines, "\n");
    return result;
  };
  const auto probe = tester("port: 4222\n");
  return probe && probe->ok() ? std::optional(tester) : std::nullopt;
}

base::Result<ConfigTester> find_tester(const Present& present, const plan::Plan& plan) {
  const auto& release = plan.release;
  if (!release.binary.empty()) {
    const auto binary = TRY(release::open_supplied_binary(release.binary)).file;
    if (const auto version = TRY(release::version_of(binary)); version != release.version)
      return Error(ErrorCode::invalid, "--binary has the version " + version);
    return make_local_tester(binary);
  }
  if (auto tester = find_tester_in_pod(present, release)) return *std::move(tester);
  auto download = commands::download_options();
  download.mirror = release.mirror;
  const auto official =
      TRY(release::with_download({.version = release.version, .mirror = release.mirror},
                                 release::this_platform(),
                                 plan.policy.accept,
                                 download));
  return make_local_tester(official.binary);
}

// Returns the keys that natsctl does not know, and that are no variables.
void add_unknown_keys(std::vector<std::string>& keys,
                      const nats::ConfigValue& all,
                      const nats::ConfigValue& known) {
  for (const auto& field : all.fields()) {
    if (const auto* same = known.find(field.key))
      add_unknown_keys(keys, field.value, *same);
    else if (!field.used_as_variable)
      keys.push_back(field.key);
  }
  for (std::size_t i = 0; i < std::min(all.items().size(), known.items().size()); ++i)
    add_unknown_keys(keys, all.items()[i], known.items()[i]);
}

findings::Finding report_untested(const manifests::Review& review, const Error& cause) {
  std::vector<std::string> keys;
  const auto& tree = review.servers.begin()->second.config.tree();
  auto known = tree;
  config::remove_unknown_keys(known);
  add_unknown_keys(keys, tree, known);
  const auto what = fmt::format("No nats-server {} is available to test the config: {}.",
                                review.plan.release.version,
                                cause.what);
  const auto* remedy = "Pass one with --binary, or set NATSCTL_RELEASE_MIRROR.";
  if (keys.empty()) return findings::kNotChecked.at("config", what, remedy);
  const auto names = review.secrets.files.empty() ? base::first_few(keys, 3) : "a key";
  return checks::kConfigUntested.at(
      {}, fmt::format("natsctl does not know {}. {}", names, what), remedy);
}

// The controller would run `nats-server -t` in a trial Pod, which needs the manifests to be applied.
findings::Findings test_configs(const Present& present, const manifests::Review& review) {
  using State = manifests::ServerSetup::State;
  const auto is_testable = [](const auto& server) {
    return server.second.state == State::complete;
  };
  if (!review.changes_config && review.effect != Effect::upgrade) return {};
  if (review.servers.empty() ||
      !findings::with_id(review.findings, checks::kConfigRejected.id).empty())
    return {};
  if (!std::ranges::all_of(review.servers, is_testable))
    return {findings::kNotChecked.at("config", "nats-server cannot test it with unknown values.")};

  const auto tester = find_tester(present, review.plan);
  if (!tester) return {report_untested(review, tester.error())};
  findings::Findings found;
  for (const auto& [node, setup] : review.servers) {
    const auto rejection = find_rejection(node, setup.config, review.plan.release.version, *tester);
    if (!rejection) return {report_untested(review, rejection.error())};
    findings::append(found, *rejection);
  }
  return found;
}

findings::Findings check_with_snapshot(ClusterSnapshot snapshot, const manifests::Review& review) {
  for (auto& node : snapshot.nodes) {
    const auto setup = review.servers.find(node.name);
    if (review.changes_config && setup != review.servers.end() && setup->second.has_config() &&
        setup->second.state != manifests::ServerSetup::State::partial)
      node.next_config = setup->second.config;
  }
  auto found = check_recorded_clients(review.plan, snapshot);
  found.push_back(findings::kNotChecked.at(
      "snapshot",
      fmt::format(
          "It was taken at {}, and has no passwords, ConfigMaps or Secrets to compare with.",
          base::format_time(snapshot.taken))));
  return found;
}

std::string effect_text(const ManifestReview& reviewed) {
  const auto& review = reviewed.review;
  if (review.effect == Effect::nothing) return "nothing: no server reloads or restarts";
  auto what = name_of(review.effect);
  if (review.effect == Effect::upgrade)
    what += fmt::format(" {} → {}", reviewed.from, review.plan.release.version);
  switch (review.agent) {
    case Agent::controller:
      return what + ", by the natsctl controller";
    case Agent::kubernetes:
      return what + ", by Kubernetes, without natsctl's health gates";
    case Agent::reloader:
      return what + ", by the chart's reloader";
    case Agent::nobody:
      break;
  }
  return fmt::format(
      "{}, once you run natsctl {}", what, review.effect == Effect::reload ? "reload" : "restart");
}

}  // namespace

bool ManifestOptions::adopt_argument() {
  if (manifests.empty() && source.is_file()) {
    const auto text = base::read_text_file(source.locations.front(), base::limits::kYamlFile);
    if (text && manifests::looks_like_manifests(*text))
      manifests = std::exchange(source.locations, {}).front();
  }
  return !manifests.empty();
}

ManifestReview review_manifests(const commands::Settings& settings,
                                const ManifestOptions& options) {
  const auto usage_error = [&](const std::string& what) -> ManifestReview {
    return {.failed = output::fail(settings.output, run::Reason::usage_error, what)};
  };
  const auto& source = options.source;
  if (!source.image.empty() || !source.playbook.empty() || !source.via.empty() ||
      !source.maintenance.empty())
    return usage_error(
        "the manifests say what changes, so omit --image, --via, --playbook and host maintenance");
  if (!source.to.empty() && !nats::Version::parse(source.to))
    return usage_error(
        "--to: with manifests, give the full version of their image, such as 2.15.4");
  const auto rendered = read_manifests(options.manifests);
  if (!rendered) return usage_error(rendered.error().what);

  ManifestReview reviewed;
  Present present;
  reviewed.failed = options.snapshot.empty()
                        ? read_running(settings, source_for(options, *rendered), reviewed, present)
                        : read_recorded(settings, options, reviewed, present);
  if (reviewed.failed != run::kSuccess) return reviewed;
  const auto next = manifests::apply(*rendered, present.workload, present.get);
  if (!next && next.error().code == ErrorCode::invalid) return usage_error(next.error().what);
  if (!next)
    return {.failed = output::fail(settings.output, run::Reason::not_ready, next.error().what)};

  present.plan.release.binary =
      source.binary.empty() ? "" : std::filesystem::absolute(source.binary);
  present.plan.release.sha256.clear();
  auto& review = reviewed.review;
  review = manifests::review_change(
      {.plan = present.plan,
       .current = present.workload,
       .next = *next,
       .now = present.now,
       .poller = reviewed.session ? reviewed.session->poller.get() : nullptr,
       .recorded = present.recorded,
       .version = source.to});
  auto more = test_configs(present, review);
  if (reviewed.snapshot) findings::append(more, check_with_snapshot(*reviewed.snapshot, review));
  // A key that the server rejects is not waiting for a restart.
  if (!findings::with_id(more, checks::kConfigRejected.id).empty())
    std::erase_if(review.findings, [](const auto& one) { return one.id == "change-not-applied"; });
  manifests::hide_secrets(more, review.secrets);
  findings::append(review.findings, std::move(more));

  reviewed.stateful_set = present.workload.name_space() + "/" + present.workload.set.name;
  reviewed.from = output::other_releases(review.plan, present.now);
  reviewed.failed = output::fail_if_interrupted(settings.output);
  return reviewed;
}

void print_effect(const commands::Settings& settings, const ManifestReview& reviewed) {
  if (settings.output != output::Output::text) return;
  const auto terminal = settings.terminal();
  std::vector<std::string> unchecked;
  for (const auto& finding :
       findings::with_id(reviewed.review.findings, findings::kNotChecked.id)) {
    const bool is_node = reviewed.review.plan.is_member(finding.subject);
    if (!is_node && finding.subject != "snapshot" &&
        !std::ranges::contains(unchecked, finding.subject))
      unchecked.push_back(finding.subject == "config" ? "parts of the config" : finding.subject);
  }
  unchecked.erase(std::ranges::unique(unchecked).begin(), unchecked.end());
  std::erase(unchecked, "");
  output::print(
      fmt::format("StatefulSet {}{}\n",
                  reviewed.stateful_set,
                  reviewed.snapshot ? ", from a snapshot" : "") +
      output::overview_row("effect", effect_text(reviewed), terminal) +
      output::config_changes_text(reviewed.review.changes, terminal) +
      output::overview_row("unknown",
                           unchecked.empty() ? "" : "not checked: " + base::first_few(unchecked, 4),
                           terminal) +
      "\n");
}

findings::Findings describe_effect(const ManifestReview& reviewed) {
  constexpr std::size_t kMaxChanges = 20;
  findings::Findings entries = {
      {.id = "effect", .severity = findings::Severity::note, .what = effect_text(reviewed)}};
  if (const auto& changes = reviewed.review.changes; !changes.empty())
    entries.push_back({.id = "changes",
                       .severity = findings::Severity::note,
                       .what = base::first_few(changes, kMaxChanges)});
  return entries;
}

int report_review(const commands::Settings& settings,
                  const ManifestOptions& options,
                  const ManifestReview& reviewed) {
  const auto& review = reviewed.review;
  const auto& accepted = review.plan.policy.accept;
  const int exit_code =
      commands::print_verdict(settings,
                              review.findings,
                              accepted,
                              {.json = Json::object({{"stateful_set", reviewed.stateful_set},
                                                     {"effect", name_of(review.effect)},
                                                     {"applied_by", name_of(review.agent)},
                                                     {"target", review.plan.release.version},
                                                     {"changes", Json(review.changes)}})});
  auto entries = describe_effect(reviewed);
  findings::append(entries, review.findings);
  const auto title = "Check of the manifests for " + reviewed.stateful_set;
  for (const auto& [file, text] :
       {std::pair(options.junit, output::junit_of_findings(title, entries, accepted)),
        std::pair(options.summary, output::markdown_of_findings(title, entries, accepted))}) {
    if (file.empty()) continue;
    if (const auto written = base::write_file(file, text); !written)
      return output::fail(written.error(), run::kInternalError);
  }
  return exit_code;
}

int check_manifests(const commands::Settings& settings, const ManifestOptions& options) {
  const auto reviewed = review_manifests(settings, options);
  if (reviewed.failed != run::kSuccess) return reviewed.failed;
  print_effect(settings, reviewed);
  return report_review(settings, options, reviewed);
}

}  // namespace rehearsal
