// SPDX-License-Identifier: Apache-2.0

// A rollback undoes one change, on the servers that it touched, and no later one (invariant I47).
#include "base/files.h"
#include "base/text.h"
#include "run/cluster_history.h"
#include "tests/scenario/simulation/scenario.h"

#include <functional>

#include <doctest/doctest.h>

namespace {

// Plays `before`, and then `after` with each form of the command in place of ROLLBACK.
void play_both_rollbacks(const std::string& before, const std::string& after) {
  for (const std::string form : {"rollback", "rollback plan.yaml --state-dir state/carol"}) {
    INFO(form);
    simulation::Scenario().play(before + base::replace_all(after, "ROLLBACK", form));
  }
}

// Changes the newest entry in the history of one host.
void edit_last_entry(simulation::Scenario& scenario,
                     const std::string& host,
                     const std::function<void(run::HistoryEntry&)>& edit) {
  auto& text = scenario.world().hosts.at(host).history.text;
  const auto json = base::Json::parse(base::split(base::trim(text), '\n').back());
  REQUIRE(json);
  auto change = run::stored_change_from_json(*json);
  REQUIRE(change);
  edit(change->entry);
  text = run::with_history_entry(text, change->entry);
}

constexpr const char* kUpgradedCluster = R"(
cluster A,B,C
$ natsctl upgrade plan.yaml --yes
expect exit 0
)";

constexpr const char* kReloadedCluster = R"(
cluster A,B,C
write new/common.conf 'ping_max: 7'
$ natsctl reload plan.yaml --yes --config new
expect exit 0
)";

constexpr const char* kRefusedRollback = R"(
$ natsctl rollback plan.yaml --yes --state-dir state/bob
expect exit 3
expect A,B,C started 2.14.5
)";

}  // namespace

TEST_SUITE_BEGIN("the scope of a rollback");

// ---- only the servers that the change touched

TEST_CASE("rollback: after one lagging server was upgraded, only that server goes back") {
  play_both_rollbacks(R"(
cluster A,B,C
A restarts-with 2.14.5
B restarts-with 2.14.5
$ natsctl upgrade plan.yaml --yes
expect exit 0
)",
                      R"(
$ natsctl ROLLBACK --yes
expect exit 0
expect C runs 2.14.4
expect A,B started 2.14.5
expect not file hosts/A/releases/2.14.4
)");
}

TEST_CASE("rollback: a server that an operator upgraded during a pause stays as it is") {
  play_both_rollbacks(R"(
cluster A,B,C
at A/wait-for-reconnects: ctrl-c
$ natsctl upgrade plan.yaml --yes
expect exit 4
C restarts-with 2.14.5
)",
                      R"(
$ natsctl ROLLBACK --yes
expect exit 0
expect A,B runs 2.14.4
expect B unrestarted
expect C started 2.14.5
)");
}

TEST_CASE("rollback: a server that has started the run's release by itself is a risk") {
  simulation::Scenario scenario;
  scenario.play(R"(
cluster A,B,C
at A/wait-for-reconnects: ctrl-c
$ natsctl upgrade plan.yaml --yes
)");
  auto& host = scenario.world().hosts.at("C");  // as if it shared the binary of A
  host.active_release = "2.14.5";
  host.next_binary = std::filesystem::absolute("hosts/C/releases/2.14.5/nats-server");
  scenario.play(R"(
C restarts
$ natsctl rollback --yes
expect exit 3
expect finding untouched-server C
expect A,C runs 2.14.5
copy --accept
expect exit 0
expect A,B,C runs 2.14.4
)");
}

TEST_CASE("rollback: a paused reload is not undone on a server that it has not reached") {
  play_both_rollbacks(R"(
cluster A,B,C
write new/common.conf 'ping_max: 7'
at A/reload-config: ctrl-c
$ natsctl reload plan.yaml --yes --config new
expect exit 4
write C/common.conf 'ping_max: 9'
)",
                      R"(
$ natsctl ROLLBACK --yes
expect exit 0
expect not file A/common.conf ping_max
expect file C/common.conf 'ping_max: 9'
expect not C reloaded
)");
}

TEST_CASE("rollback: a repeated one does not load the edit of another file") {
  simulation::Scenario().play(std::string(kReloadedCluster) + R"(
$ natsctl rollback --yes
append B/nats.conf 'debug: true'
$ natsctl rollback --yes
expect output 'Nothing to do'
expect not B loaded debug
)");
}

