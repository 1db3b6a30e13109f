// SPDX-License-Identifier: Apache-2.0
// A server's secrets are stored on its host only while natsctl must supply them.
#include "base/files.h"
#include "base/process.h"
#include "base/text.h"
#include "platform/platform.h"
#include "tests/skip.h"
#include "tests/support/environment.h"
#include "tests/support/executor_contract.h"
#include "tests/support/ports.h"
#include "tests/support/temp_dir.h"

#include <csignal>

#include <doctest/doctest.h>
#include <fmt/core.h>
#include <sys/wait.h>
#include <unistd.h>

namespace {

constexpr auto kEveryoneMayRun =
    std::filesystem::perms::all &
    ~(std::filesystem::perms::group_write | std::filesystem::perms::others_write);

// A server whose config references $USED. It also has $UNUSED, and a password among its arguments.
struct HostWithSecrets : support::TestHost {
  support::TempDir dir;
  int pid = 0;
  std::optional<support::ScopedVariable> path;

  HostWithSecrets() {
    std::filesystem::permissions(dir.path(), kEveryoneMayRun);
    std::filesystem::copy_file(support::old_server().binary, dir / "nats-server");
    node.name = "A";
    node.client = {"127.0.0.1", support::free_port()};
    node.config = dir.file("nats.conf", "server_name: $USED\n");
    node.args = args();
    node.args.insert(node.args.end(), {"-c", node.config, "--user", "u", "--pass", "<secret>"});
    node.executor.dir = dir / "state";
    again();
  }

  ~HostWithSecrets() override {
    if (node.executor.service.empty()) end_server();
    HostWithSecrets::stop_foreign();
  }

  std::vector<std::string> command() const {
    auto words = node.args;
    words.back() = "secret-argument";
    words.insert(words.begin(), dir / "nats-server");
    return words;
  }

  void start_as(std::vector<std::string> argv) {
    argv.append_range(command());
    const std::vector<std::string> environment = {
        "PATH=/usr/bin:/bin", "USED=secret-used", "UNUSED=secret-unused"};
    pid = *base::start_detached({argv, dir / "log", dir.path(), environment});
    until_listening();
  }

  void start_foreign() override { start_as({}); }

  void stop_foreign() override {
    if (pid == 0) return;
    ::kill(pid, SIGKILL);
    ::waitpid(std::exchange(pid, 0), nullptr, 0);
  }

  // Makes a systemctl show the server as that of a unit with this Environment=.
  void use_unit(const std::string& environment) {
    const auto script = fmt::format(
        "#!/bin/sh\n[ $1 = show ] || exit 0\n[ ! -e /proc/{0} ] || echo MainPID={0}\ncat <<END\n"
        "LoadState=loaded\nEnvironment={1}\nExecStart={{ path={2} ; argv[]={3} ; ignore_errors=no "
        "}}\nEND\n",
        pid,
        environment,
        command().front(),
        base::join(command(), " "));
    std::filesystem::permissions(dir.file("bin/systemctl", script), kEveryoneMayRun);
    path.emplace("PATH", (dir / "bin").string() + ":/usr/bin:/bin");
    node.executor.service = "nats.service";
    again();
  }

  void adopt() { REQUIRE(executor->adopt(support::old_server().version)); }

  void finish_run(bool is_retired = false) {
    again();
    facts();
    REQUIRE(executor->remove_unneeded_secrets(is_retired));
  }

  // Returns the secrets in any file of the node's directory, other than a binary.
  std::string stored_secrets() const {
    const auto found = base::run_command(
        {{"sh",
          "-c",
          "grep -rhao --exclude=nats-server 'secret-[a-z]*' \"$0\" | sort -u | xargs",
          node.executor.dir}});
    REQUIRE(found);
    return std::string(base::trim(found->output));
  }

