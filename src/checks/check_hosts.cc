// SPDX-License-Identifier: Apache-2.0
#include "actions/manual_commands.h"
#include "actions/server.h"
#include "checks/binary_version.h"
#include "checks/check_certificates.h"
#include "checks/check_files.h"
#include "checks/config_digest.h"
#include "checks/next_start.h"
#include "checks/preflight.h"
#include "cluster/snapshot_summary.h"
#include "config/server_config.h"
#include "config/server_settings.h"
#include "config/temp_node_config.h"
#include "net/listeners.h"
#include "net/port_check.h"
#include "plan/lame_duck_settings.h"
#include "platform/for_each_node_parallel.h"
#include "release/complete_releases.h"

#include <fmt/core.h>

namespace checks {

namespace {

// For logs, config and journal, in addition to the binaries.
constexpr std::uint64_t kSpareBytes = 64 * 1024 * 1024;

std::string describe_process(const platform::RunningServer& server) {
  const auto binary = server.command.empty() ? server.binary.string() : server.command.front();
  return fmt::format("process {} ({})", server.id.pid, binary);
}

bool has(const std::vector<int>& ports, int port) {
  return std::find(ports.begin(), ports.end(), port) != ports.end();
}

Finding without_client_port(const plan::Node& node, const std::string& server) {
  return {node.name,
          fmt::format("{} does not listen on {}", server, node.client.text()),
          "it is starting, or in lame duck mode because another operator or tool is restarting it: "
          "wait until it accepts clients; otherwise correct the plan's client port"};
}

// `varz`: nullptr if its monitoring does not respond.
void check_process(std::vector<Finding>& findings,
                   const plan::Node& node,
                   const platform::Facts& facts,
                   const nats::Varz* varz) {
  const bool is_responsive = varz != nullptr;
  if (!facts.running) {
    if (!is_responsive) return;  // it is down, which check_cluster reports
    const bool remote = node.executor.is_remote();
    if (node.executor.runs_image()) {
      const bool pod = node.executor.is_pod();
      findings.push_back(
          {node.name,
           fmt::format("{} {} is not running, but a server responds at {}",
                       pod ? "Pod" : "container",
                       pod ? node.executor.pod : node.executor.container,
                       node.monitor.text()),
           fmt::format("correct executor.{}, or client and monitor", pod ? "pod" : "container")});
      return;
    }
    if (actions::refuses_clients(node, *varz, facts)) {
      findings.push_back(without_client_port(node, "its server"));
      return;
    }
    findings.push_back(
        {node.name,
         remote
             ? fmt::format("no nats-server process of this node found on {}", node.executor.host)
             : fmt::format("no process found on this host that listens on {}", node.client.text()),
         remote ? "correct executor.host or executor.service; set sudo: true to inspect processes "
                  "of other users"
                : "run natsctl on the server's host, as its user or as root; or configure "
                  "`executor` to reach that host"});
    return;
  }
  const auto& server = *facts.running;
  // The executor's audit reports how Pods are reached.
  if (!is_responsive && node.executor.is_pod()) return;
  if (!is_responsive) {
    findings.push_back(
        {node.name,
         fmt::format("{} is in use by {}", node.client.text(), describe_process(server)),
         "stop that process if it is another program; correct `monitor` in the plan "
         "if it is this server"});
    return;
  }
  if (!has(server.listens, node.client.port))
    findings.push_back(without_client_port(node, describe_process(server)));
  if (node.monitor && !has(server.listens, node.monitor.port)) {
    findings.push_back({node.name,
                        fmt::format("{} listens on {}, but another process on {}",
                                    describe_process(server),
                                    node.client.text(),
                                    node.monitor.text()),
                        "client and monitor must belong to the same server"});
  }
}

// The process is found by its client address, and observed at its monitoring address (I2). Ports
// alone do not tell servers apart that differ in their IP address.
void check_client_address(std::vector<Finding>& findings,
                          const plan::Node& node,
                          const cluster::Snapshot& now) {
  if (node.executor.runs_image()) return;  // it is found by its name
  const auto info = net::fetch_server_info(node.client, std::chrono::milliseconds(500));
  for (const auto& [other, sample] : now.nodes) {
    if (!info || other == node.name || !sample.varz || sample.varz->server_id != info->server_id)
      continue;
    findings.push_back({node.name,
                        fmt::format("the server at {} is that of {}", node.client.text(), other),
                        "client and monitor must belong to the same server"});
  }
}

// The size of the previous and the new binary.
std::uint64_t release_bytes(const plan::Release& release) {
  std::error_code failed;
  const auto size = plan::fs::file_size(release.binary, failed);
  return failed ? 0 : 2 * size;
}

void check_disk_space(std::vector<Finding>& findings,
                      const plan::Node& node,
                      const platform::Facts& facts,
                      const plan::Plan& plan) {
  if (!facts.may_write) {
    findings.push_back({node.name,
                        fmt::format("{} is not writable", node.executor.dir.string()),
                        "change its owner to the user that natsctl uses on that host: " +
                            actions::own_directory_command(node)});
  }
  if (auto finding = check_free_space(plan, node, facts.free_bytes))
    findings.push_back(*std::move(finding));
}

void check_drain_time(std::vector<Finding>& findings,
                      const plan::Plan& plan,
                      const plan::Node& node,
                      const base::Result<nats::ConfigValue>& config) {
  if (!config) return;  // a separate finding
  const auto own = plan::lame_duck_settings(*config);
  const auto& required = plan.policy.drain;
  if (own.duration <= required.duration && own.grace <= required.grace) return;
  findings.push_back(
      {node.name,
       fmt::format("its lame duck mode takes up to {}, {} of it before the first "
                   "client is disconnected; the plan's drain settings are {} and {}",
                   base::format_duration(own.duration),
                   base::format_duration(own.grace),
                   base::format_duration(required.duration),
                   base::format_duration(required.grace)),
       "the server uses its own settings, forecasts use the plan's: set the same values in both "
       "(lame_duck_duration and lame_duck_grace_period in the config; defaults: 2m and 10s)",
       Severity::warning});
}

// A finding without a hint requires no action.
Finding finding_of(const plan::Plan& plan,
                   const plan::Node& node,
                   const platform::AuditFinding& audit) {
  const auto& key = audit.accepted_by;
  if (!audit.blocks || (!key.empty() && plan.policy.accepts_config_change(key)))
    return {
        node.name, audit.what, audit.hint, audit.hint.empty() ? Severity::note : Severity::warning};
  const auto acceptance = fmt::format(", or add {} to policy.accept_config_changes", key);
  return {node.name, audit.what, key.empty() ? audit.hint : audit.hint + acceptance};
}

// Returns whether any process listens on the address.
bool is_busy(const plan::Address& address) {
  const auto listeners = net::all_listeners();
  return std::any_of(listeners.begin(), listeners.end(), [&](const net::Listener& listener) {
    const bool same_host = listener.host == address.host || listener.is_wildcard() ||
                           address.host == "0.0.0.0" || address.host == "::" ||
                           address.host == "localhost";
    return listener.port == address.port && same_host;
  });
}

bool is_busy(const plan::Address& address, const plan::Node& node, const platform::Facts& facts) {
  return node.executor.is_remote() ? has(facts.busy_ports, address.port) : is_busy(address);
}

// Reports addresses that the next start adds and that another process already uses.
void check_new_addresses(std::vector<Finding>& findings,
                         const plan::Node& node,
                         const cluster::Sample& sample,
                         const platform::Facts& facts,
                         const nats::ConfigValue& config) {
  if (node.executor.runs_image()) return;  // it has its own network
  // With client_advertise, monitoring does not show the port on which the server listens.
  if (const auto port = config::client_address(config).port;
      config.find("client_advertise") && port > 0 && !has(facts.running->listens, port)) {
    findings.push_back(
        {node.name,
         fmt::format(
             "the next start changes listen: running port {}, on disk {}", node.client.port, port),
         "clients and natsctl use the previous port; restore it"});
  }
  const auto now = config::settings_of(sample);
  for (const auto& [key, text] : config::settings_in(config)) {
    const bool listens = key == "http" || key == "https" || key.ends_with("listen");
    const auto address = plan::parse_address(text);
    const auto running = now.find(key);
    if (!listens || !address || (running != now.end() && running->second == text) ||
        has(facts.running->listens, address->port) || !is_busy(*address, node, facts))
      continue;
    findings.push_back(
        {node.name,
         fmt::format(
             "the next start will fail: {} is {} in its config, and another process listens there",
             key,
             text),
         "stop that process, or choose another address"});
  }
}

// A running node and the config of its next start.
struct NodeState {
  const plan::Plan& plan;
  const plan::Node& node;
  const cluster::Snapshot& now;
  platform::Executor& executor;
  const platform::Facts& facts;
  const nats::ConfigValue& config;
  const cluster::Poller* poller;
};

void check_resources(std::vector<Finding>& findings, const NodeState& state) {
  const auto& [plan, node, now, executor, facts, config, poller] = state;
  const auto* sample = now.find(node.name);
  if (!sample || !sample->varz || !facts.running) return;  // a separate finding
  check_new_addresses(findings, node, *sample, facts, config);
  for (const auto& more :
       {check_modified_files(plan, node, executor, *sample->varz, config, poller),
        check_certificates(plan, node, executor, *sample->varz, config),
        check_directories(node, executor, *sample, config)})
    findings.insert(findings.end(), more.begin(), more.end());
  const bool has_clients = std::any_of(now.nodes.begin(), now.nodes.end(), [](const auto& one) {
    return cluster::client_count(one.second) > 0;
  });
  // It does not need more resources than it has.
  if (!cluster::has_jetstream(*sample) && !has_clients) return;
  const auto resources = executor.resources(
      facts.running->id, config::jetstream_options(config).store_dir, node.executor.dir);
  const auto release = nats::Version::parse(plan.release.version);
  const auto& staged = facts.releases;
  const bool is_staged =
      std::find(staged.begin(), staged.end(), plan.release.version) != staged.end();
  const NextStart next{.plan = plan,
                       .node = node,
                       .config = config,
                       .now = now,
                       .sample = *sample,
                       .resources = resources ? *resources : platform::Resources(),
                       .release_bytes = is_staged ? 0 : release_bytes(plan.release_of(node)),
                       .release = release ? std::optional(*release) : std::nullopt};
  for (auto& finding : check_next_start(next))
    findings.push_back(std::move(finding));
}

// Runs all checks of one host.
// NOLINTNEXTLINE(readability-function-size): the inputs of every check
std::vector<Finding> check_host(const plan::Plan& plan,
                                const plan::Node& node,
                                const cluster::Snapshot& now,
                                platform::Executor& executor,
                                const base::Result<nats::ConfigValue>& config,
                                const cluster::Poller* poller) {
  std::vector<Finding> findings;
  const auto facts = executor.facts();
  if (!facts) return {{node.name, facts.error().what}};
  if (!facts->about.empty()) findings.push_back({node.name, facts->about, "", Severity::note});
  const auto* sample = now.find(node.name);
  check_process(findings, node, *facts, sample && sample->varz ? &*sample->varz : nullptr);
  check_client_address(findings, node, now);
  check_disk_space(findings, node, *facts, plan);
  const auto audit = executor.audit();
  if (!audit) {
    findings.push_back({node.name, audit.error().what});
    return findings;
  }
  for (const auto& audit_finding : *audit)
    findings.push_back(finding_of(plan, node, audit_finding));
  check_drain_time(findings, plan, node, config);
  if (config) {
    for (auto& finding : check_store(plan, node, *facts, *config, now))
      findings.push_back(std::move(finding));
    check_resources(findings, {plan, node, now, executor, *facts, *config, poller});
  }
  return findings;
}

// Checks that the binary reports the plan's version. Returns false if it does not run.
bool check_binary(std::vector<Finding>& findings, const plan::Release& release) {
  const auto version = version_of(release.binary);
  if (!version) {
    findings.push_back(
        {"", version.error().what, "release.binary must be a nats-server binary for this host"});
    return false;
  }
  if (*version != release.version) {
    findings.push_back(
        {"",
         fmt::format(
             "{} has version {}, expected {}", release.binary.string(), *version, release.version),
         "correct release.version or release.binary"});
  }
  return true;
}

void check_staging(std::vector<Finding>& findings,
                   const plan::Plan& plan,
                   const plan::Node& node,
                   platform::Executor& executor) {
  const auto& release = plan.release_of(node);
  if (!release::is_complete(release, node)) return;  // reported by complete_releases()
  const auto audit = executor.audit_release(release);
  if (!audit) {
    findings.push_back({node.name, audit.error().what});
    return;
  }
  for (const auto& audit_finding : *audit)
    findings.push_back(finding_of(plan, node, audit_finding));
}

}  // namespace

std::optional<Finding> check_free_space(const plan::Plan& plan,
                                        const plan::Node& node,
                                        std::uint64_t free_bytes) {
  const auto required =
      release_bytes(plan.release_of(node)) / 2 * 3 + kSpareBytes;  // plus a copy in progress
  if (free_bytes >= required) return std::nullopt;
  return Finding{node.name,
                 fmt::format("{} free at {}, {} required",
                             base::format_bytes(free_bytes),
                             node.executor.dir.string(),
                             base::format_bytes(required)),
                 "free disk space"};
}

std::vector<Finding> check_hosts(const plan::Plan& plan,
                                 const cluster::Snapshot& now,
                                 Executors& executors,
                                 const config::ServerConfigs& configs,
                                 const cluster::Poller* poller) {
  std::vector<Finding> findings;
  std::vector<const plan::Node*> nodes;
  std::map<std::string, std::vector<Finding>> found;
  for (const auto& node : plan.nodes) {
    if (executors.contains(node.name)) {
      nodes.push_back(&node);
      found[node.name];
    } else {
      findings.push_back({node.name, "no executor for its host"});
    }
  }
  platform::for_each_node_parallel(nodes, [&](const plan::Node& node) {
    found.at(node.name) =
        check_host(plan, node, now, *executors.at(node.name), configs.at(node.name), poller);
  });
  for (const auto* node : nodes) {
    for (auto& finding : found[node->name])
      findings.push_back(std::move(finding));
  }
  return findings;
}

std::string find_config_error(const plan::Plan& plan,
                              const plan::Node& node,
                              platform::Executor* executor) {
  auto binary = plan.release_of(node).binary;
  if (binary.empty() && !node.executor.has_own_files()) {
    // It runs the release already, or has it staged.
    const auto facts =
        executor ? executor->facts() : base::Result<platform::Facts>(platform::Facts{});
    if (facts && facts->running) binary = facts->running->binary;
  }
  if (node.executor.has_own_files()) {
    // The config and the files that it refers to are on the node's host. The test runs there if the
    // release is staged already; otherwise staging runs it.
    const auto staged =
        executor ? executor->program(plan.release.version) : base::Result<plan::fs::path>(binary);
    if (!staged) return {};
    binary = *staged;
  }
  if (binary.empty()) return {};  // a separate finding
  return config_error(executor, node, binary, plan.release.version);
}

std::vector<Finding> check_release(const plan::Plan& plan, Executors& executors) {
  std::vector<Finding> findings;
  if (!plan.release.binary.empty() && !check_binary(findings, plan.release)) return findings;
  std::vector<const plan::Node*> nodes;
  std::map<std::string, std::vector<Finding>> found;
  for (const auto& node : plan.nodes) {
    nodes.push_back(&node);
    found[node.name];
  }
  platform::for_each_node_parallel(nodes, [&](const plan::Node& node) {
    const auto at = executors.find(node.name);
    auto* executor = at == executors.end() ? nullptr : at->second.get();
    auto& own = found.at(node.name);
    if (executor) check_staging(own, plan, node, *executor);
    const auto error = any_error(own) ? "" : find_config_error(plan, node, executor);
    if (!error.empty())
      own.push_back({node.name, error, "correct the config so that both releases accept it"});
  });
  for (const auto* node : nodes) {
    for (auto& finding : found.at(node->name))
      findings.push_back(std::move(finding));
  }
  return findings;
}

std::vector<Finding> check_temp_node(const plan::Plan& plan,
                                     Executors& executors,
                                     const config::ServerConfigs& configs) {
  std::vector<Finding> findings;
  if (!plan.temp_node || plan.temp_node->use == plan::TempNode::Use::never) return findings;
  const auto& node = plan.temp_node->node;
  if (const auto config = config::write_temp_config(plan, configs); !config) {
    findings.push_back({node.name, "cannot create its config: " + config.error().what});
  }
  if (const auto release = release_of_temp(plan); !release) {
    findings.push_back(
        {node.name, release.error().what, "temp_node.binary must be a nats-server binary"});
  }
  const auto executor = executors.find(node.name);
  const auto facts = executor == executors.end() ? base::Result<platform::Facts>(platform::Facts{})
                                                 : executor->second->facts();
  if (!facts) {
    findings.push_back({node.name, facts.error().what});
  } else if (facts->running && !facts->running->release.empty()) {
    return findings;  // it is running, started by natsctl, and uses the ports itself
  }
  if (node.executor.is_pod()) {  // it has its own ports
    const auto audit = executor == executors.end()
                           ? base::Result<std::vector<platform::AuditFinding>>({})
                           : executor->second->audit();
    if (!audit) findings.push_back({node.name, audit.error().what});
    for (std::size_t i = 0; audit && i < audit->size(); ++i)
      findings.push_back(finding_of(plan, node, (*audit)[i]));
    return findings;
  }
  for (const auto* address : {&node.client, &node.route, &node.monitor}) {
    if (!*address) continue;
    if (!facts || !is_busy(*address, node, *facts)) continue;
    findings.push_back({node.name,
                        address->text() + " is in use by another process",
                        "stop that process, or choose another port for temp_node"});
  }
  return findings;
}

}  // namespace checks
