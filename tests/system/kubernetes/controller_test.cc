// SPDX-License-Identifier: Apache-2.0

// `natsctl controller` from its Helm chart, beside a release with two accounts under acknowledged publishes.
// $NATSCTL_IMAGE may name the archive of `make image`. Otherwise the image is made from this build.
#include "base/environment.h"
#include "base/files.h"
#include "base/text.h"
#include "base/wait.h"
#include "net/certificate.h"
#include "run/exit_code.h"
#include "tests/project_paths.h"
#include "tests/support/certificates.h"
#include "tests/system/e2e/jetstream_client.h"
#include "tests/system/kubernetes/helm_release.h"
#include "web/http_server.h"

#include <future>
#include <list>
#include <mutex>
#include <thread>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

using kubernetes::CommandOutput;
using kubernetes::Words;

constexpr const char* kControllerPods = "-lapp.kubernetes.io/name=natsctl";
constexpr const char* kTwoAccounts = R"(
config:
  cluster: {{ replicas: {0} }}
  nats: {{ tls: {{ enabled: {1}, secretName: tls }} }}
  merge:
    allow_non_tls: {1}
    log_file: /logs/nats.log
    accounts:
      SHOP: {{ jetstream: enabled, users: [{{ user: shop, password: pw }}] }}
      LOGS: {{ jetstream: enabled, users: [{{ user: logs, password: pw }}] }}
)";

struct Setup {
  support::Release from = support::Release::real("newest");
  int replicas = 3;
  std::string eviction_timeout = "10m";  // empty: there is no controller
  bool is_quick = true;
  bool has_three_nodes = false;
  bool has_joined = true;                         // the release has the controller's example values
  const support::Authority* authority = nullptr;  // enables optional TLS, and an image with `cat`
};

std::string example_values() {
  return *base::read_file(support::in_project("examples/controller/values.yml"));
}

// Writes a new certificate to the servers' Secret, and returns it.
net::Certificate issue_certificate(const kubernetes::KubeLab& lab,
                                   const support::Authority& authority,
                                   const std::string& name) {
  const auto files = authority.issue(name, "nats");
  lab.apply(lab.kubectl({"create",
                         "secret",
                         "tls",
                         "tls",
                         "--cert",
                         files.cert,
                         "--key",
                         files.key,
                         "--dry-run=client",
                         "-o=yaml"}));
  return *net::certificate_in(*base::read_file(files.cert));
}

class Served : public kubernetes::HelmRelease {
 public:
  explicit Served(const Setup& setup = {})
      : HelmRelease({.from = setup.from,
                     .to = support::Release::real("newest"),
                     .values = values_of(setup),
                     .is_quick = setup.is_quick,
                     .before_install = [setup](const auto& cluster) { prepare(cluster, setup); }}) {
    lab.kubectl({"create", "rolebinding", "edit", "--clusterrole", "edit", "--user", "natsctl"});
    if (!setup.eviction_timeout.empty()) install_controller(setup.eviction_timeout);
    if (!setup.eviction_timeout.empty() && setup.has_joined) wait();
    add_stream("shop", "ORDERS", 3);
    add_stream("logs", "LINES", 1);
  }

  ~Served() {
    if (std::uncaught_exceptions() > 0) MESSAGE(log());
  }

  Words urls_of(const std::string& user) const {
    return {"nats://" + user + ":pw@" +
            lab.service_url().substr(std::string_view("nats://").size())};
  }

  void add_stream(const std::string& user, const std::string& name, int replicas) {
    e2e::JetStreamClient(urls_of(user)).make_stream(name, replicas);
    streams_.emplace_back(urls_of(user), name, replicas);
  }

  // Polls once a second, since each poll starts kubectl.
  static void until(const std::string& what, const std::function<bool()>& condition) {
    const auto is_met = base::wait_until(
        {.timeout = std::chrono::minutes(5), .interval = std::chrono::seconds(1)}, condition);
    REQUIRE_MESSAGE(*is_met, what);
  }

  std::string annotation(const std::string& name) const {
    return stateful_set()["metadata"]["annotations"]["natsctl/" + name].text();
  }

  void wait_for_state(const std::string& state) const {
    until("the state is " + state, [&] { return annotation("state") == state; });
  }

  CommandOutput wait(int expected = run::kSuccess) const {
    auto result = natsctl({"wait", "--statefulset", "nats", "--deadline", "5m"});
    REQUIRE_MESSAGE(result.exit_code == expected, result.text);
    return result;
  }

  CommandOutput change(const std::string& values, int expected = run::kSuccess) const {
    const auto changed = helm_upgrade(values);
    REQUIRE_MESSAGE(changed.exit_code == 0, changed.text);
    return wait(expected);
  }

  CommandOutput request_eviction(const std::string& pod, const std::string& query = {}) const {
    const support::TempDir dir;
    const auto body = fmt::format(
        R"({{"apiVersion":"policy/v1","kind":"Eviction","metadata":{{"name":"{}"}}}})", pod);
    return lab.exec({"kubectl",
                     "create",
                     "--raw",
                     "/api/v1/namespaces/shop/pods/" + pod + "/eviction" + query,
                     "-f",
                     dir.file("body", body)});
  }