TEST_CASE("rollback: a reload is undone together with its failed attempt") {
  play_both_rollbacks(R"(
cluster A,B,C
write new/common.conf 'ping_max: 7'
at A/reload-config: ctrl-c
$ natsctl reload plan.yaml --yes --config new
$ natsctl abort
$ natsctl reload plan.yaml --yes --config new
expect exit 0
)",
                      R"(
$ natsctl ROLLBACK --yes
expect exit 0
expect not file A/common.conf ping_max
expect not file C/common.conf ping_max
)");
}

TEST_CASE("rollback: servers that came from different versions get no common one") {
  simulation::Scenario().play(R"(
cluster A,B,C
A restarts-with 2.14.3
$ natsctl upgrade plan.yaml --yes --accept three-versions
expect exit 0
$ natsctl rollback plan.yaml --yes
expect exit 3
expect output 'ran different versions'
$ natsctl rollback --yes --accept three-versions
expect A runs 2.14.3
expect B,C runs 2.14.4
)");
}

// ---- later changes

TEST_CASE("rollback: a later reload of the same file is a risk, even if its clock was behind") {
  simulation::Scenario scenario;
  scenario.play(std::string(kReloadedCluster) + R"(
export SUDO_USER bob
append new/common.conf 'debug: true'
$ natsctl reload plan.yaml --yes --config new --state-dir state/bob
)");
  for (const auto* host : {"A", "B", "C"}) {
    edit_last_entry(scenario, host, [](run::HistoryEntry& entry) {
      entry.updated = entry.started -= std::chrono::minutes(5);
    });
  }
  scenario.play(R"(
$ natsctl rollback plan.yaml --dry-run
expect output 'last change: reload by bob@'
expect exit 0
$ natsctl rollback --yes
expect exit 3
expect finding changed-since A
expect output 'the reload by bob@'
expect not output 'outside natsctl'
expect A,B,C loaded debug
copy --accept
expect exit 0
expect not file A/common.conf debug

# The acceptance does not cover the next edit.
write A/common.conf 'ping_max: 9'
$ natsctl rollback --yes
expect finding changed-since A
)");
}

TEST_CASE("rollback: a later reload is named even if its backup is somewhere else") {
  simulation::Scenario().play(std::string(kReloadedCluster) + R"(
export SUDO_USER bob
edit plan.yaml 'dir: hosts/' 'dir: bob/'
append new/common.conf 'debug: true'
$ natsctl reload plan.yaml --yes --config new --state-dir state/bob
expect exit 0
$ natsctl rollback --yes
expect finding changed-since A
expect output 'the reload by bob@'
expect not output 'outside natsctl'
)");
}

TEST_CASE("rollback: a later reload is no risk if it changed another file, or was undone") {
  simulation::Scenario scenario;
  scenario.play(kReloadedCluster);
  SUBCASE("another file") {
    for (const std::string host : {"A", "B", "C"}) {
      scenario.world().write_file("other/" + host + ".conf",
                                  base::read_or_empty(host + "/nats.conf") + "debug: true\n");
    }
    scenario.play(
        "$ natsctl reload plan.yaml --yes --config other/{node}.conf --state-dir "
        "state/bob\nexpect A,B,C loaded debug");
  }
  SUBCASE("undone") {
    scenario.play(R"(
write new/common.conf 'ping_max: 8'
$ natsctl reload plan.yaml --yes --config new --state-dir state/bob
$ natsctl rollback --yes --state-dir state/bob
expect A,B,C loaded 'ping_max: 7'
)");
  }
  scenario.play(R"(
$ natsctl rollback --yes
expect exit 0
expect not file A/common.conf ping_max
)");
}

TEST_CASE("rollback: an operator's edit of the same file is a risk") {
  for (const std::string older_natsctl : {"", "yes"}) {
    for (const std::string form : {"rollback", "rollback plan.yaml"}) {
      simulation::Scenario scenario;
      scenario.play(kReloadedCluster);
      for (const auto& backup : std::filesystem::directory_iterator("hosts/B/config")) {
        if (!older_natsctl.empty()) CHECK(std::filesystem::remove(backup.path() / ".installed"));
      }
      scenario.play(base::replace_all(R"(
$ natsctl ROLLBACK --dry-run
expect exit 0
wait 20m
append B/common.conf 'debug: true'
B reloads
$ natsctl ROLLBACK --yes
expect exit 3
expect finding changed-since B
expect not finding changed-since A
expect output 'common.conf has been edited outside natsctl'
expect file B/common.conf debug
)",
                                      "ROLLBACK",
                                      form));
    }
  }
}

