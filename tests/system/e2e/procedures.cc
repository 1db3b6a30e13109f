// SPDX-License-Identifier: Apache-2.0
#include "tests/system/e2e/procedures.h"

#include "base/files.h"
#include "base/proc.h"
#include "base/text.h"
#include "net/http_client.h"
#include "net/listeners.h"
#include "probe/traffic_probe.h"
#include "tests/support/eventually.h"
#include "tests/support/wire.h"

#include <algorithm>
#include <csignal>
#include <future>
#include <numeric>
#include <stdexcept>

#include <fmt/format.h>

namespace e2e {

namespace {

constexpr auto kPeakSampleInterval = std::chrono::milliseconds(200);

void wait_until(const std::string& what, const std::function<bool()>& condition) {
  support::eventually(what, condition, std::chrono::seconds(90));
}

bool is_healthy(int monitor_port) {
  try {
    return support::http_get(monitor_port, "/healthz").status == 200;
  } catch (const std::exception&) {
    return false;
  }
}

// Returns whether each of the server's Raft groups has a leader, and those it leads are current.
bool are_replicas_current(int monitor_port) {
  net::HttpClient http(
      {.host = "127.0.0.1", .port = monitor_port, .max_response_bytes = 1U << 28U});
  const auto jsz = base::Json::parse(
      http.request({.path = "/jsz?consumers=1", .timeout = std::chrono::seconds(10)}).body);
  if (!jsz) return false;
  const auto is_current = [](const base::Json& asset) {
    const auto& group = asset["cluster"];
    const auto& peers = group["replicas"].items();
    if (peers.empty()) return true;
    if (group["leader"].text().empty()) return false;
    const auto is_leader = [&](const auto& peer) { return peer["name"] == group["leader"]; };
    const auto is_in_sync = [](const auto& peer) {
      return peer["current"].boolean() &&
             base::nanoseconds(peer["active"].integer()) < std::chrono::seconds(3);
    };
    return std::ranges::any_of(peers, is_leader) || std::ranges::all_of(peers, is_in_sync);
  };
  for (const auto& account : (*jsz)["account_details"].items()) {
    for (const auto& stream : account["stream_detail"].items()) {
      if (!is_current(stream) ||
          !std::ranges::all_of(stream["consumer_detail"].items(), is_current))
        return false;
    }
  }
  return true;
}

TestbedOptions config_of(const Trial& trial, const support::Authority& authority) {
  TestbedOptions config;
  config.members.clear();
  for (std::size_t i = 1; i <= trial.nodes; ++i)
    config.members.push_back(fmt::format("n{}", i));
  config.from = support::Release::real(trial.from);
  config.to = support::Release::real(trial.to);
  config.grace = trial.grace;
  config.stable_for = base::format_duration(trial.stable_for);
  config.gate_timeout = "2m";
  config.jetstream = trial.jetstream;
  if (trial.jetstream) config.accepted = {"series-skipped"};
  if (trial.system_account) {
    config.users = trial.accounts.empty() ? two_accounts() : trial.accounts;
    config.plan = "system_auth: { user: sys, password_file: sys.password }\n";
  } else if (trial.secured) {
    config.users = "authorization { user: app, password: app }\n";
  }
  if (trial.secured) {
    config.cluster = authority.tls_block(authority.issue("server", "server"));
    config.users += config.cluster;
    config.plan += fmt::format("auth: {{ user: app, password_file: app.password, ca: {} }}\n",
                               authority.file().string());
  }
  return config;
}

}  // namespace

double TrialResult::max_over_mean() const {
  return std::ranges::max(final_clients) * static_cast<double>(final_clients.size()) /
         std::accumulate(final_clients.begin(), final_clients.end(), 0);
}

TrialCluster::TrialCluster(Trial trial)
    : trial_(std::move(trial)), config_(config_of(trial_, authority_)), cluster_(config_) {
  if (trial_.secured) {
    auth_ = {.user = "app",
             .password = {.file = cluster_.file("app.password", "app\n")},
             .ca = authority_.file()};
  }
  cluster_.file("sys.password", "sesame\n");
  cluster_.file("C.conf", cluster_.config_of("C"));
  cluster_.change_plan("use: always", "use: " + trial_.temp_node);
  if (!trial_.rebalance) cluster_.change_plan("policy: {", "policy: { rebalance: false,");
  for (std::size_t i = 0; i < trial_.leaf_ports.size(); ++i) {
    const auto& node = config_.members.at(i);
    cluster_.file(node + ".conf",
                  fmt::format("{}leafnodes {{ listen: \"127.0.0.1:{}\" }}\n",
                              cluster_.config_of(node),
                              trial_.leaf_ports[i]));
  }
  cluster_.up();
}

plan::Address TrialCluster::address_of(const std::string& node) const {
  return {"127.0.0.1", cluster_.client_port(node)};
}

void TrialCluster::stop(const std::string& node, int signal) const {
  const auto pid = net::listener_on(address_of(node));
  if (!pid) throw std::runtime_error(node + " is not running");
  ::kill(*pid, signal);
  wait_until(node + " exits", [&] { return !base::identify(*pid); });
}

void TrialCluster::kill() const {
  for (const auto& node : config_.members)
    stop(node, SIGKILL);
}

void TrialCluster::start_until_healthy(const std::string& node) const {
  cluster_.manual_start(node, config_.to.binary);
  auto since = std::chrono::steady_clock::now();
  wait_until(node + " is healthy", [&] {
    const auto now = std::chrono::steady_clock::now();
    if (!is_healthy(cluster_.monitor_port(node))) since = now;
    return now - since > trial_.stable_for;
  });
}

void TrialCluster::upgrade_as_documented() const {
  for (const auto& node : config_.members) {
    stop(node, SIGUSR2);
    start_until_healthy(node);
  }
}

std::string TrialCluster::upgrade() const {
  switch (trial_.procedure) {
    case Procedure::kill_and_restart:
      for (const auto& node : config_.members) {
        stop(node, SIGKILL);
        cluster_.manual_start(node, config_.to.binary);
        wait_until(node + " listens",
                   [&] { return net::listener_on(address_of(node)).has_value(); });
      }
      break;
    case Procedure::documented:
      upgrade_as_documented();
      break;
    case Procedure::documented_with_temp_node:
      start_until_healthy("C");
      upgrade_as_documented();
      stop("C", SIGUSR2);
      break;
    case Procedure::recovery_only:
      for (const auto& node : config_.members) {
        stop(node, SIGTERM);
        start_until_healthy(node);
        for (const auto& member : config_.members)
          wait_until("the replicas are current",
                     [&] { return are_replicas_current(cluster_.monitor_port(member)); });
      }
      break;
    case Procedure::natsctl:
      const auto* command = trial_.from == trial_.to ? "restart" : "upgrade";
      std::vector<std::string> arguments = {command, "--yes", cluster_.plan()};
      const auto result = cluster_.natsctl(arguments);
      if (result.exit_code != 0) throw std::runtime_error("natsctl upgrade: " + result.text);
      return result.text;
  }
  return {};
}

// Reads the first event of the journal.
double TrialCluster::forecast() const {
  const auto journal = base::read_or_empty(cluster_.newest_run() / "journal.jsonl");
  const auto started = *base::Json::parse(journal.substr(0, journal.find('\n')));
  double milliseconds = 0;
  for (const auto& [step, takes] : started["data"]["forecast"].fields())
    milliseconds += takes.real();
  return milliseconds / 1000;
}

TrialResult TrialCluster::run() {
  const auto urls = base::split(cluster_.urls(), ',');
  PlainLoad load(trial_.load, urls, auth_);
  base::Clock* const clock = &base::current_clock();
  std::unique_ptr<probe::TrafficProbe> probe;
  if (trial_.probe) {
    probe::ProbeSettings settings;
    for (const auto& node : config_.members)
      settings.servers.push_back(address_of(node));
    settings.servers.push_back(address_of("C"));
    settings.rate = 100;
    auto started = probe::TrafficProbe::start(settings, *clock);
    if (!started) throw std::runtime_error(started.error().what);
    probe = *std::move(started);
  }
  TrialResult result;
  const auto begin = clock->now();
  auto upgraded = std::async(std::launch::async, [this] { upgrade(); });
  while (upgraded.wait_for(kPeakSampleInterval) != std::future_status::ready) {
    for (const auto& [server, clients] : load.clients_by_server())
      result.peak_clients = std::max(result.peak_clients, clients);
  }
  upgraded.get();
  result.seconds = std::chrono::duration<double>(clock->now() - begin).count();
  wait_until("every client is connected", [&] {
    auto clients = load.clients_by_server();
    auto& counts = result.final_clients;
    counts.clear();
    for (const auto& url : urls)
      counts.push_back(clients[url]);
    return std::accumulate(counts.begin(), counts.end(), 0) == load.size();
  });
  result.load = load.finish();
  if (probe) result.probe = probe->finish();
  return result;
}

}  // namespace e2e
