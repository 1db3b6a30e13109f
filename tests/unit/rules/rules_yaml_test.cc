// SPDX-License-Identifier: Apache-2.0

// Tests when each rule of src/rules/rules.yaml applies.
#include "tests/unit/rules/rules_fixture.h"

using namespace rules_fixture;

TEST_SUITE_BEGIN("rules");

TEST_CASE("2.12 to 2.15 with JetStream is blocked by existing or possible replicated mirrors") {
  const auto plain = cluster("2.12.4", "2.15.1");
  CHECK(problems(plain) == Ids{"series-skipped"});
  CHECK(problems(with(plain, kStream)) == Ids{"series-skipped"});
  const auto mirrored = with(plain, kMirror);
  CHECK(problems(mirrored) == Ids{"raft-delete-range", "series-skipped"});
  CHECK(names(mirrored, "raft-delete-range", "APP/COPY"));
  CHECK(names(mirrored, "raft-delete-range", "2.14"));
}

TEST_CASE("2.15 is allowed via 2.14, without JetStream, on one server or with the flag off") {
  CHECK(problems(with(cluster("2.12.4", "2.14.8"), kMirror)).empty());
  CHECK(problems(with(cluster("2.14.8", "2.15.1"), kMirror)).empty());
  CHECK(problems(core("2.10.27", "2.15.1")).empty());
  CHECK(problems(core("2.9.10", "2.15.1")).empty());
  auto single = cluster("2.10.27", "2.15.1");
  for (auto& server : single.servers)
    server.jetstream = server.name == "A";
  CHECK(verdict(single, "series-skipped") == "");
  auto off = with_config(with(cluster("2.12.4", "2.15.1"), kMirror), kFlagOff);
  CHECK(verdict(off, "raft-delete-range") == "");
  off.servers[1].config = config("server_name: B\n");
  CHECK(verdict(off, "raft-delete-range") == "error");
}

TEST_CASE("turning delete ranges off leaves only risks") {
  const auto off = with_config(with(cluster("2.10.27", "2.15.1"), kMirror), kFlagOff);
  CHECK(problems(off) == Ids{"config-blocks-rollback", "series-skipped"});
}

TEST_CASE("running three versions at once is a risk") {
  auto facts = core("2.10.25", "2.10.27");
  facts.servers[2].version = "2.10.27";
  CHECK(verdict(facts, "three-versions") == "");
  facts.servers[2].version = "2.10.26";
  CHECK(verdict(facts, "three-versions") == "risk");
}

TEST_CASE("enabling js_raft_delete_range blocks an upgrade from 2.12 to 2.14") {
  const auto on =
      with_config(cluster("2.12.4", "2.14.8"), "feature_flags { js_raft_delete_range: on }\n");
  CHECK(verdict(on, "raft-delete-range") == "error");
  CHECK(verdict(cluster("2.12.4", "2.14.8"), "raft-delete-range") == "");
}

TEST_CASE("a store of 2.10 or later cannot be downgraded below 2.9.22") {
  CHECK(verdict(cluster("2.15.1", "2.9.10"), "store-before-tombstones") == "error");
  CHECK(verdict(cluster("2.10.27", "2.9.21"), "store-before-tombstones") == "error");
  CHECK(verdict(cluster("2.10.27", "2.9.22"), "store-before-tombstones") == "");
  CHECK(verdict(cluster("2.9.25", "2.9.10"), "store-before-tombstones") == "");
  CHECK(verdict(core("2.15.1", "2.9.10"), "store-before-tombstones") == "");
}

TEST_CASE("stream settings that the target version does not support are reported") {
  const AssetFacts with_ttl{.name = "APP/TTL", .level = 1};
  const AssetFacts scheduled{.name = "APP/LATER", .level = 2};
  CHECK(verdict(with(cluster("2.15.1", "2.10.27"), with_ttl), "settings-dropped") == "error");
  CHECK(verdict(with(cluster("2.12.4", "2.11.8"), scheduled), "settings-dropped") == "error");
  CHECK(verdict(with(cluster("2.12.4", "2.11.8"), with_ttl), "settings-dropped") == "");
  CHECK(verdict(with(cluster("2.12.4", "2.11.9"), scheduled), "assets-offline") == "risk");
  CHECK(verdict(with(cluster("2.15.1", "2.10.27"), kStream), "settings-dropped") == "");
  CHECK(names(with(cluster("2.10.27", "2.14.8"), with_ttl), "no-rollback", "APP/TTL"));
  CHECK(names(with(cluster("2.15.1", "2.10.27"), with_ttl), "settings-dropped", "APP/TTL"));
}

TEST_CASE("2.9 drops settings that 2.10 introduced") {
  const auto filtered = consumer(kStream, R"({"filter_subjects":["a","b"]})");
  CHECK(verdict(with(cluster("2.10.27", "2.9.25"), filtered), "settings-dropped") == "error");
  CHECK(verdict(with(cluster("2.10.27", "2.9.25"), kStream), "settings-dropped") == "");
  CHECK(verdict(with(cluster("2.9.25", "2.10.27"), filtered), "no-rollback") == "risk");
}

