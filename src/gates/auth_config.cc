// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "cluster/io/system_account.h"
#include "cluster/temp_node_access.h"
#include "config/access.h"
#include "config/read_config.h"
#include "config/temp_node_config.h"
#include "gates/evaluation.h"

// Checks that the temporary node has the same users as the cluster members. If the users differed,
// it would reject clients or grant them the wrong permissions.
namespace gates {

namespace {

std::vector<ConditionResult> same_auth_config(const GateContext& context) {
  ConditionResults results("same-auth-config");
  if (!context.plan.temp_node) {
    results.unknown("", "the plan has no temporary node", "temp_node in the plan");
    return results.take();
  }

  const auto& temp = *context.plan.temp_node;
  const auto* sample = context.now.find(temp.node.name);
  if (sample && cluster::is_access_only(*sample)) {
    results.met(temp.node.name, "accepts no clients");
    return results.take();
  }

  auto started_node = temp.node;
  started_node.config = temp.config_file();
  const auto temp_config = config::read_server_config(started_node);
  const auto temp_sample = fresh_sample(context, temp.node.name);
  const auto expected = "the same users as " + temp.node.name;

  const auto members = context.plan.nodes_of_cluster(context.plan.cluster_of(temp.node.name));
  auto configs = config::read_server_configs(members);
  const auto credentials = sample && cluster::gives_access(*sample)
                               ? cluster::read_access_credentials(temp)
                               : net::GeneratedCredentials();
  for (auto& [name, config] : configs) {
    if (config && credentials && !credentials->password.empty())
      config::add_natsctl_users(*config, credentials->password);
  }

  for (const auto* node : members) {
    const auto& member = *node;
    const auto now = fresh_sample(context, member.name);
    const auto& own = configs.at(member.name);
    if (!temp_config || !own) {
      results.unknown(
          member.name, temp_config ? own.error().what : temp_config.error().what, expected);
    } else if (!now || !temp_sample) {
      results.unknown(
          member.name, now ? temp.node.name + ": " + temp_sample.missing : now.missing, expected);
    } else if (now.sample->varz->auth_required != temp_sample.sample->varz->auth_required &&
               (now.sample->varz->auth_required || !temp_config->has_no_auth_user())) {
      const bool needs_auth = now.sample->varz->auth_required;
      results.not_met(member.name,
                      std::string("authentication is ") + (needs_auth ? "" : "not ") +
                          "required, but " + (needs_auth ? "not " : "") + "on " + temp.node.name,
                      expected);
    } else {
      const auto differences = config::access_differences(*own, *temp_config);
      results.add(member.name,
                  differences.empty(),
                  differences.empty()
                      ? "same users"
                      : "on " + temp.node.name + ": " + base::join(differences, "; "),
                  expected);
    }
  }
  return results.take();
}

}  // namespace

std::vector<Condition> auth_config_conditions() {
  return {
      {"same-auth-config",
       "the temporary node has the same users, permissions and accounts as every cluster member",
       same_auth_config}};
}

}  // namespace gates
