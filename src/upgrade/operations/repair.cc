// SPDX-License-Identifier: Apache-2.0

// `natsctl repair`: rebuilds damaged replicas, and removes peers that are gone.
#include "playbook/repair.h"

#include "base/contains.h"
#include "base/first_few.h"
#include "base/text.h"
#include "checks/jetstream_checks.h"
#include "cluster/damage.h"
#include "cluster/gone_peers.h"
#include "cluster/restart_risks.h"
#include "output/overview.h"
#include "upgrade/operations/operation.h"

#include <algorithm>

namespace upgrade {

namespace {

constexpr std::size_t kMaxNamedStreams = 3;

base::Result<void> remove_peers_from(plan::Plan& plan, const PlanSource& source) {
  std::erase_if(plan.nodes,
                [&](const auto& node) { return base::contains(source.repair.peers, node.name); });
  if (plan.nodes.empty())
    return base::Error(base::ErrorCode::invalid, "--remove-peer: no server would remain");
  if (plan.temp_node && !plan.is_member(plan.temp_node->copy_from))
    plan.temp_node->copy_from = plan.nodes.front().name;
  return {};
}

// A repair compares every stream, whatever was accepted for an upgrade.
void revoke_accepted_damage(Session& session) {
  session.plan.policy.accept.revoke(cluster::kStreamDamaged.id);
}

base::Result<void> add_repair_arguments(playbook::Playbook& playbook, const Session& session) {
  playbook::add_arguments(playbook, session.source.repair);
  return {};
}

// An unfinished repair may have removed them. Other findings explain why no peers are known.
base::Result<void> verify_peers(const Session& session, const Review& review) {
  if (review.predecessor || review.has_error()) return {};
  const auto gone = cluster::peers_outside_of(review.now);
  for (const auto& name : session.source.repair.peers) {
    if (std::ranges::none_of(gone, [&](const auto& peer) { return peer.is_named(name); }))
      return base::Error(base::ErrorCode::invalid, "--remove-peer: JetStream has no peer " + name);
  }
  return {};
}

std::vector<std::string> work_of(const Review& review) {
  std::vector<std::string> parts;
  for (const auto& [kind, done] : {std::pair(&checks::kStreamCopied, "repaired "),
                                   std::pair(&checks::kPeerDataLost, "removed ")}) {
    if (const auto names = review.subjects_of(*kind); !names.empty())
      parts.push_back(done + base::first_few(names, kMaxNamedStreams));
  }
  if (parts.empty() && review.predecessor)
    parts.push_back("finished run " + review.predecessor->run);
  return parts;
}

std::optional<std::string> describe_undamaged(const Review& review) {
  if (!work_of(review).empty()) return std::nullopt;
  const auto unknown = review.subjects_of(cluster::kStreamNotCompared);
  if (unknown.empty()) return "nothing to repair: no replica lacks messages, and no peer is gone";
  return "no damage found, but these streams could not be compared: " +
         base::first_few(unknown, kMaxNamedStreams);
}

std::string screen_of_repair(const Session& session, const Review& review) {
  const auto& backup = review.plan.policy.jetstream.backup;
  const output::RepairOutlook outlook{
      .streams = findings::with_id(review.findings, checks::kStreamCopied.id),
      .peers = playbook::repair_options_of(review.preview.steps).peers,
      .backup = "of the good replica, below " +
                (backup.empty() ? session.settings.state_dir / "runs" : backup).string(),
      .predecessor = review.predecessor,
      .paused_run = review.paused_run};
  return output::overview_of_repair(
      review.plan, review.preview, review.now, outlook, session.settings.terminal());
}

}  // namespace

Operation repair_operation() {
  return {.playbook = playbook::kRepair,
          .other_run = Operation::OtherRun::leaves_paused,
          .departing = [](const PlanSource& source) { return source.repair.peers; },
          .prepare_plan = remove_peers_from,
          .prepare_session = revoke_accepted_damage,
          .prepare_playbook = add_repair_arguments,
          .verify_names = verify_peers,
          .describe_idle = describe_undamaged,
          .screen = screen_of_repair,
          .question = [](const Review& review) { return "Repair " + name_of_cluster(review.plan); },
          .result = [](const Review& review) { return base::join(work_of(review), "; "); }};
}

}  // namespace upgrade