TEST_CASE("a downgrade reports the store index, the minor version and unfinished moves") {
  const auto down = cluster("2.15.1", "2.10.27");
  CHECK(verdict(down, "store-index") == "note");
  CHECK(verdict(down, "desired-state") == "note");
  CHECK(verdict(cluster("2.12.5", "2.12.1"), "store-index") == "");
  CHECK(verdict(cluster("2.15.1", "2.14.8"), "store-index") == "");
  CHECK(verdict(cluster("2.15.1", "2.14.8"), "desired-state") == "");
  CHECK(verdict(cluster("2.10.27", "2.15.1"), "store-index") == "");  // only a rollback would
}

TEST_CASE("upgrades to 2.12 and 2.15 report the new restrictions on clients") {
  CHECK(verdict(cluster("2.12.4", "2.15.1"), "desired-state") == "note");
  CHECK(verdict(cluster("2.14.7", "2.15.1"), "desired-state") == "");
  const auto many = stream("APP/KV", R"({"consumer_count":1000})");
  const auto few = stream("APP/KV", R"({"consumer_count":999})");
  CHECK(verdict(with(cluster("2.14.8", "2.15.1"), many), "consumer-limit") == "risk");
  CHECK(verdict(with(cluster("2.14.8", "2.15.1"), few), "consumer-limit") == "");
  CHECK(verdict(with(cluster("2.15.1", "2.15.2"), many), "consumer-limit") == "");
}

TEST_CASE("streams that can fill up are reported before 2.10 runs together with 2.14") {
  const auto capped =
      stream("APP/CAPPED", R"({"retention":"limits","discard":"new","max_bytes":1000})");
  const auto full = stream("APP/FULL", R"({"near_max_bytes":true})");
  const auto once = stream("APP/ONCE", R"({"discard_new_per_subject":true})");
  CHECK(verdict(with(cluster("2.10.27", "2.15.1"), once), "stream-full") == "risk");
  CHECK(verdict(with(cluster("2.9.10", "2.10.27"), full), "stream-full") == "risk");
  CHECK(verdict(with(cluster("2.10.5", "2.10.27"), full), "stream-full") == "");
  CHECK(verdict(cluster("2.10.27", "2.14.8"), "series-skipped") == "risk");
  CHECK(verdict(cluster("2.12.4", "2.14.8"), "series-skipped") == "");
  CHECK(verdict(with(cluster("2.10.27", "2.15.1"), full), "stream-full") == "risk");
  CHECK(verdict(with(cluster("2.10.27", "2.15.1"), capped), "stream-full") == "");
  CHECK(verdict(with(cluster("2.10.27", "2.15.1"), capped), "discard-new") == "note");
  CHECK(verdict(with(cluster("2.12.5", "2.15.1"), capped), "discard-new") == "");
  CHECK(verdict(cluster("2.10.27", "2.15.1"), "discard-new") == "");
}

TEST_CASE("a consumer that could not be recreated after the upgrade is a risk") {
  const auto queue = stream("APP/JOBS", R"({"retention":"workqueue"})");
  const auto fewer = consumer(queue, R"({"other_replica_count":true})");
  CHECK(verdict(with(with(cluster("2.9.10", "2.10.27"), queue), fewer), "consumer-replicas") ==
        "risk");
  CHECK(verdict(with(with(cluster("2.9.15", "2.10.27"), queue), fewer), "consumer-replicas") == "");
  CHECK(verdict(cluster("2.9.10", "2.10.27"), "consumer-replicas") == "");
}

TEST_CASE("a defective target release is a risk only for affected clusters") {
  for (const auto* version : {"2.10.19", "2.10.25", "2.9.12", "2.9.7"}) {
    CAPTURE(version);
    CHECK(verdict(cluster("2.9.5", version), "defective-release") == "risk");
  }
  CHECK(verdict(core("2.10.18", "2.10.19"), "defective-release") == "");
  CHECK(verdict(cluster("2.10.18", "2.10.20"), "defective-release") == "");
  CHECK(verdict(cluster("2.10.19", "2.10.27"), "defective-release") == "");
}

TEST_CASE("prereleases are reported, packager suffixes are not") {
  for (const auto* version : {"2.12.0-RC.1", "2.15.0-dev", "2.12.0-preview.2", "2.11.0-beta.1"})
    CHECK(verdict(core("2.10.27", version), "prerelease") == "note");
  CHECK(verdict(core("2.10.27", "2.11.1-binary"), "prerelease") == "");
  CHECK(verdict(core("2.10.27", "2.11.1"), "prerelease") == "");
}

