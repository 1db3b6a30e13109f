// SPDX-License-Identifier: Apache-2.0

// Installations as they are in production. Each is upgraded with one command, by a user who has only the
// role `edit` and reaches only the API server.
#include "base/environment.h"
#include "base/text.h"
#include "net/nats_connection.h"
#include "tests/project_paths.h"
#include "tests/skip.h"
#include "tests/support/certificates.h"
#include "tests/support/eventually.h"
#include "tests/system/kubernetes/helm_release.h"

#include <future>
#include <regex>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

using kubernetes::CommandOutput;
using kubernetes::Words;
using support::new_server;
using support::old_server;

class Installation {
 public:
  Installation() {
    lab.kubectl({"create", "rolebinding", "edit", "--clusterrole", "edit", "--user", "natsctl"});
  }

  void helm(Words words) const {
    words.insert(words.begin(), "helm");
    const auto done = lab.exec(words);
    REQUIRE_MESSAGE(done.exit_code == 0, done.text);
  }

  CommandOutput upgrade() const {
    return lab.on_laptop({"NATSCTL_ACCEPT=no-rollback,series-skipped,duplicate-messages",
                          "natsctl",
                          "upgrade",
                          "--to",
                          new_server().version,
                          "--statefulset",
                          "nats",
                          "--yes"});
  }

  // Returns a field of each server's Pod.
  Words of_pods(const std::string& field) const {
    const auto text = lab.kubectl(
        {"get", "pods", "-lapp.kubernetes.io/name=nats", "-o=jsonpath={.items[*]" + field + "}"});
    return text.empty() ? Words() : base::split(text, ' ');
  }

  void check_all_ready_with(const std::string& image) const {
    CHECK(of_pods(".status.containerStatuses[0].ready") == Words(3, "true"));
    CHECK(of_pods(".spec.containers[0].image") == Words(3, image));
    CHECK(lab.kubectl({"get", "pods", "-o=name"}).find("natsctl") == std::string::npos);
  }

  // Checks that Helm with these arguments keeps the template, and so replaces no Pod.
  void check_keeps_template(const Words& words) const {
    const auto before = lab.get("statefulset", "nats")["spec"]["template"];
    helm(words);
    CHECK(lab.get("statefulset", "nats")["spec"]["template"] == before);
  }

  std::unique_ptr<net::NatsConnection> connect(const plan::Auth& auth) const {
    net::ConnectSettings settings;
    settings.servers = {lab.service_url()};
    settings.auth = auth;
    settings.reconnect = net::ConnectSettings::Reconnect::forever;
    std::unique_ptr<net::NatsConnection> client;
    support::eventually("the Service accepts a client", [&] {
      if (auto opened = net::NatsConnection::open(settings)) client = *std::move(opened);
      return client != nullptr;
    });
    return client;
  }

  // Loads an image with the files of the variant `alpine`, and returns its digest.
  std::string load_alpine(const support::Release& release) const {
    const auto name = kubernetes::image_of(release) + "-alpine";
    lab.image(name,
              {"nats-server=" + release.binary.string(),
               "cat=/bin/busybox",
               "../etc/alpine-release=" + dir.file("alpine-release", "3").string()});
    auto digest = first_match(
        lab.exec({"ctr", "-n", "k8s.io", "images", "ls", "name==" + name}).text, "(sha256:\\w+)");
    // A pull from a registry would add this name.
    REQUIRE(lab.exec({"ctr", "-n", "k8s.io", "images", "tag", name, "localhost/nats@" + digest})
                .exit_code == 0);
    return digest;
  }

  static std::string first_match(const std::string& text, const std::string& pattern) {
    std::smatch match;
    REQUIRE_MESSAGE(std::regex_search(text, match, std::regex(pattern)), text);
    return match.str(1);
  }

  kubernetes::KubeLab lab;
  support::TempDir dir;
};

std::string password_of(const std::string& user) {
  return "secret-of-" + user;
}

