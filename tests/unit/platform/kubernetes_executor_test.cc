// SPDX-License-Identifier: Apache-2.0
#include "base/digest.h"
#include "base/files.h"
#include "base/json.h"
#include "base/text.h"
#include "base/wait.h"
#include "checks/config_checks.h"
#include "checks/test_config.h"
#include "net/reachability.h"
#include "platform/discovery.h"
#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/pod.h"
#include "platform/platform.h"
#include "tests/project_paths.h"
#include "tests/support/eventually.h"
#include "tests/support/executor_contract.h"
#include "tests/support/fake_clock.h"
#include "tests/support/findings.h"
#include "tests/support/ports.h"
#include "tests/support/temp_dir.h"

#include <algorithm>
#include <csignal>
#include <stop_token>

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
    spec.kubectl = support::in_build("tests/unit/platform/fake_kubectl/fake_kubectl");
    auto images = Json::object();
    for (const auto& server : {old_server(), new_server()})
      images.set(image_of(server), server.binary.string());
    REQUIRE(base::write_file(dir / "nats.conf", "lame_duck_grace_period: \"1s\"\n"));
    REQUIRE(base::create_directory(dir / "cluster"));
    REQUIRE(base::write_file(dir / "cluster" / "images.json", images.dump()));
    REQUIRE(api().create(stateful_set()));
    again();
  }

  ~Pods() override { static_cast<void>(base::run_command({*api().command_line({"end-all"})})); }

  platform::Kubectl api() const { return platform::Kubectl(node.executor); }

  Json get(const std::string& kind, const std::string& name) const {
    const auto object = api().get(kind, name);
    REQUIRE(object);
    return *object;
  }

  void configure(const std::string& setting, const std::string& text) const {
    REQUIRE(base::write_file(dir / "cluster" / setting, text));
  }

  // Changes the StatefulSet as its owner would.
  void change(const std::string& spec) const {
    REQUIRE(api().patch("statefulset", "nats", Json::object({{"spec", *Json::parse(spec)}})));
  }

  void change_container(const std::string& fields) const {
    change(R"({"template":{"spec":{"containers":[{"name":"nats",)" + fields + "}]}}}");
  }

  void set_image(const std::string& image) const {
    change_container(R"("image":")" + image + "\"");
  }

  void set_ready(const char* status) const {
    const auto ready = Json::object({{"type", "Ready"}, {"status", status}});
    const auto conditions = Json::object({{"conditions", Json::Array{ready}}});
    REQUIRE(api().patch("pod", "nats-0", Json::object({{"status", conditions}})));
  }

  // Returns the reasons of the Events, oldest first.
  std::vector<std::string> events() const {
    auto all = api().list("event")->items();
    std::ranges::sort(all, {}, [](const Json& event) { return event["metadata"]["name"].text(); });
    std::vector<std::string> reasons;
    for (const auto& event : all)
      reasons.push_back(event["reason"].text());
    return reasons;
  }

  // Begins a run on the old release, and stages the new one.
  void begin_run() {
    start_foreign();
    REQUIRE(executor->begin_change());
    REQUIRE(executor->adopt(old_server().version));
    REQUIRE(executor->stage(to_stage(new_server())));
  }

  base::ProcessId request_restart() {
    until_listening();
    const auto id = facts().running->id;
    REQUIRE(executor->restart({.server = id, .stop_timeout = std::chrono::minutes(1)}));
    return id;
  }

  void restart() {
    request_restart();
    REQUIRE(executor->start({}));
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

  Json set() { return get("statefulset", "nats"); }

  void scale(int replicas) { change(Json::object({{"replicas", replicas}}).dump()); }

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

// A running server whose template or config is about to change.
struct PendingChange : Pods {
  PendingChange() {
    node.config = dir / "nats.conf";
    again();
    start_foreign();
  }

  void change_pod(const std::string& fields) const {
    change(R"({"template":{"spec":{)" + fields + "}}}");
  }

  std::string mounts() const {
    return R"("volumeMounts":[{"name":"auth","mountPath":")" + (dir / "auth").string() + "\"}]";
  }

  // Returns the findings for a config that natsctl itself fails to read with `error`.
  support::Ids check_unreadable(const std::string& text, const std::string& error) {
    REQUIRE(base::write_file(node.config, text));
    platform::Executors executors;
    executors[node.name] = platform::make_executor(node);
    return support::problem_ids(checks::check_configs(
        {.phase = checks::CheckPhase::before_run,
         .plan = {},
         .steps = {},
         .release_change = playbook::ReleaseChange::none,
         .nodes = {&node},
         .now = {},
         .before = {},
         .configs = {{node.name, base::Error(base::ErrorCode::invalid, error)}},
         .hosts = {{node.name, facts()}},
         .executors = executors,
         .poller = nullptr}));
  }

  // Returns "passed", "refused", or the ID of the risk.
  std::string try_config(const std::string& text) {
    REQUIRE(base::write_file(node.config, text));
    again();
    if (!executor->stage(to_stage(new_server()))) return "refused";
    const auto risks = checks::test_config(*executor, node, new_server().version);
    if (!risks) return "refused";
    CHECK(findings::refusal(*risks, {{"config-untested"}}));
    return risks->empty() ? "passed" : risks->front().id;
  }
};

const Json& strategy(const Json& set) {
  return set["spec"]["updateStrategy"]["type"];
}

std::string template_image(const Json& set) {
  return set["spec"]["template"]["spec"]["containers"].items().front()["image"].text();
}

