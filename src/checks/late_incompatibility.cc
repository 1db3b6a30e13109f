// SPDX-License-Identifier: Apache-2.0
#include "checks/late_incompatibility.h"

#include "checks/version_facts.h"
#include "cluster/raft_groups.h"
#include "playbook/playbook.h"
#include "rules/catalog.h"
#include "rules/evaluate_rules.h"

#include <algorithm>

namespace checks {

namespace {

const findings::Kind kLateIncompatibility(
    {.id = "late-incompatibility",
     .severity = findings::Severity::note,
     .why = "A version incompatibility arose during the run, so replicas may hold different data "
            "even though their message counts match.",
     .explanation = "While the cluster was running mixed versions, applications started using a "
                    "stream in a way that those versions may handle differently. This finding "
                    "shows the ID of the incompatibility. To compare every message across "
                    "replicas, set policy.jetstream.verify_content and run again."});

bool has_grown(const cluster::RaftGroupView& stream, const cluster::NodeBaseline& before) {
  std::uint64_t last_seq = 0;
  if (before.jetstream && before.jetstream->streams.contains(stream.stream_key()))
    last_seq = before.jetstream->streams.at(stream.stream_key()).last_seq;
  return std::ranges::any_of(stream.replicas, [&](const auto& replica) {
    return replica.stream->state.last_seq > last_seq;
  });
}

}  // namespace

findings::Findings find_late_incompatibilities(const plan::Plan& plan,
                                               const playbook::Steps& steps,
                                               const cluster::Snapshot& now,
                                               const cluster::Baseline& before) {
  if (cluster::raft_groups(now).empty()) return {};
  auto facts = version_facts(plan, now, config::read_server_configs(plan));
  if (!facts.assets) return {};  // verification reports the missing data

  const auto baseline = before.find(cluster::kWholeCluster);
  const bool compares = playbook::has_effect(steps, playbook::Effect::reads_replicas);
  for (const auto& [key, group] : cluster::raft_groups(now)) {
    const auto asset = std::ranges::find(*facts.assets, group.path(), &rules::AssetFacts::name);
    if (!group.consumer.empty() || asset == facts.assets->end()) continue;
    if (compares &&
        plan::matches_asset(plan.policy.jetstream.verify_content, group.account, group.stream)) {
      facts.assets->erase(asset);
    } else if (baseline != before.end() && has_grown(group, baseline->second)) {
      asset->settings.set("publishers", true);  // even if they have since disconnected
    }
  }

  for (auto& server : facts.servers) {
    if (const auto at = before.find(server.name); at != before.end())
      server.version = at->second.version;
  }

  const auto mixed_mesh = rules::catalog().only(rules::Kind::mixed_mesh);
  const auto found = rules::evaluate_rules(mixed_mesh, facts);
  facts.assets->clear();
  const auto without_streams = rules::evaluate_rules(mixed_mesh, facts);
  findings::Findings notes;
  for (const auto& finding : findings::blocking(found, plan.policy.accept)) {
    if (findings::with_id(without_streams, finding.id).empty())
      notes.push_back(kLateIncompatibility.at(finding.id, finding.what));
  }
  return notes;
}

}  // namespace checks
