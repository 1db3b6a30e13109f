// SPDX-License-Identifier: Apache-2.0

// Compares natsctl with a typical Ansible playbook, on the same hosts under the same traffic.
#include "base/files.h"
#include "probe/traffic_probe.h"
#include "tests/project_paths.h"
#include "tests/support/replace_part.h"
#include "tests/system/lab/cluster.h"

#include <chrono>
#include <cstdlib>
#include <regex>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

// At 100 messages per second, a reconnect of 50 ms.
constexpr int kMaxLostPerReconnect = 5;

struct Outcome {
  std::string method;
  std::chrono::duration<double> took{};
  probe::ProbeResult traffic;

  std::string row() const {
    return fmt::format("| {} | {:.0f} s | {} and {} of {} |\n",
                       method,
                       took.count(),
                       traffic.plain.lost,
                       traffic.handover.lost,
                       traffic.confirmed);
  }
};

// Runs with the test's own traffic probe.
Outcome under_traffic(const lab::Cluster& cluster,
                      const std::string& method,
                      const std::function<lab::CommandOutput()>& upgrade) {
  base::Clock* const clock = &base::current_clock();
  probe::ProbeSettings settings;
  for (std::size_t i = 0; i < cluster.size(); ++i)
    settings.servers.push_back(cluster.client(i));
  settings.rate = 100;
  auto probe = probe::TrafficProbe::start(settings, *clock);
  REQUIRE_MESSAGE(probe, (probe ? "" : probe.error().what));
  const auto begin = std::chrono::steady_clock::now();
  const auto result = upgrade();
  Outcome outcome{method, std::chrono::steady_clock::now() - begin, (*probe)->finish()};
  REQUIRE_MESSAGE(result.exit_code == 0, result.text);
  cluster.check_upgraded();
  return outcome;
}

// Returns the file. Ansible shares ssh connections by address, which all labs have in common, so each
// lab needs its own directory for them.
std::string write_inventory(const lab::Cluster& cluster) {
  const auto dir = cluster.hosts().dir();
  std::string inventory = "[nats]\n";
  for (std::size_t i = 0; i < cluster.size(); ++i)
    inventory += fmt::format(
        "{0} ansible_ssh_common_args='-F {1}/ssh_config' ansible_user=deploy "
        "ansible_ssh_private_key_file={1}/key ansible_control_path_dir={1}/ansible\n",
        cluster.client(i).host,
        dir.string());
  REQUIRE(base::write_file(dir / "inventory", inventory));
  return dir / "inventory";
}

Outcome by_ansible() {
  lab::Cluster cluster;
  const auto inventory = write_inventory(cluster);
  return under_traffic(cluster, "Ansible, `serial: 1` (tests/system/lab/ansible/upgrade.yml)", [&] {
    return cluster.run({"ansible-playbook",
                        "-i",
                        inventory,
                        "-e",
                        "binary=" + support::new_server().binary.string(),
                        support::in_project("tests/system/lab/ansible/upgrade.yml")});
  });
}

Outcome by_natsctl() {
  lab::Cluster cluster;
  cluster.write_plan(lab::Cluster::Traffic::of_the_test);
  return under_traffic(cluster, "natsctl upgrade, gates that hold for half a second", [&] {
    return cluster.natsctl({"upgrade", cluster.plan(), "--yes"});
  });
}

// LAB_WRITE=1 puts the table into tests/README.md.
void write_table(const std::string& table) {
  if (std::getenv("LAB_WRITE") == nullptr) return;  // NOLINT(concurrency-mt-unsafe)
  support::replace_part(support::in_project("tests/README.md"), "ansible", table);
}

}  // namespace

TEST_SUITE("rehearsal: hosts behind ssh") {
  TEST_CASE("the Ansible example upgrades, reloads a new config, and then changes nothing") {
    const lab::Cluster cluster;
    const auto dir = cluster.hosts().dir();
    const auto config = cluster.on(0, "cat /etc/nats-server.conf");
    auto text =
        std::regex_replace(config, std::regex("(listen|http): 10.78.0.1"), "$1: {{ host }}");
    text.replace(0, text.find('\n'), "server_name: {{ 'ABC'[groups.nats.index(host)] }}");
    text = "{% set host = inventory_hostname %}\n" + text + "# Ansible has its mark.\n";
    REQUIRE(base::write_file(dir / "nats.conf.j2", text));
    const auto variables = fmt::format(
        "natsctl={0} nats_version={1} nats_template={2}/nats.conf.j2 "
        "natsctl_options='--ssh-config {2}/ssh_config --state-dir {2}/state'",
        support::in_build("natsctl"),
        support::new_server().version,
        dir.string());
    for (const auto* host : {"h1", "h2", "h3"})
      cluster.hosts().offer_package(host, support::new_server(), support::new_server().version);
    const auto example = support::in_project("examples/ansible/nats.yml");
    for (const bool changes : {true, false}) {
      const auto done = cluster.run(
          {"ansible-playbook", "-i", write_inventory(cluster), "-e", variables, example});
      CAPTURE(done.text);
      REQUIRE(done.exit_code == 0);
      CHECK(done.has("changed: [") == changes);
      cluster.check_upgraded();
      CHECK(cluster.starts(0) == 1);
      CHECK(cluster.on(0, "journalctl -u nats-server | grep -c 'Reloaded server'") == "1\n");
    }
  }

  // Durations are recorded, not checked: lame duck mode dominates both, and other load on the host
  // may affect only one.
  TEST_CASE("natsctl loses no more messages than an Ansible playbook") {
    const auto ansible = by_ansible();
    const auto natsctl = by_natsctl();
    const auto table =
        "| three hosts from 2.9.10 to 2.10.27 | duration | messages lost by plain clients, by "
        "handover clients |\n|---|--:|--:|\n" +
        ansible.row() + natsctl.row();
    MESSAGE(table);
    CHECK(natsctl.traffic.handover.lost == 0);
    CHECK(natsctl.traffic.unconfirmed() == 0);
    // A plain subscriber misses what is sent while it reconnects. It reconnects once more or less by
    // chance, so natsctl gets the tolerance of one reconnect for each of them.
    const auto& plain = natsctl.traffic.plain;
    CHECK(plain.lost <= ansible.traffic.plain.lost + plain.subscribers * kMaxLostPerReconnect);
    write_table(table);
  }
}