  // Repeats the requests as `kubectl drain` does, and returns when the successors are ready.
  void evict(Words pods, const std::function<void()>& meanwhile = [] {}) const {
    const auto before = uids();
    const auto evicted = pods;
    const auto are_admitted = [&] {
      std::erase_if(pods, [&](const auto& pod) { return request_eviction(pod).exit_code == 0; });
      meanwhile();
      return pods.empty();
    };
    REQUIRE(*base::wait_until(
        {.timeout = std::chrono::minutes(7), .interval = std::chrono::seconds(5)}, are_admitted));
    until("the Pods are replaced", [&] {
      auto now = uids();
      return std::ranges::none_of(evicted,
                                  [&](const auto& pod) { return now[pod] == before.at(pod); });
    });
    wait_until_ready();
  }

  // Upgrades a node pool: drains each node, and waits for the Pods before the next one.
  void drain_all_nodes() const {
    for (const auto* node : {"machine-1", "machine-2", "machine-3"}) {
      until(std::string("the drain of ") + node, [&] {
        return lab.exec({"kubectl", "drain", node, "--delete-emptydir-data", "--timeout=100s"})
                   .exit_code == 0;
      });
      lab.kubectl({"uncordon", node});
      wait_until_ready();
    }
  }

  std::string leader() const {
    return lab.get("lease", "natsctl")["spec"]["holderIdentity"].text();
  }

  void kill_controller() const {
    const auto pod = leader();
    const auto id =
        lab.kubectl({"get", "pods", pod, "-o=jsonpath={..containerStatuses[0].containerID}"});
    REQUIRE(lab.exec({"ctr",
                      "-n",
                      "k8s.io",
                      "task",
                      "kill",
                      "-a",
                      "-s",
                      "KILL",
                      id.substr(id.rfind('/') + 1)})
                .exit_code == 0);
    lab.kubectl({"delete", "pods", pod, "--wait=false"});
  }

  std::string log() const {
    return lab.exec({"kubectl", "logs", kControllerPods, "--tail=150"}).text;
  }

  std::string varz(const std::string& pod) const {
    return lab.kubectl(
        {"get", "--raw", "/api/v1/namespaces/shop/pods/" + pod + ":8222/proxy/varz"});
  }

  bool has_event(const std::string& reason) const {
    return !lab.kubectl({"get", "events", "--field-selector=reason=" + reason, "-o=name"}).empty();
  }

  bool has_notified(const std::string& text) const {
    const std::lock_guard lock(mutex_);
    return notifications_.find(text) != std::string::npos;
  }

  bool has_temp_node() const {
    return lab.exec({"kubectl", "get", "pod", "natsctl-nats-temp"}).exit_code == 0;
  }

  // Ends the traffic. Returns the longest pause of a stream in seconds.
  double check_nothing_lost_or_left() {
    until("the temporary node is gone", [&] {
      return lab.kubectl({"get", "pods,services,secrets", "-o=name"}).find("natsctl-nats-temp") ==
             std::string::npos;
    });
    CHECK(annotation("run").empty());
    base::nanoseconds pause{};
    for (auto& stream : streams_) {
      CAPTURE(stream.name);
      const int acknowledged = stream.traffic.finish();
      base::Json info;
      e2e::JetStreamClient client(stream.urls);
      until("the stream responds", [&] {
        return (info = client.api("STREAM.INFO." + stream.name)).find("state") != nullptr;
      });
      CHECK(acknowledged > 0);
      CHECK(info["state"]["messages"].integer() >= acknowledged);
      CHECK(info["config"]["num_replicas"].integer() == stream.replicas);
      pause = std::max(pause, stream.traffic.longest_gap());
    }
    streams_.clear();
    return std::chrono::duration<double>(pause).count();
  }

  void install_controller(const std::string& eviction_timeout) {
    lab.kubectl({"label", "namespace", "shop", "pod-security.kubernetes.io/warn=restricted"});
    const auto installed = lab.exec(
        {"helm",
         "install",
         "natsctl",
         support::in_project("packaging/chart"),
         "--wait",
         "--timeout=2m",
         "--set=serviceAccount.name=natsctl-controller",
         "--set=env[0].name=NATSCTL_NOTIFY,env[0].value=" + listen_for_notifications(),
         eviction_timeout == "10m" ? "--set=statefulSets=null"
                                   : "--set=statefulSets={nats},webhook.port=10250",
         "--set=image.repository=localhost/natsctl,webhook.evictionTimeout=" + eviction_timeout});
    REQUIRE_MESSAGE(installed.exit_code == 0, (installed.text + log()));
    CHECK_MESSAGE(!installed.has("PodSecurity"), installed.text);
    lab.kubectl({"label", "namespace", "shop", "pod-security.kubernetes.io/warn-"});
  }

 private:
  struct Stream {
    Stream(Words servers, std::string its_name, int count)
        : urls(std::move(servers)),
          name(std::move(its_name)),
          replicas(count),
          traffic(urls, name + ".new") {}

    Words urls;
    std::string name;
    int replicas;
    e2e::Traffic traffic;
  };

