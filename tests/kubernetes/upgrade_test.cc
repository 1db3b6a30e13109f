// SPDX-License-Identifier: Apache-2.0

// End-to-end upgrades of a StatefulSet like that of the official Helm chart, under traffic. natsctl
// runs in the cluster's network.
#include "base/files.h"
#include "tests/kubernetes/kube_lab.h"
#include "tests/project_paths.h"
#include "tests/support/ended_with.h"
#include "tests/support/environment.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"

#include <csignal>
#include <map>
#include <random>

#include <doctest/doctest.h>
#include <fmt/core.h>
#include <sys/wait.h>

namespace {

using base::Json;
using kubernetes::CommandOutput;
using kubernetes::image_of;
using support::new_server;
using support::old_server;

constexpr auto kLong = std::chrono::minutes(4);
const std::vector<std::string> kPods = {"nats-0", "nats-1", "nats-2"};

std::string replaced(std::string text, const std::string& from, const std::string& to) {
  const auto at = text.find(from);
  REQUIRE_MESSAGE(at != std::string::npos, from);
  return text.replace(at, from.size(), to);
}

// Differences from the chart's StatefulSet.
struct Differences {
  std::string further_config = {};
  bool with_temp_node = false;
  bool with_jetstream = true;
};

// Three servers, and a natsctl with its own state directory.
class Cluster {
 public:
  explicit Cluster(const Differences& differences = {}) {
    REQUIRE(lab.exec({"kubectl", "create", "namespace", "shop"}).exit_code == 0);
    lab.image(old_server().binary, image_of(old_server()), {"logs"});
    auto yaml = *base::read_file(support::in_project("tests/kubernetes/nats.yaml"));
    yaml = replaced(yaml, "pid_file:", differences.further_config + "pid_file:");
    if (differences.with_temp_node)
      yaml = replaced(yaml, "no_advertise: true", "no_advertise: false");
    if (!differences.with_jetstream) yaml = replaced(yaml, "jetstream {", "# {");
    lab.apply(yaml);
    allow("rbac.yml", "natsctl");
    if (differences.with_temp_node) allow("rbac-temp-node.yml", "natsctl-temp-node");
    support::eventually(
        "its Pods are ready", [&] { return ready() == 3; }, kLong);
    const auto set = lab.get("statefulset", "nats");
    strategy_ = set["spec"]["updateStrategy"];
    template_ = set["spec"]["template"];
    for (const auto& pod : kPods)
      uids_[pod] = lab.get("pod", pod)["metadata"]["uid"].text();
  }

  // Writes the discovered plan with a traffic probe and short gate times.
  void write_plan(const std::string& image,
                  const std::string& how = "policy: { playbook: rolling, ") {
    const auto found = natsctl({"discover",
                                "--statefulset",
                                "nats",
                                "--namespace",
                                "shop",
                                "--release",
                                new_server().version,
                                "--image",
                                image,
                                "-o",
                                plan()});
    REQUIRE_MESSAGE(found.exit_code == 0, found.text);
    const auto text = *base::read_file(plan());
    write(text.substr(0, text.find("\npolicy:")) + "\n" + how);
  }

  // A plan up to its `policy: {`.
  void write(const std::string& text) const {
    const auto rest =
        "accept: [no-rollback], drain: { duration: 30s, grace: 1s }, "
        "gates: { stable_for: 1s, timeout: 90s } }\n"
        "probe: { rate: 50, subscribers: 3, max_lost: 0, max_gap: 30s }\n";
    REQUIRE(base::write_file(plan(), text + rest));
  }

  std::string plan() const { return (dir_ / "plan.yaml").string(); }

  std::vector<std::string> command(const std::vector<std::string>& words,
                                   const std::vector<std::string>& variables = {}) const {
    // Runs with only the permissions of examples/statefulset/rbac.yml.
    std::vector<std::string> all = {"env", "KUBECONFIG=" + lab.user()};
    all.insert(all.end(), variables.begin(), variables.end());
    all.insert(
        all.end(),
        {support::in_build("natsctl"), "--verbose", "--state-dir", (dir_ / "state").string()});
    all.insert(all.end(), words.begin(), words.end());
    return all;
  }

  CommandOutput natsctl(const std::vector<std::string>& words,
                        const std::vector<std::string>& variables = {}) const {
    return lab.exec(command(words, variables));
  }

