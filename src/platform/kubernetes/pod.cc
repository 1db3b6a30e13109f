// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/pod.h"

#include "base/digest.h"
#include "base/files.h"
#include "base/text.h"
#include "platform/mounts.h"

#include <algorithm>
#include <regex>
#include <set>

#include <fmt/core.h>

namespace platform {

namespace {

using base::Json;
using base::Result;

constexpr int kContainerHashBits = 32;

std::string join_reason(const std::string& reason, const std::string& message) {
  return message.empty() ? reason : fmt::format("{}: {}", reason, base::trim(message));
}

// Reads why the server is not running: from the kubelet's status of the container, else of the init
// containers, else from the scheduler.
void read_failure(Pod& pod, const Json& status) {
  const auto& waiting = status["state"]["waiting"];
  const auto& exited = status["state"]["terminated"];
  if (!exited.is_null()) {
    pod.reason = exited["reason"].text("Terminated");
    pod.message =
        join_reason(fmt::format("{}, exit code {}", pod.reason, exited["exitCode"].integer()),
                    exited["message"].text());
    return;
  }

  for (const auto& condition : pod.object["status"]["conditions"].items()) {
    if (condition["type"].text() != "PodScheduled" || condition["status"].text() == "True")
      continue;
    pod.reason = condition["reason"].text("Unschedulable");
    pod.message = join_reason(pod.reason, condition["message"].text());
    return;
  }

  for (const auto& init_container : pod.object["status"]["initContainerStatuses"].items()) {
    if (init_container["ready"].boolean()) continue;
    const auto& state = init_container["state"];
    const auto& details = state["waiting"].is_null() ? state["terminated"] : state["waiting"];
    pod.reason = details["reason"].text("Init");
    pod.message = fmt::format("init container {}: {}",
                              init_container["name"].text(),
                              join_reason(pod.reason, details["message"].text()));
    return;
  }

  pod.reason = waiting["reason"].text(pod.object["status"]["reason"].text("Pending"));
  pod.message =
      join_reason(pod.reason, waiting["message"].text(pod.object["status"]["message"].text()));
}

bool starts_lame_duck(const Json& hook) {
  const auto arguments = hook["exec"]["command"].texts();
  return std::any_of(arguments.begin(), arguments.end(), [](const std::string& word) {
    return word.contains("ldm") || word.contains("USR2");
  });
}

}  // namespace

const Json& container_status(const Json& object, const std::string& container) {
  static const Json kNull;
  for (const auto& status : object["status"]["containerStatuses"].items()) {
    if (status["name"].text() == container) return status;
  }
  return kNull;
}

Pod read_pod(const Json& object, const std::string& container) {
  const auto& meta = object["metadata"];
  Pod pod{.name = meta["name"].text(), .uid = meta["uid"].text(), .object = object};
  pod.image = container_in(object["spec"], container)["image"].text();
  pod.node_name = object["spec"]["nodeName"].text();
  pod.address = object["status"]["podIP"].text();
  pod.revision = meta["labels"]["controller-revision-hash"].text();
  pod.grace_period =
      std::chrono::seconds(object["spec"]["terminationGracePeriodSeconds"].integer(30));
  pod.terminating = meta["deletionTimestamp"].is_text();

  const auto& status = container_status(object, container);
  const auto& running = status["state"]["running"];
  pod.running = running.is_object();
  pod.ready =
      std::ranges::any_of(object["status"]["conditions"].items(), [](const Json& condition) {
        return condition["type"].text() == "Ready" && condition["status"].text() == "True";
      });
  pod.container_id = status["containerID"].text();
  pod.started_text = running["startedAt"].text();
  pod.restarts = static_cast<int>(status["restartCount"].integer());
  pod.exited = !pod.running && (status["state"]["terminated"].is_object() || pod.restarts > 0);
  if (!pod.running) read_failure(pod, status);
  return pod;
}

base::ProcessId process_of(const Pod& pod) {
  const auto digits = base::sha256(pod.uid).substr(0, 7) +
                      base::sha256(pod.container_id).substr(0, kContainerHashBits / 4);
  return {.pid = 1, .start_ticks = std::stoull(digits, nullptr, 16)};
}

bool has_run_in(const base::ProcessId& id, const Pod& pod) {
  return id.start_ticks >> kContainerHashBits == process_of(pod).start_ticks >> kContainerHashBits;
}

const char* signal_name(Signal signal) {
  switch (signal) {
    case Signal::lame_duck:
      return "ldm";
    case Signal::reload:
      return "reload";
    case Signal::reopen_log:
      return "reopen";
    case Signal::interrupt:
    case Signal::terminate:
    case Signal::kill:
      return "quit";
  }
  return "quit";
}

bool is_image_error(const Pod& pod) {
  static const std::vector<std::string> kReasons = {"ErrImagePull",
                                                    "ImagePullBackOff",
                                                    "InvalidImageName",
                                                    "ErrImageNeverPull",
                                                    "ImageInspectError",
                                                    "RegistryUnavailable"};
  return std::ranges::contains(kReasons, pod.reason);
}

bool is_starting(const Pod& pod) {
  static const std::vector<std::string> kReasons = {
      "Pending", "Init", "PodInitializing", "ContainerCreating"};
  return !pod.exited && std::ranges::contains(kReasons, pod.reason);
}

StatefulSet read_stateful_set(const Json& object, const std::string& container) {
  const auto& meta = object["metadata"];
  StatefulSet set{.name = meta["name"].text(), .object = object};
  set.replicas = static_cast<int>(object["spec"]["replicas"].integer(1));
  set.image = container_in(object["spec"]["template"]["spec"], container)["image"].text();
  set.revision = object["status"]["updateRevision"].text();
  set.strategy = object["spec"]["updateStrategy"]["type"].text();
  set.partition =
      static_cast<int>(object["spec"]["updateStrategy"]["rollingUpdate"]["partition"].integer());
  set.is_observed =
      object["status"]["observedGeneration"].integer() >= meta["generation"].integer();
  return set;
}

std::string StatefulSet::selector() const {
  std::vector<std::string> labels;
  for (const auto& [label, value] : object["spec"]["selector"]["matchLabels"].fields())
    labels.push_back(label + "=" + value.text());
  return base::join(labels, ",");
}

std::string StatefulSet::pod_name(int index) const {
  return fmt::format("{}-{}", name, object["spec"]["ordinals"]["start"].integer() + index);
}

int StatefulSet::index_of(const std::string& pod) const {
  return ordinal_of(pod) - ordinal_of(pod_name(0));
}

bool StatefulSet::has_pod(const std::string& pod) const {
  return index_of(pod) >= 0 && index_of(pod) < replicas;
}

bool belongs_to(const Json& object, const std::string& stateful_set) {
  return std::ranges::any_of(object["metadata"]["ownerReferences"].items(), [&](const Json& owner) {
    return owner["kind"].text() == "StatefulSet" && owner["name"].text() == stateful_set;
  });
}

bool is_object_name(const std::string& text) {
  return !text.empty() && !text.starts_with('-') &&
         text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.") == std::string::npos;
}

std::string stateful_set_of(const std::string& pod) {
  return pod.substr(0, pod.rfind('-'));
}

int ordinal_of(const std::string& pod) {
  const auto number = base::parse_int(pod.substr(pod.rfind('-') + 1));
  return number ? static_cast<int>(*number) : 0;
}

std::string record_key(const std::string& pod) {
  return "natsctl/" + pod;
}

std::string expanded(std::string text, const std::map<std::string, std::string>& variables) {
  for (const auto& [name, value] : variables)
    text = base::replace_all(std::move(text), "$(" + name + ")", value);
  return text;
}

Result<PodRecord> read_record(const StatefulSet& set, const std::string& pod) {
  return read_record(set.object, pod);
}

Result<PodRecord> read_record(const Json& object, const std::string& pod) {
  PodRecord record;
  const auto& meta = object["metadata"];
  const auto text = meta["annotations"][record_key(pod)].text();
  if (text.empty()) return record;
  const auto json = Json::parse(text);
  if (!json)
    return base::Error(json.error())
        .in(fmt::format(
            "{} {}, annotation {}", object["kind"].text(), meta["name"].text(), record_key(pod)));
  for (const auto& [version, image] : (*json)["releases"].fields())
    record.releases[version] = image.text();
  for (const auto& [image, version] : (*json)["replaced"].fields())
    record.replaced[image] = version.text();
  record.active = (*json)["active"].text();
  return record;
}

void PodRecord::stage(const std::string& version, const std::string& image) {
  auto& staged = releases[version];
  if (!staged.empty()) replaced[staged] = version;
  replaced.erase(image);
  staged = image;
}

Json to_json(const PodRecord& record) {
  auto releases = Json::object();
  for (const auto& [version, image] : record.releases)
    releases.set(version, image);
  auto json = Json::object({{"releases", releases}, {"active", record.active}});
  Json replaced;
  for (const auto& [image, version] : record.replaced)
    replaced.set(image, version);
  if (!replaced.is_null()) json.set("replaced", replaced);
  return json;
}

std::string release_of(const PodRecord& record, const std::string& image) {
  for (const auto& [version, staged] : record.releases) {
    if (staged == image && (version == record.active || !record.releases.contains(record.active)))
      return version;
  }
  for (const auto& [version, staged] : record.releases) {
    if (staged == image) return version;
  }
  return record.replaced.contains(image) ? record.replaced.at(image) : "";
}

std::string active_release(const StatefulSet& set, const PodRecord& record) {
  return record.active.empty() ? "" : release_of(record, set.image);
}

bool has_lame_duck_prestop(const Json& container) {
  return starts_lame_duck(container["lifecycle"]["preStop"]);
}

std::string prestop_pid_file(const Json& container) {
  static const std::regex kPidFile(R"(ldm=(/[\w./-]+))");
  const auto hook = container["lifecycle"]["preStop"].dump();
  std::smatch match;
  return std::regex_search(hook, match, kPidFile) ? match.str(1) : "";
}

std::string signal_target(const Json& container, const plan::fs::path& pid_file) {
  if (!pid_file.empty()) return pid_file.string();
  const auto of_hook = prestop_pid_file(container);
  return of_hook.empty() ? "1" : of_hook;
}

const Json& container_in(const Json& spec, const std::string& name) {
  static const Json kNull;
  for (const auto& container : spec["containers"].items()) {
    if (container["name"].text() == name) return container;
  }
  return kNull;
}

const Json* find_mount(const Json& container, const plan::fs::path& file) {
  const auto found = find_innermost_mount(container["volumeMounts"], "mountPath", file);
  return found ? found->mount : nullptr;
}

std::string server_container(const Json& spec) {
  std::string result;
  for (const auto& container : spec["containers"].items()) {
    const auto image = container["image"].text();
    auto name = container["name"].text();
    if (name == "nats") return name;
    const auto last = image.substr(image.rfind('/') + 1);
    const bool is_server_image = last.starts_with("nats:") || last.starts_with("nats@") ||
                                 last.starts_with("nats-server:") ||
                                 last.starts_with("nats-server@");
    if (is_server_image && result.empty()) result = name;
  }
  return result;
}

Json with_eviction_metadata(Json metadata,
                            const std::string& kind,
                            const std::string& name,
                            const std::string& uid) {
  auto owners = metadata["ownerReferences"];
  owners.push(Json::object(
      {{"apiVersion", "v1"}, {"kind", kind}, {"name", name}, {"uid", uid}, {"controller", true}}));
  if (!uid.empty()) metadata.set("ownerReferences", owners);
  metadata.set("annotations",
               Json::object({{"cluster-autoscaler.kubernetes.io/safe-to-evict", "true"}}));
  return metadata;
}

std::vector<std::string> persistent_directories(const Pod& pod, const std::string& container) {
  const auto& spec = pod.object["spec"];
  std::set<std::string> ephemeral_volumes;
  for (const auto& volume : spec["volumes"].items()) {
    if (!volume["emptyDir"].is_null() || !volume["ephemeral"].is_null())
      ephemeral_volumes.insert(volume["name"].text());
  }
  std::vector<std::string> directories;
  for (const auto& mount : container_in(spec, container)["volumeMounts"].items()) {
    if (!ephemeral_volumes.contains(mount["name"].text()))
      directories.push_back(mount["mountPath"].text());
  }
  return directories;
}

}  // namespace platform