  static std::string values_of(const Setup& setup) {
    kubernetes::require_private_cluster();
    const auto values = fmt::format(kTwoAccounts, setup.replicas, setup.authority != nullptr);
    if (setup.eviction_timeout.empty()) return values;
    return values + (setup.has_joined ? example_values()
                                      : "podTemplate: { configChecksumAnnotation: true }");
  }

  // Returns the URL. The Pods reach this process at the address of their node.
  std::string listen_for_notifications() {
    const auto node =
        lab.kubectl({"get", "node", "machine-1", "-o=jsonpath={..addresses[0].address}"});
    auto started = web::HttpServer::start({.address = {node, 0}, .max_body_bytes = 10'000},
                                          [this](const web::HttpRequest& request) {
                                            const std::lock_guard lock(mutex_);
                                            notifications_ += request.body;
                                            return web::HttpResponse();
                                          });
    REQUIRE(started);
    chat_ = *std::move(started);
    return fmt::format("http://{}:{}/chat", node, chat_->port());
  }

  static void prepare(const kubernetes::KubeLab& lab, const Setup& setup) {
    const std::string image = "localhost/natsctl:0.1.0";
    if (const auto archive = base::environment_variable("NATSCTL_IMAGE"); !archive.empty()) {
      REQUIRE(lab.exec({"ctr", "-n", "k8s.io", "images", "import", archive}).exit_code == 0);
      std::filesystem::copy(archive, lab.home() / "../images");
    } else {
      lab.image(image,
                {"natsctl=" + support::in_build("natsctl"),
                 "kubectl=" + lab.program(),
                 "sh=/bin/busybox",
                 "cat=/bin/busybox",
                 "rm=/bin/busybox"});
    }
    if (setup.authority != nullptr) {
      issue_certificate(lab, *setup.authority, "first");
      lab.image(kubernetes::image_of(setup.from),
                {"nats-server=" + setup.from.binary.string(), "logs", "cat=/bin/busybox"});
    }
    if (setup.has_three_nodes) lab.add_two_nodes();
  }

  std::list<Stream> streams_;
  mutable std::mutex mutex_;
  std::string notifications_;
  std::unique_ptr<web::HttpServer> chat_;
};

std::string with_tag(const std::string& tag) {
  return fmt::format("container: {{ image: {{ tag: {} }} }}", tag);
}

int count_replaced(const std::map<std::string, std::string>& before, const Served& served) {
  return static_cast<int>(std::ranges::count_if(
      served.uids(), [&](const auto& pod) { return before.at(pod.first) != pod.second; }));
}

}  // namespace

