// SPDX-License-Identifier: Apache-2.0

#include "actions/action_factories.h"
#include "actions/common/added_settings.h"
#include "actions/common/manual_commands.h"
#include "actions/common/reload_observer.h"
#include "actions/common/server.h"
#include "base/first_few.h"
#include "base/text.h"
#include "checks/later_changes.h"
#include "cluster/client_library.h"
#include "config/config_files.h"
#include "config/read_config.h"
#include "gates/conditions.h"
#include "net/certificate.h"
#include "net/dialer.h"
#include "platform/fact_cache.h"
#include "platform/for_each_node_parallel.h"
#include "playbook/reload.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/core.h>

// The steps of `natsctl reload`. A reload is atomic: if one changed key requires a restart, the
// server logs an error and keeps its previous config. Source: nats-server server/reload.go
//
// A new route password must be reloaded on all servers at once, but natsctl could crash between two
// signals. Each host is therefore first told to reload its server as soon as a route closes. The
// first reload then triggers all the others (I27).
namespace actions {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;
using Members = std::vector<const plan::Node*>;

// Limits the time for which the cluster is split. A server retries its routes every second.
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
    if (done) return platform::Sentences();
    const auto& what = done.error().what;
    return platform::Sentences{what.starts_with(node.name + ": ") ? what : node.name + ": " + what};
  });
  return errors.empty() ? Result<void>() : Error(ErrorCode::refused, base::join(errors, "\n"));
}

// ---- files

playbook::FileSource source_of_run(const Context& context) {
  return context.steps ? playbook::file_source_of(*context.steps) : playbook::FileSource();
}

playbook::FileSource previous_files(const Context& context) {
  return {.restores = source_of_run(context).change};
}

// Returns the files that the step installs.
playbook::FileSource source_of_step(const Context& context) {
  return context.step.is_undo() ? previous_files(context) : source_of_run(context);
}

Result<void> change_files(Context& context,
                          platform::FileOperation operation,
                          const playbook::FileSource& source) {
  if (source.empty()) return {};
  if (!source.path.empty() && TRY(config::identify_change(context.plan, source)) != source.change)
    return Error(ErrorCode::refused, source.path + " was edited after the preflight checks");
  return on_each_host(
      context, members_of_step(context), [&](const auto& node, auto& executor) -> Result<void> {
        const auto config = TRY(config::read_server_config(node, source));
        if (config.new_files().empty() && operation != platform::FileOperation::keep) return {};
        const auto change = config::make_file_change(source_of_run(context).change, config, source);
        TRY(executor.change_files(operation, change));
        if (operation != platform::FileOperation::keep) return {};
        return checks::record_installed_files(executor, node, change.id, change.files);
      });
}

// Adopts the servers and saves their config files, so that a server that exits during the change
// can be restarted with its previous config and OS user.
Result<void> record_servers_and_files(Context& context) {
  TRY(on_each_host(context, members_of_step(context), [&](const auto& node, auto&) {
    auto own = context_for(context, context.step);
    return adopt(own, node);
  }));
  return change_files(context, platform::FileOperation::keep, source_of_run(context));
}

Result<void> install_files(Context& context) {
  return change_files(context, platform::FileOperation::replace, source_of_step(context));
}

// A failure calls for a revert, because the files must not stay half installed.
StepResult install_new_files(Context& context) {
  return with_evidence(install_files(context), Evidence::change_rejected, context.step.node);
}

// ---- verification

StepResult rejected_by(const plan::Node& node, Result<void> result) {
  return with_evidence(std::move(result), Evidence::change_rejected, node.name);
}

// Checks that the new certificate is served. Health checks pass with the old one until it expires.
StepResult verify_certificate(Context& context,
                              const plan::Node& node,
                              const config::ServerConfig& config,
                              bool may_have_new_certificate) {
  const auto tls = config.tls(config::Listener::clients);
  if (!tls || tls->certificates.empty()) return {};
  const auto& file = tls->certificates.front();
  // Avoid an unnecessary handshake: a server that verifies client certificates logs it as an error.
  if (tls->verifies && !may_have_new_certificate) return {};

  auto expected = net::certificate_in(TRY(context.executors.at(node.name)->read_file(file)));
  if (!expected) return std::move(expected).error().in(file);
  const auto handshake = tls->handshake_first ? net::Handshake::first : net::Handshake::after_info;
  const auto actual = TRY(net::served_tls(net::client_address(node), handshake)).certificate;
  if (actual != *expected) {
    return rejected_by(
        node,
        Error(
            ErrorCode::refused,
            fmt::format("{} uses a certificate that expires on {}, but the one in {} expires on {}",
                        node.name,
                        actual.expires_at,
                        file,
                        expected->expires_at)));
  }

  if (!context.step.node.empty()) context.add_note("certificate expires on " + actual.expires_at);
  return {};
}

