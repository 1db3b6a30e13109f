// SPDX-License-Identifier: Apache-2.0
#include "controller/reconciler.h"

#include "base/user_name.h"
#include "controller/admission.h"
#include "controller/leader_election.h"
#include "platform/kubernetes/kubernetes_executor.h"
#include "tests/scenario/simulation/controller.h"
#include "tests/support/temp_dir.h"
#include "tests/unit/formats/released.h"

#include <algorithm>

#include <doctest/doctest.h>

using namespace std::chrono_literals;

namespace {

using base::Json;

// A run whose progress the test sets.
struct ScriptedRun {
  std::vector<std::string> arguments;
  controller::RunOutput output = {};
  bool has_ended = false;
  bool is_reaped = false;

  bool has(const std::string& argument) const { return std::ranges::contains(arguments, argument); }
};

class ScriptedChild final : public controller::ChildRun {
 public:
  explicit ScriptedChild(ScriptedRun& run) : run_(run) {}

  ~ScriptedChild() override { run_.is_reaped = true; }

  bool read(const std::function<void(const std::string&)>&) override { return run_.has_ended; }

  const controller::RunOutput& output() const override { return run_.output; }

 private:
  ScriptedRun& run_;
};

// The Reconciler in a namespace with one StatefulSet of three ready Pods.
struct ManagedSet {
  ManagedSet() {
    simulation.kubernetes = [this](const net::HttpRequest& request) {
      if (is_api_down) return net::HttpResponse{.status = 403, .body = "{}"};
      if (!rejection.empty() && request.path.ends_with("dryRun=All"))
        return net::HttpResponse{.status = 403,
                                 .body = Json::object({{"message", rejection}}).dump()};
      if (!rejection.empty() && request.path.ends_with("/pods/nats-2"))
        return net::HttpResponse{.status = 404, .body = "{}"};
      return net::HttpResponse{.status = 200, .body = respond(request).dump()};
    };
    step();
  }

