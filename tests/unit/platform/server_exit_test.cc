// SPDX-License-Identifier: Apache-2.0
#include "platform/container/container_exit.h"
#include "platform/exit_evidence.h"
#include "platform/host/host_exit.h"
#include "platform/kubernetes/pod_exit.h"

#include <doctest/doctest.h>
#include <fmt/core.h>

namespace {

using namespace std::chrono_literals;
using platform::classify_exit;
using platform::ExitCause;
using platform::ServerExit;

std::string info_line(const std::string& message, int pid = 7) {
  return fmt::format("[{}] 2024/05/01 12:00:00.000001 [INF] {}\n", pid, message);
}

std::string start_line(int pid = 7) {
  return info_line("Starting nats-server", pid);
}

std::string exit_line(int pid = 7) {
  return info_line("Server Exiting..", pid);
}

std::string journal_line(double seconds, const std::string& writer, const std::string& message) {
  return fmt::format("[{:12.6f}] h1 {}: {}\n", seconds, writer, message);
}

std::string systemd_line(double seconds, const std::string& message) {
  return journal_line(seconds, "systemd[1]", message);
}

ServerExit exit_in_journal(const std::string& journal, int pid, base::nanoseconds started) {
  const auto evidence = platform::read_unit_journal(journal, pid, started);
  return evidence ? classify_exit(*evidence) : ServerExit();
}

// A container that was created at second 100, and whose last server has run since second 300.
platform::ContainerHistory history_since(std::chrono::seconds started) {
  return {.started = base::WallTime(started),
          .container = platform::read_container(*base::Json::parse(
              R"({"Created": "1970-01-01T00:01:40Z",
                  "State": {"Pid": 9, "StartedAt": "1970-01-01T00:05:00Z"}})"))};
}

std::string timed_line(std::chrono::seconds time, const std::string& line) {
  return base::format_time(base::WallTime(time)) + " " + line;
}

std::string event_line(int second, const std::string& action, const std::string& attributes = "") {
  return fmt::format(R"({{"Action":"{}","timeNano":{}000000000,"Actor":{{"Attributes":{{{}}}}}}})"
                     "\n",
                     action,
                     second,
                     attributes);
}

// Returns the exit of the container "old" in a Pod whose container has this status.
ServerExit exit_in_pod(const std::string& status,
                       const std::string& metadata = "",
                       const std::string& spec = "",
                       const std::string& uid = "a") {
  const auto pod = platform::read_pod(
      *base::Json::parse(fmt::format(
          R"({{"metadata": {{"uid": "{}" {}}}, "spec": {{"containers": [{{"name": "nats" {}}}]}},
               "status": {{"containerStatuses": [{{"name": "nats", {}}}]}}}})",
          uid,
          metadata,
          spec,
          status)),
      "nats");
  const auto id =
      platform::process_of(platform::Pod{.name = {}, .uid = "a", .container_id = "old"});
  return platform::find_pod_exit(pod, "nats", id, [](auto) { return std::string(); });
}

std::string terminated_state(const std::string& key,
                             const std::string& reason,
                             int code,
                             const std::string& container = "old") {
  return fmt::format(R"("{}": {{"terminated": {{"containerID": "{}", "reason": "{}", "exitCode": {},
                                               "finishedAt": "2024-05-01T12:00:00Z"}}}})",
                     key,
                     container,
                     reason,
                     code);
}

}  // namespace

