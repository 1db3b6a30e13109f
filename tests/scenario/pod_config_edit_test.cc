// SPDX-License-Identifier: Apache-2.0

// Edits of a config that has variables and includes, in a simulated Kubernetes.
#include "tests/scenario/simulation/helm_release.h"

#include <doctest/doctest.h>

TEST_CASE("controller: a restart applies only a config edit that is loaded or accepted") {
  using simulation::HelmRelease;
  for (const std::string tag : {"2.10.29", "2.14.4"}) {
    CAPTURE(tag);
    HelmRelease release({.password_in = HelmRelease::PasswordIn::mounted_secret, .tag = tag});
    const auto commit = [&](const char* setting, const char* cpu, const char* state) {
      release.commit({.tag = tag, .cpu = cpu, .setting = setting});
      if (!release.wait_for(state)) FAIL(release.log());
    };
    release.kubernetes.annotate("natsctl/accept", "");
    commit("max_payload: 2MB", "100m", "Current");  // a reload
    commit("max_payload: 2MB", "200m", "Current");
    if (tag != "2.10.29") commit("max_payload: 2MB # a comment", "300m", "Current");

    commit("max_payload: 2MB\nmax_sub_tokens: 20", "400m", "Refused");
    CHECK_MESSAGE(release.reason().contains("config-edited"), release.reason());
    release.kubernetes.annotate("natsctl/accept", "config-edited");
    if (!release.wait_for("Current")) FAIL(release.log());
  }
}
