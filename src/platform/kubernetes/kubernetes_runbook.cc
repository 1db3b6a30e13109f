// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/kubernetes_runbook.h"

#include "base/shell.h"
#include "platform/config_test_arguments.h"
#include "platform/kubernetes/api_proxy.h"
#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/pod.h"
#include "platform/kubernetes/rollout.h"
#include "platform/kubernetes/trial_pod.h"

#include <string_view>

#include <fmt/core.h>

// The commands must work with natsctl's own permissions (examples/statefulset/rbac.yml), which do
// not include `watch`.
namespace platform {

namespace {

using base::Json;
using base::shell_word;

// A jq filter that builds a trial Pod from a StatefulSet. The runbook does not print the Pod
// itself, because its environment may contain secrets.
constexpr std::string_view kTrialOfStatefulSet = R"jq(.spec as $set | $set.template.spec
  | (.containers[] | select(.name == {container})
     | {{env, envFrom, resources, securityContext, imagePullPolicy, volumeMounts, command: .command[:1], image: {image}}}) as $server
  | {{apiVersion: "v1", kind: "Pod", metadata: {{name: {name}, labels: {{"{label}": {pod}}}}},
     spec: {{securityContext, serviceAccountName, imagePullSecrets, runtimeClassName, hostUsers, tolerations, nodeSelector,
       affinity: (.affinity | {{nodeAffinity}}), restartPolicy: "Never", activeDeadlineSeconds: 600,
       volumes: [(.volumes[]? | if .persistentVolumeClaim or .ephemeral then {{name, emptyDir: {{}}}} else . end),
         ($set.volumeClaimTemplates[]? | {{name: .metadata.name, emptyDir: {{}}}})],
       initContainers: [$server + {{name: "version", args: ["-v"]}}],
       containers: [$server + {{name: "config", args: {arguments}}}]}}}})jq";

class PodRunbook final : public Runbook {
 public:
  using Runbook::Runbook;

  base::Result<void> read_deployment(const plan::Policy::Drain& drain) override {
    Kubectl client(spec());
    const auto object = TRY(client.get("statefulset", stateful_set_of(spec().pod)));
    const auto set = read_stateful_set(object, spec().container);
    // An unfinished run has recorded the original image and update strategy.
    const auto rollout = TRY(read_rollout(set));
    former_image_ = rollout.former_image.empty() ? set.image : rollout.former_image;
    strategy_ = rollout.former_strategy.is_null() ? object["spec"]["updateStrategy"]
                                                  : rollout.former_strategy;
    const auto& pods = object["spec"]["template"]["spec"];
    const auto& container = container_in(pods, spec().container);
    has_prestop_ = has_lame_duck_prestop(container);
    signal_target_ = signal_target(container, node().pid_file);
    const auto needed = std::chrono::ceil<std::chrono::seconds>(drain.duration + drain.grace);
    if (pods["terminationGracePeriodSeconds"].integer() < needed.count())
      grace_option_ = fmt::format(" --grace-period={}", needed.count());
    return {};
  }

  // If there is a config, test_config() pulls the image instead.
  Lines stage() const override { return node().config.empty() ? Lines{trial({"-v"})} : Lines(); }

  std::string test_config() const override { return trial(config_test_arguments(node())); }

  Lines activate() const override {
    auto lines = change_template(release().image);
    lines.emplace_back("# Afterwards, also set this image in your Helm values or manifests.");
    return lines;
  }

  Lines revert() const override { return change_template(former_image_); }

  Lines restart() const override {
    Lines lines;
    if (!has_prestop_)
      lines.push_back(signal(Signal::lame_duck) + " || true   # the server may already be down");
    lines.push_back(kubectl(fmt::format("delete pod {} --wait=false{}", pod(), grace_option_)));
    lines.push_back(
        fmt::format("recreated() {{ {} | jq '.metadata.deletionTimestamp == null and\n"
                    "  any(.status.conditions[]?; .type == \"Ready\" and .status == \"True\")' | "
                    "grep -q true; }}",
                    kubectl(fmt::format("get pod {} --ignore-not-found -o json", pod()))));
    lines.emplace_back("await recreated");
    if (strategy_["type"].text() != kOnDelete) lines.push_back(restore_strategy());
    return lines;
  }

  std::string signal(Signal signal) const override {
    return kubectl(fmt::format("exec {} -c {} -- nats-server --signal {}={}",
                               pod(),
                               shell_word(spec().container),
                               signal_name(signal),
                               shell_word(signal_target_)));
  }

