// SPDX-License-Identifier: Apache-2.0

// `natsctl repair`: rebuilds damaged replicas, and removes peers that are gone.
#include "playbook/repair.h"

#include "base/first_few.h"
#include "base/text.h"
#include "base/wait.h"
#include "base/without_repeats.h"
#include "checks/check_rescue.h"
#include "checks/jetstream_checks.h"
#include "cluster/damage.h"
#include "cluster/lost_quorum.h"
#include "cluster/restart_risks.h"
#include "commands/operations/operation.h"
#include "net/dialer.h"
#include "net/port_check.h"
#include "output/console.h"
#include "output/overview.h"

#include <algorithm>

namespace commands {

namespace {

constexpr std::size_t kMaxNamedStreams = 3;

std::vector<std::string> describe_repairs(const Review& review) {
  std::vector<std::string> parts;
  for (const auto& [kind, done] : {std::pair(&checks::kStreamCopied, "repaired "),
                                   std::pair(&checks::kOnlyReplicaOnPeer, "removed ")}) {
    if (const auto names = review.subjects_of(*kind); !names.empty())
      parts.push_back(done + base::first_few(names, kMaxNamedStreams));
  }
  if (parts.empty() && review.predecessor)
    parts.push_back("finished run " + review.predecessor->run);
  return parts;
}

// Without a meta leader, a peer that is only cut off looks like one that is gone. natsctl may still
// reach it through its host.
base::Result<void> check_stopped(const std::vector<plan::Node>& peers) {
  for (const auto& node : peers) {
    const auto info = net::fetch_server_info(net::client_address(node), std::chrono::seconds(2));
    if (info && info->server_name == node.name)
      return base::Error(
          base::ErrorCode::invalid,
          "--remove-peer: " + node.name + " is running; restore its routes, or stop it");
  }
  return {};
}

class Repair final : public Operation {
 public:
  OtherRun other_run() const override { return OtherRun::leaves_paused; }

  // A meta leader that has lost its majority steps down within 20 s. Until then it seems able to remove
  // peers. Source: nats-server server/raft.go, lostQuorumInterval and lostQuorumCheck.
  void wait_before_review(const Session& session) const override {
    const auto& peers = session.source.repair.peers;
    const auto needs_peers = [&](const auto& node) {
      const auto* meta = cluster::led_meta_group(node.second);
      return meta != nullptr &&
             2 * std::ranges::count_if(meta->replicas,
                                       [&](const auto& peer) {
                                         return std::ranges::any_of(peers, [&](const auto& name) {
                                           return cluster::is_peer(peer, name);
                                         });
                                       }) >=
                 meta->cluster_size;
    };
    if (peers.empty()) return;
    const base::ProgressScope progress(base::without_repeats(output::print_error));
    // If the peers are running, the checks say so.
    static_cast<void>(base::wait_until(
        {"waiting for the meta leader to notice that it has no quorum", std::chrono::seconds(30)},
        [&] { return std::ranges::none_of(session.poller->fetch().nodes, needs_peers); }));
  }

  std::vector<std::string> departing(const PlanSource& source) const override {
    return source.repair.peers;
  }

  base::Result<void> prepare_plan(plan::Plan& plan, const PlanSource& source) const override {
    for (const auto& peer : source.repair.peers)
      std::erase_if(plan.nodes,
                    [&](const auto& node) { return cluster::is_same_peer(peer, node.name); });
    if (plan.nodes.empty())
      return base::Error(base::ErrorCode::invalid,
                         "--remove-peer: cannot remove every server in the cluster");
    if (plan.temp_node && !plan.is_member(plan.temp_node->copy_from))
      plan.temp_node->copy_from = plan.nodes.front().name;
    return {};
  }

  // A repair compares every stream, whatever was accepted for an upgrade.
  void prepare_session(Session& session) const override {
    session.plan.policy.accept.revoke(cluster::kStreamDamaged.id);
  }

  base::Result<void> prepare_playbook(playbook::Playbook& playbook,
                                      const Session& session) const override {
    playbook::add_arguments(playbook, session.source.repair);
    return {};
  }

  // Checks the --remove-peer names. Skipped if an unfinished repair may already have removed the
  // peers, or if error findings explain why no peers are known.
  base::Result<void> verify_names(const Session& session, const Review& review) const override {
    if (review.predecessor || review.has_error()) return {};
    const auto gone = cluster::find_absent_peers(review.now);
    for (const auto& name : session.source.repair.peers) {
      if (std::ranges::none_of(gone, [&](const auto& peer) { return peer.is_named(name); }))
        return base::Error(base::ErrorCode::invalid,
                           "--remove-peer: JetStream has no peer " + name);
    }
    return review.subjects_of(checks::kMetaRescue).empty() ? base::Result<void>()
                                                           : check_stopped(session.departed);
  }

  std::optional<std::string> describe_idle(const Session&, const Review& review) const override {
    if (!describe_repairs(review).empty()) return std::nullopt;
    const auto unknown = review.subjects_of(cluster::kStreamNotCompared);
    if (unknown.empty())
      return "nothing to repair: no replica is missing messages, and no peer needs removal";
    return "no damage found, but these streams could not be compared: " +
           base::first_few(unknown, kMaxNamedStreams);
  }

  std::string overview(const Session& session, const Review& review) const override {
    const auto& backup = review.plan.policy.jetstream.backup;
    const output::RepairDetails details{
        .streams = findings::with_id(review.findings, checks::kStreamCopied.id),
        .peers = playbook::repair_options_of(review.preview.steps).peers,
        .backup = "of the good replica, in " +
                  (backup.empty() ? session.settings.state_dir / "runs" : backup).string(),
        .predecessor = review.predecessor,
        .paused_run = review.paused_run};
    const bool rescues = !review.subjects_of(checks::kMetaRescue).empty();
    return output::overview_of_repair(
               review.plan, review.preview, review.now, details, session.settings.terminal()) +
           output::overview_row(
               "rescue",
               rescues ? "the meta quorum is lowered until the peers are removed" : "",
               session.settings.terminal());
  }

  std::string question(const Review& review) const override {
    return "Repair " + name_of_cluster(review.plan);
  }

  std::string result(const Review& review) const override {
    return base::join(describe_repairs(review), "; ");
  }
};

}  // namespace

const Operation& repair_operation() {
  static const Repair operation;
  return operation;
}

}  // namespace commands
