// SPDX-License-Identifier: Apache-2.0
#include "tests/scenario/simulation/kubernetes.h"

#include "base/base64.h"
#include "base/digest.h"
#include "base/files.h"
#include "base/text.h"
#include "base/wait.h"
#include "platform/kubernetes/pod.h"

#include <fstream>

namespace simulation {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

constexpr const char* kConfig = "etc/nats-config/nats.conf";

template <class... Values>
Json json(fmt::format_string<Values...> text, Values&&... values) {
  return *Json::parse(fmt::format(text, std::forward<Values>(values)...));
}

std::string timestamp(base::WallTime time) {
  return base::format_time(std::chrono::floor<std::chrono::seconds>(time));
}

// Source: RFC 7386.
Json merged(const Json& target, const Json& patch) {
  if (!patch.is_object()) return patch;
  auto result = Json::object();
  for (const auto& [key, value] : target.fields()) {
    if (!patch.find(key)) result.set(key, value);
  }
  for (const auto& [key, value] : patch.fields()) {
    if (!value.is_null()) result.set(key, merged(target[key], value));
  }
  return result;
}

std::string parameter(const std::string& query, const std::string& name) {
  for (const auto& pair : base::split(query, '&')) {
    if (pair.starts_with(name + "="))
      return base::replace_all(
          base::replace_all(pair.substr(name.size() + 1), "%3D", "="), "%2F", "/");
  }
  return {};
}

Binary binary_in(const std::string& image) {
  const auto parts = base::split(image.substr(image.find(':') + 1), '-');
  return {parts.front(), parts.size() > 1 ? parts.back() : ""};
}

// Adds the volume that every Pod gets with its service account.
Json with_service_account(Json pod) {
  auto spec = pod["spec"];
  auto container = spec["containers"].items().front();
  auto mounts = container["volumeMounts"];
  mounts.push(json(R"({{"name":"kube-api-access","mountPath":"/var/run/secrets"}})"));
  container.set("volumeMounts", mounts);
  auto volumes = spec["volumes"];
  volumes.push(json(R"({{"name":"kube-api-access","configMap":{{"name":"kube-root-ca.crt"}}}})"));
  spec.set("volumes", volumes);
  spec.set("containers", Json::Array{container});
  pod.set("spec", spec);
  return pod;
}

const Json& container_of(const Json& spec) {
  return spec["containers"].items().front();
}

}  // namespace

Kubernetes::Kubernetes(Simulation& simulation, fs::path directory)
    : world_(simulation.world), directory_(std::move(directory)) {
  simulation.kubernetes = [this](const net::HttpRequest& request) {
    auto response = respond(request);
    requests.push_back(fmt::format("{} {} {}", response.status, request.method, request.path));
    return response;
  };
  simulation.kubectl = std::bind_front(&Kubernetes::run_kubectl, this);
  apply_data("configmaps", "kube-root-ca.crt", {{"ca.crt", "the CA"}});
  world_.repeat(1s, [this] {
    if (stateful_set_version_ > 0) sync();
    return true;
  });
}

// ---- the API server

const Json& Kubernetes::store(const std::string& key, Json object) {
  auto& stored = objects_[key];
  const auto uid = stored["metadata"]["uid"].text(fmt::format("uid-{}", version_));
  if (key == "statefulsets/nats") stateful_set_version_ = version_ + 1;
  return stored = merged(
             object,
             json(
                 R"({{"metadata":{{"name":"{}","namespace":"default","uid":"{}","resourceVersion":"{}"}}}})",
                 key.substr(key.find('/') + 1),
                 uid,
                 ++version_));
}

void Kubernetes::apply_data(const std::string& resource,
                            const std::string& name,
                            const std::map<std::string, std::string>& data) {
  auto values = Json::object();
  for (const auto& [key, value] : data)
    values.set(key, resource == "secrets" ? base::to_base64(value) : value);
  const auto key = resource + "/" + name;
  if (objects_.contains(key) && objects_.at(key)["data"] == values) return;
  store(
      key,
      json(
          R"({{"metadata":{{"managedFields":[{{"time":"{}","fieldsV1":{{"f:data":{{}}}}}}]}},"data":{}}})",
          timestamp(world_.clock.wall()),
          values.dump()));
}

