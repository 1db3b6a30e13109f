// SPDX-License-Identifier: Apache-2.0
#include "actions/common/route_rejection.h"

#include "actions/common/server.h"
#include "base/redact.h"
#include "config/read_config.h"
#include "nats/route_log.h"
#include "plan/temp_node.h"
#include "platform/last_output.h"
#include "platform/platform.h"

#include <fmt/core.h>

namespace actions {

const findings::Kind kTempNodeCannotJoin(
    {.id = "temp-node-cannot-join",
     .severity = findings::Severity::risk,
     .why = "A restarted server would probably fail to join the cluster too.",
     .explanation =
         "The temporary node uses a copy of a member's on-disk config, with its route certificate "
         "and credentials. Its routes failed over TLS or authentication, or that config was edited "
         "and the node did not join. Servers check certificates and credentials only when a route "
         "connects, so the cluster looks healthy until a server restarts. A common cause is a "
         "renewed certificate without the clientAuth extended key usage.\n\nAccept this risk only "
         "if the cause is specific to the temporary node, such as a firewall that blocks its "
         "ports. natsctl then continues without it."});

namespace {

constexpr int kRouteLogLines = 100;

// A server that natsctl has not started logs to its `log_file`, or to wherever stderr was redirected.
std::string read_member_log(platform::Executor& executor,
                            const plan::Node& node,
                            const config::ServerConfig& config) {
  auto log = executor.last_output(kRouteLogLines);
  const auto facts = executor.facts();
  if (platform::traits_of(node.executor).uses_images || !facts || !facts->running) return log;
  const auto file = config.log_file().empty() ? fmt::format("/proc/{}/fd/2", facts->running->id.pid)
                                              : config.log_file();
  const auto tail = executor.run({.argv = {"/bin/sh",
                                           "-c",
                                           R"([ -f "$0" ] && tail -n "$1" -- "$0")",
                                           file,
                                           std::to_string(kRouteLogLines)},
                                  .as_server = true});
  return tail && tail->ok() ? log + "\n" + base::redacted_output(tail->output) : log;
}

// Returns the log evidence that the temporary node's routes were rejected, or an empty string.
// Members also log unrelated route failures, so their logs are read only if the temporary node's
// own log shows that peers closed its routes.
base::Result<std::string> explain_missing_routes(Context& context,
                                                 const std::vector<const plan::Node*>& members) {
  constexpr int kMinClosedRoutes = 3;
  const auto& temp = context.step.node;
  const auto log =
      platform::lines_of_process(TRY(executor_of(context, temp))->last_output(kRouteLogLines), 0);
  if (const auto reason = nats::find_route_rejection(log); !reason.empty())
    return fmt::format(R"({} logs "{}")", temp, reason);

  std::string explanation;
  if (nats::count_routes_closed_by_peer(log) < kMinClosedRoutes) return explanation;
  for (const auto* member : members) {
    const auto config = config::read_server_config(*member);
    if (!config || !config->tls(config::Listener::cluster)) continue;
    const auto member_log =
        read_member_log(*TRY(executor_of(context, member->name)), *member, *config);
    if (const auto reason = nats::find_route_rejection(member_log); !reason.empty())
      return fmt::format(R"({} logs "{}")", member->name, reason);
    explanation = "the members close each route right after the TLS handshake, and log the reason";
  }
  return explanation;
}

}  // namespace

base::Result<void> check_temp_node_not_rejected(Context& context) {
  const auto& plan = context.plan;
  const auto& temp = context.step.node;
  const auto members = plan.nodes_of_cluster(plan.cluster_of(temp));
  const auto now = context.poller.fetch(cluster::Freshness::health(temp));
  if (const auto* sample = now.find(temp);
      sample && sample->routez && sample->routez->peers.size() >= members.size())
    return {};
  const auto reason = TRY(explain_missing_routes(context, members));
  if (reason.empty()) return {};

  const auto finding =
      kTempNodeCannotJoin.at({},
                             "The temporary node's routes were rejected: " + reason + ".",
                             "A restarted server would be rejected too, so fix the route "
                             "certificates or credentials first.");
  const bool is_optional = plan.temp_node->use == plan::TempNode::Use::automatic &&
                           !plan::is_watched_through_temp_node(plan);
  if (is_optional) TRY(findings::refusal({finding}, plan.policy.accept));
  return base::Error(base::ErrorCode::refused, finding.what);
}

}  // namespace actions
