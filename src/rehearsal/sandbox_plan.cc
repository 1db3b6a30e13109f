// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/sandbox_plan.h"

#include "base/files.h"
#include "base/proc.h"
#include "base/text.h"
#include "base/wait.h"
#include "cluster/restart_risks.h"
#include "config/config_editor.h"
#include "plan/codec.h"
#include "rehearsal/sandbox_certificates.h"
#include "rehearsal/sandbox_config.h"
#include "rehearsal/sandbox_operator.h"
#include "rehearsal/sandbox_users.h"

#include <csignal>
#include <set>
#include <tuple>

#include <fmt/format.h>

namespace rehearsal {

namespace {

namespace fs = std::filesystem;
using base::Error;
using base::ErrorCode;
using base::Result;

// Server names are untrusted, and are used as file names in the sandbox.
Result<void> check_file_name(const std::string& name) {
  if (plan::is_node_name(name)) return {};
  return Error(ErrorCode::invalid,
               fmt::format("node {}: the name is not a valid file name", base::quoted(name)));
}

// nats-server appends an account's name to the store directory without escaping it.
// Source: nats-server server/jetstream.go, Account.EnableJetStream.
Result<void> check_account_names(const std::string& node, const config::ServerConfig& config) {
  for (const auto& account : config.accounts()) {
    if (!("/" + account + "/").contains("/../")) continue;
    return Error(
        ErrorCode::invalid,
        fmt::format(
            "{}: account {} could make the server write outside the sandbox; rename the account",
            node,
            base::quoted(account)));
  }
  return {};
}

// Gives a server its addresses and its directory.
SandboxServer place_server(const plan::Node& original,
                           const fs::path& directory,
                           const PortBlock& ports) {
  SandboxServer server;
  server.original = original;
  server.node.name = original.name;
  server.node.cluster = original.cluster;
  server.node.client = {.host = kSandboxHost, .port = ports[0]};
  if (original.route) server.node.route = {.host = kSandboxHost, .port = ports[1]};
  server.node.monitor = {.host = kSandboxHost, .port = ports[2]};
  server.node.executor.dir = directory / "state" / original.name;
  server.gateway_port = ports[3];
  server.leaf_port = ports[4];
  server.websocket_port = ports[5];
  server.mqtt_port = ports[6];
  return server;
}

// Sandbox servers have few clients and little data, so that they are stable sooner.
constexpr auto kDrain = std::chrono::seconds(30);
constexpr auto kGrace = std::chrono::seconds(1);
constexpr auto kMaxStableFor = std::chrono::seconds(2);

constexpr auto kMaxGap = std::chrono::seconds(30);
constexpr int kAnyLoss = 1'000'000'000;  // the most that probe.max_lost allows

void shorten_waits(plan::Policy& policy) {
  policy.drain.duration = kDrain;
  policy.drain.grace = kGrace;
  policy.gates.stable_for = std::min<base::nanoseconds>(policy.gates.stable_for, kMaxStableFor);
  auto& soak = policy.canary.soak;
  if (soak) soak = std::min<base::nanoseconds>(*soak, kMaxStableFor);
}

config::StorageLimits storage_limits_in(const base::Json& varz) {
  const auto limit = [&](const char* key) {
    const auto bytes = varz["jetstream"]["config"][key].integer();
    return bytes > 0 ? std::optional(static_cast<std::uint64_t>(bytes)) : std::nullopt;
  };
  return {.file = limit("max_storage"), .memory = limit("max_memory")};
}

Result<std::vector<SandboxServer>> place_servers(const SandboxSource& source,
                                                 const std::vector<PortBlock>& ports,
                                                 const fs::path& directory) {
  std::vector<SandboxServer> servers;
  for (const auto& node : source.plan.nodes) {
    TRY(check_file_name(node.name));
    auto server = place_server(node, directory, ports[servers.size()]);
    server.node.config = directory / (node.name + ".conf");
    server.cluster = source.plan.cluster_of(node.name);

    const auto* original = source.cluster.find(node.name);
    if (!original) {
      return Error(ErrorCode::not_found,
                   node.name + ": not in the snapshot; take a new snapshot with this plan");
    }
    TRY(check_account_names(node.name, original->config));
    server.original_config = original->config;
    server.certificates = original->certificates;
    const auto varz = original->monitoring.find("varz");
    if (varz != original->monitoring.end())
      server.jetstream_limits = storage_limits_in(varz->second);
    servers.push_back(std::move(server));
  }
  return servers;
}

// Returns the server as it is after the config change. Its certificates and the accounts of its
// resolver stay the same.
SandboxServer with_config(SandboxServer server, config::ServerConfig next) {
  const auto& current = server.original_config;
  for (const auto listener : config::kListeners) {
    const auto from = current.tls(listener);
    const auto to = next.tls(listener);
    if (!from || !to || from->certificates.empty()) continue;
    for (const auto& file : to->certificates)
      server.certificates.try_emplace(file, server.certificates[from->certificates.front()]);
  }
  for (const auto& [account, jwt] : current.preloaded_accounts())
    config::ConfigEditor(next).preload_account(account, jwt);
  server.original_config = std::move(next);
  server.node.config = server.node.config.parent_path() / "next" / server.node.config.filename();
  return server;
}

// `header` precedes each config.
Result<void> write_configs(const std::vector<SandboxServer>& servers,
                           const std::string& header,
                           std::vector<std::string>& left_out) {
  const auto configs = make_sandbox_configs(servers, left_out);
  for (std::size_t i = 0; i < servers.size(); ++i) {
    const auto& file = servers[i].node.config;
    TRY(base::create_directory(file.parent_path()));
    TRY(base::write_file(file, header + configs[i].text(), base::FileMode::secret));
  }
  return {};
}

// Sets up credentials for natsctl's clients and for each account.
Result<void> set_up_credentials(const SandboxSource& source,
                                std::vector<SandboxServer>& servers,
                                Sandbox& sandbox,
                                const fs::path& directory) {
  auto& plan = sandbox.plan;
  if (source.without_secrets) {
    plan.auth = {};
    plan.probe->auth = {};
    if (plan.system_auth) plan.system_auth = plan::Auth();
  }

  const auto& config = servers.front().original_config;
  const bool has_operator = config.is_operator_mode();
  const auto client_account = config.client_account();
  const auto system_account = config.system_account();
  // A token cannot be combined with the users that are added.
  const bool needs_credentials =
      (plan.auth.empty() && !config.has_no_auth_user()) || config.has_token();
  const bool needs_system_credentials = plan.system_auth && plan.system_auth->empty();

  std::set<std::string> accounts;
  for (const auto& stream : source.cluster.streams)
    accounts.insert(stream.account);
  if (needs_credentials) accounts.insert(client_account);
  if (needs_system_credentials) accounts.insert(system_account);

  const auto tls = TRY(replace_certificates(servers, plan, directory));
  sandbox.credentials = TRY(has_operator ? replace_operator(servers, accounts, directory)
                                         : add_users(servers, accounts, directory));
  for (auto& [account, auth] : sandbox.credentials)
    std::tie(auth.ca, auth.cert, auth.key) = std::tie(tls.ca, tls.cert, tls.key);
  if (needs_credentials) plan.auth = sandbox.credentials.at(client_account);
  if (needs_system_credentials) plan.system_auth = sandbox.credentials.at(system_account);
  return {};
}

// Returns the processes of a sandbox: servers, and shells that are about to become one.
std::vector<int> find_sandbox_processes(const fs::path& directory) {
  std::vector<int> found;
  std::error_code failure;
  const auto is_below = [&](const std::string& path) {
    return path.starts_with(directory.string() + "/");
  };
  for (const auto& entry : fs::directory_iterator("/proc", failure)) {
    const auto number = base::parse_int(entry.path().filename().string());
    if (!number) continue;
    const auto pid = static_cast<int>(*number);
    const auto command = base::read_command_line(pid);
    const bool starts = command.size() == 2 && is_below(command[1]);
    if ((starts || is_below(base::read_binary_path(pid).string())) && base::identify(pid))
      found.push_back(pid);
  }
  return found;
}

}  // namespace

Result<Sandbox> make_sandbox(const SandboxSource& source, const fs::path& directory) {
  auto ports = TRY(PortBlock::reserve(source.plan.nodes.size() + 1));
  auto servers = TRY(place_servers(source, ports, directory));
  Sandbox sandbox;
  sandbox.plan = source.plan;
  sandbox.before = source.releases.before;
  sandbox.ports = std::move(ports);

  auto& plan = sandbox.plan;
  plan.file = directory / "plan.yaml";
  plan.release = source.releases.path.front();
  if (auto& backup = plan.policy.jetstream.backup; !backup.empty()) backup = directory / "backup";
  plan.excluded_servers.clear();
  plan.excluded_nodes.clear();

  shorten_waits(plan.policy);
  // This risk was checked for the real publishers. Sandbox publishers do not retry messages.
  plan.policy.accept.add("duplicate-messages");
  if (!plan.probe) plan.probe.emplace();
  // Relax the plan's limit, because all sandbox servers share one host.
  plan.probe->max_gap = std::max<base::nanoseconds>(plan.probe->max_gap, kMaxGap);
  // Without a second server, a publisher may reconnect before its subscribers. The risk says so.
  if (plan.nodes.size() == 1 &&
      plan.policy.accept.covers(cluster::kSingleServer.id, plan.nodes.front().name))
    plan.probe->max_lost = kAnyLoss;

  for (std::size_t i = 0; i < servers.size(); ++i)
    plan.nodes[i] = servers[i].node;
  if (plan.temp_node) {
    TRY(check_file_name(plan.temp_node->node.name));
    plan.temp_node->node =
        place_server(source.plan.temp_node->node, directory, sandbox.ports.back()).node;
  }

  // The changed configs get the same credentials as the current ones.
  for (std::size_t i = 0; i < plan.nodes.size(); ++i) {
    const auto& next = source.cluster.find(plan.nodes[i].name)->next_config;
    if (!next) continue;
    TRY(check_account_names(plan.nodes[i].name, *next));
    servers.push_back(with_config(servers[i], *next));
  }
  TRY(set_up_credentials(source, servers, sandbox, directory));
  const auto changed = servers.begin() + std::ssize(plan.nodes);
  TRY(write_configs({servers.begin(), changed}, "", sandbox.left_out));
  if (changed == servers.end()) return sandbox;

  // The header makes the servers reload even if the change is limited to replaced keys.
  sandbox.left_out = {"changes to names, addresses, paths, secrets, certificates and account JWTs"};
  TRY(write_configs({changed, servers.end()}, "# changed\n", sandbox.left_out));
  sandbox.next_configs = directory / "next/{node}.conf";
  return sandbox;
}

void remove_sandbox(const fs::path& directory) {
  constexpr auto kPause = std::chrono::milliseconds(10);
  const auto are_gone = [&] {
    const auto left = find_sandbox_processes(directory);
    for (const int pid : left)
      ::kill(pid, SIGKILL);
    return left.empty();
  };
  // This wait cannot be canceled, so that no sandbox server is left running.
  static_cast<void>(base::wait_until({.interval = kPause}, are_gone, {}));
  std::error_code failure;
  fs::remove_all(directory, failure);
}

}  // namespace rehearsal
