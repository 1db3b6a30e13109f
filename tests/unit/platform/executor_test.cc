// SPDX-License-Identifier: Apache-2.0
#include "base/digest.h"
#include "base/files.h"
#include "base/injected.h"
#include "base/proc.h"
#include "base/text.h"
#include "platform/platform.h"
#include "platform/runbook.h"
#include "tests/support/eventually.h"
#include "tests/support/executor_contract.h"
#include "tests/support/fake_clock.h"
#include "tests/support/other_shell.h"
#include "tests/support/own_network.h"
#include "tests/support/ports.h"
#include "tests/support/server_process.h"
#include "tests/support/stalled_store.h"
#include "tests/support/temp_dir.h"

#include <csignal>

#include <doctest/doctest.h>
#include <fmt/core.h>
#include <sys/wait.h>
#include <unistd.h>

namespace {

namespace fs = std::filesystem;
using namespace std::chrono_literals;
using support::old_server;

// A node on this host. By default its server is a plain process that natsctl starts.
struct LocalHost : support::TestHost {
  support::TempDir dir;
  std::unique_ptr<support::ServerProcess> foreign;

  explicit LocalHost(int port = support::free_port()) {
    node.name = "A";
    node.client = {"127.0.0.1", port};
    node.executor.dir = dir / "A";
    again();
  }

  ~LocalHost() override { end_server(); }

  void start_foreign() override {
    foreign = std::make_unique<support::ServerProcess>(
        support::ServerSettings{.release = old_server(), .name = "A", .port = node.client.port});
  }

  void stop_foreign() override { foreign->stop(); }
};

// Same, but with the operator's start command.
struct LocalCommandHost : LocalHost {
  LocalCommandHost() {
    node.executor.start = fmt::format(
        "setsid \"$NATSCTL_BINARY\" -a 127.0.0.1 -p {} >>{}/server.log 2>&1 </dev/null &",
        node.client.port,
        node.executor.dir.string());
    again();
  }
};

// Each pause between two polls takes two minutes. Commands do not pause, so they do not time out.
struct HurriedClock : support::FakeClock {
  bool wait(base::nanoseconds duration, const std::stop_token& /*stop*/) override {
    if (duration > 0s) advance(2min);
    return true;
  }
};

}  // namespace

