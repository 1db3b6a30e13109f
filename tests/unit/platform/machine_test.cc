// SPDX-License-Identifier: Apache-2.0

// Uses scripts in place of the package manager's tools.
#include "platform/machine.h"

#include "base/environment.h"
#include "tests/skip.h"
#include "tests/support/environment.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>
#include <sys/stat.h>
#include <unistd.h>

namespace {

platform::Boot boot_with_tool(const std::string& name, int status) {
  using plan::fs::perms;
  const support::TempDir dir;
  const auto mode = perms::all & ~(perms::group_write | perms::others_write);
  plan::fs::permissions(dir.path(), mode);
  plan::fs::permissions(dir.file(name, "#!/bin/sh\nexit " + std::to_string(status) + "\n"), mode);
  const support::ScopedVariable path(
      "PATH", dir.path().string() + ":" + base::environment_variable("PATH"));
  const auto boot = platform::read_boot({.name = "A"});
  REQUIRE(boot);
  return *boot;
}

}  // namespace

TEST_SUITE("platform: reboots") {
  TEST_CASE("a host needs no reboot only if something on it says so") {
    using platform::RebootNeed;
    for (const auto* file : {"/run/reboot-required",
                             "/run/reboot-needed",
                             "/usr/bin/needs-restarting",
                             "/usr/bin/zypper"}) {
      if (!plan::fs::exists(file)) continue;
      support::skip(std::string("this host's own answer would count: ") + file);
      return;
    }
    CHECK(boot_with_tool("needs-restarting", 0).need == RebootNeed::not_required);
    CHECK(boot_with_tool("needs-restarting", 1).need == RebootNeed::required);
    CHECK(boot_with_tool("zypper", 0).need == RebootNeed::not_required);

    const auto failed = boot_with_tool("needs-restarting", 2);
    CHECK(failed.need == RebootNeed::unknown);
    CHECK(failed.why_unknown.contains("failed"));
    const auto without_tool = boot_with_tool("dnf", 0);
    CHECK(without_tool.need == RebootNeed::unknown);
    CHECK(without_tool.why_unknown.contains("needs-restarting is not installed"));
  }
}

TEST_SUITE("platform: commands on a host") {
  TEST_CASE("a command gets the operator's umask, and variables named like the script's own") {
    if (::geteuid() == 0) {
      support::skip("root's command gets root's own environment");
      return;
    }
    const support::ScopedVariable name("name", "mine");
    const support::ScopedVariable log("log", "/var/log/shop");
    const auto mask = ::umask(S_IRWXG | S_IRWXO);
    const auto result = platform::run_on_machine(
        {.name = "A"}, R"sh(echo "$name $log $(umask)")sh", std::chrono::minutes(1));
    ::umask(mask);
    REQUIRE(result);
    CHECK(result->output == "mine /var/log/shop 0077");
  }
}
