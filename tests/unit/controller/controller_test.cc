// SPDX-License-Identifier: Apache-2.0
#include "controller/admission.h"
#include "controller/decision.h"
#include "controller/run_output.h"
#include "net/nats_connection.h"
#include "playbook/maintenance.h"
#include "run/event.h"
#include "tests/support/certificates.h"
#include "tests/support/ports.h"
#include "tests/support/scripted_server.h"
#include "tests/support/server_process.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

using namespace std::chrono_literals;

namespace {

using base::Json;
using State = platform::ControllerState;
using Entries = std::vector<std::string>;

// Three ready Pods with the present template.
struct Namespace {
  Namespace() {
    set_annotations("{}");
    for (auto& pod : workload().pods)
      pod = {.name = pod.name,
             .uid = "uid of " + pod.name,
             .revision = "new",
             .running = true,
             .ready = true};
  }

  controller::Workload& workload() { return workloads.front(); }

  void set_annotations(const std::string& annotations) {
    const auto object = Json::parse(fmt::format(
        R"({{"metadata":{{"name":"nats","namespace":"shop","annotations":{}}},"status":{{"updateRevision":"new"}},
             "spec":{{"replicas":3,"updateStrategy":{{"type":"OnDelete"}},
                      "template":{{"spec":{{"containers":[{{"name":"nats","image":"nats:2.14.5-alpine"}}]}}}}}}}})",
        annotations));
    const auto pods = workload().pods;
    workload() = controller::read_workload(*object, {}, "natsctl@controller", base::wall_now());
    if (!pods.empty()) workload().pods = pods;
  }

  void set_lease(const std::string& user, base::nanoseconds left) {
    const auto lease =
        Json::object({{"user", user}, {"expires", base::format_time(base::wall_now() + left)}});
    set_annotations(
        Json::object({{"natsctl/run", Json::object({{"lease", lease}}).dump()}}).dump());
  }

  void set_state(State state) {
    workload().status = {state, "Why.", workload().desired(), workload().revision()};
    if (state == State::failed) workload().history.stop = {state, "Why.", workload().desired()};
  }

  controller::Decision decide(const std::string& evicted = {}) {
    return controller::decide(workload(), {evicted}, health);
  }

  Json review(const std::string& fields) {
    const auto request =
        Json::parse(R"({"request":{"uid":"7","namespace":"shop",)" + fields + "}}");
    const auto count_streams = [&](const platform::Pod& pod) -> base::Result<std::int64_t> {
      if (!streams.contains(pod.name)) return base::Error(base::ErrorCode::io, "no response");
      return streams.at(pod.name);
    };
    auto response = controller::answer_review(*request,
                                              {workloads,
                                               evictions,
                                               now,
                                               count_streams,
                                               [&](const auto&) { return is_cordoned; },
                                               [&](const auto&) { return replicas; }})["response"];
    CHECK(response["uid"].text() == "7");
    return response;
  }

  bool admits(const std::string& pod, const std::string& more = {}) {
    const auto response =
        review(fmt::format(R"("subResource":"eviction","name":"{}"{})", pod, more));
    CHECK(response["status"]["code"].integer(429) == 429);
    return response["allowed"].boolean();
  }

  Json scale_to(int count) {
    return review(fmt::format(
        R"("name":"nats","object":{{"spec":{{"replicas":{}}}}},"oldObject":{{"spec":{{"replicas":3}}}})",
        count));
  }

  std::vector<controller::Workload> workloads{1};
  controller::Health health{State::current};
  controller::Evictions evictions{10min};
  base::WallTime now = base::wall_now();
  bool is_cordoned = false;
  std::vector<platform::Pod> replicas;  // of the controller
  std::map<std::string, std::int64_t> streams = {{"nats-0", 2}, {"nats-1", 2}, {"nats-2", 0}};
};

}  // namespace