TEST_SUITE("kubernetes: controller") {
  TEST_CASE(
      "a new image is rolled out once its risks are accepted, although the controller is killed") {
    Served served({.from = support::new_server()});
    const auto to = support::Release::real("newest");
    const auto before = served.uids();
    served.change("{}");
    const auto refused = served.change(with_tag(to.version), run::kRefused);
    CHECK_MESSAGE(refused.has("Set the Pod template to 2.1"), refused.text);
    CHECK(refused.has("evictions of outdated Pods are blocked"));
    CHECK(served.has_event("Refused"));
    CHECK(served.natsctl({"status", "--statefulset", "nats"}).has("Controller: Refused."));
    CHECK(served.uids() == before);

    REQUIRE(served
                .helm_upgrade(fmt::format(
                    "statefulSet: {{ merge: {{ metadata: {{ annotations: {{ natsctl/accept-for-{}: "
                    "'series-skipped,no-rollback,duplicate-messages' }} }} }} }}",
                    to.version))
                .exit_code == 0);
    Served::until("a Pod is replaced", [&] { return count_replaced(before, served) > 0; });
    served.kill_controller();
    served.wait();
    CHECK(served.images() == Words(3, kubernetes::image_of(to)));
    CHECK(served.stateful_set()["metadata"]["generation"].integer() ==
          2);  // only Helm wrote the spec
    served.check_nothing_lost_or_left();
  }

  TEST_CASE(
      "a changed variable is rolled out, skipping a Pod that was evicted without the "
      "webhook") {
    Served served;
    REQUIRE(served.lab.exec({"kubectl", "delete", "validatingwebhookconfiguration", "natsctl.shop"})
                .exit_code == 0);
    const auto before = served.uids();
    REQUIRE(served.helm_upgrade("container: { env: { GOMEMLIMIT: 1GiB } }").exit_code == 0);
    Served::until("a Pod is replaced", [&] { return count_replaced(before, served) > 0; });
    std::string evicted;
    for (const auto& [pod, uid] : served.uids()) {
      if (before.at(pod) == uid) evicted = pod;
    }
    Served::until("the budget allows the eviction",
                  [&] { return served.request_eviction(evicted).exit_code == 0; });
    served.wait();
    CHECK(count_replaced(before, served) == 3);
    CHECK_FALSE(served.has_event("Failed"));
    const auto replaced = served.lab.kubectl(
        {"get", "events", "--field-selector=reason=ReplacingPod", "-o=jsonpath={..message}"});
    CHECK_MESSAGE(replaced.find(evicted) == std::string::npos, served.log());
    served.check_nothing_lost_or_left();
  }

  TEST_CASE("a bad image is refused, and blocks evictions until that risk is accepted") {
    Served served({.eviction_timeout = "10s"});
    const auto version = support::Release::real("newest").version;
    auto before = served.uids();
    const auto refused = served.change(with_tag(version + "-typo"), run::kRefused);
    CHECK_MESSAGE(refused.has(version + "-typo"), refused.text);
    CHECK(served.uids() == before);
    CHECK(served.request_eviction("nats-1").has("Refused"));
    Served::until("the timeout has passed", [&] {
      return served.request_eviction("nats-1").has("eviction-changes-version");
    });
    CHECK(served.uids() == before);
    served.lab.kubectl({"annotate", "statefulset/nats", "natsctl/accept=eviction-changes-version"});
    Served::until("the webhook gives way",
                  [&] { return served.request_eviction("nats-1").exit_code == 0; });
    Served::until("its image is missing", [&] {
      return served.lab.exec({"kubectl", "get", "pod", "nats-1"}).has("Image");
    });
    CHECK(served.has_event("EvictionTimedOut"));
    CHECK(served.has_event("UnpreparedDisruption"));
    served.change(with_tag(version));
    served.wait_until_ready();
    CHECK(count_replaced(before, served) == 1);
    served.lab.kubectl({"label", "statefulset/nats", "natsctl/controller-"});
    served.wait_for_state("Waiting");
    served.check_nothing_lost_or_left();
  }

  TEST_CASE("a rollout fails at the first Pod that does not start, and a revert restores the Pod") {
    Served served;
    const auto release = support::Release::real("newest");
    // It passes the trial, but lacks the directory of the log.
    served.lab.image(kubernetes::image_of(release) + "-bare",
                     {"nats-server=" + release.binary.string()});
    const auto before = served.uids();
    const auto failed = served.change(with_tag(release.version + "-bare"), run::kFailed);
    CHECK_MESSAGE(failed.has("/logs/nats.log"), failed.text);
    CHECK(failed.has("Revert the change"));
    Served::until("the failure is posted",
                  [&] { return served.has_notified("shop/nats: Failed."); });
    served.change(with_tag(release.version));
    CHECK(count_replaced(before, served) == 1);
    served.check_nothing_lost_or_left();
  }

  TEST_CASE("with the hook, helm upgrade fails for a bad config and waits for a good one") {
    Served served;
    const auto before = served.uids();
    const auto hook = *base::read_file(support::in_project("examples/controller/wait-hook.yml"));
    const auto upgrade = [&](const std::string& key) {
      return served.helm({"upgrade",
                          "--reuse-values",
                          "--rollback-on-failure",
                          "--timeout=7m",
                          "--set=config.merge." + key + "=77777"},
                         base::replace_all(hook, "REGISTRY", "localhost"));
    };
    const auto bad = upgrade("max_conections");
    CHECK(bad.exit_code != 0);
    CHECK_MESSAGE(bad.has("rolled back"), bad.text);
    const auto log = served.lab.exec({"kubectl", "logs", "job/nats-wait"});
    REQUIRE_MESSAGE(log.has("max_conections"), log.text);
    CHECK(served.uids() == before);

    const auto good = upgrade("max_connections");
    REQUIRE_MESSAGE(good.exit_code == 0, good.text);
    CHECK(served.annotation("state") == "Current");
    CHECK(count_replaced(before, served) == 3);  // a reload needs `cat` in the image
    CHECK(served.lab.kubectl({"get", "jobs", "-o=name"}).empty());
    served.check_nothing_lost_or_left();
  }

  TEST_CASE("uninstalling during a rollout leaves nothing behind, and Helm still works") {
    Served served;
    const auto& lab = served.lab;
    const auto require_success = [](const CommandOutput& result) {
      REQUIRE_MESSAGE(result.exit_code == 0, result.text);
    };
    const auto before = served.uids();
    require_success(served.helm_upgrade("container: { env: { GOMEMLIMIT: 1GiB } }"));
    Served::until("a Pod is replaced", [&] { return count_replaced(before, served) > 0; });
    require_success(lab.exec({"helm", "uninstall", "natsctl"}));
    REQUIRE(served.has_temp_node());
    const auto midway = served.uids();
    const int outdated = 3 - count_replaced(before, served);

    lab.install(support::in_project("examples/controller/clean-up"));
    require_success(lab.on_laptop({"clean-up", "nats", "-n", "shop", "--yes"}));
    CHECK(count_replaced(midway, served) == outdated);
    const auto after = served.uids();
    auto values = *base::Json::parse(lab.exec({"helm", "get", "values", "nats", "-o=json"}).text);
    values.set("statefulSet", base::Json::object());
    require_success(served.helm({"upgrade"}, values.dump()));
    lab.kubectl({"rollout", "status", "statefulset/nats"});
    const auto left =
        lab.exec({"kubectl",
                  "get",
                  "all,secrets,leases,serviceaccounts,roles,clusterroles,"
                  "validatingwebhookconfigurations,mutatingwebhookconfigurations",
                  "-o=custom-columns=:.metadata.name,:.metadata.labels,:.metadata.annotations"});
    require_success(left);
    CHECK_MESSAGE(!left.has("natsctl"), left.text);
    require_success(lab.exec({"helm", "rollback", "nats"}));
    CHECK(served.uids() == after);
    served.check_nothing_lost_or_left();
  }

  TEST_CASE("an unaccepted risk delays an eviction for half of the timeout") {
    Served served({.eviction_timeout = "90s"});
    served.lab.kubectl({"create", "quota", "no-temporary-node", "--hard=pods=5"});
    served.evict({e2e::JetStreamClient(served.urls_of("logs")).leader("LINES")});
    served.wait();
    CHECK_MESSAGE(served.has_notified("despite these risks: stream-offline"), served.log());
    CHECK_FALSE(served.has_event("EvictionTimedOut"));
    served.check_nothing_lost_or_left();
  }

  TEST_CASE("the evictions of all Pods are admitted in turn, although the controller is killed") {
    Served served;
    bool is_killed = false;
    const auto before = served.uids();
    served.evict({"nats-0", "nats-1", "nats-2"}, [&] {
      if (is_killed || count_replaced(before, served) == 0) return;
      is_killed = true;
      served.kill_controller();
      served.lab.kubectl({"rollout", "status", "deployment/natsctl"});
    });
    CHECK(is_killed);
    served.wait();
    CHECK_MESSAGE(!served.has_event("ReplacingPod"), served.log());
    CHECK_FALSE(served.has_event("EvictionTimedOut"));
    served.check_nothing_lost_or_left();
  }

  TEST_CASE(
      "dry-run and canceled drains leave nothing behind, and evictions work without the "
      "controller") {
    Served served;
    const auto before = served.uids();
    CHECK(served.request_eviction("nats-0", "?dryRun=All").exit_code == 0);
    served.lab.kubectl(
        {"taint", "node", "machine-1", "ToBeDeletedByClusterAutoscaler:PreferNoSchedule"});
    CHECK(served.request_eviction("nats-1").has("nats-1 is not safe to evict yet"));
    Served::until("the temporary node runs", [&] { return served.has_temp_node(); });
    CHECK(served.annotation("reason").starts_with("nats-1"));
    const auto drained = served.lab.exec(
        {"kubectl", "drain", "machine-1", "--dry-run=client", "--delete-emptydir-data"});
    CHECK_MESSAGE(drained.exit_code == 0, drained.text);
    served.lab.kubectl({"taint", "node", "machine-1", "ToBeDeletedByClusterAutoscaler-"});
    served.wait();
    CHECK(served.uids() == before);
    served.check_nothing_lost_or_left();

    served.lab.kubectl({"scale", "deployment/natsctl", "--replicas=0"});
    served.lab.kubectl({"wait", "--for=delete", "pods", kControllerPods});
    CHECK(served.request_eviction("nats-2").exit_code == 0);
    served.lab.kubectl({"scale", "statefulset/nats", "--replicas=2"});
    Served::until("repair advises the former count", [&] {
      return served.natsctl({"repair", "--statefulset", "nats", "--dry-run"})
          .has("scale it back up");
    });
  }

  TEST_CASE("three nodes are drained in turn, and each Pod is prepared before its eviction") {
    Served served({.has_three_nodes = true});
    const auto before = served.uids();
    served.drain_all_nodes();
    served.wait();
    CHECK(count_replaced(before, served) == 3);
    for (const auto* warning :
         {"UnpreparedDisruption", "EvictionTimedOut", "EvictionFailed", "RisksTaken"})
      CHECK_MESSAGE(!served.has_event(warning), warning, served.log());
    CHECK(served.lab.kubectl({"get", "events", "-o=jsonpath={..involvedObject.name}"})
              .find("trial") == std::string::npos);
    served.check_nothing_lost_or_left();
  }

  TEST_CASE("configs and certificates are reloaded, but only if the config passes the checks") {
    const support::Authority authority;
    Served served({.authority = &authority});
    const auto before = served.uids();
    const auto all_serve = [&](const net::Certificate& certificate) {
      return std::ranges::all_of(before, [&](const auto& pod) {
        const auto address = served.lab.get("pod", pod.first)["status"]["podIP"].text();
        const auto tls = net::served_tls({address, 4222}, net::Handshake::after_info);
        return tls && tls->certificate == certificate;
      });
    };
    const auto with_user = [](const std::string& user) {
      return "config: { merge: { accounts: { SHOP: { users: [{ user: " + user +
             ", password: pw }] } } } }";
    };

    const auto second = issue_certificate(served.lab, authority, "second");
    Served::until("the renewed certificate is loaded", [&] { return all_serve(second); });
    served.wait();

    const auto refused = served.change(with_user("shpo"), run::kRefused);
    CHECK_MESSAGE(refused.has("disruptive-config-change"), refused.text);
    const auto observed = served.annotation("observed");
    const auto third = issue_certificate(served.lab, authority, "third");
    Served::until("the controller sees the Secret",
                  [&] { return served.annotation("observed") != observed; });
    served.wait(run::kRefused);
    CHECK(all_serve(second));
    CHECK_FALSE(e2e::JetStreamClient(served.urls_of("shop")).leader("ORDERS").empty());

    // The revert must not reload the refused config, which the Pods may still have mounted.
    for (const auto& [pod, uid] : before)
      served.lab.kubectl({"annotate", "pod", pod, "sync=now"});
    served.change(with_user("shop"));
    CHECK(all_serve(third));
    served.change("config: { merge: { max_connections: 77777 } }");
    for (const auto& [pod, uid] : before)
      CHECK(served.varz(pod).find(": 77777") != std::string::npos);
    CHECK(served.uids() == before);
    CHECK_FALSE(served.has_event("Failed"));

    served.change(with_tag("2.15.1-typo"), run::kRefused);
    const auto fourth = issue_certificate(served.lab, authority, "fourth");
    Served::until("the certificate is loaded despite the image", [&] { return all_serve(fourth); });
    served.change(with_tag(support::Release::real("newest").version));
    served.check_nothing_lost_or_left();
  }

  TEST_CASE(
      "a changed password is refused, and a changed hash stops all changes until it is reverted") {
    const support::Authority authority;
    Served served({.authority = &authority});
    const auto with_users = [](const std::string& users) {
      return "config: { merge: { accounts: { SHOP: { users: [" + users + "] } } } }";
    };
    const auto load_times = [&] {
      std::vector<std::string> times;
      for (const auto& [pod, uid] : served.uids())
        times.push_back((*base::Json::parse(served.varz(pod)))["config_load_time"].text());
      return times;
    };
    const std::string hashed = "{ user: shop, password: $2a$11$" + std::string(53, 'a') + " }";
    const std::string carol = ", { user: carol, password: pw }";

    const auto at_start = load_times();
    const auto refused =
        served.change(with_users("{ user: shop, password: other }"), run::kRefused);
    CHECK_MESSAGE(refused.has("disruptive-config-change:authorization"), refused.text);
    CHECK(load_times() == at_start);

    served.change(with_users(hashed), run::kFailed);
    const auto loaded = load_times();
    const auto held = served.change(with_users(hashed + carol), run::kFailed);
    CHECK_MESSAGE(held.has("Revert the change to ConfigMap nats-config"), held.text);
    CHECK_MESSAGE(load_times() == loaded, served.log());

    served.change(with_users("{ user: shop, password: pw }"));
    CHECK_FALSE(e2e::JetStreamClient(served.urls_of("shop")).leader("ORDERS").empty());
  }

  TEST_CASE("servers that a bypassed check has damaged are Unhealthy until they are restarted") {
    const support::Authority authority;
    Served served({.authority = &authority});
    const auto with_jetstream = [](const std::string& value) {
      return "config: { merge: { accounts: { SHOP: { jetstream: " + value + " } } } }";
    };
    served.change(with_jetstream("disabled"), run::kRefused);
    for (const auto& [name, uid] : served.uids()) {
      const auto& pod = name;
      served.lab.kubectl({"annotate", "pod", pod, "sync=now"});
      Served::until(pod + " sees the config", [&] {
        return served.lab.exec({"kubectl", "exec", pod, "--", "cat", "/etc/nats-config/nats.conf"})
            .has("disabled");
      });
      served.lab.kubectl({"exec", pod, "--", "nats-server", "-sl=reload=/var/run/nats/nats.pid"});
    }

    const auto reverted = served.change(with_jetstream("enabled"), run::kFailed);
    CHECK_MESSAGE(reverted.has("Unhealthy"), reverted.text);
    CHECK(reverted.has("natsctl restart"));
    const auto recovered = served.natsctl(
        {"restart", "--statefulset", "nats", "--yes", "--accept", "stream-unhealthy:SHOP/ORDERS"});
    REQUIRE_MESSAGE(recovered.exit_code == 0, recovered.text);
    served.wait_for_state("Current");
    served.check_nothing_lost_or_left();
  }

  TEST_CASE("an existing StatefulSet joins and leaves with server-side apply") {
    Served served({.has_joined = false});
    const auto before = served.uids();
    const auto values = served.lab.exec({"helm", "get", "values", "nats", "-o=json"}).text;
    const auto joined =
        served.helm({"upgrade", "--reuse-values", "--server-side=true"}, example_values());
    REQUIRE_MESSAGE(joined.exit_code == 0, joined.text);
    served.wait();
    CHECK(served.annotation("observed-generation") == "2");

    const auto left = served.helm({"upgrade", "--server-side=true"}, values);
    REQUIRE_MESSAGE(left.exit_code == 0, left.text);
    CHECK(served.stateful_set()["spec"]["updateStrategy"]["type"].text() == "RollingUpdate");
    Served::until("the status is removed", [&] {
      return served.stateful_set()["metadata"]["annotations"].dump().find("natsctl") ==
             std::string::npos;
    });
    CHECK(served.uids() == before);
    served.check_nothing_lost_or_left();
  }

  TEST_CASE("the controller's guide can be followed after the guide for upgrades") {
    Served served({.from = support::new_server(), .eviction_timeout = ""});
    const auto to = support::Release::real("newest");
    const auto require_success = [](const CommandOutput& result) {
      REQUIRE_MESSAGE(result.exit_code == 0, result.text);
    };
    served.lab.kubectl({"delete", "rolebinding", "edit"});
    served.allow("rbac.yml");
    served.allow("rbac-temp-node.yml");
    require_success(served.natsctl(served.upgrade_command()));
    const auto upgraded = served.uids();
    require_success(served.helm_upgrade_to(to));
    auto values =
        *base::Json::parse(served.lab.exec({"helm", "get", "values", "nats", "-o=json"}).text);
    for (const std::string strategy :
         {R"({"rollingUpdate":{"partition":0}})", R"({"type":"OnDelete"})"}) {
      values.set("statefulSet",
                 *base::Json::parse(R"({"merge":{"spec":{"updateStrategy":)" + strategy + "}}}"));
      require_success(served.helm({"upgrade"}, values.dump()));
    }
    require_success(served.natsctl({"restart", "--outdated", "--statefulset", "nats", "--yes"}));
    CHECK(served.uids() == upgraded);

    served.install_controller("10m");
    served.change(example_values());
    const auto joined = served.uids();
    served.change("container: { env: { GOMEMLIMIT: 1GiB } }");
    CHECK(count_replaced(joined, served) == 3);
    CHECK(served.images() == Words(3, kubernetes::image_of(to)));
    CHECK_FALSE(served.has_event("WebhookUnreachable"));
    served.check_nothing_lost_or_left();
  }

  TEST_CASE("a webhook that the API server cannot reach is reported") {
    Served served;
    served.lab.kubectl({"patch", "service", "natsctl", "-p", R"({"spec":{"selector":{"a":"b"}}})"});
    Served::until("the warning is posted",
                  [&] { return served.has_notified("WebhookUnreachable"); });
    CHECK(served.has_event("WebhookUnreachable"));
    CHECK(served.stateful_set()["spec"]["updateStrategy"].dump() == R"({"type":"OnDelete"})");
  }

  TEST_CASE("a NetworkPolicy that blocks the temporary Pod is named, and the example admits it") {
    Served served;
    const auto before = served.uids();
    // Without the temporary Pod, natsctl has no access to the account of the R1 stream.
    const auto example =
        *base::read_file(support::in_project("examples/statefulset/network-policy.yml"));
    served.lab.apply(base::replace_all(example, "key: natsctl/temporary", "key: other"));
    const auto enforce = [&] {
      return served.lab.exec({support::in_project("tests/system/kubernetes/enforce-policies")});
    };
    const auto enforced = enforce();
    REQUIRE_MESSAGE(enforced.exit_code == 0, enforced.text);
    const std::jthread network_plugin([&](const std::stop_token& stop) {
      while (base::current_clock().wait(std::chrono::seconds(2), stop))
        enforce();
    });

    REQUIRE(served.helm_upgrade("container: { env: { GOMEMLIMIT: 1GiB } }").exit_code == 0);
    std::string reason;
    Served::until("the reason names the policy", [&] {
      return (reason = served.annotation("reason")).find("NetworkPolicy") != std::string::npos;
    });
    CHECK_MESSAGE(reason.find("natsctl/temporary") != std::string::npos, reason);
    CHECK(served.uids() == before);
    served.lab.apply(example);
    served.wait();
    CHECK(count_replaced(before, served) == 3);
    const auto pause = served.check_nothing_lost_or_left();
    MESSAGE("longest pause of the R1 and R3 streams in seconds: ", pause);
  }

  TEST_CASE("a scale-down from five Pods to three removes no Pod that still has streams") {
    Served served({.replicas = 5});
    served.add_stream("shop", "WIDE", 3);
    served.add_stream("logs", "AUDIT", 1);
    const auto denied = served.lab.exec({"kubectl", "scale", "statefulset/nats", "--replicas=2"});
    REQUIRE_MESSAGE(denied.has("natsctl replace nats-2,nats-3,nats-4 --statefulset nats"),
                    denied.text);
    const auto incomplete = served.natsctl({"replace", "nats-3", "--statefulset", "nats", "--yes"});
    CHECK_MESSAGE(incomplete.has("nats-3,nats-4"), incomplete.text);
    const auto out = [&] { return base::read_or_empty(served.lab.home() / "out"); };
    const auto empty_pods = [&] {
      std::filesystem::remove(served.lab.home() / "out");
      auto running = std::async(std::launch::async, [&] {
        return served.natsctl({"replace", "nats-3,nats-4", "--statefulset", "nats", "--yes"},
                              {"sh", "-c", R"(echo $$ >pid; exec env "$@" >out 2>&1)", "sh"});
      });
      Served::until("natsctl asks for the lower count", [&] {
        return out().find("are empty") != std::string::npos ||
               running.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
      });
      return running;
    };
    auto running = empty_pods();
    REQUIRE_MESSAGE(out().find("are empty") != std::string::npos, out());
    served.lab.exec(
        {"kill", "-9", std::string(base::trim(base::read_or_empty(served.lab.home() / "pid")))});
    running.get();
    running = empty_pods();
    const auto lowered = served.helm_upgrade("config: { cluster: { replicas: 3 } }");
    CHECK_MESSAGE(lowered.exit_code == 0, lowered.text);
    REQUIRE_MESSAGE(running.get().exit_code == 0, out());
    for (const auto* volume : {"nats-js-nats-3", "nats-js-nats-4"})
      CHECK_MESSAGE(out().find(volume) != std::string::npos, out());
    served.wait();
    const auto jsz = base::Json::parse(
        served.lab.kubectl({"get", "--raw", "/api/v1/namespaces/shop/pods/nats-0:8222/proxy/jsz"}));
    CHECK((*jsz)["meta_cluster"]["cluster_size"].integer() == 3);
    served.check_nothing_lost_or_left();
    CHECK(served.lab.exec({"kubectl", "scale", "statefulset/nats", "--replicas=0"}).exit_code == 0);
  }
}

