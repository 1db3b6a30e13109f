// SPDX-License-Identifier: Apache-2.0

// natsctl with one deliberate defect, named by NATSCTL_DEFECT. An upgrade with faults must reveal
// each of them (defects_test.cc).
//
// natsctl has no hooks for this. The linker's option --wrap=SYMBOL sends its calls of a function to
// __wrap_SYMBOL, and gives the original the name __real_SYMBOL. If one of these functions is renamed,
// this program no longer links.
#include "actions/action_table.h"
#include "cli/command_line.h"
#include "gates/gate_waiter.h"
#include "net/listeners.h"

#include <algorithm>
#include <cstdlib>
#include <string>
#include <vector>

#include <dlfcn.h>

using gates::GateRequest;
using gates::GateResult;
using gates::GateWaiter;
using Actions = std::vector<actions::Action>;

GateResult real_wait(GateWaiter& waiter, const GateRequest& request) asm(
    "__real__ZN5gates10GateWaiter4waitERKNS_11GateRequestE");
GateResult defective_wait(GateWaiter& waiter, const GateRequest& request) asm(
    "__wrap__ZN5gates10GateWaiter4waitERKNS_11GateRequestE");
const Actions& real_actions() asm("__real__ZN7actions12action_tableEv");
const Actions& defective_actions() asm("__wrap__ZN7actions12action_tableEv");

namespace {

std::string defect() {
  const char* name = std::getenv("NATSCTL_DEFECT");  // NOLINT(concurrency-mt-unsafe)
  return name == nullptr ? "" : name;
}

bool requires_other_nodes(const playbook::Gate& gate) {
  return std::find(gate.conditions.begin(), gate.conditions.end(), "other-nodes-healthy") !=
         gate.conditions.end();
}

// Waits for other conditions than those of the gate. `node`: empty for every server.
GateResult wait_for(GateWaiter& waiter,
                    const GateRequest& request,
                    std::vector<std::string> conditions,
                    std::string node,
                    const plan::Plan& plan) {
  auto step = request.step;
  step.node = std::move(node);
  step.gate->conditions = std::move(conditions);
  return real_wait(waiter,
                   {.plan = plan,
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

Actions with_defect(Actions actions) {
  for (auto& action : actions) {
    if (defect() == "temp-node-with-jetstream" && action.name == "add-temp-node") {
      action.apply = [apply = action.apply](actions::Context& context) {
        auto& node = const_cast<plan::Node&>(context.plan.temp_node->node);
        node.args = {"--jetstream", "--store_dir", node.executor.dir.string()};
        return apply(context);
      };
    }
    if (defect() != "activated-with-staging" || action.name != "stage-release") continue;
    action.apply = [apply = action.apply](actions::Context& context) -> actions::StepResult {
      TRY(apply(context));
      for (const auto& node : context.plan.nodes)
        TRY(context.executors.at(node.name)->activate(context.plan.release.version));
      return {};
    };
  }
  return actions;
}

}  // namespace

GateResult defective_wait(GateWaiter& waiter, const GateRequest& request) {
  const bool precedes_stop = requires_other_nodes(*request.step.gate);
  if (defect() == "other-nodes-ignored" && precedes_stop) return {.end = GateResult::End::passed};
  if (defect() == "healthz-trusted-alone")
    return wait_for(waiter, request, {"healthz-ok"}, "", request.plan);
  if (defect() == "mesh-gate-omitted" && precedes_stop)
    return wait_for(waiter, request, {"healthz-ok", "identity-matches-plan"}, "", request.plan);
  if (defect() == "stream-quorum-ignored" && precedes_stop)
    return wait_for(waiter,
                    request,
                    {"meta-quorum-without-node"},
                    request.step.node,
                    without_stopped_nodes(request.plan));
  auto result = real_wait(waiter, request);
  if (defect() == "timeout-ignored" && result.end == GateResult::End::timed_out)
    result.end = GateResult::End::passed;
  return result;
}

const Actions& defective_actions() {
  static const auto actions = with_defect(real_actions());
  return actions;
}

// Takes the place of the function of the C library, and of that of the preloaded library.
extern "C" int fdatasync(int descriptor) {
  static auto* const next = reinterpret_cast<int (*)(int)>(::dlsym(RTLD_NEXT, "fdatasync"));
  return defect() == "journal-not-synced" ? 0 : next(descriptor);
}

int main(int argc, char** argv) {
  return cli::run_command_line(argc, argv, base::Interrupt(run::kPaused));
}
