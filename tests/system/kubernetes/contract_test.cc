// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/pod.h"
#include "platform/platform.h"
#include "tests/support/eventually.h"
#include "tests/system/kubernetes/kube_lab.h"

#include <optional>
#include <utility>

#include <doctest/doctest.h>
#include <fmt/core.h>

namespace {

// A StatefulSet of one Pod on the host network, so that its address is stable; initially scaled to
// zero.
struct PodHost : support::TestHost {
  PodHost(kubernetes::KubeLab& cluster, bool with_hook, int number)
      : lab(cluster), name(fmt::format("nats{}", number)) {
    node.name = name + "-0";
    node.client = {"127.0.0.1", 4222};
    auto& spec = node.executor;
    spec.type = "kubernetes";
    spec.dir = dir / "state";
    spec.pod = node.name;
    spec.container = "nats";
    spec.name_space = "shop";
    spec.kubeconfig = lab.kubeconfig();
    spec.kubectl = lab.program();
    lab.apply(fmt::format(
        R"(
apiVersion: v1
kind: ConfigMap
metadata: {{ name: {0} }}
data:
  nats.conf: |
    lame_duck_duration: "30s"
    lame_duck_grace_period: "5s"
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {{ name: {0} }}
spec:
  serviceName: {0}
  replicas: 0
  selector: {{ matchLabels: {{ app: {0} }} }}
  template:
    metadata: {{ labels: {{ app: {0} }} }}
    spec:
      hostNetwork: true
      automountServiceAccountToken: false
      containers:
      - name: nats
        image: {1}
        imagePullPolicy: IfNotPresent
        args: ["-a", "127.0.0.1", "-p", "4222", "-c", "/etc/nats/nats.conf"]
        lifecycle: {{ {2} }}
        volumeMounts: [{{ name: conf, mountPath: /etc/nats }}]
      volumes: [{{ name: conf, configMap: {{ name: {0} }} }}]
)",
        name,
        kubernetes::image_of(support::old_server()),
        with_hook ? "preStop: { exec: { command: [nats-server, --signal, ldm=1] } }" : ""));
    again();
  }

  ~PodHost() override {
    try {
      lab.kubectl({"delete", "statefulset", name, "--cascade=orphan"});
      lab.kubectl({"delete", "pod", node.name, "--ignore-not-found", "--grace-period=1"});
    } catch (const std::exception& failed) {
      std::fprintf(stderr, "%s\n", failed.what());
    }
  }

  void start_foreign() override {
    lab.kubectl({"scale", "statefulset", name, "--replicas=1"});
    until_listening();
  }

  void stop_foreign() override { lab.kubectl({"scale", "statefulset", name, "--replicas=0"}); }

  plan::Release to_stage(const support::Release& release) const override {
    plan::Release expected{.version = release.version, .binary = {}, .sha256 = {}};
    expected.image = kubernetes::image_of(release);
    return expected;
  }

  plan::Release with_wrong_digest(plan::Release release) const override {
    release.image_id.assign(64, '0');
    return release;
  }

  kubernetes::KubeLab& lab;
  std::string name;
  support::TempDir dir;
};

void load_server_images(const kubernetes::KubeLab& lab) {
  for (const auto& release : {support::old_server(), support::new_server()})
    lab.image(kubernetes::image_of(release), {"nats-server=" + release.binary.string()});
}

}  // namespace

