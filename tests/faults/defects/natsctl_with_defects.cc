// SPDX-License-Identifier: Apache-2.0

// natsctl with one deliberate defect, named by NATSCTL_DEFECT. `rehearse --inject-faults` must
// detect each of them (defects_test.cc).
#include "base/proc.h"
#include "cli/command_line.h"
#include "net/listeners.h"

#include <algorithm>
#include <cstdlib>
#include <string>

#include <sys/syscall.h>
#include <unistd.h>

namespace {

using Conditions = std::vector<std::string>;

std::string defect() {
  const char* name = std::getenv("NATSCTL_DEFECT");  // NOLINT(concurrency-mt-unsafe)
  return name == nullptr ? "" : name;
}

bool requires_other_nodes(const playbook::Gate& gate) {
  return std::find(gate.conditions.begin(), gate.conditions.end(), "other-nodes-healthy") !=
         gate.conditions.end();
}

// Waits for other conditions than those of the gate. `node`: empty for every server.
base::Result<void> wait_for(const run::WaitAtGate& wait,
                            const gates::GateRequest& request,
                            Conditions conditions,
                            std::string node,
                            const plan::Plan& plan) {
  auto step = request.step;
  step.node = std::move(node);
  step.gate->conditions = std::move(conditions);
  return wait({.plan = plan,
               .step = step,
               .before = request.before,
               .temp_node_expected = request.temp_node_expected,
               .stop = request.stop,
               .on_results = request.on_results,
               .find_failure = request.find_failure});
}

// No condition of JetStream is met while a node of the plan does not respond.
plan::Plan without_stopped_nodes(plan::Plan plan) {
  std::erase_if(plan.nodes, [](const auto& node) { return !net::listener_on(node.client); });
  return plan;
}

run::WaitAtGate defective(const run::WaitAtGate& wait) {
  return [wait](const gates::GateRequest& request) -> base::Result<void> {
    const bool precedes_stop = requires_other_nodes(*request.step.gate);
    if (defect() == "other-nodes-ignored" && precedes_stop) return {};
    if (defect() == "healthz-trusted-alone")
      return wait_for(wait, request, {"healthz-ok"}, "", request.plan);
    if (defect() == "mesh-gate-omitted" && precedes_stop)
      return wait_for(wait, request, {"healthz-ok", "identity-matches-plan"}, "", request.plan);
    if (defect() == "stream-quorum-ignored" && precedes_stop)
      return wait_for(wait,
                      request,
                      {"meta-quorum-without-node"},
                      request.step.node,
                      without_stopped_nodes(request.plan));
    auto result = wait(request);
    const bool timed_out = !result && result.error().code == base::ErrorCode::timeout;
    return defect() == "timeout-ignored" && timed_out ? base::Result<void>() : std::move(result);
  };
}

void add_defect(std::vector<actions::Action>& actions, run::WaitAtGate& wait_at_gate) {
  wait_at_gate = defective(wait_at_gate);
  for (auto& action : actions) {
    if (defect() == "temp-node-with-jetstream" && action.name == "add-temp-node") {
      action.apply = [apply = action.apply](actions::Context& context) {
        auto& node = const_cast<plan::Node&>(context.plan.temp_node->node);
        node.args = {"--jetstream", "--store_dir", node.executor.dir.string()};
        return apply(context);
      };
    }
    if (defect() != "activated-with-staging" || action.name != "stage-release") continue;
    action.apply = [apply = action.apply](actions::Context& context) -> base::Result<void> {
      TRY(apply(context));
      for (const auto& node : context.plan.nodes)
        TRY(context.executors.at(node.name)->activate(context.plan.release.version));
      return {};
    };
  }
}

}  // namespace

// Replaces the function of the C library.
extern "C" int fdatasync(int descriptor) {
  if (defect() == "journal-not-synced") return 0;
  return static_cast<int>(::syscall(SYS_fdatasync, descriptor));
}

int main(int argc, char** argv) {
  return cli::run_command_line(argc, argv, add_defect);
}
