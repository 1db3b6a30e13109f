// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/pod_audit.h"

#include "base/text.h"

#include <algorithm>

#include <fmt/core.h>

namespace platform {

namespace {

using base::Json;

// Lame duck mode takes longer than its duration: it also stops JetStream and closes the remaining
// connections.
constexpr std::chrono::seconds kStopMargin(15);
// A server with much JetStream data takes minutes to become current.
constexpr std::chrono::seconds kMinStartupTimeout = std::chrono::minutes(5);

const Json& template_of(const StatefulSet& set) {
  return set.object["spec"]["template"]["spec"];
}

// Returns whether the probe requires all JetStream assets to be current.
// Source: nats-server server/monitor.go, HandleHealthz
bool requires_current_jetstream(const Json& probe) {
  const auto path = probe["httpGet"]["path"].text();
  return path.starts_with("/healthz") && path.find("js-enabled") == std::string::npos &&
         path.find("js-server-only") == std::string::npos;
}

std::chrono::seconds probe_timeout(const Json& probe) {
  return std::chrono::seconds(probe["initialDelaySeconds"].integer() +
                              probe["periodSeconds"].integer(10) *
                                  probe["failureThreshold"].integer(3));
}

void check_pod_stop(std::vector<AuditFinding>& findings,
                    const StatefulSet& set,
                    const Json& spec,
                    const plan::Node& node,
                    const plan::Policy::Drain& drain) {
  const auto& container = container_in(spec, node.executor.container);
  if (!has_lame_duck_prestop(container)) {
    findings.push_back(
        {fmt::format("deleting a Pod of {} disconnects all its clients at once: its preStop hook "
                     "does not start lame duck mode",
                     set.name),
         "natsctl drains it through exec; for other deletions, set lifecycle: { preStop: { exec: { "
         "command: [nats-server, -sl=ldm=/var/run/nats/nats.pid] } } }",
         false});
    if (node.pid_file.empty() && spec["shareProcessNamespace"].boolean()) {
      findings.push_back(
          {fmt::format(
               "the containers of {} share a process namespace, so the server's PID is unknown",
               set.name),
           "set the server's PID file in the plan: pid_file: /var/run/nats/nats.pid"});
    }
  }
  const std::chrono::seconds grace(spec["terminationGracePeriodSeconds"].integer(30));
  const auto required = std::chrono::ceil<std::chrono::seconds>(drain.duration) + kStopMargin;
  if (grace >= required) return;
  findings.push_back(
      {fmt::format("Kubernetes kills it {} after lame duck mode starts, which takes up to {}",
                   base::format_duration(grace),
                   base::format_duration(drain.duration)),
       fmt::format("set terminationGracePeriodSeconds: {} (or a shorter lame_duck_duration) and "
                   "recreate the Pods",
                   required.count())});
}

void check_probes(std::vector<AuditFinding>& findings,
                  const Json& container,
                  const PodAuditContext& context) {
  if (!context.has_jetstream) return;
  const auto& liveness = container["livenessProbe"];
  if (requires_current_jetstream(liveness)) {
    findings.push_back(
        {fmt::format(
             "its livenessProbe repeatedly kills a server that takes more than {} to catch up",
             base::format_duration(probe_timeout(liveness))),
         "use /healthz?js-enabled-only=true there",
         false});
  }
  const auto& startup = container["startupProbe"];
  if (requires_current_jetstream(startup) && probe_timeout(startup) < kMinStartupTimeout) {
    findings.push_back(
        {fmt::format("its startupProbe kills a server that has not caught up {} after its start",
                     base::format_duration(probe_timeout(startup))),
         "increase failureThreshold; the official chart allows 90 times 10s",
         false});
  }
}

bool selects_pods(const Json& budget, const Json& labels) {
  const auto& required = budget["spec"]["selector"]["matchLabels"].fields();
  return !required.empty() && std::all_of(required.begin(), required.end(), [&](const auto& label) {
    return labels[label.first].text() == label.second.text();
  });
}

void check_budget(std::vector<AuditFinding>& findings,
                  const StatefulSet& set,
                  const Json& budgets) {
  const auto& labels = set.object["spec"]["template"]["metadata"]["labels"];
  bool is_covered = false;
  for (const auto& budget : budgets.items()) {
    if (!selects_pods(budget, labels)) continue;
    is_covered = true;
    const auto allowed = allowed_by(budget, set.replicas);
    if (!allowed || *allowed == 1) continue;
    const auto name = budget["metadata"]["name"].text();
    findings.push_back(
        {*allowed <= 0
             ? fmt::format(
                   "PodDisruptionBudget {} allows no evictions: Kubernetes nodes cannot be drained",
                   name)
             : fmt::format("PodDisruptionBudget {} allows {} of {} servers to be evicted at once: "
                           "a node drain during the upgrade may evict a second server",
                           name,
                           *allowed,
                           set.replicas),
         "set maxUnavailable: 1",
         false});
  }
  if (is_covered || set.replicas < 2) return;
  findings.push_back(
      {fmt::format(
           "no PodDisruptionBudget covers {}: a node drain may evict several servers at once",
           set.name),
       "create one with maxUnavailable: 1",
       false});
}

void check_policy(std::vector<AuditFinding>& findings, const StatefulSet& set) {
  if (set.object["spec"]["podManagementPolicy"].text("OrderedReady") == "Parallel") return;
  findings.push_back(
      {fmt::format("{} creates its Pods one at a time (OrderedReady): a Pod that does not become "
                   "ready blocks the following ones",
                   set.name),
       "use podManagementPolicy: Parallel, as in the official chart; it cannot be changed in place",
       false});
}

// Reports a change made outside natsctl that has not reached every Pod.
void check_rollout(std::vector<AuditFinding>& findings,
                   const StatefulSet& set,
                   const std::vector<Pod>& pods) {
  const auto former = former_strategy(set);
  if (former && !former->is_null()) {
    findings.push_back(
        {fmt::format("an interrupted natsctl run left {} with the update strategy OnDelete",
                     set.name),
         "natsctl resume; or restore the strategy from the annotation natsctl/former-strategy "
         "manually, and remove the annotation",
         false});
    return;
  }
  std::vector<std::string> outdated;
  for (const auto& pod : pods) {
    if (pod.revision != set.revision) outdated.push_back(pod.name);
  }
  if (outdated.empty()) return;
  const bool is_rolling = set.object["spec"]["updateStrategy"]["type"].text() != "OnDelete";
  findings.push_back({fmt::format("{} {} created from an earlier template of {}: {}",
                                  base::join(outdated, ", "),
                                  outdated.size() == 1 ? "was" : "were",
                                  set.name,
                                  is_rolling ? "a rollout is in progress or stuck"
                                             : "recreated Pods would also get the later changes"),
                      is_rolling ? "wait until it completes, or undo it: kubectl rollout undo"
                                 : "verify that this is intended",
                      is_rolling});
}

void check_owner(std::vector<AuditFinding>& findings, const StatefulSet& set) {
  for (const auto& owner : set.object["metadata"]["ownerReferences"].items()) {
    if (!owner["controller"].boolean()) continue;
    findings.push_back({fmt::format("{} is managed by {} {}, which would restore its template",
                                    set.name,
                                    owner["kind"].text(),
                                    owner["name"].text()),
                        "upgrade it through that object"});
  }
}

void check_address(std::vector<AuditFinding>& findings,
                   const Pod& pod,
                   const plan::Node& node,
                   const PodAuditContext& context) {
  if (!pod.address.empty() &&
      (node.client.host == pod.address || node.monitor.host == pod.address)) {
    findings.push_back(
        {fmt::format("the plan uses the address {} of this Pod: the next Pod gets a different one",
                     pod.address),
         "use the host name from its headless service: "
         "nats-0.nats-headless.NAMESPACE.svc.cluster.local"});
    return;
  }
  if (pod.running && !context.is_reachable) {
    findings.push_back({fmt::format("Pod {} is running, but {} does not respond from this host",
                                    pod.name,
                                    node.client.text()),
                        "run natsctl where the names and addresses of Pods are reachable, for "
                        "example in the cluster (examples/statefulset/natsctl.yml)"});
  }
}

struct Permission {
  const char* group;
  const char* resource;
  const char* verb;
};

// Granted by examples/statefulset/rbac.yml, which also permits reading config files.
const std::vector<Permission>& required_permissions() {
  static const std::vector<Permission> all = {{"apps", "statefulsets", "get"},
                                              {"apps", "statefulsets", "patch"},
                                              {"", "pods", "get"},
                                              {"", "pods", "list"},
                                              {"", "pods", "create"},
                                              {"", "pods", "patch"},
                                              {"", "pods", "delete"},
                                              {"", "pods/log", "get"},
                                              {"coordination.k8s.io", "leases", "get"},
                                              {"coordination.k8s.io", "leases", "create"},
                                              {"coordination.k8s.io", "leases", "update"},
                                              {"coordination.k8s.io", "leases", "delete"}};
  return all;
}

bool contains_word(const Json& list, const std::string& word) {
  const auto words = list.texts();
  return std::any_of(words.begin(), words.end(), [&](const std::string& entry) {
    return entry == word || entry == "*";
  });
}

// Granted by examples/statefulset/rbac-temp-node.yml.
const std::vector<Permission>& temporary_node_permissions() {
  static const std::vector<Permission> all = {{"", "pods/exec", "create"},
                                              {"", "secrets", "get"},
                                              {"", "secrets", "create"},
                                              {"", "secrets", "update"},
                                              {"", "secrets", "delete"},
                                              {"", "services", "get"},
                                              {"", "services", "create"},
                                              {"", "services", "delete"}};
  return all;
}

std::string find_missing(const Json& permissions, const std::vector<Permission>& needed) {
  if (permissions.is_null() || permissions["incomplete"].boolean()) return {};
  std::vector<std::string> missing;
  for (const auto& permission : needed) {
    const auto& rules = permissions["resourceRules"].items();
    const bool is_granted = std::any_of(rules.begin(), rules.end(), [&](const Json& rule) {
      return contains_word(rule["apiGroups"], permission.group) &&
             contains_word(rule["resources"], permission.resource) &&
             contains_word(rule["verbs"], permission.verb);
    });
    if (!is_granted) missing.push_back(fmt::format("{} {}", permission.verb, permission.resource));
  }
  return base::join(missing, ", ");
}

}  // namespace

std::string missing_permissions(const Json& permissions, bool with_exec) {
  auto needed = required_permissions();
  if (with_exec) needed.push_back({"", "pods/exec", "create"});
  return find_missing(permissions, needed);
}

std::string missing_temporary_node_permissions(const Json& permissions) {
  return find_missing(permissions, temporary_node_permissions());
}

std::optional<int> allowed_by(const Json& budget, int replicas) {
  const auto& spec = budget["spec"];
  const auto count = [&](const Json& value) -> std::optional<int> {
    if (value.is_number()) return static_cast<int>(value.integer());
    const auto text = value.text();
    const auto percent = base::parse_int(text.substr(0, text.find('%')));
    if (!percent) return std::nullopt;
    return static_cast<int>((*percent * replicas + 99) / 100);  // Kubernetes rounds both up
  };
  if (const auto max_unavailable = count(spec["maxUnavailable"])) return max_unavailable;
  if (const auto min_available = count(spec["minAvailable"])) return replicas - *min_available;
  return std::nullopt;
}

std::vector<AuditFinding> audit(const StatefulSet& set,
                                const std::optional<Pod>& pod,
                                const plan::Node& node,
                                const PodAuditContext& context) {
  std::vector<AuditFinding> findings;
  // The existing Pod will be stopped, and its spec may differ from the current template.
  const auto& spec = pod ? pod->object["spec"] : template_of(set);
  const auto& container = container_in(spec, node.executor.container);
  check_owner(findings, set);
  check_pod_stop(findings, set, spec, node, context.drain);
  check_probes(findings, container_in(template_of(set), node.executor.container), context);
  check_budget(findings, set, context.budgets);
  check_policy(findings, set);
  check_rollout(findings, set, context.pods);
  if (pod) check_address(findings, *pod, node, context);
  if (pod && pod->held && !pod->running) {
    findings.push_back(
        {fmt::format("Pod {} is held by an interrupted natsctl run: it is not recreated",
                     pod->name),
         "natsctl resume; or kubectl patch pod " + pod->name +
             " --type json -p '[{\"op\":\"remove\",\"path\":\"/metadata/finalizers\"}]'",
         false});
  }
  const auto missing = missing_permissions(context.permissions, !has_lame_duck_prestop(container));
  if (!missing.empty()) {
    findings.push_back({fmt::format("kubectl's user lacks permissions: {}", missing),
                        "examples/statefulset/rbac.yml grants the required permissions"});
  }
  return findings;
}

std::string describe(const StatefulSet& set,
                     const std::optional<Pod>& pod,
                     const std::string& scope) {
  auto text = fmt::format("{}: StatefulSet {}", scope, set.name);
  if (!pod) return text + ", no Pod of this name";
  text += fmt::format(", Pod {} on {}, image {}", pod->name, pod->node_name, pod->image);
  text += pod->running ? ", since " + pod->started_text : ", " + pod->message;
  const auto release = set.object["metadata"]["annotations"]["meta.helm.sh/release-name"].text();
  if (!release.empty()) text += ", Helm release " + release;
  for (const auto& container : template_of(set)["containers"].items()) {
    if (container["image"].text().find("config-reloader") != std::string::npos)
      text += ", reloaded when its ConfigMap changes";
  }
  return text;
}

std::string source_to_change(const StatefulSet& set) {
  const auto release = set.object["metadata"]["annotations"]["meta.helm.sh/release-name"].text();
  const auto tag = set.image.substr(set.image.rfind(':') + 1);
  if (!release.empty()) {
    return fmt::format(
        "StatefulSet {}: Helm release {}: set container.image.tag to {} in its values; until then, "
        "`helm upgrade` restores the old image",
        set.name,
        release,
        tag);
  }
  return fmt::format(
      "StatefulSet {}: change the image to {} in its manifest; until then, `kubectl apply` "
      "restores the old image",
      set.name,
      set.image);
}

}  // namespace platform
