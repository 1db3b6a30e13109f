// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "tests/lab/lab.h"
#include "tests/project_paths.h"

#include <doctest/doctest.h>

TEST_SUITE("exec: hosts behind ssh") {
  // One lab for all promises: booting takes longer than most of them.
  TEST_CASE("a plain process and a systemd unit meet the executor contract") {
    const lab::Lab hosts(1);
    for (const auto& promise : support::executor_contract()) {
      CAPTURE(promise.sentence);
      lab::SshHost host(hosts, "h1");
      promise.holds(host);
    }
    // All that the example allows is enough.
    hosts.on("h1",
             "cat >/etc/sudoers.d/deploy <<'END'\n" +
                 *base::read_file(support::in_project("examples/ssh-systemd/sudoers")) +
                 "END\nchmod 440 /etc/sudoers.d/deploy && visudo -c");
    for (const auto& promise : support::executor_contract()) {
      CAPTURE(promise.sentence);
      lab::UnitHost host(hosts, "h1");
      promise.holds(host);
    }
  }
}
