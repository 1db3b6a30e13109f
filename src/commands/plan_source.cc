// SPDX-License-Identifier: Apache-2.0
#include "commands/plan_source.h"

#include "base/printable.h"
#include "base/shell.h"
#include "base/text.h"
#include "base/text_file.h"
#include "base/values.h"
#include "base/wait.h"
#include "base/without_repeats.h"
#include "cluster/offline_peers.h"
#include "commands/acceptance.h"
#include "commands/fleet.h"
#include "commands/operations/operation.h"
#include "commands/partial_upgrade.h"
#include "config/temp_node_addresses.h"
#include "discover/discover_cluster.h"
#include "nats/version.h"
#include "net/credential_files.h"
#include "plan/codec.h"
#include "plan/image_reference.h"
#include "plan/nats_context.h"
#include "plan/plan_reader.h"
#include "plan/plan_writer.h"
#include "plan/temp_node.h"
#include "plan/tls_settings.h"
#include "platform/fact_cache.h"
#include "platform/platform.h"
#include "platform/required_tools.h"
#include "release/binary_version.h"
#include "release/complete_releases.h"
#include "run/path_reader.h"
#include "run/recovery_options.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include <fmt/format.h>

namespace commands {

const findings::Kind kServerMissing(
    {.id = "server-missing",
     .severity = findings::Severity::risk,
     .why = "The run would leave this server as it is, and the cluster has one server less to take "
            "clients.",
     .explanation =
         "You named this server with a URL or a host, or the servers have it in `cluster.routes`, "
         "but it is not among the running members. If you accept the risk, the run excludes the "
         "server, and its summary says so. Once the server is back, run the command again.\n\nIf "
         "the server is gone permanently, remove it from your command, plan or nats CLI context, "
         "and from the routes. A JetStream peer cannot be excluded; see `member-down`."});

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
     .explanation = "The other servers list this server as a JetStream peer. It is not running, "
                    "and natsctl found no systemd unit, container or Pod for it.\n\nIf the server "
                    "has left the cluster permanently, omit its host, and remove it from JetStream "
                    "with `natsctl repair --remove-peer NAME`."});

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

void override_auth(plan::Auth& auth, const plan::Auth& options) {
  // $NATS_TOKEN may be meant for another cluster, so it yields to the credentials of a plan or a run.
  const auto present = plan::with_context(auth);
  const bool yields =
      !options.token.variable.empty() && plan::has_credentials(present ? *present : auth);
  if (!options.context.empty() || (plan::has_credentials(options) && !yields)) {
    auto tls = auth;
    auth = options;
    auth.ca = tls.ca;
    auth.cert = tls.cert;
    auth.key = tls.key;
    auth = plan::with_tls_of(std::move(auth), tls);
  }
  if (!options.tls_name.empty()) auth.tls_name = options.tls_name;
  if (!options.ca.empty()) auth.ca = options.ca;
  if (!options.cert.empty()) auth.cert = options.cert;
  if (!options.key.empty()) auth.key = options.key;
}

base::Error invalid_usage(std::string what) {
  return {base::ErrorCode::invalid, std::move(what)};
}

// How errors refer to the parts of a release.
struct ReleaseLabels {
  std::string version = "--to";
  std::string binary = "--binary";
  std::string image = "--image";
  std::string version_setting = "--to";  // for remedies
};

base::Result<std::string> version_named_by(const PlanSource& source,
                                           const release::DownloadOptions& download,
                                           const ReleaseLabels& labels) {
  if (!source.to.empty()) {
    auto version = release::resolve_version(source.to, download);
    return version ? version : std::move(version).error().in(labels.version);
  }
  if (!source.binary.empty()) {
    auto binary = release::open_supplied_binary(source.binary, download.sha256);
    if (!binary) return std::move(binary).error().in(labels.binary);
    if (!binary->version.empty()) return binary->version;
    const auto version = release::version_of(binary->file, binary->sha256);
    if (version) return *version;
    return invalid_usage(fmt::format("{}: {}; if the binary is {}, specify its version with {}",
                                     labels.binary,
                                     version.error().what,
                                     version.error().code == base::ErrorCode::refused
                                         ? "a different release"
                                         : "built for a different architecture",
                                     labels.version_setting));
  }
  if (auto version = plan::version_of_image(source.image); !version.empty()) return version;
  return invalid_usage(
      fmt::format("{} {}: the tag is not a full version; specify the version with {}",
                  labels.image,
                  source.image,
                  labels.version_setting));
}

