// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "base/proc.h"
#include "base/process.h"
#include "base/text.h"
#include "net/transport.h"
#include "platform/host/host_executor.h"
#include "platform/host/process_audit.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/support/temp_dir.h"

#include <csignal>

#include <doctest/doctest.h>
#include <sys/wait.h>

namespace {

// Runs a bash script that starts ./nats-server, an idle program, and returns the IDs of the errors and
// risks of that process. `pose NAME COMMAND` runs a command as the child of a process with this name.
support::Ids problems_of_server(const std::string& script, plan::ExecutorSpec spec = {}) {
  const support::TempDir dir;
  const auto server = dir.file("nats-server", "#!/bin/sh\necho $$ >pid\nexec sleep 600\n");
  std::filesystem::permissions(server, std::filesystem::perms(0755));
  dir.file("run", "pose() { exec -a \"$1\" bash -c \"$2; exit\"; }\n" + script + "\n");
  const auto group = base::start_detached({.argv = {"/bin/bash", "run"},
                                           .log = dir / "log",
                                           .directory = dir.path(),
                                           .environment = std::nullopt});
  REQUIRE(group);
  support::eventually("the server runs",
                      [&] { return base::read_or_empty(dir / "pid").ends_with("\n"); });
  const auto pid = static_cast<int>(*base::parse_int(base::trim(base::read_or_empty(dir / "pid"))));
  support::eventually("it is idle", [&] {
    const auto words = base::read_command_line(pid);
    return words.size() == 2 && words.back() == "600";
  });
  spec.dir = dir / "state";
  platform::HostExecutor host({.name = "A", .executor = spec}, net::local_transport());
  const auto found = host.audit_server(*base::identify(pid));
  ::kill(-*group, SIGKILL);
  ::kill(pid, SIGKILL);
  ::waitpid(*group, nullptr, 0);
  REQUIRE(found);
  return support::problem_ids(*found);
}

}  // namespace

TEST_SUITE("platform: supervisors") {
  TEST_CASE("a supervised server is refused, also behind a wrapper") {
    for (const std::string script : {"pose /usr/bin/supervisord ./nats-server",
                                     "pose runsv ./nats-server",
                                     "pose s6-supervise ./nats-server",
                                     "pose 'PM2 v5.3.0: God Daemon' ./nats-server",
                                     "pose supervise \"sh -c './nats-server | cat'\""}) {
      CAPTURE(script);
      CHECK(problems_of_server(script) == support::Ids{"supervised"});
    }
  }

  TEST_CASE("a supervisor needs commands that install and start the server") {
    CHECK(problems_of_server("pose runsv ./nats-server", {.start = "s"}) ==
          support::Ids{"supervised"});
    CHECK(problems_of_server("pose runsv ./nats-server", {.start = "s", .install = "i"}).empty());
  }

  TEST_CASE("a shell loop that would restart the server is a risk") {
    for (const std::string script : {"while true; do\n  ./nats-server -c a.conf\n  sleep 1\ndone",
                                     "sh -c 'until ./nats-server | tee out; do sleep 1; done'"}) {
      CAPTURE(script);
      CHECK(problems_of_server(script) == support::Ids{"restart-loop"});
    }
  }

  TEST_CASE("a PID file of the start script is a risk, unless that script starts the next server") {
    const auto* script = "sh -c 'echo $$ >nats.pid; exec ./nats-server' &";
    CHECK(problems_of_server(script) == support::Ids{"stale-pid-file"});
    CHECK(problems_of_server(script, {.start = "s"}).empty());
    CHECK(problems_of_server("echo 1 >other.pid; ./nats-server &").empty());
    CHECK(platform::audit_pid_files({"/run/nats/nats.pid"}, "nats.pid", {.name = "A"}).empty());
  }

  TEST_CASE("a server from a terminal or a script is not supervised") {
    for (const std::string script :
         {"./nats-server; echo stopped",
          "nohup ./nats-server &",
          "setsid ./nats-server & wait",
          "pose 'tmux: server' ./nats-server",
          "until true; do sleep 1; done\n./nats-server -c a.conf; exit",
          "echo a | { while read -r name; do sleep 600 & ./nats-server -c $name.conf & done; "
          "until [ -z \"$(jobs)\" ]; do wait; done; }",
          "pose supervisord \"echo './nats-server; exit' | bash\""}) {
      CAPTURE(script);
      const auto problems = problems_of_server(script);
      CHECK_MESSAGE(problems.empty(), base::join({problems.begin(), problems.end()}, ", "));
    }
  }

  TEST_CASE("a systemd unit that the plan does not name is refused, also behind a wrapper") {
    const auto audit = [](const std::string& lines) {
      const auto parents = platform::HostResponse::read("natsctl-host\n" + lines);
      REQUIRE(parents);
      return support::problem_ids(platform::audit_supervisor(*parents, {.name = "A"}));
    };
    CHECK(audit("process 7\nunit.7 nats.service\n") == support::Ids{"supervised"});
    CHECK(audit("process 7\nprocess 6\nunit.6 nats.service\n") == support::Ids{"supervised"});
    CHECK(audit("process 7\nuser_unit.7 yes\n").empty());  // in the unit of a terminal program
  }
}
