// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/pod.h"

#include "base/files.h"
#include "base/injected.h"
#include "base/text.h"
#include "platform/kubernetes/helm_values.h"
#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/owner.h"
#include "platform/kubernetes/permissions.h"
#include "platform/kubernetes/pod_audit.h"
#include "platform/kubernetes/pod_start_timeout.h"
#include "platform/kubernetes/rollout.h"
#include "platform/kubernetes/test_pod.h"
#include "platform/kubernetes/trial_pod.h"
#include "tests/project_paths.h"
#include "tests/support/fake_clock.h"
#include "tests/support/findings.h"
#include "tests/unit/platform/audit_findings.h"

#include <algorithm>

#include <doctest/doctest.h>

// Uses recorded responses of Kubernetes 1.20.2 for a StatefulSet of the official Helm chart, and
// for Pods that fail to start: data/kubernetes.
namespace {

using base::ErrorCode;
using base::Json;
using platform::audit_pod;
using support::Ids;
using support::problem_ids;

Json recorded(const std::string& name) {
  const auto text =
      base::read_file(support::in_project("tests/unit/platform/data/kubernetes/") + name + ".json");
  REQUIRE_MESSAGE(text, (text ? "" : text.error().what));
  return *Json::parse(*text);
}

Json changed(Json object, const std::vector<std::string>& path, const Json& value) {
  if (path.empty()) return value;
  const std::vector<std::string> rest(std::next(path.begin()), path.end());
  object.set(path.front(), changed(object[path.front()], rest, value));
  return object;
}

// Without Helm's annotations, so that it has no owner.
platform::StatefulSet set_of(const Json& reported = recorded("statefulset")) {
  auto annotations = reported["metadata"]["annotations"].fields();
  std::erase_if(annotations,
                [](const auto& one) { return one.first.starts_with("meta.helm.sh/"); });
  return platform::read_stateful_set(
      changed(reported, {"metadata", "annotations"}, Json(annotations)), "nats");
}

platform::StatefulSet set_with_metadata(const std::string& metadata) {
  auto meta = *Json::parse(metadata);
  meta.set("name", "nats");
  meta.set("namespace", "shop");
  return platform::read_stateful_set(changed(recorded("statefulset"), {"metadata"}, meta), "nats");
}

platform::Pod pod_of(const Json& reported = recorded("pod")) {
  return platform::read_pod(reported, "nats");
}

plan::Node node() {
  plan::Node node;
  node.name = "nats-0";
  node.client = {"nats-0.nats-headless.shop.svc.cluster.local", 4222};
  node.executor.pod = "nats-0";
  node.executor.container = "nats";
  return node;
}

// A context without any findings.
platform::PodAuditContext healthy_context() {
  platform::PodAuditContext around;
  around.pods = {pod_of()};
  around.pods.front().revision = set_of().revision;
  around.config.lame_duck_duration = std::chrono::seconds(30);
  around.config.has_jetstream = true;
  return around;
}

// Returns the Pod with one field of its container changed.
Json with_container(const Json& pod, const std::string& key, const Json& value) {
  auto container = platform::container_in(pod["spec"], "nats");
  container.set(key, value);
  return changed(pod, {"spec", "containers"}, Json(Json::Array{container}));
}

bool has(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

// Returns Helm's record of a release of the official chart, with these values below container.image.
Json official_release(const std::string& image_values) {
  const auto release = *Json::parse(R"({"chart":{
      "metadata":{"name":"nats","version":"1.3.9","home":"http://github.com/nats-io/k8s"},
      "values":{"container":{"image":{"repository":"nats","tag":"2.10.27-alpine"}},
                "reloader":{"image":{"repository":"natsio/reloader","tag":"0.23.0"}}}}})");
  return changed(release, {"config", "container", "image"}, *Json::parse(image_values));
}

}  // namespace