base::Result<std::vector<std::string>> resolve_versions(const std::vector<std::string>& names,
                                                        const release::DownloadOptions& download) {
  auto versions = TRY(plan::read_versions(names));
  for (auto& version : versions)
    version = TRY(release::resolve_version(version, download));
  return versions;
}

release::DownloadOptions download_options_for(const plan::Release& release) {
  auto download = download_options();
  download.mirror = release.mirror;
  download.sha256 = release.sha256;
  return download;
}

// Returns the plan's release with full versions, which are determined as for the options. What the
// options override is not looked up.
base::Result<plan::Release> resolve_release(const plan::PlanFile& file, const PlanSource& options) {
  auto release = file.plan.release;
  const auto& at = file.locations;
  const auto download = download_options_for(release);
  const PlanSource keys{.to = release.version, .binary = release.binary, .image = release.image};
  if (keys.names_release() && !nats::Version::parse(release.version)) {
    const bool has_own_files = !keys.binary.empty() || !keys.image.empty();
    const bool is_overridden = !options.binary.empty() || !options.image.empty() ||
                               (!options.to.empty() && !has_own_files);
    if (is_overridden || options.purpose == discover::Purpose::status) {
      release = {.version = {},
                 .binary = {},
                 .sha256 = options.binary.empty() ? "" : release.sha256,
                 .mirror = release.mirror,
                 .via = release.via};
    } else if (release.version.empty() && !options.to.empty()) {
      release.version = TRY(version_named_by(options, download, {}));
    } else {
      release.version = TRY(version_named_by(keys,
                                             download,
                                             {.version = at.origin("release.version"),
                                              .binary = at.origin("release.binary"),
                                              .image = at.origin("release.image"),
                                              .version_setting = "release.version"}));
    }
  }

  if (!release.via || !options.via.empty() || options.purpose == discover::Purpose::status)
    return release;
  auto via = resolve_versions(*release.via, download);
  if (!via) return std::move(via).error().in(at.origin("release.via"));
  release.via = *std::move(via);
  return release;
}

