// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/text.h"
#include "config/config_editor.h"
#include "manifests/review.h"
#include "tests/support/fake_clock.h"
#include "tests/support/fake_jetstream.h"
#include "tests/support/findings.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

// A release of three servers with JetStream, and the review of edits to its manifests.
namespace release_fixture {

inline const std::string kConfigMap = R"(apiVersion: v1
kind: ConfigMap
metadata: { name: bus-config }
data:
  bus.conf: |
    server_name: $NAME
    pid_file: /run/bus/pid
    lame_duck_duration: 30s
    max_payload: 1MB
    cluster { name: demo, port: 6222 }
    jetstream { store_dir: /store }
    accounts { APP { jetstream: enabled, users: [{ user: app, password: $APP_PW }] } }
)";

inline const std::string kSecret = R"(apiVersion: v1
kind: Secret
metadata: { name: logins }
stringData:
  app: canary-one
  other: canary-two
  users.conf: |
    SHARED: canary-three
    leafnodes { authorization { user: canary-four, password: $SHARED } }
)";

inline const std::string kStatefulSet = R"(apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: bus
  namespace: shop
  labels: { team: core }
spec:
  replicas: 3
  serviceName: bus-pods
  updateStrategy: { type: RollingUpdate }
  selector: { matchLabels: { app: bus } }
  template:
    metadata:
      labels: { app: bus }
      annotations: { checksum/config: first }
    spec:
      terminationGracePeriodSeconds: 60
      containers:
      - name: nats
        image: nats:2.14.5-alpine
        args: [-c, /conf/bus.conf]
        resources: { requests: { cpu: 500m } }
        env:
        - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
        - { name: NAME, value: $(POD) }
        - { name: APP_PW, valueFrom: { secretKeyRef: { name: logins, key: app } } }
        lifecycle: { preStop: { exec: { command: [nats-server, -sl=ldm=/run/bus/pid] } } }
        volumeMounts:
        - { name: conf, mountPath: /conf }
        - { name: logins, mountPath: /conf/logins }
        - { name: store, mountPath: /store }
      - { name: reloader, image: "reloader:1" }
      volumes:
      - { name: conf, configMap: { name: bus-config } }
      - { name: logins, secret: { secretName: logins } }
  volumeClaimTemplates:
  - metadata: { name: store }
    spec: { resources: { requests: { storage: 10Gi } } }
)";

using Edits = std::vector<std::pair<std::string, std::string>>;

inline std::string edited(std::string text, const Edits& edits) {
  for (const auto& [from, to] : edits) {
    REQUIRE_MESSAGE(text.contains(from), from);
    text = base::replace_all(std::move(text), from, to);
  }
  return text;
}

inline manifests::Rendered parse(const std::string& text) {
  auto rendered = manifests::parse_manifests("all.yaml", text);
  REQUIRE_MESSAGE(rendered, rendered.error().what);
  return *std::move(rendered);
}

inline const Edits kController = {{"team: core", "natsctl/controller: 'true'"},
                                  {"type: RollingUpdate", "type: OnDelete"}};

enum class Access { all, no_secrets, snapshot };

struct Release {
  std::string manifests = kConfigMap + "---\n" + kStatefulSet;
  std::string secrets = kSecret;  // only in the cluster
  Access access = Access::all;
  std::vector<std::string> pods = {"bus-0", "bus-1", "bus-2"};
  std::vector<support::FakeStream> streams = {{.copies = pods, .leader = "bus-0"}};
  std::map<std::string, std::string> versions = {};  // of the Pods that do not run 2.14.5
  std::optional<base::WallTime> time = {};           // of the servers

  manifests::Review review(const Edits& edits, const std::string& more = {}) const {
    const auto stored = parse(manifests + "---\n" + secrets);
    auto current = read(stored, access == Access::snapshot ? Access::all : access);
    support::FakeCluster cluster(pods);
    auto plan = cluster.plan();
    manifests::Change change{.plan = plan, .current = current, .next = next_, .now = now_};
    for (auto& node : plan.nodes) {
      node.executor.type = "kubernetes";
      node.executor.pod = node.name;
      node.executor.container = "nats";
      node.config = "/conf/bus.conf";
      cluster.change(node.name, [&](support::FakeServer& server) {
        server.version = versions.contains(node.name) ? versions.at(node.name) : "2.14.5";
      });
      auto setup = manifests::read_server_setup(current, node, nullptr);
      current.password_origins = setup.password_origins;
      if (access != Access::snapshot) continue;
      config::ConfigEditor(setup.config).remove_secrets();
      change.recorded[node.name] = setup.config;
      current.outlines = setup.outlines;
    }
    if (access == Access::snapshot) current = manifests::workload_from_record(to_record(current));
    sample(cluster);

    auto next =
        apply(parse(edited(manifests, edits) + "---\n" + more), current, reader(stored, access));
    REQUIRE_MESSAGE(next, next.error().what);
    next_ = *std::move(next);
    return review_change(change);
  }

  static platform::GetSource reader(const manifests::Rendered& stored, Access access) {
    return [&stored, access](const platform::ConfigSource& source) -> base::Result<base::Json> {
      if (access == Access::snapshot || (access == Access::no_secrets && source.kind == "secret"))
        return base::Error(base::ErrorCode::refused, "forbidden");
      if (const auto* found = stored.find(source.kind, source.name, "shop")) return *found;
      return base::Error(base::ErrorCode::not_found, "not found");
    };
  }

  static manifests::Workload read(const manifests::Rendered& stored, Access access) {
    return *manifests::read_workload(
        stored.servers().front().object, "nats", reader(stored, access));
  }

  // Makes the servers report what the fixture's config sets.
  void sample(support::FakeCluster& cluster) const {
    support::FakeJetStream jetstream{
        .servers = pods, .peers = pods, .meta_leader = "bus-0", .streams = streams};
    for (int i = 0; i < 2; ++i) {
      jetstream.show(cluster, [](const std::string&, nats::Jsz& jsz) {
        jsz.config.store_dir = "/store/jetstream";
        for (const auto& account : jsz.account_details)
          jsz.streams = account.stream_detail.size();
      });
    }
    now_ = cluster.snapshot(support::FakeClock().now());
    for (auto& [name, sample] : now_.nodes) {
      auto& varz = *sample.varz;
      varz.host = varz.cluster.addr = "0.0.0.0";
      varz.port = 4222;
      varz.cluster.cluster_port = 6222;
      varz.cluster.urls.clear();
      varz.http_port = 0;
      varz.auth_required = true;
      varz.now = time.value_or(varz.now);
      varz.max_payload = 1 << 20;
      varz.mem = 50 << 20;
      varz.ping_interval = std::chrono::minutes(2);
      varz.write_deadline = std::chrono::seconds(10);
      varz.config_load_time = base::WallTime(std::chrono::hours(1));
    }
  }

  mutable manifests::Workload next_ = {};
  mutable cluster::Snapshot now_ = {};
};

// "restart by kubernetes: drain-cut-short"
inline std::string verdict(const manifests::Review& review) {
  const auto ids = support::problem_ids(blocking(review.findings, review.plan.policy.accept));
  return fmt::format("{} by {}{}{}",
                     name_of(review.effect),
                     name_of(review.agent),
                     ids.empty() ? "" : ": ",
                     base::join({ids.begin(), ids.end()}, ", "));
}

// All that the output could show.
inline std::string text_of(const manifests::Review& review) {
  auto text = base::join(review.changes, "\n");
  for (const auto& finding : review.findings)
    text += "\n" + to_line(finding);
  return text;
}

}  // namespace release_fixture
