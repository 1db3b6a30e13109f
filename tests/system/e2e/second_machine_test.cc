// SPDX-License-Identifier: Apache-2.0

// Operators with state directories of their own take turns on one cluster of local processes.
#include "base/digest.h"
#include "base/files.h"
#include "tests/system/e2e/kills.h"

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
}