TEST_SUITE("controller: decisions") {
  TEST_CASE_FIXTURE(Namespace, "only an outdated Pod or an unfinished run needs a rollout") {
    CHECK(decide().state == State::current);
    CHECK_FALSE(decide().job);
    SUBCASE("outdated") {
      workload().pods[1].revision = "old";
    }
    SUBCASE("unfinished") {
      workload().record.emplace();
    }
    REQUIRE(decide("nats-0").job);
    CHECK(decide("nats-0").job->evicted.empty());
  }

  TEST_CASE_FIXTURE(Namespace, "a fault of the servers does not keep a change from being tried") {
    health = {State::unhealthy, "Check its log."};
    CHECK(decide().state == State::unhealthy);
    workload().pods[1].revision = "old";
    CHECK(decide().state == State::rolling_out);
    const auto retry = controller::decide(workload(), {}, health, "It timed out.");
    CHECK(retry.state == State::unhealthy);
    CHECK(retry.job);
  }

  TEST_CASE_FIXTURE(Namespace,
                    "an unready Pod delays the rollout, unless an earlier template broke it") {
    workload().pods[0].revision = "old";
    workload().pods[1] = {.name = "nats-1",
                          .uid = "1",
                          .revision = "new",
                          .message = "no image",
                          .reason = "ErrImagePull"};
    CHECK(decide().state == State::waiting);
    workload().pods[1].exited = true;
    health = {State::unhealthy};
    CHECK(decide().state == State::failed);
    CHECK_FALSE(decide().job);
    health = {State::current};
    workload().pods[1].exited = false;
    workload().pods[1].reason = "Unschedulable";
    CHECK(decide().state == State::waiting);
    workload().pods[1].revision = "bad";
    CHECK(decide().job);
    workload().pods[1].terminating = true;
    CHECK_FALSE(decide().job);
  }

  TEST_CASE_FIXTURE(Namespace, "a Pod that is being deleted is no reason to refuse the template") {
    workload().pods[0].revision = "old";
    auto& pod = workload().pods[1];
    pod.terminating = pod.exited = true;
    pod.message = "exit code 1";
    CHECK(decide().state == State::waiting);
    CHECK(decide().reason == "nats-1 is not ready.");
  }

  TEST_CASE_FIXTURE(Namespace, "finishing a run is not reported as a rollout") {
    workload().record.emplace();
    CHECK(decide().state == State::waiting);
    workload().pods[0].revision = "old";
    CHECK(decide().state == State::rolling_out);
  }

  TEST_CASE_FIXTURE(Namespace, "a failed rollout waits for another template or acceptance") {
    workload().pods[0].revision = "old";
    workload().record = {.run = "R", .playbook = "restart", .failed_step = "nats-1/wait"};
    set_state(State::failed);
    CHECK(decide().state == State::failed);
    CHECK_FALSE(decide().job);
    workload().history.stop->desired += ",revoked";
    REQUIRE(decide().job);
    CHECK(decide().job->accept.empty());
    workload().set.revision = "newer";
    CHECK(decide().job->accept == Entries{"unfinished-run:R"});
  }

  TEST_CASE_FIXTURE(Namespace, "an unfinished eviction run is cleaned up automatically") {
    set_state(State::waiting);
    workload().record = {
        .run = "R", .playbook = playbook::kEviction, .failed_step = "nats-1/restart-node"};
    REQUIRE(decide().job);
    CHECK(decide().job->accept == Entries{"unfinished-run:R"});
  }

  TEST_CASE_FIXTURE(Namespace, "an acceptance for one release applies to no other") {
    set_annotations(
        R"({"natsctl/accept":"config-edited, stream-offline:LOGS","natsctl/accept-for-2.14.5":"no-rollback",
                        "natsctl/accept-for-2.12.15":"series-skipped"})");
    REQUIRE(decide("nats-0").job);
    CHECK(decide("nats-0").job->accept ==
          Entries{"config-edited", "stream-offline:LOGS", "no-rollback"});
    set_annotations(R"({"natsctl/accept":"no-rolback"})");
    CHECK(decide("nats-0").state == State::refused);
    CHECK_FALSE(decide("nats-0").job);
  }

  TEST_CASE_FIXTURE(Namespace,
                    "the controller does not interfere with a manual run or a rolling update") {
    workload().pods[0].revision = "old";
    set_lease("natsctl@controller", 1min);
    CHECK(decide().job);
    set_lease("alice@laptop", -1min);
    CHECK(decide().job);
    SUBCASE("a person") {
      set_lease("alice@laptop", 1min);
    }
    SUBCASE("Kubernetes") {
      workload().set.strategy = "RollingUpdate";
    }
    CHECK_FALSE(decide().job);
    CHECK(admits("nats-1"));
  }
}

