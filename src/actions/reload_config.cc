// SPDX-License-Identifier: Apache-2.0
#include "actions/reload_config.h"

#include "actions/action_factories.h"
#include "actions/common/manual_commands.h"
#include "actions/common/server.h"
#include "base/first_few.h"
#include "base/text.h"
#include "cluster/client_library.h"
#include "config/config_files.h"
#include "config/read_config.h"
#include "gates/conditions.h"
#include "net/certificate.h"
#include "net/dialer.h"
#include "platform/for_each_node_parallel.h"
#include "playbook/reload.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

// The steps of `natsctl reload`. A reload is atomic: if one changed key requires a restart, the server logs
// an error and keeps its previous config. Source: nats-server server/reload.go
//
// A new route password is reloaded on all servers at once. natsctl may die between two signals. So each host
// is first instructed to reload its server when that loses a route, which the first reload causes (I27).
namespace actions {

const findings::Kind kRestartRequired(
    {.id = "restart-required",
     .severity = findings::Severity::note,
     .why = "natsctl continues with restarts, after the checks for them.",
     .explanation =
         "Without the previous files, natsctl sees only the changes that monitoring shows. Another "
         "one may need a restart. The server then refuses the reload as a whole, and runs on "
         "unchanged."});

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;
using Members = std::vector<const plan::Node*>;

constexpr base::nanoseconds kReloadPollInterval = std::chrono::milliseconds(50);
constexpr base::nanoseconds kReloadTimeout = std::chrono::seconds(5);
// A server retries its routes every second.
constexpr base::nanoseconds kMeshTimeout = std::chrono::seconds(15);

Members members_of_step(const Context& context) {
  Members members;
  for (const auto& name : playbook::nodes_of_step(context.step))
    members.push_back(context.plan.find(name));
  std::erase(members, nullptr);
  return members;
}

Result<void> on_each_host(
    Context& context,
    const Members& members,
    const std::function<Result<void>(const plan::Node&, platform::Executor&)>& work) {
  const auto errors = platform::collect_sentences(members, [&](const plan::Node& node) {
    const auto done = work(node, *context.executors.at(node.name));
    return done ? platform::Sentences() : platform::Sentences{node.name + ": " + done.error().what};
  });
  return errors.empty() ? Result<void>() : Error(ErrorCode::refused, base::join(errors, "\n"));
}

std::optional<nats::Varz> fetch_varz(Context& context, const plan::Node& node) {
  const auto snapshot = context.poller.poll_now(node.name);
  const auto* sample = snapshot.find(node.name);
  return sample ? sample->varz : std::nullopt;
}

// ---- files

playbook::FileSource source_of_run(const Context& context) {
  return context.steps ? playbook::file_source_of(*context.steps) : playbook::FileSource();
}

playbook::FileSource previous_files(const Context& context) {
  return {.restores = source_of_run(context).change};
}

Result<void> change_files(Context& context,
                          platform::FileOperation operation,
                          const playbook::FileSource& source) {
  if (source.empty()) return {};
  if (!source.path.empty() && TRY(config::identify_change(context.plan, source)) != source.change)
    return Error(ErrorCode::refused, source.path + " was edited after the checks");
  return on_each_host(
      context, members_of_step(context), [&](const auto& node, auto& executor) -> Result<void> {
        const auto config = TRY(config::read_server_config(node, source));
        if (config.new_files().empty()) return {};
        return executor.change_files(
            operation, {source_of_run(context).change, config.new_files(), config.files()});
      });
}

Result<void> keep_present_files(Context& context) {
  return change_files(context, platform::FileOperation::keep, source_of_run(context));
}

Result<void> install_new_files(Context& context) {
  return change_files(context, platform::FileOperation::replace, source_of_run(context));
}

// ---- verification

// With the old certificate, a server remains healthy until that expires.
Result<void> verify_certificate(Context& context,
                                const plan::Node& node,
                                const config::ServerConfig& config) {
  const auto tls = config.tls(config::Listener::clients);
  if (!tls || tls->certificates.empty()) return {};
  const auto& file = tls->certificates.front();
  auto expected = net::certificate_in(TRY(context.executors.at(node.name)->read_file(file)));
  if (!expected) return std::move(expected).error().in(file);
  const auto handshake = tls->handshake_first ? net::Handshake::first : net::Handshake::after_info;
  const auto actual = TRY(net::served_tls(net::client_address(node), handshake)).certificate;
  if (actual != *expected) {
    return Error(
        ErrorCode::refused,
        fmt::format("{} uses a certificate that expires on {}, but the one in {} expires on {}",
                    node.name,
                    actual.expires_at,
                    file,
                    expected->expires_at));
  }
  if (!context.step.node.empty()) context.add_note("certificate expires on " + actual.expires_at);
  return {};
}

Result<void> verify_loaded(Context& context) {
  for (const auto* node : members_of_step(context)) {
    const auto config = TRY(config::read_server_config(*node, source_of_run(context)));
    const auto varz = fetch_varz(context, *node);
    if (!varz) return Error(ErrorCode::timeout, node->name + " does not respond");
    if (!config.new_files().empty() ||
        config::has_same_digest({*node, *varz, *context.executors.at(node->name)}) == false)
      return Error(ErrorCode::refused,
                   node->name + " has not loaded the new " + node->config.string());
    TRY(verify_certificate(context, *node, config));
  }
  return {};
}

using OpenConnections = std::set<std::pair<std::string, std::uint64_t>>;  // by node and ID

Result<OpenConnections> list_connections(const Context& context) {
  OpenConnections open;
  for (const auto& node : playbook::nodes_of_step(context.step)) {
    for (const auto& client : TRY(context.poller.clients(node)))
      open.emplace(node, client.cid);
  }
  return open;
}

// A reload closes the clients whose login is no longer valid. They move on to a server with the old config,
// so nothing else would show that before the last server. Leaf nodes stay; only the checks can name them.
Result<void> refuse_lock_outs(const Context& context, const OpenConnections& before) {
  constexpr std::size_t kMaxNames = 5;
  if (context.plan.policy.accepts_config_change("authorization")) return {};
  std::set<std::string> names;
  for (const auto& node : playbook::nodes_of_step(context.step)) {
    for (const auto& client : TRY(context.poller.closed_clients(node))) {
      if (before.contains({node, client.cid}) && cluster::is_rejected(client))
        names.insert(cluster::instance_name(client));
    }
  }
  if (names.empty()) return {};
  Error error(ErrorCode::refused,
              "the new config rejects the login of clients that were connected: " +
                  base::first_few({names.begin(), names.end()}, kMaxNames));
  error.risks = {"config-change:authorization"};
  return error;
}

// ---- reloads

// Finds the reason in the server's last output: "config reload not supported for Port: old=4222, new=4333". The
// values may be secrets.
Error explain_refusal(Context& context, const plan::Node& node) {
  constexpr int kLastLines = 30;
  auto& executor = *context.executors.at(node.name);
  const auto facts = executor.facts();
  const auto rejection = facts && facts->running
                             ? config::find_rejection(executor, node, facts->running->binary)
                             : std::string();
  if (rejection && !rejection->empty())
    return {ErrorCode::refused,
            node.name + " rejects its config, and keeps the previous one: " + *rejection};
  std::string reason = "its log has the reason";
  for (const auto& line : base::split(executor.last_output(kLastLines), '\n')) {
    const auto at = line.find("config reload ");
    if (at != std::string::npos && line.find("[ERR]") < at)
      reason = line.substr(at, line.find(':', at) - at);
  }
  context.record_findings(
      {kRestartRequired.at(node.name, "It needs a restart to load this change.")});
  return {ErrorCode::refused,
          node.name + " has refused the reload, and keeps its previous config: " + reason};
}

// As the servers see them, and as the plan has them.
std::set<int> route_ports(const Members& members) {
  std::set<int> ports;
  for (const auto& [name, config] : config::read_server_configs(members)) {
    if (config) ports.insert(config->address(config::Listener::cluster).port);
  }
  for (const auto* node : members)
    ports.insert(node->route.port);
  std::erase_if(ports, [](int port) { return port <= 0; });
  return ports;
}

Result<void> signal_together(Context& context,
                             const std::map<std::string, base::ProcessId>& servers) {
  const auto members = members_of_step(context);
  const auto follow = [&](const std::set<int>& ports) {
    return on_each_host(context, members, [&](const auto& node, auto& executor) {
      return executor.reload_when_routes_close(servers.at(node.name), ports);
    });
  };
  if (members.size() > 1) TRY(follow(route_ports(members)));
  // After a failure, the hosts that have got no signal still follow.
  TRY(on_each_host(context, members, [&](const auto& node, auto& executor) {
    return executor.signal(platform::Signal::reload, servers.at(node.name));
  }));
  return members.size() > 1 ? follow({}) : Result<void>();
}

Result<void> reload_servers(Context& context) {
  std::map<std::string, base::ProcessId> servers;
  std::map<std::string, base::WallTime> loaded;
  auto waiting = members_of_step(context);
  for (const auto* node : waiting) {
    servers[node->name] = TRY(verified_server(context, *node)).id;
    const auto varz = fetch_varz(context, *node);
    if (!varz) return Error(ErrorCode::timeout, node->name + " does not respond");
    loaded[node->name] = varz->config_load_time;
  }
  TRY(signal_together(context, servers));
  const auto have_reloaded = [&] {
    std::erase_if(waiting, [&](const plan::Node* node) {
      const auto varz = fetch_varz(context, *node);
      return varz && varz->config_load_time != loaded.at(node->name);
    });
    return waiting.empty();
  };
  if (TRY(context.wait_until({"waiting for the reload", kReloadTimeout, kReloadPollInterval},
                             have_reloaded)))
    return {};
  return explain_refusal(context, *waiting.front());
}

Result<void> wait_for_mesh(Context& context) {
  std::vector<gates::ConditionResult> results;
  const auto is_complete = [&] {
    const auto now = context.poller.poll_now();
    results =
        gates::evaluate({"full-mesh", "route-pools-complete"},
                        {context.plan, context.step, now, context.before, context.clock.now()});
    return gates::all_met(results);
  };
  if (TRY(context.wait_until({"waiting for the routes", kMeshTimeout, 4 * kReloadPollInterval},
                             is_complete)))
    return {};
  return Error(ErrorCode::refused,
               "the routes have not returned: " + gates::main_cause(results).text);
}

Result<void> load_new_config(Context& context) {
  const auto connections = TRY(list_connections(context));
  TRY(install_new_files(context));
  TRY(reload_servers(context));
  TRY(verify_loaded(context));
  if (context.step.node.empty()) TRY(wait_for_mesh(context));
  return refuse_lock_outs(context, connections);
}

// The recovery of a playbook is for one member, so a step for all of them undoes itself.
Result<void> reload_or_roll_back(Context& context) {
  auto loaded = load_new_config(context);
  if (loaded || !context.step.node.empty() || loaded.error().code == ErrorCode::canceled)
    return loaded;
  auto error = std::move(loaded).error();
  if (source_of_run(context).empty()) {
    error.what += "\nIf servers lack routes, correct their files, and send SIGHUP to all of them.";
    return error;
  }
  auto undone = change_files(context, platform::FileOperation::replace, previous_files(context));
  if (undone) undone = reload_servers(context);
  if (undone) undone = wait_for_mesh(context);
  error.what += undone ? "\nAll servers have their previous files and their routes again."
                       : "\nThe rollback has failed, too: " + undone.error().what;
  return error;
}

// A server converts its store to a new key when it starts.
Result<void> refuse_if_store_is_converted(const Context& context, const plan::Node& node) {
  const auto present = TRY(config::read_server_config(node)).jetstream();
  const auto previous = TRY(config::read_server_config(node, previous_files(context))).jetstream();
  if (present.key == previous.key || present.store_dir != previous.store_dir) return {};
  return Error(
      ErrorCode::refused,
      node.name +
          " may have converted its store to the new key, so the previous config would lock it");
}

Result<void> restore_previous_config(Context& context) {
  const auto* node = TRY(node_of(context));
  if (source_of_run(context).empty()) {
    context.add_note("natsctl has no previous files");
    return {};
  }
  const auto state = TRY(observe_server(context, *node));
  if (state != ServerState::original) TRY(refuse_if_store_is_converted(context, *node));
  TRY(change_files(context, platform::FileOperation::replace, previous_files(context)));
  if (state == ServerState::down || state == ServerState::restarting)
    return {};  // the next step starts it
  if (state != ServerState::original) return restart_at_once(context, *node);
  const auto varz = fetch_varz(context, *node);
  const bool is_unchanged = varz && !config::has_loaded_since(context.before.at(node->name), *varz);
  return is_unchanged ? Result<void>() : reload_servers(context);
}

Lines reload_commands(const Manual& manual, const playbook::Step& step) {
  const auto* runbook = manual.runbook_of(step);
  if (!runbook) return {};
  return {runbook->signal(platform::Signal::reload),
          "get varz | jq -r '.data // . | .config_load_time'   # it is new, or the log names what "
          "needs a restart"};
}

}  // namespace

Action keep_config() {
  return {.name = "keep-config", .apply = keep_present_files};
}

Action install_config() {
  return {.name = "install-config", .apply = install_new_files};
}

Action reload_config() {
  return {.name = playbook::kReloadConfig,
          .apply = reload_or_roll_back,
          .manual_commands = reload_commands};
}

Action restore_config() {
  return {.name = "restore-config", .apply = restore_previous_config};
}

Action verify_config() {
  return {.name = "verify-config", .apply = verify_loaded};
}

}  // namespace actions