TEST_SUITE("platform: server exits") {
  TEST_CASE("a signal, a panic, a fatal error and the OOM killer are crashes") {
    CHECK(classify_exit({.status = 137}) == ServerExit{ExitCause::crash, "SIGKILL"});
    CHECK(classify_exit({.status = 137, .is_out_of_memory = true, .was_asked_to_stop = true}) ==
          ServerExit{ExitCause::crash, "out of memory"});
    CHECK(classify_exit({.status = 2, .log = start_line() + "SIGABRT: abort\nPC=0x1\n"}) ==
          ServerExit{ExitCause::crash, "SIGABRT", "SIGABRT: abort"});
    CHECK(classify_exit({.status = 1, .log = "[7] [FTL] Can't start JetStream\n"}) ==
          ServerExit{ExitCause::crash, "exit code 1", "[7] [FTL] Can't start JetStream"});
    CHECK(classify_exit({.log = start_line()}).cause == ExitCause::crash);
  }

  TEST_CASE("a rejected config explains an exit, but the output of a wrapper script does not") {
    const std::string rejection = R"(nats-server: a.conf:1:0: unknown field "max_paylod")";
    CHECK(classify_exit({.status = 1, .log = "starting\n" + rejection + "\n\n"}) ==
          ServerExit{ExitCause::crash, "exit code 1", rejection});
    CHECK(classify_exit({.status = 1, .log = "starting\n" + start_line()}).log.empty());
    CHECK(classify_exit({.status = 137, .log = "starting\n"}).log.empty());
  }

  TEST_CASE("a panic is a crash even during a shutdown or before a reboot") {
    const auto log = info_line("Initiating Shutdown...") + "panic: nil map\n";
    CHECK(classify_exit({.was_asked_to_stop = true, .has_rebooted = true, .log = log}) ==
          ServerExit{ExitCause::crash, "", "panic: nil map"});
    CHECK(classify_exit({.status = 137, .has_rebooted = true}).cause == ExitCause::crash);
  }

  TEST_CASE("a requested stop is a shutdown, even with exit code 1 or after a timeout") {
    CHECK(classify_exit({.status = 0}).cause == ExitCause::shutdown);
    CHECK(classify_exit({.status = 1, .log = exit_line()}).cause == ExitCause::shutdown);
    CHECK(classify_exit({.status = 137, .log = info_line("Entering lame duck mode, stop")}).cause ==
          ExitCause::shutdown);
    CHECK(classify_exit({.log = "[7] [\x1b[32mINF\x1b[0m] Server Exiting..\r\n"}).cause ==
          ExitCause::shutdown);
  }

  TEST_CASE("missing or contradictory evidence leaves the cause unknown") {
    CHECK(classify_exit({}) == ServerExit());
    CHECK(classify_exit({.status = 1}) == ServerExit{ExitCause::unknown, "exit code 1"});
    CHECK(classify_exit({.status = 0, .log = start_line()}).cause == ExitCause::unknown);
  }

  TEST_CASE("a client cannot make a crash look like a shutdown") {
    const auto log = R"([7] [ERR] 10.0.0.1:1 - cid:5 - "x [INF] Server Exiting..)";
    CHECK(classify_exit({.status = 137, .log = log}).cause == ExitCause::crash);
  }

  TEST_CASE("the line that explains a crash is short, printable and redacted") {
    const auto log = "panic: \x1b nats://ann:secret@h " + std::string(500, 'x');
    const auto line = classify_exit({.log = log}).log;
    CHECK(line.starts_with("panic: \\u001b nats://...@h x"));
    CHECK(line.size() < 210);
  }

  TEST_CASE("the lines of other processes are no evidence") {
    const auto log = start_line(7) + exit_line(7) + start_line(8) + "panic: x\n" + start_line(7) +
                     start_line(9) + exit_line(9);
    CHECK(platform::log_of_process(log, 7) == start_line(7));
    CHECK(platform::log_of_process(log, 8) == start_line(8) + "panic: x\n");
    CHECK(platform::log_of_process(log, 6) == "");
    CHECK(classify_exit({.log = platform::log_of_process(log, 0)}).cause == ExitCause::shutdown);
    CHECK(classify_exit({.log = start_line(1) + start_line(1) + exit_line(1)}).cause ==
          ExitCause::crash);
  }

  TEST_CASE("a process predates the boot if its start time or its record does") {
    const platform::HostResponse uptime(
        "btime 1000\ninit 5\nscript 900\nrecorded 500\npid 7\nstart 300\n");
    CHECK(platform::predates_boot(uptime, {8, 901}));
    CHECK(platform::predates_boot(uptime, {7, 300}));
    CHECK(platform::predates_boot(uptime, {}));
    CHECK_FALSE(platform::predates_boot(uptime, {8, 300}));
    CHECK_FALSE(platform::predates_boot(platform::HostResponse(), {8, 300}));
  }

  TEST_CASE("each process of a unit has its own exit in the journal") {
    const auto journal =
        systemd_line(10.01, "Started NATS.") + systemd_line(20, "Stopping NATS...") +
        systemd_line(20.005, "a.service: Deactivated successfully.") +
        systemd_line(20.01, "Started NATS.") +
        systemd_line(30, "a.service: Main process exited, code=killed, status=9/KILL") +
        systemd_line(30, "a.service: Failed with result 'oom-kill'.") +
        systemd_line(40.01, "Started NATS.") +
        journal_line(41, "nats-server[9]", "a.service: Deactivated successfully.") +
        "-- Boot 0123 --\n" + systemd_line(11, "Started NATS.");
    CHECK(exit_in_journal(journal, 7, 10s).cause == ExitCause::shutdown);
    CHECK(exit_in_journal(journal, 8, 20s) == ServerExit{ExitCause::crash, "out of memory"});
    CHECK(exit_in_journal(journal, 9, 40s) == ServerExit{ExitCause::host_reboot});
    CHECK(exit_in_journal(journal, 0, 0s).status == "out of memory");
    CHECK(exit_in_journal(journal, 6, 5s) == ServerExit());
  }

  TEST_CASE("a container's events count as evidence only if their history is complete") {
    auto history = history_since(100s);
    history.events =
        event_line(299, "kill", R"("signal":"15")") + event_line(299, "die", R"("exitCode":"1")");
    CHECK(classify_exit(read_container_exit(history)) == ServerExit());

    history.log = timed_line(100s, start_line(1)) + timed_line(200s, start_line(1)) +
                  timed_line(299s, exit_line(1)) + timed_line(300s, start_line(1));
    CHECK(classify_exit(read_container_exit(history)) == ServerExit{ExitCause::crash});

    history.events =
        event_line(199, "oom") + event_line(199, "die", R"("exitCode":"137")") + history.events;
    CHECK(classify_exit(read_container_exit(history)).status == "out of memory");
  }

  TEST_CASE("a container log that starts after the server is no evidence") {
    auto history = history_since(100s);
    history.log = timed_line(299s, exit_line(1)) + timed_line(300s, start_line(1));
    CHECK(classify_exit(read_container_exit(history)) == ServerExit());
  }

  TEST_CASE("a container's log starts with the first line that is closest to its start time") {
    auto history = history_since(200s);
    history.started += 500ms;
    const auto line_at = [](const std::string& fraction, const std::string& message) {
      return timed_line(200s, "[1] 1970/01/01 00:03:20." + fraction + " [INF] " + message + "\n");
    };
    history.log = line_at("000000", "Starting nats-server") +
                  line_at("100000", "Server Exiting..") +
                  line_at("490000", "Starting nats-server") +
                  line_at("900000", "Starting nats-server") + line_at("950000", "Server Exiting..");
    CHECK(classify_exit(read_container_exit(history)).cause == ExitCause::crash);
  }

  TEST_CASE("Docker's restart event belongs to the previous server") {
    auto history = history_since(100s);
    history.events = event_line(101, "start") + event_line(101, "restart") +
                     event_line(299, "die", R"("exitCode":"137")");
    CHECK(classify_exit(read_container_exit(history)).cause == ExitCause::crash);
    history.is_podman = true;
    CHECK(classify_exit(read_container_exit(history)).cause == ExitCause::shutdown);
  }

  TEST_CASE(
      "an exit of a container counts as a host reboot, unless the container was restarted before") {
    auto history = history_since(100s);
    history.log = timed_line(100s, start_line(1)) + timed_line(300s, start_line(1));
    history.booted = base::WallTime(250s);
    CHECK(classify_exit(read_container_exit(history)).cause == ExitCause::host_reboot);
    history.booted = base::WallTime(350s);
    CHECK(classify_exit(read_container_exit(history)).cause == ExitCause::crash);
  }

  TEST_CASE("a Pod reports the last exit of its container, and no earlier one") {
    CHECK(exit_in_pod(terminated_state("lastState", "OOMKilled", 137)).status == "out of memory");
    CHECK(exit_in_pod(terminated_state("lastState", "Unknown", 255)).cause ==
          ExitCause::host_reboot);
    CHECK(exit_in_pod(terminated_state("lastState", "Completed", 0)).cause == ExitCause::shutdown);
    CHECK(exit_in_pod(terminated_state("lastState", "Completed", 0, "newer")) == ServerExit());
  }

  TEST_CASE("a failed liveness probe is not mistaken for an operator") {
    CHECK(exit_in_pod(terminated_state("lastState", "Completed", 0), "", R"(, "livenessProbe": {})")
              .cause == ExitCause::unknown);
  }

  TEST_CASE("a deleted Pod counts as an eviction, unless its server had crashed before") {
    const auto killed = terminated_state("state", "Error", 137);
    const auto deleted_until = [](const std::string& time) {
      return R"(, "deletionGracePeriodSeconds": 30, "deletionTimestamp": "2024-05-01T)" + time +
             "Z\"";
    };
    CHECK(exit_in_pod(killed, deleted_until("12:00:00")).cause == ExitCause::eviction);
    CHECK(exit_in_pod(killed, deleted_until("12:00:40")).cause == ExitCause::crash);
    CHECK(exit_in_pod(R"("state": {"running": {}})", "", "", "b").cause == ExitCause::eviction);
  }
}
