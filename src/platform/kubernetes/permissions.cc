// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/permissions.h"

#include "base/environment.h"
#include "base/text.h"
#include "base/workers.h"
#include "platform/audit.h"
#include "platform/kubernetes/template_sources.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

namespace platform {

namespace {

void add_permissions(std::vector<Permission>& all,
                     const std::string& resource,
                     const std::string& name,
                     const std::vector<std::string>& verbs) {
  for (const auto& verb : verbs) {
    // A Role cannot restrict these verbs to a name.
    const bool has_name = verb != "list" && (verb != "create" || resource.contains('/'));
    const Permission permission{verb, resource, has_name ? name : ""};
    if (!std::ranges::contains(all, permission)) all.push_back(permission);
  }
}

// Returns text like "get/patch pods, get secrets nats-users". Only ConfigMaps and Secrets are
// named, so that the text is the same for all Pods.
std::string describe_permissions(const std::vector<Permission>& permissions) {
  std::map<std::string, std::vector<std::string>> verbs;
  for (const auto& [verb, resource, name] : permissions) {
    const bool is_named = !name.empty() && (resource == "configmaps" || resource == "secrets");
    verbs[is_named ? resource + " " + name : resource].push_back(verb);
  }
  std::vector<std::string> parts;
  for (const auto& [object, of_object] : verbs)
    parts.push_back(base::join(of_object, "/") + " " + object);
  return base::join(parts, ", ");
}

}  // namespace

Permission tunnel_permission(const std::string& pod) {
  return {"create", "pods/portforward", pod};
}

std::vector<Permission> member_permissions(const StatefulSet& set, const plan::Node& node) {
  const auto& spec = node.executor;
  std::vector<Permission> all;
  add_permissions(all, "statefulsets", stateful_set_of(spec.pod), {"get", "patch"});
  // The names of trial Pods vary.
  add_permissions(all, "pods", "", {"get", "list", "create", "delete"});
  add_permissions(all, "pods/log", "", {"get"});
  if (set.object.is_null()) return all;
  if (!has_lame_duck_prestop(container_in(set.object["spec"]["template"]["spec"], spec.container)))
    add_permissions(all, "pods/exec", spec.pod, {"create"});
  for (const auto& source : config_sources(set, spec, node.config))
    add_permissions(all, source.kind + "s", source.name, {"get"});
  return all;
}

std::vector<Permission> temporary_pod_permissions(const std::string& pod) {
  std::vector<Permission> all;
  add_permissions(all, "pods/exec", pod, {"create"});
  add_permissions(all, "secrets", pod, {"get", "create", "update", "delete"});
  add_permissions(all, "services", pod, {"get", "create", "delete"});
  return all;
}

base::Result<findings::Findings> check_permissions(Kubectl& kubectl,
                                                   const std::vector<Permission>& needed,
                                                   const std::string& role) {
  const auto allowed = base::map_concurrently(
      needed, needed.size(), [&](const Permission& one) { return kubectl.is_allowed(one); });
  std::vector<Permission> missing;
  for (std::size_t i = 0; i < needed.size(); ++i) {
    if (!allowed[i]) return allowed[i].error();
    if (!*allowed[i]) missing.push_back(needed[i]);
  }
  if (missing.empty()) return findings::Findings();
  return findings::Findings{kKubernetesPermissions.at(
      "",
      fmt::format("The kubectl user is not allowed to {}.", describe_permissions(missing)),
      fmt::format(
          "Grant these permissions in {}; see examples/statefulset/{}.", kubectl.scope(), role))};
}

base::Error explain_denial(Kubectl& kubectl, const plan::Node& node, base::Error error) {
  if (error.code != base::ErrorCode::refused) return error;
  const auto object = kubectl.get("statefulset", stateful_set_of(node.executor.pod));
  const auto set = object ? read_stateful_set(*object, node.executor.container) : StatefulSet();
  auto needed = member_permissions(set, node);
  const bool is_in_cluster = !base::environment_variable("KUBERNETES_SERVICE_HOST").empty();
  if (!is_in_cluster) needed.push_back(tunnel_permission(node.executor.pod));
  const auto found = check_permissions(kubectl, needed, "rbac.yml");
  if (found && !found->empty()) error.what = found->front().what + " " + found->front().remedy;
  return error;
}

}  // namespace platform
