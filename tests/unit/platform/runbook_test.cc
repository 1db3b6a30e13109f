// SPDX-License-Identifier: Apache-2.0
#include "platform/runbook.h"

#include "base/process.h"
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
    const std::string install = "sudo install /d/releases/2.10.27/nats-server /bin/nats";
    CHECK(runbook_with(spec)->activate() == platform::Lines{install});
    spec.package = "nats-server";
    CHECK(runbook_with(spec)->activate() ==
          platform::Lines{"sudo dpkg-divert --rename /bin/nats", install});
    CHECK(runbook_with(spec)->revert().at(0).find("sudo dpkg-divert --no-rename --remove") !=
          std::string::npos);
    spec.is_diverted = true;
    CHECK(runbook_with(spec)->activate() == platform::Lines{install});
    CHECK(runbook_with(spec)->revert() ==
          platform::Lines{"sudo install /d/releases/2.10.27/previous /bin/nats"});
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
