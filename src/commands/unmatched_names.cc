// SPDX-License-Identifier: Apache-2.0
#include "commands/unmatched_names.h"

#include "base/text.h"
#include "cluster/io/unlisted_servers.h"
#include "cluster/raft_groups.h"

#include <algorithm>

#include <fmt/format.h>

namespace commands {

namespace {

using Lines = std::vector<std::string>;

bool is_temp_node(const plan::Plan& plan, const std::string& name) {
  return plan.temp_node && plan.temp_node->node.name == name;
}

// A server that is down may have the only copy of a stream.
bool knows_all_streams(const plan::Plan& plan, const cluster::Snapshot& now) {
  return std::ranges::all_of(now.nodes, [&](const auto& node) {
    const auto& sample = node.second;
    return is_temp_node(plan, node.first) ||
           (sample.varz && (sample.jetstream || !cluster::has_jetstream(sample)));
  });
}

void check_stream_patterns(const Session& session,
                           const cluster::Snapshot& now,
                           const std::string& key,
                           const std::vector<std::string>& patterns,
                           Lines& errors) {
  const auto origin = session.origins.find(key);
  if (origin == session.origins.end() || !knows_all_streams(session.plan, now)) return;
  const auto groups = cluster::shared_raft_groups(now);
  Lines unmatched;
  for (const auto& pattern : patterns) {
    const bool has_match = std::ranges::any_of(*groups, [&](const auto& entry) {
      const auto& group = entry.second;
      return plan::matches_asset({pattern}, group.account, group.stream, group.consumer);
    });
    if (!has_match && pattern != "*") unmatched.push_back(pattern);
  }
  if (unmatched.empty()) return;
  errors.push_back(
      fmt::format("{}: no stream matches {}; use STREAM, ACCOUNT/STREAM, ACCOUNT/*, all or none",
                  origin->second,
                  base::join(unmatched, ", ")));
}

// Returns the servers that the cluster has, or nothing if one may be absent or has an unknown name.
Lines names_of_all_servers(const Session& session, const cluster::Snapshot& now) {
  if (session.has_absent_server) return {};
  Lines names;
  for (const auto& [name, sample] : now.nodes) {
    if (is_temp_node(session.plan, name)) continue;
    if (!sample.varz) return {};
    names.push_back(name);
  }
  for (const auto& server : cluster::find_unlisted_servers(now, session.poller->system())) {
    if (server.name.empty()) return {};
    names.push_back(server.name);
    if (session.plan.excludes(server.id)) names.push_back(server.id);
  }
  // A server that is down is still a JetStream peer, and the others have a route to it.
  const bool expects_more = std::ranges::any_of(now.nodes, [&](const auto& node) {
    const auto& jetstream = node.second.jetstream;
    return (node.second.varz && node.second.varz->cluster.urls.size() > names.size()) ||
           (jetstream && jetstream->jsz.meta_cluster &&
            std::cmp_greater(jetstream->jsz.meta_cluster->cluster_size, names.size()));
  });
  return expects_more ? Lines() : names;
}

void check_exclusions(const Session& session, const cluster::Snapshot& now, Lines& errors) {
  const auto origin = session.origins.find(kExclusionsKey);
  if (origin == session.origins.end()) return;
  const auto& plan = session.plan;
  const auto servers = names_of_all_servers(session, now);
  for (const auto& name : plan.excluded_servers) {
    if (name.ends_with("/*")) {
      const auto cluster = name.substr(0, name.size() - 2);
      if (!std::ranges::contains(plan.clusters(), cluster)) continue;
      errors.push_back(fmt::format(
          "{}: {} has no effect, because the plan has nodes of that cluster; exclude them by name",
          origin->second,
          name));
    } else if (!servers.empty() && !std::ranges::contains(servers, name) &&
               plan.find(name) == nullptr) {
      errors.push_back(
          fmt::format("{}: no server is named {}; the servers are {}. Correct or remove the entry.",
                      origin->second,
                      name,
                      base::join(servers, ", ")));
    }
  }
}

}  // namespace

base::Result<void> verify_names_match(const Session& session, const cluster::Snapshot& now) {
  const auto& policy = session.plan.policy.jetstream;
  Lines errors;
  check_stream_patterns(session, now, kKeepOnlineKey, policy.keep_online.value_or(Lines()), errors);
  check_stream_patterns(session, now, kVerifyContentKey, policy.verify_content, errors);
  check_exclusions(session, now, errors);
  if (errors.empty()) return {};
  return base::Error(base::ErrorCode::invalid, base::join(errors, "\n"));
}

}  // namespace commands
