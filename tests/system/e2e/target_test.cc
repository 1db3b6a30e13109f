// SPDX-License-Identifier: Apache-2.0

// A run keeps its surroundings, and stores no secret of them (I21, I41).
#include "base/files.h"
#include "base/text.h"
#include "tests/support/environment.h"
#include "tests/support/findings.h"
#include "tests/support/other_user.h"
#include "tests/system/e2e/kills.h"

#include <doctest/doctest.h>

namespace {

e2e::TestbedOptions with_hook_that_logs() {
  auto options = e2e::quick();
  options.plan +=
      "hooks: { after_node: ['echo $AWS_PROFILE $STAGE $API_TOKEN >>\"$HOOK_LOG\"'] }\n";
  return options;
}

// An upgrade that was killed after its first server.
struct KilledRunWithHook {
  KilledRunWithHook() {
    const support::ScopedVariable profile("AWS_PROFILE", "staging");
    const support::ScopedVariable token("API_TOKEN", "first-secret");
    testbed.up();
    e2e::run_until(testbed, {"upgrade", "--yes", testbed.plan()}, "after step_started B/wait");
  }

  std::filesystem::path target_file() const { return testbed.newest_run() / "target.json"; }

  e2e::Testbed testbed{with_hook_that_logs()};
  support::ScopedVariable log{"HOOK_LOG", testbed.path("hooks")};
  support::ScopedVariable stage{"STAGE", "unnamed-secret"};
  support::ScopedVariable url{"NATS_URL", "nats://ann:url-secret@127.0.0.1:1"};
  support::ScopedVariable consul{"CONSUL_HTTP_ADDR", "http://127.0.0.1:1/?token=query-secret"};
};

}  // namespace

TEST_SUITE("e2e: the target of a run") {
  TEST_CASE_FIXTURE(KilledRunWithHook, "a resumed hook gets the run's profile and a new token") {
    const auto stored = base::read_or_empty(target_file());
    CHECK(stored.contains("staging"));
    CHECK(!stored.contains("secret"));

    const support::ScopedVariable profile("AWS_PROFILE", "production");
    const support::ScopedVariable token("API_TOKEN", "second-secret");
    const auto resumed = testbed.natsctl({"resume"});
    CHECK_MESSAGE(resumed.exit_code == 0, resumed.text);
    CHECK(base::read_or_empty(testbed.path("hooks")) ==
          "staging unnamed-secret first-secret\nstaging unnamed-secret second-secret\n");
  }

  TEST_CASE_FIXTURE(KilledRunWithHook, "a changed or missing variable of a hook is a risk") {
    const support::ScopedVariable other("STAGE", "other");
    const auto refused = testbed.natsctl({"resume"});
    CHECK_MESSAGE(refused.exit_code == 3, refused.text);
    CHECK(support::finds(refused.text, "variable-changed", "STAGE"));
    CHECK(support::finds(refused.text, "variable-changed", "API_TOKEN"));
    const auto resumed = testbed.natsctl({"resume", "--accept", "variable-changed"});
    CHECK_MESSAGE(resumed.exit_code == 0, resumed.text);
  }

  TEST_CASE_FIXTURE(KilledRunWithHook, "no command reads a run that another user can write") {
    for (auto at = testbed.newest_run(); base::is_below(at, testbed.path(""));
         at = at.parent_path())
      support::set_mode(at, 0755);
    support::set_mode(target_file(), 0666);
    for (const auto* command :
         {"resume", "rollback", "abort", "pause", "runs", "report", "journal"}) {
      const auto refused = testbed.natsctl({command});
      CHECK_MESSAGE(refused.exit_code == 2, refused.text);
      CHECK(refused.has("target.json is writable by every user"));
    }
    CHECK(testbed.natsctl({"version"}).exit_code == 0);
    support::set_mode(target_file(), 0600);
  }

  TEST_CASE_FIXTURE(KilledRunWithHook, "a file of a hook that another user can write is a risk") {
    const support::ScopedVariable token("API_TOKEN", "first-secret");
    support::set_mode(testbed.path(""), 0755);
    support::set_mode(testbed.path("hooks"), 0666);
    const auto refused = testbed.natsctl({"resume"});
    CHECK_MESSAGE(refused.exit_code == 3, refused.text);
    CHECK(support::finds(refused.text, "untrusted-path", testbed.path("hooks")));
    const auto resumed = testbed.natsctl({"resume", "--accept", "untrusted-path"});
    CHECK_MESSAGE(resumed.exit_code == 0, resumed.text);
  }

  TEST_CASE_FIXTURE(KilledRunWithHook, "the web token is printed only to a terminal") {
    const support::ScopedVariable no_ci("CI", "");
    auto report = testbed.natsctl_on_terminal({"report", "--web"});
    report.expect("/?token=");

    const support::ScopedVariable token("API_TOKEN", "first-secret");
    const auto resumed = testbed.natsctl({"resume", "--web"});
    CHECK_MESSAGE(resumed.has("watch at the first URL in /"), resumed.text);
    CHECK(!resumed.has("token="));
  }

  TEST_CASE("a --run command on this host has the run's contexts, and not natsctl's locale") {
    e2e::Testbed testbed(e2e::quick());
    testbed.up();
    const support::ScopedVariable locale("LC_ALL", "");
    const support::ScopedVariable engine("DOCKER_HOST", "");
    const support::ScopedVariable context("DOCKER_CONTEXT", "");
    const support::ScopedVariable config("DOCKER_CONFIG", testbed.path(""));
    const auto selection = testbed.file("config.json", R"({"currentContext": "staging"})");
    const auto command =
        "echo $DOCKER_CONTEXT$LC_ALL >>" + testbed.path("ran").string() + "; : >" + selection;
    const auto restarted =
        testbed.natsctl({"restart", testbed.before(), "--yes", "--run", command});
    CHECK_MESSAGE(restarted.exit_code == 0, restarted.text);
    CHECK(base::read_or_empty(testbed.path("ran")) == "staging\nstaging\n");
  }

  TEST_CASE_FIXTURE(KilledRunWithHook, "only a target of a newer natsctl is refused") {
    const auto stored = base::read_or_empty(target_file());
    REQUIRE(base::write_file(target_file(),
                             base::replace_all(stored, "\"format\": 2", "\"format\": 3")));
    const auto refused = testbed.natsctl({"abort"});
    CHECK_MESSAGE(refused.has("from a newer natsctl"), refused.text);

    std::filesystem::remove(target_file());  // as in the runs of earlier versions
    const auto resumed = testbed.natsctl({"resume"});
    CHECK_MESSAGE(resumed.exit_code == 0, resumed.text);
  }
}
