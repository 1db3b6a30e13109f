// SPDX-License-Identifier: Apache-2.0
#include "actions/jetstream/meta_leader.h"

#include "actions/common/query_servers.h"
#include "cluster/leader_moves.h"

#include <fmt/core.h>

namespace actions {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr int kMaxMetaStepDowns = 3;
constexpr base::nanoseconds kLeaderPollInterval = std::chrono::milliseconds(250);
constexpr base::nanoseconds kMetaElectionTimeout =
    std::chrono::seconds(5);  // elections start within 4 to 9 s

// Waits until another member is the leader, or until the request should be repeated. Returns
// whether another member is the leader.
Result<bool> wait_for_new_leader(const Context& context, const std::string& node) {
  const auto has_new_leader = [&] {
    const auto leader = fetch_meta_leader(context);
    if (!leader || leader->empty() || *leader == node) return false;
    context.add_note(
        fmt::format("transferred JetStream meta leadership from {} to {}", node, *leader));
    return true;
  };
  return context.wait_until(
      {node + ": waiting for a new meta leader", kMetaElectionTimeout, kLeaderPollInterval},
      has_new_leader);
}

bool was_leader_in_last_sample(const Context& context, const std::string& node) {
  const auto snapshot = context.poller.cached();
  const auto* sample = snapshot.find(node);
  return sample && cluster::led_meta_group(*sample);
}

}  // namespace

std::string meta_leader_of(const std::vector<cluster::ServerResponse>& responses) {
  std::string leader;
  for (const auto& response : responses) {
    const auto reported = response.data["meta_cluster"]["leader"].text();
    if (reported.empty() || reported != response.server.name) continue;
    if (!leader.empty()) return {};
    leader = reported;
  }
  return leader;
}

Result<std::string> fetch_meta_leader(const Context& context) {
  auto* system = TRY(context.system());
  const auto snapshot = context.poller.cached();
  std::vector<cluster::ServerResponse> responses;
  Error no_response(ErrorCode::not_found, "no server is responding");
  auto members = responsive_servers(snapshot);
  // A server that is being replaced is no longer a member, but may still be the leader.
  const auto& temp = context.plan.temp_node;
  std::erase_if(members, [&](const auto& name) {
    return !context.plan.is_member(name) &&
           (!context.executors.contains(name) || (temp && temp->node.name == name));
  });

  auto answers = query_servers(members, [&](const auto& name) {
    return system->request_server(snapshot.find(name)->varz->server_id, "JSZ", {});
  });
  for (std::size_t i = 0; i < members.size(); ++i) {
    const auto& varz = *snapshot.find(members[i])->varz;
    auto& response = answers[i];
    if (!response) {
      no_response = std::move(response).error();
      continue;
    }
    responses.push_back({{varz.server_id, varz.server_name, varz.cluster.name, varz.version},
                         *std::move(response)});
  }
  if (responses.empty()) return no_response;
  return meta_leader_of(responses);
}

Result<void> transfer_meta_leadership(const Context& context, const plan::Node& node) {
  const auto leader = fetch_meta_leader(context);
  if (!leader) {
    if (was_leader_in_last_sample(context, node.name)) {
      context.add_note(
          fmt::format("lame duck mode will transfer the JetStream meta leadership from {} ({})",
                      node.name,
                      leader.error().what));
    }
    return {};
  }
  if (*leader != node.name) return {};

  for (int attempt = 1;; ++attempt) {
    base::report_progress(node.name +
                          " is the JetStream meta leader; requested a leadership transfer");
    // Retry on errors, because the group may have been briefly without a leader.
    const auto requested = context.run.disruptions().step_down_meta_leader(context, node.name);
    if (TRY(wait_for_new_leader(context, node.name))) return {};
    if (attempt < kMaxMetaStepDowns) continue;
    return Error(ErrorCode::timeout,
                 fmt::format("{} is still the JetStream meta leader after {} step-down requests{}",
                             node.name,
                             attempt,
                             requested ? "" : ": " + requested.error().what));
  }
}

Result<void> move_meta_leader_to(const Context& context, const std::set<std::string>& nodes) {
  constexpr int kMaxElections = 8;
  if (nodes.empty()) return {};
  const auto& goal = *nodes.begin();
  for (int election = 0; election < kMaxElections; ++election) {
    const auto leader = TRY(fetch_meta_leader(context));
    if (nodes.contains(leader)) return {};
    const auto now = context.poller.cached();
    if (const auto* sample = now.find(leader); sample && sample->varz)
      static_cast<void>(context.run.disruptions().step_down_meta_leader(
          context, leader, cluster::supports_placement(now, leader) ? goal : "", goal));
    TRY(wait_for_new_leader(context, leader));
  }
  return Error(ErrorCode::timeout, "none of the requested servers was elected meta leader");
}

}  // namespace actions
