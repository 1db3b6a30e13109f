// SPDX-License-Identifier: Apache-2.0
#include "platform/container/container.h"

#include "base/files.h"
#include "base/text.h"

#include <algorithm>
#include <array>
#include <set>

#include <fmt/core.h>

namespace platform {

namespace {

using base::Json;

constexpr std::string_view kDigest = "sha256:";
constexpr std::size_t kShortIdLength = 12;

// Signal numbers of Linux on amd64 and arm64.
// Source: signal(7).
struct SignalName {
  std::string_view number;
  std::string_view name;
};

constexpr auto kSignals = std::to_array<SignalName>({{"1", "SIGHUP"},
                                                     {"2", "SIGINT"},
                                                     {"3", "SIGQUIT"},
                                                     {"9", "SIGKILL"},
                                                     {"10", "SIGUSR1"},
                                                     {"12", "SIGUSR2"},
                                                     {"15", "SIGTERM"}});

// Each orchestrator sets its label on all of its containers.
// Source: moby daemon/cluster/executor/container/container.go; nomad drivers/docker/driver.go;
// amazon-ecs-agent agent/engine/docker_task_engine.go; kubernetes kubelet/pkg/types/labels.go.
struct OrchestratorLabel {
  const char* label;
  const char* task_label;  // empty for Nomad, which names its containers TASK-ALLOCATION
  const char* name;
  const char* remedy;
};

constexpr auto kOrchestrators = std::to_array<OrchestratorLabel>(
    {{"com.docker.swarm.service.id",
      "com.docker.swarm.service.name",
      "Docker Swarm",
      "For one server at a time, run `natsctl drain NODE`, then `docker service update`; see "
      "docs/how-to/upgrade-swarm.md."},
     {"com.hashicorp.nomad.alloc_id",
      "",
      "Nomad",
      "Change the job, and let `nomad job run` update one server at a time. `natsctl drain NODE` "
      "moves a server's clients first."},
     {"com.amazonaws.ecs.task-arn",
      "com.amazonaws.ecs.container-name",
      "Amazon ECS",
      "Change the task definition, and let `aws ecs update-service` replace one server at a time. "
      "`natsctl drain NODE` moves a server's clients first."},
     {"io.kubernetes.pod.uid",
      "io.kubernetes.container.name",
      "Kubernetes",
      "Use --statefulset NAME instead of --container. For any other workload, run `natsctl drain "
      "NODE`, then replace the Pod with kubectl."}});

std::string normalize_image_name(std::string image) {
  for (const std::string_view prefix : {"docker.io/", "localhost/", "library/"}) {
    if (image.starts_with(prefix)) image.erase(0, prefix.size());
  }
  return repository_of(image) == image ? image + ":latest" : image;
}

// Reads a label that lists files. "-" stands for Compose's standard input.
std::vector<plan::fs::path> listed_files(const std::string& list, const plan::fs::path& directory) {
  std::vector<plan::fs::path> files;
  for (const auto& name : base::split(list, ',')) {
    const auto file = (directory / name).lexically_normal();
    if (!name.empty() && file.filename() != "-" && file.is_absolute()) files.push_back(file);
  }
  return files;
}

// Both engines name such a volume with 64 random hex digits.
bool is_anonymous_volume(const Json& mount) {
  constexpr std::size_t kDigits = 64;
  const auto name = mount["Name"].text();
  return name.size() == kDigits && name.find_first_not_of("0123456789abcdef") == name.npos;
}

}  // namespace

std::string label_of(const Container& container, const std::string& name) {
  const auto at = container.labels.find(name);
  return at == container.labels.end() ? std::string() : at->second;
}

std::string repository_of(const std::string& image) {
  return image.substr(0, image.find_first_of(":@", image.rfind('/') + 1));
}

bool is_same_image(const std::string& one, const std::string& other) {
  return normalize_image_name(one) == normalize_image_name(other);
}

std::string image_id(const std::string& id) {
  return id.empty() || id.starts_with(kDigest) ? id : std::string(kDigest) + id;
}

std::string short_id(const std::string& id) {
  return id.substr(id.starts_with(kDigest) ? kDigest.size() : 0, kShortIdLength);
}

Container read_container(const Json& response) {
  const auto& state = response["State"];
  Container container{.id = response["Id"].text(),
                      .name = response["Name"].text(),
                      .image = image_id(response["Image"].text()),
                      .image_name = response["Config"]["Image"].text(),
                      .restarts = static_cast<int>(response["RestartCount"].integer()),
                      .pid = static_cast<int>(state["Pid"].integer()),
                      .started_text = state["StartedAt"].text(),
                      .response = response};
  if (container.name.starts_with('/')) container.name.erase(0, 1);

  // The reported state is unreliable. Docker reports a container as running between two automatic
  // restarts, when it has no process; Podman reports a container that it is stopping as not
  // running, although it still has one.
  container.running = container.pid > 0;
  if (const auto started = base::parse_time(container.started_text); started && container.running)
    container.started = static_cast<std::uint64_t>(started->time_since_epoch().count());

  container.command.push_back(response["Path"].text());
  for (auto& argument : response["Args"].texts())
    container.command.push_back(std::move(argument));
  for (const auto& [name, value] : response["Config"]["Labels"].fields())
    container.labels[name] = value.text();
  return container;
}

Container without_image_labels(Container container, const Json& image) {
  const auto all = container.labels;
  for (const auto& [name, value] : image["Config"]["Labels"].fields()) {
    if (label_of(container, name) == value.text()) container.labels.erase(name);
  }
  // Compose sets these on each of its containers, and also on the images that it builds.
  if (!container.labels.contains("com.docker.compose.config-hash")) return container;
  for (const auto* name : {"com.docker.compose.project", "com.docker.compose.service"}) {
    if (const auto label = all.find(name); label != all.end()) container.labels.insert(*label);
  }
  return container;
}

base::ProcessId process_of(const Container& container) {
  return {container.pid, container.started};
}

// Docker reports an empty directory if neither the image nor the container sets one.
plan::fs::path working_directory_of(const Container& container) {
  return plan::fs::path("/") / container.response["Config"]["WorkingDir"].text();
}

std::map<std::string, std::string> environment_of(const Container& container) {
  std::map<std::string, std::string> environment;
  for (const auto& entry : container.response["Config"]["Env"].texts()) {
    const auto equals = entry.find('=');
    if (equals != entry.npos) environment[entry.substr(0, equals)] = entry.substr(equals + 1);
  }
  return environment;
}

// Both engines report Go's zero time.
bool has_ever_started(const Container& container) {
  return !container.started_text.starts_with("0001-");
}

std::vector<PublishedPort> published_ports(const Container& container) {
  std::vector<PublishedPort> result;
  const auto& ports = container.running ? container.response["NetworkSettings"]["Ports"]
                                        : container.response["HostConfig"]["PortBindings"];
  for (const auto& [port, bindings] : ports.fields()) {
    if (!port.ends_with("/tcp")) continue;
    const auto container_port = base::parse_int(port.substr(0, port.find('/')));
    for (const auto& binding : bindings.items()) {
      const auto host_port = base::parse_int(binding["HostPort"].text());
      const auto host = binding["HostIp"].text();
      if (container_port && host_port)
        result.push_back({static_cast<int>(*container_port),
                          {host.empty() ? "0.0.0.0" : host, static_cast<int>(*host_port)}});
    }
  }
  return result;
}

std::vector<std::string> addresses_of(const Container& container) {
  std::set<std::string> result;
  for (const auto& [name, network] : container.response["NetworkSettings"]["Networks"].fields()) {
    for (const auto* key : {"IPAddress", "GlobalIPv6Address"}) {
      if (auto address = network[key].text(); !address.empty()) result.insert(std::move(address));
    }
  }
  return {result.begin(), result.end()};
}

std::string gateway_of(const Container& container) {
  for (const auto& [name, network] : container.response["NetworkSettings"]["Networks"].fields()) {
    if (auto gateway = network["Gateway"].text(); !gateway.empty()) return gateway;
  }
  return {};
}

std::map<std::string, std::string> addresses_by_network(const Container& container) {
  std::map<std::string, std::string> result;
  for (const auto& [name, network] : container.response["NetworkSettings"]["Networks"].fields()) {
    const auto address = network["IPAddress"].text();
    if (is_user_defined_network(name) && !address.empty()) result[name] = address;
  }
  return result;
}

bool has_host_network(const Container& container) {
  return container.response["HostConfig"]["NetworkMode"].text() == "host";
}

bool is_user_defined_network(const std::string& name) {
  static const std::set<std::string> builtin_networks = {
      "bridge", "host", "none", "default", "podman", "slirp4netns", "pasta", "private", ""};
  return !builtin_networks.contains(name) && !name.contains(':');
}

std::string stop_signal_of(const Container& container) {
  const auto signal = container.response["Config"]["StopSignal"];
  const auto text = signal.is_number() ? std::to_string(signal.integer()) : signal.text();
  for (const auto& [number, name] : kSignals) {
    if (text == number) return std::string(name);
  }
  if (text.empty()) return "SIGTERM";
  return text.starts_with("SIG") ? text : "SIG" + text;
}

Json restart_policy_of(const Container& container) {
  const auto& policy = container.response["HostConfig"]["RestartPolicy"];
  const auto name = policy["Name"].text();
  return Json::object({{"Name", name.empty() ? "no" : name},
                       {"MaximumRetryCount", policy["MaximumRetryCount"].integer()}});
}

bool has_restart_policy(const Container& container) {
  return restart_policy_of(container)["Name"].text() != "no";
}

// Podman sets the label only on a container that the unit has created.
bool is_recreated_at_start(const Container& container, const plan::ExecutorSpec& spec) {
  return container.response["HostConfig"]["AutoRemove"].boolean() ||
         (!spec.service.empty() && spec.service == unit_of(container) && !compose_of(container));
}

std::vector<std::string> persistent_directories(const Container& container,
                                                const plan::ExecutorSpec& spec) {
  std::vector<std::string> directories;
  for (const auto& mount : container.response["Mounts"].items()) {
    const bool is_deleted = is_anonymous_volume(mount) && is_recreated_at_start(container, spec);
    if (mount["Type"].text() != "tmpfs" && !is_deleted)
      directories.push_back(mount["Destination"].text());
  }
  return directories;
}

bool is_mounted(const Container& container, const plan::fs::path& path) {
  return std::ranges::any_of(container.response["Mounts"].items(), [&](const Json& mount) {
    return base::is_below(path, mount["Destination"].text());
  });
}

std::string unit_of(const Container& container) {
  return label_of(container, kUnitLabel);
}

std::optional<Orchestrator> orchestrator_of(const Container& container) {
  for (const auto& [label, task_label, name, remedy] : kOrchestrators) {
    if (!container.labels.contains(label)) continue;
    auto task = label_of(container, task_label);
    if (task.empty())
      task = container.name.substr(0, container.name.rfind("-" + label_of(container, label)));
    return Orchestrator{name, remedy, task};
  }
  return std::nullopt;
}

std::optional<ComposeService> compose_of(const Container& container) {
  const auto label = [&](const std::string& name) {
    return label_of(container, "com.docker.compose." + name);
  };
  ComposeService service{label("project"), label("service"), label("project.working_dir")};
  if (service.project.empty()) return std::nullopt;
  service.files = listed_files(label("project.config_files"), service.directory);
  service.env_files = listed_files(label("project.environment_file"), service.directory);
  if (service.directory.empty() && !service.files.empty())
    service.directory = service.files.front().parent_path();
  return service;
}

bool is_from_podman_compose(const Container& container) {
  return container.labels.contains("io.podman.compose.project");
}

std::string text_of_logs(const std::string& raw) {
  constexpr std::size_t kFrameHeaderBytes = 8;
  std::string text;
  for (std::size_t at = 0; at + kFrameHeaderBytes <= raw.size();) {
    const auto byte = [&](std::size_t index) {
      return static_cast<std::size_t>(static_cast<unsigned char>(raw[at + index]));
    };
    const bool has_header = byte(0) <= 2 && byte(1) == 0 && byte(2) == 0 && byte(3) == 0;
    // The output of a container with a TTY is not framed.
    if (!has_header) return at == 0 ? raw : text + raw.substr(at);
    const auto size = byte(4) << 24 | byte(5) << 16 | byte(6) << 8 | byte(7);
    text += raw.substr(at + kFrameHeaderBytes, size);
    at += kFrameHeaderBytes + size;
  }
  return text;
}

}  // namespace platform