TEST_SUITE("controller: admission") {
  TEST_CASE_FIXTURE(Namespace,
                    "rollingUpdate is removed only from a joining OnDelete StatefulSet") {
    const auto is_patched = [&](bool has_label, const std::string& strategy) {
      const auto response = review(fmt::format(
          R"("name":"new","object":{{"metadata":{{"labels":{{"natsctl/controller":"{}"}}}},"spec":{{"updateStrategy":{{{}}}}}}})",
          has_label,
          strategy));
      CHECK(response["allowed"].boolean());
      return response.find("patch") != nullptr;
    };
    CHECK(is_patched(true, R"("type":"OnDelete","rollingUpdate":{"partition":0})"));
    CHECK_FALSE(is_patched(false, R"("type":"OnDelete","rollingUpdate":{"partition":0})"));
    CHECK_FALSE(is_patched(true, R"("type":"RollingUpdate","rollingUpdate":{"partition":0})"));
    CHECK_FALSE(is_patched(true, R"("type":"OnDelete")"));
  }

  TEST_CASE_FIXTURE(Namespace, "an eviction waits until its Pod is prepared") {
    CHECK_FALSE(admits("nats-0"));
    CHECK_FALSE(admits("nats-1"));
    workload().status.prepared = "uid of nats-1";
    CHECK_FALSE(admits("nats-0"));
    CHECK(admits("nats-1"));
    workload().pods[1].uid = "its successor";
    CHECK_FALSE(admits("nats-1"));
  }

  TEST_CASE_FIXTURE(
      Namespace,
      "dry runs and evictions of other Pods or unready members are admitted immediately") {
    CHECK(admits("nats-0", R"(,"dryRun":true)"));
    CHECK(admits("nats-0", R"(,"object":{"deleteOptions":{"dryRun":["All"]}})"));
    for (const auto* pod : {"natsctl-nats-temp", "nats-box", "nats-3", "web-0", ""})
      CHECK(admits(pod));
    workload().pods[0].ready = false;
    CHECK(admits("nats-0"));
    CHECK_FALSE(evictions.pending("uid of nats-0", now));
  }

  TEST_CASE_FIXTURE(Namespace, "the eviction timeout does not depend on the retry interval") {
    for (const auto interval : {5s, 60s, 300s}) {
      const auto start = now += 24h;
      while (!admits("nats-0"))
        now += interval;
      CHECK(now - start == 10min);
    }
  }

  TEST_CASE_FIXTURE(
      Namespace,
      "an eviction retried less often than the time limit is admitted at the third request") {
    CHECK_FALSE(admits("nats-0"));
    CHECK_FALSE(evictions.pending("uid of nats-0", now += 30min));
    CHECK_FALSE(admits("nats-0"));
    CHECK(evictions.pending("uid of nats-0", now += 30min));
    CHECK(admits("nats-0"));
  }

  TEST_CASE_FIXTURE(Namespace, "forged requests do not shorten the time of a drain") {
    while (!admits("nats-0"))
      now += 1min;
    is_cordoned = true;
    const auto start = now;
    while (!admits("nats-0"))
      now += 5s;
    CHECK(now - start == 10min);
  }

  TEST_CASE_FIXTURE(Namespace,
                    "the last replica of the controller stays while a member is on its node") {
    replicas = {{.name = "natsctl-a", .uid = "a", .ready = true},
                {.name = "natsctl-b", .uid = "b", .ready = true}};
    CHECK(admits("natsctl-a"));
    CHECK_FALSE(admits("natsctl-b"));
    SUBCASE("until another node has one") {
      replicas[0].node_name = "other";
    }
    SUBCASE("until the members have left") {
      for (auto& pod : workload().pods)
        pod.node_name = "other";
    }
    SUBCASE("until the time limit") {
      now += 5min;
      CHECK_FALSE(admits("natsctl-b"));
      now += 5min;
    }
    CHECK(admits("natsctl-b"));
  }

  TEST_CASE_FIXTURE(Namespace,
                    "an eviction that would erase messages is not allowed by a timeout") {
    const support::TempDir store;
    const support::ServerProcess server(
        {.release = support::Release::real("2.10"),
         .config = fmt::format("jetstream {{ store_dir: '{}' }}", store.path().string()),
         .monitored = true});
    const auto mount_store = [&](const std::string& volume) {
      workload().pods[0].address = "127.0.0.1";
      workload().pods[0].object = *Json::parse(fmt::format(
          R"({{"spec":{{"volumes":[{{"name":"store","{}":{{}}}}],"containers":[{{"name":"nats",
              "volumeMounts":[{{"name":"store","mountPath":"{}"}}],
              "ports":[{{"name":"monitor","containerPort":{}}}]}}]}}}})",
          volume,
          store.path().string(),
          server.monitor_port()));
    };
    net::ConnectSettings settings;
    settings.servers = {fmt::format("nats://127.0.0.1:{}", server.port())};
    const auto client = net::NatsConnection::open(settings);
    REQUIRE(client);
    const auto request = [&](const std::string& subject, const std::string& data) {
      const auto response = (*client)->request(subject, data, 10s);
      REQUIRE((response && !response->data.contains("\"error\"")));
    };
    request("$JS.API.STREAM.CREATE.CACHE", R"({"name":"CACHE","storage":"memory"})");
    request("$JS.API.STREAM.CREATE.LOGS", R"({"name":"LOGS"})");
    request("LOGS", "line");

    mount_store("persistentVolumeClaim");
    for (const auto end = now + 10min; now < end; now += 1min)
      CHECK_FALSE(admits("nats-0"));
    CHECK(admits("nats-0"));

    std::string risk;
    SUBCASE("in memory") {
      request("CACHE", "value");
      risk = "memory-only-data:$G/CACHE";
    }
    SUBCASE("outside a volume") {
      mount_store("emptyDir");
      risk = "store-not-persistent:$G/LOGS";
    }
    const auto response = review(R"("subResource":"eviction","name":"nats-0")");
    CHECK_FALSE(response["allowed"].boolean());
    CHECK(response["status"]["message"].text().contains("add " + risk + " to the annotation"));
    set_annotations(R"({"natsctl/accept":"memory-only-data:OTHER"})");
    CHECK_FALSE(admits("nats-0"));
    set_annotations(Json::object({{"natsctl/accept", risk}}).dump());
    CHECK(admits("nats-0"));
  }

  TEST_CASE("streams are counted on the Pod's monitoring port, with or without TLS") {
    const support::Authority authority;
    const int port = support::free_port();
    auto config = fmt::format("http: 127.0.0.1:{}", port);
    SUBCASE("HTTP") {}
    SUBCASE("HTTPS") {
      config = fmt::format(
          "https: 127.0.0.1:{}\n{}", port, authority.tls_block(authority.issue("nats", "nats")));
    }
    const support::ServerProcess server(
        {.release = support::Release::real("2.10"), .config = config});
    const auto object = Json::parse(fmt::format(
        R"({{"spec":{{"containers":[{{"name":"nats","ports":[{{"name":"monitor","containerPort":{}}},
            {{"name":"client","containerPort":1}}]}}]}}}})",
        port));
    const auto count = controller::fetch_stream_count(
        {.name = "nats-0", .address = "127.0.0.1", .running = true, .object = *object});
    REQUIRE(count);
    CHECK(*count == 0);
  }

  TEST_CASE("an error response from the monitoring port does not count as zero streams") {
    support::ScriptedServer server;
    server.respond({503}, R"({"error":"unavailable"})");
    const auto object = Json::parse(fmt::format(
        R"({{"spec":{{"containers":[{{"name":"nats","ports":[{{"name":"monitor","containerPort":{}}}]}}]}}}})",
        server.url().substr(server.url().rfind(':') + 1)));
    CHECK_FALSE(controller::fetch_stream_count(
        {.name = "nats-0", .address = "127.0.0.1", .running = true, .object = *object}));
    CHECK(server.requests().size() == 1);
  }

  TEST_CASE_FIXTURE(Namespace, "a scale-down counts Pods from spec.ordinals.start") {
    auto object = workload().set.object;
    auto spec = object["spec"];
    spec.set("ordinals", Json::object({{"start", 5}}));
    object.set("spec", spec);
    workload() = controller::read_workload(object, {}, "natsctl@controller", now);
    streams = {{"nats-5", 2}, {"nats-6", 2}, {"nats-7", 0}};
    CHECK(scale_to(2)["allowed"].boolean());
    CHECK_FALSE(scale_to(1)["allowed"].boolean());
  }

  TEST_CASE_FIXTURE(Namespace, "a scale-down is refused while it would remove streams") {
    for (const int count : {0, 2, 3, 5})
      CHECK(scale_to(count)["allowed"].boolean());
    CHECK_FALSE(scale_to(1)["allowed"].boolean());
    CHECK(scale_to(1)["status"]["message"].text().ends_with(
        "natsctl replace nats-1,nats-2 --statefulset nats --namespace shop"));
    streams.erase("nats-1");
    CHECK_FALSE(scale_to(1)["allowed"].boolean());
    workload().pods[1].ready = false;
    CHECK(scale_to(1)["allowed"].boolean());
    CHECK(scale_to(1)["warnings"].items().size() == 1);
  }
}