void create_secrets(const kubernetes::KubeLab& lab, const support::Authority& authority) {
  const auto certificate = authority.issue(
      "server",
      "nats",
      {},
      "nats,DNS:nats-0.nats-headless,DNS:nats-1.nats-headless,DNS:nats-2.nats-headless");
  lab.kubectl(
      {"create", "secret", "tls", "tls", "--cert", certificate.cert, "--key", certificate.key});
  lab.kubectl(
      {"create", "secret", "generic", "ca", "--from-file=ca.crt=" + authority.file().string()});
  Words words = {"create", "secret", "generic", "passwords"};
  for (const auto* user : {"sys", "orders", "billing"})
    words.push_back(fmt::format("--from-literal={}={}", user, password_of(user)));
  lab.kubectl(words);
}

// Returns the response of the JetStream API, as soon as that is no error.
base::Json ask_jetstream(net::NatsConnection& client,
                         const std::string& subject,
                         const std::string& data = {}) {
  base::Json response;
  std::string last;
  const auto has_answered = [&] {
    const auto message = client.request(subject, data, std::chrono::seconds(2));
    const auto json = base::Json::parse(message ? message->data : "");
    if (json) response = *json;
    last = message ? message->data : message.error().what;
    return json && !response.find("error");
  };
  try {
    support::eventually("JetStream answers " + subject, has_answered, std::chrono::minutes(1));
  } catch (const std::runtime_error& error) {
    FAIL(std::string(error.what()), ": ", last);
  }
  return response;
}

}  // namespace