void Kubernetes::apply_stateful_set(int replicas, const Json& pod_template) {
  const auto revision = "nats-" + base::sha256(pod_template.dump()).substr(0, 8);
  const auto before = objects_["statefulsets/nats"];
  if (before["spec"]["replicas"].integer() == replicas &&
      before["status"]["updateRevision"].text() == revision)
    return;
  store("controllerrevisions/" + revision,
        json(R"({{"data":{{"spec":{{"template":{}}}}}}})", pod_template.dump()));
  auto object = json(
      R"({{"kind":"StatefulSet","metadata":{{"generation":{0},"labels":{{"natsctl/controller":"true"}}}},
      "spec":{{"replicas":{1},"serviceName":"nats-headless","podManagementPolicy":"Parallel","updateStrategy":{{"type":"OnDelete"}},
               "selector":{{"matchLabels":{{"app":"nats"}}}},"template":{2}}},
      "status":{{"observedGeneration":{0},"updateRevision":"{3}"}}}})",
      before["metadata"]["generation"].integer() + 1,
      replicas,
      pod_template.dump(),
      revision);
  store("statefulsets/nats", merged(Json::object({{"metadata", before["metadata"]}}), object));
}

void Kubernetes::annotate(const std::string& key, const std::string& value) {
  store("statefulsets/nats",
        merged(stateful_set(),
               Json::object(
                   {{"metadata", Json::object({{"annotations", Json::object({{key, value}})}})}})));
}

net::HttpResponse Kubernetes::respond(const net::HttpRequest& request) {
  const auto path = request.path.substr(0, request.path.find('?'));
  const auto query = request.path.substr(std::min(path.size() + 1, request.path.size()));
  if (query.starts_with("watch=")) {
    const auto since = std::stoll(parameter(query, "resourceVersion"));
    const std::chrono::seconds timeout(std::stoi(parameter(query, "timeoutSeconds")));
    static_cast<void>(base::wait_until({.timeout = timeout, .interval = 1s},
                                       [&] { return stateful_set_version_ > since; }));
    return {.status = 200};
  }
  if (world_.is_natsctl_dead) return {.status = 500, .body = "no such host"};
  if (path == "/version") return {.status = 200, .body = R"({"minor":"34"})"};
  if (path.ends_with("accessreviews"))
    return {.status = 200, .body = R"({"status":{"allowed":true}})"};
  if (path.ends_with("selfsubjectreviews"))
    return {.status = 201, .body = R"({"status":{"userInfo":{"username":"deployer"}}})"};
  if (path.starts_with("/api/v1/nodes")) return {.status = 200, .body = "{}"};

  const auto key = path.substr(path.find("/default/") + std::string_view("/default/").size());
  if (key.ends_with("/log")) {
    const auto name = base::split(key, '/').at(1);
    return {.status = 200, .body = pods.contains(name) ? world_.hosts.at(name).log : logs_[name]};
  }
  const auto object = serve(request, key, query);
  if (object) return {.status = 200, .body = object->dump()};
  const auto code = object.error().code;
  return {.status = code == ErrorCode::not_found  ? 404
                    : code == ErrorCode::protocol ? 409
                                                  : 403,
          .body = Json::object({{"message", object.error().what}}).dump()};
}

Result<Json> Kubernetes::serve(const net::HttpRequest& request,
                               const std::string& key,
                               const std::string& query) {
  const auto body = request.body.empty() ? Json() : *Json::parse(request.body);
  const auto name = key.substr(key.find('/') + 1);
  if (key.starts_with("pods/") && pods.contains(name)) return serve_pod(request, name);
  if (request.method == "POST") {
    if (!parameter(query, "dryRun").empty()) return body;
    if (key == "events") {
      events.push_back({world_.clock.wall(),
                        body["reason"].text(),
                        body["message"].text(),
                        body["type"].text() == "Warning"});
      return body;
    }
    const auto own_key = key + "/" + body["metadata"]["name"].text();
    if (key != "leases" && !own_key.starts_with("pods/natsctl-trial"))
      return Error(ErrorCode::refused,
                   world_.violations.emplace_back("the simulation cannot create " + own_key));
    return store(own_key, key == "pods" ? run_trial(body) : body);
  }
  if (name == key) return list(key, parameter(query, "labelSelector"));

  if (!objects_.contains(key)) return Error(ErrorCode::not_found, key + " not found");
  if (request.method == "GET") return objects_.at(key);
  if (request.method == "DELETE") return std::move(objects_.extract(key).mapped());
  const auto* expected = body["metadata"].find("resourceVersion");
  if (expected != nullptr && *expected != objects_.at(key)["metadata"]["resourceVersion"])
    return Error(ErrorCode::protocol, "the object has been modified");
  if (body.find("spec") && key == "statefulsets/nats")
    world_.violations.emplace_back("natsctl has changed the StatefulSet's spec");
  return store(key, merged(objects_.at(key), body));
}

