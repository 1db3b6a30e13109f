// SPDX-License-Identifier: Apache-2.0
#include "base/descriptor.h"
#include "base/shell.h"
#include "base/text.h"
#include "net/listeners.h"
#include "net/socket.h"
#include "net/transport.h"
#include "platform/host/host_executor.h"
#include "platform/host/process_audit.h"
#include "platform/host/systemd_unit.h"
#include "tests/support/findings.h"
#include "tests/support/ports.h"
#include "tests/support/temp_dir.h"
#include "tests/unit/platform/audit_findings.h"

#include <set>

#include <doctest/doctest.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

namespace {

using base::ErrorCode;
using platform::HostResponse;

// Output of `systemctl show` for Debian 12's unit of nats-server 2.9.10.
std::vector<std::string> debians_unit() {
  return {"LoadState=loaded",
          "UnitFileState=enabled",
          "NeedDaemonReload=no",
          "ExecStop={ path=/bin/kill ; argv[]=/bin/kill -s SIGINT $MAINPID ; pid=0 }",
          "KillSignal=15",
          "TimeoutStopUSec=1min 30s",
          "Restart=no",
          "LimitNOFILE=524288"};
}

findings::Findings audit_of(const std::string& from = "", const std::string& to = "") {
  auto lines = debians_unit();
  for (auto& line : lines) {
    if (!from.empty() && line.starts_with(from)) line = to;
  }
  return platform::audit_unit(platform::SystemdUnit::read("nats-server.service", lines),
                              {.name = "A"});
}

}  // namespace

