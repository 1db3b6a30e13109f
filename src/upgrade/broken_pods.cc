// SPDX-License-Identifier: Apache-2.0
#include "upgrade/broken_pods.h"

#include "base/wait.h"
#include "base/without_repeats.h"
#include "checks/test_config.h"
#include "checks/version_facts.h"
#include "cluster/diagnosis.h"
#include "cluster/store_recovery.h"
#include "config/read_config.h"
#include "output/console.h"
#include "platform/platform.h"
#include "rules/release_path.h"
#include "rules/rule_reader.h"
#include "upgrade/review.h"
#include "upgrade/unfinished_run.h"

namespace upgrade {

namespace {

// Returns the outdated Pods that are not ready. A running server counts only if no other server is
// unhealthy, because that could be the cause.
std::vector<const plan::Node*> find_broken_pods(const Session& session,
                                                const cluster::Snapshot& now) {
  std::vector<const plan::Node*> unhealthy;
  for (const auto& node : session.plan.nodes) {
    if (!cluster::diagnose(now, node.name).is_healthy()) unhealthy.push_back(&node);
  }

  std::vector<const plan::Node*> broken;
  for (const auto* node : unhealthy) {
    if (!platform::traits_of(node->executor).starts_from_template ||
        !session.plan.is_selected(node->name))
      continue;
    if (const auto* sample = now.find(node->name); sample && cluster::is_recovering_store(*sample))
      continue;
    const auto facts = session.executors.at(node->name)->facts();
    if (facts && facts->is_outdated && !facts->is_ready && !facts->is_restarting &&
        (!facts->running || unhealthy.size() == 1))
      broken.push_back(node);
  }
  return broken;
}

base::Result<findings::Findings> try_template(const Session& session, const plan::Node& node) {
  auto& executor = *session.executors.at(node.name);
  const auto release = session.plan.release_of(node);
  TRY(executor.stage(release));
  return checks::test_config(executor, node, release.version);
}

base::Result<void> replace_pod(const Session& session, const plan::Node& node) {
  auto& executor = *session.executors.at(node.name);
  if (const auto facts = TRY(executor.facts());
      facts.running && facts.is_outdated && !facts.is_ready) {
    auto stopped = executor.signal(platform::Signal::lame_duck, facts.running->id);
    if (!stopped && stopped.error().code != base::ErrorCode::not_found) return stopped;
  }
  TRY(executor.start(platform::start_spec(node)));
  return {};
}

}  // namespace

int replace_broken_pods(Session& session, const playbook::Playbook& playbook, bool yes) {
  const auto& plan = session.plan;
  if (playbook.name != "restart" ||
      !platform::traits_of(plan.nodes.front().executor).starts_from_template)
    return run::kSuccess;
  const auto now = session.poller->fetch();
  const auto broken = find_broken_pods(session, now);
  if (broken.empty()) return run::kSuccess;

  const auto found = rules::evaluate_upgrade(
      rules::built_in_rules(), checks::version_facts(plan, now, config::read_server_configs(plan)));
  if (!findings::blocking(found, plan.policy.accept).empty())
    return print_verdict(session.settings, found, plan.policy.accept);

  const base::ProgressScope scope(base::without_repeats(output::print_error));
  for (const auto* node : broken) {
    output::print_error(node->name + " is not ready and uses an outdated Pod template");
    if (const int exit_code =
            yes ? run::kSuccess : output::ask_to_confirm("Replace " + node->name + "?"))
      return exit_code;
    const auto risks = try_template(session, *node);
    if (!risks)
      return output::fail(session.settings.output, run::Reason::not_ready, risks.error().what);
    if (!findings::blocking(*risks, plan.policy.accept).empty())
      return print_verdict(session.settings, *risks, plan.policy.accept);
    if (const auto replaced = replace_pod(session, *node); !replaced)
      return output::fail(session.settings.output, run::Reason::not_ready, replaced.error().what);
  }

  for (const auto* node : broken)
    wait_until_healthy(session, node->name);
  return run::kSuccess;
}

}  // namespace upgrade
