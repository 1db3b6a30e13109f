// SPDX-License-Identifier: Apache-2.0
#include "checks/preflight.h"
#include "cluster/system_account.h"
#include "net/nats_connection.h"
#include "platform/for_each_node_parallel.h"
#include "probe/traffic_probe.h"

#include <algorithm>
#include <map>
#include <mutex>

#include <fmt/core.h>

namespace checks {

namespace {

struct Login {
  std::string key;  // of the plan
  plan::Auth auth;
  bool is_needed = true;  // the upgrade fails without it
};

std::vector<Login> logins_of(const plan::Plan& plan) {
  std::vector<Login> logins;
  const bool has_own = plan.probe && !plan.probe->auth.empty();
  if (!plan.auth.empty() || (plan.probe && !has_own))
    logins.push_back({"auth", plan.auth, plan.probe && !has_own});
  if (has_own) {
    for (const auto& settings : probe::probe_settings(plan)) {
      logins.push_back({"probe.auth", settings.auth});
      break;  // the same for every cluster
    }
  }
  if (plan.system_auth) {
    const bool needed = std::any_of(
        plan.nodes.begin(), plan.nodes.end(), [](const plan::Node& node) { return !node.monitor; });
    logins.push_back({"system_auth", cluster::system_settings(plan)->auth, needed});
  }
  return logins;
}

}  // namespace

std::vector<Finding> check_logins(const plan::Plan& plan, const cluster::Snapshot& now) {
  const auto logins = logins_of(plan);
  std::vector<const plan::Node*> nodes;
  for (const auto& node : plan.nodes) {
    // Other checks report a server that does not answer.
    const auto* sample = now.find(node.name);
    if (sample != nullptr && sample->varz) nodes.push_back(&node);
  }
  std::mutex mutex;
  std::map<std::pair<std::string, std::size_t>, base::Error> failures;  // by node and login
  platform::for_each_node_parallel(nodes, [&](const plan::Node& node) {
    for (std::size_t i = 0; i < logins.size(); ++i) {
      net::ConnectSettings settings;
      settings.servers = {net::client_url(node.client)};
      settings.name = "natsctl check";
      settings.auth = logins[i].auth;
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
  std::vector<Finding> findings;
  for (std::size_t i = 0; i < logins.size(); ++i) {
    const auto first = findings.size();
    for (const auto* node : nodes) {
      const auto failure = failures.find({node->name, i});
      if (failure == failures.end()) continue;
      const auto& error = failure->second;
      const auto what =
          fmt::format("natsctl cannot log in with the plan's `{}`: {}", logins[i].key, error.what);
      const auto same = std::find_if(findings.begin() + static_cast<std::ptrdiff_t>(first),
                                     findings.end(),
                                     [&](const Finding& finding) { return finding.what == what; });
      if (same != findings.end()) {
        same->node += ", " + node->name;
        continue;
      }
      const bool is_error = logins[i].is_needed || error.code == base::ErrorCode::refused;
      findings.push_back({node->name, what, {}, is_error ? Severity::error : Severity::warning});
    }
  }
  return findings;
}

}  // namespace checks