TEST_SUITE("platform: hosts") {
  TEST_CASE("quoted arguments reach a shell unchanged") {
    CHECK(base::shell_word("/etc/nats.conf") == "/etc/nats.conf");
    CHECK(base::shell_word("") == "''");
    CHECK(base::shell_line({"echo", "it's $HOME", ";"}) == R"(echo 'it'\''s $HOME' ';')");
    for (const auto* word : {"a b", "it's", "$(reboot)", "`x`", "\\", "\"", "*", "-n", "\n"}) {
      const auto outcome = base::run_command({{"sh", "-c", "printf %s " + base::shell_word(word)}});
      REQUIRE(outcome);
      CHECK(outcome->output == word);
    }
  }

  TEST_CASE("a new server gets every variable of its predecessor, also those no shell can export") {
    platform::ServerContext context;
    context.environment = {{"A.B", "$x 'y' \"z\""}, {"a-b", ""}, {"PATH", "/bin"}, {"UID", "7"}};
    const auto variables = [](const std::string& output) {
      const auto entries = base::split(output, '\0');
      return std::set<std::string>(entries.begin(), entries.end());
    };
    const std::set<std::string> all = {"", "A.B=$x 'y' \"z\"", "a-b=", "PATH=/bin", "UID=7"};
    const std::vector<std::string> show = {"/bin/cat", "/proc/self/environ"};
    base::Command started{{"env", "-i", "sh", "-s"}};
    started.input = platform::start_script(context, show, platform::Output::inherited);
    const auto by_natsctl = base::run_command(started);
    REQUIRE(by_natsctl);
    CHECK(variables(by_natsctl->output) == all);

    const support::TempDir dir;
    context.directory = dir / "";
    std::string saved;
    for (const auto& [name, value] : context.environment)
      saved.append(name).append("=").append(value).push_back('\0');
    const auto launcher = platform::manual_launch_command(context, "");
    const auto by_hand = base::run_command(
        {.argv = {"sh", "-c", launcher + " " + base::shell_line(show)}, .input = saved});
    REQUIRE(by_hand);
    CHECK(variables(by_hand->output) == all);
  }

  TEST_CASE("output of the login shell before a host's facts is ignored") {
    const auto answer = HostResponse::read(
        "Welcome!\nnatsctl-host\nos Linux\narch x86_64\nfree 1000\nactive 2.9.10\nrelease 2.9.10\n"
        "release 2.10.27\nlistener 0100007F:107E 11\nlistener 00000000:0016 12\npid 77\nstart "
        "5000\n"
        "program /dir/releases/2.9.10/nats-server\nargument nats-server\nargument -c\n"
        "argument /a b.conf\nsocket 11\nsocket 99\n");
    REQUIRE(answer);
    const auto facts = platform::read_facts(*answer, "/dir");
    CHECK(facts.os == "linux");
    CHECK(facts.arch == "amd64");
    CHECK(facts.free_bytes == 1'024'000);
    CHECK(facts.may_write);
    CHECK(facts.active_release == "2.9.10");
    CHECK(facts.releases == std::vector<std::string>{"2.9.10", "2.10.27"});
    CHECK(facts.busy_ports == std::vector{22, 4222});
    REQUIRE(facts.running);
    CHECK(facts.running->id == base::ProcessId{77, 5000});
    CHECK(facts.running->listens == std::vector{4222});
    CHECK(facts.running->command == std::vector<std::string>{"nats-server", "-c", "/a b.conf"});
    CHECK(facts.running->release == "2.9.10");
    CHECK(platform::read_facts(*answer, "/another").running->release == "");
  }

  TEST_CASE("the process behind a port is found, however many files it had open before") {
    const int port = support::free_port();
    base::Descriptor first(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const auto address = net::socket_addresses({"127.0.0.1", port});
    REQUIRE(::bind(*first, address->ai_addr, address->ai_addrlen) == 0);
    REQUIRE(::listen(*first, 1) == 0);
    const base::Descriptor late(::fcntl(*first, F_DUPFD_CLOEXEC, 200));
    SUBCASE("few") {}
    SUBCASE("many") {
      first = base::Descriptor();
    }

    const support::TempDir dir;
    plan::Node node{.name = "A", .client = {"127.0.0.1", port}};
    node.executor.dir = dir / "A";
    CHECK(net::listener_on(node.client) == ::getpid());
    const auto facts = platform::HostExecutor(node, net::local_transport()).facts();
    REQUIRE((facts && facts->running));
    CHECK(facts->running->id.pid == ::getpid());
  }

  TEST_CASE("a record applies only to the process with its PID and start time") {
    const std::string process = "natsctl-host\npid 77\nstart 5000\nprogram /usr/sbin/nats-server\n";
    const auto same = HostResponse::read(process + "record 77 5000 2.9.10\n");
    CHECK(platform::read_facts(*same, "/dir").running->release == "2.9.10");
    const auto older = HostResponse::read(process + "record 77 4000 2.9.10\n");
    CHECK(platform::read_facts(*older, "/dir").running->release == "");
  }

  TEST_CASE("foreign output is not parsed as a host response") {
    CHECK_FALSE(HostResponse::read(""));
    CHECK_FALSE(HostResponse::read("This account is not available.\n"));
  }

  TEST_CASE(
      "an ssh failure has a cause and a remedy, and is classified as transient or permanent") {
    struct Row {
      const char* result;
      const char* part;
      ErrorCode code;
    };

    for (const auto& [result, part, code] : std::vector<Row>{
             {"ssh: connect to host h1 port 22: Connection refused",
              "start sshd",
              ErrorCode::timeout},
             {"@@@\n@ WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED! @\nHost key verification "
              "failed.",
              "ssh-keygen -R",
              ErrorCode::refused},
             {"Host key verification failed.", "connect once manually", ErrorCode::refused},
             {"deploy@h1: Permission denied (publickey).", "authorized_keys", ErrorCode::refused},
             {"client_loop: send disconnect: Broken pipe",
              "connection lost",
              ErrorCode::timeout}}) {
      const auto error = net::ssh_error("h1", result);
      CAPTURE(error.what);
      CHECK(error.what.starts_with("h1: "));
      CHECK(error.what.find(part) != std::string::npos);
      CHECK(error.code == code);
    }
  }

  TEST_CASE("a failed host command has a cause and a remedy") {
    plan::ExecutorSpec spec{.dir = "/var/lib/natsctl/A", .service = "nats-server.service"};
    const auto unmet = [&](const std::string& result) {
      return platform::host_error("h1", spec, {1, "", result});
    };
    CHECK(unmet("sudo: a password is required").code == ErrorCode::refused);
    CHECK(unmet("cat: write error: No space left on device")
              .what.find("free disk space in /var/lib/natsctl/A") != std::string::npos);
    CHECK(unmet("mkdir: cannot create directory '/var/lib/natsctl': Permission denied")
              .what.find("--sudo") != std::string::npos);
    CHECK(unmet("Failed to start: Unit nats-server.service is masked.")
              .what.find("systemctl unmask nats-server.service") != std::string::npos);
    CHECK(platform::host_error("h1", spec, {2, "", "x: file not found"}).code ==
          ErrorCode::not_found);
    const base::CommandResult denied{4, "", "ls: /proc/7/fd: Permission denied\nanother user\n"};
    CHECK(
        platform::host_error("h1", spec, denied).what.starts_with("h1: another user (use --sudo"));
    spec.sudo = true;
    CHECK(unmet("sudo: a password is required").what.find("sudoers") != std::string::npos);
    CHECK(unmet("sudo: sorry, you must have a tty to run sudo").what.find("!requiretty") !=
          std::string::npos);
  }

  TEST_CASE("the audit of a unit yields errors and notes") {
    using support::Ids;
    using support::problem_ids;
    CHECK(problem_ids(audit_of()).empty());
    CHECK(reports(audit_of(), "abrupt-stop", "ExecStop"));  // it sends SIGINT
    const auto drains = audit_of("ExecStop", "ExecStop={ argv[]=/bin/kill -s SIGUSR2 $MAINPID }");
    CHECK_FALSE(reports(drains, "abrupt-stop", "ExecStop"));
    CHECK(reports(drains, "abrupt-stop", "1m30s"));
    CHECK(problem_ids(audit_of("LoadState", "LoadState=not-found")) == Ids{"plan-mismatch"});
    CHECK(problem_ids(audit_of("LoadState", "LoadState=masked")) == Ids{"unit-unusable"});
    CHECK(problem_ids(audit_of("UnitFileState", "UnitFileState=masked-runtime")) ==
          Ids{"unit-unusable"});
    const auto notes = [](const std::string& property, const std::string& value, const char* id) {
      const auto found = audit_of(property, property + "=" + value);
      return reports(found, id) && problem_ids(found).empty();
    };
    CHECK(notes("NeedDaemonReload", "yes", "unit-settings"));
    CHECK_FALSE(notes("Restart", "always", "unit-settings"));
  }

  TEST_CASE("a limit that the next process cannot get is an error unless a command starts it") {
    const auto audit = [](const std::string& output, const std::string& start) {
      const auto trial = HostResponse::read("natsctl-host\n" + output + "status 0\n");
      REQUIRE(trial);
      return platform::audit_process(*trial, {.name = "A", .executor = {.start = start}}, {});
    };
    const std::string lost = "lost limit nofile=3000:4000\n";
    CHECK(audit("", "").empty());
    CHECK(support::problem_ids(audit(lost, "")) == support::Ids{"process-changes"});
    CHECK(support::problem_ids(audit(lost, "./start")).empty());
    CHECK(reports(audit(lost, "./start"), "process-may-change", "nofile=3000:4000"));
  }

  TEST_CASE("arguments that were edited in the unit since the server's start are a risk") {
    const auto problems = [](const std::string& command) {
      auto unit = platform::SystemdUnit::read(
          "nats.service",
          {"LoadState=loaded",
           "Environment=\"OPTS=-c /a b.conf\" PORT=4222",
           "ExecStart={ path=/bin/nats-server ; argv[]=" + command + " ; ignore_errors=no }"});
      unit.running_context.arguments = {"/bin/nats-server", "-c", "/a b.conf", "--port=4222"};
      unit.running_context.environment = {{"OPTS", "-c /a b.conf"}, {"PORT", "4222"}};
      return support::problem_ids(platform::audit_unit(unit, {}));
    };
    CHECK(problems("/bin/nats-server -c /a b.conf --port=4222").empty());
    CHECK(problems("/bin/nats-server $OPTS --port=${PORT}").empty());
    CHECK(problems("/bin/wrapper start").empty());
    CHECK(problems("/bin/nats-server $OPTS") == support::Ids{"command-line-changes"});
  }

  TEST_CASE("process attributes that a restart by the unit would lose block the upgrade") {
    auto unit = platform::SystemdUnit::read("nats-server.service",
                                            {"LoadState=loaded",
                                             "LimitNOFILE=524288",
                                             "LimitNOFILESoft=1024",
                                             "User=nats",
                                             "UserId=101"});
    const auto found = [&](const char* present, const std::string& what) {
      unit.running_context = platform::ServerContext::read(present);
      return reports(platform::audit_unit(unit, {}), "process-changes", what);
    };
    CHECK(found("limit nofile=800000:800000\n", "from 800000:800000 to 1024:524288"));
    // nats-server raises its soft limit to the hard one when it starts.
    CHECK_FALSE(found("limit nofile=524288:524288\n", ""));
    CHECK_FALSE(found("limit nofile=4096:4096\n", ""));  // it gets more
    CHECK(found("user 102\n", "User from 102 to 101"));
    CHECK(found("user 101\ndirectory /srv/nats\n", "WorkingDirectory from /srv/nats to /"));
    CHECK_FALSE(found("user 101\ndirectory /\n", ""));

    unit =
        platform::SystemdUnit::read("nats.service", {"LoadState=loaded", "UMask=0022", "Nice=0"});
    CHECK(found("nice -5\n", "Nice from -5 to 0"));
    CHECK(found("umask 0077\n", "UMask from 0077 to 0022"));
    CHECK(found("user 1000\n", "User from 1000 to 0"));
    unit.is_user_unit = true;
    CHECK_FALSE(found("user 1000\numask 0022\nnice 0\n", ""));

    unit = platform::SystemdUnit::read("nats.service",
                                       {"LoadState=loaded", "GroupId=7", "GroupIds=7 110"});
    CHECK(found("group 8\n", "Group from 8 to 7"));
    CHECK(found("group 7\ngroups 7,11\n", "SupplementaryGroups from 11 to 7 110"));
    CHECK_FALSE(found("group 7\ngroups 7,110\n", ""));
  }

  TEST_CASE("variables that a unit's next start changes are reported by name") {
    auto unit = platform::SystemdUnit::read(
        "nats.service", {"LoadState=loaded", R"(Environment=A=1 "B=x \"y" C=overridden)"});
    unit.environment_files = "# D=comment\nC = one two \nD='a\nb\\'\nE=\"\\$\\x\"\nF=a\\\nb\nG=";
    unit.inherited_variables = {"DISPLAY"};
    auto& running = unit.running_context.environment;
    running = {{"A", "1"},
               {"B", "x \"y"},
               {"C", "one two"},
               {"D", "a\nb\\"},
               {"E", "$\\x"},
               {"F", "ab"},
               {"G", ""},
               {"DISPLAY", ":0"},
               {"CPU_PRESSURE_WATCH", "/dev/null"},
               {"IO_PRESSURE_WRITE", "c29tZQ=="},
               {"DEBUG_INVOCATION", "1"},
               {"INVOCATION_ID", "1"}};
    CHECK(support::problem_ids(platform::audit_unit(unit, {})).empty());
    running.erase("A");
    running["C"] = running["PASSWORD"] = "secret";
    CHECK(reports(platform::audit_unit(unit, {}),
                  "environment-changes",
                  "A is added, C is changed, PASSWORD is removed"));
    unit.unreadable_files = {"/etc/default/nats"};
    CHECK(reports(platform::audit_unit(unit, {}), "environment-changes", "/etc/default/nats"));
  }
}
