// SPDX-License-Identifier: Apache-2.0
#include "platform/audit.h"

#include <utility>

namespace platform {

const findings::Kind kDirectoryUnusable(
    {.id = "directory-unusable",
     .severity = findings::Severity::error,
     .why = "natsctl stores the node's releases there, and runs them from there.",
     .explanation =
         "natsctl must be able to write in executor.dir. With sudo, it creates that directory for "
         "root. The server's user must be able to run programs from it. Home directories are often "
         "closed to that user, and hardened hosts often mount /var or /home with `noexec`. `--save "
         "plan.yaml` writes a plan in which you can change executor.dir."});

const findings::Kind kTempNodeRefused(
    {.id = "temp-node-refused",
     .severity = findings::Severity::error,
     .why = "The temporary node cannot be started.",
     .explanation = "natsctl derives the config of the temporary node from that of a member, and "
                    "its Pod from the template of the StatefulSet. This fails if the config cannot "
                    "be copied, or if a quota or a policy of Kubernetes rejects the Pod. With "
                    "`temp_node: { use: auto }`, the run then goes on without the node."});

const findings::Kind kAbruptStop(
    {.id = "abrupt-stop",
     .severity = findings::Severity::note,
     .why = "natsctl drains the server, but other stops disconnect its clients at once.",
     .explanation =
         "A server in lame duck mode disconnects its clients gradually. SIGUSR2 starts this mode, "
         "and it lasts for lame_duck_duration, two minutes by default. The unit, container or Pod "
         "of this server stops it in another way, or kills it before that time has passed. This "
         "affects reboots and manual restarts, but not the upgrade.",
     .source = "docs.nats.io/running-a-nats-service/nats_admin/lame_duck_mode"});

const findings::Kind kExecutorMismatch(
    {.id = "executor-mismatch",
     .severity = findings::Severity::error,
     .why = "natsctl cannot restart the server in the way that the plan describes.",
     .explanation =
         "The key `executor` of a node says where its server runs and what starts it. natsctl has "
         "found no server there, or a server that is started in another way. `natsctl discover` "
         "writes a plan with the right settings."});

const findings::Kind kInterruptedRun(
    {.id = "interrupted-run",
     .severity = findings::Severity::note,
     .why = "The server is not restarted or updated as usual until this is undone.",
     .explanation =
         "While natsctl replaces a server, it keeps systemd, the container engine or Kubernetes "
         "from starting the old release again. A run was interrupted before it had restored the "
         "usual settings. `natsctl resume` continues that run and restores them."});

const findings::Kind kKubernetesPermissions(
    {.id = "kubernetes-permissions",
     .severity = findings::Severity::error,
     .why = "The run would fail when it needs them.",
     .explanation = "natsctl works through kubectl, as the user of its current context. "
                    "examples/statefulset/rbac.yml has a role with all that an upgrade needs. A "
                    "temporary node in a Pod also needs the role in rbac-temp-node.yml. Other "
                    "errors may be a consequence, so they are shown when this one is resolved."});

const findings::Kind kUnstableAddress(
    {.id = "unstable-address",
     .severity = findings::Severity::error,
     .why = "natsctl would not find the server after its restart.",
     .explanation =
         "An upgrade replaces each container or Pod, and the new one may get another IP address. "
         "Use a name in the plan instead. natsctl resolves the name of a container through its "
         "engine. A Pod has a name from the headless Service of its StatefulSet."});

const findings::Kind kWrongRelease(
    {.id = "wrong-release",
     .severity = findings::Severity::error,
     .why = "The servers would not run the planned release.",
     .explanation =
         "natsctl runs the new binary or image with -v before it uses it. The program must run "
         "on the node's platform and report the version in release.version. If the plan has "
         "release.image_id, the image must also have that ID."});

void AuditReport::add(const findings::Kind& kind, std::string what, std::string remedy) {
  found.push_back(kind.at(node, std::move(what), std::move(remedy)));
}

}  // namespace platform
