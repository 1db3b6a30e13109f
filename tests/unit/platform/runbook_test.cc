// SPDX-License-Identifier: Apache-2.0
#include "platform/runbook.h"

#include "base/files.h"
#include "base/process.h"
#include "tests/support/eventually.h"
#include "tests/support/temp_dir.h"

#include <memory>

#include <doctest/doctest.h>

namespace {

const plan::Release kRunbookRelease{
    .version = "2.10.27", .binary = "/opt/nats-server", .sha256 = {}, .image = "nats:2.10.27"};

std::unique_ptr<platform::Runbook> runbook_with(const plan::ExecutorSpec& spec) {
  return platform::make_runbook(
      {.name = "A", .monitor = {"127.0.0.1", 8222}, .config = "/a.conf", .executor = spec},
      kRunbookRelease);
}

}  // namespace

TEST_SUITE("platform: runbook") {
  TEST_CASE("commands for a remote unit run on its host, with sudo where the executor uses it") {
    const auto runbook =
        runbook_with({.type = "ssh", .dir = "/d", .host = "h1", .sudo = true, .service = "nats"});
    const auto restart = runbook->restart();
    REQUIRE(restart.size() == 1);
    CHECK(restart[0].starts_with("ssh -n h1 '"));
    CHECK(restart[0].find("sudo kill -USR2") != std::string::npos);
    CHECK(restart[0].ends_with("; sudo systemctl start nats'"));
    CHECK(
        runbook->request("/varz").starts_with("ssh -n h1 'curl -s http://127.0.0.1:8222/varz' ||"));
  }

  TEST_CASE("the binary of a unit is replaced, and diverted only if a package owns it") {
    plan::ExecutorSpec spec{.dir = "/d", .sudo = true, .service = "nats", .program = "/bin/nats"};
    const auto install = [](const std::string& binary, const std::string& model) {
      return "sudo install -T " + binary +
             " /bin/nats.new && sudo cp --attributes-only --preserve=all "
             "--no-preserve=timestamps " +
             model + " /bin/nats.new && sudo mv -fT /bin/nats.new /bin/nats";
    };
    const std::string staged = "/d/releases/2.10.27/nats-server";
    const std::string previous = "/d/releases/2.10.27/previous";
    CHECK(runbook_with(spec)->activate() == platform::Lines{install(staged, "/bin/nats")});
    spec.package = "nats-server";
    CHECK(runbook_with(spec)->activate() == platform::Lines{"sudo dpkg-divert --rename /bin/nats",
                                                            install(staged, "/bin/nats.distrib")});
    CHECK(runbook_with(spec)->revert().at(0).find("sudo dpkg-divert --no-rename --remove") !=
          std::string::npos);
    spec.is_diverted = true;
    CHECK(runbook_with(spec)->activate() == platform::Lines{install(staged, "/bin/nats")});
    CHECK(runbook_with(spec)->revert() == platform::Lines{install(previous, previous)});
  }

  TEST_CASE("the new and the restored binary of a unit keep the attributes of the original") {
    namespace fs = std::filesystem;
    const support::TempDir dir;
    const auto program = dir.file("nats-server", "old");
    const auto mode = fs::perms::owner_all | fs::perms::group_exec;
    fs::permissions(program, mode);
    dir.file("releases/2.10.27/nats-server", "new");
    const auto runbook = runbook_with({.dir = dir.path(), .service = "nats", .program = program});
    const auto follow = [&](const std::string& line, const std::string& content) {
      // No unit runs, so the comparison with its process is skipped.
      const auto result = base::run_command(
          {{"bash", "-c", "systemctl() { :; }; cmp() { cat >/dev/null; [ $1 = - ]; }\n" + line}});
      REQUIRE((result && result->ok()));
      CHECK(base::read_or_empty(program) == content);
      CHECK(fs::status(program).permissions() == mode);
    };
    follow(runbook->stage().at(1), "old");
    follow(runbook->activate().at(0), "new");
    follow(runbook->revert().at(0), "old");
  }

  TEST_CASE("there are no commands for a stopped server, unless natsctl has recorded its user") {
    const support::TempDir dir;
    const plan::Node node{.name = "A", .client = {"127.0.0.1", 1}, .executor = {.dir = dir.path()}};
    const auto read = [&] { return platform::make_runbook(node, {})->read_deployment({}); };
    const auto refused = read();
    REQUIRE_FALSE(refused);
    CHECK(refused.error().what.find("which OS user") != std::string::npos);

    platform::ServerContext context;
    context.attributes = "user 4711\ngroup 4711\ncapabilities 0000000000000000\n";
    dir.file("context", context.text());
    CHECK(read());

    // Only a switch from root can restore capabilities.
    context.attributes = "user 4711\ngroup 4711\ncapabilities 0000000000000400\n";
    dir.file("context", context.text());
    CHECK_FALSE(read());
    CHECK(platform::manual_user_switch(context, "0").find("--ambient-caps=-all,+cap_10") !=
          std::string::npos);
  }

  TEST_CASE("secret arguments pass ssh and sudo, and the server is not stopped without them") {
    const support::TempDir dir;
    const auto executable = [&](const std::string& name, const std::string& script) {
      std::filesystem::permissions(dir.file(name, "#!/bin/sh\n" + script + "\n"),
                                   std::filesystem::perms::owner_all);
    };
    executable("ssh", R"(exec env -i PATH="$PATH" sh -c "$2")");
    executable("sudo",
               R"([ "$1" != kill ] || exec touch "$0.stopped"; exec env -i PATH="$PATH" "$@")");
    executable("current/nats-server", R"(echo "$@" >"$0.part" && mv "$0.part" "$0.arguments")");
    const auto runbook = platform::make_runbook(
        {.name = "A",
         .args = {"--pass", "p"},
         .pid_file = dir.file("pid", "2147483647"),
         .executor = {.type = "ssh", .dir = dir.path(), .host = "h1", .sudo = true}},
        kRunbookRelease);
    const auto restart = [&](const std::string& variables) {
      const auto script = variables + " PATH=$0:$PATH\n" + runbook->restart().at(0);
      return base::run_command({{"bash", "-c", script, dir.path()}})->ok();
    };
    CHECK_FALSE(restart(""));
    CHECK_FALSE(std::filesystem::exists(dir / "sudo.stopped"));
    CHECK(restart(R"(SECRET_1=' a$b')"));
    CHECK(std::filesystem::exists(dir / "sudo.stopped"));
    const auto written = dir / "current/nats-server.arguments";
    support::eventually("the server has started", [&] { return std::filesystem::exists(written); });
    CHECK(base::read_or_empty(written).find("--pass  a$b") != std::string::npos);
  }

  TEST_CASE("the config test of each platform has the server's flags without their secrets") {
    for (const auto& spec : {plan::ExecutorSpec{.dir = "/d"},
                             plan::ExecutorSpec{.type = "docker", .container = "a"},
                             plan::ExecutorSpec{.type = "kubernetes", .pod = "nats-0"}}) {
      const plan::Node node{.name = "A",
                            .config = "/a.conf",
                            .args = {"--server_name=A", "--auth=s3cret", "--pid=a.pid"},
                            .executor = spec};
      const auto line = platform::make_runbook(node, kRunbookRelease)->test_config();
      CAPTURE(line);
      CHECK(line.contains("--server_name=A"));
      CHECK(line.contains("--auth=placeholder"));
      CHECK_FALSE(line.contains("s3cret"));
      CHECK_FALSE(line.contains("a.pid"));
    }
  }

  TEST_CASE("a container is drained and started again, and keeps its restart policy") {
    const auto runbook = runbook_with({.type = "docker", .container = "a"});
    const auto lines = runbook->restart();
    CHECK(lines.front().starts_with("docker kill --signal SIGUSR2 a"));
    CHECK(lines.back().find("docker start a") != std::string::npos);
    for (const auto& line : lines)
      CHECK(line.find("--restart") == std::string::npos);
    CHECK(runbook->signal(platform::Signal::reload) == "docker kill --signal SIGHUP a");
  }

  TEST_CASE("a Pod is deleted only after its template has changed, and a reload does not stop it") {
    const auto runbook = runbook_with({.type = "kubernetes", .container = "nats", .pod = "nats-0"});
    const auto activation = runbook->activate().at(0);
    const auto first_patch = activation.substr(0, activation.find("&&"));
    CHECK(first_patch.find(R"({"name":"nats","image":"nats:2.10.27"})") != std::string::npos);
    CHECK(first_patch.find("OnDelete") != std::string::npos);
    CHECK(runbook->restart().front().starts_with("kubectl delete pod nats-0"));
    CHECK(runbook->signal(platform::Signal::reload).ends_with("nats-server --signal reload=1"));
  }

  TEST_CASE("paths that a server has chosen do not become commands") {
    const support::TempDir dir;
    const std::string evil = "/dev/null/$(>made)'$(>made)\"$(>made)'\"";
    auto release = kRunbookRelease;
    release.sha256 = "00";
    const auto runbook = platform::make_runbook({.name = "A",
                                                 .monitor = {"127.0.0.1", 1},
                                                 .config = evil,
                                                 .args = {"--pass", "p", evil},
                                                 .pid_file = evil,
                                                 .executor = {.dir = evil},
                                                 .monitor_path = evil},
                                                release);
    for (const auto& lines : {runbook->stage(),
                              runbook->activate(),
                              runbook->revert(),
                              runbook->restart(),
                              platform::Lines{runbook->test_config(), runbook->request("/varz")}}) {
      for (const auto& line : lines) {
        // Without a PATH, the shell only expands the line.
        REQUIRE(base::run_command(
            {{"bash", "-c", "cd \"$0\"; PATH=/nowhere\n" + line + "\nwait", dir / ""}}));
        REQUIRE_MESSAGE(!std::filesystem::exists(dir / "made"), line);
      }
    }
  }
}
