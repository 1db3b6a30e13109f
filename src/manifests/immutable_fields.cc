// SPDX-License-Identifier: Apache-2.0
#include "manifests/immutable_fields.h"

#include "base/first_few.h"
#include "base/shell.h"
#include "manifests/template_changes.h"

#include <algorithm>

#include <fmt/format.h>

namespace manifests {

namespace {

using base::Json;

const findings::Kind kImmutableField(
    {.id = "immutable-field",
     .severity = findings::Severity::error,
     .why = "Kubernetes would reject the object, after Helm or kubectl has applied the others.",
     .explanation = "A StatefulSet's selector, serviceName, podManagementPolicy and "
                    "volumeClaimTemplates cannot "
                    "change, nor can the data of an immutable ConfigMap or Secret. `kubectl delete "
                    "statefulset "
                    "--cascade=orphan` leaves the Pods running and keeps their volumes, and the "
                    "next StatefulSet "
                    "adopts them. Never use `helm uninstall` or delete the claims instead.",
     .source = "https://github.com/nats-io/k8s/issues/723"});

const findings::Kind kStatefulSetReplaced(
    {.id = "statefulset-replaced",
     .severity = findings::Severity::error,
     .why = "The new Pods would have other names, and start on empty volumes.",
     .explanation =
         "Pods, volume claims and usually the servers are named after their StatefulSet and their "
         "ordinal. The official chart derives that name from the release name, nameOverride and "
         "fullnameOverride. Helm deletes the old StatefulSet, and its streams stay behind on the "
         "old "
         "volumes."});

std::string kubectl(const Workload& workload,
                    std::vector<std::string> words,
                    const std::vector<std::string>& names,
                    const std::vector<std::string>& options) {
  words.insert(words.begin(), {"kubectl", "-n", workload.name_space()});
  return base::printed_command(std::move(words), names, options);
}

std::string recreate_steps(const Workload& current) {
  return fmt::format(
      "delete only the StatefulSet, which keeps its Pods and volumes, and apply the "
      "change at once:\n  {}",
      kubectl(current, {"delete", "statefulset"}, {current.set.name}, {"--cascade=orphan"}));
}

std::vector<std::string> pod_names(const Workload& workload, const std::string& prefix = {}) {
  std::vector<std::string> names;
  for (int index = 0; index < workload.set.replicas; ++index)
    names.push_back(prefix + workload.set.pod_name(index));
  return names;
}

std::string steps_for_selector(const Workload& current, const Json& selector) {
  std::vector<std::string> labels;
  for (const auto& [key, value] : selector["matchLabels"].fields())
    labels.push_back(key + "=" + value.text());
  auto names = pod_names(current);
  names.append_range(labels);
  return fmt::format(
      "Keep the selector. Or {}\nBetween these two steps, give the Pods the new labels, "
      "so that they are adopted:\n  {}",
      recreate_steps(current),
      kubectl(current, {"label", "--overwrite", "pod"}, names, {}));
}

const Json* find_claim(const Json& claims, const Json& claim) {
  const auto name_of = [](const Json& one) { return one["metadata"]["name"].text(); };
  const auto found = std::ranges::find(claims.items(), name_of(claim), name_of);
  return found == claims.items().end() ? nullptr : &*found;
}

std::string steps_for_claims(const Workload& current, const Json& claims, const Json& next_claims) {
  std::string expansions;
  for (const auto& claim : claims.items()) {
    const auto name = claim["metadata"]["name"].text();
    const auto* next = find_claim(next_claims, claim);
    if (next == nullptr) {
      return fmt::format(
          "Keep the claim template {}, because its volumes have the data. To do without "
          "them, run `natsctl backup` first. Then {}",
          name,
          recreate_steps(current));
    }
    const auto changes = compare_fields(claim["spec"], (*next)["spec"]);
    if (changes.empty()) continue;
    const auto& resources = (*next)["spec"]["resources"];
    if (changes.size() > 1 ||
        parse_quantity(resources["requests"]["storage"]) <=
            parse_quantity(claim["spec"]["resources"]["requests"]["storage"])) {
      return fmt::format(
          "An existing volume can only grow. For new volumes, run `natsctl backup`, and give every "
          "stream three replicas. Then {}\nFinally, delete one Pod and its claim at a time, and "
          "wait "
          "after each until `natsctl status` is healthy. A single server needs `natsctl restore`.",
          recreate_steps(current));
    }
    const auto patch = Json::object({{"spec", Json::object({{"resources", resources}})}});
    expansions +=
        "\n  " +
        kubectl(current, {"patch", "pvc"}, pod_names(current, name + "-"), {"-p", patch.dump()});
  }
  if (expansions.empty()) return "First " + recreate_steps(current);
  return fmt::format("Expand the volumes, which their storage class must allow:{}\nThen {}",
                     expansions,
                     recreate_steps(current));
}

std::string steps_for(const std::string& field,
                      const Workload& current,
                      const Json& before,
                      const Json& after) {
  if (field == "selector") return steps_for_selector(current, after);
  if (field == "volumeClaimTemplates") return steps_for_claims(current, before, after);
  if (field != "serviceName") return "First " + recreate_steps(current);
  return fmt::format(
      "Keep the name. Or keep Service {} and the routes of both names until every Pod is "
      "replaced, because a Pod keeps its DNS name. Then {}",
      before.text(),
      recreate_steps(current));
}

findings::Findings check_immutable_sources(const Workload& current, const Workload& next) {
  findings::Findings found;
  for (const auto& [name, source] : next.sources) {
    const auto stored = current.sources.find(name);
    if (stored == current.sources.end() || source.state != Source::State::rendered ||
        !stored->second.object["immutable"].boolean() ||
        compare_fields(stored->second.object["data"], source.object["data"]).empty())
      continue;
    found.push_back(kImmutableField.at(
        name, "The object is immutable, and its data changes.", "Give the new one another name."));
  }
  return found;
}

}  // namespace

findings::Findings check_immutable_fields(const Workload& current,
                                          const Workload& next,
                                          const Json& current_spec,
                                          const Json& next_spec) {
  if (next.set.pod_name(0) != current.set.pod_name(0) ||
      next.name_space() != current.name_space()) {
    return {kStatefulSetReplaced.at(
        current.set.name,
        fmt::format("The manifests rename the first Pod from {}/{} to {}/{}.",
                    current.name_space(),
                    current.set.pod_name(0),
                    next.name_space(),
                    next.set.pod_name(0)),
        "Render them with the real release name and namespace, and keep the StatefulSet's name. To "
        "rename it, install a second release, and move the data with `natsctl backup` and `natsctl "
        "restore`.")};
  }

  auto found = check_immutable_sources(current, next);
  for (const std::string field :
       {"selector", "serviceName", "podManagementPolicy", "volumeClaimTemplates"}) {
    const auto only = [&](const Json& spec) { return Json::object({{field, spec[field]}}); };
    std::vector<std::string> lines;
    for (const auto& [path, text] : compare_fields(only(current_spec), only(next_spec)))
      lines.push_back(fmt::format("{}: {}", path, text));
    if (lines.empty()) continue;
    found.push_back(
        kImmutableField.at(field,
                           fmt::format("The manifests change {}.", base::first_few(lines, 3)),
                           steps_for(field, current, current_spec[field], next_spec[field])));
  }
  return found;
}

}  // namespace manifests