Result<Json> Kubernetes::serve_pod(const net::HttpRequest& request, const std::string& name) {
  auto& pod = pods.at(name);
  const auto body = request.body.empty() ? Json() : *Json::parse(request.body);
  if (request.method == "PATCH") {
    pod.revision = body["metadata"]["labels"]["controller-revision-hash"].text(pod.revision);
    pod.next_sync = {};
  } else if (request.method == "DELETE") {
    if (body["preconditions"]["uid"].text() != pod.uid)
      return Error(ErrorCode::protocol, "the UID differs");
    if (const auto& host = world_.hosts.at(name); host.server && !pod.deleted) {
      const auto& spec = stateful_set()["spec"]["template"]["spec"];
      mount_files("next", spec);
      before_load(host,
                  load_config({}, directory_ / "next" / kConfig, {}, environment_of(name, spec)));
    }
    delete_pod(name);
  }
  return to_json(name, pod);
}

Json Kubernetes::list_pods() const {
  auto items = Json::array();
  for (const auto& [name, pod] : pods)
    items.push(to_json(name, pod));
  return items;
}

Json Kubernetes::list(const std::string& resource, const std::string& selector) const {
  auto items = selector == "app=nats" ? list_pods() : Json::array();
  const auto label = base::split(selector, '=');
  for (const auto& [key, object] : objects_) {
    const auto* value =
        selector.empty() ? nullptr : object["metadata"]["labels"].find(label.front());
    if (key.starts_with(resource + "/") &&
        (selector.empty() || (value && (label.size() == 1 || value->text() == label.back()))))
      items.push(object);
  }
  return Json::object({{"metadata", Json::object({{"resourceVersion", std::to_string(version_)}})},
                       {"items", items}});
}

Json Kubernetes::to_json(const std::string& name, const Pod& pod) const {
  auto object = merged(
      pod.pod_template,
      json(
          R"({{"kind":"Pod","metadata":{{"name":"{}","namespace":"default","uid":"{}","creationTimestamp":"{}",
                "labels":{{"controller-revision-hash":"{}"}},"ownerReferences":[{{"kind":"StatefulSet","name":"nats"}}]}}}})",
          name,
          pod.uid,
          timestamp(pod.created),
          pod.revision));
  if (pod.deleted)
    object = merged(
        object,
        json(R"({{"metadata":{{"deletionTimestamp":"{}","deletionGracePeriodSeconds":60}}}})",
             timestamp(*pod.deleted + 1min)));
  if (pod.waiting == "Unschedulable") {
    object.set("status",
               json(R"({{"phase":"Pending","conditions":[{{"type":"PodScheduled","status":"False",
                                   "reason":"Unschedulable","message":"1 Insufficient cpu"}}]}})"));
    return object;
  }
  const auto state =
      pod.waiting.empty() ? json(R"({{"running":{{"startedAt":"{}"}}}})", timestamp(pod.started))
      : pod.waiting == "Error" ? pod.last_exit
                               : json(R"({{"waiting":{{"reason":"{}"}}}})", pod.waiting);
  return merged(
      object,
      json(
          R"({{"spec":{{"nodeName":"node-{0}"}},"status":{{"podIP":"{1}","conditions":[{{"type":"Ready","status":"{2}"}}],
      "containerStatuses":[{{"name":"nats","containerID":"containerd://{3}-{4}","restartCount":{5},"state":{6},"lastState":{7}}}]}}}})",
          name,
          world_.hosts.at(name).ip,
          pod.is_ready ? "True" : "False",
          pod.uid,
          pod.starts,
          std::max(0, pod.starts - 1),
          state.dump(),
          pod.starts > 1 ? pod.last_exit.dump() : "{}"));
}

// ---- the StatefulSet controller and the kubelet

