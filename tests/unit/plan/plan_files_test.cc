// SPDX-License-Identifier: Apache-2.0
#include "base/digest.h"
#include "base/files.h"
#include "tests/support/plan_fixture.h"
#include "tests/support/temp_dir.h"

#include <filesystem>

#include <doctest/doctest.h>

using namespace plan_test;

namespace {

namespace fs = std::filesystem;

// A directory with a plan and all files that it names.
struct Cluster {
  support::TempDir dir;
  fs::path binary = dir / "releases" / "2.10.29" / "nats-server";

  Cluster() {
    dir.file("releases/2.10.29/nats-server", "#!/bin/sh\n");
    fs::permissions(binary, fs::perms::owner_all);
  }

  // Returns the problems without the directory name.
  std::string problems_of(const std::string& text) {
    base::Problems problems;
    plan::read_plan(dir.file("plan.yaml", text), problems);
    auto reported = base::to_text(problems);
    const auto prefix = dir.path().string() + "/";
    for (auto at = reported.find(prefix); at != std::string::npos; at = reported.find(prefix))
      reported.erase(at, prefix.size());
    return reported;
  }
};

}  // namespace

TEST_SUITE("plan: files a plan names") {
  TEST_CASE("a plan is valid if all the files that it references exist") {
    Cluster cluster;
    CHECK(cluster.problems_of(kRight) == "");
  }

  TEST_CASE("a missing plan file is reported") {
    base::Problems problems;
    CHECK_FALSE(plan::read_plan("/nowhere/plan.yaml", problems));
    CHECK(base::to_text(problems) ==
          "/nowhere/plan.yaml: cannot open file: No such file or directory; create a plan with "
          "natsctl discover\n");
  }

  TEST_CASE("a missing binary and a missing config are reported together") {
    Cluster cluster;
    fs::remove(cluster.binary);
    CHECK(cluster.problems_of(
              with("monitor: 127.0.0.1:8333", "monitor: 127.0.0.1:8333, config: b.conf")) ==
          "plan.yaml:6:3: release.binary: file releases/2.10.29/nats-server not found; relative "
          "paths are resolved against the plan's directory\n"
          "plan.yaml:9:88: nodes[1].config: file b.conf not found; relative paths are resolved "
          "against the "
          "plan's directory\n");
  }

  TEST_CASE("a path with an unset variable is reported once") {
    Cluster cluster;
    CHECK(cluster.problems_of(with("binary: releases", "binary: ${NATSCTL_NO_SUCH}/releases")) ==
          "plan.yaml:6:3: release.binary: environment variable NATSCTL_NO_SUCH is not set; export "
          "it, or use a literal value\n");
  }

  TEST_CASE("a binary that is not executable is reported with a remedy") {
    Cluster cluster;
    fs::permissions(cluster.binary, fs::perms::owner_read);
    CHECK(cluster.problems_of(kRight) ==
          "plan.yaml:6:3: release.binary: releases/2.10.29/nats-server is not executable; chmod +x "
          "releases/2.10.29/nats-server\n");
  }

  TEST_CASE("a binary whose digest differs from the plan is rejected") {
    Cluster cluster;
    const auto sha256 = [](const std::string& digest) {
      return with("  binary:", "  sha256: " + digest + "\n  binary:");
    };
    CHECK(cluster.problems_of(sha256(base::sha256("#!/bin/sh\n"))) == "");
    CHECK(cluster.problems_of(sha256(std::string(64, 'a'))) ==
          "plan.yaml:6:3: release.sha256: SHA-256 mismatch: releases/2.10.29/nats-server has " +
              base::sha256("#!/bin/sh\n") +
              "; the file is corrupt or belongs to a different release\n");
  }

  TEST_CASE("a directory is rejected as a binary") {
    Cluster cluster;
    CHECK(cluster.problems_of(with("/nats-server", "")) ==
          "plan.yaml:6:3: release.binary: releases/2.10.29 is not a regular file; relative paths "
          "are resolved against the plan's directory\n");
  }
}
