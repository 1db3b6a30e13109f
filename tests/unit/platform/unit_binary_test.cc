// SPDX-License-Identifier: Apache-2.0
#include "platform/host/unit_binary.h"

#include "tests/support/findings.h"
#include "tests/unit/platform/audit_findings.h"

#include <string>

#include <doctest/doctest.h>

namespace {

// Debian's server, inspected with sudo. Earlier lines take precedence.
platform::UnitBinary packaged_program(const std::string& other_lines = "") {
  return platform::UnitBinary::read(*platform::HostResponse::read(
      "natsctl-host\n" + other_lines +
      "program /usr/sbin/nats-server\nroot yes\nfree 100000\nbytes 11443384\n"
      "installed nats-server: v2.9.10\nrunning nats-server: v2.9.10\n"
      "package nats-server\npackage_version 2.9.10-1\n"));
}

findings::Findings audit_for(const std::string& version, const std::string& other_lines = "") {
  return platform::audit_unit_binary(packaged_program(other_lines),
                                     {.name = "A", .executor = {.service = "nats-server.service"}},
                                     {.version = version, .binary = {}, .sha256 = {}});
}

}  // namespace

TEST_SUITE("platform: the program of a unit") {
  TEST_CASE("a binary that cannot be replaced blocks an upgrade, but not a restart") {
    CHECK(audit_for("2.10.27").empty());
    for (const auto* obstacle : {"protected yes\n",
                                 "own_root yes\n",
                                 "free 9\n",
                                 "root no\n",
                                 "unpreserved yes\n",
                                 "foreign /srv/nats-server\n",
                                 "unnamed /opt/nats-server\n",
                                 "redirectable /opt (group staff)\n"}) {
      CAPTURE(obstacle);
      CHECK(support::problem_ids(audit_for("2.10.27", obstacle)) ==
            support::Ids{"binary-not-replaceable"});
      CHECK(audit_for("2.9.10", obstacle).empty());
    }
    CHECK(audit_for("2.10.27", "root no\npackage \n").empty());  // the user's own binary
  }

  TEST_CASE("a binary that was already replaced blocks a restart, but not an upgrade") {
    const std::string replaced = "installed nats-server: v2.10.27\n";
    CHECK(support::problem_ids(audit_for("2.9.10", replaced)) ==
          support::Ids{"restart-changes-version"});
    CHECK(support::problem_ids(audit_for("2.10.27", replaced)).empty());
    CHECK(reports(audit_for("2.10.27", replaced), "binary-changes-early"));
  }

  TEST_CASE("a shared binary and a versioned path are notes") {
    const auto found =
        audit_for("2.10.27", "shared b.service\nprogram /opt/nats-2.9.10/nats-server\n");
    CHECK(support::problem_ids(found).empty());
    CHECK(reports(found, "binary-changes-early", "b.service"));
    CHECK(reports(found, "versioned-path"));
  }

  TEST_CASE("the change is described as a package, a diversion or a replacement") {
    plan::Release release{.version = "2.10.27", .binary = {}, .sha256 = {}};
    const auto change = [&](const std::string& lines) {
      return platform::describe_binary_change(packaged_program(lines), release);
    };
    CHECK(change("package \n") == "/usr/sbin/nats-server is replaced");
    CHECK(change("").find("dpkg-divert") != std::string::npos);
    release.package = "nats-server=2.10.27-1";
    CHECK(change("") == "apt installs nats-server 2.10.27-1");
    CHECK(change("held yes\n").find("hold") != std::string::npos);
  }

  TEST_CASE("a manual follow-up is needed only while the binary differs from its package") {
    const auto left = [](const std::string& lines) {
      return platform::binary_follow_ups(packaged_program("release 2.10.27\n" + lines));
    };
    CHECK(left("").empty());
    CHECK(left("package_version \n").at(0).ends_with("dpkg --configure -a"));
    CHECK(left("diverted /sbin/n\noriginal /sbin/n.distrib\n")
              .at(0)
              .ends_with(
                  "dpkg-divert --no-rename --remove /sbin/n && sudo mv /sbin/n.distrib /sbin/n"));
    CHECK(left("package \nrpm nats\n").at(0).ends_with("dnf versionlock add nats"));
    CHECK(left("package \nrpm nats\npackage_version 2.10.27\n").empty());
  }
}