TEST_SUITE("controller: the output of a run") {
  TEST_CASE("an eviction is admitted only while the run waits for it") {
    controller::RunOutput output;
    const auto add = [&](std::string text, run::EventData data) {
      output.add(to_json(run::Event{.run = "R",
                                    .step = "nats-0/await-eviction",
                                    .node = "nats-0",
                                    .text = std::move(text),
                                    .data = std::move(data)})
                     .dump());
      return output.is_ready_for_eviction;
    };
    CHECK_FALSE(add("", run::StepStarted{}));
    CHECK_FALSE(add("nats-1 is not healthy", run::StepWaiting{}));
    CHECK(add("", run::EvictionSafetyChanged{true}));
    CHECK_FALSE(add("", run::EvictionSafetyChanged{false}));
    CHECK_FALSE(add("waiting for the eviction", run::StepWaiting{}));
    CHECK(add("", run::EvictionSafetyChanged{true}));
    CHECK(add("", run::ClusterSampled{}));
    CHECK_FALSE(add("", run::StepFinished{}));
    CHECK(output.reason == run::Reason::internal_error);
    add("done", run::RunFinished{{.reason = run::Reason::succeeded}});
    CHECK(output.reason == run::Reason::succeeded);
  }

  TEST_CASE("risks can be accepted only if there is no error") {
    const std::string risk =
        R"({"reason":"findings","findings":[{"id":"a","severity":"risk","what":"A.","accepted":true},{"id":"b","severity":"risk","what":"B."})";
    controller::RunOutput output;
    output.add(risk + "]}");
    CHECK(output.reason == run::Reason::findings);
    CHECK(output.risks == Entries{"b"});
    output.add(risk + R"(,{"id":"c","severity":"error","what":"C."}]})");
    CHECK(output.risks.empty());
    CHECK(output.text == "C. [c]");
  }

  TEST_CASE("a risk that several servers share is accepted for each of them") {
    controller::RunOutput output;
    output.add(
        R"({"reason":"findings","findings":[{"id":"a","severity":"risk","subject":"n0, n1","subjects":["n0","n1"]}]})");
    CHECK(output.risks == Entries{"a:n0", "a:n1"});
  }
}
