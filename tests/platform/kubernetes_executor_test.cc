// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "base/json.h"
#include "platform/kubernetes/kubectl.h"
#include "platform/platform.h"
#include "tests/project_paths.h"
#include "tests/support/eventually.h"
#include "tests/support/executor_contract.h"
#include "tests/support/ports.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>

namespace {

using base::Json;
using support::new_server;
using support::old_server;

std::string image_of(const support::Release& release) {
  return "nats:" + release.version;
}

// A StatefulSet with one Pod, initially scaled to zero, in a fake Kubernetes.
struct Pods : support::TestHost {
  support::TempDir dir;
  bool has_hook;

  explicit Pods(bool hook = true) : has_hook(hook) {
    node.name = "nats-0";
    node.client = {"127.0.0.1", support::free_port()};
    auto& spec = node.executor;
    spec.type = "kubernetes";
    spec.dir = dir / "state";
    spec.pod = "nats-0";
    spec.container = "nats";
    spec.kubeconfig = dir / "cluster";
    spec.kubectl = support::in_build("tests/fake_kubectl/fake_kubectl");
    auto images = Json::object();
    for (const auto& server : {old_server(), new_server()})
      images.set(image_of(server), server.binary.string());
    REQUIRE(base::write_file(dir / "nats.conf", "lame_duck_grace_period: \"1s\"\n"));
    REQUIRE(base::create_directory(dir / "cluster"));
    REQUIRE(base::write_file(dir / "cluster" / "images.json", images.dump()));
    kubectl({"create", "-o", "json", "-f", "-"}, stateful_set().dump());
    again();
  }

  ~Pods() override { static_cast<void>(base::run_command(command({"end-all"}))); }

  base::Command command(const std::vector<std::string>& words, const std::string& input = {}) {
    base::Command command{{node.executor.kubectl, "--kubeconfig", node.executor.kubeconfig}};
    command.argv.insert(command.argv.end(), words.begin(), words.end());
    command.input = input;
    return command;
  }

  Json kubectl(const std::vector<std::string>& words, const std::string& input = {}) {
    const auto outcome = base::run_command(command(words, input));
    REQUIRE(outcome);
    REQUIRE_MESSAGE(outcome->ok(), outcome->output);
    const auto json = Json::parse(outcome->output);
    return json ? *json : Json();
  }

  Json stateful_set() {
    const auto labels = Json::object({{"app", "nats"}});
    auto words = args();
    words.insert(words.end(), {"-c", dir / "nats.conf"});
    auto container =
        Json::object({{"name", "nats"}, {"image", image_of(old_server())}, {"args", Json(words)}});
    const auto hook = Json::object(
        {{"exec", Json::object({{"command", Json(std::vector<std::string>{"-sl=ldm"})}})}});
    if (has_hook) container.set("lifecycle", Json::object({{"preStop", hook}}));
    const auto pods =
        Json::object({{"metadata", Json::object({{"labels", labels}})},
                      {"spec", Json::object({{"containers", Json(Json::Array{container})}})}});
    return Json::object(
        {{"apiVersion", "apps/v1"},
         {"kind", "StatefulSet"},
         {"metadata", Json::object({{"name", "nats"}})},
         {"spec",
          Json::object({{"replicas", 0},
                        {"updateStrategy", Json::object({{"type", "RollingUpdate"}})},
                        {"selector", Json::object({{"matchLabels", labels}})},
                        {"template", pods}})}});
  }

  Json set() { return kubectl({"get", "statefulset", "nats", "-o", "json"}); }

  void scale(int replicas) {
    const auto change = Json::object({{"spec", Json::object({{"replicas", replicas}})}});
    kubectl({"patch", "statefulset", "nats", "--type", "merge", "-o", "json", "-p", change.dump()});
  }

  void start_foreign() override {
    scale(1);
    until_listening();
  }

  void stop_foreign() override { scale(0); }

  plan::Release to_stage(const support::Release& release) const override {
    plan::Release expected{.version = release.version, .binary = {}, .sha256 = {}};
    expected.image = image_of(release);
    return expected;
  }

