// SPDX-License-Identifier: Apache-2.0

// The discover command: writes a plan from a running cluster.
#include "base/text.h"
#include "cli/command.h"
#include "discover/discover_cluster.h"
#include "plan/plan_writer.h"
#include "platform/required_programs.h"
#include "rehearsal/cluster_snapshot.h"
#include "release/binary_version.h"
#include "upgrade/session.h"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

namespace cli {

namespace {

struct DiscoverOptions {
  discover::Request request;
  std::string out;
  std::string snapshot;  // file for a snapshot instead of a plan
};

int write_snapshot(Session& session, const run::fs::path& file) {
  session.poller->poll_now();
  const auto cluster = rehearsal::read_cluster(
      session.plan, *session.poller, session.poller->latest(), session.executors);
  if (const int exit_code = output::fail_if_interrupted(session.settings.output)) return exit_code;
  if (!cluster) return fail(cluster.error(), run::kRefused);
  if (auto written = base::write_file(file, rehearsal::to_text(*cluster)); !written)
    return fail(written.error(), run::kInternalError);
  print_line(fmt::format("{}: {}, {}; next: natsctl rehearse PLAN --snapshot {}",
                         file.string(),
                         base::count_of(cluster->nodes.size(), "server"),
                         base::count_of(cluster->streams.size(), "stream"),
                         file.string()));
  return run::kSuccess;
}

int discover_cluster(const Globals& globals, const DiscoverOptions& options) {
  auto request = options.request;
  const bool names_plan =
      request.urls.size() == 1 && run::fs::is_regular_file(request.urls.front());
  if (names_plan && !options.snapshot.empty()) {
    const auto session = Session::open(globals, request.urls.front());
    return session ? write_snapshot(*session, options.snapshot) : run::kUsageError;
  }
  if (const auto found = platform::find_required_programs(request.search); !found)
    return fail(found.error(), run::kUsageError);
  const auto file = run::fs::absolute(options.out.empty() ? "plan.yaml" : options.out);
  request.file = file;
  if (request.version.empty() && !request.binary.empty()) {
    // The binary may be for another processor.
    if (const auto version = release::version_of(request.binary)) request.version = *version;
  }
  request.auth = globals.auth;
  request.system_auth = globals.system;
  auto discovered = discover::discover_cluster(request);
  if (const int exit_code = output::fail_if_interrupted(globals.output)) return exit_code;
  if (!discovered) {
    return fail(
        discovered.error(),
        discovered.error().code == base::ErrorCode::invalid ? run::kUsageError : run::kRefused);
  }
  auto& result = *discovered;
  for (const auto& note : result.notes)
    print_error(note);
  if (!options.snapshot.empty()) {
    Session session(globals, result.plan);
    return write_snapshot(session, options.snapshot);
  }
  if (const int exit_code = output::fail_if_interrupted(globals.output)) return exit_code;
  const auto text = plan::write_plan(result.plan, result.comments);
  if (options.out.empty()) {
    print(text);
    return run::kSuccess;
  }
  if (run::fs::exists(file)) {
    print_error(fmt::format("{}: file already exists; not overwritten", file.string()));
    return run::kUsageError;
  }
  if (auto written = base::write_file(file, text); !written)
    return fail(written.error(), run::kInternalError);
  print_line(
      fmt::format("{}: {}; {}natsctl check {}",
                  options.out,
                  base::count_of(result.plan.nodes.size(), "server"),
                  request.version.empty() ? "set release.version, then run: " : "next, run: ",
                  options.out));
  return run::kSuccess;
}

}  // namespace

Command discover_command() {
  return {
      "discover",
      "Write a plan for a running cluster, found by URLs, over ssh, or in containers or a "
      "StatefulSet",
      [](CLI::App& app) -> Run {
        auto options = std::make_shared<DiscoverOptions>();
        auto& request = options->request;
        auto& search = request.search;
        app.add_option("URL",
                       request.urls,
                       "Monitoring URL of a server (http://127.0.0.1:8222), or its client URL "
                       "(nats://127.0.0.1:4222) with a system account login; the other servers are "
                       "discovered")
            ->type_name("");
        app.add_option("--ssh",
                       search.hosts,
                       "Hosts to search, such as h1,user@h2; with --container or --compose, their "
                       "container engines")
            ->delimiter(',')
            ->type_name("HOST,…");
        app.add_option("--ssh-config", search.ssh_config, "ssh config file; default ~/.ssh/config")
            ->type_name("FILE");
        app.add_flag("--sudo", search.sudo, "Use sudo on the hosts");
        app.add_option("--container", search.containers, "Containers that run the servers")
            ->delimiter(',')
            ->type_name("NAME,…");
        app.add_option("--compose", search.project, "Compose project of the servers")
            ->type_name("PROJECT");
        app.add_flag("--update-compose",
                     search.update_compose,
                     "Let upgrades change the image in the Compose files");
        app.add_flag("--podman", search.podman, "Use Podman instead of Docker");
        app.add_option("--socket", search.socket, "Socket of the container engine")
            ->type_name("FILE");
        app.add_option("--statefulset", search.stateful_set, "StatefulSet of the servers")
            ->type_name("NAME");
        app.add_option("--namespace", search.kubernetes.name_space, "Namespace of the StatefulSet")
            ->type_name("NAME");
        app.add_option(
               "--kube-context", search.kubernetes.context, "Context of the kubeconfig file")
            ->type_name("NAME");
        app.add_option("--kubeconfig", search.kubernetes.kubeconfig, "Path of the kubeconfig file")
            ->type_name("FILE");
        app.add_option(
               "--snapshot",
               options->snapshot,
               "Write the data that `natsctl rehearse --snapshot` needs to this file instead "
               "of a plan; URL can be an existing plan")
            ->type_name("FILE");
        app.add_option("-o,--out", options->out, "Output file; default: stdout")->type_name("FILE");
        app.add_option("--release", request.version, "Target version")->type_name("VERSION");
        app.add_option("--binary", request.binary, "nats-server binary of the target version")
            ->type_name("FILE");
        app.add_option("--image", request.image, "Container image of the target version")
            ->type_name("IMAGE");
        return [options](const Globals& globals) { return discover_cluster(globals, *options); };
      }};
}

}  // namespace cli
