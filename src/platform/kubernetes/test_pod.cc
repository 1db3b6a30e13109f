// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/test_pod.h"

#include "base/box.h"
#include "base/digest.h"
#include "base/wait.h"
#include "platform/exit_evidence.h"
#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/pod_tunnel.h"

#include <algorithm>
#include <utility>

namespace platform {

namespace {

using base::Json;

constexpr const char* kTestConfigDirectory = "/natsctl/config";
constexpr const char* kTestWorkingDirectory = "/natsctl/work";
constexpr auto kTestPodStartTimeout = std::chrono::seconds(30);

Json test_container(const Json& model, const TestServer& server, const std::string& image) {
  const auto mount = [](const char* name, const char* path) {
    return Json::object({{"name", name}, {"mountPath", path}});
  };
  auto container = Json::object(
      {{"name", server.name},
       {"image", image},
       {"args", Json::Array{"-c", std::string(kTestConfigDirectory) + "/" + server.name}},
       {"workingDir", kTestWorkingDirectory},
       {"env", Json(Json::Array{Json::object({{"name", "GOMAXPROCS"}, {"value", "1"}})})},
       {"volumeMounts",
        Json::Array{mount("config", kTestConfigDirectory), mount("work", kTestWorkingDirectory)}}});
  for (const auto* key : {"command", "securityContext", "imagePullPolicy", "resources"}) {
    if (const auto* value = model.find(key)) container.set(key, *value);
  }
  return container;
}

class TestPod final : public TestServers {
 public:
  TestPod(const plan::Node& member, std::string running_image, std::string target_image)
      : spec_(member.executor),
        kubectl_(spec_),
        running_image_(std::move(running_image)),
        target_image_(std::move(target_image)) {}

  std::string host() const override { return "127.0.0.1"; }

  base::Result<void> start(const std::vector<TestServer>& servers) override {
    const auto set = TRY(read_set());
    const auto member = TRY(kubectl_.get("pod", spec_.pod));
    const Trial running{.target_pod = spec_.pod,
                        .container = spec_.container,
                        .image = running_image_,
                        .args = {},
                        .target_uid = member["metadata"]["uid"].text()};
    pod_ = TRY(kubectl_.create(test_pod(set, running, target_image_, servers)));

    auto own = spec_;
    own.pod = name();
    tunnel_ = pod_route(own, own.pod).tunnel;
    std::string obstacle;
    const auto has_started = [&]() -> base::Result<bool> {
      const auto object = TRY(kubectl_.get("pod", name()));
      return std::ranges::all_of(servers, [&](const TestServer& server) {
        const auto pod = read_pod(object, server.name);
        obstacle = pod.message;
        return pod.running || pod.exited;
      });
    };
    if (TRY(base::wait_until({.timeout = kTestPodStartTimeout}, has_started))) return {};
    return base::Error(base::ErrorCode::timeout, "Pod " + name() + " did not start: " + obstacle);
  }

  base::Result<base::Descriptor> dial(int port) override {
    return tunnel_->connect({host(), port});
  }

  base::Result<std::vector<TestServerExit>> stop() override {
    std::vector<TestServerExit> exits;
    if (pod_.is_null()) return exits;
    const auto object = kubectl_.get("pod", name());
    const auto status = object ? (*object)["status"] : Json();
    // An eviction or the memory limit says nothing about a release.
    for (const auto& container : status["containerStatuses"].items()) {
      const auto& ended = container["state"]["terminated"];
      if (ended["reason"].text() != "Error" || status.find("reason") ||
          (*object)["metadata"].find("deletionTimestamp"))
        continue;
      const auto log = kubectl_.logs(name(), container["name"].text(), kExitLogLines);
      exits.push_back({container["name"].text(),
                       static_cast<int>(ended["exitCode"].integer()),
                       log ? *log : ""});
    }
    TRY(kubectl_.remove(std::exchange(pod_, Json())));
    return exits;
  }

 private:
  std::string name() const { return pod_["metadata"]["name"].text(); }

  base::Result<StatefulSet> read_set() {
    return read_stateful_set(TRY(kubectl_.get("statefulset", stateful_set_of(spec_.pod))),
                             spec_.container);
  }

  const plan::ExecutorSpec spec_;
  Kubectl kubectl_;
  const std::string running_image_;
  const std::string target_image_;
  Json pod_;
  std::shared_ptr<net::Tunnel> tunnel_;
};

}  // namespace

// The configs are annotations, because natsctl may not be allowed to create a Secret. Their passwords
// are of use only inside the Pod.
Json test_pod(const StatefulSet& set,
              const Trial& running,
              const std::string& target_image,
              const std::vector<TestServer>& servers) {
  auto pod = trial_pod(set, running);
  auto meta = pod["metadata"];
  auto spec = pod["spec"];
  auto annotations = meta["annotations"];
  auto containers = Json::array();
  auto files = Json::array();
  for (const auto& server : servers) {
    const auto key = "natsctl/" + server.name;
    annotations.set(key, server.config);
    const auto field = Json::object({{"fieldPath", "metadata.annotations['" + key + "']"}});
    files.push(Json::object({{"path", server.name}, {"fieldRef", field}}));
    containers.push(test_container(spec["containers"].items().front(),
                                   server,
                                   server.runs_target ? target_image : running.image));
  }

  meta.set("name", "natsctl-test-" + base::sha256(base::random_bytes(16)).substr(0, 10));
  meta.set("annotations", annotations);
  spec.set("containers", containers);
  spec.set(
      "volumes",
      Json::Array{
          Json::object({{"name", "config"}, {"downwardAPI", Json::object({{"items", files}})}}),
          Json::object({{"name", "work"}, {"emptyDir", Json::object({{"medium", "Memory"}})}})});
  spec.set("activeDeadlineSeconds", std::int64_t{kTestServerLifetime.count()});
  pod.set("metadata", meta);
  pod.set("spec", spec);
  return pod;
}

std::unique_ptr<TestServers> make_test_pod(const plan::Node& member,
                                           const std::string& running_image,
                                           const std::string& target_image) {
  return std::make_unique<TestPod>(member, running_image, target_image);
}

}  // namespace platform