  // Checks that the config can be read and tested while the server is down, as before a rollback.
  void check_context_while_down() {
    stop_foreign();
    again();
    const auto context = executor->context();
    REQUIRE(context);
    CHECK(context->variables()("USED") == "secret-used");
    CHECK(context->arguments == command());
    const auto tested =
        executor->run({.argv = {dir / "nats-server", "-t", "-c", node.config}, .as_server = true});
    REQUIRE(tested);
    CHECK_MESSAGE(tested->ok(), tested->output);
  }
};

constexpr const char* kAllSecrets = "secret-argument secret-unused secret-used";

bool can_control_units() {
  if (::geteuid() != 0) support::skip("only root controls units and other users");
  return ::geteuid() == 0;
}

}  // namespace

TEST_SUITE("platform: stored secrets") {
  TEST_CASE_FIXTURE(HostWithSecrets, "nothing is stored that the unit supplies") {
    if (!can_control_units()) return;
    start_foreign();
    use_unit("USED=secret-used UNUSED=secret-unused");
    adopt();
    CHECK(stored_secrets() == "");
    check_context_while_down();
  }

  TEST_CASE_FIXTURE(HostWithSecrets,
                    "of a wrapper's variables, only those of the config are stored") {
    if (!can_control_units()) return;
    start_foreign();
    use_unit("");
    adopt();
    CHECK(stored_secrets() == "secret-used");
    check_context_while_down();
  }

  TEST_CASE_FIXTURE(HostWithSecrets,
                    "a variable that a wrapper hides from the server stays hidden") {
    if (!can_control_units()) return;
    start_as({"/usr/bin/setpriv", "--reuid=4711"});
    use_unit("USED=secret-used OF_ROOT=secret-root");
    adopt();
    check_context_while_down();
    CHECK_FALSE(executor->context()->environment.contains("OF_ROOT"));
  }

  TEST_CASE_FIXTURE(HostWithSecrets,
                    "the whole environment that an earlier natsctl stored for a unit is removed") {
    if (!can_control_units()) return;
    start_foreign();
    dir.file("state/context", executor->context()->text());
    use_unit("USED=secret-used UNUSED=secret-unused");
    CHECK(stored_secrets() == kAllSecrets);
    finish_run();
    CHECK(stored_secrets() == "");
    check_context_while_down();
  }

  TEST_CASE_FIXTURE(HostWithSecrets,
                    "a start command for another user stores only what the checks need") {
    if (!can_control_units()) return;
    node.executor.start = "false";
    again();
    start_as({"/usr/bin/setpriv", "--reuid=4711"});
    adopt();
    CHECK(stored_secrets() == "secret-argument secret-used");
    check_context_while_down();
  }

  TEST_CASE_FIXTURE(
      HostWithSecrets,
      "the environment of a process that natsctl never started is removed after the run") {
    start_foreign();
    adopt();
    CHECK(stored_secrets() == kAllSecrets);
    finish_run();
    CHECK(stored_secrets() == "");

    SUBCASE("the next run stores it again") {
      adopt();
      CHECK(stored_secrets() == kAllSecrets);
    }
    SUBCASE("natsctl does not start the server without it") {
      stop_foreign();
      CHECK(facts().active_release.empty());
      const auto started = executor->start({args()});
      REQUIRE_FALSE(started);
      CHECK(started.error().what.contains("start the server manually"));
    }
  }

  TEST_CASE_FIXTURE(
      HostWithSecrets,
      "natsctl can start a process again after the run, until the server is retired") {
    start_foreign();
    adopt();
    stop_foreign();
    for (int run = 0; run < 2; ++run) {
      finish_run();
      REQUIRE(executor->start({node.args}));
      until_listening();
      finish_run();
      CHECK(executor->context()->environment.at("UNUSED") == "secret-unused");
      const auto id = facts().running->id;
      end_server();
      until_gone(id);
    }
    finish_run(true);
    CHECK(stored_secrets() == "");
  }

  TEST_CASE_FIXTURE(HostWithSecrets,
                    "the copies of an interrupted write and of a runbook are removed") {
    start_foreign();
    for (const auto* name : {"context.123.part", "environ", "arguments"})
      dir.file(std::string("state/") + name, "secret-left");
    adopt();
    REQUIRE(executor->activate(support::old_server().version));
    CHECK(stored_secrets() == kAllSecrets);
  }
}
