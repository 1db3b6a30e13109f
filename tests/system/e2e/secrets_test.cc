// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "tests/support/environment.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/system/e2e/kills.h"

#include <csignal>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

namespace fs = std::filesystem;
using e2e::Testbed;

constexpr auto kPassword = "s3sam3";

// Starts the members with a login in their arguments.
void start_with_passwords(const Testbed& testbed, const e2e::TestbedOptions& options) {
  const auto program = testbed.file("start",
                                    fmt::format("#!/bin/sh\nexec {} --user ann --pass {} \"$@\"\n",
                                                options.from.binary.string(),
                                                kPassword));
  fs::permissions(program, fs::perms(0755));
  for (const auto& node : options.members) {
    testbed.manual_start(node, program);
    support::eventually(node + " answers", [&] { return testbed.answers(node); });
  }
}

}  // namespace

TEST_SUITE_BEGIN("e2e: secrets");

TEST_CASE("the debug log shows commands and requests, but no secret") {
  auto options = e2e::quick();
  options.users = e2e::two_accounts();  // the password of sys is "sesame"
  options.plan =
      "system_auth: { user: sys, password_command: 'echo sesame' }\n"
      "hooks: { before_node: 'echo $HOOK_TOKEN' }\n";
  Testbed testbed(options);
  testbed.up();
  const support::ScopedVariable token("HOOK_TOKEN", "sesame");
  const auto url = fmt::format("nats://sys:sesame@127.0.0.1:{}", testbed.client_port("A"));
  const auto debug = [&](std::vector<std::string> words) {
    words.insert(words.end(), {"--log-level", "debug"});
    auto result = testbed.natsctl(words);
    CHECK_MESSAGE(result.exit_code == 0, result.text);
    CHECK_MESSAGE(!result.has("sesame"), result.text);
    return result;
  };

  CHECK_FALSE(testbed.natsctl({"check", testbed.plan()}).has(" debug "));
  CHECK(debug({"request", "--server", url, "$SYS.REQ.SERVER.PING", ""}).has("debug nats connect"));
  CHECK(debug({"check", testbed.plan()}).has("debug run the command that prints a secret"));
  const auto upgraded = debug({"upgrade", "--yes", testbed.plan()});
  const auto log = base::read_or_empty(testbed.newest_run() / "natsctl.log");
  const auto varz = fmt::format("debug http 127.0.0.1:{} GET /varz", testbed.monitor_port("A"));
  for (const auto& line : std::vector<std::string>{
           varz, "debug nats request $SYS.", "debug run /bin/sh -c ...", "debug run sh -c ..."}) {
    CAPTURE(line);
    CHECK(upgraded.has(line));
    CHECK(log.find(line) != std::string::npos);
  }
  CHECK(log.find("sesame") == std::string::npos);
}

TEST_CASE("passwords in server arguments never appear in the output or the run directory") {
  const auto options = e2e::quick();
  Testbed testbed(options);
  start_with_passwords(testbed, options);
  const auto output = [&](std::vector<std::string> words) {
    words.insert(words.end(), {"--log-level", "debug"});
    const auto result = testbed.natsctl(words);
    CAPTURE(words.front());
    CAPTURE(result.text);
    CHECK(result.exit_code == 0);
    CHECK_FALSE(result.has(kPassword));
    return result;
  };
  const auto url = fmt::format("http://127.0.0.1:{}", testbed.monitor_port("A"));
  const std::string args = "args: [--user, ann, --pass, <secret>]";
  CHECK(output({"discover", url}).has(args));
  testbed.change_plan("use: always", "use: never");
  for (const auto& node : options.members)
    testbed.change_plan("config: " + node + ".conf", "config: " + node + ".conf, " + args);
  for (const auto* command : {"check", "status"})
    output({command, testbed.plan()});
  CHECK(output({"runbook", testbed.plan()}).has("--pass \"${SECRET_1:?"));
  output({"upgrade", "--yes", testbed.plan()});
  output({"--output", "json", "report"});
  output({"--output", "jsonl", "journal"});
  const auto run = testbed.newest_run();
  const auto is_private = [](const fs::path& path) {
    return (fs::status(path).permissions() & fs::perms(0077)) == fs::perms::none;
  };
  CHECK(is_private(run));
  for (const auto& entry : fs::directory_iterator(run)) {
    CAPTURE(entry.path().string());
    CHECK(base::read_file(entry.path())->find(kPassword) == std::string::npos);
    CHECK(is_private(entry.path()));
  }
  for (const auto& node : options.members) {
    CHECK(testbed.version(node) == options.to.version);
    CHECK(testbed.varz(node)["auth_required"].boolean());
  }
}

