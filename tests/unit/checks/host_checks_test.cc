// SPDX-License-Identifier: Apache-2.0
#include "checks/host_checks.h"

#include "actions/common/server.h"
#include "base/files.h"
#include "checks/cluster_checks.h"
#include "platform/platform.h"
#include "release/release_download.h"
#include "tests/support/findings.h"
#include "tests/support/ports.h"
#include "tests/support/wire.h"
#include "tests/unit/checks/check_fixture.h"

#include <algorithm>
#include <chrono>
#include <memory>

#include <doctest/doctest.h>
#include <elf.h>
#include <fmt/core.h>

TEST_SUITE("checks: hosts") {
  using namespace std::chrono_literals;
  using support::Ids;
  using support::problem_ids;

  TEST_CASE("an unreachable host is reported once, without follow-up findings") {
    CheckFixture before;
    const auto healthy = before.findings();
    CHECK_FALSE(support::finds(healthy, "host-unreachable"));
    auto& node = before.plan.nodes[1];
    node.executor = {.type = "docker", .container = "b", .socket = before.dir / "no-engine.sock"};
    before.executors["B"] = platform::make_executor(node);
    auto found = before.findings();
    std::erase_if(found, [&](const findings::Finding& finding) {
      return std::ranges::contains(healthy, finding);
    });
    CHECK(problem_ids(found) == Ids{"host-unreachable"});
    CHECK(findings::with_id(found, "host-unreachable").size() == 1);
    CHECK(support::finds(found, "host-unreachable", "B"));
  }

  TEST_CASE("the host of a node must run the server at its addresses") {
    CheckFixture before;
    const auto problems = [&] { return problem_ids(before.findings(checks::check_executors)); };
    const auto id_of = [&](const std::string& node) {
      return before.cluster.snapshot(before.clock.now()).find(node)->varz->server_id;
    };
    CHECK(problems().empty());
    SUBCASE("the host has that server") {
      before.host("A").server_id = id_of("A");
      CHECK(problems().empty());
    }
    SUBCASE("the host has the server of another node, or of another cluster") {
      before.plan.policy.accept = {{"config-edited", "disruptive-config-change"}};
      for (const auto& id : {id_of("B"), std::string("UNKNOWN")}) {
        before.host("A").server_id = id;
        CHECK(support::finds(before.findings(), "wrong-server", "A"));
      }
    }
    SUBCASE("the host gives no answer, and has the config of another node") {
      std::swap(before.plan.nodes[0].config, before.plan.nodes[1].config);
      CHECK(problems() == Ids{"wrong-server"});
    }
    SUBCASE("the config has a new name") {
      before.dir.file("A.conf", "server_name: renamed");
      CHECK(problems().empty());
    }
  }

  TEST_CASE("the process behind the client port must be the monitored server") {
    CheckFixture before;
    const auto problems = [&] { return problem_ids(before.findings(checks::check_processes)); };
    CHECK(problems().empty());
    auto& host = before.host("A").state;
    const auto& node = before.plan.nodes[0];
    SUBCASE("another process has the monitoring port") {
      host.running->listens = {node.client.port};
      CHECK(problems() == Ids{"wrong-server"});
    }
    SUBCASE("another program has the client port") {
      before.cluster.change("A", [](auto& a) { a.up = false; });
      host.running->listens = {node.client.port, node.monitor.port};
      CHECK(problems().empty());  // it may be the server, which is only slow
      host.running->listens = {node.client.port};
      CHECK(problems() == Ids{"wrong-server"});
      host.running.reset();  // it is down, which another check reports
      CHECK(problems().empty());
    }
    SUBCASE("the server is in lame duck mode") {
      host.running->listens = {node.monitor.port};
      CHECK(problems() == Ids{"not-accepting-clients"});
      host.running.reset();
      CHECK(problems() == Ids{"not-accepting-clients"});
    }
    SUBCASE("the process is not visible") {
      host.running.reset();
      host.busy_ports = {node.client.port};
      CHECK(problems() == Ids{"plan-mismatch"});
    }
  }

  TEST_CASE("a server must restart with the command line that it has") {
    CheckFixture before;
    const auto problems = [&] { return problem_ids(before.findings(checks::check_commands)); };
    auto& node = before.plan.nodes[0];
    auto& command = before.host("A").state.running->command;
    CHECK(problems().empty());
    SUBCASE("the plan has no command, whether or not the server runs") {
      node.config.clear();
      CHECK(problems() == Ids{"plan-mismatch"});
      before.host("A").state.running.reset();
      CHECK(problems() == Ids{"plan-mismatch"});
      node.executor.start = "sv up nats";
      CHECK(problems().empty());
    }
    SUBCASE("the plan lacks an argument") {
      command = {"nats-server", "--auth", "t0ken", "--config=" + node.config.string()};
      CHECK(problems() == Ids{"command-line-changes"});
      CHECK(to_line(before.findings(checks::check_commands).at(0)).find("t0ken") ==
            std::string::npos);
      node.args = {"--auth", "t0ken"};
      CHECK(problems().empty());
    }
    SUBCASE("a unit passes its own arguments, but the plan must name its config") {
      node.executor.service = "nats.service";
      command.emplace_back("--debug");
      CHECK(problems().empty());
      command = {"nats-server", "-c", "/etc/another.conf"};
      node.config.clear();
      CHECK(problems() == Ids{"plan-mismatch"});
    }
    SUBCASE("the server has no config file") {
      command = {"nats-server"};
      CHECK(problems() == Ids{"command-line-changes"});
    }
  }

  TEST_CASE("natsctl's directory must be writable and have room for the releases") {
    CheckFixture before;
    CHECK(before.findings(checks::check_disk_space).empty());
    before.host("A").state.may_write = false;
    before.host("B").state.free_bytes = 1024;
    const auto found = before.findings(checks::check_disk_space);
    CHECK(found.size() == 2);
    CHECK(support::finds(found, "directory-unusable", "A"));
    CHECK(support::finds(found, "disk-full", "B"));
  }

  TEST_CASE("the binary must run and have the plan's version") {
    CheckFixture before;
    CHECK(before.findings(checks::check_binary).empty());
    SUBCASE("another version") {
      before.plan.release.version = "2.10.99";
    }
    SUBCASE("no program") {
      before.plan.release.binary = before.dir.file("text", "text");
    }
    CHECK(problem_ids(before.findings(checks::check_binary)) == Ids{"wrong-release"});
  }

  TEST_CASE("a binary that cannot run locally must match the platform of the hosts") {
    CheckFixture before;
    const bool is_arm = release::this_platform().arch == "arm64";
    auto header = base::read_file(before.plan.release.binary)->substr(0, sizeof(Elf64_Ehdr));
    header[offsetof(Elf64_Ehdr, e_machine)] = static_cast<char>(is_arm ? EM_X86_64 : EM_AARCH64);
    before.plan.release.binary = before.dir.file("other-cpu", header);
    before.host("A").state.arch = is_arm ? "amd64" : "arm64";
    before.host("B").state.arch = release::this_platform().arch;
    const auto found = before.findings(checks::check_binary);
    CHECK(support::finds(found, "wrong-release", "B"));
    CHECK_FALSE(support::finds(found, "wrong-release", "A"));
    before.host("B").state.arch = before.host("A").state.arch;
    CHECK(problem_ids(before.findings(checks::check_binary)).empty());
  }

  TEST_CASE("a lame duck duration above the plan's is reported and waited for") {
    CheckFixture before;
    before.plan.policy.drain = {.duration = 30s, .grace = 1s};
    const auto is_reported = [&] {
      return support::finds(before.findings(checks::check_drain_time), "slow-drain", "A");
    };
    // A key that is missing from the config has the server's default.
    CHECK(is_reported());
    CHECK(actions::drain_limit(before.plan, before.plan.nodes[0]) > 2min);
    before.plan.nodes[0].config = before.dir.file(
        "A.conf", "server_name: A\nlame_duck_duration: \"30s\"\nlame_duck_grace_period: \"1s\"\n");
    CHECK_FALSE(is_reported());
    CHECK(actions::drain_limit(before.plan, before.plan.nodes[0]) < 1min);
    CHECK(actions::drain_limit(before.plan, before.plan.nodes[0], 10'000) > 130s);
    before.plan.nodes[0].config = before.dir / "no-such.conf";
    CHECK(actions::drain_limit(before.plan, before.plan.nodes[0]) > 2min);
  }

  TEST_CASE("an address that the next start adds must be free") {
    CheckFixture before;
    const auto problems = [&](int port) {
      before.dir.file("A.conf",
                      CheckFixture::config_of(before.plan.nodes[0]) +
                          fmt::format("websocket {{ listen: \"127.0.0.1:{}\" }}\n", port));
      return problem_ids(before.findings(checks::check_new_addresses));
    };
    const support::WireListener busy;
    CHECK(problems(busy.port()) == Ids{"port-in-use"});
    CHECK(problems(support::free_port()).empty());
  }

  TEST_CASE("a temporary node whose config cannot be created is an error") {
    CheckFixture before;
    CHECK(before.findings(checks::check_temp_node).empty());
    before.dir.file("B.conf",
                    CheckFixture::config_of(before.plan.nodes.at(1)) +
                        "authorization { user: only-here, password: x }\n");
    CHECK(support::finds(before.findings(checks::check_temp_node), "temp-node-not-created", "C"));
  }

  TEST_CASE("a temporary node reads the TLS files of another host only if that is accepted") {
    CheckFixture before;
    auto& temp = *before.plan.temp_node;
    const auto ids = [&] {
      return support::problem_ids(
          findings::blocking(before.findings(checks::check_temp_node), before.plan.policy.accept));
    };
    temp.node.executor.type = "ssh";
    temp.node.executor.dir = "/state/C";
    temp.node.executor.host = "h9";
    CHECK(before.findings(checks::check_temp_node).empty());
    for (const auto& node : before.plan.nodes) {
      before.dir.file(
          node.name + ".conf",
          CheckFixture::config_of(node) + "tls { cert_file: /a.pem, key_file: /a.key }");
    }
    temp.use = plan::TempNode::Use::automatic;
    CHECK(ids() == Ids{"temp-node-not-created"});  // the run goes on without it
    temp.use = plan::TempNode::Use::always;
    CHECK(ids() == Ids{"temp-node-files"});
    SUBCASE("it is accepted") {
      before.plan.policy.accept.add("temp-node-files");
    }
    SUBCASE("the node runs next to the member") {
      temp.node.executor = {};
    }
    CHECK(ids().empty());
  }

  TEST_CASE("a busy port of the temporary node is reported only if the node is used") {
    CheckFixture before;
    CHECK(before.findings(checks::check_temp_node).empty());
    const support::WireListener busy;
    before.plan.temp_node->node.client.port = busy.port();
    CHECK(support::finds(before.findings(checks::check_temp_node), "port-in-use", "C"));
    before.steps.list.clear();
    CHECK(before.findings(checks::check_temp_node).empty());
  }
}