void Kubernetes::delete_pod(const std::string& name) {
  auto& pod = pods.at(name);
  if (pod.deleted) return;
  pod.deleted = world_.clock.wall();
  if (auto& host = world_.hosts.at(name); host.server)
    world_.signal(host, platform::Signal::lame_duck);
}

void Kubernetes::sync() {
  std::erase_if(pods, [&](const auto& pod) {
    return pod.second.deleted && !world_.hosts.at(pod.first).server;
  });
  for (int ordinal = 0; ordinal < replicas(); ++ordinal) {
    const auto name = fmt::format("nats-{}", ordinal);
    if (pods.contains(name)) continue;
    pods[name] = {fmt::format("uid-{}", ++version_),
                  stateful_set()["status"]["updateRevision"].text(),
                  with_service_account(stateful_set()["spec"]["template"]),
                  world_.clock.wall()};
    world_.hosts
        .try_emplace(name,
                     Host{name, directory_ / name / kConfig, fmt::format("10.0.0.{}", ordinal + 1)})
        .first->second.log.clear();
  }
  for (auto& [name, pod] : pods) {
    if (platform::ordinal_of(name) >= replicas()) delete_pod(name);
    sync_pod(name, pod);
  }
  const auto ready =
      pods.size() * 100 + static_cast<std::size_t>(std::ranges::count_if(
                              pods, [](const auto& pod) { return pod.second.is_ready; }));
  if (std::exchange(ready_, ready) != ready)
    store("statefulsets/nats", stateful_set());  // its status has both numbers
}

void Kubernetes::sync_pod(const std::string& name, Pod& pod) {
  const auto now = world_.clock.wall();
  const auto& spec = pod.pod_template["spec"];
  auto& host = world_.hosts.at(name);
  if (now >= pod.next_sync) {
    mount_files(name, spec);
    pod.next_sync = now + 1min;
  }
  if (pod.waiting.empty() && crashing.contains(name) && now >= pod.started + 5s) world_.crash(host);
  if (pod.waiting.empty() && !host.server) record_exit(pod, 137);
  pod.is_ready = host.accepts_clients() && now >= pod.started + 10s;
  if (pod.waiting.empty() || pod.deleted || now == pod.created) return;

  const auto& container = container_of(spec);
  if (pod.starts == 0 &&
      (unschedulable.contains(name) || container["resources"]["requests"]["cpu"].text() == "1000"))
    pod.waiting = "Unschedulable";
  else if (container["image"].text().ends_with("missing"))
    pod.waiting = "ImagePullBackOff";
  else if (now >= pod.next_start)
    start_container(name, pod);
}

void Kubernetes::start_container(const std::string& name, Pod& pod) {
  const auto& spec = pod.pod_template["spec"];
  auto& host = world_.hosts.at(name);
  if (pod.starts++ == 0) mount_files(name, spec);
  pod.started = world_.clock.wall();
  pod.waiting.clear();
  host.environment = environment_of(name, spec);
  binary_in(container_of(spec)["image"].text())
      .write(host.next_binary = directory_ / name / "nats-server");
  if (!world_.start(host)) record_exit(pod, 1);
}

// Source: kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle, "Container restart policy".
void Kubernetes::record_exit(Pod& pod, int code) const {
  const auto now = world_.clock.wall();
  if (now - pod.started > 10min) pod.failures = 0;
  pod.next_start =
      now + (pod.failures == 0 ? 1s : std::min(300s, 5s * (1 << std::min(pod.failures, 6))));
  pod.waiting = pod.failures++ == 0 || pod.starts == 1 ? "Error" : "CrashLoopBackOff";
  pod.last_exit = json(
      R"({{"terminated":{{"reason":"Error","exitCode":{},"startedAt":"{}","finishedAt":"{}","containerID":"containerd://{}-{}"}}}})",
      code,
      timestamp(pod.started),
      timestamp(now),
      pod.uid,
      pod.starts);
}

