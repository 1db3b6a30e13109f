// SPDX-License-Identifier: Apache-2.0
#include "checks/auth_failures.h"
#include "checks/cluster_checks.h"
#include "cluster/client_library.h"
#include "cluster/io/system_account.h"
#include "net/dialer.h"
#include "net/nats_connection.h"
#include "net/port_check.h"
#include "plan/tls_settings.h"
#include "platform/for_each_node_parallel.h"
#include "probe/traffic_probe.h"

#include <algorithm>
#include <map>
#include <mutex>

#include <fmt/core.h>

namespace checks {

namespace {

const findings::Kind kCannotConnect(
    {.id = "cannot-connect",
     .severity = findings::Severity::error,
     .why = "The run cannot proceed unless natsctl can connect with these credentials.",
     .explanation = "natsctl connects to each server's client port with `auth` to move JetStream "
                    "leaders, with `probe.auth` to send synthetic traffic, and with `system_auth` "
                    "to monitor servers and move clients. Rejected credentials are an error even "
                    "if the run does not need them, because they indicate a mistake in the plan."});

const findings::Kind kOptionalConnectionFailed(
    {.id = "optional-connection-failed",
     .severity = findings::Severity::note,
     .why = "The run will skip the optional steps that need these credentials.",
     .explanation = "natsctl could not connect with credentials that are optional for this run. "
                    "Without `auth`, it does not move JetStream leaders. Without `system_auth`, it "
                    "relies on lame duck mode to drain clients."});

bool needs_system_account(const plan::Plan& plan) {
  return std::ranges::any_of(plan.nodes, [](const plan::Node& node) { return !node.monitor; });
}

struct PlanCredentials {
  std::string key;  // the plan key that defines them
  plan::Auth auth;
  bool is_needed = true;  // the upgrade fails without it
};

std::vector<PlanCredentials> credentials_of(const plan::Plan& plan) {
  std::vector<PlanCredentials> all;
  const bool has_own = plan.probe && !plan.probe->auth.empty();
  // A CA alone does not count as credentials. It may be meant for the monitoring ports.
  const bool has_plan_credentials = plan.auth != plan::Auth{.ca = plan.auth.ca,
                                                            .tls_name = plan.auth.tls_name,
                                                            .tls_required = plan.auth.tls_required};
  if (has_plan_credentials || (plan.probe && !has_own))
    all.push_back({"auth", plan::with_tls_of(plan.auth, plan), plan.probe && !has_own});
  if (has_own) {
    for (const auto& settings : probe::probe_settings(plan)) {
      all.push_back({"probe.auth", settings.auth});
      break;  // the same for every cluster
    }
  }
  if (plan.system_auth)
    all.push_back(
        {"system_auth", cluster::system_settings(plan)->auth, needs_system_account(plan)});
  return all;
}

// Without credentials in the plan, no login shows a server that lacks TLS. The temporary node would
// copy its settings, and get natsctl's generated password in clear text.
findings::Findings find_servers_without_tls(const Input& input) {
  findings::Findings found;
  if (!plan::with_tls_of({}, input.plan).tls_required) return found;
  for (const auto& node : input.plan.nodes) {
    const auto* sample = input.now.find(node.name);
    if (sample != nullptr && sample->varz && !sample->varz->tls_required &&
        net::offers_no_tls(net::client_address(node)))
      found.push_back(kCannotConnect.at(node.name, fmt::format("{}.", net::kTlsNotEnabled)));
  }
  return found;
}

}  // namespace

findings::Findings find_auth_failures(const plan::Plan& plan, const cluster::Snapshot& now) {
  const auto all = credentials_of(plan);
  std::vector<const plan::Node*> nodes;
  for (const auto& node : plan.nodes) {
    // Other checks report a server that does not answer.
    const auto* sample = now.find(node.name);
    if (sample != nullptr && sample->varz) nodes.push_back(&node);
  }

  std::mutex mutex;
  std::map<std::pair<std::string, std::size_t>, base::Error> failures;  // by node and index
  platform::for_each_node_parallel(nodes, [&](const plan::Node& node) {
    for (std::size_t i = 0; i < all.size(); ++i) {
      net::ConnectSettings settings;
      settings.servers = {net::client_url(node)};
      settings.name = cluster::kRequestClientName;
      settings.auth = all[i].auth;
      settings.reconnect = net::ConnectSettings::Reconnect::none;
      const auto connection = net::NatsConnection::open(settings);
      if (connection) continue;
      auto error = connection.error();
      // The finding names the node instead of its URL.
      if (const auto url = settings.servers.front() + ": "; error.what.starts_with(url))
        error.what.erase(0, url.size());
      const std::lock_guard lock(mutex);
      failures.emplace(std::pair(node.name, i), std::move(error));
    }
  });

  findings::Findings found;
  for (const auto& [key, error] : failures) {
    const auto& credentials = all[key.second];
    const bool is_error = credentials.is_needed || error.code == base::ErrorCode::refused;
    found.push_back((is_error ? kCannotConnect : kOptionalConnectionFailed)
                        .at(key.first,
                            fmt::format("natsctl cannot connect with the plan's `{}`: {}.",
                                        credentials.key,
                                        error.what)));
  }
  return found;
}

findings::Findings check_credentials(const Input& input) {
  auto found = find_servers_without_tls(input);
  if (found.empty()) found = find_auth_failures(input.plan, input.now);
  auto* system = input.poller->system();
  if (!found.empty() || !system) return found;
  const auto access = system->verify();
  if (access) return {};
  const auto& kind = needs_system_account(input.plan) ? kCannotConnect : kOptionalConnectionFailed;
  return {kind.at("", "The system account check failed: " + access.error().what + ".")};
}

}  // namespace checks