TEST_CASE("route pools of several sizes are refused up to 2.11.1") {
  auto facts = core("2.10.20", "2.10.27");
  for (auto& server : facts.servers)
    server.pool_size = server.name == "D" ? 5 : 3;
  CHECK(verdict(facts, "pool-sizes") == "error");
  facts.target = "2.11.2";
  CHECK(verdict(facts, "pool-sizes") == "");
  facts.target = "2.10.27";
  auto two_clusters = facts;
  two_clusters.servers[2].cluster = "other";
  CHECK(verdict(two_clusters, "pool-sizes") == "");
  facts.servers[2].pool_size = 3;
  CHECK(verdict(facts, "pool-sizes") == "");
}

TEST_CASE("names with spaces are refused from 2.11 on") {
  auto facts = core("2.10.27", "2.11.9");
  CHECK(verdict(facts, "names-with-spaces") == "");
  for (auto& server : facts.servers)
    server.cluster = "my cluster";
  CHECK(verdict(facts, "names-with-spaces") == "error");
  facts.target = "2.10.28";
  CHECK(verdict(facts, "names-with-spaces") == "");
}

TEST_CASE("releases whose /healthz has side effects get a note") {
  CHECK(verdict(cluster("2.10.18", "2.10.23"), "healthz-side-effects") == "note");
  CHECK(verdict(cluster("2.10.18", "2.10.24"), "healthz-side-effects") == "note");
  CHECK(verdict(cluster("2.9.10", "2.9.17"), "healthz-side-effects") == "note");
  CHECK(verdict(cluster("2.10.18", "2.10.25"), "healthz-side-effects") == "");
}

TEST_CASE("an ordinary cluster gets only notes that may need action") {
  const auto busy = stream("APP/ORDERS", R"({"publishers":true})");
  CHECK(evaluate(core("2.9.10", "2.15.1")).empty());
  CHECK(evaluate(with(cluster("2.9.10", "2.10.27"), busy)).size() == 2);  // both are risks
}

TEST_CASE("retained MQTT messages are at risk while 2.9 runs with a later release") {
  const auto retained = stream("APP/$MQTT_rmsgs", R"({"mqtt_retained":true})");
  CHECK(verdict(with(cluster("2.9.25", "2.10.27"), retained), "mqtt-retained") == "risk");
  CHECK(verdict(with(cluster("2.10.27", "2.15.1"), retained), "mqtt-retained") == "");
  CHECK(verdict(cluster("2.9.25", "2.10.27"), "mqtt-retained") == "");
}

TEST_CASE("a draining server counts twice only against a connection limit") {
  const std::string limits = "accounts { APP { limits { max_conn: 100 } } }\n";
  CHECK(verdict(with_config(core("2.10.27", "2.12.4"), limits), "lame-duck-counts-twice") ==
        "note");
  CHECK(verdict(with_config(core("2.11.11", "2.12.4"), limits), "lame-duck-counts-twice") == "");
  // Not affected without a limit.
  CHECK(verdict(core("2.10.27", "2.12.4"), "lame-duck-counts-twice") == "");
}

TEST_CASE("gateway and cipher suite notes apply only to configs with those settings") {
  const auto up = core("2.10.27", "2.12.4");
  CHECK(verdict(up, "gateway-queue-interest") == "");
  CHECK(verdict(with_config(up, "gateway { name: east }\n"), "gateway-queue-interest") == "note");
  CHECK(verdict(up, "insecure-cipher-suites") == "");
  CHECK(verdict(with_config(up, "tls { cipher_suites: [\"TLS_RSA_WITH_RC4_128_SHA\"] }\n"),
                "insecure-cipher-suites") == "note");
}

TEST_CASE("a config key is rejected for older releases, in upgrades and rollbacks") {
  struct Row {
    const char* config;
    const char* refuses;
    const char* takes;
  };

  const Row rows[] = {
      {"cluster { compression: accept }\n", "2.9.25", "2.10.0"},
      {"tls { handshake_first: true }\n", "2.10.3", "2.10.4"},
      {"max_closed_clients: 5\n", "2.10.25", "2.10.26"},
      {"jetstream { strict: false }\n", "2.10.27", "2.11.0"},
      {"trace_headers: true\n", "2.11.1", "2.11.2"},
      {"write_timeout: close\n", "2.12.1", "2.11.11"},
      {"server_metadata { a: b }\n", "2.11.11", "2.12.0"},
      {"proxy_protocol: true\n", "2.12.1", "2.12.2"},
      {"feature_flags { js_ack_fc_v2: true }\n", "2.12.8", "2.14.0"},
      {"jetstream { limits { default_max_consumers: 5 } }\n", "2.14.8", "2.15.0"},
  };
  for (const auto& row : rows) {
    CAPTURE(row.config);
    const auto problems_with = [&](const char* runs, const char* target) {
      return problems(with_config(core(runs, target), row.config));
    };
    CHECK(problems_with("2.15.9", row.refuses) == Ids{"config-too-new"});
    CHECK(problems_with("2.15.9", row.takes).empty());
    CHECK(problems_with(row.refuses, "2.15.9") == Ids{"config-blocks-rollback"});
    CHECK(problems_with(row.takes, "2.15.9").empty());
    CHECK(problems(core(row.refuses, "2.15.9")).empty());
  }
}

TEST_SUITE_END();