void Kubernetes::mount_files(const std::string& pod, const Json& spec) const {
  for (const auto& mount : container_of(spec)["volumeMounts"].items()) {
    for (const auto& volume : spec["volumes"].items()) {
      const bool is_secret = volume.find("secret") != nullptr;
      if (volume["name"] != mount["name"] || (!is_secret && !volume.find("configMap"))) continue;
      const auto key = is_secret ? "secrets/" + volume["secret"]["secretName"].text()
                                 : "configmaps/" + volume["configMap"]["name"].text();
      const auto directory = directory_ / pod / mount["mountPath"].text().substr(1);
      fs::create_directories(directory);
      for (const auto& [file, value] : objects_.at(key)["data"].fields()) {
        const auto text = is_secret ? *base::from_base64(value.text()) : value.text();
        if (const auto present = base::read_file(directory / file); !present || *present != text)
          world_.write_file(directory / file, text);
      }
    }
  }
}

std::string Kubernetes::read_mounted_file(const std::string& pod, const std::string& path) const {
  return base::read_or_empty(directory_ / pod / path.substr(1));
}

std::map<std::string, std::string> Kubernetes::environment_of(const std::string& pod,
                                                              const Json& spec) const {
  std::map<std::string, std::string> environment;
  for (const auto& variable : container_of(spec)["env"].items()) {
    const auto* secret = variable["valueFrom"].find("secretKeyRef");
    environment[variable["name"].text()] =
        secret ? *base::from_base64(
                     objects_
                         .at("secrets/" + (*secret)["name"].text())["data"][(*secret)["key"].text()]
                         .text())
               : variable["value"].text(pod);
  }
  return environment;
}

// ---- commands in containers

base::CommandResult Kubernetes::run_server(
    const std::string& pod,
    const std::string& image,
    const std::vector<std::string>& args,
    const std::map<std::string, std::string>& environment) const {
  const auto binary = binary_in(image);
  if (args.front() == "-v") return {0, "nats-server: v" + binary.version + "\n"};
  const auto config = load_config(binary, directory_ / pod / kConfig, {}, environment);
  if (!config)
    return {1,
            "nats-server: " +
                base::replace_all(config.error().what, (directory_ / pod).string(), "") + "\n"};
  const auto digest = digest_of(binary, *config);
  return {0,
          fmt::format("nats-server: configuration file /{} is valid{}\n",
                      kConfig,
                      digest ? " (" + *digest + ")" : "")};
}

Json Kubernetes::run_trial(Json pod) {
  const auto& container = container_of(pod["spec"]);
  const auto name = pod["metadata"]["name"].text();
  const auto image = container["image"].text();
  mount_files("trial", pod["spec"]);
  const auto result =
      run_server("trial", image, container["args"].texts(), environment_of(name, pod["spec"]));
  logs_[name] = result.output;
  const auto state = image.ends_with("missing")
                         ? json(R"({{"waiting":{{"reason":"ErrImagePull"}}}})")
                         : json(R"({{"terminated":{{"exitCode":{}}}}})", result.status);
  pod.set("status",
          json(R"({{"containerStatuses":[{{"name":"{}","state":{}}}]}})",
               container["name"].text(),
               state.dump()));
  return pod;
}

base::CommandResult Kubernetes::run_kubectl(const std::vector<std::string>& argv) {
  const auto exec = std::ranges::find(argv, "exec");
  if (exec == argv.end()) return {0, "{}"};  // config view
  const auto& name = *std::next(exec);
  const std::vector command(std::next(std::ranges::find(argv, "--")), argv.end());
  requests.push_back("101 POST exec " + name + " " + command.front());
  auto& host = world_.hosts.at(name);
  if (!host.server) return {1, {}, "container not found"};

  if (command.front() == "cat") {
    std::string text;
    for (auto file = command.begin() + 2; file != command.end(); ++file)
      text += read_mounted_file(name, *file);
    return {0, text};
  }
  if (command.front() == "stat") {
    const auto written = world_.change_time(directory_ / name / command.back().substr(1));
    return {0, std::to_string(written.time_since_epoch() / 1s)};
  }
  if (command.front() != "nats-server") return {1, {}, "executable file not found"};
  if (command.at(1) != "--signal")
    return run_server(name,
                      container_of(pods.at(name).pod_template["spec"])["image"].text(),
                      {command.begin() + 1, command.end()},
                      host.environment);
  const bool is_reload = command.at(2).starts_with("reload");
  if (is_reload) before_load(host, load_config({}, host.config, {}, host.environment));
  world_.signal(host,
                is_reload                          ? platform::Signal::reload
                : command.at(2).starts_with("ldm") ? platform::Signal::lame_duck
                                                   : platform::Signal::interrupt);
  return {0, {}};
}

}  // namespace simulation
