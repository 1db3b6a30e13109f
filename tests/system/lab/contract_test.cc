// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "tests/project_paths.h"
#include "tests/system/lab/lab.h"

#include <doctest/doctest.h>

TEST_SUITE("exec: hosts behind ssh") {
  // All contract tests share one lab, since booting takes longer than most of them.
  TEST_CASE("a plain process and a systemd unit meet the executor contract") {
    const lab::Lab hosts(1);
    for (const auto& test : support::executor_contract()) {
      INFO(std::string(test.sentence));
      lab::SshHost host(hosts, "h1");
      test.holds(host);
    }
    // The example's sudoers file must be sufficient.
    hosts.on("h1",
             "cat >/etc/sudoers.d/deploy <<'END'\n" +
                 *base::read_file(support::in_project("examples/ssh-systemd/sudoers")) +
                 "END\nchmod 440 /etc/sudoers.d/deploy && visudo -c");
    for (const auto& test : support::executor_contract()) {
      INFO(std::string(test.sentence));
      lab::UnitHost host(hosts, "h1");
      test.holds(host);
    }
  }
}
