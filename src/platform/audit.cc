// SPDX-License-Identifier: Apache-2.0
#include "platform/audit.h"

#include "platform/platform_table.h"

#include <utility>

namespace platform {

const findings::Kind kCommandLineChanges(
    {.id = "command-line-changes",
     .severity = findings::Severity::risk,
     .why = "The server would restart with a different command line.",
     .explanation =
         "The running server's command line differs from the one that its next start will use: the "
         "node's `config` and `args`, or an ExecStart that was edited in the meantime. Accept this "
         "only if the run is meant to change the command line. natsctl does not show a unit's "
         "arguments, because they may contain passwords, and checks only the current ones."});

const findings::Kind kDirectoryUnusable(
    {.id = "directory-unusable",
     .severity = findings::Severity::error,
     .why = "natsctl stores and runs the node's binaries in this directory.",
     .explanation =
         "natsctl needs write access to executor.dir. With sudo, it creates the directory as root. "
         "The server's user must be able to execute binaries in it. Home directories are often "
         "inaccessible to that user, and hardened hosts often mount /var or /home with `noexec`. "
         "Use `natsctl discover` to write a plan in which you can change executor.dir."});

const findings::Kind kTempNodeNotCreated(
    {.id = "temp-node-not-created",
     .severity = findings::Severity::error,
     .why = "The temporary node cannot be started.",
     .explanation = "natsctl derives the temporary node's config from a cluster member's config, "
                    "and its Pod from the StatefulSet template. This fails if the config cannot be "
                    "copied, or if a Kubernetes quota or policy rejects the Pod. With `temp_node: "
                    "{ use: auto }`, the run continues without a temporary node."});

const findings::Kind kAbruptStop(
    {.id = "abrupt-stop",
     .severity = findings::Severity::note,
     .why = "If the server is stopped outside natsctl, all of its clients are dropped at once.",
     .explanation =
         "A server in lame duck mode disconnects its clients gradually. SIGUSR2 starts this mode, "
         "which lasts for lame_duck_duration (two minutes by default). This server's unit, "
         "container or Pod either skips lame duck mode or kills the server before it has finished "
         "draining. This affects reboots and manual restarts, but not the upgrade.",
     .source = "docs.nats.io/running-a-nats-service/nats_admin/lame_duck_mode"});

const findings::Kind kPlanMismatch(
    {.id = "plan-mismatch",
     .severity = findings::Severity::error,
     .why = "natsctl cannot check and restart the server in the way that the plan describes.",
     .explanation = "A node's `executor`, `config` and `args` describe where the server runs, what "
                    "starts it, and which config it loads. natsctl found no server there, or one "
                    "that is started differently.\n\n`natsctl discover` writes a plan with the "
                    "correct settings. To find a process, it must run on the server's host as the "
                    "server's user or as root, or reach the host with --ssh."});

const findings::Kind kInterruptedRun(
    {.id = "interrupted-run",
     .severity = findings::Severity::note,
     .why = "Automatic restarts and updates stay off until natsctl re-enables them.",
     .explanation =
         "While natsctl replaces a server, it prevents systemd, the container engine or Kubernetes "
         "from restarting the old version. A run was interrupted before it could restore the "
         "original settings. Run `natsctl resume` to finish the run and restore them."});

const findings::Kind kPodNotHeld(
    {.id = "pod-not-held",
     .severity = findings::Severity::note,
     .why = "With the update strategy OnDelete, every new Pod gets the image in the template.",
     .explanation =
         "When a run stops between two Pods, natsctl sets a partition that keeps each Pod on its "
         "version. That needs the RollingUpdate strategy. natsctl does not replace an OnDelete "
         "that "
         "you have set, because your next `helm upgrade` or `kubectl apply` would then fail."});

const findings::Kind kKubernetesPermissions(
    {.id = "kubernetes-permissions",
     .severity = findings::Severity::error,
     .why = "The run would fail partway through without these permissions.",
     .explanation = "natsctl accesses Kubernetes as the user of the current kubectl context. "
                    "examples/statefulset/rbac.yml defines a role with all the permissions that an "
                    "upgrade needs. Running the temporary node in a Pod also requires the role in "
                    "rbac-temp-node.yml. Missing permissions can cause other errors, so those are "
                    "hidden until this one is resolved."});

const findings::Kind kManagedContainer(
    {.id = "managed-container",
     .severity = findings::Severity::error,
     .why = "The orchestrator would undo the change, or start a second server on the same store.",
     .explanation =
         "Docker Swarm, Nomad, Amazon ECS and the kubelet create containers and their files from "
         "their own specification, and replace any container that stops. natsctl recognizes these "
         "containers by their labels, and neither restarts nor reconfigures them.\n\nOn "
         "Kubernetes, use --statefulset. Otherwise, repeat these steps for each server: move its "
         "clients with `natsctl drain NODE`, update its service, job or task in the orchestrator, "
         "and wait until `natsctl status` succeeds. docs/how-to/upgrade-swarm.md has the commands "
         "for Swarm."});

const findings::Kind kUnstableAddress(
    {.id = "unstable-address",
     .severity = findings::Severity::error,
     .why = "natsctl would be unable to reach the server after the restart.",
     .explanation =
         "An upgrade replaces each container or Pod, and the replacement may get a different IP "
         "address. Use a name in the plan instead. natsctl resolves container names through the "
         "container engine. Pods get their DNS names from the StatefulSet's headless Service."});

const findings::Kind kWrongRelease(
    {.id = "wrong-release",
     .severity = findings::Severity::error,
     .why = "The servers would not run the target version.",
     .explanation = "natsctl runs the new binary or image with -v before using it. The binary must "
                    "run on the node's platform and report the version given in release.version. "
                    "If the plan sets release.image_id, the image ID must match as well."});

void AuditReport::add(const findings::Kind& kind, std::string what, std::string remedy) {
  found.push_back(kind.at(node, std::move(what), std::move(remedy)));
}

base::Result<findings::Findings> audit_orchestrator(const plan::Node& node) {
  const auto audit = platform_of(node.executor).audit_orchestrator;
  return audit ? audit(node) : findings::Findings();
}

}  // namespace platform