// Three Pods on the old release. Their servers listen on random ports, and have no clients.
struct ThreePods : Pods {
  std::vector<std::unique_ptr<platform::Executor>> members;
  std::string follow_ups;  // of the last stop

  ThreePods() {
    change_container(R"("args":["-a","127.0.0.1","-p","-1"])");
    scale(3);
    start_run();
  }

  void start_run() {
    members.clear();
    for (const auto* name : {"nats-0", "nats-1", "nats-2"}) {
      auto member = node;
      member.name = member.executor.pod = name;
      members.push_back(platform::make_executor(member));
      REQUIRE(members.back()->begin_change());
    }
  }

  void stop_run() {
    for (const auto& member : members)
      member->hold_change();
    follow_ups = base::join(members.back()->manual_follow_ups(), "\n");
    for (const auto& member : members)
      member->end_change();
  }

  void activate(std::size_t ordinal, const support::Release& release) {
    auto& member = *members.at(ordinal);
    REQUIRE(member.adopt(old_server().version));
    REQUIRE(member.stage(to_stage(release)));
    REQUIRE(member.activate(release.version));
  }

  // Returns the image with which the Pod returns.
  std::string evict(std::size_t ordinal) const {
    const auto name = "nats-" + std::to_string(ordinal);
    const auto before = get("pod", name);
    REQUIRE(api().remove(before, std::chrono::seconds(1)));
    support::eventually("the Pod is recreated", [&] {
      const auto now = api().get("pod", name);
      return now && (*now)["metadata"]["uid"] != before["metadata"]["uid"];
    });
    return platform::read_pod(get("pod", name), "nats").image;
  }

  void update(std::size_t ordinal, const support::Release& release = new_server()) {
    activate(ordinal, release);
    REQUIRE(evict(ordinal) == image_of(release));
  }

  // Checks that the first `count` Pods return with the old release, and the others with the new one.
  void check_old_pods(std::size_t count) const {
    for (std::size_t ordinal = 0; ordinal < members.size(); ++ordinal) {
      const auto image = image_of(ordinal < count ? old_server() : new_server());
      CHECK(members[ordinal]->facts()->next_image == image);
      CHECK(evict(ordinal) == image);
    }
  }
};

// A running Pod with a sidecar that ignores SIGTERM.
struct PodsWithSidecar : Pods {
  explicit PodsWithSidecar(int grace_seconds, const std::string& ports = "[]") {
    auto object = set();
    auto spec = object["spec"];
    auto pods = spec["template"];
    auto containers = pods["spec"]["containers"];
    containers.push(
        Json::object({{"name", "setup"}, {"image", "busybox"}, {"ports", *Json::parse(ports)}}));
    pods.set("spec",
             Json::object(
                 {{"containers", containers}, {"terminationGracePeriodSeconds", grace_seconds}}));
    spec.set("template", pods);
    object.set("spec", spec);
    REQUIRE(api().replace(object));
    Pods::start_foreign();
  }

  base::ProcessId next_server() {
    const auto id = executor->start({});
    REQUIRE(id);
    return *id;
  }