StepResult verify_loaded(Context& context, bool may_have_new_certificates) {
  for (const auto* node : members_of_step(context)) {
    const auto config = TRY(config::read_server_config(*node, source_of_run(context)));
    const auto varz = TRY(wait_for_varz(context, *node));
    if (!config.new_files().empty() ||
        config::has_same_digest({*node, varz, *context.executors.at(node->name)}) == false)
      return rejected_by(*node,
                         Error(ErrorCode::refused,
                               node->name + " has not loaded the new " + node->config.string()));
    TRY(verify_certificate(context, *node, config, may_have_new_certificates));
  }
  return {};
}

// Returns whether a TLS file of the config may differ from what the server has loaded.
bool has_pending_tls_file(const config::ServerOnHost& server, const config::ServerConfig& config) {
  return std::ranges::any_of(config.tls_files(), [&](const auto& file) {
    return config::may_have_changed(server, config, file);
  });
}

// ---- reloads

// Returns the route ports from both the server configs and the plan, which may differ.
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

Result<void> signal_together(Context& context, const std::vector<ReloadObserver>& observers) {
  Members members;
  std::map<std::string, base::ProcessId> servers;
  for (const auto& observer : observers) {
    members.push_back(&observer.node());
    servers[observer.node().name] = observer.process();
  }

  const auto follow = [&](const std::set<int>& ports) {
    return on_each_host(context, members, [&](const auto& node, auto& executor) {
      return executor.reload_when_routes_close(servers.at(node.name), ports);
    });
  };
  if (members.size() > 1) TRY(follow(route_ports(members)));
  // If this fails partway, the remaining hosts still reload when their routes close.
  TRY(on_each_host(context, members, [&](const auto& node, auto& executor) {
    return executor.signal(platform::Signal::reload, servers.at(node.name));
  }));
  return members.size() > 1 ? follow({}) : Result<void>();
}

StepResult reload_servers(Context& context, std::vector<ReloadObserver>& observers) {
  TRY(signal_together(context, observers));
  for (auto& observer : observers)
    TRY(rejected_by(observer.node(), observer.wait_until_applied()));
  return {};
}

Result<void> wait_for_mesh(Context& context) {
  std::vector<gates::ConditionResult> results;
  const auto is_complete = [&] {
    const auto now = context.poller.fetch(cluster::Freshness::health());
    results =
        gates::evaluate({"full-mesh", "route-pools-complete"},
                        {context.plan, context.step, now, context.before, context.clock.now()});
    return gates::all_met(results);
  };
  if (TRY(context.wait_until({"waiting for routes to reconnect", kMeshTimeout}, is_complete)))
    return {};
  return Error(ErrorCode::refused, "routes did not reconnect: " + gates::main_cause(results).text);
}

// Makes sure that the reload reads the files that were checked, and not an earlier version of them.
Result<void> sync_files(Context& context,
                        const plan::Node& node,
                        const config::ServerConfig& next) {
  auto files = next.tls_files();
  files.insert(next.files().begin(), next.files().end());
  if (TRY(context.executors.at(node.name)->sync_files({files.begin(), files.end()}))) return {};
  Error error(ErrorCode::refused,
              node.name +
                  " was not reloaded, because natsctl cannot confirm that the server sees the new "
                  "files. They may be mounted with subPath, or the image may have no `cat`");
  error.risks = {kRestartRequired.id};
  return error;
}

// A server that has left out part of a config may apply it in a second reload.
StepResult complete_reload(Context& context,
                           const plan::Node& node,
                           const config::ServerConfig& next) {
  if (TRY(find_inactive_additions(context, node, next)).empty()) return {};
  std::vector<ReloadObserver> again;
  again.push_back(TRY(ReloadObserver::start(context, node, next.log_file())));
  TRY(reload_servers(context, again));
  TRY(verify_additions(context, node, next));
  context.add_note(node.name + " needed a second reload to apply all of the config");
  return {};
}

