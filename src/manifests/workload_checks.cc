// SPDX-License-Identifier: Apache-2.0
#include "manifests/workload_checks.h"

#include "base/first_few.h"
#include "base/shell.h"
#include "base/text.h"
#include "cluster/raft_groups.h"
#include "findings/not_checked.h"
#include "manifests/template_changes.h"
#include "nats/arguments.h"
#include "platform/audit.h"
#include "platform/kubernetes/pod_audit.h"
#include "platform/mounts.h"

#include <algorithm>

#include <fmt/format.h>

namespace manifests {

const findings::Kind kVariablesChanged(
    {.id = "variables-changed",
     .severity = findings::Severity::risk,
     .why =
         "The servers get the new values only with a restart, and natsctl cannot test all of them.",
     .explanation =
         "A ConfigMap or Secret changes the value of an environment variable of the servers. Such "
         "variables usually hold passwords or encryption keys. The controller and `natsctl check "
         "--manifests` report this risk.\n\nIf you accept it, the controller runs the preflight "
         "checks and restarts the servers."});

namespace {

using base::Json;
using findings::Severity;

const findings::Kind kTooFewReplicas(
    {.id = "too-few-replicas",
     .severity = Severity::error,
     .why = "The stream could never have all its replicas again, and may lose its quorum.",
     .explanation =
         "Each replica of a stream needs a server of its own, and the manifests leave fewer "
         "servers than that."});

const findings::Kind kScaleDownLosesStreams(
    {.id = "scale-down-loses-streams",
     .severity = Severity::error,
     .why = "JetStream does not move replicas off a server that disappears.",
     .explanation =
         "A scale-down removes the Pods with the highest ordinals. A stream with one replica "
         "there is gone, and any other loses a replica. The controller's webhook rejects "
         "such a change."});

const findings::Kind kScaleDownLeavesPeers(
    {.id = "scale-down-leaves-peers",
     .severity = Severity::risk,
     .why =
         "The meta group would still count these servers, so one more failure can stop JetStream.",
     .explanation =
         "A server stays a peer of the meta group until it is removed. `natsctl replace` "
         "does that, and tells you when to scale down."});

const findings::Kind kScaledToZero(
    {.id = "scaled-to-zero",
     .severity = Severity::risk,
     .why = "Every client would be offline.",
     .explanation =
         "The manifests stop all servers. Their volumes remain, unless the StatefulSet's "
         "retention policy deletes them."});

const findings::Kind kStoreLeftBehind(
    {.id = "store-left-behind",
     .severity = Severity::risk,
     .why = "Each server would start without its streams.",
     .explanation =
         "The manifests put the JetStream store on another volume, on another path of its "
         "volume, or on none. A stream with one replica is lost. The others survive only if "
         "each server has caught up before the next one stops."});

const findings::Kind kDrainCutShort(
    {.id = "drain-cut-short",
     .severity = Severity::risk,
     .why = "Whenever a Pod stops, its remaining clients would be disconnected at once.",
     .explanation =
         "The preStop hook starts lame duck mode, which takes up to lame_duck_duration. "
         "Kubernetes kills the server when terminationGracePeriodSeconds have passed. natsctl "
         "extends that period for its own restarts, but an eviction or a rolling update does "
         "not."});

const findings::Kind kSourceMissing(
    {.id = "source-missing",
     .severity = Severity::risk,
     .why = "A new Pod would not start.",
     .explanation =
         "The Pod template refers to a ConfigMap, a Secret or a key that is neither in the "
         "manifests nor in the cluster. Accept this risk if something creates it first."});

const findings::Kind kUnknownFlag(
    {.id = "unknown-flag",
     .severity = Severity::risk,
     .why = "nats-server exits if it does not know a flag.",
     .explanation =
         "The manifests add a flag that no nats-server up to 2.15 has. Accept this risk if a "
         "later version or your image's entry point knows it."});

const findings::Kind kMemoryBelowUse(
    {.id = "memory-below-use",
     .severity = Severity::risk,
     .why = "The kernel may kill the new server again and again.",
     .explanation =
         "The manifests limit the server's container to less memory than the server uses "
         "now. A snapshot does not record that amount."});

std::string replace_command(const platform::StatefulSet& set,
                            const std::vector<std::string>& pods) {
  return base::printed_command({"natsctl",
                                "replace",
                                base::join(pods, ","),
                                "--statefulset",
                                set.name,
                                "--namespace",
                                set.object["metadata"]["namespace"].text()});
}

std::string describe(const StoreLocation& location) {
  return location.path == "." ? location.volume : location.path + " on " + location.volume;
}

findings::Findings check_store_location(const Workload& current,
                                        const Workload& next,
                                        const ServerChange& server,
                                        const cluster::Sample* sample) {
  if (sample == nullptr || !sample->jetstream) return {};
  const auto running =
      plan::fs::path(sample->jetstream->jsz.config.store_dir).parent_path().string();
  const auto options = server.next.config.jetstream();
  const bool is_known =
      server.next.has_config() && server.next.state != ServerSetup::State::partial;
  if (is_known && !options.enabled) return {};  // check_jetstream_toggle() reports it
  const auto directory = is_known ? options.store_dir : running;
  const auto before = locate_store(current, running);
  const auto after = locate_store(next, directory);
  if (!before || before == after) return {};
  return {kStoreLeftBehind.at(
      server.node.name,
      after ? fmt::format("The store moves from {} to {}.", describe(*before), describe(*after))
            : fmt::format("The store {} would no longer be on a persistent volume.", directory),
      "Keep the volume and its mount. To move the store, first run `natsctl backup`, and give "
      "every stream three replicas.")};
}

findings::Findings audit_template(const Workload& workload,
                                  plan::Node node,
                                  const ServerSetup& setup) {
  const auto& config = setup.config;
  node.executor.container = workload.container;
  auto found = platform::audit_pod(
      workload.set,
      std::nullopt,
      node,
      {.pods = {},
       .config = {config.lame_duck().duration, config.jetstream().enabled, config.pid_file()}});
  std::erase_if(found, [](const auto& finding) {
    return finding.id != platform::kAbruptStop.id && finding.id != "prestop-fails" &&
           finding.id != "pod-probes";
  });
  return found;
}

findings::Findings check_stop(const Workload& current,
                              const Workload& next,
                              const ServerChange& server) {
  if (!server.next.has_config() || !server.current.has_config()) return {};
  const auto known = audit_template(current, server.node, server.current);
  auto found = audit_template(next, server.node, server.next);
  std::erase_if(found, [&](const auto& finding) { return std::ranges::contains(known, finding); });
  for (auto& finding : found) {
    if (finding.id == platform::kAbruptStop.id)
      finding = kDrainCutShort.at({}, finding.what, finding.remedy);
  }
  return found;
}

findings::Findings check_flags(const ServerChange& server) {
  const auto known = nats::parse_arguments(server.current.flags);
  findings::Findings found;
  for (const auto& flag : nats::parse_arguments(server.next.flags)) {
    if (flag.name.empty() || nats::is_server_flag(flag.name) ||
        std::ranges::contains(known, flag.name, &nats::Argument::name))
      continue;
    found.push_back(
        kUnknownFlag.at(flag.name, "natsctl does not know this flag.", "Correct its name."));
  }
  return found;
}

findings::Findings check_variables(const Workload& current, const Workload& next) {
  findings::Findings found;
  for (const auto& reference : platform::find_source_references(next.pod_spec())) {
    const auto& before = current.source(reference.source);
    const auto& after = next.source(reference.source);
    if (reference.is_mounted || !before.is_known() || !after.is_known()) continue;
    for (const auto& [key, value] : after.object["data"].fields()) {
      const auto* stored = before.object["data"].find(key);
      if (stored == nullptr || *stored == value ||
          (!reference.keys.empty() && !std::ranges::contains(reference.keys, key)))
        continue;
      found.push_back(kVariablesChanged.at(
          {},
          fmt::format("The manifests change the key {} of {}.", key, name_of(reference.source)),
          "Revert the change unless it is intentional."));
    }
  }
  return found;
}

findings::Findings check_memory(const Workload& current,
                                const Workload& next,
                                const std::string& node,
                                const cluster::Sample* sample) {
  const auto& limit = next.server()["resources"]["limits"]["memory"];
  const auto bytes = parse_quantity(limit);
  if (!bytes || sample == nullptr || !sample->varz ||
      *bytes >= static_cast<double>(sample->varz->mem) ||
      bytes == parse_quantity(current.server()["resources"]["limits"]["memory"]))
    return {};
  return {kMemoryBelowUse.at(node,
                             fmt::format("The server uses more than the new memory limit of {}.",
                                         base::format_bytes(static_cast<std::uint64_t>(*bytes))),
                             "Raise the limit.")};
}

}  // namespace

std::optional<StoreLocation> locate_store(const Workload& workload, const std::string& directory) {
  const auto found =
      platform::find_innermost_mount(workload.server()["volumeMounts"], "mountPath", directory);
  if (!found) return std::nullopt;
  const auto& mount = *found->mount;
  auto path =
      (mount["subPath"].text(mount["subPathExpr"].text()) / found->below / "").lexically_normal();
  StoreLocation location{.volume = {}, .path = path.has_filename() ? path : path.parent_path()};
  // A claim template takes precedence over a volume of the same name.
  for (const auto& claim : workload.set.object["spec"]["volumeClaimTemplates"].items()) {
    if (claim["metadata"]["name"] == mount["name"])
      location.volume = "claim " + mount["name"].text();
  }
  for (const auto& volume : workload.pod_spec()["volumes"].items()) {
    if (!location.volume.empty() || volume["name"] != mount["name"] || volume.find("emptyDir") ||
        volume.find("ephemeral"))
      continue;
    location.volume = "volume " + volume["persistentVolumeClaim"]["claimName"].text(
                                      volume["hostPath"]["path"].text(volume["name"].text()));
  }
  return location.volume.empty() ? std::nullopt : std::optional(location);
}

findings::Finding refuse_scale_down(const platform::StatefulSet& set,
                                    const std::vector<std::string>& holders,
                                    const std::vector<std::string>& leaving) {
  return kScaleDownLosesStreams.at(
      {},
      fmt::format("The streams on {} would be lost.", base::first_few(holders, 3)),
      "Move them first with this command, which tells you when to scale down: " +
          replace_command(set, leaving));
}

findings::Findings check_replicas(const Workload& current,
                                  const Workload& next,
                                  const plan::Plan& plan,
                                  const cluster::Snapshot& now) {
  const int count = next.set.replicas;
  if (count >= current.set.replicas) return {};
  if (count == 0) return {kScaledToZero.at({}, "The StatefulSet would have no Pods.")};

  findings::Findings found;
  const auto others = std::ssize(plan.nodes) - current.set.replicas;
  const auto is_leaving = [&](const plan::Node& node) {
    const auto& pod = node.executor.pod;
    return platform::stateful_set_of(pod) == current.set.name && !next.set.has_pod(pod);
  };
  bool loses_other_replica = false;  // of a stream that would still fit
  for (const auto& [key, group] : cluster::raft_groups(now)) {
    if (!group.consumer.empty()) continue;
    if (group.expected_replicas() <= count + std::max(others, 0L)) {
      loses_other_replica |= std::ranges::any_of(plan.nodes, [&](const plan::Node& node) {
        return is_leaving(node) && group.replica_on(node.name) != nullptr;
      });
      continue;
    }
    found.push_back(kTooFewReplicas.at(
        group.path(),
        fmt::format("The stream has {} replicas, but the StatefulSet would have {}.",
                    group.expected_replicas(),
                    base::count_of(static_cast<std::size_t>(count), "Pod")),
        "Keep the Pods, or first lower the stream's replica count."));
  }
  if (!found.empty() && !loses_other_replica) return found;

  std::vector<std::string> leaving;
  std::vector<std::string> holders;
  bool has_peers = false;
  for (const auto& node : plan.nodes) {
    if (!is_leaving(node)) continue;
    const auto& pod = node.executor.pod;
    leaving.push_back(pod);
    const auto* sample = now.find(node.name);
    if (sample == nullptr || !sample->jetstream) continue;
    has_peers = true;
    if (sample->jetstream->jsz.streams > 0) holders.push_back(pod);
  }
  if (!holders.empty()) found.push_back(refuse_scale_down(current.set, holders, leaving));
  if (!found.empty() || !has_peers) return found;
  return {kScaleDownLeavesPeers.at(
      {},
      fmt::format("The change removes {} from a JetStream cluster.", base::first_few(leaving, 3)),
      "Apply it only when this command asks for it: " + replace_command(current.set, leaving))};
}

findings::Findings check_sources(const Workload& next) {
  findings::Findings found;
  for (const auto& reference : platform::find_source_references(next.pod_spec())) {
    const auto name = name_of(reference.source);
    const auto& source = next.source(reference.source);
    if (source.state == Source::State::unread) {
      found.push_back(findings::kNotChecked.at(
          name, "It is not in the manifests, and natsctl cannot read it from the cluster."));
    }
    if (reference.is_optional) continue;
    if (source.state == Source::State::missing)
      found.push_back(
          kSourceMissing.at(name, "It does not exist.", "Create it, or correct its name."));
    for (const auto& key : reference.keys) {
      if (source.is_known() && !source.object["data"].find(key) &&
          !source.object["binaryData"].find(key))
        found.push_back(kSourceMissing.at(
            name, "It has no key " + key + ".", "Add the key, or correct its name."));
    }
  }
  return found;
}

findings::Findings check_server(const Workload& current,
                                const Workload& next,
                                const ServerChange& server,
                                const cluster::Sample* sample) {
  auto found = check_store_location(current, next, server, sample);
  findings::append(found, check_stop(current, next, server));
  findings::append(found, check_flags(server));
  findings::append(found, check_variables(current, next));
  findings::append(found, check_memory(current, next, server.node.name, sample));
  return found;
}

}  // namespace manifests
