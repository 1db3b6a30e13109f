// SPDX-License-Identifier: Apache-2.0

// `natsctl replace`: moves the streams and clients of a server away, and removes it.
#include "base/text.h"
#include "base/wait.h"
#include "checks/jetstream_checks.h"
#include "cluster/offline_peers.h"
#include "commands/operations/operation.h"
#include "config/temp_node_addresses.h"
#include "gates/conditions.h"
#include "output/console.h"
#include "output/overview.h"
#include "plan/temp_node.h"
#include "platform/platform.h"
#include "playbook/replacement.h"

#include <algorithm>

#include <fmt/format.h>

namespace commands {

namespace {

base::Error replace_usage_error(std::string what) {
  return {base::ErrorCode::invalid, std::move(what)};
}

// If the server is not found, an earlier attempt may have stopped it.
base::Result<void> exclude_server(plan::Plan& plan, const std::string& name) {
  const auto node = std::ranges::find(plan.nodes, name, &plan::Node::name);
  if (node == plan.nodes.end()) return {};
  if (plan.nodes.size() == 1)
    return replace_usage_error(name + " is the only server; start its replacement first");
  plan.excluded_servers.push_back(name);
  plan.excluded_nodes.push_back(*node);
  plan.nodes.erase(node);
  if (plan::detach_temp_node(plan, plan.excluded_nodes.back())) config::settle_temp_addresses(plan);
  return {};
}

class Replace final : public Operation {
 public:
  OtherRun other_run() const override { return OtherRun::refuses; }

  std::vector<std::string> departing(const PlanSource& source) const override {
    return source.replacement.all();
  }

  base::Result<void> prepare_plan(plan::Plan& plan, const PlanSource& source) const override {
    const auto& names = source.replacement;
    if (std::ranges::contains(names.all(), names.successor))
      return replace_usage_error("--with: the replacement server must have a different name");
    if (!names.ahead.empty() && !platform::uses_pod_template(plan))
      return replace_usage_error(
          "removing several servers at once is supported only on Kubernetes; replace servers one "
          "at a time");
    for (const auto& name : names.all())
      TRY(exclude_server(plan, name));
    return {};
  }

  void prepare_session(Session& session) const override {
    for (const auto& node : session.plan.excluded_nodes)
      session.executors[node.name] = platform::make_executor(node);
  }

  base::Result<void> prepare_playbook(playbook::Playbook& playbook,
                                      const Session& session) const override {
    const auto& source = session.source;
    if (!source.replacement)
      return replace_usage_error(
          "the replace playbook can only be run with `natsctl replace SERVER`");
    playbook::add_arguments(playbook, source.replacement);
    return {};
  }

  // Waits for the elections that an unfinished replacement has triggered. The checks then report
  // any remaining problem.
  int settle(Session& session, const run::RunRecord&, bool, const RunOptions&) const override {
    playbook::Step step;
    step.args[playbook::kLeaving] = session.source.replacement.leaving;
    const auto is_settled = [&] {
      const auto now = session.poller->fetch();
      return gates::all_met(
          gates::evaluate({"healthz-ok", "meta-leader-agreed", "raft-groups-have-leader"},
                          {session.plan, step, now, {}, session.clock->now()}));
    };
    if (is_settled()) return run::kSuccess;
    output::print_error("waiting for the streams being moved to elect leaders");
    static_cast<void>(base::wait_until({.timeout = std::chrono::minutes(1)}, is_settled));
    return run::kSuccess;
  }

  base::Result<void> verify_names(const Session& session, const Review& review) const override {
    auto names = session.source.replacement.all();
    std::erase_if(names, [&](const std::string& name) {
      const auto has_this_name = [&](const auto& peer) { return peer.is_named(name); };
      return review.plan.find(name) != nullptr ||
             std::ranges::any_of(cluster::peers_outside_of(review.now), has_this_name);
    });
    if (review.predecessor || names.empty()) return {};
    std::vector<std::string> members;
    for (const auto& node : review.plan.nodes)
      members.push_back(node.name);
    return replace_usage_error(fmt::format("the cluster has no server {}; its servers are {}",
                                           names.front(),
                                           base::join(members, ", ")));
  }

  std::string overview(const Session& session, const Review& review) const override {
    return output::overview_of_replacement(
        review.plan,
        review.preview,
        review.now,
        {review.subjects_of(checks::kStreamCopied), review.predecessor},
        session.settings.terminal());
  }

  std::string question(const Review& review) const override {
    const auto servers = playbook::replacement_of(review.preview.steps);
    return servers.successor.empty()
               ? "Remove " + servers.names() + " from " + name_of_cluster(review.plan)
               : "Replace " + servers.names() + " with " + servers.successor;
  }

  std::string result(const Review& review) const override {
    const auto servers = playbook::replacement_of(review.preview.steps);
    if (!servers.successor.empty())
      return servers.names() + " was replaced by " + servers.successor;
    return servers.names() + (servers.ahead.empty() ? " has" : " have") + " left the cluster";
  }
};

}  // namespace

const Operation& replace_operation() {
  static const Replace operation;
  return operation;
}

}  // namespace commands