  // Uses port forwarding, because Pods are not addressable from outside the cluster. Skips TLS
  // verification: the certificate does not cover the local address, and the API server already
  // guarantees the Pod's identity.
  std::string request(const std::string& path) const override {
    if (!node().monitor) return Runbook::request(path);
    return fmt::format(
        "(exec 3< <(exec {}); trap 'kill $!' EXIT\n    read -r _ _ at _ <&3 && curl -s --max-time "
        "10 {}://$at{})",
        kubectl(fmt::format("port-forward --address 127.0.0.1 {} :{}", pod(), node().monitor.port)),
        node().monitor_tls ? "-k https" : "http",
        shell_word(node().monitor_path + path));
  }

 private:
  std::string kubectl(const std::string& arguments) const {
    return base::shell_line(kubectl_command(spec())) + " " + arguments;
  }

  std::string pod() const { return shell_word(spec().pod); }

  std::string set() const { return shell_word("statefulset/" + stateful_set_of(spec().pod)); }

  // Runs the release's image once, in a Pod with the settings and the files of the servers.
  std::string trial(const std::vector<std::string>& arguments) const {
    const auto name = "natsctl-trial-" + spec().pod;
    const auto program = fmt::format(kTrialOfStatefulSet,
                                     fmt::arg("container", Json(spec().container).dump()),
                                     fmt::arg("image", Json(release().image).dump()),
                                     fmt::arg("name", Json(name).dump()),
                                     fmt::arg("label", kTrialLabel),
                                     fmt::arg("pod", Json(spec().pod).dump()),
                                     fmt::arg("arguments", Json(arguments).dump()));
    return fmt::format(
        "{kubectl} get {set} -o json | jq {program} | {kubectl} create -f -\n"
        "phase() {{ {kubectl} get pod {name} -o 'jsonpath={{.status.phase}}'; }}\n"
        "while phase | grep -qE 'Pending|Running'; do sleep 1; done; PHASE=$(phase)\n"
        "OUTPUT=$({kubectl} logs {name} --all-containers --ignore-errors); echo \"$OUTPUT\"\n"
        "{kubectl} delete pod {name} --wait=false\n"
        "[[ $OUTPUT = *{version}* ]] && {{ [[ $PHASE = Succeeded ]] || only_warnings >/dev/null; "
        "}} || "
        "{{ echo 'FAILED: trial Pod'; false; }}",
        fmt::arg("kubectl", base::shell_line(kubectl_command(spec()))),
        fmt::arg("set", set()),
        fmt::arg("program", shell_word(program)),
        fmt::arg("name", shell_word(name)),
        fmt::arg("version", shell_word("v" + release().version)));
  }

  // Patches the StatefulSet, then removes natsctl from managedFields, because fields that it owns
  // would conflict with the next `helm upgrade`.
  std::string patch(const Json& change) const {
    const auto others = kubectl(fmt::format(
        "get {} --show-managed-fields -o json |\n"
        R"(    jq -c '{{metadata:{{managedFields:[.metadata.managedFields[]|select(.manager!="{}")]}}}}')",
        set(),
        kFieldManager));
    return kubectl(fmt::format("patch {} --field-manager={} -p {} &&\n  ",
                               set(),
                               kFieldManager,
                               shell_word(Json::object({{"spec", change}}).dump()))) +
           kubectl(fmt::format("patch {} --type merge -p \"$({})\"", set(), others));
  }

  // Existing Pods get the image only when they are deleted.
  Lines change_template(const std::string& image) const {
    const auto server = Json::object({{"name", spec().container}, {"image", image}});
    const auto pods = Json::object({{"containers", Json(Json::Array{server})}});
    const auto strategy = Json::object({{"type", kOnDelete}, {"rollingUpdate", nullptr}});
    return {patch(Json::object(
        {{"updateStrategy", strategy}, {"template", Json::object({{"spec", pods}})}}))};
  }

  // Restores the strategy only once all Pods are updated. Otherwise Kubernetes would replace the
  // rest itself.
  std::string restore_strategy() const {
    return fmt::format(
        "# The update strategy is restored when every Pod matches the template.\n"
        "if {} | jq '.spec.updateStrategy.type == \"OnDelete\" and\n"
        "  .status.observedGeneration == .metadata.generation and "
        ".status.updatedReplicas == .spec.replicas' | grep -q true; then\n  {}\nfi",
        kubectl(fmt::format("get {} -o json", set())),
        patch(Json::object({{"updateStrategy", strategy_}})));
  }

  std::string former_image_;
  Json strategy_;  // the original update strategy
  bool has_prestop_ = true;
  std::string signal_target_ = signal_target({}, node().pid_file);
  std::string grace_option_;  // set if the Pod's grace period is too short for the drain
};

}  // namespace

std::unique_ptr<Runbook> make_kubernetes_runbook(const plan::Node& node,
                                                 const plan::Release& release) {
  return std::make_unique<PodRunbook>(node, release);
}

}  // namespace platform