TEST_CASE("rollback: a file that is edited while the rollback is paused is not overwritten") {
  simulation::Scenario().play(std::string(kReloadedCluster) + R"(
at A/reload-config: ctrl-c
$ natsctl rollback --yes
expect exit 4
append C/common.conf 'debug: true'
$ natsctl resume
expect output changed-since
expect file C/common.conf debug
copy --accept
expect exit 0
expect not file C/common.conf ping_max
)");
}

TEST_CASE("rollback: a later upgrade is a risk that names it") {
  simulation::Scenario().play(std::string(kUpgradedCluster) + R"(
export SUDO_USER bob
binary next 2.14.6
$ natsctl upgrade plan.yaml --yes --to 2.14.6 --binary next --state-dir state/bob
expect exit 0
$ natsctl rollback --yes
expect exit 3
expect finding changed-since A
expect output 'the upgrade to 2.14.6 by bob@'
expect A,B,C runs 2.14.6
copy --accept
expect exit 0
expect A,B,C runs 2.14.4
)");
}

TEST_CASE("rollback: a later upgrade to the same version is a risk, and a restart is none") {
  simulation::Scenario().play(std::string(kUpgradedCluster) + R"(
export SUDO_USER bob
$ natsctl restart plan.yaml --yes --state-dir state/bob
$ natsctl rollback --dry-run
expect exit 0
$ natsctl rollback plan.yaml --yes --state-dir state/bob
$ natsctl upgrade plan.yaml --yes --state-dir state/bob
expect exit 0
$ natsctl rollback --yes
expect exit 3
expect output 'the upgrade to 2.14.5 by bob@'
expect A,B,C runs 2.14.5
copy --accept
expect exit 0
expect A,B,C runs 2.14.4
)");
}

TEST_CASE("rollback: a repeated one does not silently undo an operator's upgrade") {
  simulation::Scenario().play(std::string(kUpgradedCluster) + R"(
$ natsctl rollback plan.yaml --yes
B restarts-with 2.14.5
$ natsctl rollback plan.yaml --yes
expect exit 3
expect finding changed-since B
expect B runs 2.14.5
)");
}

// ---- kept binaries

TEST_CASE("rollback: a kept binary that differs from its checksum is not started") {
  play_both_rollbacks(kUpgradedCluster, R"(
binary hosts/B/releases/2.14.4/nats-server 2.14.4 defect=strict
$ natsctl ROLLBACK --yes
expect exit 3
expect finding kept-binary-changed B
expect A,B,C started 2.14.5
$ natsctl rollback plan.yaml --yes --to 2.14.4 --binary bin/2.14.4/nats-server
expect exit 0
expect A,B,C runs 2.14.4
)");
}

TEST_CASE("rollback: a kept binary without a checksum must report its version") {
  play_both_rollbacks(kUpgradedCluster, R"(
remove hosts/B/releases/2.14.4/sha256
$ natsctl ROLLBACK --dry-run
expect exit 0
binary hosts/B/releases/2.14.4/nats-server 2.12.15
$ natsctl ROLLBACK --yes
expect finding kept-binary-changed B
expect A,B,C started 2.14.5
)");
}

TEST_CASE("rollback: a kept binary that is replaced after the checks is not started") {
  simulation::Scenario().play(std::string(kUpgradedCluster) + R"(
at recover/B/move-clients: binary hosts/B/releases/2.14.4/nats-server 2.12.15
$ natsctl rollback --yes
expect not exit 0
expect output 'natsctl recorded'
expect B started 2.14.5
)");
}

// ---- the histories of the hosts

TEST_CASE("rollback: hosts that disagree about the last change are refused") {
  simulation::Scenario scenario;
  scenario.play(kUpgradedCluster);
  SUBCASE("another version") {
    edit_last_entry(scenario, "C", [](auto& entry) { entry.from = {"2.14.3"}; });
  }
  SUBCASE("another change, of that host alone") {
    edit_last_entry(scenario, "C", [](auto& entry) {
      entry.runs = {"x"};
      entry.from = {"2.14.3"};
      entry.servers = {"C"};
    });
  }
  SUBCASE("a changed server has no history") {
    scenario.world().hosts.at("C").history = {};
  }
  SUBCASE("only one host has a history") {
    edit_last_entry(scenario, "C", [](auto& entry) { entry.servers = {"C"}; });
    scenario.world().hosts.at("A").history = scenario.world().hosts.at("B").history = {};
  }
  scenario.play(std::string(kRefusedRollback) + "expect output 'the servers disagree'");
}

