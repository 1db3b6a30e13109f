// SPDX-License-Identifier: Apache-2.0

// The discover command: writes a plan from a running cluster.
#include "discover/discover.h"

#include "base/text.h"
#include "checks/loaded_config.h"
#include "cli/command.h"
#include "discover/server_discovery.h"
#include "net/listeners.h"
#include "net/nats_connection.h"
#include "plan/plan_writer.h"
#include "rehearsal/cluster_snapshot.h"
#include "upgrade/session.h"

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <tuple>

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <unistd.h>

namespace cli {

namespace {

bool is_free(int port) {
  const auto listeners = net::all_listeners();
  return std::none_of(listeners.begin(), listeners.end(), [&](const net::Listener& used) {
    return used.port == port;
  });
}

// Makes paths absolute: on the command line they are relative to the working directory, in a plan
// to the plan's directory.
plan::Auth with_absolute_paths(plan::Auth auth) {
  for (auto* file : {&auth.creds,
                     &auth.ca,
                     &auth.cert,
                     &auth.key,
                     &auth.password.file,
                     &auth.token.file,
                     &auth.nkey.file}) {
    if (!file->empty()) *file = run::fs::absolute(*file);
  }
  return auth;
}

// The TLS options are given once and apply to both logins.
plan::Auth with_tls_from(plan::Auth auth, const plan::Auth& other) {
  if (auth.ca.empty()) auth.ca = other.ca;
  if (auth.cert.empty()) std::tie(auth.cert, auth.key) = std::tie(other.cert, other.key);
  return auth;
}

bool accepts_login(const plan::Address& client, const plan::Auth& auth) {
  net::ConnectSettings settings;
  settings.servers = {net::client_url(client)};
  settings.name = "natsctl discover";
  settings.auth = auth;
  settings.reconnect = net::ConnectSettings::Reconnect::none;
  return static_cast<bool>(net::NatsConnection::open(settings));
}

int write_snapshot(Session& session, const run::fs::path& file) {
  session.poller->poll_now();
  const auto cluster = rehearsal::read_cluster(
      session.plan, *session.poller, session.poller->latest(), session.executors);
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

int discover_cluster(const Globals& globals, const discover::DiscoverOptions& options) {
  if (!options.binary.empty() && ::access(options.binary.c_str(), R_OK | X_OK) != 0) {
    print_error(
        fmt::format("--binary {}: {}; specify the nats-server binary of the target release, "
                    "readable and executable by this user",
                    options.binary,
                    std::generic_category().message(errno)));
    return run::kUsageError;
  }
  const bool names_plan =
      options.urls.size() == 1 && run::fs::is_regular_file(options.urls.front());
  if (names_plan && !options.snapshot.empty()) {
    const auto session = Session::open(globals, options.urls.front());
    return session ? write_snapshot(*session, options.snapshot) : run::kUsageError;
  }
  // With only a system account login, that login is used for everything.
  const bool has_two_logins = !globals.system.empty();
  const auto system = has_two_logins ? with_tls_from(globals.system, globals.auth) : globals.auth;
  const auto discovered = discover::find_running_servers(options, system);
  if (!discovered) {
    return fail(
        discovered.error(),
        discovered.error().code == base::ErrorCode::invalid ? run::kUsageError : run::kRefused);
  }
  const auto& servers = *discovered;
  const auto file = run::fs::absolute(options.out.empty() ? "plan.yaml" : options.out);
  auto result = discover::discover(servers,
                                   {.file = file,
                                    .version = options.version,
                                    .binary = options.binary,
                                    .image = options.image,
                                    .is_free = is_free,
                                    .accepts_login = [&](const plan::Address& client) {
                                      return accepts_login(client, globals.auth);
                                    }});
  const bool uses_system_account =
      std::any_of(options.urls.begin(), options.urls.end(), discover::is_client_url) ||
      std::any_of(
          servers.begin(), servers.end(), [](const auto& server) { return !server.monitor; });
  if ((uses_system_account || has_two_logins) && !system.empty())
    result.plan.system_auth = with_absolute_paths(system);
  if (!uses_system_account || has_two_logins) result.plan.auth = with_absolute_paths(globals.auth);
  for (const auto& note : result.notes)
    print_error(note);
  Session session(globals, result.plan);
  if (!options.snapshot.empty()) return write_snapshot(session, options.snapshot);
  result.plan.loaded_config =
      checks::record_loaded_config(session.plan, *session.poller, session.executors);
  result.comments["loaded_config"] =
      "Optional: what the servers do not show. `check` compares edited configs with it.";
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
                  options.version.empty() ? "set release.version, then run: " : "next, run: ",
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
        auto options = std::make_shared<discover::DiscoverOptions>();
        app.add_option("URL",
                       options->urls,
                       "Monitoring URL of a server (http://127.0.0.1:8222), or its client URL "
                       "(nats://127.0.0.1:4222) with a system account login; the other servers are "
                       "discovered")
            ->type_name("");
        app.add_option("--ssh",
                       options->hosts,
                       "Hosts to search, such as h1,user@h2; with --container or --compose, their "
                       "container engines")
            ->delimiter(',')
            ->type_name("HOST,…");
        app.add_option(
               "--ssh-config", options->ssh_config, "ssh config file; default ~/.ssh/config")
            ->type_name("FILE");
        app.add_flag("--sudo", options->sudo, "Use sudo on the hosts");
        app.add_option("--container", options->containers, "Containers that run the servers")
            ->delimiter(',')
            ->type_name("NAME,…");
        app.add_option("--compose", options->project, "Compose project of the servers")
            ->type_name("PROJECT");
        app.add_flag("--update-compose",
                     options->update_compose,
                     "Let upgrades change the image in the Compose files");
        app.add_flag("--podman", options->podman, "Use Podman instead of Docker");
        app.add_option("--socket", options->socket, "Socket of the container engine")
            ->type_name("FILE");
        app.add_option("--statefulset", options->stateful_set, "StatefulSet of the servers")
            ->type_name("NAME");
        app.add_option(
               "--namespace", options->kubernetes.name_space, "Namespace of the StatefulSet")
            ->type_name("NAME");
        app.add_option(
               "--kube-context", options->kubernetes.context, "Context of the kubeconfig file")
            ->type_name("NAME");
        app.add_option(
               "--kubeconfig", options->kubernetes.kubeconfig, "Path of the kubeconfig file")
            ->type_name("FILE");
        app.add_option(
               "--snapshot",
               options->snapshot,
               "Write the data that `natsctl rehearse --snapshot` needs to this file instead "
               "of a plan; URL can be an existing plan")
            ->type_name("FILE");
        app.add_option("-o,--out", options->out, "Output file; default: stdout")->type_name("FILE");
        app.add_option("--release", options->version, "Target version")->type_name("VERSION");
        app.add_option("--binary", options->binary, "nats-server binary of the target version")
            ->type_name("FILE");
        app.add_option("--image", options->image, "Container image of the target version")
            ->type_name("IMAGE");
        return [options](const Globals& globals) { return discover_cluster(globals, *options); };
      }};
}

}  // namespace cli
