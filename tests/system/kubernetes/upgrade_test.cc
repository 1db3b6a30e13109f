// SPDX-License-Identifier: Apache-2.0

// End-to-end upgrades of a Helm release. natsctl runs without root, with only the documented Roles, in a
// network that reaches nothing but the API server.
#include "base/files.h"
#include "net/nats_connection.h"
#include "tests/project_paths.h"
#include "tests/support/ended_with.h"
#include "tests/support/environment.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/system/e2e/runbook_operator.h"
#include "tests/system/kubernetes/helm_release.h"

#include <csignal>
#include <future>
#include <map>
#include <random>
#include <thread>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

using base::Json;
using kubernetes::CommandOutput;
using kubernetes::HelmRelease;
using kubernetes::image_of;
using kubernetes::Words;
using support::new_server;
using support::old_server;

const Words kUpgradeByPlan = {"upgrade", "plan.yaml", "--yes"};
const std::string kAdvertising = "config: { cluster: { noAdvertise: false } }";

std::string replaced(std::string text, const std::string& from, const std::string& to) {
  const auto at = text.find(from);
  REQUIRE_MESSAGE(at != std::string::npos, from);
  return text.replace(at, from.size(), to);
}

// Returns the fields of the StatefulSet by their manager, without those of its status, and without
// the history, which is meant to stay.
std::map<std::string, std::string> field_owners(const Json& set) {
  std::map<std::string, std::string> owners;
  for (const auto& entry : set["metadata"]["managedFields"].items()) {
    if (entry["subresource"].is_null()) owners[entry["manager"].text()] = entry["fieldsV1"].dump();
  }
  if (owners["natsctl"] == R"({"f:metadata":{"f:annotations":{"f:natsctl/changes":{}}}})" ||
      owners["natsctl"].empty())
    owners.erase("natsctl");
  return owners;
}

// A release that remembers how it was installed.
class Cluster : public HelmRelease {
 public:
  explicit Cluster(const std::string& values = "{}", const Words& roles = {"rbac.yml"})
      : HelmRelease({.values = values}), installed_(stateful_set()), uids_(uids()) {
    for (const auto& role : roles)
      allow(role);
  }

  // Writes the discovered plan with a traffic probe and short gate times.
  void write_plan(const std::string& image = image_of(new_server()),
                  const std::string& how = "policy: { ") const {
    const auto file = lab.home() / "plan.yaml";
    std::filesystem::remove(file);
    const auto found = natsctl({"discover",
                                "--statefulset",
                                "nats",
                                "--to",
                                new_server().version,
                                "--image",
                                image,
                                "-o",
                                "plan.yaml"});
    REQUIRE_MESSAGE(found.exit_code == 0, found.text);
    const auto text = *base::read_file(file);
    const auto* rest =
        "drain: { duration: 30s, grace: 1s }, gates: { stable_for: 1s, timeout: 90s } }\n"
        "probe: { rate: 50, subscribers: 3, max_lost: 0, max_gap: 30s }\n";
    REQUIRE(base::write_file(file, text.substr(0, text.find("\ntemp_node:")) + "\n" + how + rest));
  }

  // Starts the upgrade, and returns when it has written the template and deleted a Pod.
  std::future<CommandOutput> start_upgrade() const {
    auto done = std::async(std::launch::async, [this] { return natsctl(kUpgradeByPlan); });
    wait_for_deletion();
    return done;
  }

  bool has_record() const {
    return stateful_set()["metadata"]["annotations"]["natsctl/run"].is_text();
  }

  // Returns the name of the first Pod that is being deleted, or has been replaced.
  std::string wait_for_deletion() const {
    std::string pod;
    const auto is_deleted = [&] {
      const auto pods = lab.get("pods", "-lapp.kubernetes.io/name=nats");
      for (const auto& one : pods["items"].items()) {
        const auto& metadata = one["metadata"];
        const auto name = metadata["name"].text();
        // On a busy machine, a Pod can be deleted and replaced between two polls.
        const bool is_replaced = uids_.contains(name) && uids_.at(name) != metadata["uid"].text();
        if (is_replaced || metadata.find("deletionTimestamp")) pod = name;
      }
      return !pod.empty();
    };
    support::eventually("a Pod is being deleted", is_deleted, std::chrono::minutes(3));
    return pod;
  }

  int replaced_pods() const {
    return static_cast<int>(std::ranges::count_if(
        uids(), [&](const auto& pod) { return uids_.at(pod.first) != pod.second; }));
  }

