// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/snapshot_checks.h"

#include "actions/check_streams.h"
#include "monitor/snapshot_summary.h"
#include "playbook/preview.h"

#include <fmt/format.h>

namespace rehearsal {

using actions::Finding;

std::vector<Finding> check_snapshot(const plan::Plan& plan,
                                    const ClusterSnapshot& snapshot,
                                    const playbook::Playbook& playbook) {
  std::vector<Finding> findings;
  for (const auto& node : plan.nodes) {
    if (!snapshot.find(node.name))
      findings.push_back({node.name, "not in the snapshot", "take it again with this plan"});
  }
  if (!findings.empty()) return findings;
  const auto now = monitoring_of(snapshot);
  const auto release = playbook.release;
  const auto preview = playbook::make_preview(plan, playbook, monitor::observe(plan, now));
  const auto streams = actions::check_streams(plan, preview.steps, now, nullptr);
  gates::ServerConfigs configs;
  for (const auto& node : snapshot.nodes)
    configs.emplace(node.name, node.config);
  actions::Executors none;
  for (const auto& more : {actions::check_cluster(plan, now, release),
                           actions::check_release_change(release, plan, now),
                           streams.findings,
                           actions::check_jetstream(streams.plan, now, release),
                           actions::check_users(plan, configs),
                           actions::check_configs(plan, configs),
                           actions::check_versions(plan, now, none, configs)})
    findings.insert(findings.end(), more.begin(), more.end());
  for (const auto& node : plan.nodes) {
    const auto* recorded = snapshot.find(node.name);
    if (recorded->os.empty()) continue;
    if (auto finding = actions::check_free_space(plan, node, recorded->free_bytes))
      findings.push_back(*std::move(finding));
  }
  findings.push_back(
      {.node = {},
       .what = fmt::format("snapshot taken at {}; not checked without access to the cluster: "
                           "processes, current disk space, services, free ports, pending "
                           "config changes, unlisted servers, clients, logins",
                           base::format_time(snapshot.taken)),
       .hint = "run natsctl check before the upgrade",
       .severity = actions::Severity::note});
  return findings;
}

}  // namespace rehearsal