  void start(const std::vector<std::string>& words) {
    pid_ = lab.start(command(words), dir_ / "natsctl.log");
  }

  CommandOutput wait() {
    int status = 0;
    ::waitpid(pid_, &status, 0);
    const auto text = base::read_file(dir_ / "natsctl.log");
    return {WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status), text ? *text : ""};
  }

  // Waits until natsctl's output contains the text.
  void wait_for(const std::string& words) const {
    support::eventually(
        "natsctl says " + words,
        [&] {
          const auto text = base::read_file(dir_ / "natsctl.log");
          return text && text->find(words, text->find(" run ")) != std::string::npos;
        },
        kLong);
  }

  int ready() const {
    return static_cast<int>(lab.get("statefulset", "nats")["status"]["readyReplicas"].integer());
  }

  std::string image(const std::string& pod) const {
    return lab.get("pod", pod)["spec"]["containers"].items().front()["image"].text();
  }

  bool is_another(const std::string& pod) const {
    return lab.get("pod", pod)["metadata"]["uid"].text() != uids_.at(pod);
  }

  // Checks that natsctl has reverted its temporary changes.
  void check_strategy() const {
    CHECK(lab.get("statefulset", "nats")["spec"]["updateStrategy"] == strategy_);
    for (const auto& pod : kPods)
      CHECK(lab.get("pod", pod)["metadata"]["finalizers"].is_null());
    CHECK(lab.kubectl({"get", "leases", "-o", "name"}).find("natsctl-") == std::string::npos);
  }

  void check_nothing_changed() const {
    check_strategy();
    CHECK(lab.get("statefulset", "nats")["spec"]["template"] == template_);
    for (const auto& pod : kPods)
      CHECK_FALSE(is_another(pod));
  }

  void check_all_old() const {
    check_strategy();
    CHECK(lab.get("statefulset", "nats")["spec"]["template"] == template_);
    for (const auto& pod : kPods)
      CHECK(image(pod) == image_of(old_server()));
  }

  void check_all_new() const {
    check_strategy();
    for (const auto& pod : kPods)
      CHECK(image(pod) == image_of(new_server()));
  }

  bool has(const std::string& kind, const std::string& name) const {
    const auto names = lab.kubectl({"get", kind, "-o", "name"}) + "\n";
    return names.find("/" + name + "\n") != std::string::npos;
  }

  kubernetes::KubeLab lab;

 private:
  void allow(const std::string& file, const std::string& role) const {
    lab.apply(*base::read_file(support::in_project("examples/statefulset/") + file));
    lab.kubectl({"create", "rolebinding", role + "-test", "--role=" + role, "--user=natsctl"});
  }

  support::TempDir dir_;
  int pid_ = 0;
  Json strategy_;
  Json template_;
  std::map<std::string, std::string> uids_;
};

// Selects a kill point at one of these steps from a seed.
std::string random_kill_point(const std::vector<std::string>& steps) {
  const auto seed = support::number_from("NATSCTL_TEST_SEED", std::random_device{}());
  MESSAGE("NATSCTL_TEST_SEED=" << seed);
  std::mt19937_64 random(seed);
  const std::vector<std::string> when = {"before", "amid", "after"};
  const std::vector<std::string> what = {"step_started", "step_finished"};
  return fmt::format("{} {} {}",
                     when[random() % when.size()],
                     what[random() % what.size()],
                     steps[random() % steps.size()]);
}

std::vector<std::string> steps_of_members() {
  std::vector<std::string> steps;
  for (const auto& pod : kPods) {
    for (const auto* step : {"lame-duck", "stop-node", "activate-release", "start-node"})
      steps.push_back(pod + "/" + step);
  }
  return steps;
}

// Returns the argument of Cluster::write_plan() for a plan with a temporary node.
std::string with_temporary_pod(const std::string& use) {
  return fmt::format(
      "temp_node: {{ use: {0}, name: C, client: {1}:4222, route: {1}:6222, "
      "executor: {{ type: kubernetes }} }}\npolicy: {{ playbook: temp-node, ",
      use,
      "natsctl-c.shop.svc.cluster.local");
}