TEST_SUITE("kubernetes: executor") {
  TEST_CASE("a Pod of a real StatefulSet meets the executor contract") {
    kubernetes::require_private_cluster();
    kubernetes::KubeLab lab;
    load_server_images(lab);
    int number = 0;
    for (const auto& test : support::executor_contract()) {
      INFO(std::string(test.sentence));
      PodHost host(lab, true, ++number);
      test.holds(host);
    }
  }

  TEST_CASE("Kubernetes brings back the new release after a deletion and a rollout") {
    kubernetes::require_private_cluster();
    kubernetes::KubeLab lab;
    load_server_images(lab);
    PodHost host(lab, true, 1);
    const auto remove = [&](const auto&) { lab.kubectl({"delete", "pod", host.node.name}); };
    const auto roll_out = [&](const auto&) {
      lab.kubectl({"rollout", "restart", "statefulset", host.name});
    };
    support::check_owner_still_works(host, {{"deletion", remove}, {"rollout", roll_out}});
  }

  // The kubelet restarts an exited container within a second, unless its Pod was deleted.
  TEST_CASE("a drained Pod without a preStop hook does not restart with the old version") {
    kubernetes::require_private_cluster();
    kubernetes::KubeLab lab;
    load_server_images(lab);
    PodHost host(lab, false, 1);
    host.start_foreign();
    const auto old = host.facts().running->id;
    REQUIRE(host.executor->adopt(support::old_server().version));
    REQUIRE(host.executor->stage(host.to_stage(support::new_server())));
    REQUIRE(host.executor->activate(support::new_server().version));
    REQUIRE(host.executor->restart({.server = old, .stop_timeout = std::chrono::minutes(1)}));
    std::optional<platform::RunningServer> next;
    support::eventually(
        "another server runs",
        [&] {
          next = host.facts().running;
          return next && next->id != old;
        },
        std::chrono::minutes(1));
    CHECK(next->release == support::new_server().version);
  }

  TEST_CASE("a temporary Pod exits through lame duck mode when its TTL expires") {
    kubernetes::require_private_cluster();
    kubernetes::KubeLab lab;
    load_server_images(lab);
    PodHost host(lab, true, 1);
    auto node = host.node;
    node.executor.dir = "/etc/natsctl";
    node.executor.copy_from = std::exchange(node.executor.pod, "natsctl-c");
    const auto temporary = platform::make_executor(node);
    REQUIRE(temporary->stage(host.to_stage(support::new_server())));
    REQUIRE(temporary->activate(support::new_server().version));
    const auto id = temporary->start({.args = host.args(), .ttl = std::chrono::hours(24)});
    REQUIRE(id);
    CHECK(lab.get("pod", "natsctl-c")["spec"]["activeDeadlineSeconds"].integer() == 24 * 3600);
    lab.kubectl({"patch", "pod", "natsctl-c", "-p", R"({"spec":{"activeDeadlineSeconds":1}})"});
    support::eventually(
        "it has ended", [&] { return !*temporary->runs(*id); }, std::chrono::minutes(2));
    CHECK(temporary->last_output(20).find("Entering lame duck mode") != std::string::npos);
  }

  TEST_CASE("the Pod executor distinguishes a crash from a shutdown and a deletion") {
    kubernetes::require_private_cluster();
    kubernetes::KubeLab lab;
    load_server_images(lab);
    PodHost host(lab, true, 1);
    host.start_foreign();
    const auto exit_after = [&](const std::vector<std::string>& command) {
      host.until_listening();
      const auto id = host.facts().running->id;
      REQUIRE(lab.exec(command).exit_code == 0);
      return std::pair(id, describe(*host.executor->find_exit(id)));
    };
    const auto exit_after_signal = [&](const std::string& signal) {
      host.until_listening();
      const auto pod = platform::read_pod(lab.get("pod", host.node.name), "nats");
      const auto task = pod.container_id.substr(pod.container_id.rfind('/') + 1);
      return exit_after({"ctr", "-n", "k8s.io", "task", "kill", "-s", signal, task});
    };
    const auto killed = exit_after_signal("SIGKILL");
    CHECK(killed.second == "crashed (SIGKILL)");
    host.until_listening();
    CHECK(describe(*host.executor->find_exit(killed.first)) == killed.second);
    CHECK(exit_after_signal("SIGSEGV").second == "crashed (SIGSEGV)");
    CHECK(describe(*host.executor->find_exit({})) == "crashed (SIGSEGV)");
    host.until_listening();
    CHECK(host.executor->find_exit(killed.first)->cause == platform::ExitCause::unknown);

    const auto deleted =
        exit_after({"kubectl", "-n", "shop", "delete", "pod", host.node.name, "--wait=false"});
    CHECK(deleted.second == "was evicted or deleted");
    host.until_listening();
    CHECK(describe(*host.executor->find_exit(deleted.first)) == deleted.second);
    CHECK(exit_after_signal("SIGTERM").second == "was shut down");
  }
}