  // Checks that natsctl has reverted its temporary changes, and owns no field.
  void check_nothing_left() const {
    const auto set = stateful_set();
    CHECK(set["spec"]["updateStrategy"] == installed_["spec"]["updateStrategy"]);
    // A run that can be resumed keeps its record.
    if (!has_record()) CHECK_FALSE(field_owners(set).contains("natsctl"));
    CHECK(field_owners(set)["natsctl"].find("f:spec") == std::string::npos);
    const auto objects = lab.kubectl({"get", "pods,services,secrets", "-o", "name"});
    for (const auto* name : {"natsctl-trial", "natsctl-nats-temp"})
      CHECK_MESSAGE(objects.find(name) == std::string::npos, objects);
  }

  void check_all_run(const support::Release& release) const {
    check_nothing_left();
    CHECK(images() == std::vector(3, image_of(release)));
    const auto pods = stateful_set()["spec"]["template"];
    CHECK(pods["spec"]["containers"].items().front()["image"].text() == image_of(release));
    if (release.version == old_server().version) CHECK(pods == installed_["spec"]["template"]);
  }

 private:
  Json installed_;
  std::map<std::string, std::string> uids_;
};

// Selects a kill point at one of these steps from a seed.
std::string random_kill_point(const Words& steps) {
  const auto seed = support::number_from("NATSCTL_TEST_SEED", std::random_device{}());
  MESSAGE("NATSCTL_TEST_SEED=" << seed);
  std::mt19937_64 random(seed);
  const Words when = {"before", "amid", "after"};
  const Words what = {"step_started", "step_finished"};
  return fmt::format("{} {} {}",
                     when[random() % when.size()],
                     what[random() % what.size()],
                     steps[random() % steps.size()]);
}

Words steps_of_members() {
  Words steps;
  for (const std::string pod : {"nats-0/", "nats-1/", "nats-2/"}) {
    for (const auto* step : {"move-clients", "activate-release", "restart-node"})
      steps.push_back(pod + step);
  }
  return steps;
}

// Returns the argument of Cluster::write_plan() for a plan with a temporary node.
std::string with_temporary_pod(const std::string& use) {
  return fmt::format("temp_node: {{ use: {}, name: C }}\npolicy: {{ ", use);
}

void kill_at(const Cluster& cluster, const Words& command, const std::string& place) {
  const auto library = cluster.lab.install(support::in_build("tests/system/e2e/kill_at.so"));
  const auto killed =
      cluster.natsctl(command, {"LD_PRELOAD=" + library.string(), "NATSCTL_TEST_KILL=" + place});
  REQUIRE_MESSAGE(killed.exit_code == 128 + SIGKILL, (place + "\n" + killed.text));
}

// Kills natsctl there and resumes the run.
void upgrade_killed_at(const Cluster& cluster, const std::string& place) {
  CAPTURE(place);
  kill_at(cluster, kUpgradeByPlan, place);
  const auto resumed = cluster.natsctl({"resume"});
  CHECK_MESSAGE(resumed.exit_code == 0, resumed.text);
  cluster.check_all_run(new_server());
}

}  // namespace

TEST_SUITE("kubernetes: runbook") {
  TEST_CASE("the runbook works from a laptop under Pod Security, and restores the strategy") {
    const Cluster cluster(
        "container: { merge: { securityContext: { runAsNonRoot: true, runAsUser: 1000, "
        "allowPrivilegeEscalation: false, capabilities: { drop: [ALL] }, "
        "seccompProfile: { type: RuntimeDefault } } } }");
    cluster.lab.kubectl(
        {"label", "namespace", "shop", "pod-security.kubernetes.io/enforce=restricted"});
    e2e::RunbookOperator person({cluster.lab.service_url()}, [&](const std::string& script) {
      REQUIRE(base::write_file(cluster.lab.home() / "runbook.sh", script));
      const auto result = cluster.lab.on_laptop({"bash", "-e", "runbook.sh"});
      REQUIRE_MESSAGE(result.exit_code == 0, result.text);
    });
    const auto runbook = cluster.natsctl(
        {"runbook", "--statefulset", "nats", "--to", new_server().version, "--via", "none"});
    CAPTURE(runbook.text);
    REQUIRE(runbook.exit_code == 0);
    person.upgrade(runbook.text);
    cluster.check_all_run(new_server());
    const auto helm = cluster.helm_upgrade_to(new_server());
    CHECK_MESSAGE(helm.exit_code == 0, helm.text);

    // Kubernetes must not take the other Pods back by itself.
    person.go_back(runbook.text, "nats-1");
    CHECK(cluster.images() ==
          Words{image_of(new_server()), image_of(old_server()), image_of(new_server())});
    CHECK(cluster.stateful_set()["spec"]["updateStrategy"]["type"].text() == "OnDelete");
  }
}