TEST_SUITE("kubernetes: setups") {
  TEST_CASE(
      "the official chart is upgraded with TLS, accounts, restricted Pods and a pinned image") {
    kubernetes::require_private_cluster();
    const auto chart = base::environment_variable("NATS_CHART");
    if (chart.empty()) return support::skip("NATS_CHART does not name the official chart");
    const Installation shop;
    const support::Authority authority;
    create_secrets(shop.lab, authority);
    shop.lab.kubectl(
        {"label", "namespace", "shop", "pod-security.kubernetes.io/enforce=restricted"});
    const auto digest = shop.load_alpine(new_server());
    Words install = {"install",
                     "nats",
                     chart,
                     "--wait",
                     "--set",
                     "container.image.digest=" + shop.load_alpine(old_server())};
    for (const std::string file : {"values", "quick-values", "production-values"})
      install.insert(install.end(),
                     {"-f", support::in_project("tests/system/kubernetes/" + file + ".yaml")});
    shop.helm(install);
    std::vector<std::unique_ptr<net::NatsConnection>> clients;
    for (const auto* user : {"orders", "billing"}) {
      plan::Auth auth;
      auth.user = user;
      auth.password.file = shop.dir.file(user, password_of(user));
      auth.ca = authority.file();
      auth.tls_name = "nats";
      auto& client = *clients.emplace_back(shop.connect(auth));
      ask_jetstream(client,
                    "$JS.API.STREAM.CREATE.JOBS",
                    R"({"name":"JOBS","subjects":["jobs"],"storage":"memory"})");
      ask_jetstream(client, "jobs", "one");
    }

    // Without a login and a CA. The streams have one replica in memory, and the run accepts no risk for them.
    const auto done = shop.upgrade();
    INFO(done.text);
    REQUIRE(done.exit_code == 0);
    shop.check_all_ready_with(kubernetes::image_of(new_server()) + "-alpine@" + digest);
    CHECK_FALSE(done.has(password_of("")));
    for (const auto& client : clients)
      CHECK(ask_jetstream(*client, "$JS.API.STREAM.INFO.JOBS")["state"]["messages"].integer() > 0);
    auto printed =
        base::split(Installation::first_match(done.text, "run:\\s+helm (upgrade .*)"), ' ');
    std::ranges::replace(printed, std::string("nats/nats"), chart);
    shop.check_keeps_template(printed);
  }

  TEST_CASE("a sidecar that ignores SIGTERM holds up a Pod only for the Pod's own grace period") {
    const Installation shop;
    for (const auto* release : {&old_server(), &new_server()})
      shop.lab.image(kubernetes::image_of(*release), {"nats-server=" + release->binary.string()});
    shop.lab.image("localhost/sleep:1", {"sleep=/bin/busybox"});
    shop.lab.apply(base::replace_all(R"(
apiVersion: v1
kind: Service
metadata: { name: nats }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: nats }
  ports: [ { name: client, port: 4222 } ]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: nats }
spec:
  replicas: 3
  serviceName: nats
  selector: { matchLabels: { app.kubernetes.io/name: nats } }
  template:
    metadata: { labels: { app.kubernetes.io/name: nats } }
    spec:
      terminationGracePeriodSeconds: 10
      containers:
        - name: nats
          image: IMAGE
          args: [ -m, "8222", --cluster_name, shop, --cluster, "nats://0.0.0.0:6222", --routes,
                  "nats://nats-0.nats:6222,nats://nats-1.nats:6222,nats://nats-2.nats:6222" ]
          ports: [ { containerPort: 4222 }, { containerPort: 8222 } ]
        - { name: setup, image: "localhost/sleep:1", args: [ "999999" ] }
)",
                                     "IMAGE",
                                     kubernetes::image_of(old_server())));
    shop.lab.kubectl({"rollout", "status", "statefulset", "nats", "--timeout=2m"});
    support::eventually(
        "the cluster is healthy",
        [&] {
          return shop.lab.on_laptop({"natsctl", "status", "--statefulset", "nats"}).exit_code == 0;
        },
        std::chrono::minutes(2));

    const auto done = shop.upgrade();
    INFO(done.text);
    REQUIRE(done.exit_code == 0);
    shop.check_all_ready_with(kubernetes::image_of(new_server()));
    const auto events =
        shop.lab.kubectl({"get", "events", "--field-selector=reason=PodForceDeleted", "-o=name"});
    CHECK(std::ranges::count(events, '\n') == 3);
  }

  TEST_CASE("a Pod is replaced only when the previous one has been ready for minReadySeconds") {
    const kubernetes::HelmRelease release(
        {.values = "config: { cluster: { replicas: 2 }, jetstream: { enabled: false } }"});
    release.allow("rbac.yml");
    release.lab.kubectl(
        {"patch", "statefulset", "nats", "-p", R"({"spec":{"minReadySeconds":40}})"});
    const auto done = release.natsctl(release.upgrade_command());
    REQUIRE_MESSAGE(done.exit_code == 0, done.text);
    const auto created = [&](const char* pod) {
      return *base::parse_time(release.lab.get("pod", pod)["metadata"]["creationTimestamp"].text());
    };
    CHECK(std::chrono::abs(created("nats-0") - created("nats-1")) >= std::chrono::seconds(40));
  }

  TEST_CASE("a Bitnami-style subchart is upgraded under a quota with room for one trial Pod") {
    const Installation shop;
    const auto old_tag = old_server().version + "-debian-12-r3";
    const auto new_image = "localhost/bitnami/nats:" + new_server().version + "-debian-12-r0";
    shop.lab.image("localhost/bitnami/nats:" + old_tag,
                   {"nats-server=" + old_server().binary.string()});
    shop.lab.image(new_image, {"nats-server=" + new_server().binary.string()});
    shop.lab.kubectl({"create",
                      "quota",
                      "tight",
                      "--hard=pods=4,requests.cpu=350m,limits.cpu=2,limits.memory=3500Mi"});
    const auto chart = support::in_project("tests/system/kubernetes/umbrella");
    shop.helm({"install", "shop", chart, "--wait", "--set", "nats.image.tag=" + old_tag});
    const auto client = shop.connect({});

    auto running = std::async(std::launch::async, [&] { return shop.upgrade(); });
    Words grace;
    while (grace.empty() &&
           running.wait_for(std::chrono::milliseconds(200)) != std::future_status::ready)
      grace = shop.of_pods(".metadata.deletionGracePeriodSeconds");
    const auto done = running.get();
    INFO(done.text);
    REQUIRE(done.exit_code == 0);
    shop.check_all_ready_with(new_image);
    CHECK(done.has("no temporary node:"));
    REQUIRE_FALSE(grace.empty());
    CHECK(std::stoi(grace.front()) > 120);  // the default of lame_duck_duration
    CHECK(client->flush(std::chrono::seconds(10)));
    const auto events = shop.lab.kubectl({"describe", "statefulset", "nats"});
    for (const auto* reason : {"RunStarted", "ImageChanged", "ReplacingPod", "RunEnded"})
      CHECK_MESSAGE(events.find(reason) != std::string::npos, events);
    CHECK_FALSE(done.has("--reuse-values"));
    const auto value = Installation::first_match(done.text, "Set\\s+(\\S+=\\S+)");
    shop.check_keeps_template({"upgrade", "shop", chart, "--reuse-values", "--set", value});
  }
}