  bool is_old_pod_listed() const {
    return get("pod", "nats-0")["metadata"]["deletionTimestamp"].is_text();
  }
};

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

  TEST_CASE(
      "a Pod is drained and gets the new release without a further call, also without a preStop") {
    for (const bool has_hook : {true, false}) {
      Pods host(has_hook);
      host.begin_run();
      REQUIRE(host.executor->activate(new_server().version));
      CHECK_FALSE(host.facts().is_restarting);
      const auto log = host.dir / "cluster" / "logs" /
                       (host.get("pod", "nats-0")["metadata"]["uid"].text() + ".log");
      host.until_gone(host.request_restart());
      host.until_listening();
      CHECK(host.facts().running->release == new_server().version);
      CHECK(base::read_or_empty(log).find("Entering lame duck mode") != std::string::npos);
    }
  }

  TEST_CASE("the update strategy is OnDelete for the run, and another natsctl restores it") {
    Pods host;
    host.begin_run();
    CHECK(strategy(host.set()).text() == "RollingUpdate");
    REQUIRE(host.executor->activate(new_server().version));
    CHECK(strategy(host.set()).text() == "OnDelete");
    CHECK(template_image(host.set()) == image_of(new_server()));
    // A paused run keeps OnDelete, because another strategy would continue the rollout.
    host.executor->end_change();
    CHECK(strategy(host.set()).text() == "OnDelete");
    host.again();
    REQUIRE(host.executor->begin_change());
    host.restart();
    host.executor->end_change();
    CHECK(strategy(host.set()).text() == "RollingUpdate");
    CHECK(host.facts().running->release == new_server().version);
  }

  TEST_CASE_FIXTURE(ThreePods, "each Pod keeps its release between the stages of an upgrade") {
    const auto original = set()["spec"]["updateStrategy"];
    for (const std::size_t ordinal : {2U, 1U}) {
      update(ordinal);
      for (const auto& member : members)
        REQUIRE(member->finish_change());
      stop_run();
      CHECK(follow_ups.contains("keeps nats-0"));
      CHECK(follow_ups.contains("would revert to " + image_of(old_server())));
      check_old_pods(ordinal);
      start_run();
      check_old_pods(ordinal);  // a run that activates nothing lifts no hold
    }
    update(0);
    REQUIRE(members[0]->finish_change());
    stop_run();
    CHECK(set()["spec"]["updateStrategy"] == original);
    CHECK_FALSE(set()["metadata"]["annotations"].find("natsctl/rollout"));
  }

  TEST_CASE_FIXTURE(ThreePods, "a run that waits holds the Pods, and notices a changed partition") {
    update(2);
    members[0]->hold_change();
    CHECK(members[0]->find_external_change().empty());
    check_old_pods(2);
    change(R"({"updateStrategy":{"rollingUpdate":{"partition":1}}})");
    CHECK_FALSE(members[0]->find_external_change().empty());
  }

  TEST_CASE_FIXTURE(ThreePods, "a reverted Pod does not expose the upgraded one to a downgrade") {
    update(2);
    update(1);
    update(1, old_server());
    stop_run();
    check_old_pods(2);
  }

  TEST_CASE_FIXTURE(ThreePods, "a rollback of held Pods restores the StatefulSet") {
    const auto original = set()["spec"];
    update(2);
    stop_run();
    start_run();
    update(2, old_server());
    stop_run();
    CHECK(set()["spec"] == original);
    CHECK(follow_ups.empty());
  }

  TEST_CASE_FIXTURE(ThreePods, "an activated Pod is held, and gets its release after a resume") {
    update(2);
    activate(1, new_server());
    stop_run();
    CHECK(members[1]->facts()->active_release == old_server().version);
    start_run();
    CHECK(evict(1) == image_of(new_server()));
  }

  TEST_CASE_FIXTURE(ThreePods, "the strategy is restored once the owner has reverted held Pods") {
    const auto original = set()["spec"];
    update(2);
    stop_run();
    set_image(image_of(old_server()));
    evict(2);  // as the rolling update would
    start_run();
    stop_run();
    CHECK(set()["spec"] == original);
  }

  TEST_CASE_FIXTURE(ThreePods, "Pods that no partition can hold are named with the cause") {
    const auto is_announced = [&] {
      const auto found = members[0]->audit_release(to_stage(new_server()));
      return !findings::with_id(*found, "pod-not-held").empty();
    };
    SUBCASE("a lower Pod was upgraded first") {
      update(1);
      CHECK_FALSE(is_announced());
      stop_run();
      CHECK(follow_ups.contains("nats-2"));
      CHECK(follow_ups.contains("only the lowest-numbered"));
    }
    SUBCASE("the owner has set OnDelete") {
      change(R"({"updateStrategy":{"type":"OnDelete"}})");
      start_run();
      CHECK(is_announced());
      update(2);
      stop_run();
      CHECK(follow_ups.contains("you have set the update strategy"));
    }
    CHECK(follow_ups.contains("After an eviction"));
    CHECK(strategy(set()).text() == "OnDelete");
  }

  TEST_CASE("an activation is undone without a restart") {
    Pods host;
    host.begin_run();
    const auto before = host.set()["spec"];
    const auto id = host.facts().running->id;
    REQUIRE(host.executor->activate(new_server().version));
    CHECK(*host.executor->start({}) == id);
    REQUIRE(host.executor->activate(old_server().version));
    host.executor->end_change();
    CHECK(*host.executor->runs(id));
    CHECK(host.set()["spec"] == before);
  }

  TEST_CASE("start does not delete an outdated Pod whose server is running but not ready") {
    Pods host;
    host.begin_run();
    const auto id = host.facts().running->id;
    REQUIRE(host.executor->activate(new_server().version));
    host.set_ready("False");
    CHECK(*host.executor->start({}) == id);
  }

  TEST_CASE("a Pod whose new image is missing or crashes returns to the old release") {
    for (const std::string program : {"", "/bin/false"}) {
      Pods host;
      host.begin_run();
      REQUIRE(host.executor->activate(new_server().version));
      host.configure("images.json",
                     Json::object({{image_of(old_server()), old_server().binary.string()},
                                   {image_of(new_server()), program}})
                         .dump());
      host.until_gone(host.request_restart());
      CHECK_FALSE(host.facts().is_restarting);
      REQUIRE(host.executor->activate(old_server().version));
      REQUIRE(host.executor->start({}));
      CHECK(host.facts().running->release == old_server().version);
    }
  }

  TEST_CASE("the Pods of a StatefulSet share one record, which is no change of the template") {
    Pods host;
    host.begin_run();
    auto other = host.node;
    other.executor.pod = "nats-1";
    const auto peer = platform::make_executor(other);
    auto& store = *host.executor->records();
    CHECK(peer->records()->name() == store.name());
    const auto empty = store.read()->revision;
    REQUIRE(host.executor->activate(new_server().version));
    REQUIRE(store.replace(empty, "first")->has_value());
    CHECK_FALSE(peer->records()->replace(empty, "second")->has_value());
    CHECK(peer->records()->read()->text == "first");
    CHECK(host.executor->find_external_change().empty());
  }

  TEST_CASE(
      "a finished run restores the strategy and reports the new image as a manual follow-up") {
    Pods host;
    host.begin_run();
    CHECK(host.executor->manual_follow_ups().empty());
    REQUIRE(host.executor->activate(new_server().version));
    host.restart();
    CHECK(host.executor->find_external_change().empty());
    REQUIRE(host.executor->finish_change());
    REQUIRE(host.executor->finish_change());
    CHECK(strategy(host.set()).text() == "RollingUpdate");
    const auto left = host.executor->manual_follow_ups();
    REQUIRE(left.size() == 1);
    CHECK(left.front().find(image_of(new_server())) != std::string::npos);
    host.executor->end_change();
    CHECK_FALSE(host.set()["metadata"]["annotations"].find("natsctl/rollout"));
  }

  TEST_CASE("a template that its owner has reverted is not overwritten, and the server starts") {
    Pods host;
    host.begin_run();
    REQUIRE(host.executor->activate(new_server().version));
    host.set_image(image_of(old_server()));
    CHECK_FALSE(host.executor->find_external_change().empty());
    CHECK_FALSE(host.executor->activate(new_server().version));
    host.restart();
    CHECK(host.facts().running->release == old_server().version);
    CHECK(template_image(host.set()) == image_of(old_server()));
    CHECK_FALSE(host.executor->finish_change());
    // The operator resumes the run.
    host.executor->end_change();
    REQUIRE(host.executor->begin_change());
    CHECK(host.executor->find_external_change().empty());
    CHECK(host.executor->activate(new_server().version));
  }

  TEST_CASE("OnDelete stays while a run is paused for a reverted template, until it is aborted") {
    Pods host;
    host.begin_run();
    REQUIRE(host.executor->activate(new_server().version));
    host.set_image(image_of(old_server()));
    host.restart();
    const auto left = host.executor->manual_follow_ups();
    REQUIRE(left.size() == 1);
    CHECK(left.front().find("OnDelete") != std::string::npos);
    host.executor->end_change();
    CHECK(strategy(host.set()).text() == "OnDelete");
    REQUIRE(host.executor->begin_change());
    CHECK(host.executor->manual_follow_ups().empty());
    host.executor->end_change();
    CHECK(strategy(host.set()).text() == "RollingUpdate");
  }

  TEST_CASE("every change of the template or the strategy by somebody else is noticed") {
    Pods host;
    host.begin_run();
    REQUIRE(host.executor->activate(new_server().version));
    REQUIRE(host.api().patch(
        "statefulset", "nats", *Json::parse(R"({"metadata":{"labels":{"team":"shop"}}})")));
    CHECK(host.executor->find_external_change().empty());
    SUBCASE("a variable") {
      host.change_container(R"("env":[{"name":"A","value":"1"}])");
    }
    SUBCASE("the strategy") {
      host.change(R"({"updateStrategy":{"type":"RollingUpdate"}})");
    }
    CHECK_FALSE(host.executor->find_external_change().empty());
  }

  TEST_CASE("a run that is resumed after its template was reverted does not finish") {
    Pods host;
    host.begin_run();
    REQUIRE(host.executor->activate(new_server().version));
    host.restart();
    host.set_image(image_of(old_server()));
    host.again();
    REQUIRE(host.executor->begin_change());
    CHECK_FALSE(host.executor->finish_change());
    CHECK(strategy(host.set()).text() == "OnDelete");  // any other would downgrade the Pod
    host.set_image(image_of(new_server()));
    host.again();
    REQUIRE(host.executor->begin_change());
    CHECK(host.executor->finish_change());
  }

  TEST_CASE("a restart brings a Pod to the pending template, and does not write it") {
    Pods host;
    host.start_foreign();
    host.change(R"({"updateStrategy":{"type":"OnDelete"}})");
    host.set_image(image_of(new_server()));
    const auto spec = host.set()["spec"];
    CHECK(host.facts().next_image == image_of(new_server()));
    host.begin_run();
    host.restart();
    CHECK(host.facts().running->release == new_server().version);
    CHECK(host.facts().active_release == new_server().version);
    CHECK(host.executor->finish_change());
    CHECK(host.executor->manual_follow_ups().empty());
    CHECK(host.set()["spec"] == spec);
  }

  TEST_CASE("discovery finds the version of a pending image, also if its tag has none") {
    Pods host;
    host.start_foreign();
    const auto discover = [&] {
      const auto found =
          platform::find_candidates({.stateful_set = "nats", .kubernetes = host.node.executor});
      REQUIRE_MESSAGE(found, (found ? "" : found.error().what));
      return found->at(0).installation;
    };
    host.change(R"({"updateStrategy":{"type":"OnDelete"}})");
    CHECK(discover().pending_image.empty());
    host.set_image("registry:5000/nats:2.14.7-alpine3.22");
    CHECK(*discover().find_pending_version() == "2.14.7");
    host.configure("images.json",
                   Json::object({{"nats:stable", new_server().binary.string()}}).dump());
    host.set_image("nats:stable");
    CHECK(discover().pending_image == "nats:stable");
    CHECK(*discover().find_pending_version() == new_server().version);
  }

  TEST_CASE("a template with which the staged release does not start is rejected") {
    Pods host;
    host.begin_run();
    std::string cause;
    SUBCASE("a variable") {
      host.change_container(R"("env":[{"name":"GOMEMLIMIT","value":"1Gi"}])");
      cause = "GOMEMLIMIT";
    }
    SUBCASE("an argument") {
      host.change_container(R"("args":["--jetstrem"])");
      cause = "jetstrem";
    }
    const auto refused = host.executor->stage(host.to_stage(new_server()));
    REQUIRE_FALSE(refused);
    CHECK_MESSAGE(refused.error().what.find(cause) != std::string::npos, refused.error().what);
  }

  TEST_CASE("a trial is repeated only if one of the template's ConfigMaps has changed") {
    Pods host;
    host.start_foreign();
    REQUIRE(host.api().create(*Json::parse(R"({"kind":"ConfigMap","metadata":{"name":"conf"}})")));
    host.change(
        R"({"template":{"spec":{"volumes":[{"name":"conf","configMap":{"name":"conf"}}]}}})");
    REQUIRE(host.executor->stage(host.to_stage(new_server())));
    host.configure("images.json", Json::object({{image_of(new_server()), "/bin/false"}}).dump());
    CHECK(host.executor->stage(host.to_stage(new_server())));
    REQUIRE(host.api().patch("configmap", "conf", *Json::parse(R"({"data":{"a":"1"}})")));
    CHECK_FALSE(host.executor->stage(host.to_stage(new_server())));
  }

  TEST_CASE("a Pod waits for the readiness of the others that the run has touched") {
    Pods host;
    host.begin_run();
    auto other = host.node;
    other.executor.pod = "nats-1";
    const auto peer = platform::make_executor(other);
    host.set_ready("False");
    CHECK(host.executor->find_unready_peers()->empty());
    CHECK_FALSE(peer->find_unready_peers()->empty());
    host.set_ready("True");
    CHECK(peer->find_unready_peers()->empty());
  }

  TEST_CASE("a Pod waits until the others have been ready for minReadySeconds") {
    Pods host;
    host.begin_run();
    host.set_ready("True");
    host.change(R"({"minReadySeconds":30})");
    auto other = host.node;
    other.executor.pod = "nats-1";
    CHECK(platform::make_executor(other)->find_unready_peers()->ends_with("minReadySeconds (30s)"));
    REQUIRE(host.api().patch(
        "statefulset", "nats", *Json::parse(R"({"status":{"availableReplicas":1}})")));
    CHECK(platform::make_executor(other)->find_unready_peers()->empty());
  }

  TEST_CASE("a run finishes only when the Pod is ready") {
    Pods host;
    host.begin_run();
    host.set_ready("False");
    support::FakeClock clock(support::FakeClock::Waits::jump);
    bool has_waited = false;
    const auto become_ready = [&](const std::string&) {
      has_waited = true;
      host.set_ready("True");
    };
    const base::WaitScope scope({.clock = &clock, .on_progress = become_ready});
    CHECK(host.executor->finish_change());
    CHECK(has_waited);
  }

  TEST_CASE("a run leaves one Event for each change, and for its start and its end") {
    Pods host;
    host.begin_run();
    REQUIRE(host.executor->begin_change());
    REQUIRE(host.executor->activate(new_server().version));
    REQUIRE(host.executor->activate(new_server().version));
    host.executor->end_change();
    REQUIRE(host.executor->begin_change());
    host.restart();
    REQUIRE(host.executor->finish_change());
    host.executor->end_change();
    host.executor->end_change();
    CHECK(host.events() ==
          std::vector<std::string>{
              "RunStarted", "ImageChanged", "RunEnded", "RunStarted", "ReplacingPod", "RunEnded"});
  }

  TEST_CASE("an image that replaces a pinned one is pinned, with the same digest for all Pods") {
    Pods host;
    host.set_image(image_of(old_server()) + "@sha256:5f0c");
    host.begin_run();
    const auto pinned = image_of(new_server()) + "@sha256:" + base::sha256(image_of(new_server()));
    CHECK(host.executor->audit_release(host.to_stage(new_server()))->empty());
    REQUIRE(host.executor->activate(new_server().version));
    CHECK(template_image(host.set()) == pinned);
    REQUIRE(host.executor->activate(old_server().version));
    CHECK(template_image(host.set()) == image_of(old_server()) + "@sha256:5f0c");

    host.configure("trial-status", R"({"phase":"Succeeded","containerStatuses":[
        {"name":"trial","imageID":"nats@sha256:moved","state":{"terminated":{"exitCode":0}}}]})");
    auto other = host.node;
    other.executor.pod = "nats-1";
    const auto peer = platform::make_executor(other);
    REQUIRE(peer->stage(host.to_stage(new_server())));
    CHECK(*peer->binary_path(new_server().version) == "image:" + pinned);
  }

  TEST_CASE("trials adapt to a quota with room for one, and to a LimitRange with a minimum") {
    Pods host;
    host.node.config = host.dir / "nats.conf";
    host.again();
    host.change_container(R"("resources":{"limits":{"memory":"8Gi"}})");
    host.start_foreign();
    SUBCASE("the quota") {
      host.configure("max-pods", "2");
    }
    SUBCASE("the minimum") {
      host.configure("only-memory", "8Gi");
    }
    support::FakeClock clock(support::FakeClock::Waits::jump);
    const base::WaitScope scope({.clock = &clock});
    REQUIRE(host.executor->stage(host.to_stage(new_server())));
    CHECK(host.api().list("pod")->items().size() == 1);
    const auto tested = host.executor->run(
        {{"image:" + image_of(new_server()), "-t", "-c", host.node.config.string()}});
    CHECK((tested && tested->ok()));
  }

  TEST_CASE("a trial Pod that Kubernetes rejects or stops is an error, not a command result") {
    Pods host;
    host.start_foreign();
    std::string cause;
    SUBCASE("a full quota") {
      host.configure("max-pods", "1");
      cause = "exceeded quota";
    }
    SUBCASE("a full node") {
      host.configure("trial-status",
                     R"({"phase":"Failed","reason":"OutOfcpu","message":"no cpu"})");
      cause = "no cpu";
    }
    SUBCASE("no node") {
      host.configure("trial-status", R"({"phase":"Pending","conditions":[
          {"type":"PodScheduled","status":"False","message":"0/2 nodes are available"}]})");
      cause = "Unschedulable: 0/2 nodes are available";
    }
    SUBCASE("too little memory") {
      host.configure("trial-status", R"({"phase":"Failed","containerStatuses":[
          {"name":"trial","state":{"terminated":{"reason":"OOMKilled","exitCode":137}}}]})");
      cause = "OOMKilled";
    }
    support::FakeClock clock(support::FakeClock::Waits::jump);
    const base::WaitScope scope({.clock = &clock});
    const auto tried = host.executor->run({{"image:" + image_of(new_server()), "-v"}});
    REQUIRE_FALSE(tried);
    CHECK(tried.error().code == base::ErrorCode::refused);
    CHECK_MESSAGE(tried.error().what.find(cause) != std::string::npos, tried.error().what);
  }

  TEST_CASE_FIXTURE(PendingChange, "a trial follows the template to a new node pool") {
    change_pod(R"("nodeSelector":{"pool":"new"})");
    CHECK(try_config("port: 4222") == "passed");
    CHECK(try_config("prot: 4222") == "refused");
    CHECK(api().list("pod")->items().size() == 1);
  }

  TEST_CASE_FIXTURE(PendingChange, "a file that only a trial Pod may be missing is a risk") {
    SUBCASE("an init container or a sidecar") {
      change_container(mounts());
      change_pod(R"("volumes":[{"name":"auth","emptyDir":{}}])");
      CHECK(try_config("include auth/users.conf") == "refused");
      change_pod(R"("initContainers":[{"name":"render",)" + mounts() + "}]");
    }
    SUBCASE("a persistent volume") {
      change_container(mounts());
      change(R"({"volumeClaimTemplates":[{"metadata":{"name":"auth"}}]})");
    }
    SUBCASE("an injected volume") {
      configure("injection", R"({"spec":{"containers":[{"name":"nats",)" + mounts() + "}]}}");
    }
    CHECK(try_config("include auth/users.conf") == "config-untested");
    CHECK(try_config("include other/users.conf") == "refused");
    CHECK(try_config("prot: 4222") == "refused");
    CHECK(try_config("port: 4222") == "passed");

    auto temporary = node;
    temporary.executor.copy_from = std::exchange(temporary.executor.pod, "natsctl-c");
    const auto file = platform::make_executor(temporary)->read_file(dir / "auth" / "tls.crt");
    CHECK((!file && file.error().code == base::ErrorCode::inconclusive));
  }

  TEST_CASE_FIXTURE(PendingChange,
                    "an unreadable config is an error only if it is known to be broken") {
    change_container(mounts());
    const support::Ids risk = {"config-untested"};
    const support::Ids error = {"config-unreadable"};
    CHECK(check_unreadable("include auth/users.conf", "no such file") == risk);
    CHECK(check_unreadable("port: 4222", "cannot be read") == risk);
    CHECK(check_unreadable("include other/users.conf", "no such file") == error);
    CHECK(check_unreadable("include auth/users.conf\n]", "Parse error on line 2") == error);
  }

  TEST_CASE_FIXTURE(PendingChange, "a trial proves that a file is missing from a shared Secret") {
    change_container(mounts());
    change_pod(R"("volumes":[{"name":"auth","secret":{"secretName":"auth"}}],
                  "containers":[{"name":"reloader",)" +
               mounts() + "}]");
    CHECK(try_config("include auth/users.conf") == "refused");
  }

  TEST_CASE_FIXTURE(PendingChange, "a variable that only a trial Pod may be missing is a risk") {
    CHECK(try_config("server_name: $ZONE") == "refused");
    SUBCASE("an admission webhook") {
      configure("injection",
                R"({"spec":{"containers":[{"name":"nats","env":[{"name":"ZONE"}]}]}})");
    }
    SUBCASE("a shell") {
      change_container(R"("command":["/bin/sh","-c"],"args":[". /env; exec nats-server -js"])");
    }
    SUBCASE("a launcher") {
      change_container(R"("command":["with-env","--","nats-server"])");
    }
    CHECK(try_config("server_name: $ZONE") == "config-untested");
    CHECK(try_config("prot: 4222") == "refused");
  }

  TEST_CASE_FIXTURE(PendingChange, "a trial has the variables that come from the Pod's labels") {
    change_container(
        R"("env":[{"name":"APP","valueFrom":{"fieldRef":{"fieldPath":"metadata.labels['app']"}}}])");
    CHECK(try_config("server_name: $APP") == "passed");
  }

  TEST_CASE_FIXTURE(PendingChange, "a policy that denies only the trial Pod is a risk") {
    configure("required-label", "app");
    CHECK(try_config("port: 4222") == "config-untested");
    configure("required-label", "team");
    CHECK(try_config("port: 4222") == "refused");
  }

  TEST_CASE_FIXTURE(PendingChange,
                    "an injected container does not determine the result of a trial") {
    configure("trial-status", R"({"phase":"Running","containerStatuses":[
        {"name":"proxy","state":{"running":{}}},{"name":"trial","state":{"terminated":{"exitCode":0}}}]})");
    CHECK(try_config("port: 4222") == "passed");
    configure("trial-status", R"({"phase":"Failed","initContainerStatuses":[
        {"name":"agent","state":{"terminated":{"reason":"Error","exitCode":1}}}]})");
    CHECK(try_config("port: 4222") == "config-untested");
  }

  TEST_CASE("the server's environment includes envFrom") {
    const Pods host;
    REQUIRE(host.api().create(
        *Json::parse(R"({"kind":"Secret","metadata":{"name":"users"},"data":{"USER":"YXBw"}})")));
    host.change_container(R"("envFrom":[{"prefix":"NATS_","secretRef":{"name":"users"}},
                                        {"configMapRef":{"name":"absent","optional":true}}])");
    CHECK(host.executor->context()->environment.at("NATS_USER") == "app");
  }

  TEST_CASE("Pods are numbered from spec.ordinals.start") {
    Pods host;
    host.node.name = host.node.executor.pod = "nats-5";
    host.again();
    host.change(R"({"ordinals":{"start":5}})");
    REQUIRE(host.executor->start({}));
    CHECK(host.set()["spec"]["replicas"].integer() == 1);
    host.restart();
    const auto found =
        platform::find_candidates({.stateful_set = "nats", .kubernetes = host.node.executor});
    CHECK(found->at(0).name == "Pod nats-5");
    const auto removal = **host.executor->removal_by_owner();
    CHECK(removal.request == "scale StatefulSet nats down to 0");
    CHECK_FALSE(removal.has_begun);
  }

  TEST_CASE("a StatefulSet that does not exist is reported with those that do") {
    Pods host;
    host.start_foreign();
    const auto found =
        platform::find_candidates({.stateful_set = "messaging", .kubernetes = host.node.executor});
    REQUIRE_FALSE(found);
    CHECK(found.error().what.ends_with("the namespace has nats"));
  }

  TEST_CASE("all missing permissions are one finding") {
    Pods host;
    host.start_foreign();
    CHECK_FALSE(support::finds(*host.executor->audit({}), "kubernetes-permissions"));
    host.configure("denied", "delete pods\npatch statefulsets\nget pods/log");
    const auto found = *host.executor->audit({});
    REQUIRE(found.size() == 1);
    CHECK(found.front().id == "kubernetes-permissions");
    CHECK(found.front().subject.empty());
    for (const auto* missing : {"delete pods", "patch statefulsets", "get pods/log"})
      CHECK(found.front().what.find(missing) != std::string::npos);
    host.configure("denied", "get statefulsets nats\nget statefulsets\ndelete pods");
    host.again();
    const auto facts = host.executor->facts();
    REQUIRE_FALSE(facts);
    CHECK(facts.error().what.find("delete pods, get statefulsets") != std::string::npos);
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

  TEST_CASE("a sidecar that ignores SIGTERM gets only the Pod's own grace period") {
    PodsWithSidecar host(10);
    const auto requested = std::chrono::steady_clock::now();
    const auto id = host.request_restart();
    host.until_gone(id);
    CHECK(host.is_old_pod_listed());
    CHECK(host.next_server() != id);
    CHECK(std::chrono::steady_clock::now() - requested >= std::chrono::seconds(10));
    CHECK(std::ranges::contains(host.events(), "PodForceDeleted"));
  }

  TEST_CASE("a Pod is not force-deleted unless that is known to be safe") {
    std::string ports = "[]";
    bool is_server_slow = false;
    bool is_log_denied = false;
    SUBCASE("the server is still running") {
      is_server_slow = true;
    }
    SUBCASE("the kubelet does not confirm the exit") {
      is_log_denied = true;
    }
    SUBCASE("the Pod has a host port") {
      ports = R"([{"containerPort":7777,"hostPort":7777}])";
    }
    PodsWithSidecar host(1, ports);
    if (is_log_denied) host.configure("denied", "get pods/log");
    // A server in lame duck mode has closed its client port, and here it has no other.
    std::optional<net::OpenConnection> client;
    if (is_server_slow) client.emplace(host.node.client);
    const auto pid = static_cast<int>(host.get("pod", "nats-0")["process"]["pid"].integer());
    const auto id = host.facts().running->id;
    REQUIRE(host.executor->restart({.server = id, .stop_timeout = std::chrono::seconds(12)}));
    if (is_server_slow) {
      support::eventually("the port is closed",
                          [&] { return !net::is_reachable(host.node.client); });
      REQUIRE(::kill(pid, SIGSTOP) == 0);
    }
    CHECK(host.next_server() != id);
    CHECK_FALSE(std::ranges::contains(host.events(), "PodForceDeleted"));
  }

  TEST_CASE("killing the server of a terminating Pod waits for the kubelet") {
    Pods host;
    host.start_foreign();
    const auto id = host.facts().running->id;
    const auto pid = static_cast<int>(host.get("pod", "nats-0")["process"]["pid"].integer());
    REQUIRE(::kill(pid, SIGSTOP) == 0);
    REQUIRE(host.executor->restart({.server = id, .stop_timeout = std::chrono::seconds(4)}));
    REQUIRE(host.executor->signal(platform::Signal::kill, id));
    const auto runs = host.executor->runs(id);
    CHECK((runs && !*runs));
  }

  TEST_CASE("a Pod that merely has the name of a member is not taken for it") {
    Pods host;
    host.start_foreign();
    const auto id = host.facts().running->id;
    REQUIRE(host.api().patch(
        "pod", "nats-0", *Json::parse(R"({"metadata":{"ownerReferences":null}})")));
    CHECK_FALSE(host.executor->facts());
    CHECK_FALSE(host.executor->signal(platform::Signal::kill, id));
    CHECK(host.get("pod", "nats-0")["metadata"]["deletionTimestamp"].is_null());
  }

  TEST_CASE(
      "a Secret that merely has the name of the temporary Pod is neither written nor deleted") {
    const Pods host;
    const auto secret =
        host.api().create(*Json::parse(R"({"kind":"Secret","metadata":{"name":"natsctl-c"}})"));
    auto node = host.node;
    node.executor.pod = "natsctl-c";
    node.executor.copy_from = "nats-0";
    const auto executor = platform::make_executor(node);
    CHECK_FALSE(executor->write_file(node.executor.dir / "C.conf", "password", true));
    CHECK_FALSE(executor->forget());
    CHECK(host.get("secret", "natsctl-c") == *secret);
  }

  TEST_CASE("a command for a Pod does not run on this host") {
    const Pods host;
    CHECK_FALSE(host.executor->run({{"true"}}));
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
    const auto members = *host.api().list("pod");
    CHECK_FALSE(as_new()->facts()->running);
    REQUIRE(as_new()->stage(host.to_stage(new_server())));
    REQUIRE(as_new()->activate(new_server().version));
    const auto config = "listen: " + node.client.text() + "\nlame_duck_grace_period: \"1s\"\n";
    REQUIRE(as_new()->write_file(node.config, config, true));
    CHECK(*as_new()->read_file(node.config) == config);
    const auto id = as_new()->start({{"-c", node.config.string()}});
    REQUIRE_MESSAGE(id, (id ? "" : id.error().what));
    CHECK(*as_new()->start({}) == *id);
    const auto running = as_new()->facts()->running;
    REQUIRE(running);
    CHECK(running->id == *id);
    CHECK(running->release == new_server().version);
    // No selector of the members matches it.
    const auto pod = host.get("pod", "natsctl-c");
    CHECK(pod["metadata"]["labels"].find("app") == nullptr);
    CHECK(pod["spec"]["activeDeadlineSeconds"].integer() > 0);
    // A server that is still starting ignores the signal.
    support::eventually("it is ready", [&] {
      return as_new()->last_output(5).find("Server is ready") != std::string::npos;
    });
    REQUIRE(as_new()->signal(platform::Signal::lame_duck, *id));
    support::eventually("it has ended", [&] { return !*as_new()->runs(*id); });
    // It is not restarted.
    CHECK_FALSE(as_new()->facts()->running);
    CHECK(as_new()->last_output(5).find("Server Exiting") != std::string::npos);
    REQUIRE(as_new()->remove_file(node.config));
    REQUIRE(as_new()->remove_file(node.config));
    for (const auto* kind : {"pod", "service", "secret"})
      CHECK_MESSAGE(!host.api().get(kind, "natsctl-c"), kind);
    CHECK(*host.api().list("pod") == members);
  }
}

