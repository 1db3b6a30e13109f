// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/kubernetes_discovery.h"

#include "base/first_few.h"
#include "net/reachability.h"
#include "plan/image_reference.h"
#include "plan/temp_node.h"
#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/permissions.h"
#include "platform/kubernetes/pod.h"
#include "platform/kubernetes/temporary_pod.h"
#include "platform/kubernetes/trial_run.h"
#include "platform/version_line.h"

#include <algorithm>
#include <map>

#include <fmt/core.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

constexpr const char* kDefaultClusterDomain = "cluster.local";
constexpr int kDefaultMonitorPort = 8222;

// Returns the binary and the arguments, as far as the Pod's spec defines them.
std::vector<std::string> server_command(const Pod& pod, const Json& container) {
  auto command = container["command"].texts();
  if (command.empty()) command = {"nats-server"};  // entry point of the image
  std::map<std::string, std::string> variables;
  for (const auto& variable : container["env"].items()) {
    const bool is_name = variable["valueFrom"]["fieldRef"]["fieldPath"].text() == "metadata.name";
    if (is_name) variables[variable["name"].text()] = pod.name;
    if (variable["valueFrom"].is_null())
      variables[variable["name"].text()] = expanded(variable["value"].text(), variables);
  }
  for (const auto& argument : container["args"].texts())
    command.push_back(expanded(argument, variables));
  return command;
}

// The tag of a custom image may not be the server version.
Result<std::string> version_in_template(const StatefulSet& set, const plan::ExecutorSpec& spec) {
  if (auto tagged = plan::version_of_image(set.image); tagged.starts_with("2.")) return tagged;
  Kubectl kubectl(spec);
  const Trial trial{
      .target_pod = spec.pod, .container = spec.container, .image = set.image, .args = {"-v"}};
  const auto tried = TrialRunner(kubectl).run(set, {trial});
  const auto version = tried ? parse_version_output(tried->output) : std::string();
  if (!version.empty()) return version;
  return Error(
      ErrorCode::refused,
      fmt::format("StatefulSet {}: image {} failed in a trial Pod: {}",
                  set.name,
                  set.image,
                  tried ? first_line_of(*tried) + "; fix the template" : tried.error().what));
}

std::string fetch_temp_pod_address(const std::string& stateful_set,
                                   const plan::ExecutorSpec& spec) {
  const auto name = plan::temp_pod_name(stateful_set);
  const auto pod = Kubectl(spec).get("pod", name);
  const bool is_temporary = pod && (*pod)["metadata"]["labels"][kTemporaryLabel].text() == name;
  return is_temporary ? (*pod)["status"]["podIP"].text() : "";
}

// Uses the Pod's name in the headless service, which is stable, unlike its address.
Candidate candidate_of(const StatefulSet& set, const Pod& pod, plan::ExecutorSpec spec) {
  spec.pod = pod.name;
  const auto& container = container_in(pod.object["spec"], spec.container);
  const auto service = set.object["spec"]["serviceName"].text();
  const auto name_space = set.object["metadata"]["namespace"].text();
  const auto host =
      !is_object_name(service)
          ? pod.address
          : fmt::format("{}.{}.{}.svc.{}", pod.name, service, name_space, kDefaultClusterDomain);

  std::vector<plan::Address> listens;
  for (const auto& port : container["ports"].items()) {
    if (port["protocol"].text("TCP") == "TCP")
      listens.push_back({host, static_cast<int>(port["containerPort"].integer())});
  }
  const plan::Address default_monitor{host, kDefaultMonitorPort};
  if (!std::ranges::contains(listens, default_monitor)) listens.push_back(default_monitor);

  // Use the template, so that the config is read as it will be at the next start.
  const auto& next = container_in(set.object["spec"]["template"]["spec"], spec.container);
  const bool is_pending = set.strategy == kOnDelete && set.image != pod.image;
  return {.name = "Pod " + pod.name,
          .installation = {
              .executor = spec,
              .command = server_command(pod, next),
              .working_directory = next["workingDir"].text("/"),
              .host = host,
              .address = host,
              .image = pod.image,
              .pending_image = is_pending ? set.image : "",
              .find_pending_version = [set, spec] { return version_in_template(set, spec); },
              .find_temp_pod_address = [name = set.name,
                                        spec] { return fetch_temp_pod_address(name, spec); },
              .is_down = !pod.running || pod.terminating},
          .listens = pod.running ? listens : std::vector<plan::Address>()};
}

// A StatefulSet is often named differently from its Helm release, or is in another namespace.
Error suggest_stateful_sets(Kubectl& kubectl, Error error) {
  const auto all = kubectl.list("statefulset");
  if (!all) return error;
  std::vector<std::string> names;
  for (const auto& set : all->items())
    names.push_back(set["metadata"]["name"].text());
  error.what += names.empty() ? "; the namespace has none, so check --namespace"
                              : "; the namespace has " + base::first_few(names, 5);
  return error;
}

}  // namespace

Result<std::vector<Candidate>> find_pods(const Search& search) {
  Kubectl kubectl(search.kubernetes);
  const auto& stateful_set = search.stateful_set;
  plan::Node first{.name = stateful_set + "-0", .executor = search.kubernetes};
  first.executor.pod = first.name;
  const auto get = [&](const std::string& kind, const std::string& object_name) -> Result<Json> {
    auto found = kubectl.get(kind, object_name);
    if (found) return found;
    return found.error().code == ErrorCode::not_found
               ? Error(found.error()).in(kubectl.scope())
               : explain_denial(kubectl, first, found.error());
  };

  const auto named = get("statefulset", stateful_set);
  if (!named && named.error().code == ErrorCode::not_found)
    return suggest_stateful_sets(kubectl, named.error());
  const auto object = TRY(named);
  const auto name = search.containers.empty() ? server_container(object["spec"]["template"]["spec"])
                                              : search.containers.front();
  const auto set = read_stateful_set(object, name);
  if (set.image.empty()) {
    return Error(
        ErrorCode::not_found,
        fmt::format(
            "StatefulSet {} has no container {}; specify the NATS container with --container",
            stateful_set,
            name.empty() ? "with a nats image" : name));
  }

  auto spec = search.kubernetes;
  spec.type = "kubernetes";
  first.executor.pod = first.name = set.pod_name(0);
  first.executor.container = spec.container = name;
  std::vector<Candidate> candidates;
  for (int index = 0; index < set.replicas; ++index) {
    const auto pod_name = set.pod_name(index);
    const auto found = get("pod", pod_name);
    if (!found && found.error().code != ErrorCode::not_found) return found.error();
    auto pod = read_pod(found ? *found : object["spec"]["template"], name);
    pod.name = pod_name;
    candidates.push_back(candidate_of(set, pod, spec));
  }

  if (!candidates.empty() && !candidates.front().installation.is_down &&
      !TRY(kubectl.is_allowed(tunnel_permission(first.name))) &&
      !net::is_reachable(candidates.front().listens.front()))
    return explain_denial(
        kubectl, first, {ErrorCode::refused, "the StatefulSet's Pods are unreachable"});
  return candidates;
}

}  // namespace platform
