// SPDX-License-Identifier: Apache-2.0
#include "base/process.h"
#include "base/text.h"
#include "platform/kubernetes/controller_status.h"
#include "tests/project_paths.h"
#include "tests/skip.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

using enum platform::ControllerState;

// Runs Lua 5.1, which Argo CD implements.
base::Result<base::CommandResult> run_lua(const std::string& code) {
  return base::run_command({{"lua5.1", "-e", code}});
}

bool has_lua() {
  const auto result = run_lua("");
  return result && result->ok();
}

// A StatefulSet in its second generation, with three ready and updated Pods.
struct ArgoResource {
  void set_state(platform::ControllerState state, std::int64_t generation = 2) {
    const auto all = platform::to_annotations({.state = state, .generation = generation});
    annotations.clear();
    for (const auto& [key, value] : all.fields())
      annotations += fmt::format("['{}'] = '{}', ", key, value.text());
  }

  // The script gets no libraries, as in Argo CD.
  std::string health() const {
    const auto result = run_lua(fmt::format(
        "obj = {{ metadata = {{ generation = 2, labels = {}, annotations = {{ {} }} }},"
        "  spec = {{ replicas = 3, updateStrategy = {} }},"
        "  status = {{ observedGeneration = 2, readyReplicas = 3, updatedReplicas = 3, {} }} }}"
        "check = setfenv(assert(loadfile('{}')), {{ obj = obj, tonumber = tonumber }})"
        "print(check().status)",
        labels,
        annotations,
        strategy,
        status,
        support::in_project("examples/controller/argocd-health.lua")));
    REQUIRE(result);
    return std::string(base::trim(result->output));
  }

  std::string labels = "{ ['natsctl/controller'] = 'true' }";
  std::string annotations;
  std::string strategy = "{ type = 'OnDelete' }";
  std::string status;  // overrides fields
};

}  // namespace

TEST_SUITE("controller: Argo CD health check") {
  TEST_CASE_FIXTURE(ArgoResource, "each state has a health status, unless the state is outdated") {
    if (!has_lua()) return support::skip("lua5.1 is not installed");
    CHECK(health() == "Progressing");
    const std::map<platform::ControllerState, std::string> expected = {{current, "Healthy"},
                                                                       {waiting, "Progressing"},
                                                                       {rolling_out, "Progressing"},
                                                                       {evicting, "Progressing"},
                                                                       {refused, "Degraded"},
                                                                       {failed, "Degraded"},
                                                                       {unhealthy, "Degraded"}};
    CHECK(expected.size() == platform::kControllerStates.size());
    for (const auto& [state, result] : expected) {
      set_state(state);
      CHECK(health() == result);
      set_state(state, 1);
      CHECK(health() == "Progressing");
    }
  }

  TEST_CASE_FIXTURE(ArgoResource,
                    "the health of a StatefulSet without the label follows from its Pods") {
    if (!has_lua()) return support::skip("lua5.1 is not installed");
    labels = "nil";
    status = "updatedReplicas = 1";
    CHECK(health() == "Healthy");
    set_state(current);
    CHECK(health() == "Degraded");  // nothing updates its Pods
    strategy = "{ type = 'RollingUpdate', rollingUpdate = { partition = 2 } }";
    CHECK(health() == "Healthy");

    strategy = "{ type = 'RollingUpdate' }";
    for (const auto* field :
         {"updatedReplicas = 1", "readyReplicas = 2", "observedGeneration = 1"}) {
      status = field;
      CHECK(health() == "Progressing");
    }
    status.clear();
    CHECK(health() == "Healthy");
  }
}