  plan::Release with_wrong_digest(plan::Release release) const override {
    release.image_id.assign(64, '0');
    return release;
  }
};

const Json& strategy(const Json& set) {
  return set["spec"]["updateStrategy"]["type"];
}

std::string template_image(const Json& set) {
  return set["spec"]["template"]["spec"]["containers"].items().front()["image"].text();
}

}  // namespace

TEST_SUITE("platform: kubernetes executor") {
  TEST_CASE("a Pod of a StatefulSet meets the executor contract") {
    for (const auto& test : support::executor_contract()) {
      SUBCASE(test.sentence) {
        Pods host;
        test.holds(host);
      }
    }
  }

  TEST_CASE("a Pod without a preStop is drained all the same") {
    for (const auto& test : support::executor_contract()) {
      if (std::string(test.sentence).find("drained") == std::string::npos) continue;
      SUBCASE(test.sentence) {
        Pods host(false);
        test.holds(host);
      }
    }
  }

  // The kubelet restarts exited containers unless their Pod is deleted.
  TEST_CASE("a Pod without a preStop does not serve again between its drain and the next release") {
    Pods host(false);
    host.start_foreign();
    REQUIRE(host.executor->adopt(old_server().version));
    const auto found = host.facts().running;
    REQUIRE(host.executor->signal(platform::Signal::lame_duck, found->id));
    host.until_gone(found->id);
    CHECK_FALSE(host.facts().running);
    const auto pod = host.kubectl({"get", "pod", "nats-0", "-o", "json"});
    const auto& server = pod["status"]["containerStatuses"].items().front();
    CHECK(server["restartCount"].integer() == 0);
    CHECK(server["state"].find("terminated") != nullptr);
  }

  TEST_CASE("the update strategy is OnDelete for the run and then what it was before") {
    Pods host;
    host.start_foreign();
    const auto now = base::WallTime(std::chrono::hours(1));
    const auto later = now + std::chrono::minutes(1);
    REQUIRE(host.executor->take_lease({"run-1", "here", later}, now));
    REQUIRE(host.executor->adopt(old_server().version));
    REQUIRE(host.executor->stage(host.to_stage(new_server())));
    CHECK(strategy(host.set()).text() == "RollingUpdate");
    const auto found = host.facts().running;
    REQUIRE(host.executor->signal(platform::Signal::lame_duck, found->id));
    host.until_gone(found->id);
    REQUIRE(host.executor->activate(new_server().version));
    CHECK(strategy(host.set()).text() == "OnDelete");
    CHECK(template_image(host.set()) == image_of(new_server()));
    // A paused run keeps OnDelete, because another strategy would continue the rollout. A resume on
    // another host finds the required state in the StatefulSet.
    REQUIRE(host.executor->release_lease("run-1"));
    CHECK(strategy(host.set()).text() == "OnDelete");
    host.again();
    REQUIRE(host.executor->take_lease({"run-2", "there", later}, now));
    REQUIRE(host.executor->start({}));
    REQUIRE(host.executor->release_lease("run-2"));
    CHECK(strategy(host.set()).text() == "RollingUpdate");
    CHECK(host.facts().running->release == new_server().version);
  }

  TEST_CASE("a revert restores the previous image, also in the template") {
    Pods host;
    host.start_foreign();
    REQUIRE(host.executor->adopt(old_server().version));
    REQUIRE(host.executor->stage(host.to_stage(new_server())));
    const auto before = host.set()["spec"]["template"];
    const auto found = host.facts().running;
    REQUIRE(host.executor->signal(platform::Signal::lame_duck, found->id));
    host.until_gone(found->id);
    REQUIRE(host.executor->activate(new_server().version));
    REQUIRE(host.executor->revert());
    REQUIRE(host.executor->start({}));
    CHECK(host.facts().running->release == old_server().version);
    CHECK(host.set()["spec"]["template"] == before);
  }

  TEST_CASE("a missing image is detected before any change") {
    Pods host;
    host.start_foreign();
    auto expected = host.to_stage(new_server());
    expected.image = "nats:none";
    const auto before = host.set();
    const auto refused = host.executor->stage(expected);
    REQUIRE_FALSE(refused);
    CHECK(refused.error().what.find("ImagePullBackOff") != std::string::npos);
    CHECK(host.set()["spec"] == before["spec"]);
    CHECK(host.facts().running);
  }

  TEST_CASE("the temporary Pod copies a member, has its own config and is removed") {
    Pods host;
    host.start_foreign();
    auto node = host.node;
    node.name = "C";
    node.client.port = support::free_port();
    node.config = host.dir / "natsctl" / "C.conf";
    node.executor.dir = host.dir / "natsctl";
    node.executor.pod = "natsctl-c";
    node.executor.copy_from = "nats-0";
    const auto as_new = [&] { return platform::make_executor(node); };
    const auto members = host.kubectl({"get", "pods", "-o", "json"})["items"];
    CHECK_FALSE(as_new()->facts()->running);
    REQUIRE(as_new()->stage(host.to_stage(new_server())));
    REQUIRE(as_new()->activate(new_server().version));
    const auto config = "listen: " + node.client.text() + "\nlame_duck_grace_period: \"1s\"\n";
    REQUIRE(as_new()->write_file(node.config, config, true));
    CHECK(*as_new()->read_file(node.config) == config);
    const auto id = as_new()->start({{"-c", node.config.string()}});
    REQUIRE_MESSAGE(id, (id ? "" : id.error().what));
    CHECK_FALSE(as_new()->start({}));
    const auto running = as_new()->facts()->running;
    REQUIRE(running);
    CHECK(running->id == *id);
    CHECK(running->release == new_server().version);
    // No selector of the members matches it.
    const auto pod = host.kubectl({"get", "pod", "natsctl-c", "-o", "json"});
    CHECK(pod["metadata"]["labels"].find("app") == nullptr);
    CHECK(pod["metadata"]["finalizers"].is_null());
    REQUIRE(as_new()->signal(platform::Signal::lame_duck, *id));
    support::eventually("it has ended", [&] { return !*as_new()->runs(*id); });
    // It is not restarted.
    CHECK_FALSE(as_new()->facts()->running);
    CHECK(as_new()->last_output(5).find("Server Exiting") != std::string::npos);
    REQUIRE(as_new()->remove_file(node.config));
    REQUIRE(as_new()->remove_file(node.config));
    for (const auto* kind : {"pods", "services", "secrets"}) {
      CAPTURE(kind);
      const auto all = host.kubectl({"get", kind, "-o", "json"});
      for (const auto& one : all["items"].items())
        CHECK(one["metadata"]["name"].text() != "natsctl-c");
    }
    CHECK(host.kubectl({"get", "pods", "-o", "json"})["items"] == members);
  }
}