TEST_CASE("rollback: a host that has missed a change of the others does not disagree") {
  simulation::Scenario scenario;
  scenario.play(R"(
cluster A,B,C
$ natsctl upgrade plan.yaml --yes --only A,B
)");
  scenario.world().hosts.at("C").history = {};
  scenario.play(R"(
$ natsctl rollback plan.yaml --yes
expect exit 0
expect A,B,C runs 2.14.4
)");
}

TEST_CASE("rollback: one host cannot add another server to a change") {
  simulation::Scenario scenario;
  scenario.play(R"(
cluster A,B,C
A restarts-with 2.14.5
$ natsctl upgrade plan.yaml --yes
)");
  edit_last_entry(scenario, "C", [](auto& entry) {
    entry.servers.emplace_back("A");
    entry.updated += std::chrono::seconds(1);
  });
  scenario.play(R"(
$ natsctl rollback plan.yaml --yes
expect B,C runs 2.14.4
expect A runs 2.14.5
)");
}

TEST_CASE("rollback: a date in the future is refused, unless clock skew explains it") {
  simulation::Scenario scenario;
  scenario.play(kUpgradedCluster);
  edit_last_entry(scenario, "C", [](auto& entry) { entry.updated += std::chrono::minutes(10); });
  scenario.play("$ natsctl rollback plan.yaml --dry-run\nexpect exit 0");
  edit_last_entry(scenario, "C", [](auto& entry) { entry.updated += std::chrono::hours(1); });
  scenario.play(std::string(kRefusedRollback) + "expect output 'in the future'");
}

TEST_CASE("rollback: a takeover does not copy one host's claim to the others") {
  simulation::Scenario scenario;
  scenario.play(R"(
cluster A,B,C
at A/wait-for-reconnects: ctrl-c
$ natsctl upgrade plan.yaml --yes
)");
  edit_last_entry(scenario, "A", [](auto& entry) {
    entry.from = {"2.14.3"};
    entry.updated += std::chrono::seconds(1);
  });
  scenario.play("$ natsctl upgrade plan.yaml --yes --state-dir state/bob\nexpect exit 0");
  CHECK_FALSE(scenario.world().hosts.at("B").history.text.contains("2.14.3"));
}

TEST_CASE("rollback: a run record does not choose the version") {
  simulation::Scenario scenario;
  scenario.play(std::string(kUpgradedCluster) + R"(
at recover/C/restart-node: ctrl-c
$ natsctl rollback --yes
expect exit 4
)");
  for (auto& [name, host] : scenario.world().hosts)
    host.record.text = base::replace_all(host.record.text, "2.14.4", "2.14.3");
  scenario.play(R"(
$ natsctl rollback plan.yaml --yes --state-dir state/bob
expect exit 3
expect output 'is rolling back to 2.14.3'
)");
}

TEST_CASE("rollback: the history lists every server of a large cluster") {
  run::HistoryEntry entry{.runs = {"run"}};
  for (int number = 0; number < 100; ++number)
    entry.servers.push_back("nats-eu-central-" + std::to_string(number));
  const auto read = run::history_entry_from_json(to_json(entry));
  REQUIRE(read);
  CHECK(read->servers == entry.servers);
}

// ---- advisories

TEST_CASE("rollback: advisories are a risk unless the version is known to have run there") {
  constexpr const char* kPatchedCluster = R"(
cluster A,B,C from=2.14.2
$ natsctl upgrade plan.yaml --yes
expect exit 0
)";
  play_both_rollbacks(kPatchedCluster, "$ natsctl ROLLBACK --yes\nexpect A,B,C runs 2.14.2");

  simulation::Scenario scenario;
  scenario.play(std::string(kPatchedCluster) + R"(
release 2.14.1
$ natsctl rollback plan.yaml --dry-run --to 2.14.2
expect exit 0
$ natsctl rollback plan.yaml --yes --to 2.14.1
expect finding advisory-added
)");
  for (const auto* host : {"A", "B", "C"})
    edit_last_entry(scenario, host, [](auto& entry) { entry.from = {"2.14.1"}; });
  scenario.play(R"(
$ natsctl rollback plan.yaml --yes
expect finding advisory-added
expect output 'cannot prove that 2.14.1 has run'
expect A,B,C started 2.14.5
copy --accept
expect A,B,C runs 2.14.1
)");
}

TEST_SUITE_END();
