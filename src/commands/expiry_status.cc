// SPDX-License-Identifier: Apache-2.0
#include "commands/expiry_status.h"

#include "checks/expiry.h"
#include "config/read_config.h"

namespace commands {

findings::Findings fetch_expiry_findings(const Session& session,
                                         const cluster::Snapshot& now,
                                         const cluster::Inspections& inspections) {
  std::vector<checks::CredentialSource> servers;
  std::vector<const plan::Node*> with_config;
  checks::Restarts restarts;
  for (const auto& node : session.plan.nodes) {
    const auto* sample = now.find(node.name);
    if (sample == nullptr || !sample->varz) continue;
    restarts[node.name] = sample->varz->version;
    if (!checks::shows_credentials(*sample->varz)) continue;
    servers.push_back({&node, &*sample->varz, nullptr, session.executors.at(node.name).get()});
    if (!node.config.empty()) with_config.push_back(&node);
  }
  const auto configs = config::read_server_configs(with_config);
  for (auto& server : servers) {
    if (const auto at = configs.find(server.node->name); at != configs.end() && at->second)
      server.config = &*at->second;
  }

  auto [credentials, found] =
      checks::fetch_credentials(servers, *session.poller, checks::Accounts::all);
  std::erase_if(credentials, [&](const checks::Credential& one) {
    return one.is_loaded && one.use == checks::Credential::Use::clients &&
           one.not_after <= now.nodes.at(one.node).varz->now &&
           cluster::diagnose(now, one.node, inspections).health ==
               cluster::Health::certificate_expired;
  });
  findings::append(found, checks::report_expiry(std::move(credentials), now, restarts));
  return found;
}

}  // namespace commands