TEST_CASE("the time of a ConfigMap's last edit is known from Kubernetes 1.25 on") {
  const support::TempDir dir;
  const auto change_time = [&](const std::string& minor) {
    plan::ExecutorSpec spec;
    spec.kubectl = dir.file("kubectl-" + minor, "#!/bin/sh\nminor=" + minor + R"sh(
case "$*" in
  */version*) echo "{\"minor\":\"$minor\"}" ;;
  */api/v1/namespaces/shop/configmaps/nats*) echo '{"metadata":{"managedFields":[
    {"time":"2026-01-02T00:00:00Z","fieldsV1":{"f:data":{}}},
    {"time":"2026-01-03T00:00:00Z","fieldsV1":{"f:metadata":{}}},
    {"time":"2026-01-01T00:00:00Z","fieldsV1":{"f:data":{}}}]}}' ;;
esac
)sh")
                       .string();
    std::filesystem::permissions(spec.kubectl, std::filesystem::perms::owner_all);
    return platform::Kubectl(spec).change_time(*base::Json::parse(
        R"({"kind":"ConfigMap","metadata":{"name":"nats","namespace":"shop"}})"));
  };
  const auto known = change_time("28+");
  REQUIRE(known);
  CHECK(*known == *base::parse_time("2026-01-02T00:00:01Z"));  // the end of that second
  CHECK_FALSE(change_time("24"));
}
