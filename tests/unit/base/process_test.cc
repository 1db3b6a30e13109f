// SPDX-License-Identifier: Apache-2.0
#include "base/process.h"

#include "base/files.h"
#include "base/piped_process.h"
#include "base/proc.h"
#include "net/listeners.h"
#include "tests/support/eventually.h"
#include "tests/support/temp_dir.h"

#include <algorithm>
#include <atomic>
#include <csignal>
#include <thread>

#include <arpa/inet.h>
#include <doctest/doctest.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

using namespace std::chrono_literals;

namespace {

base::Command shell(const std::string& script, base::nanoseconds timeout = 20s) {
  return {{"/bin/sh", "-c", script}, timeout};
}

std::string contents_of(const std::filesystem::path& file) {
  const auto text = base::read_file(file);
  return text ? *text : "";
}

}  // namespace

TEST_SUITE("base: process") {
  TEST_CASE("a command returns its exit code, stdout and stderr") {
    const auto outcome = base::run_command(shell("echo out; echo err >&2; exit 7"));
    REQUIRE(outcome);
    CHECK(outcome->status == 7);
    CHECK(outcome->output == "out\nerr\n");
  }

  TEST_CASE("the status of a command killed by a signal is 128 plus the signal number") {
    const auto outcome = base::run_command(shell("kill -9 $$"));
    REQUIRE(outcome);
    CHECK(outcome->status == 137);
  }

  TEST_CASE("a hanging command and its children are killed at the deadline") {
    support::TempDir dir;
    const auto file = (dir / "pid").string();
    const auto started_at = std::chrono::steady_clock::now();
    const auto outcome =
        base::run_command(shell("echo s3cret; sleep 60 & echo $! > " + file + "; wait", 500ms));
    REQUIRE_FALSE(outcome);
    CHECK(outcome.error().code == base::ErrorCode::timeout);
    CHECK(outcome.error().what.find("s3cret") == std::string::npos);
    CHECK(std::chrono::steady_clock::now() - started_at < 45s);
    const int grandchild = std::stoi(contents_of(file));
    support::eventually("the grandchild is gone", [&] { return !base::identify(grandchild); });
  }

  TEST_CASE("a command completes on exit, even if a background child keeps its output open") {
    const auto outcome = base::run_command(shell("sleep 60 & echo $!", 30s));
    REQUIRE(outcome);
    CHECK(::kill(std::stoi(outcome->output), SIGKILL) == 0);  // it was still there
  }

  TEST_CASE("the error for a missing binary names it") {
    const auto outcome = base::run_command({{"/nowhere/nats-server", "-v"}});
    REQUIRE_FALSE(outcome);
    CHECK(outcome.error().code == base::ErrorCode::not_found);
    CHECK(outcome.error().what.find("/nowhere/nats-server") != std::string::npos);
  }

  TEST_CASE("starting an invalid or missing binary is an error") {
    support::TempDir dir;
    const auto file = dir.file("program", "no machine code");
    std::filesystem::permissions(file, std::filesystem::perms::owner_all);
    const auto outcome = base::run_command({{file.string()}});
    REQUIRE_FALSE(outcome);
    CHECK(outcome.error().code == base::ErrorCode::io);
    CHECK(base::run_command({{"no-such-program"}}).error().code == base::ErrorCode::not_found);
  }

  TEST_CASE("commands of several threads get their own input and all of their output") {
    std::atomic<int> correct = 0;
    {
      std::vector<std::jthread> threads;
      for (char letter = 'a'; letter < 'i'; ++letter) {
        threads.emplace_back([&correct, text = std::string(500'000, letter)] {
          const auto outcome = base::run_command({.argv = {"cat"}, .input = text});
          if (outcome && outcome->output == text) ++correct;
        });
      }
    }
    CHECK(correct == 8);
  }

  TEST_CASE("a command's variable overrides the inherited one") {
    auto command = shell("echo $NATSCTL_NODE");
    command.environment = {{"NATSCTL_NODE", "A"}};
    CHECK(base::run_command(command)->output == "A\n");
  }

  TEST_CASE("a scoped process is ready at its marker line and stops with its owner") {
    auto scoped_process = base::ScopedProcess::start(
        {"/bin/sh", "-c", "echo Welcome; echo ready now; exec cat >/dev/null"}, "ready", 20s);
    REQUIRE_MESSAGE(scoped_process, (scoped_process ? "" : scoped_process.error().what));
    CHECK((*scoped_process)->answer() == "now");
    CHECK((*scoped_process)->is_alive());
    scoped_process->reset();  // returns although cat never exits by itself
  }

  TEST_CASE("a scoped process that exits immediately is reported with its output") {
    const auto answered =
        base::ScopedProcess::start({"/bin/sh", "-c", "echo ready never"}, "ready", 20s);
    REQUIRE(answered);
    CHECK((*answered)->answer() == "never");
    support::eventually("it is gone", [&] { return !(*answered)->is_alive(); });
    const auto failed = base::ScopedProcess::start(
        {"/bin/sh", "-c", "echo Welcome; echo 'no way' >&2"}, "ready", 20s);
    REQUIRE_FALSE(failed);
    CHECK(failed.error().code == base::ErrorCode::io);
    CHECK(failed.error().what == "no way");
    const auto silent = base::ScopedProcess::start({"/bin/cat"}, "ready", 100ms);
    REQUIRE_FALSE(silent);
    CHECK(silent.error().code == base::ErrorCode::timeout);
  }

  TEST_CASE(
      "a detached server has its own session, no blocked signals and no inherited descriptors") {
    support::TempDir dir;
    const int leaky = ::open("/dev/null", O_RDONLY);  // not close-on-exec
    sigset_t blocked;
    sigset_t before;
    sigemptyset(&blocked);
    sigaddset(&blocked, SIGINT);
    pthread_sigmask(SIG_BLOCK, &blocked, &before);
    const auto pid =
        base::start_detached({{"/bin/sh",
                               "-c",
                               "ls /proc/self/fd | wc -l; grep SigBlk /proc/self/status;"
                               "[ $(ps -o sid= -p $$) = $$ ] && echo own session"},
                              dir / "log",
                              {},
                              {}});
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
    ::close(leaky);
    REQUIRE(pid);
    ::waitpid(*pid, nullptr, 0);
    const auto result = contents_of(dir / "log");
    CAPTURE(result);
    CHECK(result.find("4\n") == 0);  // 0, 1, 2 and the directory that ls opens
    CHECK(result.find("SigBlk:\t0000000000000000") != std::string::npos);
    CHECK(result.find("own session") != std::string::npos);
  }

  TEST_CASE("a zombie or a process with a reused PID does not count as alive") {
    const auto pid = base::start_detached({{"/bin/sleep", "60"}, "/dev/null", {}, {}});
    REQUIRE(pid);
    const auto id = base::identify(*pid);
    REQUIRE(id);
    CHECK(base::is_alive(*id));
    CHECK_FALSE(base::is_alive({id->pid, id->start_ticks + 1}));
    ::kill(*pid, SIGKILL);
    support::eventually("it ends", [&] { return !base::is_alive(*id); });
    CHECK(base::reap(*pid));
  }

  TEST_CASE("detached processes are reaped together, and other children keep their exit status") {
    const auto detached = base::start_detached({{"/bin/true"}, "/dev/null", {}, {}});
    const auto other = base::start_piped({"/bin/true"}, STDERR_FILENO);
    REQUIRE((detached && other));
    support::eventually("both exit",
                        [&] { return !base::identify(*detached) && !base::identify(other->pid); });
    base::reap_detached();
    CHECK_FALSE(base::reap(*detached));
    CHECK(base::reap(other->pid));
  }

  TEST_CASE("a bound socket is listed as a listener only once it listens") {
    const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    REQUIRE(::bind(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0);
    socklen_t size = sizeof address;
    ::getsockname(fd, reinterpret_cast<sockaddr*>(&address), &size);
    const int port = ntohs(address.sin_port);
    const auto there = [&](const std::vector<net::Listener>& listeners) {
      return std::find_if(listeners.begin(), listeners.end(), [&](const auto& listener) {
        return listener.port == port && listener.host == "127.0.0.1";
      });
    };
    const auto bound_only = net::all_listeners();
    CHECK(there(bound_only) == bound_only.end());
    REQUIRE(::listen(fd, 1) == 0);
    const auto now = net::all_listeners();
    REQUIRE(there(now) != now.end());
    CHECK(net::read_sockets(::getpid()).contains(there(now)->inode));
    ::close(fd);
  }

  TEST_CASE("listening sockets are read from the kernel's table, whatever they are bound to") {
    const auto found = net::parse_listeners(
        "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  "
        "timeout inode\n"
        "   0: 0100007F:107E 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        "
        "0 4711 1\n"
        "   1: 0100007F:C0DE 0100007F:107E 01 00000000:00000000 00:00000000 00000000     0        "
        "0 4712 1\n"
        "   2: 00000000000000000000000000000000:1F90 00000000000000000000000000000000:0000 0A "
        "00000000:00000000 00:00000000 00000000  0 0 4713 1\n");
    REQUIRE(found.size() == 2);
    CHECK(found[0].host == "127.0.0.1");
    CHECK(found[0].port == 4222);
    CHECK(found[0].inode == 4711);
    CHECK(found[1].host == "::");
    CHECK(found[1].is_wildcard());
  }
}