TEST_CASE("a token from a file or from $NATS_TOKEN serves a whole run, and is never recorded") {
  auto options = e2e::quick();
  options.users = fmt::format("authorization {{ token: {} }}\n", kPassword);
  options.plan = "probe: {}\n";
  Testbed testbed(options);
  testbed.up();
  {
    const support::ScopedVariable wrong("NATS_TOKEN", "wrong");
    CHECK(testbed.natsctl({"check", testbed.plan()}).has("the token in $NATS_TOKEN was rejected"));
  }

  std::vector<std::string> upgrade = {"upgrade", "--yes", testbed.plan(), "--log-level", "debug"};
  std::string variable = kPassword;
  SUBCASE("the variable") {}
  SUBCASE("the file overrides the variable") {
    variable = "wrong";
    upgrade.insert(upgrade.end(), {"--token-file", testbed.file("token", kPassword)});
  }
  const support::ScopedVariable token("NATS_TOKEN", variable);
  testbed.kill_at("before step_started B/restart-node");
  const auto killed = testbed.natsctl(upgrade);
  REQUIRE_MESSAGE(killed.exit_code == 128 + SIGKILL, killed.text);
  testbed.kill_at("");
  const auto resumed = testbed.natsctl({"resume", "--log-level", "debug"});
  CHECK_MESSAGE(resumed.exit_code == 0, resumed.text);

  CHECK_FALSE(killed.has(kPassword));
  CHECK_FALSE(resumed.has(kPassword));
  for (const auto& entry : fs::directory_iterator(testbed.newest_run()))
    CHECK_MESSAGE(base::read_or_empty(entry.path()).find(kPassword) == std::string::npos, entry);
}

TEST_CASE("a rehearsal uses the sandbox's credentials, not the token of the real servers") {
  auto options = e2e::quick();
  options.users = fmt::format("authorization {{ token: {} }}\n", kPassword);
  const Testbed testbed(options);
  testbed.up();
  const auto result = testbed.natsctl(
      {"rehearse", testbed.plan(), "--token-file", testbed.file("token", kPassword)});
  CHECK_MESSAGE(result.exit_code == 0, result.text);
}

TEST_CASE("rejected credentials are reported with the server, and no run starts") {
  auto options = e2e::quick();
  options.users = "authorization { users: [ { user: ann, password: ann } ] }\n";
  options.plan = "probe: {}\nauth: { user: eve, password_env: PATH }\n";
  const Testbed testbed(options);
  testbed.up();
  for (const auto* command : {"check", "upgrade"}) {
    const auto output = command == std::string("check")
                            ? testbed.natsctl({command, testbed.plan()})
                            : testbed.natsctl({command, "--yes", testbed.plan()});
    CAPTURE(output.text);
    CHECK(output.exit_code == 3);
    CHECK(support::finds(output.text, "cannot-connect", "A"));
    CHECK(support::finds(output.text, "cannot-connect", "B"));
    CHECK(output.has("credentials for user eve were rejected"));
  }
  CHECK(testbed.newest_run().empty());
}

TEST_SUITE_END();
