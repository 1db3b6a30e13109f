// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/pod_audit.h"

#include "base/first_few.h"
#include "base/text.h"
#include "platform/audit.h"
#include "platform/kubernetes/owner.h"
#include "platform/kubernetes/partition.h"

#include <algorithm>

#include <fmt/core.h>

namespace platform {

namespace {

using base::Json;

// A server with a lot of JetStream data takes minutes to catch up.
constexpr std::chrono::seconds kMinStartupTimeout = std::chrono::minutes(5);

const findings::Kind kPodProbes(
    {.id = "pod-probes",
     .severity = findings::Severity::note,
     .why = "A server with a lot of JetStream data may get stuck in a restart loop.",
     .explanation = "/healthz fails until all of a server's streams and consumers have caught up, "
                    "which can take minutes after a restart. A livenessProbe should therefore use "
                    "/healthz?js-enabled-only=true, and a startupProbe should allow plenty of "
                    "time. The official chart allows 90 attempts, ten seconds apart.",
     .source = "nats-server server/monitor.go"});

const findings::Kind kPreStopFails(
    {.id = "prestop-fails",
     .severity = findings::Severity::risk,
     .why = "The server would skip lame duck mode, and disconnect its clients at once.",
     .explanation = "The preStop hook reads the server's process ID from a file. Neither the "
                    "server's config nor its command names that file, so the hook fails, and "
                    "Kubernetes stops the server with SIGTERM. Accept this risk if a script in "
                    "your image writes the file.",
     .source = "nats-server server/opts.go, maybeReadPidFile"});

const findings::Kind kRolloutInProgress(
    {.id = "rollout-in-progress",
     .severity = findings::Severity::error,
     .why = "Kubernetes and natsctl could take down two servers at the same time.",
     .explanation = "The StatefulSet's template was changed, and the resulting rolling update has "
                    "not reached every Pod. The rollout is either still in progress or stuck."});

const findings::Kind kTemplateChanged(
    {.id = "template-changed",
     .severity = findings::Severity::note,
     .why = "The new Pods will also pick up the other pending template changes.",
     .explanation = "The StatefulSet uses the OnDelete update strategy, so template changes take "
                    "effect only when a Pod is deleted. The upgrade deletes every Pod."});

const findings::Kind kManagedStatefulSet(
    {.id = "managed-statefulset",
     .severity = findings::Severity::error,
     .why = "The controller that owns the StatefulSet would restore the old image.",
     .explanation =
         "natsctl changes the image in the StatefulSet's template. A Kubernetes operator that owns "
         "the StatefulSet reverts such changes and restarts Pods on its own."});

const findings::Kind kPodUnreachable(
    {.id = "pod-unreachable",
     .severity = findings::Severity::error,
     .why = "natsctl cannot monitor the server.",
     .explanation = "natsctl connects to each Pod's client and monitoring ports, either directly "
                    "or through the API server. To connect through the API server, the plan must "
                    "address the Pod by its DNS name in the headless Service."});

const findings::Kind kStatefulSetOwner(
    {.id = "statefulset-owner",
     .severity = findings::Severity::note,
     .why = "Your deployment tool will revert the image unless you also update your Helm values or "
            "manifests.",
     .explanation =
         "`natsctl upgrade` changes the image in the StatefulSet's template, but not in your Helm "
         "values or in Git. The run summary explains how to update those. If your deployment tool "
         "changes the template during the run, natsctl pauses.\n\nAlternatively, use the tool to "
         "set the new image and the OnDelete update strategy. `natsctl restart` then replaces the "
         "Pods without modifying the template."});

const Json& template_of(const StatefulSet& set) {
  return set.object["spec"]["template"]["spec"];
}

// Returns whether the probe requires all JetStream assets to be current.
// Source: nats-server server/monitor.go, HandleHealthz
bool requires_current_jetstream(const Json& probe) {
  const auto path = probe["httpGet"]["path"].text();
  return path.starts_with("/healthz") && !path.contains("js-enabled") &&
         !path.contains("js-server-only");
}

std::chrono::seconds probe_timeout(const Json& probe) {
  return std::chrono::seconds(probe["initialDelaySeconds"].integer() +
                              probe["periodSeconds"].integer(10) *
                                  probe["failureThreshold"].integer(3));
}

void check_pod_stop(AuditReport& report,
                    const Json& spec,
                    const plan::Node& node,
                    base::nanoseconds lame_duck_duration) {
  if (!has_lame_duck_prestop(container_in(spec, node.executor.container))) {
    report.add(kAbruptStop,
               "The Pod has no preStop hook that starts lame duck mode.",
               "Add a preStop hook that runs [nats-server, -sl=ldm=/var/run/nats/nats.pid].");
    if (node.pid_file.empty() && spec["shareProcessNamespace"].boolean()) {
      report.add(kPlanMismatch,
                 "The Pod's containers share a process namespace, so the server's PID is unknown.",
                 "Set the node's pid_file in the plan, for example to /var/run/nats/nats.pid.");
    }
    return;
  }

  const std::chrono::seconds grace(spec["terminationGracePeriodSeconds"].integer(30));
  if (grace >= lame_duck_duration) return;
  report.add(kAbruptStop,
             fmt::format("The Pod's grace period is {}, but lame duck mode takes up to {}.",
                         base::format_duration(grace),
                         base::format_duration(lame_duck_duration)),
             "Increase terminationGracePeriodSeconds, or shorten lame_duck_duration.");
}

// Compares only the names, because images often link /var/run to /run.
void check_prestop_pid_file(AuditReport& report,
                            const Json& container,
                            const ConfigSummary& config) {
  const auto file = prestop_pid_file(container);
  const auto name = plan::fs::path(file).filename().string();
  const auto command = container["command"].dump() + container["args"].dump();
  if (file.empty() || !config.pid_file || plan::fs::path(*config.pid_file).filename() == name ||
      command.contains(name))
    return;
  report.add(kPreStopFails,
             fmt::format("The preStop hook reads {}, but the server does not write it.", file),
             fmt::format("Add `pid_file: {}` to the server's config, and reload it.", file));
}

void check_probes(AuditReport& report, const Json& container, const PodAuditContext& context) {
  if (!context.config.has_jetstream) return;
  const auto& liveness = container["livenessProbe"];
  if (requires_current_jetstream(liveness)) {
    report.add(
        kPodProbes,
        fmt::format("The livenessProbe will kill the server if it takes more than {} to catch up.",
                    base::format_duration(probe_timeout(liveness))),
        "Use /healthz?js-enabled-only=true for the livenessProbe.");
  }

  const auto& startup = container["startupProbe"];
  if (requires_current_jetstream(startup) && probe_timeout(startup) < kMinStartupTimeout) {
    report.add(
        kPodProbes,
        fmt::format("The startupProbe will kill the server if it takes more than {} to catch up.",
                    base::format_duration(probe_timeout(startup))),
        "Increase the startupProbe's failureThreshold.");
  }
}

// Reports a change made outside natsctl that has not reached every Pod.
void check_rollout(AuditReport& report, const StatefulSet& set, const std::vector<Pod>& pods) {
  if (set.strategy == kOnDelete && !has_own_on_delete(set)) {
    report.add(
        kInterruptedRun,
        fmt::format("An interrupted run left StatefulSet {} with the update strategy OnDelete.",
                    set.name),
        "natsctl restores the original strategy once a run has updated all Pods.");
    return;
  }

  std::vector<std::string> outdated;
  for (const auto& pod : pods) {
    if (pod.revision != set.revision && !is_held(set, pod.name)) outdated.push_back(pod.name);
  }
  if (outdated.empty()) return;
  const auto what = fmt::format("StatefulSet {} has Pods from an earlier template: {}.",
                                set.name,
                                base::first_few(outdated, 5));
  if (set.strategy == kOnDelete) {
    report.add(kTemplateChanged, what, "Verify that the template changes are intended.");
  } else {
    report.add(kRolloutInProgress,
               what,
               "Wait until the rollout completes, or run `kubectl rollout undo`.");
  }
}

void check_owner(AuditReport& report, const StatefulSet& set) {
  if (const auto deployer = owner_of(set); !deployer.name.empty()) {
    report.add(kStatefulSetOwner,
               fmt::format("StatefulSet {} belongs to {}.", set.name, deployer.name),
               deployer.reconciles()
                   ? "Commit the new image and the OnDelete update strategy to Git, then run "
                     "`natsctl restart`. Alternatively, suspend syncing."
                   : "After an upgrade, set the new image in the Helm values.");
  }

  for (const auto& owner : set.object["metadata"]["ownerReferences"].items()) {
    if (!owner["controller"].boolean()) continue;
    report.add(kManagedStatefulSet,
               fmt::format("StatefulSet {} is managed by {} {}.",
                           set.name,
                           owner["kind"].text(),
                           owner["name"].text()),
               "Set the new version in the resource that owns the StatefulSet.");
  }
}

void check_address(AuditReport& report,
                   const Pod& pod,
                   const plan::Node& node,
                   const PodAuditContext& context) {
  if (!pod.address.empty() &&
      (node.client.host == pod.address || node.monitor.host == pod.address)) {
    report.add(kUnstableAddress,
               "The plan uses the Pod's IP address.",
               "Use the Pod's DNS name instead: POD.SERVICE.NAMESPACE.svc.cluster.local.");
  } else if (pod.running && !context.is_reachable) {
    report.add(kPodUnreachable,
               "The Pod is running, but its client port is not reachable from this host.",
               "Use the address POD.SERVICE.NAMESPACE.svc.cluster.local, with the server's port.");
  }
}

}  // namespace

findings::Findings audit_pod(const StatefulSet& set,
                             const std::optional<Pod>& pod,
                             const plan::Node& node,
                             const PodAuditContext& context) {
  AuditReport of_set{""};
  check_owner(of_set, set);
  check_probes(of_set, container_in(template_of(set), node.executor.container), context);
  check_rollout(of_set, set, context.pods);
  // The existing Pod will be stopped, and its spec may differ from the current template.
  const auto& spec = pod ? pod->object["spec"] : template_of(set);
  check_prestop_pid_file(of_set, container_in(spec, node.executor.container), context.config);
  AuditReport report{node.name, std::move(of_set.found)};
  check_pod_stop(report, spec, node, context.config.lame_duck_duration);
  if (pod) check_address(report, *pod, node, context);
  return report.found;
}

}  // namespace platform
