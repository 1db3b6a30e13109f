// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/platform/fake_kubectl/fake_cluster.h"

#include "base/base64.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/proc.h"
#include "base/process.h"
#include "base/text.h"

#include <algorithm>
#include <csignal>
#include <stdexcept>
#include <thread>

#include <fmt/core.h>

namespace fake {

namespace {

using base::Json;
namespace fs = std::filesystem;

base::FileLock locked(const fs::path& dir) {
  for (;;) {
    auto taken = base::FileLock::take(dir / "lock");
    if (taken) return *std::move(taken);
    if (taken.error().code != base::ErrorCode::refused)
      throw std::runtime_error(taken.error().what);
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
}

Json without(const Json& object, const std::string& key) {
  Json::Object fields;
  for (const auto& field : object.fields()) {
    if (field.first != key) fields.push_back(field);
  }
  return Json(fields);
}

// Returns `object` with the value at `path` replaced.
Json with(Json object, const std::vector<std::string>& path, const Json& value) {
  if (path.empty()) return value;
  object.set(path.front(),
             with(object[path.front()], {std::next(path.begin()), path.end()}, value));
  return object;
}

const Json& container_of(const Json& pod) {
  return pod["spec"]["containers"].items().front();
}

base::ProcessId process_of(const Json& pod) {
  const auto& process = pod["process"];
  return {static_cast<int>(process["pid"].integer()), process["start"].unsigned_integer()};
}

// Returns the name of the image without its digest.
std::string tagged_image(const Json& pod) {
  const auto image = container_of(pod)["image"].text();
  return image.substr(0, image.find('@'));
}

Json status(const Json& pod, const Json& state, int restarts, const std::string& id) {
  const auto one = Json::object({{"name", container_of(pod)["name"]},
                                 {"state", state},
                                 {"restartCount", restarts},
                                 {"imageID", "nats@sha256:" + base::sha256(tagged_image(pod))},
                                 {"containerID", "fake://" + id}});
  return Json(Json::Array{one});
}

bool is_named(const Json& array) {
  return !array.items().empty() && array.items().front()["name"].is_text();
}

// Returns true for a Pod of a trial: a server or a command that runs to completion.
bool is_tried(const Json& pod) {
  return pod["metadata"]["labels"].find("natsctl/trial") != nullptr;
}

std::int64_t now() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(
             std::chrono::system_clock::now().time_since_epoch())
      .count();
}

}  // namespace

Json merged(const Json& object, const Json& change) {
  if (is_named(object) && is_named(change)) {
    auto items = object.items();
    for (const auto& one : change.items()) {
      const auto same = std::find_if(items.begin(), items.end(), [&](const Json& item) {
        return item["name"] == one["name"];
      });
      if (same == items.end())
        items.push_back(one);
      else
        *same = merged(*same, one);
    }
    return Json(items);
  }
  if (!change.is_object()) return change;
  auto result = object.is_object() ? object : Json::object();
  for (const auto& [key, value] : change.fields()) {
    if (value.is_null()) {
      result = without(result, key);
    } else {
      result.set(key, merged(result[key], value));
    }
  }
  return result;
}

FakeCluster::FakeCluster(fs::path dir) : dir_(std::move(dir)), alone_(locked(dir_)) {}

fs::path FakeCluster::file_of(const std::string& kind, const std::string& name) const {
  return dir_ / kind / (name + ".json");
}

std::optional<Json> FakeCluster::find(const std::string& kind, const std::string& name) const {
  const auto text = base::read_file(file_of(kind, name));
  if (!text) return std::nullopt;
  return *Json::parse(*text);
}

std::vector<Json> FakeCluster::all(const std::string& kind) const {
  std::vector<Json> result;
  std::error_code none;
  for (const auto& entry : fs::directory_iterator(dir_ / kind, none))
    result.push_back(*Json::parse(*base::read_file(entry.path())));
  return result;
}

Json FakeCluster::write(const std::string& kind, Json object) {
  const auto name = object["metadata"]["name"].text();
  const auto before = find(kind, name);
  const auto version = std::to_string(now()) + object.dump();
  auto meta = object["metadata"];
  if (meta["namespace"].is_null()) meta.set("namespace", "shop");
  meta.set("resourceVersion", base::sha256(version).substr(0, 12));
  if (meta["uid"].text().empty()) meta.set("uid", base::sha256(name + version).substr(0, 12));
  if (!before || !((*before)["spec"] == object["spec"]))
    meta.set("generation", meta["generation"].integer() + 1);
  object.set("metadata", meta);
  static_cast<void>(base::create_directory(dir_ / kind));
  static_cast<void>(base::write_file(file_of(kind, name), object.dump()));
  return object;
}

void FakeCluster::erase(const std::string& kind, const std::string& name) {
  fs::remove(file_of(kind, name));
}

std::string FakeCluster::program_of(const Json& pod) const {
  const auto images = *Json::parse(*base::read_file(dir_ / "images.json"));
  return images[tagged_image(pod)].text();
}

void FakeCluster::work() {
  for (const auto& pod : all("pods"))
    reconcile_pod(pod);
  for (const auto& set : all("statefulsets"))
    work_on(set);
  for (const auto& pod : all("pods")) {
    if (pod["status"].is_null()) run(pod);
  }
}

void FakeCluster::work_on(const Json& seen) {
  const auto revision = base::sha256(seen["spec"]["template"].dump()).substr(0, 10);
  auto set = with(seen, {"status", "updateRevision"}, revision);
  set = with(set, {"status", "observedGeneration"}, seen["metadata"]["generation"]);
  set = with(set, {"status", "templates", revision}, seen["spec"]["template"]);
  const auto is_updated = [&](const Json& pod) {
    const auto* own = pod["metadata"]["labels"].find("controller-revision-hash");
    return own == nullptr || own->text() == revision;
  };
  const auto& strategy = seen["spec"]["updateStrategy"];
  if (seen["status"]["currentRevision"].is_null() ||
      (strategy["type"].text() == "RollingUpdate" && std::ranges::all_of(all("pods"), is_updated) &&
       strategy["rollingUpdate"]["partition"].integer() == 0))
    set = with(set, {"status", "currentRevision"}, revision);
  if (!(set == seen)) set = write("statefulsets", set);
  const auto name = set["metadata"]["name"].text();
  for (int ordinal = 0;; ++ordinal) {
    const auto own =
        fmt::format("{}-{}", name, set["spec"]["ordinals"]["start"].integer() + ordinal);
    const auto pod = find("pods", own);
    const bool expected = ordinal < set["spec"]["replicas"].integer();
    if (!expected && !pod) return;
    if (!expected && !pod->find("endsBy")) end_pod(*pod, {});
    if (!expected || pod) continue;
    auto made = Json::object({{"apiVersion", "v1"}, {"kind", "Pod"}});
    const auto own_revision = ordinal < strategy["rollingUpdate"]["partition"].integer()
                                  ? set["status"]["currentRevision"].text()
                                  : revision;
    const auto& pod_template = set["status"]["templates"][own_revision];
    auto meta = pod_template["metadata"];
    meta.set("name", own);
    meta = with(meta, {"labels", "controller-revision-hash"}, own_revision);
    const auto owner =
        Json::object({{"kind", "StatefulSet"}, {"name", name}, {"controller", true}});
    meta.set("ownerReferences", Json(Json::Array{owner}));
    made.set("metadata", meta);
    made.set("spec", with(pod_template["spec"], {"nodeName"}, "machine-1"));
    write("pods", made);
  }
}

void FakeCluster::reconcile_pod(Json pod) {
  const auto name = pod["metadata"]["name"].text();
  const bool leaving = pod["metadata"]["deletionTimestamp"].is_text();
  const bool alive = pod.find("process") && base::is_alive(process_of(pod));
  if (alive && leaving && now() > pod["endsBy"].integer()) ::kill(process_of(pod).pid, SIGKILL);
  if (alive || pod["status"].is_null()) return;
  const bool runs_to_its_end = pod["spec"]["restartPolicy"].text() == "Never";
  // Every sidecar ignores SIGTERM. The status stays as it was until the kubelet has killed them.
  const bool has_sidecar = pod["spec"]["containers"].items().size() > 1;
  if (leaving && has_sidecar && now() <= pod["endsBy"].integer()) return;
  if (leaving) return erase("pods", name);
  if (!runs_to_its_end && pod.find("process")) {
    run(pod);  // the kubelet restarts it
  } else if (pod.find("process") && pod["status"]["phase"].text() == "Running") {
    const auto ended = Json::object({{"terminated", Json::object({{"exitCode", 0}})}});
    pod.set("status",
            Json::object(
                {{"phase", "Succeeded"}, {"containerStatuses", status(pod, ended, 0, "ended")}}));
    write("pods", pod);
  }
}

// Replaces the mount paths of the container with paths that the local process can read.
void FakeCluster::mount_secrets(const Json& pod) const {
  for (const auto& volume : pod["spec"]["volumes"].items()) {
    const auto* source = volume.find("secret");
    const auto secret = source ? find("secrets", (*source)["secretName"].text()) : std::nullopt;
    if (!secret) continue;
    for (const auto& mount : container_of(pod)["volumeMounts"].items()) {
      if (mount["name"].text() != volume["name"].text()) continue;
      const fs::path file = mount["mountPath"].text();
      static_cast<void>(base::create_directory(file.parent_path()));
      static_cast<void>(base::write_file(
          file, *base::from_base64((*secret)["data"][mount["subPath"].text()].text())));
    }
  }
}

void FakeCluster::run(Json pod) {
  const auto program = program_of(pod);
  const bool again = !pod["status"].is_null();
  const auto restarts =
      again ? pod["status"]["containerStatuses"].items().front()["restartCount"].integer() + 1 : 0;
  if (program.empty()) {
    const auto reason =
        Json::object({{"reason", "ImagePullBackOff"}, {"message", "no such image"}});
    pod.set("status",
            Json::object(
                {{"phase", "Pending"},
                 {"containerStatuses", status(pod, Json::object({{"waiting", reason}}), 0, "")}}));
    write("pods", pod);
    return;
  }
  std::vector<std::string> argv = {program};
  for (const auto& argument : container_of(pod)["args"].texts())
    argv.push_back(argument);
  const auto log = dir_ / "logs" / (pod["metadata"]["uid"].text() + ".log");
  static_cast<void>(base::create_directory(log.parent_path()));
  mount_secrets(pod);
  if (is_tried(pod)) {
    base::Command command{argv};
    for (const auto& variable : container_of(pod)["env"].items())
      command.environment.emplace_back(variable["name"].text(), variable["value"].text());
    const auto output = base::run_command(command);
    static_cast<void>(base::write_file(log, output->output));
    const auto ended = Json::object({{"terminated", Json::object({{"exitCode", output->status}})}});
    pod.set("status",
            Json::object({{"phase", output->ok() ? "Succeeded" : "Failed"},
                          {"containerStatuses", status(pod, ended, 0, "x")}}));
    if (const auto other = Json::parse(setting("trial-status"))) pod.set("status", *other);
    if (pod["spec"].find("nodeName") && pod["spec"].find("nodeSelector"))
      pod.set("status", Json::object({{"phase", "Failed"}, {"reason", "NodeAffinity"}}));
  } else {
    const auto pid =
        base::start_detached({.argv = argv, .log = log, .directory = dir_, .environment = {}});
    const auto id = base::identify(*pid);
    const auto start = id ? id->start_ticks : std::uint64_t{0};
    pod.set("process", Json::object({{"pid", *pid}, {"start", start}}));
    const auto runs = Json::object({{"running", Json::object({{"startedAt", "now"}})}});
    pod.set(
        "status",
        Json::object(
            {{"phase", "Running"},
             {"conditions",
              Json::Array{
                  Json::object({{"type", "Ready"}, {"status", restarts == 0 ? "True" : "False"}})}},
             {"containerStatuses",
              status(pod, runs, static_cast<int>(restarts), fmt::format("{}-{}", *pid, start))}}));
  }
  write("pods", pod);
}

// Like the kubelet: runs preStop, then sends SIGTERM, and SIGKILL after the grace period.
void FakeCluster::end_pod(Json pod, const Json& grace) {
  const auto own = pod["spec"]["terminationGracePeriodSeconds"].integer(30);
  auto meta = pod["metadata"];
  // A forced deletion does not wait for the kubelet, and any other second deletion has no effect.
  if (grace.integer(own) == 0 && pod.find("endsBy")) return erase("pods", meta["name"].text());
  if (pod.find("endsBy")) return;
  meta.set("deletionTimestamp", "now");
  meta.set("deletionGracePeriodSeconds", grace.integer(own));
  pod.set("metadata", meta);
  pod.set("endsBy", now() + grace.integer(own) * 1000);
  if (pod.find("process") && base::is_alive(process_of(pod))) {
    const auto hook = container_of(pod)["lifecycle"]["preStop"]["exec"]["command"].texts();
    ::kill(process_of(pod).pid, hook.empty() ? SIGTERM : SIGUSR2);
  }
  write("pods", pod);
  reconcile_pod(*find("pods", meta["name"].text()));
}

bool FakeCluster::is_running(const Json& pod) const {
  return pod.find("process") && base::is_alive(process_of(pod));
}

void FakeCluster::signal(const Json& pod, int number) const {
  if (is_running(pod)) ::kill(process_of(pod).pid, number);
}

std::string FakeCluster::log_of(const Json& pod, std::size_t max_lines) const {
  const auto text = base::read_or_empty(dir_ / "logs" / (pod["metadata"]["uid"].text() + ".log"));
  auto lines = base::split(base::trim(text), '\n');
  lines.erase(lines.begin(),
              lines.end() - static_cast<std::ptrdiff_t>(std::min(max_lines, lines.size())));
  return base::join(lines, "\n") + "\n";
}

std::string FakeCluster::setting(const std::string& name) const {
  return base::read_or_empty(dir_ / name);
}

bool FakeCluster::allows(const std::string& verb, const std::string& resource) const {
  return !std::ranges::contains(base::split(setting("denied"), '\n'), verb + " " + resource);
}

void FakeCluster::end_all() {
  for (const auto& set : all("statefulsets"))
    erase("statefulsets", set["metadata"]["name"].text());
  for (const auto& pod : all("pods")) {
    if (!pod.find("process")) continue;
    const auto id = process_of(pod);
    if (base::is_alive(id)) ::kill(id.pid, SIGKILL);
    while (base::is_alive(id))
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
}

}  // namespace fake
