// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/owner.h"

#include "base/shell.h"
#include "base/text.h"
#include "platform/kubernetes/helm_values.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

namespace platform {

namespace {

using base::Json;

// Ignores the default tracking label of Argo CD before 3.0, because Helm sets it too. Source:
// argo-cd.readthedocs.io, "Resource Tracking".
std::string argo_owner(const Json& meta) {
  const auto tracked = meta["annotations"]["argocd.argoproj.io/tracking-id"].text();
  const auto name =
      meta["labels"]["argocd.argoproj.io/instance"].text(tracked.substr(0, tracked.find(':')));
  if (!name.empty()) return "Argo CD application " + name;
  const bool has_written = std::ranges::any_of(
      meta["managedFields"].items(),
      [](const Json& entry) { return entry["manager"].text().starts_with("argocd"); });
  return has_written ? "Argo CD" : "";
}

// Suggests a command only for the official chart, because a Helm release does not record its
// chart's repository.
std::string helm_advice(const StatefulSet& set,
                        const std::string& former_image,
                        const plan::ExecutorSpec& spec,
                        const Json& release) {
  const auto& meta = set.object["metadata"];
  const auto name = meta["annotations"][kHelmRelease].text();
  const auto values = values_for_image(release, former_image, set.image);
  const auto version = official_chart_version(release);
  // Validate the name: even when quoted, it could be an option such as --post-renderer=PROGRAM.
  if (values.empty() || version.empty() || !is_object_name(name)) {
    return fmt::format("Set {} in the values of Helm release {}.",
                       values.empty() ? "the image " + set.image : base::join(values, ","),
                       name);
  }

  std::vector<std::string> words = {
      "helm", "upgrade", name, "nats/nats", "--version", version, "-n", meta["namespace"].text()};
  if (!spec.context.empty()) words.insert(words.end(), {"--kube-context", spec.context});
  if (!spec.kubeconfig.empty())
    words.insert(words.end(), {"--kubeconfig", spec.kubeconfig.string()});
  words.insert(words.end(), {"--reuse-values", "--set", base::join(values, ",")});
  return "To prevent this, run:\n  " + base::printed_command(std::move(words));
}

}  // namespace

// Checks for Flux and Argo CD first, because they may deploy through Helm.
Owner owner_of(const StatefulSet& set) {
  const auto& meta = set.object["metadata"];
  if (const auto* name = meta["labels"].find("helm.toolkit.fluxcd.io/name"))
    return {Owner::Tool::flux, "Flux HelmRelease " + name->text()};
  if (const auto* name = meta["labels"].find("kustomize.toolkit.fluxcd.io/name"))
    return {Owner::Tool::flux, "Flux Kustomization " + name->text()};
  if (auto name = argo_owner(meta); !name.empty()) return {Owner::Tool::argo_cd, std::move(name)};
  if (const auto* name = meta["annotations"].find(kHelmRelease))
    return {Owner::Tool::helm, "Helm release " + name->text()};
  return {};
}

std::string image_update_instructions(const StatefulSet& set,
                                      const std::string& former_image,
                                      const plan::ExecutorSpec& spec,
                                      const Json& helm_release) {
  const auto owner = owner_of(set);
  if (owner.tool == Owner::Tool::helm) {
    return fmt::format("The next `helm upgrade` would revert to {}. {}",
                       former_image,
                       helm_advice(set, former_image, spec, helm_release));
  }
  if (owner.reconciles()) {
    return fmt::format(
        "In Git, set the image to {} for {}. Otherwise, the next sync would revert to {}.",
        set.image,
        owner.name,
        former_image);
  }
  return fmt::format(
      "Set the image {} in the manifest of StatefulSet {}. Otherwise, the next `kubectl apply` "
      "would revert to {}.",
      set.image,
      set.name,
      former_image);
}

Removal removal_of(const StatefulSet& set, const std::string& pod) {
  const int index = set.index_of(pod);
  Removal removal{.request = fmt::format("scale StatefulSet {} down to {}", set.name, index),
                  .has_begun = !set.has_pod(pod)};
  for (int higher = index + 1; index >= 0 && higher < set.replicas; ++higher)
    removal.along.push_back(set.pod_name(higher));

  const auto& spec = set.object["spec"];
  std::vector<std::string> claims;
  for (const auto& claim : spec["volumeClaimTemplates"].items())
    claims.push_back(claim["metadata"]["name"].text() + "-" + pod);
  if (!claims.empty() &&
      spec["persistentVolumeClaimRetentionPolicy"]["whenScaled"].text() != "Delete") {
    removal.remains = fmt::format(
        "The volume for {} still exists. Delete it before you scale up again:\n  {}",
        pod,
        base::printed_command(
            {"kubectl", "delete", "pvc", "-n", set.object["metadata"]["namespace"].text()},
            claims));
  }
  return removal;
}

}  // namespace platform