// Returns `release` with the command-line overrides applied.
base::Result<plan::Release> release_named_by(const PlanSource& source, plan::Release release) {
  const auto download = download_options_for(release);
  if (source.names_release()) {
    const auto version = TRY(version_named_by(source, download, {}));
    if (source.to.empty() && !release.version.empty() && version != release.version) {
      return invalid_usage(fmt::format(
          "{0} is version {1}, but the plan specifies {2}; update the plan, or pass --to {1}",
          source.binary.empty() ? "--image" : "--binary",
          version,
          release.version));
    }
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
  auto via = resolve_versions(source.via, download);
  if (!via) return std::move(via).error().in("--via");
  release.via = *std::move(via);
  return release;
}

// Replaces the archives that the plan names with their binaries.
base::Result<void> unpack_binaries(plan::Plan& plan) {
  if (auto& release = plan.release; !release.binary.empty()) {
    const auto binary = TRY(release::open_supplied_binary(release.binary, release.sha256));
    if (!binary.version.empty()) release.archive = release.binary;
    release.binary = binary.file;
    release.sha256 = binary.sha256;
  }
  if (auto& temp = plan.temp_node; temp && !temp->binary.empty())
    temp->binary = TRY(release::open_supplied_binary(temp->binary)).file;
  return {};
}

bool has_kubernetes_options(const platform::Search& search) {
  const auto& access = search.kubernetes;
  return !access.name_space.empty() || !access.context.empty() || !access.kubeconfig.empty();
}

// Reads the plan into `file`, and applies the release options to it. Returns an exit code.
int read_plan_into(std::optional<plan::PlanFile>& file,
                   const Settings& settings,
                   const PlanSource& source,
                   NamedFiles files) {
  const auto& name = source.locations.front();
  const auto& search = source.search;
  if (!platform::is_empty(search) || search.sudo || search.podman || !search.ssh_config.empty() ||
      !search.socket.empty() || has_kubernetes_options(search)) {
    output::print_error(name +
                        " already lists the servers and how to access them; pass either a plan "
                        "file or discovery options");
    return run::kUsageError;
  }

  base::Problems problems;
  // The plan's own binary is not needed if the options replace it.
  file =
      plan::read_plan_file(name, source.names_release() ? NamedFiles::unchecked : files, problems);
  print_problems(problems);
  if (!file || !has_known_ids(file->plan.policy.accept, file->locations.origin("policy.accept")))
    return run::kUsageError;

  auto release = resolve_release(*file, source);
  if (release) release = release_named_by(source, *release);
  if (!release)
    return report_load_error(settings, release::kReleaseUnavailable, release.error()).exit_code;
  file->plan.release = *std::move(release);
  if (!file->plan.temp_node) plan::place_temp_node(file->plan);
  return run::kSuccess;
}

// Returns a name that is the same whenever this cluster is discovered.
std::string directory_name_of(const plan::Plan& plan) {
  int port = plan.nodes.front().client.port;
  for (const auto& node : plan.nodes)
    port = std::min(port, node.client.port);
  auto name = fmt::format("{}-{}", plan.cluster.empty() ? "cluster" : plan.cluster, port);
  std::ranges::replace_if(
      name, [](unsigned char letter) { return std::isalnum(letter) == 0; }, '-');
  return name;
}

// Moves the plan, with the directories of its local nodes, into a subdirectory of its own. Other
// clusters on this host may have nodes of the same names.
void move_into_own_directory(plan::Plan& plan) {
  const auto name = directory_name_of(plan);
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
LoadedPlan validate_discovered_plan(const Settings& settings, LoadedPlan loaded) {
  const auto& discovered = *loaded.plan;
  findings::Findings found;
  for (const auto& node : discovered.nodes) {
    if (plan::is_node_name(node.name)) continue;
    found.push_back(kClusterNotFound.at(
        {},
        fmt::format("natsctl cannot use the server name {}.", base::quoted(node.name)),
        "Set a server_name that contains only letters, digits and _.:@+- and begins with a letter "
        "or a digit."));
  }
  if (!found.empty()) return {.exit_code = print_verdict(settings, found, {})};

  base::Problems problems;
  auto plan = plan::parse_plan(discovered.file, plan::write_plan(discovered), problems);
  if (plan) {
    for (auto& node : plan->nodes)
      node.line = 0;
    loaded.plan = std::move(plan);
    return loaded;
  }

  for (const auto& problem : problems) {
    found.push_back(kClusterNotFound.at(
        {},
        with_final_period("The plan is incomplete: " + problem.what),
        "Write a plan with `natsctl discover`, and fill in the missing parts."));
  }
  return {.exit_code = print_verdict(settings, found, {})};
}

int report_missing_release(const PlanSource& source) {
  const auto version = std::ranges::find_if(source.locations, [](const std::string& word) {
    return word == "latest" || (word.starts_with("2.") && std::ranges::count(word, '.') <= 2);
  });
  const bool is_given = version != source.locations.end();
  output::print_error(fmt::format(
      "{}, for example:\n  natsctl upgrade --to {} {}",
      is_given ? "the version must be passed with --to"
               : "no target version given; use --to, or release.version in a plan",
      is_given ? base::shell_word(*version) : "latest",
      source.is_file() ? base::shell_word(source.locations.front()) : "http://127.0.0.1:8222"));
  return run::kUsageError;
}

// Points out an unfinished run, which may have stopped a server or left its temporary node running.
void mention_unfinished_run(const Settings& settings) {
  const auto store = settings.store();
  const auto latest = store.find({});
  const auto events = latest ? run::load_path(store.journal_of(*latest)) : latest.error();
  if (!events || events->empty() || store.is_active(*latest)) return;
  if (!run::can_resume(run::fold(*events))) return;
  output::print_error("The last run is not finished. To continue it:\n  " +
                      run::command_line(settings.state_dir_option(), {"resume", *latest}));
}

}  // namespace

bool PlanSource::is_pipe() const {
  return locations.size() == 1 && base::is_pipe(locations.front());
}

bool PlanSource::is_file() const {
  if (locations.size() != 1) return false;
  const auto& word = locations.front();
  std::error_code failure;
  if (fs::exists(word, failure) || is_pipe()) return true;
  if (word.contains(':')) return false;
  return word.contains('/') || word.ends_with(".yaml") || word.ends_with(".yml");
}

namespace {

// NATS clients take several URLs as one comma-separated list.
base::Result<std::vector<std::string>> read_urls(const std::vector<std::string>& words) {
  auto urls = base::read_list(base::join(words, ","));
  for (auto& url : urls)
    url = TRY(plan::read_server_url(url));
  return urls;
}

// Returns what is wrong with the options that say where the servers are, or an empty string.
std::string find_location_error(const Settings& settings, const PlanSource& source) {
  if (source.locations.empty() && platform::is_empty(source.search) &&
      settings.auth.context.empty() && settings.system.context.empty()) {
    std::string error =
        "no cluster given; pass a plan file or a URL like http://127.0.0.1:8222, or use --ssh, "
        "--compose, --container, --statefulset or --context";
    if (const auto context = plan::selected_nats_context(); !context.empty()) {
      error +=
          "\nOnly status and check default to the selected nats CLI context.\nTo use it, add "
          "--context " +
          base::shell_word(context);
    }
    return error;
  }
  if (has_kubernetes_options(source.search) && source.search.stateful_set.empty())
    return "--namespace, --kube-context and --kubeconfig require --statefulset";
  const auto is_yaml = [](const auto& word) {
    return word.ends_with(".yaml") || word.ends_with(".yml");
  };
  if (std::ranges::any_of(source.locations, is_yaml) || names_fleet(source))
    return "pass either one plan file or URLs; only status and check take several plan files";
  const auto urls = read_urls(source.locations);
  return urls ? "" : urls.error().what;
}

LoadedPlan discover_servers(const Settings& settings,
                            const PlanSource& source,
                            const fs::path& file) {
  if (const auto error = find_location_error(settings, source); !error.empty()) {
    output::print_error(error);
    return {.exit_code = run::kUsageError};
  }
  if (const auto found = platform::check_required_tools(source.search); !found)
    return {.exit_code = output::fail(found.error(), run::kUsageError)};
  const auto release = release_named_by(source, {});
  if (!release) return report_load_error(settings, release::kReleaseUnavailable, release.error());

  const base::ProgressScope progress(base::without_repeats(output::print_error));
  const platform::FactCacheScope cached_facts;
  auto discovered = discover::discover_cluster({.urls = *read_urls(source.locations),
                                                .search = source.search,
                                                .auth = settings.auth,
                                                .system_auth = settings.system,
                                                .file = file,
                                                .version = release->version,
                                                .binary = release->binary,
                                                .image = release->image,
                                                .purpose = source.purpose,
                                                .leaving = source.replacement.leaving,
                                                .gone = source.repair.peers});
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
  // A repair must name all missing servers at once.
  auto missing = discovered->down;
  std::erase_if(missing, [&](const auto& name) { return discovered->plan.is_member(name); });
  findings::Findings unplanned;
  for (const auto& name : missing) {
    const auto is_this_server = [&](const auto& peer) { return cluster::is_same_peer(peer, name); };
    if (std::ranges::none_of(departing, is_this_server))
      unplanned.push_back(kMemberDown.at(
          name,
          "This server is down.",
          platform::missing_server_remedy(discovered->plan) + " If it is permanently gone, use " +
              base::printed_command(
                  {"natsctl", "repair", "--remove-peer", base::join(missing, ",")}) +
              "."));
  }
  if (!unplanned.empty() && source.purpose == discover::Purpose::change &&
      source.needs_every_member)
    return {.exit_code = print_verdict(settings, unplanned, {})};

  discovered->plan.release.via = release->via;
  // Omit the running binary from a saved plan, because it would conflict with the version that the
  // operator enters. Keep it for unmonitored servers, which natsctl cannot check without a binary.
  if (source.purpose == discover::Purpose::draft &&
      !plan::is_watched_through_temp_node(discovered->plan))
    discovered->plan.release.binary = release->binary;
  return {.plan = std::move(discovered->plan),
          .comments = std::move(discovered->comments),
          .down = std::move(discovered->down),
          .missing = std::move(discovered->missing),
          .is_discovered = true};
}

// Discovers a plan for `file`, or without one, a validated plan in the state directory.
LoadedPlan discover_into(const Settings& settings, const PlanSource& source, const fs::path& file) {
  if (!file.empty()) return discover_servers(settings, source, file);
  auto loaded = discover_servers(settings, source, settings.state_dir / "clusters/plan.yaml");
  if (loaded.plan) move_into_own_directory(*loaded.plan);
  return loaded;
}

// Returns `source` with the options that are equivalent to the `discover` key.
PlanSource with_location(PlanSource source, const plan::Discovery& where) {
  source.locations = where.urls;
  source.search = {.hosts = where.hosts,
                   .ssh_config = where.ssh_config,
                   .sudo = where.sudo,
                   .containers = where.containers,
                   .project = where.project,
                   .podman = where.podman,
                   .socket = where.socket,
                   .stateful_set = where.stateful_set,
                   .kubernetes = {.name_space = where.name_space,
                                  .context = where.kube_context,
                                  .kubeconfig = where.kubeconfig}};
  return source;
}

// Discovery and the checks work without credentials where they can, so they would hide a file that is
// of no use, or report it as something else. Returns an exit code.
int verify_credential_files(const Settings& settings, const std::optional<plan::PlanFile>& file) {
  auto plan = file ? file->plan : plan::Plan();
  override_credentials(plan, settings);
  for (const auto& auth : {plan.auth,
                           plan.system_auth.value_or(plan::Auth()),
                           plan.probe.value_or(plan::Probe()).auth}) {
    if (const auto usable = net::check_credential_files(auth); !usable)
      return output::fail(usable.error(), run::kUsageError);
  }
  return run::kSuccess;
}

// Discovers the nodes of a short plan, whose other keys have been read.
LoadedPlan complete_short_plan(const Settings& settings,
                               const PlanSource& source,
                               const plan::PlanFile& short_plan,
                               const fs::path& file) {
  const auto& name = source.locations.front();
  auto partial = short_plan.plan;
  override_credentials(partial, settings);
  auto with_credentials = settings;
  with_credentials.auth = partial.auth;
  with_credentials.system = partial.system_auth.value_or(plan::Auth());

  auto located = with_location(source, short_plan.discovery.value_or(plan::Discovery()));
  located.to = partial.release.version;
  located.binary = partial.release.binary;
  located.image = partial.release.image;
  located.via.clear();
  auto loaded = source.recorded ? LoadedPlan{.plan = source.recorded, .is_discovered = true}
                                : discover_into(with_credentials, located, file);
  if (loaded.plan && file.empty()) loaded = validate_discovered_plan(settings, std::move(loaded));
  if (!loaded.plan) return loaded;

  auto release = partial.release.version.empty() ? loaded.plan->release : partial.release;
  release.mirror = partial.release.mirror;
  release.via = partial.release.via;
  const bool is_tls_required = std::exchange(loaded.plan->auth, {}).tls_required;
  base::Problems problems;
  loaded.plan = plan::complete_plan(name, short_plan.text, *loaded.plan, problems);
  print_problems(problems);
  if (!loaded.plan) return {.exit_code = run::kUsageError};
  loaded.plan->auth.tls_required |= is_tls_required;
  override_credentials(*loaded.plan, settings);
  loaded.has_absent_server = !loaded.missing.empty() || !loaded.down.empty();
  std::erase_if(loaded.missing,
                [&](const auto& server) { return loaded.plan->excludes(server.name); });
  loaded.plan->release = std::move(release);
  if (!file.empty()) loaded.plan->file = file;
  return loaded;
}

}  // namespace

LoadedPlan discover_plan(const Settings& settings, const PlanSource& source, const fs::path& file) {
  std::optional<plan::PlanFile> given;
  int exit_code =
      source.is_file() ? read_plan_into(given, settings, source, NamedFiles::checked) : 0;
  if (exit_code == run::kSuccess) exit_code = verify_credential_files(settings, given);
  if (exit_code != run::kSuccess) return {.exit_code = exit_code};
  if (!given) return discover_servers(settings, source, file);
  if (given->plan.nodes.empty()) return complete_short_plan(settings, source, *given, file);
  output::print_error(source.locations.front() + " already lists the servers");
  return {.exit_code = run::kUsageError};
}

namespace {

Origins origins_of_names(const PlanSource& source, const std::optional<plan::PlanFile>& file) {
  Origins origins;
  for (const auto* key : {kKeepOnlineKey, kVerifyContentKey, kExclusionsKey}) {
    if (file && file->locations.contains(key)) origins[key] = file->locations.origin(key);
  }
  if (!source.keep_online.empty()) origins[kKeepOnlineKey] = "--keep-online";
  return origins;
}

// Returns the error for an image that no server would run, or an empty string.
std::string find_unused_image(const plan::Plan& plan,
                              const PlanSource& source,
                              const std::optional<plan::PlanFile>& file) {
  const auto uses_images = [](const plan::Node& node) {
    return platform::traits_of(node.executor).uses_images;
  };
  if (std::ranges::any_of(plan.nodes, uses_images)) return {};
  const std::string cause = ": none of these servers runs in a container; ";
  if (!source.image.empty()) return "--image" + cause + "use --to or --binary";
  if (!file || file->plan.release.image.empty()) return {};
  return file->locations.origin("release.image") + cause + "remove the key";
}

LoadedPlan load_whole_plan(const Settings& settings, const PlanSource& source, NamedFiles files) {
  const bool is_file = source.is_file();
  std::optional<plan::PlanFile> file;
  if (const int exit_code = is_file ? read_plan_into(file, settings, source, files) : 0)
    return {.exit_code = exit_code};
  const bool has_target = file ? !file->plan.release.version.empty() : source.names_release();
  if (source.needs_release && !has_target) return {.exit_code = report_missing_release(source)};
  if (const int exit_code =
          files == NamedFiles::checked ? verify_credential_files(settings, file) : 0)
    return {.exit_code = exit_code};
  auto loaded = !file                      ? discover_into(settings, source, {})
                : file->plan.nodes.empty() ? complete_short_plan(settings, source, *file, {})
                                           : LoadedPlan{.plan = file->plan};
  if (!loaded.plan) return loaded;
  loaded.origins = origins_of_names(source, file);
  // A run saves the plan there, because the commands in its summary cannot read the pipe again.
  if (source.is_pipe())
    loaded.plan->file =
        settings.state_dir / "clusters" / directory_name_of(*loaded.plan) / "plan.yaml";

  // A file that is not checked may exist only on the machine that performs the upgrade.
  if (const auto unpacked = unpack_binaries(*loaded.plan);
      !unpacked && (files == NamedFiles::checked || source.names_release()))
    return {.exit_code = output::fail(unpacked.error(), run::kUsageError)};

  if (const auto error = find_unused_image(*loaded.plan, source, file); !error.empty()) {
    output::print_error(error);
    return {.exit_code = run::kUsageError};
  }

  if (const auto& temp = loaded.plan->temp_node;
      is_file && files == NamedFiles::checked && temp && temp->node.line == 0)
    config::settle_temp_addresses(*loaded.plan);

  if (!source.keep_online.empty())
    loaded.plan->policy.jetstream.keep_online =
        plan::read_streams(base::join(source.keep_online, ","));
  loaded.departed = loaded.plan->nodes;
  const auto prepared = operation_for(source.playbook).prepare_plan(*loaded.plan, source);
  if (!prepared) return {.exit_code = output::fail(prepared.error(), run::kUsageError)};
  std::erase_if(loaded.departed,
                [&](const auto& node) { return loaded.plan->find(node.name) != nullptr; });

  auto& playbook = loaded.plan->policy.playbook;
  if (!source.playbook.empty()) {
    playbook = plan::resolve_playbook(source.playbook, fs::absolute("."));
  } else if (!has_target) {
    loaded.has_target = std::exchange(playbook, playbook::kRestart) == playbook::kRestart;
  }
  return is_file ? loaded : validate_discovered_plan(settings, std::move(loaded));
}

}  // namespace

LoadedPlan load_plan(const Settings& settings, const PlanSource& source, NamedFiles files) {
  if (source.of_run) return {.plan = source.of_run};
  auto loaded = load_whole_plan(settings, source, files);
  const auto selected =
      loaded.plan ? select_members(*loaded.plan, source.only) : base::Result<void>();
  return selected ? loaded
                  : LoadedPlan{.exit_code = output::fail(selected.error(), run::kUsageError)};
}

void override_credentials(plan::Plan& plan, const Settings& settings) {
  override_auth(plan.auth, settings.auth);
  if (settings.system.empty()) return;
  if (!plan.system_auth) plan.system_auth.emplace();
  override_auth(*plan.system_auth, settings.system);
}

findings::Findings to_findings(const std::vector<discover::MissingServer>& missing) {
  findings::Findings found;
  for (const auto& server : missing) {
    found.push_back(kServerMissing.at(
        server.name,
        fmt::format("{}: {}.",
                    server.is_route ? "A config has a route to this server, but it was not found"
                                    : "This server was not found",
                    server.cause),
        server.is_route
            ? "If the server was replaced or removed, remove the route from the "
              "configs. Otherwise, " +
                  std::string(server.is_down ? "start it." : "check its host and the network.")
        : server.is_down ? "Start the server, or leave it out if it is gone permanently."
                         : "It may still be running. Check its host and the network."));
  }
  return found;
}

void print_problems(const base::Problems& problems) {
  for (const auto& problem : problems)
    std::fprintf(output::console().errors(), "%s\n", base::printable(problem.text()).c_str());
}

}  // namespace commands