  Json stateful_set() const {
    return *Json::parse(fmt::format(
        R"({{"metadata":{{"name":"nats","namespace":"default","annotations":{},"generation":{},
                         "labels":{{"natsctl/controller":"{}"}}}},"status":{{"updateRevision":"{}","observedGeneration":9}},
             "spec":{{"replicas":3,"updateStrategy":{{"type":"{}"}},"selector":{{"matchLabels":{{"app":"nats"}}}},
                      "template":{}}}}})",
        annotations.dump(),
        generation,
        has_label,
        revision,
        strategy,
        pod_template(revision).dump()));
  }

  // Revisions such as "2.14.4" and "2.14.4-b" differ only in their config.
  Json pod_template(const std::string& name) const {
    return *Json::parse(fmt::format(
        R"({{"metadata":{{"annotations":{{"checksum/config":"{}"}}}},
             "spec":{{"containers":[{{"name":"nats","image":"nats:{}","volumeMounts":[{{"name":"tls"}}]}},{{"name":"{}"}}],
                      "volumes":[{{"name":"tls","secret":{{"secretName":"tls"}}}}]}}}})",
        name,
        name.substr(0, name.find('-')),
        sidecar));
  }

  Json secret() const {
    return *Json::parse(fmt::format(
        R"({{"data":{{"file":"AAA{0}"}},"metadata":{{"resourceVersion":"{0}",
                         "managedFields":[{{"time":"2026-01-0{0}T00:00:00Z","fieldsV1":{{"f:data":{{}}}}}}]}}}})",
        secret_version));
  }

  Json pod(std::size_t ordinal) const {
    const bool is_slow = uids.at(ordinal) == recovering_uid;
    const bool is_pending = ordinal == 2 && !pending_status.empty();
    auto object = *Json::parse(fmt::format(
        R"({{"metadata":{{"name":"nats-{0}","uid":"{2}","labels":{{"controller-revision-hash":"{1}"}},
                         "creationTimestamp":"2026-01-01T12:00:00Z",
                         "ownerReferences":{4}}},
             "status":{{"podIP":"{5}","conditions":[{{"type":"Ready","status":"{3}"}}],
                        "containerStatuses":[{{"name":"nats","containerID":"{2}","state":{{"running":{{}}}}}}]}}}})",
        ordinal,
        is_slow || is_pending ? revision : revision_of_pods,
        uids.at(ordinal),
        is_slow ? "False" : "True",
        owners,
        simulation.scripted_server ? "scripted.example" : ""));
    object.set("spec", pod_template(revision_of_pods)["spec"]);
    if (is_pending) object.set("status", *Json::parse(pending_status));
    return object;
  }

  Json::Array list_pods(const std::string& query) const {
    if (query.ends_with("temporary"))
      return {
          *Json::parse(
              R"({"metadata":{"name":"temp","ownerReferences":[{"kind":"StatefulSet","name":"nats"}]}})"),
          *Json::parse(
              R"({"metadata":{"name":"other","ownerReferences":[{"kind":"StatefulSet","name":"hub"}]}})")};
    if (query.ends_with("trial"))
      return {*Json::parse(R"({"metadata":{"name":"trial","labels":{"natsctl/trial":"nats-0"}}})")};
    return rejection.empty() ? Json::Array{pod(0), pod(1), pod(2)} : Json::Array{pod(0), pod(1)};
  }

  void make_unschedulable(const std::string& message) {
    pending_status = fmt::format(
        R"({{"conditions":[{{"type":"PodScheduled","status":"False","reason":"Unschedulable","message":"{}"}}]}})",
        message);
  }

  // Keeps nats-2 from starting, in one subcase per transient cause. Returns Kubernetes' reason.
  std::string block_last_pod() {
    std::string cause;
    const auto wait_with = [&](const char* reason) {
      pending_status = fmt::format(
          R"({{"containerStatuses":[{{"name":"nats","state":{{"waiting":{{"reason":"{}"}}}}}}]}})",
          cause = reason);
    };
    SUBCASE("scheduling") {
      make_unschedulable(cause = "0/3 nodes are available");
    }
    SUBCASE("image pull") {
      wait_with("ImagePullBackOff");
    }
    SUBCASE("missing Secret") {
      wait_with("CreateContainerConfigError");
    }
    SUBCASE("quota") {
      rejection = cause = "exceeded quota: memory";
    }
    return cause;
  }

  void leave_record(const std::string& failed_step) {
    const run::RunRecord record{.run = "run-1",
                                .user = base::user_at_host(),
                                .playbook = "restart",
                                .failed_step = failed_step};
    annotations.set("natsctl/run", Json::object({{"record", to_json(record)}}).dump());
  }

  // Replaces the status with one that the controller of an earlier release has written.
  void load_status(const std::string& commit, const std::string& name) {
    annotations = released::read_json(commit, "annotations/" + name + ".json");
  }

  // Gives a new controller time for several attempts.
  void settle() {
    for (int pass = 0; pass < 4; ++pass)
      step(10min);
  }

  bool reports(const std::string& text) const {
    return annotations["natsctl/reason"].text().find(text) != std::string::npos;
  }

  Json respond(const net::HttpRequest& request) {
    const auto path = request.path.substr(0, request.path.find('?'));
    const auto body = request.body.empty() ? Json() : *Json::parse(request.body);
    if (request.method == "DELETE") deleted.insert(path.substr(path.rfind('/') + 1));
    if (path.ends_with("/pods")) return Json::object({{"items", list_pods(request.path)}});
    if (path.ends_with("/pods/nats-2") && body.find("metadata"))  // the last Pod to be relabeled
      revision_of_pods = body["metadata"]["labels"]["controller-revision-hash"].text();
    if (path.ends_with("/pods/nats-2")) return pod(2);
    if (path == "/version") return Json::object({{"minor", "34"}});
    if (path.ends_with("/secrets/tls")) return secret();
    if (path.find("/controllerrevisions/") != std::string::npos) {
      const auto spec =
          Json::object({{"template", pod_template(path.substr(path.rfind('/') + 1))}});
      return Json::object({{"data", Json::object({{"spec", spec}})}});
    }
    if (path.ends_with("/statefulsets"))
      return Json::object({{"items", Json::Array(1, stateful_set())}});
    if (path.starts_with("/api/v1/nodes"))
      return Json::object({{"spec", Json::object({{"unschedulable", is_cordoned}})}});
    if (path.find("/leases") != std::string::npos) return body.is_null() ? lease : lease = body;
    if (path.ends_with("/events")) events.push_back(body["reason"].text());
    for (const auto& [key, value] : body["metadata"]["annotations"].fields())
      annotations.set(key, value);
    return stateful_set();
  }

  void step(base::nanoseconds after = 1s) {
    simulation.world.clock.wait(after, {});
    REQUIRE(reconciler.step());
  }

  void change_template(const std::string& version = "2.14.5") {
    revision = version;
    step();
    REQUIRE_FALSE(runs.empty());
  }

  void end_run(run::Reason reason, const std::vector<std::string>& risks = {}) {
    runs.back().output = {.run = reason == run::Reason::findings ? "" : "run-1",
                          .member = last_member,
                          .reason = reason,
                          .risks = risks};
    runs.back().has_ended = true;
    step();
  }

  bool evict(const std::string& uid) {
    return evictions.request(uid, is_cordoned, base::wall_now()) ||
           annotations["natsctl/safe-to-evict"].text() == uid;
  }

  std::string state() const { return annotations["natsctl/state"].text(); }

  std::string revision = "2.14.4";
  std::string revision_of_pods = revision;
  bool has_label = true;
  std::string owners = R"([{"kind":"StatefulSet","name":"nats"}])";  // of the Pods
  int generation = 1;
  std::string strategy = "OnDelete";
  std::string sidecar = "metrics";
  int secret_version = 1;                                  // later versions are newer than the Pods
  std::vector<cluster::Diagnosis> servers = {{"nats-0"}};  // the result of `natsctl status`
  std::deque<ScriptedRun> health_checks;
  bool is_cordoned = false;
  std::vector<std::string> uids = {"uid-0", "uid-1", "uid-2"};
  std::string recovering_uid;  // of an updated Pod that is running but not ready
  std::string pending_status;  // of nats-2, as JSON
  std::string rejection;       // why nats-2 cannot be created
  std::set<std::string> deleted;
  std::string last_member = "nats-2";  // of a run that ends; empty for a cluster-wide step
  Json lease = Json::object({{"metadata", Json::object({{"name", "natsctl"}})}});
  bool is_api_down = false;
  Json annotations = Json::object();
  std::vector<std::string> events;
  std::deque<ScriptedRun> runs;
  support::TempDir state_dir;
  simulation::Simulation simulation;
  platform::Kubectl kubectl{simulation::new_kubectl_context()};
  controller::Evictions evictions{10min};
  controller::Reconciler reconciler{
      kubectl,
      evictions,
      {{}, state_dir.path(), {}, [this](std::vector<std::string> arguments) {
         auto& list = arguments.front() == "status" ? health_checks : runs;
         list.push_back({std::move(arguments), {.servers = servers}, &list == &health_checks});
         return std::unique_ptr<controller::ChildRun>(std::make_unique<ScriptedChild>(list.back()));
       }}};
};

}  // namespace