TEST_SUITE("platform: kubectl") {
  TEST_CASE("a wait for the API server says so, keeps the leases and can be canceled") {
    const Pods host;
    auto kubectl = host.api();
    REQUIRE(kubectl.get("statefulset", "nats"));
    host.configure("outage", "yes");
    CHECK(host.api().list("pod").error().code == base::ErrorCode::timeout);  // it never responded

    support::FakeClock clock(support::FakeClock::Waits::jump);
    std::stop_source stop;
    int renewals = 0;
    const auto cancel_when_told = [&](const std::string& text) {
      if (text.find("API server") != std::string::npos) stop.request_stop();
    };
    const base::WaitScope scope({.clock = &clock,
                                 .stop = stop.get_token(),
                                 .on_progress = cancel_when_told,
                                 .keep_alive = [&] { ++renewals; }});
    const auto result = kubectl.list("pod");
    REQUIRE_FALSE(result);
    CHECK(result.error().code == base::ErrorCode::canceled);
    CHECK(renewals > 0);
  }

  TEST_CASE("a request whose token has expired is repeated with a new one, but only once") {
    const Pods host;
    host.configure("token", "expired");
    CHECK(host.api().get("statefulset", "nats"));
    host.configure("token", "revoked");
    const auto rejected = host.api().get("statefulset", "nats");
    REQUIRE_FALSE(rejected);
    CHECK(rejected.error().what.contains("log in again"));
    host.configure("token", "");
  }

  TEST_CASE("a cached object reflects the changes made by this process") {
    const Pods host;
    REQUIRE(host.api().get("statefulset", "nats"));
    host.set_image("nats:other");
    CHECK(template_image(*host.api().get("statefulset", "nats", platform::Age::recent)) ==
          "nats:other");
  }

  TEST_CASE("a denied request is retried only if the same one was allowed before") {
    const Pods host;
    auto kubectl = host.api();
    REQUIRE(kubectl.create(*Json::parse(R"({"kind":"Secret","metadata":{"name":"users"}})")));
    REQUIRE(kubectl.get("secret", "users"));
    host.configure("denied", "get secrets tls\nget secrets users");
    support::FakeClock clock(support::FakeClock::Waits::jump);
    const base::WaitScope scope({.clock = &clock});
    const auto start = clock.now();
    CHECK(kubectl.get("secret", "tls").error().code == base::ErrorCode::refused);
    CHECK(clock.now() == start);
    CHECK(kubectl.get("secret", "users").error().code == base::ErrorCode::refused);
    CHECK(clock.now() - start == std::chrono::seconds(10));
  }

  TEST_CASE("the time of a ConfigMap's last edit is known from Kubernetes 1.25 on") {
    const auto change_time = [](const std::string& minor) {
      const Pods host;
      host.configure("version", Json::object({{"minor", minor}}).dump());
      return host.api().change_time(*Json::parse(R"({"metadata":{"managedFields":[
          {"time":"2026-01-02T00:00:00Z","fieldsV1":{"f:data":{}}},
          {"time":"2026-01-03T00:00:00Z","fieldsV1":{"f:metadata":{}}},
          {"time":"2026-01-01T00:00:00Z","fieldsV1":{"f:data":{}}}]}})"));
    };
    const auto known = change_time("28+");
    REQUIRE(known);
    CHECK(*known == *base::parse_time("2026-01-02T00:00:01Z"));  // the end of that second
    CHECK_FALSE(change_time("24"));
  }
}