namespace {

struct Disruption {
  double seconds = 0;
  double pause = 0;
};

// Returns the rollout and the drain.
std::array<Disruption, 2> measure_disruptions(Served& served, bool has_controller) {
  // A server without clients would leave lame duck mode at once.
  std::list<e2e::JetStreamClient> idle_clients;
  while (idle_clients.size() < 12)
    idle_clients.emplace_back(served.urls_of("shop"));
  const auto measure = [&](const std::function<void()>& work) {
    const auto start = std::chrono::steady_clock::now();
    work();
    const std::chrono::duration<double> took = std::chrono::steady_clock::now() - start;
    if (has_controller) {
      served.wait();  // nobody has to wait for the cleanup after a drain
      MESSAGE(served.log());
      CHECK_FALSE(served.has_event("UnpreparedDisruption"));
    }
    const Disruption result{took.count(), served.check_nothing_lost_or_left()};
    served.add_stream("shop", "ORDERS", 3);
    served.add_stream("logs", "LINES", 1);
    return result;
  };
  return {measure([&] {
            REQUIRE(served.helm_upgrade("container: { env: { GOMEMLIMIT: 1GiB } }").exit_code == 0);
            if (has_controller) served.wait();
            if (!has_controller) served.lab.kubectl({"rollout", "status", "statefulset/nats"});
          }),
          measure([&] { served.drain_all_nodes(); })};
}

std::string measure_idle_controller(const Served& served) {
  constexpr auto kTime = std::chrono::seconds(30);
  const auto address = served.lab.get("pod", served.leader())["status"]["podIP"].text();
  const auto pid = std::string(base::trim(
      served.lab.exec({"pgrep", "-f", "natsctl controller --listen " + address + " "}).text));
  const auto read = [&](const std::string& program, const std::string& file) {
    return std::stod(served.lab.exec({"awk", program, "/proc/" + pid + "/" + file}).text);
  };
  const auto ticks = [&] {
    return read("{ print $14 + $15 + $16 + $17 }", "stat");
  };  // 100 per second
  const auto at_start = ticks();
  std::this_thread::sleep_for(kTime);  // the measurement
  const auto percent = (ticks() - at_start) / kTime.count();
  const auto megabytes = read("/VmRSS/ { print $2 }", "status") * 1024 / 1e6;
  CHECK(served.lab.exec({"pgrep", "-P", pid}).text.empty());
  CHECK(percent < 1);
  CHECK(megabytes < 50);
  return fmt::format(
      "Afterwards the idle controller takes {:.0f} MB and {:.1f} % of a core. The targets are 50 "
      "MB and 1 %.",
      megabytes,
      percent);
}

}  // namespace