TEST_SUITE("kubernetes: upgrades") {
  TEST_CASE("a Helm release is upgraded from 2.9 with one command, and Helm works afterwards") {
    const Cluster cluster("{}", {});
    const auto denied = cluster.natsctl(cluster.upgrade_command());
    CHECK(denied.exit_code == run::kRefused);
    CHECK_MESSAGE(support::printed_findings(denied.text).size() == 1, denied.text);
    CHECK(denied.has("pods/portforward"));

    cluster.allow("rbac.yml");
    net::ConnectSettings settings;
    settings.servers = {cluster.lab.service_url()};
    settings.reconnect = net::ConnectSettings::Reconnect::forever;
    std::unique_ptr<net::NatsConnection> client;
    support::eventually("the Service accepts a client", [&] {
      if (auto opened = net::NatsConnection::open(settings)) client = *std::move(opened);
      return client != nullptr;
    });
    const auto owners = field_owners(cluster.stateful_set());
    auto command = cluster.upgrade_command();
    command.emplace_back("--verbose");
    const auto done = cluster.natsctl(command);
    CAPTURE(done.text);
    REQUIRE(done.exit_code == 0);
    CHECK(done.has("gave the same results"));
    CHECK(support::finds(done.text, "statefulset-owner"));
    CHECK_FALSE(support::finds(done.text, "single-url-clients"));
    // This user may not read the values of the release.
    CHECK(done.has("Set the image " + image_of(new_server())));
    cluster.check_all_run(new_server());
    CHECK(field_owners(cluster.stateful_set()) == owners);

    const auto pods = cluster.stateful_set()["spec"]["template"];
    const auto same = cluster.helm_upgrade_to(new_server());
    CHECK_MESSAGE(same.exit_code == 0, same.text);
    CHECK(cluster.stateful_set()["spec"]["template"] == pods);  // so no Pod is replaced
    const auto other = cluster.helm_upgrade_to(old_server());
    CHECK_MESSAGE(other.exit_code == 0, other.text);
  }

  TEST_CASE("status names a Pod that its liveness probe restarts, but not a new one") {
    const Cluster cluster;
    const Words status = {"status", "--statefulset", "nats"};
    const auto* symptom = "started again inside its Pod";
    const auto healthy = cluster.natsctl(status);
    CHECK_MESSAGE(healthy.exit_code == 0, healthy.text);

    const auto* patch =
        R"([{"op":"add","path":"/spec/template/spec/containers/0/livenessProbe","value":)"
        R"({"tcpSocket":{"port":1},"initialDelaySeconds":20,"failureThreshold":1}}])";
    cluster.lab.kubectl({"patch", "statefulset", "nats", "--type=json", "-p", patch});
    support::eventually(
        "status names the probe",
        [&] { return cluster.natsctl(status).has(symptom); },
        std::chrono::minutes(4));
  }

  TEST_CASE("a StatefulSet is upgraded in stages, and neither evictions nor Helm change a Pod") {
    const Cluster cluster;
    const auto upgrade_only = [&](const std::string& pods) {
      auto command = cluster.upgrade_command();
      command.insert(command.end(), {"--only", pods});
      return cluster.natsctl(command);
    };
    const auto refused = upgrade_only("nats-0");
    CHECK(refused.exit_code == run::kRefused);
    CHECK_MESSAGE(refused.has("Begin with --only nats-2"), refused.text);

    const auto first = upgrade_only("nats-2");
    REQUIRE_MESSAGE(first.exit_code == 0, first.text);
    CHECK_MESSAGE(first.has("keeps nats-0, nats-1 on the earlier image"), first.text);
    const auto helm = cluster.helm_upgrade_to(new_server());
    REQUIRE_MESSAGE(helm.exit_code == 0, helm.text);
    for (const auto* pod : {"nats-1", "nats-2"}) {
      cluster.lab.kubectl({"delete", "pod", pod});
      cluster.wait_until_ready();
    }
    CHECK(cluster.replaced_pods() == 2);
    CHECK(cluster.images() ==
          Words{image_of(old_server()), image_of(old_server()), image_of(new_server())});

    const auto uid = cluster.uids().at("nats-2");
    const auto rest = cluster.natsctl(cluster.upgrade_command());
    CHECK_MESSAGE(rest.exit_code == 0, rest.text);
    CHECK(cluster.uids().at("nats-2") == uid);
    cluster.check_all_run(new_server());
  }

  TEST_CASE("a run pauses when the owner reverts the template, and can be resumed") {
    const Cluster cluster;
    cluster.write_plan();
    auto running = cluster.start_upgrade();
    REQUIRE(cluster.helm_upgrade_to(old_server()).exit_code == 0);
    const auto paused = running.get();
    CHECK_MESSAGE(support::ended_with(paused, run::Reason::drift), paused.text);
    CHECK(cluster.replaced_pods() == 1);
    cluster.wait_until_ready();
    CHECK(cluster.stateful_set()["spec"]["updateStrategy"]["type"].text() == "OnDelete");
    REQUIRE(cluster.helm_upgrade_to(new_server()).exit_code == 0);
    CHECK(cluster.has_record());
    const auto resumed = cluster.natsctl({"resume"});
    CHECK_MESSAGE(resumed.exit_code == 0, resumed.text);
    cluster.check_all_run(new_server());
  }

  TEST_CASE("if local state is lost in any phase, all servers run and the same command continues") {
    const Cluster cluster;
    const auto command = cluster.upgrade_command();
    const auto lose_laptop = [&](int upgraded) {
      REQUIRE(std::filesystem::remove_all(cluster.lab.home() / ".local") > 0);
      support::eventually(
          "the Pods exist",
          [&] { return cluster.replaced_pods() == upgraded; },
          std::chrono::minutes(2));
      cluster.wait_until_ready();
      CHECK(std::ranges::count(cluster.images(), image_of(new_server())) == upgraded);
      CHECK(cluster.has_record());
    };
    kill_at(cluster, command, "after step_finished */move-clients");
    lose_laptop(0);
    kill_at(cluster, command, "after step_finished */activate-release");
    lose_laptop(0);

    auto stopping = std::async(std::launch::async, [&] {
      return cluster.natsctl(command, {"sh", "-c", R"(echo $$ >pid; exec env "$@")", "sh"});
    });
    const auto first = cluster.wait_for_deletion();
    cluster.lab.on_laptop({"sh", "-c", "kill -9 $(cat pid)"});
    CHECK(stopping.get().exit_code == 128 + SIGKILL);
    lose_laptop(1);
    const auto uid = cluster.uids().at(first);

    kill_at(cluster, command, "before step_finished */restart-node");
    lose_laptop(2);
    const auto done = cluster.natsctl(command);
    CHECK_MESSAGE(done.exit_code == 0, done.text);
    cluster.check_all_run(new_server());
    CHECK_FALSE(cluster.has_record());
    CHECK(cluster.uids().at(first) == uid);
  }

  TEST_CASE("a StatefulSet is upgraded under traffic although natsctl is killed") {
    const Cluster cluster;
    cluster.write_plan();
    cluster.check_all_run(old_server());
    upgrade_killed_at(cluster, random_kill_point(steps_of_members()));
    // 2.9 cannot read a store of 2.10, so the rollback is rejected and changes nothing.
    const auto back = cluster.natsctl({"rollback", "--yes"});
    CHECK(back.exit_code == run::kRefused);
    CHECK_MESSAGE(support::finds(back.text, "rollback-impossible"), back.text);
    cluster.check_all_run(new_server());
  }

  TEST_CASE("a StatefulSet without JetStream is upgraded to 2.10 and rolled back to 2.9") {
    const Cluster cluster("config: { jetstream: { enabled: false } }");
    cluster.write_plan();
    const auto there = cluster.natsctl(kUpgradeByPlan);
    CHECK_MESSAGE(there.exit_code == 0, there.text);
    const auto back = cluster.natsctl({"rollback", "--yes"});
    CHECK_MESSAGE(support::ended_with(back, run::Reason::rolled_back), back.text);
    cluster.check_all_run(old_server());
  }

  TEST_CASE("an empty state directory shows the history of a StatefulSet, and rolls back") {
    const Cluster cluster("config: { jetstream: { enabled: false } }");
    cluster.write_plan();
    const auto there = cluster.natsctl(kUpgradeByPlan);
    REQUIRE_MESSAGE(there.exit_code == 0, there.text);

    const auto elsewhere = [&](Words words) {
      words.insert(words.end(), {"--statefulset", "nats", "--state-dir", "other-state"});
      auto done = cluster.natsctl(words);
      REQUIRE_MESSAGE(done.exit_code == 0, done.text);
      return done;
    };
    const auto history = elsewhere({"runs"});
    CAPTURE(history.text);
    CHECK(history.has(old_server().version + " → " + new_server().version + "  succeeded"));
    CHECK(history.has("digest    sha256:"));
    elsewhere({"rollback", "--yes"});
    cluster.check_all_run(old_server());
  }

  TEST_CASE("the temporary Pod is removed at the end, even if natsctl was killed") {
    const Cluster cluster(kAdvertising, {"rbac.yml", "rbac-temp-node.yml"});
    cluster.write_plan(image_of(new_server()), with_temporary_pod("always"));
    const auto check = cluster.natsctl({"check", "plan.yaml"});
    CHECK_MESSAGE(check.exit_code == 0, check.text);
    cluster.check_nothing_left();
    upgrade_killed_at(cluster, random_kill_point({"C/add-temp-node", "C/remove-temp-node"}));
  }

  TEST_CASE("a temporary Pod gives access to the system account") {
    const Cluster cluster(kAdvertising, {"rbac.yml", "rbac-temp-node.yml"});
    cluster.write_plan(image_of(new_server()), with_temporary_pod("auto"));
    const auto done = cluster.natsctl({"upgrade", "plan.yaml", "--yes", "--verbose"});
    CAPTURE(done.text);
    CHECK(done.exit_code == 0);
    CHECK(done.has("it gives natsctl access to the system account"));
    CHECK_FALSE(done.has("no access to the system account"));
    cluster.check_all_run(new_server());
  }

  TEST_CASE("add-temp-node finishes with the chart's defaults, which advertise no servers") {
    const Cluster cluster("{}", {"rbac.yml", "rbac-temp-node.yml"});
    const auto added = cluster.natsctl({"add-temp-node", "--statefulset", "nats"});
    REQUIRE_MESSAGE(added.exit_code == 0, added.text);
    CHECK_MESSAGE(added.has("accepts clients that are given its address"), added.text);
    CHECK(cluster.lab.get("pod", "natsctl-nats-temp")["status"]["phase"].text() == "Running");
    const auto removed = cluster.natsctl({"remove-temp-node", "--statefulset", "nats"});
    CHECK_MESSAGE(removed.exit_code == 0, removed.text);
    CHECK(cluster.replaced_pods() == 0);
    const auto objects = cluster.lab.kubectl({"get", "pods,services,secrets", "-o", "name"});
    CHECK_MESSAGE(objects.find("natsctl") == std::string::npos, objects);
    // natsctl still owns its annotation with the staged image, which cannot conflict with Helm.
    CHECK(field_owners(cluster.stateful_set())["natsctl"].find("f:spec") == std::string::npos);
  }

  TEST_CASE("a Pod evicted during the run restarts with the new version and counts as upgraded") {
    const Cluster cluster;
    cluster.write_plan();
    auto running = cluster.start_upgrade();
    std::string evicted;
    for (const auto& [name, uid] : cluster.uids()) {
      const auto pod = cluster.lab.exec({"kubectl", "get", "pod", name, "-o", "json"});
      if (pod.has(image_of(old_server())) && !pod.has("deletionTimestamp")) evicted = name;
    }
    CAPTURE(evicted);
    cluster.lab.kubectl({"delete", "pod", evicted, "--wait=false"});
    auto done = running.get();
    // Two unavailable servers may fail a gate; the run then halts and is resumed.
    if (done.exit_code != 0) done = cluster.natsctl({"resume"});
    CHECK_MESSAGE(done.exit_code == 0, done.text);
    cluster.check_all_run(new_server());
  }

  TEST_CASE("the run waits for an API server that is unavailable for a minute") {
    kubernetes::require_private_cluster();
    const Cluster cluster;
    cluster.write_plan();
    auto running = cluster.start_upgrade();
    cluster.lab.api("stop");
    std::this_thread::sleep_for(std::chrono::minutes(1));  // the failure itself, not a wait for it
    cluster.lab.api("start");
    const auto done = running.get();
    CHECK_MESSAGE(done.exit_code == 0, done.text);
    cluster.check_all_run(new_server());
  }

  TEST_CASE("a wrong image, template or password is found before a change") {
    const auto* users =
        "{ config: { merge: { no_auth_user: app, authorization: { users: [ { user: app }, "
        "{ user: billing, password: right } ] } } }, "
        "statefulSet: { merge: { spec: { updateStrategy: { type: OnDelete } } } } }";
    const Cluster cluster(users);
    const auto is_refused = [&](const Words& command, const std::string& cause) {
      const auto refused = cluster.natsctl(command);
      CHECK_MESSAGE(refused.exit_code == run::kRefused, refused.text);
      CHECK_MESSAGE(refused.has(cause), refused.text);
      CHECK(cluster.replaced_pods() == 0);
      cluster.check_nothing_left();
    };
    cluster.write_plan("localhost/nats:none");
    is_refused(kUpgradeByPlan, "localhost/nats:none");
    const support::TempDir dir;
    const auto foreign = dir.file("nats-server", "\177ELF of some other machine");
    cluster.lab.image("localhost/nats:foreign", {"nats-server=" + foreign.string()});
    cluster.write_plan("localhost/nats:foreign");
    is_refused(kUpgradeByPlan, "exec format error");
    cluster.check_all_run(old_server());

    REQUIRE(cluster.helm_upgrade(replaced(users, "password: right", "password: typo")).exit_code ==
            0);
    const auto edited = cluster.natsctl({"--output", "json", "check", "plan.yaml"});
    CHECK_MESSAGE(edited.has("config-edited"), edited.text);

    REQUIRE(cluster.helm_upgrade("container: { env: { GOMEMLIMIT: 1Gi } }").exit_code == 0);
    is_refused({"restart", "--statefulset", "nats", "--yes"}, "GOMEMLIMIT");
  }

  TEST_CASE("one Pod is restarted by a local command that deletes it, as a drain does") {
    const Cluster cluster;
    const auto run = [&](Words words) {
      words.insert(words.end(), {"--statefulset", "nats", "--yes"});
      return cluster.natsctl(words);
    };
    const auto inside = run({"restart", "--run", "true"});
    CHECK_MESSAGE(inside.has("cannot-run-command"), inside.text);
    const auto replaced = run({"replace", "nats-1"});
    CHECK_MESSAGE(replaced.has("scales down from its highest-numbered Pod"), replaced.text);
    CHECK(cluster.replaced_pods() == 0);

    const auto machine = cluster.lab.get("pod", "nats-1")["spec"]["nodeName"].text();
    const auto done = run({"restart",
                           "--only",
                           "nats-1",
                           "--run-local",
                           "echo {host} >host; kubectl delete pod --wait=false {node}"});
    REQUIRE_MESSAGE(done.exit_code == 0, done.text);
    CHECK(base::read_or_empty(cluster.lab.home() / "host") == machine + "\n");
    CHECK(cluster.replaced_pods() == 1);
    cluster.check_nothing_left();
  }

  TEST_CASE("a Pod is recovered if the new image does not start") {
    const Cluster cluster("config: { merge: { log_file: /logs/nats.log } }");
    // The config is valid, but the server exits: this image lacks its log directory.
    cluster.lab.image("localhost/nats:no-log", {"nats-server=" + new_server().binary.string()});
    cluster.write_plan("localhost/nats:no-log");
    const auto failed = cluster.natsctl(kUpgradeByPlan);
    CHECK_MESSAGE(support::ended_with(failed, run::Reason::step_failed), failed.text);
    CHECK_MESSAGE(failed.has("/logs/nats.log"), failed.text);
    cluster.check_all_run(old_server());
  }

  TEST_CASE(
      "an unschedulable Pod is reported with the scheduler's message, and the run can be resumed") {
    kubernetes::require_private_cluster();
    const Cluster cluster;
    cluster.write_plan();
    cluster.lab.kubectl({"cordon", "machine-1"});
    const auto stuck = cluster.natsctl(kUpgradeByPlan);
    CHECK_MESSAGE(support::ended_with(stuck, run::Reason::no_progress), stuck.text);
    CHECK_MESSAGE(stuck.has("nodes are available"), stuck.text);
    cluster.lab.kubectl({"uncordon", "machine-1"});
    const auto resumed = cluster.natsctl({"resume"});
    CHECK_MESSAGE(resumed.exit_code == 0, resumed.text);
    cluster.check_all_run(new_server());
  }
}