// Kills natsctl there and resumes the run.
void upgrade_killed_at(Cluster& cluster, const std::string& place) {
  CAPTURE(place);
  const auto killed = cluster.natsctl(
      {"upgrade", cluster.plan(), "--yes"},
      {"LD_PRELOAD=" + support::in_build("tests/e2e/kill_at.so"), "NATSCTL_TEST_KILL=" + place});
  CHECK_MESSAGE(killed.exit_code == 128 + SIGKILL, killed.text);
  const auto resumed = cluster.natsctl({"resume"});
  CHECK_MESSAGE(resumed.exit_code == 0, resumed.text);
  for (const auto& pod : kPods) {
    CHECK(cluster.image(pod) == image_of(new_server()));
    CHECK(cluster.is_another(pod));
  }
  cluster.check_strategy();
}

}  // namespace

TEST_SUITE("rehearsal: kubernetes") {
  TEST_CASE("a StatefulSet is upgraded from 2.9 to 2.10 under traffic although natsctl is killed") {
    Cluster cluster;
    cluster.write_plan(image_of(new_server()));
    const auto check = cluster.natsctl({"check", cluster.plan()});
    CHECK_MESSAGE(check.exit_code == 0, check.text);
    cluster.check_nothing_changed();
    upgrade_killed_at(cluster, random_kill_point(steps_of_members()));
    // 2.9 cannot read a store of 2.10, so the rollback is rejected and changes nothing.
    const auto back = cluster.natsctl({"rollback", "--yes"});
    CHECK(back.exit_code == run::kRefused);
    CHECK_MESSAGE(support::finds(back.text, "rollback-impossible"), back.text);
    CHECK(back.text.find("2.9.10 cannot read the store that 2.10.27 writes") != std::string::npos);
    cluster.check_strategy();
    CHECK(cluster.ready() == 3);
  }

  TEST_CASE("a StatefulSet without JetStream is upgraded to 2.10 and rolled back to 2.9") {
    Cluster cluster({.with_jetstream = false});
    cluster.write_plan(image_of(new_server()));
    const auto there = cluster.natsctl({"upgrade", cluster.plan(), "--yes"});
    CHECK_MESSAGE(there.exit_code == 0, there.text);
    // The template first, then each Pod.
    const auto back = cluster.natsctl({"rollback", "--yes"});
    CHECK_MESSAGE(support::ended_with(back, run::Reason::rolled_back), back.text);
    cluster.check_all_old();
  }

  TEST_CASE("the temporary Pod is removed at the end, also if natsctl was killed") {
    Cluster cluster({.with_temp_node = true});
    cluster.write_plan(image_of(new_server()), with_temporary_pod("always"));
    const auto check = cluster.natsctl({"check", cluster.plan()});
    CHECK_MESSAGE(check.exit_code == 0, check.text);
    CHECK_FALSE(cluster.has("secrets", "natsctl-c"));
    upgrade_killed_at(cluster, random_kill_point({"C/add-temp-node", "C/remove-temp-node"}));
    for (const auto* kind : {"pods", "services", "secrets"}) {
      CAPTURE(kind);
      CHECK_FALSE(cluster.has(kind, "natsctl-c"));
    }
  }

  TEST_CASE("a temporary Pod gives access to the system account") {
    Cluster cluster({.with_temp_node = true});
    cluster.write_plan(image_of(new_server()), with_temporary_pod("auto"));
    const auto done = cluster.natsctl({"upgrade", cluster.plan(), "--yes"});
    CAPTURE(done.text);
    CHECK(done.exit_code == 0);
    CHECK(done.text.find("it gives natsctl access to the system account") != std::string::npos);
    CHECK(done.text.find("no access to the system account") == std::string::npos);
    cluster.check_all_new();
    CHECK_FALSE(cluster.has("secrets", "natsctl-c"));
  }

  TEST_CASE(
      "a Pod that is evicted during the run restarts with the release and counts as upgraded") {
    Cluster cluster;
    cluster.write_plan(image_of(new_server()));
    cluster.start({"upgrade", cluster.plan(), "--yes"});
    // The template has the image from here on.
    cluster.wait_for("/start-node");
    std::string evicted;
    for (const auto& pod : kPods) {
      if (!cluster.is_another(pod) && cluster.image(pod) == image_of(old_server())) evicted = pod;
    }
    CAPTURE(evicted);
    cluster.lab.kubectl({"delete", "pod", evicted, "--wait=false"});
    auto done = cluster.wait();
    // Two unavailable servers may fail a gate; the run then halts and is resumed.
    if (done.exit_code != 0) done = cluster.natsctl({"resume"});
    CHECK_MESSAGE(done.exit_code == 0, done.text);
    for (const auto& pod : kPods)
      CHECK(cluster.image(pod) == image_of(new_server()));
    cluster.check_strategy();
  }

  TEST_CASE("the run waits for an API server that is unavailable for a minute") {
    Cluster cluster;
    cluster.write_plan(image_of(new_server()));
    cluster.start({"upgrade", cluster.plan(), "--yes"});
    cluster.wait_for("/activate-release");
    cluster.lab.api("stop");
    std::this_thread::sleep_for(std::chrono::minutes(1));  // the failure itself, not a wait for it
    cluster.lab.api("start");
    const auto done = cluster.wait();
    CHECK_MESSAGE(done.exit_code == 0, done.text);
    for (const auto& pod : kPods)
      CHECK(cluster.image(pod) == image_of(new_server()));
    cluster.check_strategy();
  }

  TEST_CASE("an image that is missing, or of another architecture, is found before a change") {
    Cluster cluster;
    cluster.write_plan("localhost/nats:none");
    const auto missing = cluster.natsctl({"upgrade", cluster.plan(), "--yes"});
    CHECK_MESSAGE(missing.exit_code == 3, missing.text);
    CHECK_MESSAGE(missing.has("localhost/nats:none"), missing.text);
    cluster.check_nothing_changed();
    support::TempDir dir;
    const auto foreign = dir.file("nats-server",
                                  "\x7f"
                                  "ELF of some other machine");
    std::filesystem::permissions(foreign, std::filesystem::perms::owner_all);
    cluster.lab.image(foreign, "localhost/nats:foreign");
    std::filesystem::remove(cluster.plan());
    cluster.write_plan("localhost/nats:foreign");
    const auto wrong = cluster.natsctl({"upgrade", cluster.plan(), "--yes"});
    CHECK_MESSAGE(wrong.exit_code == 3, wrong.text);
    CHECK_MESSAGE(wrong.has("exec format error"), wrong.text);
    cluster.check_nothing_changed();
  }

  TEST_CASE("a password that was changed in the ConfigMap is noted before a change") {
    Cluster cluster({.further_config = "authorization { users: [ { user: app }, { user: billing, "
                                       "password: right } ] }\n    no_auth_user: app\n    "});
    cluster.lab.image(new_server().binary, image_of(new_server()), {"logs"});
    cluster.write_plan(image_of(new_server()));
    const auto config_map = cluster.lab.get("configmap", "nats-config").dump();
    cluster.lab.apply(replaced(config_map, "password: right", "password: typo"));
    const auto after = cluster.natsctl({"--output", "json", "check", cluster.plan()});
    CHECK_MESSAGE(after.has("config-maybe-edited"), after.text);
  }

  TEST_CASE("a Pod is recovered if the new image does not start") {
    Cluster cluster({.further_config = "log_file: \"/logs/nats.log\"\n    "});
    // The config is valid, but the server exits: this image lacks its log directory.
    cluster.lab.image(new_server().binary, "localhost/nats:no-log");
    cluster.write_plan("localhost/nats:no-log");
    const auto failed = cluster.natsctl({"upgrade", cluster.plan(), "--yes"});
    CHECK_MESSAGE(support::ended_with(failed, run::Reason::step_failed), failed.text);
    CHECK_MESSAGE(failed.has("/logs/nats.log"), failed.text);
    cluster.check_all_old();
  }

  // The old release must not open a store that the new one may have written.
  TEST_CASE(
      "an unschedulable Pod is reported with the scheduler's message, and the run can be resumed") {
    Cluster cluster;
    cluster.write_plan(image_of(new_server()));
    cluster.lab.kubectl({"cordon", "machine-1"});
    const auto stuck = cluster.natsctl({"upgrade", cluster.plan(), "--yes"});
    CHECK_MESSAGE(support::ended_with(stuck, run::Reason::recovery_failed), stuck.text);
    CHECK_MESSAGE(stuck.has("nodes are available"), stuck.text);
    cluster.lab.kubectl({"uncordon", "machine-1"});
    const auto resumed = cluster.natsctl({"resume"});
    CHECK_MESSAGE(resumed.exit_code == 0, resumed.text);
    cluster.check_all_new();
  }
}