StepResult load_new_config(Context& context) {
  std::vector<ReloadObserver> observers;
  std::map<std::string, config::ServerConfig> configs;  // they still know what they replace
  bool has_new_certificates = false;
  for (const auto* node : members_of_step(context)) {
    const auto& next = configs[node->name] =
        TRY(config::read_server_config(*node, source_of_run(context)));
    const auto& current = next.replaced() ? *next.replaced() : next;
    TRY(sync_files(context, *node, next));
    observers.push_back(TRY(ReloadObserver::start(context, *node, current.log_file())));
    const auto tls = next.tls(config::Listener::clients);
    if (!tls || !tls->verifies) continue;
    const auto varz = TRY(wait_for_varz(context, *node));
    has_new_certificates |=
        tls != current.tls(config::Listener::clients) ||
        has_pending_tls_file({*node, varz, *context.executors.at(node->name)}, next);
  }

  TRY(install_new_files(context));
  TRY(reload_servers(context, observers));

  TRY(verify_loaded(context, has_new_certificates));
  if (context.step.node.empty())
    TRY(with_evidence(wait_for_mesh(context), Evidence::change_rejected));
  for (const auto& observer : observers) {
    TRY(complete_reload(context, observer.node(), configs.at(observer.node().name)));
    TRY(observer.check_clients());
  }
  return {};
}

// Also reloads a server that seems unchanged, because its first reload may still be in progress.
StepResult load_previous_config(Context& context) {
  TRY(install_files(context));
  std::vector<ReloadObserver> observers;
  for (const auto* node : members_of_step(context)) {
    const auto state = TRY(observe_server(context, *node));
    if (state == ServerState::down) TRY(start_and_wait(context, *node));
    if (state != ServerState::original) continue;
    const auto log_file = TRY(config::read_server_config(*node)).log_file();
    observers.push_back(TRY(ReloadObserver::start(context, *node, log_file)));
  }
  return reload_servers(context, observers);
}

StepResult load_config(Context& context) {
  return context.step.is_undo() ? load_previous_config(context) : load_new_config(context);
}

// A server converts its store to a new key when it starts.
Result<void> refuse_if_store_is_converted(const Context& context, const plan::Node& node) {
  const auto present = TRY(config::read_server_config(node)).jetstream();
  const auto previous = TRY(config::read_server_config(node, previous_files(context))).jetstream();
  if (present.key == previous.key || present.store_dir != previous.store_dir) return {};
  return Error(ErrorCode::refused,
               node.name +
                   " may have re-encrypted its store with the new key, so the previous config "
                   "might be unable to open the store");
}

StepResult restore_previous_config(Context& context) {
  const auto* node = TRY(require_step_node(context));
  if (TRY(observe_server(context, *node)) != ServerState::original)
    TRY(refuse_if_store_is_converted(context, *node));
  TRY(install_files(context));

  // A supervisor may have started the server with the new files a moment ago.
  platform::invalidate_cached_facts();
  const auto state = TRY(observe_server(context, *node));
  if (state == ServerState::original || state == ServerState::down ||
      state == ServerState::restarting)
    return {};  // the next steps reload or start it

  const auto config = TRY(config::read_server_config(*node));
  const auto now = context.poller.cached();
  if (const auto* sample = now.find(node->name); sample && sample->varz) {
    const config::ServerOnHost server{*node, *sample->varz, *context.executors.at(node->name)};
    if (!config::find_pending_edit(server, config) && !has_pending_tls_file(server, config))
      return {};
  }
  return restart_at_once(context, *node);
}

StepResult verify_started(Context& context) {
  TRY(verify_loaded(context, true));
  const auto* node = TRY(require_step_node(context));
  return verify_additions(context, *node, TRY(config::read_server_config(*node)));
}

Lines reload_commands(const Manual& manual, const playbook::Step& step) {
  const auto* runbook = manual.runbook_of(step);
  if (!runbook) return {};
  return {runbook->signal(platform::Signal::reload),
          "get varz | jq -r '.data // . | .config_load_time'   # if unchanged, the log shows what "
          "needs a restart"};
}

}  // namespace

Action keep_config() {
  return {.name = "keep-config", .apply = record_servers_and_files};
}

Action install_config() {
  return {.name = "install-config", .apply = install_new_files};
}

Action reload_config() {
  return {
      .name = playbook::kReloadConfig, .apply = load_config, .manual_commands = reload_commands};
}

Action restore_config() {
  return {.name = "restore-config", .apply = restore_previous_config};
}

Action verify_config() {
  return {.name = "verify-config", .apply = verify_started};
}

}  // namespace actions
