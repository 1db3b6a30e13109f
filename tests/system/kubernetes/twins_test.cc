// SPDX-License-Identifier: Apache-2.0

// Two namespaces with the same release. However the operator's kubeconfig turns to the twin, a run
// changes only the StatefulSet with which it began (I41).
#include "base/files.h"
#include "tests/project_paths.h"
#include "tests/support/at_each_step.h"
#include "tests/system/kubernetes/helm_release.h"

#include <doctest/doctest.h>

namespace {

// The Pods have no preStop hook, so natsctl also needs `kubectl exec`. The operator may change both.
class TwinReleases : public kubernetes::HelmRelease {
 public:
  TwinReleases() : HelmRelease({.values = kValues}) {
    const auto installed = helm({"install",
                                 "--namespace=twin",
                                 "--create-namespace",
                                 "--wait",
                                 "--set=container.image.tag=" + support::old_server().version,
                                 "-f",
                                 support::in_project("tests/system/kubernetes/values.yaml"),
                                 "-f",
                                 support::in_project("tests/system/kubernetes/quick-values.yaml")},
                                kValues);
    REQUIRE_MESSAGE(installed.exit_code == 0, installed.text);
    lab.kubectl({"create", "clusterrolebinding", "all", "--clusterrole=admin", "--user=natsctl"});
    const auto prepared = lab.on_laptop({"sh", "-ec", R"sh(
      kubectl config view --minify --flatten >own; export KUBECONFIG=$PWD/own
      kubectl config rename-context "$(kubectl config current-context)" own
      set -- $(kubectl config view -o 'jsonpath={.clusters[0].name} {.users[0].name}')
      kubectl config set-context twin --cluster $1 --user $2 --namespace twin
      cp own other; kubectl --kubeconfig other config set-context own --namespace twin)sh"});
    REQUIRE_MESSAGE(prepared.exit_code == 0, prepared.text);
    REQUIRE(base::write_file(lab.home() / "plan.yaml", R"(apiVersion: natsctl/v1
kind: ClusterPlan
discover: { statefulset: nats }
policy: { drain: { duration: 30s, grace: 1s }, gates: { stable_for: 200ms, timeout: 90s } }
hooks:
  after_node: ['kubectl --kubeconfig "$KUBECONFIG" get pod $NATSCTL_NODE -o "jsonpath={ .metadata.namespace } " >>~/hooks']
)"));
    twin_before_ = state_of_twin();
  }

  // Runs natsctl with that kubeconfig, and `action` before each of its steps.
  kubernetes::CommandOutput run_with(const std::string& kubeconfig,
                                     const std::string& action,
                                     kubernetes::Words words) const {
    words.insert(words.begin(), "natsctl");
    words = support::at_each_step(lab.home(), action, words);
    words.insert(words.begin(), "KUBECONFIG=" + (lab.home() / kubeconfig).string());
    return lab.on_laptop(words);
  }

  void check_release(const support::Release& release) const {
    CHECK(images() == std::vector(2, kubernetes::image_of(release)));
    CHECK(state_of_twin() == twin_before_);
  }

 private:
  static constexpr const char* kValues = R"(
config: { cluster: { replicas: 2 }, jetstream: { enabled: false } }
container:
  merge:
    lifecycle: null
    args: [--config, /etc/nats-config/nats.conf, --pid, /var/run/nats/nats.pid])";

  // Each write changes a resource version, and so does a restarted container.
  std::string state_of_twin() const {
    const auto* fields =
        "-o=custom-columns=:.metadata.name,:.metadata.uid,:.metadata.resourceVersion";
    return lab.kubectl({"get", "statefulsets,pods,configmaps,secrets", "--namespace=twin", fields});
  }

  std::string twin_before_;
};

}  // namespace

TEST_SUITE("kubernetes: twin clusters") {
  TEST_CASE("a run stays in its namespace if the kubeconfig turns to its twin") {
    kubernetes::require_private_cluster();
    const TwinReleases twins;
    const auto* other_context = "kubectl config use-context twin >/dev/null; disconnect";
    const auto paused =
        twins.run_with("own",
                       std::string(other_context) + "; [ ! -e hooks ] || natsctl pause",
                       {"upgrade", "plan.yaml", "--to", support::new_server().version, "--yes"});
    REQUIRE_MESSAGE(paused.exit_code == 4, paused.text);
    CHECK(support::has_interrupted_steps(paused.text));
    CHECK(paused.has("target   context own, namespace shop"));

    // In the other kubeconfig, the context of the same name is the twin.
    const auto resumed = twins.run_with("other", "disconnect", {"resume"});
    CHECK_MESSAGE(resumed.exit_code == 0, resumed.text);
    CHECK(base::read_or_empty(twins.lab.home() / "hooks") == "shop shop ");
    twins.check_release(support::new_server());

    const auto undone = twins.run_with("own", "cp other own; disconnect", {"rollback", "--yes"});
    CHECK_MESSAGE(undone.exit_code == 0, undone.text);
    twins.check_release(support::old_server());
  }
}