TEST_SUITE("reconciler") {
  TEST_CASE("reconciler: a status of an earlier release keeps its effect") {
    for (const std::string commit : released::kCommits) {
      CAPTURE(commit);
      {
        ManagedSet set;
        set.load_status(commit, "current");
        set.settle();
        CHECK(set.state() == "Current");
        CHECK(set.runs.empty());
      }
      {
        ManagedSet set;
        set.load_status(commit, "refused");
        set.revision = "2.14.5";
        set.step();
        CHECK(set.state() == "Refused");
      }
      ManagedSet set;
      set.load_status(commit, "failed");
      set.leave_record("nats-2/wait");
      set.revision = "2.14.5";
      set.settle();
      CHECK(set.state() == "Failed");
      CHECK(set.reports("nats-2 has no routes"));
      CHECK(set.runs.empty());

      // Another accepted risk starts a run, but does not accept the failure for the operator.
      set.annotations.set("natsctl/accept", "config-edited");
      set.settle();
      CHECK(set.runs.at(0).has("--accept=config-edited"));
    }
  }

  TEST_CASE_FIXTURE(ManagedSet, "reconciler: a lockout of the first release holds later changes") {
    load_status("ae66992d", "lockout");
    leave_record("nats-2/wait");
    revision = "2.14.4-c";
    settle();
    CHECK(state() == "Failed");
    CHECK(runs.empty());
    SUBCASE("until it is reverted") {
      revision = "2.14.4";
      settle();
      annotations.set("natsctl/run", Json());
      end_run(run::Reason::succeeded);
      settle();
      revision = "2.14.4-d";
    }
    SUBCASE("until it is accepted") {
      annotations.set("natsctl/accept", "disruptive-config-change:authorization");
    }
    settle();
    CHECK(state() == "RollingOut");
  }

  TEST_CASE_FIXTURE(ManagedSet, "reconciler: the history of a newer controller is left alone") {
    const std::string history = R"({"format":99})";
    annotations.set("natsctl/history", history);
    revision = "2.14.5";
    settle();
    CHECK(runs.empty());
    CHECK(reports("Update the controller"));
    CHECK(annotations["natsctl/history"].text() == history);
  }

  TEST_CASE_FIXTURE(ManagedSet, "reconciler: a new config or certificate is reloaded once") {
    SUBCASE("config") {
      revision += "-b";
    }
    SUBCASE("certificate") {
      secret_version = 2;
    }
    step(3s);
    CHECK(runs.at(0).has("reload"));
    CHECK(state() == "RollingOut");
    CHECK(revision_of_pods == "2.14.4");
    end_run(run::Reason::succeeded);
    step(1h);
    CHECK(state() == "Current");
    CHECK(runs.size() == 1);
  }

  TEST_CASE_FIXTURE(ManagedSet, "reconciler: a config that needs a restart gets one") {
    change_template("2.14.4-b");
    CHECK_FALSE(runs.at(0).has("--accept=restart-required"));
    end_run(run::Reason::step_failed, {"restart-required"});
    CHECK(runs.at(1).has("--accept=restart-required"));
    CHECK(state() == "RollingOut");
  }

  TEST_CASE_FIXTURE(ManagedSet,
                    "reconciler: newer config files stop a running reload, and clear the failure "
                    "of older files") {
    secret_version = 2;
    step(3s);
    secret_version = 3;
    step(3s);
    CHECK(runs.at(0).is_reaped);
    end_run(run::Reason::step_failed);
    step(1h);
    CHECK(state() == "Failed");
    secret_version = 4;
    step(3s);
    CHECK(runs.size() == 3);
  }

  TEST_CASE_FIXTURE(ManagedSet,
                    "reconciler: a refused config that the reloader applies stays failed") {
    sidecar = "reloader";
    step();
    CHECK(reports("Disable the reloader"));
    change_template("2.14.4-b");
    end_run(run::Reason::findings, {"disruptive-config-change"});
    step(1h);
    CHECK(state() == "Failed");
    CHECK(runs.size() == 1);
  }

  TEST_CASE_FIXTURE(ManagedSet, "reconciler: a leftover acceptance of a lockout is pointed out") {
    CHECK_FALSE(reports("lock out"));
    annotations.set(platform::kAcceptAnnotation, "disruptive-config-change:authorization");
    step(1min);
    CHECK(state() == "Current");
    CHECK(reports("Remove disruptive-config-change:authorization"));
  }

  TEST_CASE_FIXTURE(ManagedSet,
                    "reconciler: a revert is not Current until the servers have recovered") {
    change_template();
    servers = {{"nats-0", cluster::Health::unhealthy, "nats-0 fails /healthz"}};
    revision = revision_of_pods;
    step();
    CHECK(state() == "Waiting");
    step(10s);
    CHECK(state() == "Unhealthy");
    CHECK(reports("nats-0 fails /healthz"));
    servers = {{"nats-0"}};
    step(1min);
    CHECK(state() == "Current");
  }

  TEST_CASE_FIXTURE(ManagedSet,
                    "reconciler: only a lasting fault of its own servers is Unhealthy") {
    std::string expected = "Waiting";
    SUBCASE("catching up") {
      servers = {{"nats-0", cluster::Health::catching_up}};
    }
    SUBCASE("a slow response") {
      servers = {{"nats-0", cluster::Health::not_responding}};
    }
    SUBCASE("no result") {
      servers.clear();
    }
    SUBCASE("a server of another cluster") {
      servers.push_back({"hub-0", cluster::Health::down});
      expected = "Current";
    }
    SUBCASE("an election") {
      servers = {{"nats-0", cluster::Health::unhealthy}};
      step(1min);
      servers = {{"nats-0"}};
      expected = "Current";
    }
    step(1min);
    step(10s);
    CHECK(state() == expected);
    CHECK_FALSE(std::ranges::contains(events, "Unhealthy"));
  }

  TEST_CASE_FIXTURE(ManagedSet,
                    "reconciler: a new generation is Current only after a health check") {
    step();
    CHECK(health_checks.size() == 1);
    generation = 2;
    step();
    CHECK(health_checks.size() == 2);
    CHECK(annotations["natsctl/observed-generation"].text() == "2");
    generation = 10;  // Kubernetes has not computed its revision yet
    step();
    CHECK(annotations["natsctl/observed-generation"].text() == "2");
  }

  TEST_CASE_FIXTURE(ManagedSet, "reconciler: leaving removes the status, or warns about OnDelete") {
    has_label = false;
    controller::Reconciler restarted(kubectl, evictions, {});
    REQUIRE((restarted.step() && restarted.step()));
    CHECK(state() == "Waiting");
    CHECK(std::ranges::count(events, "LabelRemoved") == 1);
    strategy = "RollingUpdate";
    step();
    for (const auto& [key, value] : annotations.fields())
      CHECK_MESSAGE(value.is_null(), key);
  }

  TEST_CASE_FIXTURE(ManagedSet,
                    "reconciler: a run never continues the journal of another version") {
    const auto run = state_dir / "controller/nats/runs/20260101-000000-nats";
    std::filesystem::create_directories(run);
    change_template();
    CHECK(runs.back().has("restart"));
    CHECK_FALSE(std::filesystem::exists(run));
  }

  TEST_CASE_FIXTURE(ManagedSet, "reconciler: one run rolls out a new template") {
    CHECK(runs.empty());
    change_template();
    CHECK(runs.back().has("--outdated"));
    step(5min);
    revision_of_pods = revision;
    end_run(run::Reason::succeeded);
    step(30min);
    CHECK(runs.size() == 1);
    CHECK(events == std::vector<std::string>{"Current", "RollingOut", "Current"});
  }

  TEST_CASE_FIXTURE(
      ManagedSet,
      "reconciler: a refusal is retried with backoff, and at once when its risk is accepted") {
    change_template();
    end_run(run::Reason::findings, {"no-rollback"});
    CHECK(state() == "Waiting");
    step(10s);
    REQUIRE(runs.size() == 2);
    CHECK_FALSE(runs.back().has("--accept=no-rollback"));
    end_run(run::Reason::findings, {"no-rollback"});
    CHECK(state() == "Refused");
    step(10s);
    CHECK(runs.size() == 2);
    annotations.set("natsctl/accept", "no-rollback");
    step();
    CHECK(runs.back().has("--accept=no-rollback"));
  }

  TEST_CASE_FIXTURE(ManagedSet,
                    "reconciler: a failed rollout is not retried until the template changes") {
    change_template();
    end_run(run::Reason::step_failed);
    step(1h);
    CHECK(state() == "Failed");
    CHECK(runs.size() == 1);
    change_template("2.14.6");
    CHECK(runs.size() == 2);
  }

  TEST_CASE_FIXTURE(ManagedSet, "reconciler: a rollout waits for a slow Pod, and then continues") {
    change_template();
    recovering_uid = "uid-2";
    const run::RunRecord record{
        .run = "run-1", .playbook = "restart", .failed_step = "nats-2/restart-node"};
    annotations.set("natsctl/run", Json::object({{"record", to_json(record)}}).dump());
    end_run(run::Reason::no_progress);
    step(2h);
    CHECK(state() == "Waiting");
    CHECK(runs.size() == 1);
    recovering_uid.clear();
    step();
    CHECK(runs.back().has("--accept=unfinished-run:run-1"));
  }

  TEST_CASE_FIXTURE(
      ManagedSet,
      "reconciler: a transient cause is reported, and the rollout continues once it is gone") {
    change_template();
    const auto cause = block_last_pod();
    step();
    step(5s);
    CHECK(reports(cause));

    leave_record({});
    end_run(run::Reason::no_progress);
    step(2h);
    CHECK(state() == "Waiting");
    CHECK(reports(cause));
    CHECK_FALSE(evict("uid-0"));
    step();
    CHECK(runs.size() == 1);

    pending_status = rejection = "";
    step();
    CHECK(runs.at(1).has("--outdated"));
    CHECK(std::ranges::count(events, "Failed") + std::ranges::count(events, "Refused") == 0);
  }

  TEST_CASE_FIXTURE(ManagedSet,
                    "a transient cause makes the start of a Pod inconclusive, not a failure") {
    const auto cause = block_last_pod();
    plan::Node node;
    node.name = node.executor.pod = "nats-2";
    node.executor.container = "nats";
    const auto started = platform::KubernetesExecutor(node).start({});
    REQUIRE_FALSE(started);
    CHECK(started.error().code == base::ErrorCode::inconclusive);
    CHECK_MESSAGE(started.error().what.find(cause) != std::string::npos, started.error().what);
    CHECK(deleted.contains("temp") == !rejection.empty());
  }

  TEST_CASE_FIXTURE(ManagedSet, "reconciler: a run that ends during an API outage is retried") {
    change_template();
    is_api_down = true;
    runs.back().output.reason = run::Reason::connection_lost;
    runs.back().has_ended = true;
    CHECK_FALSE(reconciler.step());
    is_api_down = false;
    step(1h);
    CHECK(state() == "Waiting");
    step(10s);
    CHECK(runs.size() == 2);
  }

  TEST_CASE_FIXTURE(ManagedSet,
                    "reconciler: a step that failed before its server was touched is retried") {
    change_template();
    leave_record({});
    end_run(run::Reason::step_failed);
    CHECK(state() == "Waiting");
    step(10s);
    CHECK(runs.size() == 2);
    end_run(run::Reason::step_failed, {"canary-regression"});
    CHECK(state() == "Failed");
  }

  TEST_CASE_FIXTURE(
      ManagedSet, "reconciler: natsctl's Pods are deleted only if a member needs their resources") {
    std::set<std::string> expected = {"temp", "trial"};
    SUBCASE("quota") {
      rejection = "exceeded quota: memory";
    }
    SUBCASE("capacity") {
      make_unschedulable("1 Insufficient memory");
    }
    SUBCASE("cordon") {
      make_unschedulable("1 node(s) were unschedulable");
      expected.clear();
    }
    SUBCASE("policy") {
      rejection = "violates PodSecurity";
      expected.clear();
    }
    step();
    CHECK(deleted.empty());
    step(5s);
    CHECK(deleted == expected);
  }

  TEST_CASE_FIXTURE(
      ManagedSet,
      "reconciler: an eviction is prepared after a failed rollout, which is not continued") {
    annotations.set("natsctl/accept", "eviction-changes-version");
    change_template();
    leave_record("nats-2/wait");
    end_run(run::Reason::step_failed);
    evict("uid-1");
    SUBCASE("at once for an updated Pod") {
      revision_of_pods = revision;
      step();
    }
    SUBCASE("after half of the timeout for an outdated Pod") {
      step(4min);
      CHECK(runs.size() == 1);
      step(1min);
    }
    CHECK(runs.at(1).has("nats-1"));
    CHECK(runs.at(1).has("--accept=eviction-changes-version,unfinished-run:run-1"));
    runs.back().output = {.member = "nats-1", .is_ready_for_eviction = true};
    step();
    CHECK(evict("uid-1"));

    uids[1] = "next";
    annotations.set("natsctl/run", Json());
    end_run(run::Reason::succeeded);
    step(1h);
    CHECK(state() == (revision_of_pods == revision ? "Current" : "Failed"));
    CHECK(runs.size() == 2);
  }

  TEST_CASE_FIXTURE(
      ManagedSet,
      "reconciler: a failed trial after a takeover sets the state to Refused, and is retried") {
    change_template();
    leave_record({});
    last_member.clear();
    end_run(run::Reason::step_failed);
    step(10s);
    end_run(run::Reason::step_failed);
    CHECK(state() == "Refused");
    step(20s);
    CHECK(runs.size() == 3);
  }

  TEST_CASE_FIXTURE(ManagedSet, "reconciler: a crashed run is retried") {
    change_template();
    end_run(run::Reason::internal_error);
    step(10s);
    CHECK(runs.size() == 2);
    CHECK_FALSE(std::ranges::contains(events, "Failed"));
  }

  TEST_CASE_FIXTURE(
      ManagedSet,
      "reconciler: a newer template or a removed label ends the run, and an API outage does not") {
    change_template();
    is_api_down = true;
    CHECK_FALSE(reconciler.step());
    CHECK_FALSE(runs.at(0).is_reaped);
    is_api_down = false;
    change_template("2.14.6");
    CHECK(runs.at(0).is_reaped);
    has_label = false;
    step();
    CHECK(runs.at(1).is_reaped);
    CHECK(events.back() == "LabelRemoved");
  }

  TEST_CASE_FIXTURE(ManagedSet,
                    "reconciler: an eviction is admitted only when its Pod is prepared") {
    CHECK_FALSE(evict("uid-1"));
    step();
    CHECK(runs.at(0).has("nats-1"));
    step();
    CHECK_FALSE(evict("uid-1"));
    runs.back().output.is_ready_for_eviction = true;
    step();
    CHECK_FALSE(evict("uid-2"));
    CHECK(evict("uid-1"));
  }

  TEST_CASE_FIXTURE(ManagedSet, "reconciler: an abandoned eviction stops its run") {
    is_cordoned = true;
    evict("uid-1");
    step();
    step(5min);
    CHECK_FALSE(runs.at(0).is_reaped);
    SUBCASE("the eviction is no longer requested") {
      step(5min);
    }
    SUBCASE("the node is uncordoned") {
      is_cordoned = false;
      step();
    }
    CHECK(runs.at(0).is_reaped);
    CHECK(state() == "Current");
  }

  TEST_CASE_FIXTURE(ManagedSet,
                    "reconciler: a drain has priority over a request without a cordon") {
    evict("uid-0");
    step();
    is_cordoned = true;
    evict("uid-2");
    step();
    CHECK(runs.at(0).is_reaped);
    CHECK(runs.at(1).has("nats-2"));
  }

  TEST_CASE_FIXTURE(
      ManagedSet,
      "reconciler: the next eviction begins once the last member is verified, without a cleanup") {
    evict("uid-0");
    step();
    evict("uid-1");
    runs.back().output = {.member = "nats-0", .is_ready_for_eviction = true};
    step();
    uids[0] = "next";
    runs.back().output.is_ready_for_eviction = false;
    step();
    CHECK(annotations["natsctl/reason"].text().starts_with("nats-0 was evicted"));
    CHECK(runs.size() == 1);
    annotations.set(
        "natsctl/run",
        Json::object({{"record",
                       to_json(run::RunRecord{
                           .run = "R", .user = base::user_at_host(), .playbook = "eviction"})}})
            .dump());
    runs.back().output.awaits_next_eviction = true;
    step();
    CHECK((runs.at(1).has("nats-1") && runs.at(1).has("--accept=unfinished-run:R")));
    CHECK(reconciler.unprepared().empty());
  }

  TEST_CASE_FIXTURE(
      ManagedSet,
      "reconciler: an unprepared disruption is reported once, even after a leader change") {
    uids[1] = "next";
    controller::Reconciler next(kubectl, evictions, {.start_run = [](const auto&) {
                                  return base::Error(base::ErrorCode::io, "no process");
                                }});
    REQUIRE((next.step() && next.step()));
    CHECK(events.back() == "UnpreparedDisruption");
    CHECK(next.unprepared().at("nats") == 1);
  }

  TEST_CASE_FIXTURE(ManagedSet, "reconciler: an orphaned Pod is not a disruption") {
    owners = "[]";
    step();
    CHECK(reconciler.unprepared().empty());
    owners = R"([{"kind":"ReplicaSet","name":"nats"}])";
    step();
    CHECK(reconciler.unprepared().at("nats") == 3);
  }

  TEST_CASE_FIXTURE(ManagedSet,
                    "reconciler: the leader prepares an eviction that a standby has received") {
    controller::Evictions received(10min);
    controller::Reconciler standby(kubectl, received, {});
    received.request("uid-2", false, base::wall_now());
    REQUIRE(standby.step(controller::Reconciler::Role::standby));
    CHECK_FALSE(standby.has_run());
    step(9min);
    CHECK(runs.at(0).has("nats-2"));
    CHECK_FALSE(evict("uid-2"));
    step(1min);
    CHECK(evict("uid-2"));
    CHECK(std::ranges::count(events, "EvictionTimedOut") == 1);
  }

  TEST_CASE_FIXTURE(
      ManagedSet,
      "leader election: a standby takes over when the leader resigns or stops renewing") {
    controller::LeaderElection first(kubectl, "natsctl", "first");
    controller::LeaderElection second(kubectl, "natsctl", "second");
    for (int i = 0; i < 20; ++i, step(3s))
      CHECK((*first.update() && !*second.update()));
    SUBCASE("resigns") {
      first.resign();
    }
    SUBCASE("stops renewing") {
      step(controller::LeaderElection::kDuration);
    }
    CHECK(*second.update());
  }

  TEST_CASE_FIXTURE(ManagedSet,
                    "reconciler: an unaccepted risk delays an eviction for half of the timeout") {
    const auto start = simulation.world.clock.now();
    while (!std::ranges::contains(events, "RisksTaken")) {
      REQUIRE_FALSE(evict("uid-1"));
      reconciler.has_run() ? end_run(run::Reason::findings, {"stream-offline"}) : step(5s);
    }
    CHECK(simulation.world.clock.now() - start >= 5min);
    CHECK(simulation.world.clock.now() - start < 6min);
  }

  TEST_CASE_FIXTURE(ManagedSet, "reconciler: no timeout lets an eviction change a Pod's version") {
    change_template();
    auto reason = run::Reason::findings;
    SUBCASE("a refused rollout") {}
    SUBCASE("a failed rollout") {
      leave_record("nats-2/restart-node");
      reason = run::Reason::step_failed;
    }
    const auto is_admitted = [&] {
      const auto workloads = *reconciler.step();
      const auto review = *Json::parse(
          R"({"request":{"subResource":"eviction","name":"nats-1","namespace":"default"}})");
      const controller::Admission admission{
          .workloads = workloads,
          .evictions = evictions,
          .now = base::wall_now(),
          .count_streams = {},
          .is_on_draining_node = [](const auto&) { return false; },
          .find_replicas = [](const auto&) { return std::vector<platform::Pod>(); }};
      return controller::answer_review(review, admission)["response"]["allowed"].boolean();
    };
    const auto start = simulation.world.clock.now();
    while (simulation.world.clock.now() - start < 15min) {
      REQUIRE_FALSE(is_admitted());
      reconciler.has_run() ? end_run(reason, {"no-rollback"}) : step(5s);
    }
    CHECK(reports("`kubectl delete pod` would start them with the new image"));
    CHECK(std::ranges::count(events, "EvictionBlocked") == 1);
    CHECK_FALSE(std::ranges::contains(events, "RisksTaken"));
    CHECK(std::ranges::none_of(runs, [](const auto& one) { return one.has("--by-eviction"); }));

    revision = "2.14.4-b";  // only the config differs
    CHECK(is_admitted());
    revision = "2.14.5";
    CHECK_FALSE(is_admitted());
    annotations.set("natsctl/accept", "eviction-changes-version");
    CHECK(is_admitted());
  }

  TEST_CASE_FIXTURE(ManagedSet, "reconciler: no timeout takes the risk of erasing a stream") {
    simulation.scripted_server = [](const net::HttpRequest&) {
      return net::HttpResponse{
          .status = 200, .body = R"({"memory":90,"accounts":1,"account_details":[{"name":"APP",
            "stream_detail":[{"name":"CACHE","config":{"storage":"memory","num_replicas":1},
                              "state":{"messages":3}}]}]})"};
    };
    const auto start = simulation.world.clock.now();
    while (simulation.world.clock.now() - start < 15min) {
      evict("uid-1");
      reconciler.has_run() ? end_run(run::Reason::findings, {"memory-only-data:APP/CACHE"})
                           : step(5s);
    }
    CHECK(std::ranges::count(events, "EvictionBlocked") == 1);
    CHECK_FALSE(std::ranges::contains(events, "RisksTaken"));
    CHECK_FALSE(std::ranges::contains(events, "EvictionTimedOut"));
    REQUIRE(runs.size() > 1);
    CHECK_FALSE(runs.back().has("--accept=memory-only-data:APP/CACHE"));

    annotations.set("natsctl/accept", "memory-only-data:APP/CACHE");
    if (reconciler.has_run()) end_run(run::Reason::findings);
    step();
    CHECK(runs.back().has("--accept=memory-only-data:APP/CACHE"));
  }
}