TEST_SUITE("platform: pods") {
  TEST_CASE("a Pod's server is identified by its container, not by a reusable name") {
    const auto pod = pod_of();
    CHECK(pod.running);
    CHECK(pod.name == "nats-0");
    CHECK(pod.node_name == "machine-1");
    CHECK_FALSE(pod.terminating);
    auto other = pod;
    other.container_id += "0";
    CHECK_FALSE(platform::process_of(other) == platform::process_of(pod));
    CHECK(platform::process_of(pod_of()) == platform::process_of(pod));
  }

  TEST_CASE("a Pod that does not run is reported with the message from Kubernetes") {
    const auto missing = platform::read_pod(recorded("pod-missing"), "missing");
    CHECK(has(missing.message, "Back-off pulling image \"localhost/nats:none\""));
    CHECK(platform::is_image_error(missing));
    CHECK_FALSE(missing.exited);
    const auto nowhere = platform::read_pod(recorded("pod-nowhere"), "nowhere");
    CHECK(nowhere.reason == "Unschedulable");
    CHECK(has(nowhere.message, "0/1 nodes are available"));
    const auto wrong = platform::read_pod(recorded("pod-wrong"), "wrong");
    CHECK(wrong.exited);
    for (const auto& pod : {missing, nowhere, wrong, pod_of()})
      CHECK_FALSE(platform::is_starting(pod));
    CHECK(platform::is_starting(pod_of(changed(recorded("pod"), {"status"}, nullptr))));
    CHECK(has(wrong.message, "unable to start container process"));
  }

  TEST_CASE("the start timeout counts from the last new state of the Pod") {
    support::FakeClock clock;
    const base::Injected<base::Clock> injected(clock);
    platform::PodStartTimeout timeout;
    for (const auto* reason : {"Pending", "Init", "Error", "CrashLoopBackOff"}) {
      const platform::Pod pod{.name = "nats-0", .message = reason, .reason = reason};
      CHECK_FALSE(timeout.has_expired(pod));
      clock.advance(std::chrono::minutes(4));
      CHECK_FALSE(timeout.has_expired(pod));
    }
    clock.advance(std::chrono::minutes(1));
    CHECK(timeout.has_expired({.name = "nats-0", .reason = "Error"}));
  }

  TEST_CASE("a Pod without a node or an image is pending, unlike one that has exited") {
    CHECK(platform::is_pending(platform::read_pod(recorded("pod-nowhere"), "nowhere")));
    CHECK(platform::is_pending(platform::read_pod(recorded("pod-missing"), "missing")));
    CHECK_FALSE(platform::is_pending(platform::read_pod(recorded("pod-wrong"), "wrong")));
  }

  TEST_CASE("natsctl's record on the StatefulSet round-trips") {
    platform::PodRecord record;
    record.releases = {{"2.9.10", "nats:2.9.10"}, {"2.10.27", "nats@sha256:5f0c"}};
    record.active = "2.10.27";
    const auto reported = changed(recorded("statefulset"),
                                  {"metadata", "annotations", platform::record_key("nats-7")},
                                  platform::to_json(record).dump());
    CHECK(*platform::read_record(set_of(reported), "nats-7") == record);
    CHECK(*platform::read_record(set_of(reported), "nats-8") == platform::PodRecord());
    CHECK(platform::release_of(record, "nats@sha256:5f0c") == "2.10.27");
    CHECK(platform::release_of(record, "nats:edge") == "");
    CHECK(platform::stateful_set_of("my-nats-12") == "my-nats");
    CHECK(platform::ordinal_of("my-nats-12") == 12);
  }

  TEST_CASE("a StatefulSet of the official chart has no findings") {
    CHECK(audit_pod(set_of(), pod_of(), node(), healthy_context()).empty());
  }

  TEST_CASE(
      "a finding about the StatefulSet has no subject, and those about its Pods can be merged") {
    auto around = healthy_context();
    around.pods.front().revision = "nats-of-before";
    around.config.lame_duck_duration = std::chrono::minutes(2);
    auto other = node();
    other.name = other.executor.pod = "nats-1";
    auto other_pod = pod_of();
    other_pod.name = "nats-1";
    auto found = audit_pod(set_of(), other_pod, other, around);
    REQUIRE(found.size() == 2);
    CHECK(found.front().id == "rollout-in-progress");
    CHECK(found.front().subject.empty());
    CHECK(found.back().subject == "nats-1");
    found.back().subject = node().name;
    CHECK(found == audit_pod(set_of(), pod_of(), node(), around));
  }

  TEST_CASE("a grace period that ends in the middle of the lame duck is a note") {
    auto around = healthy_context();
    around.config.lame_duck_duration = std::chrono::minutes(2);  // the default of nats-server
    const auto found = audit_pod(set_of(), pod_of(), node(), around);
    CHECK(reports(found, "abrupt-stop"));
    CHECK(problem_ids(found).empty());
    const auto patient =
        pod_of(changed(recorded("pod"), {"spec", "terminationGracePeriodSeconds"}, 135));
    CHECK(audit_pod(set_of(), patient, node(), around).empty());
  }

  TEST_CASE("a Pod without lame duck mode in its preStop hook is reported") {
    auto reported = with_container(recorded("pod"), "lifecycle", nullptr);
    const auto found = audit_pod(set_of(), pod_of(reported), node(), healthy_context());
    CHECK(reports(found, "abrupt-stop"));
    // The containers share a process namespace, and the plan does not identify the server's
    // process.
    CHECK(problem_ids(found) == Ids{"plan-mismatch"});
    auto named = node();
    named.pid_file = "/var/run/nats/nats.pid";
    CHECK(problem_ids(audit_pod(set_of(), pod_of(reported), named, healthy_context())).empty());
  }

  TEST_CASE("a preStop hook that reads a PID file that nothing writes is a risk") {
    auto around = healthy_context();
    const auto problems = [&](const Json& pod) {
      return problem_ids(audit_pod(set_of(), pod_of(pod), node(), around));
    };
    around.config.pid_file = "/run/nats/nats.pid";
    CHECK(problems(recorded("pod")).empty());
    for (const auto* other : {"", "/tmp/server.pid"}) {
      around.config.pid_file = other;
      CHECK(problems(recorded("pod")) == Ids{"prestop-fails"});
    }
    const std::vector<std::string> arguments = {"--pid", "/var/run/nats/nats.pid"};
    CHECK(problems(with_container(recorded("pod"), "args", arguments)).empty());
  }

  TEST_CASE("probes that would kill a JetStream server during catch-up are reported") {
    const auto get = Json::object({{"path", "/healthz"}, {"port", 8222}});
    const auto probe =
        Json::object({{"httpGet", get}, {"periodSeconds", 10}, {"failureThreshold", 3}});
    auto pods = recorded("statefulset")["spec"]["template"];
    for (const auto* kind : {"livenessProbe", "startupProbe"}) {
      const auto set = set_of(changed(
          recorded("statefulset"), {"spec", "template"}, with_container(pods, kind, probe)));
      auto around = healthy_context();
      CHECK(reports(audit_pod(set, pod_of(), node(), around), "pod-probes", kind));
      around.config.has_jetstream = false;
      CHECK(audit_pod(set, pod_of(), node(), around).empty());
    }
  }

  TEST_CASE("a rollout in progress and an operator are reported") {
    auto around = healthy_context();
    around.pods.front().revision = "nats-of-before";
    CHECK(problem_ids(audit_pod(set_of(), pod_of(), node(), around)) == Ids{"rollout-in-progress"});
    const auto owner =
        Json::object({{"kind", "NatsCluster"}, {"name", "nats"}, {"controller", true}});
    const auto owned = set_of(changed(
        recorded("statefulset"), {"metadata", "ownerReferences"}, Json(Json::Array{owner})));
    CHECK(problem_ids(audit_pod(owned, pod_of(), node(), healthy_context())) ==
          Ids{"managed-statefulset"});
  }

  TEST_CASE("an unstable or unreachable Pod address blocks an upgrade") {
    auto by_address = node();
    by_address.client.host = pod_of().address;
    CHECK(problem_ids(audit_pod(set_of(), pod_of(), by_address, healthy_context())) ==
          Ids{"unstable-address"});
    auto around = healthy_context();
    around.is_reachable = false;
    CHECK(problem_ids(audit_pod(set_of(), pod_of(), node(), around)) == Ids{"pod-unreachable"});
  }

  TEST_CASE("the needed permissions follow from the template") {
    const auto needs = [](const Json& set, const platform::Permission& permission) {
      auto member = node();
      member.config = "/etc/nats-config/nats.conf";
      return std::ranges::contains(platform::member_permissions(set_of(set), member), permission);
    };
    const auto plain = recorded("statefulset");
    const auto with = [&](const std::string& key, const Json& value) {
      return changed(
          plain, {"spec", "template"}, with_container(plain["spec"]["template"], key, value));
    };
    CHECK(needs(plain, {"get", "configmaps", "nats-config"}));
    CHECK_FALSE(needs(plain, {"create", "pods/exec", "nats-0"}));
    CHECK(needs(with("lifecycle", nullptr), {"create", "pods/exec", "nats-0"}));
    const auto* variables = R"([{"name":"A","valueFrom":{"secretKeyRef":{"name":"users"}}}])";
    CHECK(needs(with("env", *Json::parse(variables)), {"get", "secrets", "users"}));
  }

  TEST_CASE("Helm, Argo CD and Flux are named as the owner, in a note") {
    const auto names = [](const std::string& owner, const std::string& metadata) {
      const auto found =
          audit_pod(set_with_metadata(metadata), pod_of(), node(), healthy_context());
      return problem_ids(found).empty() && reports(found, "statefulset-owner", owner);
    };
    CHECK_FALSE(names("", "{}"));
    CHECK(names("Helm release bus", R"({"annotations":{"meta.helm.sh/release-name":"bus"}})"));
    CHECK(names("Flux HelmRelease bus", R"({"annotations":{"meta.helm.sh/release-name":"bus"},
                                            "labels":{"helm.toolkit.fluxcd.io/name":"bus"}})"));
    CHECK(names("Flux Kustomization apps",
                R"({"labels":{"kustomize.toolkit.fluxcd.io/name":"apps"}})"));
    CHECK(names(
        "Argo CD application bus.",
        R"({"annotations":{"argocd.argoproj.io/tracking-id":"bus:apps/StatefulSet:shop/nats"}})"));
    CHECK(names("Argo CD", R"({"managedFields":[{"manager":"argocd-controller"}]})"));
  }

  TEST_CASE("a command for Helm is printed only for a release of the official chart") {
    auto set = set_with_metadata(R"({"annotations":{"meta.helm.sh/release-name":"bus"},
                                     "labels":{"helm.sh/chart":"nats-1.3.9"}})");
    set.image = "hub:5000/nats:2.11.9-alpine";
    const auto advice = [&](const Json& release) {
      return platform::image_update_instructions(set, "hub:5000/nats:2.10.27-alpine", {}, release);
    };
    const auto official = official_release(R"({"registry":"hub:5000"})");
    CHECK(advice(official).ends_with(
        "helm upgrade bus nats/nats --version 1.3.9 -n shop --reuse-values --set "
        "container.image.tag=2.11.9-alpine"));
    const auto umbrella = changed({}, {"chart", "values", "queue"}, official["chart"]["values"]);
    CHECK(has(advice(umbrella), "Set queue.container.image.tag=2.11.9-alpine in"));
    CHECK(has(advice(nullptr), "Set the image " + set.image));
    const auto namesake = changed(official, {"chart", "metadata", "home"}, "https://bitnami.com");
    for (const auto& release : {umbrella, namesake, Json(), official_release(R"({"tag":"2.9"})")})
      CHECK_FALSE(has(advice(release), "nats/nats"));
  }

  TEST_CASE("the values for Helm select exactly the new image") {
    const auto values = [](const char* own, const char* former, const char* image) {
      return base::join(platform::values_for_image(official_release(own), former, image), ",");
    };
    CHECK(values(R"({"fullImageName":"nats:2.10.27"})", "nats:2.10.27", "nats:2.11.9") ==
          "container.image.fullImageName=nats:2.11.9");
    CHECK(values("{}", "nats:2.10.27-alpine", "hub/nats:2.11.9") ==
          "container.image.fullImageName=hub/nats:2.11.9");
    CHECK(values(R"({"digest":"sha256:a"})", "nats@sha256:a", "nats@sha256:b") ==
          "container.image.digest=sha256:b");
    CHECK(values(R"({"digest":"sha256:a"})", "nats@sha256:a", "nats:2.11.9@sha256:b") ==
          "container.image.tag=2.11.9@sha256:b,container.image.digest=");
  }

  TEST_CASE("a StatefulSet cannot add an option or a value to the command for Helm") {
    const auto has_command = [](const std::string& release, const std::string& image) {
      auto set =
          set_with_metadata(R"({"annotations":{"meta.helm.sh/release-name":")" + release + "\"}}");
      set.image = image;
      return has(platform::image_update_instructions(
                     set, "nats:2.10.27-alpine", {}, official_release("{}")),
                 "--set");
    };
    CHECK(has_command("bus", "nats:2.11.9"));
    CHECK_FALSE(has_command("--post-renderer=x", "nats:2.11.9"));
    CHECK_FALSE(has_command("bus", "nats:2.11.9,extraResources[0].kind=RoleBinding"));
  }

  TEST_CASE("a trial Pod requests the same kinds of resources as a member, in small amounts") {
    const auto resources_for = [](const char* of_member) {
      const auto pods = with_container(
          recorded("statefulset")["spec"]["template"], "resources", *Json::parse(of_member));
      const auto set = set_of(changed(recorded("statefulset"), {"spec", "template"}, pods));
      const auto trial = platform::trial_pod(set, {"nats-0", "nats", "nats:2.10.27", {"-v"}});
      return trial["spec"]["containers"].items().front()["resources"].dump();
    };
    CHECK(resources_for("{}") == "{}");
    CHECK(resources_for(R"({"requests":{"cpu":"4"},"limits":{"memory":"8Gi"}})") ==
          R"({"requests":{"cpu":"10m","memory":"32Mi"},"limits":{"memory":"256Mi"}})");
  }

  TEST_CASE("a trial Pod is as isolated as a member") {
    const auto isolation = *Json::parse(R"({"runtimeClassName":"gvisor","hostUsers":false,
        "securityContext":{"runAsUser":1000},"affinity":{"nodeAffinity":{}}})");
    const auto set =
        set_of(changed(recorded("statefulset"), {"spec", "template", "spec"}, isolation));
    const auto trial = platform::trial_pod(set, {"nats-0", "nats", "nats:2.10.27", {"-v"}});
    for (const auto& field : isolation.fields())
      CHECK(trial["spec"][field.first] == field.second);
  }

  TEST_CASE("only a strategy that natsctl replaces is accepted as the former strategy") {
    const auto is_accepted = [](const std::string& strategy) {
      const auto set = set_of(changed(recorded("statefulset"),
                                      {"metadata", "annotations", platform::kRolloutAnnotation},
                                      R"({"former_strategy":)" + strategy + "}"));
      return static_cast<bool>(platform::read_rollout(set));
    };
    CHECK(is_accepted(R"({"type":"RollingUpdate","rollingUpdate":{"partition":0}})"));
    CHECK_FALSE(is_accepted(R"({"type":"RollingUpdate","$patch":"delete"})"));
    CHECK(is_accepted(R"({"type":"Recreate"})"));
    CHECK_FALSE(is_accepted(R"({"type":"Other"})"));
    CHECK_FALSE(is_accepted("{"));
  }

  TEST_CASE("the fields that natsctl has patched are returned to their field managers") {
    const auto before = *Json::parse(R"([
        {"manager":"helm","time":"1","fieldsV1":{"f:image":{},"f:args":{}}},
        {"manager":"other","time":"1","fieldsV1":{"f:labels":{}}},
        {"manager":"kubectl-patch","time":"1","fieldsV1":{"f:updateStrategy":{}}}])");
    const auto now = *Json::parse(R"([
        {"manager":"helm","time":"1","fieldsV1":{"f:args":{}}},
        {"manager":"other","time":"2","fieldsV1":{"f:labels":{},"f:replicas":{}}},
        {"manager":"natsctl","time":"2","fieldsV1":{"f:image":{},"f:updateStrategy":{}}}])");
    CHECK(platform::with_former_owners(before, now).items() ==
          Json::Array{before.items()[0], now.items()[1], before.items()[2]});
    CHECK(platform::with_former_owners({}, Json::Array{now.items()[2]}).dump() == "[{}]");
  }

  TEST_CASE("an image still maps to its version after another image of that version is staged") {
    platform::PodRecord record;
    record.stage("2.10.27", "nats:2.10.27");
    record.stage("2.10.27", "nats:2.10.27-alpine");
    CHECK(record.releases.at("2.10.27") == "nats:2.10.27-alpine");
    CHECK(platform::release_of(record, "nats:2.10.27") == "2.10.27");
  }

  TEST_CASE("a trial has the server's config and variables, none of its storage, and no service") {
    const auto trial = platform::trial_pod(set_of(),
                                           {.target_pod = "nats-0",
                                            .container = "nats",
                                            .image = "nats:2.10.27",
                                            .args = {"-v"},
                                            .node_name = "machine-1"});
    const auto& container = trial["spec"]["containers"].items().front();
    CHECK(container["args"].texts() == std::vector<std::string>{"-v"});
    CHECK(container["volumeMounts"].items().size() == 3);
    CHECK(container["env"].items().size() == 2);
    CHECK(trial["spec"]["nodeName"].text() == "machine-1");
    CHECK(trial["spec"]["restartPolicy"].text() == "Never");
    CHECK_FALSE(trial["metadata"]["labels"].find("app.kubernetes.io/name"));
    CHECK(trial["spec"]["volumes"].dump().find("laim") == std::string::npos);
  }

  TEST_CASE("a test Pod has a container for each server, expires, and has nothing of the members") {
    const auto pod =
        platform::test_pod(set_of(),
                           {"nats-0", "nats", "nats:2.10.27", {}},
                           "nats:2.11.17",
                           {{"running-0", false, "port: 1"}, {"target-0", true, "port: 2"}});
    const auto& containers = pod["spec"]["containers"].items();
    REQUIRE(containers.size() == 2);
    CHECK(containers[0]["image"].text() == "nats:2.10.27");
    CHECK(containers[1]["image"].text() == "nats:2.11.17");
    CHECK(containers[1]["args"].texts() ==
          std::vector<std::string>{"-c", "/natsctl/config/target-0"});
    CHECK(pod["metadata"]["annotations"]["natsctl/target-0"].text() == "port: 2");
    CHECK(pod["spec"]["activeDeadlineSeconds"].integer() == 120);
    for (const auto* of_member : {"configMap", "POD_NAME", "app.kubernetes.io/name"})
      CHECK_FALSE(pod.dump().contains(of_member));
  }

  TEST_CASE("the responses of the API server and of kubectl's proxy are classified") {
    const auto code = [](int status, const char* body) {
      return platform::api_error({.status = status, .body = body}).code;
    };
    CHECK(code(404, R"({"message":"pods \"nats-0\" not found"})") == ErrorCode::not_found);
    CHECK(code(409, R"({"message":"Operation cannot be fulfilled"})") == ErrorCode::protocol);
    CHECK(code(403, R"({"message":"pods is forbidden"})") == ErrorCode::refused);
    CHECK(code(401, "Unauthorized") == ErrorCode::refused);
    CHECK(code(503, R"({"message":"apiserver not ready"})") == ErrorCode::timeout);
    CHECK(code(500, "dial tcp 127.0.0.1:6443: connect: connection refused") == ErrorCode::timeout);
    CHECK(code(500, "dial tcp: lookup k: no such host") == ErrorCode::io);
  }
}