TEST_SUITE("platform: process executor") {
  TEST_CASE("system: a local process meets the executor contract") {
    for (const auto& test : support::executor_contract()) {
      SUBCASE(test.sentence) {
        LocalHost host;
        test.holds(host);
      }
    }
  }

  TEST_CASE("system: a local start command meets the executor contract") {
    for (const auto& test : support::executor_contract()) {
      SUBCASE(test.sentence) {
        LocalCommandHost host;
        test.holds(host);
      }
    }
  }

  TEST_CASE(
      "the log of a process distinguishes a crash from a shutdown, even after it was replaced") {
    std::unique_ptr<LocalHost> host = std::make_unique<LocalHost>();
    auto args = host->args();
    std::string killed = "crashed (probably SIGKILL)";
    std::string aborted = "crashed (SIGABRT)";
    SUBCASE("started by natsctl") {}
    SUBCASE("started by a command") {
      host = std::make_unique<LocalCommandHost>();
    }
    SUBCASE("with a log file") {
      host->node.config = host->dir.file("a.conf", "log_file: a.log\n");
      host->again();
      args.insert(args.end(), {"-c", host->node.config});
      killed = aborted = "crashed";
    }
    REQUIRE(host->executor->stage(host->to_stage(old_server())));
    REQUIRE(host->executor->activate(old_server().version));
    const std::string stopped = "was shut down";
    std::vector<std::pair<base::ProcessId, std::string>> exits;
    for (const auto& [signal, expected] : {std::pair(SIGTERM, stopped),
                                           std::pair(SIGKILL, killed),
                                           std::pair(SIGUSR2, stopped),
                                           std::pair(SIGABRT, aborted),
                                           std::pair(SIGINT, stopped)}) {
      const auto id = host->executor->start({args});
      REQUIRE(id);
      host->until_listening();
      CHECK(host->executor->find_exit(*id)->cause == platform::ExitCause::unknown);
      ::kill(id->pid, signal);
      host->until_gone(*id);
      CHECK(describe(*host->executor->find_exit({})) == expected);
      exits.emplace_back(*id, expected);
    }
    host->again();
    for (const auto& [id, expected] : exits)
      CHECK(describe(*host->executor->find_exit(id)) == expected);
  }

  TEST_CASE("a failed start names the exit code or signal") {
    LocalHost host;
    REQUIRE(host.executor->stage(host.to_stage(old_server())));
    REQUIRE(host.executor->activate(old_server().version));
    const auto error_of_start = [&] {
      const auto id = host.executor->start({{"-c", "missing.conf"}});
      REQUIRE_FALSE(id);
      return id.error().what;
    };
    auto error = error_of_start();
    CHECK_MESSAGE(error.starts_with("the server exited immediately (exit code 1)"), error);
    const auto binary = host.node.executor.dir / "current/nats-server";
    fs::remove(binary);
    fs::copy_file(host.dir.file("killed", "#!/bin/sh\nkill -9 $$\n"), binary);
    fs::permissions(binary, fs::perms::owner_all);
    error = error_of_start();
    CHECK_MESSAGE(error.starts_with("the server exited immediately (SIGKILL)"), error);
  }

  TEST_CASE(
      "a new server inherits only basic and referenced variables, and its log follows no link") {
    LocalHost host;
    const support::OtherShell with_a_secret;
    ::setenv("ODD_NAME", "A1", 1);  // NOLINT(concurrency-mt-unsafe)
    host.node.config = host.dir.file(
        "a.conf",
        fmt::format("listen: 127.0.0.1:{}\nserver_name: $ODD_NAME\n", host.node.client.port));
    host.again();
    const auto precious = host.dir.file("precious", "as it was");
    REQUIRE(host.executor->stage(support::to_stage(support::new_server())));
    REQUIRE(host.executor->activate(support::new_server().version));
    fs::create_symlink(precious, host.node.executor.dir / "server.log");
    REQUIRE(host.executor->start({{"-c", host.node.config.string()}}));
    ::unsetenv("ODD_NAME");  // NOLINT(concurrency-mt-unsafe)
    host.until_listening();
    const auto context = host.executor->context();
    REQUIRE(context);
    CHECK(context->environment.contains("PATH"));
    CHECK(context->environment.contains("ODD_NAME"));
    CHECK_FALSE(context->environment.contains("NATSCTL_TEST_SECRET"));
    CHECK(*base::read_file(precious) == "as it was");
  }

  TEST_CASE("system: a server that is recovering its store is started once, and others find it") {
    const support::StalledStore store;
    LocalHost host;
    host.node.monitor = {"127.0.0.1", support::free_port()};
    auto args = host.args();
    args.insert(args.end(),
                {"-js", "-sd", store.path(), "-m", std::to_string(host.node.monitor.port)});
    const auto command = "\"$NATSCTL_BINARY\" " + base::join(args, " ");
    SUBCASE("a plain process") {}
    SUBCASE("a start command") {
      host.node.executor.start = command + " &";
    }
    SUBCASE("a start command that waits for the server") {
      host.node.executor.start = command + " & wait";
    }
    host.again();
    REQUIRE(host.executor->stage(support::to_stage(support::new_server())));
    REQUIRE(host.executor->activate(support::new_server().version));
    const auto id = host.executor->start({args});
    REQUIRE_MESSAGE(id, (id ? "" : id.error().what));

    LocalHost other(host.node.client.port);
    other.node.monitor = host.node.monitor;
    other.again();
    CHECK(*other.executor->start({args}) == *id);
    CHECK(other.facts().running->listens == std::vector{host.node.monitor.port});

    REQUIRE(host.executor->restart({*id, platform::Signal::kill, 1min, {args}}));
    CHECK(*host.executor->start({args}) != *id);
  }

  TEST_CASE("system: a start command has not failed while its server runs without any port") {
    support::in_own_network([] {
      const support::StalledStore store;
      LocalHost host;
      const auto pid_file = host.dir / "pid";
      host.node.executor.start = fmt::format(
          "\"$NATSCTL_BINARY\" -js -sd {} & printf $! >{}; false", store.path(), pid_file.string());
      host.again();
      REQUIRE(host.executor->stage(support::to_stage(support::new_server())));
      REQUIRE(host.executor->activate(support::new_server().version));
      {
        HurriedClock clock;
        const base::Injected<base::Clock> injected(clock);
        const auto slow = host.executor->start({});
        CHECK((!slow && slow.error().code == base::ErrorCode::inconclusive));
      }
      CHECK(host.facts().is_restarting);
      REQUIRE(::kill(std::stoi(*base::read_file(pid_file)), SIGKILL) == 0);
      const auto exited = host.executor->start({});
      CHECK((!exited && exited.error().code == base::ErrorCode::io));
    });
  }

  TEST_CASE("a server with another client port is not found by its monitoring port") {
    const support::ServerProcess server({.release = old_server(), .monitored = true});
    LocalHost host;
    host.node.monitor = {"127.0.0.1", server.monitor_port()};
    host.again();
    CHECK_FALSE(host.facts().running);
  }

  TEST_CASE("a manually started server is found by its port and adopted unchanged") {
    support::TempDir elsewhere;
    const auto binary = elsewhere / "my-nats";
    REQUIRE(base::copy_file(old_server().binary, binary, base::FileMode::executable));
    support::Release theirs = old_server();
    theirs.binary = binary;
    support::ServerProcess server({.release = theirs, .name = "A"});
    LocalHost host(server.port());
    auto running = host.facts().running;
    REQUIRE(running);
    CHECK(running->id.pid == server.pid());
    CHECK(running->binary == binary);
    CHECK(running->release == "");
    CHECK(host.facts().active_release == "");

    fs::remove(binary);  // like an upgrade by the package manager
    REQUIRE(host.executor->adopt("2.9.10"));
    REQUIRE(host.executor->adopt("2.9.10"));
    host.again();
    CHECK(host.facts().active_release == "2.9.10");
    CHECK(host.facts().running->release == "2.9.10");
    CHECK(*base::sha256_of_file(*host.executor->binary_path("2.9.10")) ==
          *base::sha256_of_file(old_server().binary));

    server.stop();
    CHECK_FALSE(host.facts().running);
    const auto id = host.executor->start({host.args()});
    REQUIRE(id);
    host.until_listening();
    // Same working directory as before.
    CHECK(base::read_working_directory(id->pid) == fs::current_path());
  }

  TEST_CASE("an adopted server is still found after lame duck mode has closed its port") {
    support::ServerProcess server({.release = old_server(), .name = "A"});
    LocalHost host(server.port());
    REQUIRE(host.executor->adopt("2.9.10"));
    server.signal(SIGSTOP);
    host.again();
    CHECK(host.facts().running->id.pid == server.pid());
    server.signal(SIGCONT);
  }

  TEST_CASE("the runbook signals the server at the node's address, not another one with its port") {
    const int port = support::free_port();
    const support::ServerProcess other({.release = old_server(), .port = port});
    support::ServerProcess own({.release = old_server(),
                                .may_fail = true,  // does not listen on 127.0.0.1
                                .arguments = {"-a", "127.0.0.2"},
                                .port = port});
    own.wait_for_log("Server is ready");
    plan::Node node;
    node.client = {"127.0.0.2", port};
    const auto kill = platform::make_runbook(node, {})->signal(platform::Signal::kill);
    REQUIRE(base::run_command({{"sh", "-c", kill}}));
    CHECK(own.wait_for_exit() == 128 + SIGKILL);
  }

  TEST_CASE("a restart is visible to other operators and kills a hanging server") {
    LocalHost host;
    LocalHost other(host.node.client.port);
    host.start_foreign();
    REQUIRE(host.executor->adopt(old_server().version));
    const auto old = host.facts().running->id;
    host.foreign->signal(SIGSTOP);
    const platform::RestartSpec spec{old, platform::Signal::interrupt, 4s, {host.args()}};
    REQUIRE(host.executor->restart(spec));
    CHECK(other.facts().is_restarting);
    REQUIRE(host.executor->restart(spec));
    const auto next = other.executor->start({host.args()});
    REQUIRE_MESSAGE(next, (next ? "" : next.error().what));
    CHECK(*next != old);
    CHECK(*host.executor->start({host.args()}) == *next);
    CHECK_FALSE(other.facts().is_restarting);
  }

  TEST_CASE("a restart that fails is reported with the output, and the old release starts again") {
    LocalHost host;
    host.start_foreign();
    REQUIRE(host.executor->adopt(old_server().version));
    REQUIRE(host.executor->stage({"9.9.9", host.dir.file("bad", "#!/bin/sh\necho oops\n"), ""}));
    REQUIRE(host.executor->activate("9.9.9"));
    REQUIRE(host.executor->restart(
        {host.facts().running->id, platform::Signal::lame_duck, 1min, {host.args()}}));
    support::eventually("the restart has failed", [&] {
      const auto facts = host.facts();
      return !facts.running && !facts.is_restarting;
    });
    const auto failed = host.executor->start({host.args()});
    REQUIRE_FALSE(failed);
    CHECK(failed.error().what.find("oops") != std::string::npos);
    REQUIRE(host.executor->activate(old_server().version));
    REQUIRE(host.executor->start({host.args()}));
    host.until_listening();
  }

  TEST_CASE("a server with a TTL exits when keepalives stop, and its secrets are removed") {
    LocalHost host;
    const auto secret = host.node.executor.dir / "A.conf";
    REQUIRE(host.executor->stage(support::to_stage(old_server())));
    REQUIRE(host.executor->activate(old_server().version));
    REQUIRE(host.executor->write_file(secret, "password", true));
    const auto id = host.executor->start({host.args(), 2s});
    REQUIRE(id);
    const auto end = std::chrono::steady_clock::now() + 5s;
    support::eventually("twice the ttl has passed", [&] {
      return host.executor->keep_alive() && std::chrono::steady_clock::now() > end;
    });
    CHECK(*host.executor->runs(*id));
    CHECK(fs::exists(secret));
    host.until_gone(*id);
    CHECK(host.executor->last_output(9).find("lame duck") != std::string::npos);
    support::eventually("the secret is removed", [&] { return !fs::exists(secret); });
  }

  TEST_CASE("a server is never started without arguments") {
    LocalHost host;
    REQUIRE(host.executor->stage(support::to_stage(support::new_server())));
    REQUIRE(host.executor->activate(support::new_server().version));
    const auto started = host.executor->start({});
    REQUIRE_FALSE(started);
    CHECK(started.error().code == base::ErrorCode::invalid);
  }

  TEST_CASE("a server of this host is not taken for that of another host with the same port") {
    support::in_own_network([] {
      const support::ServerProcess server(
          {.release = old_server(), .arguments = {"-a", "0.0.0.0"}});
      plan::Node node{.client = {"192.0.2.9", server.port()}};
      node.executor.dir = server.dir() / "state";
      CHECK_FALSE(platform::make_executor(node)->facts()->running);
      node.monitor = {"localhost", 8222};  // so the client address is an advertised one
      CHECK(platform::make_executor(node)->facts()->running);
    });
  }

  TEST_CASE("a pid file that is older than its process is ignored") {
    support::ServerProcess server({.release = old_server(), .name = "A"});
    LocalHost host;
    host.node.pid_file = host.dir.file("old.pid", std::to_string(server.pid()) + "\n");
    host.again();
    CHECK_FALSE(host.facts().running);  // the process listens on another port
    host.node.client.port = server.port();
    host.again();
    CHECK(host.facts().running->id.pid == server.pid());
  }
}
