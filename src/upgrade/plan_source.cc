// SPDX-License-Identifier: Apache-2.0
#include "upgrade/plan_source.h"

#include "base/contains.h"
#include "base/files.h"
#include "base/printable.h"
#include "base/text.h"
#include "base/wait.h"
#include "base/without_repeats.h"
#include "cluster/offline_peers.h"
#include "discover/discover_cluster.h"
#include "nats/url.h"
#include "plan/codec.h"
#include "plan/image_reference.h"
#include "plan/plan_reader.h"
#include "plan/plan_writer.h"
#include "plan/temp_node.h"
#include "platform/fact_cache.h"
#include "platform/platform.h"
#include "platform/required_tools.h"
#include "release/binary_version.h"
#include "release/complete_releases.h"
#include "run/journal.h"
#include "run/recovery_options.h"
#include "upgrade/acceptance.h"
#include "upgrade/operations/operation.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include <fmt/format.h>

namespace upgrade {

namespace {

namespace fs = std::filesystem;

const findings::Kind kClusterNotFound(
    {.id = "cluster-not-found",
     .severity = findings::Severity::error,
     .why = "natsctl must discover all servers before it changes any of them.",
     .explanation =
         "Without a plan file, natsctl discovers the cluster from the hosts, containers, "
         "StatefulSet or URLs that you specify. It must be able to reach each server and its "
         "host.\n\nIf discovery cannot fully describe your cluster, write a plan with `natsctl "
         "discover -o plan.yaml`, fill in the missing parts, and pass that file instead."});

const findings::Kind kMemberDown(
    {.id = "member-down",
     .severity = findings::Severity::error,
     .why = "natsctl must account for every server before it changes the cluster.",
     .explanation =
         "You specified this server's host or URL, or the other servers list it as a JetStream "
         "peer. The server is not running, and natsctl found no systemd unit, container or Pod for "
         "it.\n\nIf the server has left the cluster permanently, omit its host, and remove it from "
         "JetStream with `natsctl repair --remove-peer NAME`."});

std::string with_final_period(std::string text) {
  return text.ends_with('.') ? text : text += '.';
}

// Prints an error as a usage error, or as one finding per line.
LoadedPlan report_load_error(const Settings& settings,
                             const findings::Kind& kind,
                             const base::Error& error) {
  if (const int exit_code = output::fail_if_interrupted(settings.output))
    return {.exit_code = exit_code};
  if (error.code == base::ErrorCode::invalid)
    return {.exit_code = output::fail(error, run::kUsageError)};
  findings::Findings found;
  for (const auto& line : base::split(error.what, '\n'))
    found.push_back(kind.at({}, with_final_period(line)));
  return {.exit_code = print_verdict(settings, found, {})};
}

bool url_has_credentials(const std::string& location) {
  const auto url = nats::Url::parse(location);
  return url && url->has_user;
}

base::Error invalid_usage(std::string what) {
  return {base::ErrorCode::invalid, std::move(what)};
}

base::Result<std::string> version_named_by(const PlanSource& source,
                                           const release::DownloadOptions& download) {
  if (!source.to.empty()) {
    auto version = release::resolve_version(source.to, download);
    return version ? version : std::move(version).error().in("--to");
  }
  if (!source.binary.empty()) {
    const auto version = release::version_of(fs::absolute(source.binary), download.sha256);
    if (version) return *version;
    if (version.error().code == base::ErrorCode::refused)
      return invalid_usage("--binary: " + version.error().what +
                           "; if the binary is a different release, specify its version with --to");
    return invalid_usage(
        fmt::format("--binary: {}; if the binary is built for a different architecture, specify "
                    "its version with --to",
                    version.error().what));
  }
  if (auto version = plan::version_of_image(source.image); !version.empty()) return version;
  return invalid_usage(fmt::format(
      "--image {}: the tag is not a full version; specify the version with --to", source.image));
}

// Returns `release` with the command-line overrides applied.
base::Result<plan::Release> release_named_by(const PlanSource& source, plan::Release release) {
  auto download = download_options();
  download.mirror = release.mirror;
  download.sha256 = release.sha256;
  if (source.names_release()) {
    const auto version = TRY(version_named_by(source, download));
    const bool has_files = !source.binary.empty() || !source.image.empty();
    if (version != release.version || has_files) {
      release = {.version = version,
                 .binary = source.binary.empty() ? fs::path() : fs::absolute(source.binary),
                 .sha256 = version == release.version ? release.sha256 : "",
                 .image = source.image,
                 .mirror = download.mirror};
    }
  }

  if (source.via.empty()) return release;
  release.via.emplace();
  if (source.via == std::vector<std::string>{"none"}) return release;
  for (const auto& name : source.via) {
    auto version = release::resolve_version(name, download);
    if (!version) return std::move(version).error().in("--via");
    release.via->push_back(*version);
  }
  return release;
}

bool has_kubernetes_options(const platform::Search& search) {
  const auto& access = search.kubernetes;
  return !access.name_space.empty() || !access.context.empty() || !access.kubeconfig.empty();
}

LoadedPlan read_plan_file(const Settings& settings, const PlanSource& source, NamedFiles files) {
  const auto& file = source.locations.front();
  const auto& search = source.search;
  if (!platform::is_empty(search) || search.sudo || search.podman || !search.ssh_config.empty() ||
      !search.socket.empty() || has_kubernetes_options(search)) {
    output::print_error(file +
                        " already lists the servers and how to access them; pass either a plan "
                        "file or discovery options");
    return {.exit_code = run::kUsageError};
  }

  base::Problems problems;
  // The plan's own binary is not needed if the options replace it.
  const bool checks_files = files == NamedFiles::checked && !source.names_release();
  std::optional<plan::Plan> plan;
  if (!checks_files) {
    if (const auto text = base::read_file(file)) plan = plan::parse_plan(file, *text, problems);
  }
  // This also reports a file that cannot be read.
  if (!plan && problems.empty()) plan = plan::read_plan(file, problems);
  print_problems(problems);
  if (!plan || !has_known_ids(plan->policy.accept, file + ": policy.accept"))
    return {.exit_code = run::kUsageError};

  auto release = release_named_by(source, plan->release);
  if (!release) return report_load_error(settings, release::kReleaseUnavailable, release.error());
  plan->release = *std::move(release);
  if (!plan->temp_node) plan::place_temp_node(*plan);
  return {.plan = std::move(plan)};
}

// Moves the plan, with the directories of its local nodes, into a subdirectory that is the same
// whenever this cluster is discovered. Other clusters on this host may have nodes of the same names.
void move_into_own_directory(plan::Plan& plan) {
  int port = plan.nodes.front().client.port;
  for (const auto& node : plan.nodes)
    port = std::min(port, node.client.port);
  auto name = fmt::format("{}-{}", plan.cluster.empty() ? "cluster" : plan.cluster, port);
  std::ranges::replace_if(
      name, [](unsigned char letter) { return std::isalnum(letter) == 0; }, '-');

  const auto parent = plan.file.parent_path();
  const auto move = [&](fs::path& path) {
    const auto inside = path.lexically_relative(parent);
    if (!inside.empty() && *inside.begin() == "state") path = parent / name / inside;
  };
  for (auto& node : plan.nodes)
    move(node.executor.dir);
  if (plan.temp_node) move(plan.temp_node->node.executor.dir);
  plan.file = parent / name / plan.file.filename();
}

// Reads a discovered plan from its text, so that it passes the same validation as a file.
LoadedPlan validate_discovered_plan(const Settings& settings, const plan::Plan& discovered) {
  findings::Findings found;
  for (const auto& node : discovered.nodes) {
    if (plan::is_node_name(node.name)) continue;
    found.push_back(kClusterNotFound.at(
        {},
        fmt::format("natsctl cannot use the server name {}.", base::quoted(node.name)),
        "Set a server_name that contains only letters, digits and _.:- and begins with a letter or "
        "a digit."));
  }
  if (!found.empty()) return {.exit_code = print_verdict(settings, found, {})};

  base::Problems problems;
  auto plan = plan::parse_plan(discovered.file, plan::write_plan(discovered), problems);
  if (plan) {
    for (auto& node : plan->nodes)
      node.line = 0;
    return {.plan = std::move(plan)};
  }

  for (const auto& problem : problems) {
    found.push_back(
        kClusterNotFound.at({},
                            with_final_period("The plan is incomplete: " + problem.what),
                            "Save the plan with --save plan.yaml, and fill in the missing parts."));
  }
  return {.exit_code = print_verdict(settings, found, {})};
}

int select_members(plan::Plan& plan, const std::vector<std::string>& only) {
  std::vector<std::string> members;
  for (const auto& node : plan.nodes)
    members.push_back(node.name);
  for (const auto& name : only) {
    if (plan.is_member(name)) continue;
    const auto what = fmt::format(
        "--only: unknown server {}; the servers are {}", name, base::join(members, ", "));
    return output::fail(invalid_usage(what), run::kUsageError);
  }
  plan.only = only;
  return run::kSuccess;
}

// Points out an unfinished run, which may have stopped a server or left its temporary node running.
void mention_unfinished_run(const Settings& settings) {
  const auto store = settings.store();
  const auto latest = store.find({});
  const auto events = latest ? run::load_journal(store.journal_of(*latest)) : latest.error();
  if (!events || events->empty() || store.holder()) return;
  if (run::fold(*events).phase == run::Phase::finished) return;
  output::print_error("The last run is not finished. To continue it:\n  " +
                      run::command_line(settings.state_dir_option(), {"resume", *latest}));
}

}  // namespace

bool PlanSource::is_file() const {
  if (locations.size() != 1) return false;
  const auto& word = locations.front();
  std::error_code failure;
  if (fs::exists(word, failure)) return true;
  if (word.find(':') != std::string::npos) return false;
  return word.find('/') != std::string::npos || word.ends_with(".yaml") || word.ends_with(".yml");
}

LoadedPlan discover_plan(const Settings& settings, const PlanSource& source, const fs::path& file) {
  if (source.locations.empty() && platform::is_empty(source.search) &&
      settings.auth.context.empty() && settings.system.context.empty()) {
    output::print_error(
        "no cluster given; pass a plan file or a URL like http://127.0.0.1:8222, or use\n--ssh, "
        "--compose, --container, --statefulset or --context");
    return {.exit_code = run::kUsageError};
  }
  if (has_kubernetes_options(source.search) && source.search.stateful_set.empty()) {
    output::print_error("--namespace, --kube-context and --kubeconfig require --statefulset");
    return {.exit_code = run::kUsageError};
  }
  // A run's arguments appear in its journal and its summary (I21).
  if (std::ranges::any_of(source.locations, url_has_credentials)) {
    output::print_error(
        "a URL must not contain credentials, which other local users could see.\nUse --user with "
        "$NATS_PASSWORD, or --system-user with $NATS_SYSTEM_PASSWORD.");
    return {.exit_code = run::kUsageError};
  }
  if (const auto found = platform::check_required_tools(source.search); !found)
    return {.exit_code = output::fail(found.error(), run::kUsageError)};
  const auto release = release_named_by(source, {});
  if (!release) return report_load_error(settings, release::kReleaseUnavailable, release.error());

  const base::ProgressScope progress(base::without_repeats(output::print_error));
  const platform::FactCacheScope look;
  auto discovered = discover::discover_cluster({.urls = source.locations,
                                                .search = source.search,
                                                .auth = settings.auth,
                                                .system_auth = settings.system,
                                                .file = file,
                                                .version = release->version,
                                                .binary = release->binary,
                                                .image = release->image,
                                                .purpose = source.purpose,
                                                .leaving = source.replacement.leaving});
  if (!discovered) {
    auto refused = report_load_error(settings, kClusterNotFound, discovered.error());
    if (refused.exit_code == run::kRefused) mention_unfinished_run(settings);
    return refused;
  }
  if (const int exit_code = output::fail_if_interrupted(settings.output))
    return {.exit_code = exit_code};

  for (const auto& note : discovered->notes)
    output::print_error(note);
  const auto departing = operation_for(source.playbook).departing(source);
  findings::Findings unplanned;
  for (const auto& name : discovered->down) {
    const auto is_this_server = [&](const auto& peer) { return cluster::is_same_peer(peer, name); };
    if (!discovered->plan.is_member(name) && std::ranges::none_of(departing, is_this_server))
      unplanned.push_back(kMemberDown.at(
          name,
          "This server is down.",
          platform::missing_server_remedy(discovered->plan) +
              " If it is permanently gone, use natsctl repair --remove-peer " + name + "."));
  }
  if (!unplanned.empty() && source.purpose == discover::Purpose::change)
    return {.exit_code = print_verdict(settings, unplanned, {})};

  discovered->plan.release.via = release->via;
  // Omit the running binary from a saved plan, because it would conflict with the version that the
  // operator enters. Keep it for unmonitored servers, which natsctl cannot check without a binary.
  const bool is_written = !source.save.empty() || source.purpose == discover::Purpose::draft;
  if (is_written && !plan::is_watched_through_temp_node(discovered->plan))
    discovered->plan.release.binary = release->binary;
  return {.plan = std::move(discovered->plan),
          .comments = std::move(discovered->comments),
          .down = std::move(discovered->down)};
}

int save_plan(const LoadedPlan& loaded) {
  const auto& file = loaded.plan->file;
  if (std::error_code failure; fs::exists(file, failure)) {
    output::print_error(fmt::format("{}: file already exists; not overwritten", file.string()));
    return run::kUsageError;
  }
  const auto written = base::write_file(file, plan::write_plan(*loaded.plan, loaded.comments));
  return written ? run::kSuccess : output::fail(written.error(), run::kInternalError);
}

namespace {

LoadedPlan load_whole_plan(const Settings& settings, const PlanSource& source, NamedFiles files) {
  const bool is_saved = !source.save.empty();
  const auto file =
      is_saved ? fs::absolute(source.save) : settings.state_dir / "clusters/plan.yaml";
  const bool is_file = source.is_file();
  auto loaded =
      is_file ? read_plan_file(settings, source, files) : discover_plan(settings, source, file);
  if (!loaded.plan) return loaded;

  const auto uses_images = [](const plan::Node& node) {
    return platform::traits_of(node.executor).uses_images;
  };
  if (!source.image.empty() && std::ranges::none_of(loaded.plan->nodes, uses_images)) {
    output::print_error("--image: none of these servers runs in a container; use --to or --binary");
    return {.exit_code = run::kUsageError};
  }

  if (auto streams = source.keep_online; !streams.empty()) {
    if (streams == std::vector<std::string>{"all"}) streams = {"*"};
    if (streams == std::vector<std::string>{"none"}) streams.clear();
    loaded.plan->policy.jetstream.keep_online = std::move(streams);
  }
  const auto prepared = operation_for(source.playbook).prepare_plan(*loaded.plan, source);
  if (!prepared) return {.exit_code = output::fail(prepared.error(), run::kUsageError)};

  auto playbook = is_file || source.names_release() ? loaded.plan->policy.playbook : "restart";
  if (!source.playbook.empty())
    playbook = plan::resolve_playbook(source.playbook, fs::absolute("."));
  if (is_saved) {
    loaded.plan->file = file;
    if (source.saves_playbook) loaded.plan->policy.playbook = playbook;
    if (const int exit_code = save_plan(loaded)) return {.exit_code = exit_code};
    auto saved = read_plan_file(settings, {.locations = {source.save}}, files);
    if (!saved.plan) return saved;
    loaded.plan = std::move(saved.plan);
  }
  loaded.plan->policy.playbook = playbook;

  if (is_file || is_saved) return loaded;
  move_into_own_directory(*loaded.plan);
  auto valid = validate_discovered_plan(settings, *loaded.plan);
  valid.down = std::move(loaded.down);
  return valid;
}

}  // namespace

LoadedPlan load_plan(const Settings& settings, const PlanSource& source, NamedFiles files) {
  if (source.of_run) return {.plan = source.of_run};
  auto loaded = load_whole_plan(settings, source, files);
  const int exit_code = loaded.plan ? select_members(*loaded.plan, source.only) : run::kSuccess;
  return exit_code == run::kSuccess ? loaded : LoadedPlan{.exit_code = exit_code};
}

void print_problems(const base::Problems& problems) {
  for (const auto& problem : problems)
    std::fprintf(output::console().errors(), "%s\n", base::printable(problem.text()).c_str());
}

}  // namespace upgrade
