// SPDX-License-Identifier: Apache-2.0

// Ctrl-C is acknowledged wherever natsctl waits. Everything that hangs here does so for ten minutes,
// so a test that ends at all has seen the effect.
#include "base/environment.h"
#include "base/files.h"
#include "base/proc.h"
#include "tests/support/environment.h"
#include "tests/support/eventually.h"
#include "tests/system/e2e/kills.h"
#include "tests/system/e2e/testbed.h"

#include <filesystem>
#include <string>

#include <doctest/doctest.h>

namespace {

constexpr const char* kCtrlC = "\x03";

// A shell script that hangs until it is released.
class HangingScript {
 public:
  HangingScript(const e2e::Testbed& testbed, const std::string& name)
      : path_(
            testbed.file(name,
                         "#!/bin/sh\necho $$ >\"$0.pid\"\n"
                         "for i in $(seq 6000); do [ -e \"$0.go\" ] && exit; sleep 0.1; done\n")) {
    std::filesystem::permissions(path_, std::filesystem::perms::owner_all);
  }

  const std::string& path() const { return path_; }

  bool has_started() const { return pid().ends_with('\n'); }

  void wait_until_started() const {
    support::eventually("the script runs", [this] { return has_started(); });
  }

  bool is_running() const { return base::identify(std::stoi(pid())).has_value(); }

  void release() const { REQUIRE(base::write_file(path_ + ".go", "")); }

 private:
  std::string pid() const { return base::read_or_empty(path_ + ".pid"); }

  std::string path_;
};

}  // namespace

TEST_SUITE("e2e: Ctrl-C") {
  TEST_CASE("Ctrl-C at the prompt exits without changing anything") {
    const e2e::Testbed testbed(e2e::quick());
    testbed.up();
    const auto ids = testbed.server_ids();
    auto upgrade = testbed.natsctl_on_terminal({"upgrade", testbed.plan()});
    upgrade.expect("[y/N]");
    upgrade.type(kCtrlC);
    CHECK_MESSAGE(upgrade.wait() == 3, upgrade.output());
    CHECK(testbed.newest_run().empty());
    CHECK(testbed.server_ids() == ids);
  }

  TEST_CASE("Ctrl-C cancels a discovery that hangs on a host, and no plan is written") {
    const e2e::Testbed testbed(e2e::quick());
    const HangingScript ssh(testbed, "ssh");
    const support::ScopedVariable path(
        "PATH", testbed.dir_.path().string() + ":" + base::environment_variable("PATH"));
    auto discover = testbed.natsctl_on_terminal(
        {"discover", "--ssh", "h1", "-o", testbed.path("found.yaml").string()});
    ssh.wait_until_started();
    discover.type(kCtrlC);
    CHECK_MESSAGE(discover.wait() == 4, discover.output());
    CHECK_FALSE(ssh.is_running());
    CHECK_FALSE(std::filesystem::exists(testbed.path("found.yaml")));
  }

  TEST_CASE("the first Ctrl-C lets a hook and its node finish, and the second one does not") {
    const auto options = e2e::quick();
    e2e::Testbed testbed(options);
    const HangingScript hook(testbed, "hook");
    testbed.change_plan("policy:", "hooks: { after_node: " + hook.path() + " }\npolicy:");
    testbed.up();
    auto upgrade = testbed.natsctl_on_terminal({"upgrade", "--yes", testbed.plan()});
    // Ctrl-C discards what a terminal has not shown, so this one must not fill up meanwhile.
    support::eventually("the hook runs", [&] {
      upgrade.output();
      return hook.has_started();
    });
    upgrade.type(kCtrlC);
    upgrade.expect("Press Ctrl-C again to stop immediately");
    CHECK(hook.is_running());

    SUBCASE("the hook finishes") {
      hook.release();
    }
    SUBCASE("Ctrl-C is pressed again") {
      upgrade.type(kCtrlC);
    }
    CHECK_MESSAGE(upgrade.wait() == 4, upgrade.output());
    CHECK_FALSE(hook.is_running());
    CHECK((*base::Json::parse(*base::read_file(testbed.lease_of("A"))))["lease"].is_null());
    CHECK(testbed.version("B") == options.from.version);
    hook.release();
    const auto resumed = testbed.natsctl({"resume"});
    CHECK_MESSAGE(resumed.exit_code == 0, resumed.text);
    CHECK(testbed.version("B") == options.to.version);
  }
}
