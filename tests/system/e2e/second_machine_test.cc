// SPDX-License-Identifier: Apache-2.0

// Operators with state directories of their own take turns on one cluster of local processes.
#include "base/digest.h"
#include "base/files.h"
#include "tests/support/eventually.h"
#include "tests/system/e2e/kills.h"

#include <csignal>

#include <doctest/doctest.h>
#include <fmt/format.h>

TEST_SUITE("second machine") {
  TEST_CASE("system: a rollback finds the binary that another operator has kept") {
    auto options = e2e::quick();
    e2e::Testbed testbed(options);
    testbed.up();
    const auto url = fmt::format("http://127.0.0.1:{}", testbed.monitor_port("A"));
    const auto run_as = [&](const std::string& user, std::vector<std::string> words) {
      words.insert(words.end(), {url, "--state-dir", testbed.path(user)});
      auto result = testbed.natsctl(words);
      REQUIRE_MESSAGE(result.exit_code == 0, result.text);
      return result;
    };
    run_as("alice", {"upgrade", "--yes", "--binary", options.to.binary});
    // The servers then run from a directory that does not have the old binary.
    run_as("bob", {"restart", "--yes"});

    const auto preview = run_as("carol", {"rollback", "--change", "1", "--dry-run"});
    const auto digest = base::sha256_of_file(options.from.binary);
    REQUIRE(digest);
    CHECK_MESSAGE(preview.has("the kept binary sha256:" + digest->substr(0, 12)), preview.text);
    CHECK_FALSE(preview.has("downloading"));
  }

  TEST_CASE("another operator pauses an active run, and aborts it once it is resumed") {
    auto options = e2e::quick();
    options.members = {"A", "B", "D"};
    e2e::Testbed testbed(options);
    testbed.up();
    const auto stop_at = [&](const std::vector<std::string>& command,
                             const std::string& node,
                             const std::string& request) {
      testbed.kill_at("suspend step_started " + node + "/restart-node");
      const auto running = testbed.start_natsctl(command);
      testbed.kill_at("");
      running->wait_until_suspended();
      const auto sender =
          testbed.start_natsctl({request, testbed.plan(), "--state-dir", testbed.path("bob")});
      support::eventually("the lease has the request", [&] {
        return base::read_or_empty(testbed.lease_of("A")).contains(R"("type":")" + request);
      });
      running->signal(SIGCONT);
      const auto sent = sender->wait();
      CHECK_MESSAGE(sent.exit_code == 0, sent.text);
      return running->wait();
    };

    const auto paused = stop_at({"upgrade", "--yes", testbed.plan()}, "A", "pause");
    REQUIRE_MESSAGE(paused.exit_code == run::kPaused, paused.text);
    CHECK(testbed.version("B") == options.from.version);
    const auto aborted = stop_at({"resume"}, "B", "abort");
    CHECK_MESSAGE(aborted.has("aborted-elsewhere"), aborted.text);
    CHECK(testbed.version("B") == options.to.version);
    CHECK(testbed.version("D") == options.from.version);
  }
}
