// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/kubectl.h"

#include "base/wait.h"
#include "tests/support/fake_clock.h"
#include "tests/support/temp_dir.h"

#include <filesystem>
#include <stop_token>
#include <string>

#include <doctest/doctest.h>

TEST_SUITE("platform: kubectl") {
  TEST_CASE("a wait for the API server says so, keeps the leases and can be canceled") {
    const support::TempDir dir;
    plan::ExecutorSpec spec;
    spec.kubectl = dir.file("kubectl",
                            "#!/bin/sh\n[ \"$1\" = version ] && exit\n"
                            "echo 'The connection to the server was refused' >&2; exit 1\n");
    std::filesystem::permissions(spec.kubectl, std::filesystem::perms::owner_all);
    platform::Kubectl kubectl(spec);
    REQUIRE(kubectl.run({"version"}));

    support::FakeClock clock(support::FakeClock::Waits::jump);
    std::stop_source stop;
    int renewals = 0;
    const auto cancel_when_told = [&](const std::string& text) {
      if (text.find("API server") != std::string::npos) stop.request_stop();
    };
    const base::WaitScope scope({.clock = &clock,
                                 .stop = stop.get_token(),
                                 .on_progress = cancel_when_told,
                                 .keep_alive = [&] { ++renewals; }});
    const auto result = kubectl.run({"get", "pods"});
    REQUIRE_FALSE(result);
    CHECK(result.error().code == base::ErrorCode::canceled);
    CHECK(renewals > 0);
  }
}
