// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "base/proc.h"
#include "base/process.h"
#include "net/listeners.h"
#include "tests/project_paths.h"
#include "tests/support/ended_with.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/support/other_shell.h"
#include "tests/system/e2e/kills.h"
#include "tests/system/e2e/testbed.h"

#include <csignal>

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <unistd.h>

// The process context that a server inherits from its parent must survive a restart.
namespace {

namespace fs = std::filesystem;
using e2e::Testbed;

bool is_root() {
  return ::geteuid() == 0;
}

// Creates a script that starts the release with an unusual process context; as root also for
// another user.
std::string custom_launcher(const Testbed& testbed, const support::Release& release) {
  const auto program = testbed.file(
      "start-oddly",
      fmt::format("#!/bin/bash\n"
                  "umask 0027\n"
                  "ulimit -Sn 3000 && ulimit -Sc 0\n"
                  "echo 55 >/proc/$$/oom_score_adj\n"
                  "renice 3 -p $$ >/dev/null\n"
                  "taskset -pc 0 $$ >/dev/null\n"
                  "export ODD_VARIABLE=\"it's\n odd\"\n"
                  "cd {}\n"
                  "exec env 'A.B=$x \"y\"' a-b= 'UID=it'\"'\"'s 7' {} {} \"$@\"\n",
                  testbed.path("").string(),
                  is_root()
                      ? "setpriv --reuid 4242 --regid 4243 --groups 4244 --bounding-set -sys_time"
                      : "",
                  release.binary.string()));
  fs::permissions(program, fs::perms(0755));
  return program;
}

// Reads the process context from /proc.
std::string process_context_of(const Testbed& testbed, const std::string& node) {
  const auto pid = net::listener_on({"127.0.0.1", testbed.client_port(node)});
  REQUIRE(pid);
  const auto reported = base::run_command(
      {{"sh",
        "-c",
        "cd /proc/$0 && cat limits oom_score_adj cgroup && grep -E "
        "'^(Uid|Gid|Groups|Umask|Cap|Cpus)' "
        "status && readlink cwd fd/1 fd/2 && grep flags fdinfo/1 && cut -d' ' -f19 stat && "
        "tr '\\0' '\\n' <environ | grep -vE '^(PWD|OLDPWD|SHLVL|_)=' | sort",
        std::to_string(*pid)}});
  REQUIRE(reported);
  REQUIRE_MESSAGE(reported->ok(), reported->output);
  return reported->output;
}

}  // namespace

TEST_SUITE_BEGIN("e2e: context");

TEST_CASE(
    "slow: a restarted server keeps its process context, also after kill -9 and in a rollback") {
  const auto options = e2e::quick();
  Testbed testbed(options);
  fs::permissions(testbed.path(""), fs::perms(0755));
  const auto starter = custom_launcher(testbed, options.from);
  std::map<std::string, std::string> before;
  for (const auto& node : options.members) {
    testbed.manual_start(node, starter);
    support::eventually(node + " answers", [&] { return testbed.answers(node); });
    before[node] = process_context_of(testbed, node);
    CHECK(before[node].find("ODD_VARIABLE") != std::string::npos);
    CHECK(before[node].find("\nA.B=$x \"y\"\n") != std::string::npos);
  }
  const support::OtherShell other_shell;
  const auto as_before = [&](const std::string& version) {
    for (const auto& node : options.members) {
      CAPTURE(node);
      CHECK(testbed.version(node) == version);
      CHECK(process_context_of(testbed, node) == before[node]);
    }
  };
  testbed.kill_at("before step_started A/restart-node");
  CHECK(testbed.natsctl({"upgrade", "--yes", testbed.plan()}).exit_code == 128 + SIGKILL);
  testbed.kill_at("");
  const auto resumed = testbed.natsctl({"resume"});
  CAPTURE(resumed.text);
  CHECK(resumed.exit_code == 0);
  as_before(options.to.version);
  const auto back = testbed.natsctl({"rollback", "--yes"});
  CAPTURE(back.text);
  CHECK(support::ended_with(back, run::Reason::rolled_back));
  as_before(options.from.version);
}

TEST_CASE("a finished reload leaves no environment on the hosts") {
  const auto options = e2e::quick();
  Testbed testbed(options);
  const auto starter = testbed.file(
      "start",
      fmt::format("#!/bin/sh\nTOKEN=sesame exec {} \"$@\"\n", options.from.binary.string()));
  fs::permissions(starter, fs::perms(0755));
  for (const auto& node : options.members) {
    testbed.manual_start(node, starter);
    support::eventually(node + " answers", [&] { return testbed.answers(node); });
    testbed.file("new/" + node + ".conf", testbed.config_of(node) + "\ndebug: true\n");
  }
  const auto result = testbed.natsctl(
      {"reload", "--yes", testbed.before(), "--config", testbed.path("new/{node}.conf")});
  REQUIRE_MESSAGE(result.exit_code == 0, result.text);
  for (const auto& node : options.members) {
    const auto stored = base::read_or_empty(testbed.path("state/" + node + "/context"));
    CHECK(stored.starts_with("user "));
    CHECK_FALSE(stored.contains("sesame"));
  }
}

TEST_CASE("a process context that cannot be reproduced fails check") {
  const auto options = e2e::quick();
  Testbed testbed(options);
  fs::permissions(testbed.path(""), fs::perms(0755));
  for (const auto& node : options.members) {
    testbed.manual_start(node, custom_launcher(testbed, options.from));
    support::eventually(node + " answers", [&] { return testbed.answers(node); });
  }
  const auto ids = testbed.server_ids();
  // Root without the capability to raise limits, as in many containers.
  const auto result =
      base::run_command({{"sh",
                          "-c",
                          fmt::format("ulimit -n 1000; exec {} {} --state-dir {} upgrade --yes {}",
                                      is_root() ? "setpriv --bounding-set -sys_resource" : "",
                                      support::in_build("natsctl"),
                                      testbed.path("natsctl-state").string(),
                                      testbed.plan())}});
  REQUIRE(result);
  CAPTURE(result->output);
  CHECK(result->status == 3);
  CHECK(support::finds(result->output, "process-changes"));
  CHECK(result->output.find("--nofile=3000:") != std::string::npos);
  CHECK(testbed.server_ids() == ids);
}

TEST_SUITE_END();