TEST_CASE("controller" * doctest::skip()) {
  const auto plain = [] {
    Served served({.eviction_timeout = {}, .is_quick = false, .has_three_nodes = true});
    return measure_disruptions(served, false);
  }();
  Served served({.is_quick = false, .has_three_nodes = true});
  const auto last_disconnect = measure_disruptions(served, true);
  std::string table =
      "| | seconds, Kubernetes | with the controller | longest pause of a stream, Kubernetes | "
      "with the controller |\n|---|--:|--:|--:|--:|\n";
  for (std::size_t i = 0; i < last_disconnect.size(); ++i) {
    CHECK(last_disconnect[i].pause <= 5);
    CHECK(last_disconnect[i].seconds <= plain[i].seconds * (i == 0 ? 1.25 : 1.5));
    table += fmt::format("| {} | {:.0f} | {:.0f} ({:.2f} ×) | {:.1f} | {:.1f} ({:.2f} ×) |\n",
                         i == 0 ? "rollout" : "drain",
                         plain[i].seconds,
                         last_disconnect[i].seconds,
                         last_disconnect[i].seconds / plain[i].seconds,
                         plain[i].pause,
                         last_disconnect[i].pause,
                         last_disconnect[i].pause / plain[i].pause);
  }
  table +=
      fmt::format("\nMeasured with {} chart, in one round. {}\n",
                  base::environment_variable("NATS_CHART").empty() ? "the tests'" : "the official",
                  measure_idle_controller(served));
  fmt::print("{}:\n{}\n", "controller", table);
}
