// SPDX-License-Identifier: Apache-2.0

// Tests the rules that depend on a config or on settings: one cluster that is exposed, and a similar
// one that is not.
#include "tests/unit/rules/rules_fixture.h"

using namespace rules_fixture;

namespace {

// Settings are the fields of a JSON object. A cluster has the stream APP/S, and leaf nodes.
struct Setup {
  std::string stream = {};
  std::string consumer = {};  // empty: there is none
  std::string config = {};
};

struct Exposure {
  const char* id;
  std::pair<const char*, const char*> releases;
  std::pair<const char*, const char*> safe_releases;
  Setup exposed;
  Setup healthy;
};

Facts cluster_with(const std::pair<const char*, const char*>& releases, const Setup& setup) {
  const auto own = stream("APP/S", "{" + setup.stream + "}");
  auto facts = with_config(with(cluster(releases.first, releases.second), own), setup.config);
  if (!setup.consumer.empty()) facts = with(facts, consumer(own, "{" + setup.consumer + "}"));
  facts.servers.front().has_leaf_nodes = true;
  return facts;
}

const std::string kQueue = R"("retention":"workqueue","num_replicas":3,)";
const std::string kFiltered = R"("sourced_by":[{"name":"S"},{"filter_subject":"due"}])";
const std::string kInterest = R"("retention":"interest","num_replicas":3)";
const std::string kOnDisk = R"("storage":"file",)";
const std::string kHub = "leafnodes { port: 7422 }\n";

const std::vector<Exposure> kExposures = {
    {"snapshot-request",
     {"2.14.2", "2.14.11"},
     {"2.14.3", "2.14.11"},
     {R"("num_replicas":3,"publishers":true)"},
     {R"("num_replicas":3)"}},
    {"idle-consumers",
     {"2.14.11", "2.15.4"},
     {"2.15.1", "2.15.4"},
     {R"("max_consumers":9)", R"("inactive_threshold":5)"},
     {R"("max_consumers":-1)", R"("inactive_threshold":5)"}},
    {"rejected-settings",
     {"2.14.9", "2.15.4"},
     {"2.14.10", "2.15.4"},
     {.consumer = R"("deliver_subject":"$JS.EVENT.a")"},
     {.consumer = R"("deliver_subject":"$JS.S.a")"}},
    {"rejected-settings",
     {"2.15.2", "2.15.3"},
     {"2.15.1", "2.15.2"},
     {R"("republish":{"dest":"$JS.API.a"})"},
     {R"("republish":{"dest":"a"})"}},
    {"rejected-settings",
     {"2.10.29", "2.11.17"},
     {"2.10.27", "2.10.29"},
     {R"x("subject_transform":{"dest":"a.{{left(1,2)}}"})x"},
     {R"("subject_transform":{"dest":"left.$1"})"}},
    {"rejected-config",
     {"2.14.9", "2.14.11"},
     {"2.14.8", "2.14.9"},
     {.config = "jetstream { domain: EVENT }"},
     {.config = "jetstream { domain: event }"}},
    {"rejected-config",
     {"2.15.1", "2.15.2"},
     {"2.15.0", "2.15.1"},
     {.config = "mqtt { tls { ocsp_peer: true } }"},
     {.config = "mqtt { tls { ocsp_peer: true, verify: true } }"}},
    {"rejected-connections",
     {"2.14.11", "2.15.3"},
     {"2.14.11", "2.15.4"},
     {.config = "leafnodes { port: 7422, no_advertise: true }"},
     {.config = kHub}},
    {"rejected-connections",
     {"2.14.7", "2.14.8"},
     {"2.14.8", "2.14.9"},
     {.config = "leafnodes { remotes: [{ proxy { url: 'https://p' } }] }"},
     {.config = "leafnodes { remotes: [{ proxy { url: 'http://p' } }] }"}},
    {"callout-limits",
     {"2.15.2", "2.15.4"},
     {"2.15.3", "2.15.4"},
     {.config = "authorization { auth_callout { issuer: a } }"},
     {.config = "authorization { user: a }"}},
    {"skipped-messages",
     {"2.14.5", "2.14.11"},
     {"2.14.6", "2.14.11"},
     {R"("publishers":true)", R"("deliver_subject":"a","max_deliver":3,"ack_policy":"explicit")"},
     {R"("publishers":true)", R"("max_deliver":3,"ack_policy":"explicit")"}},
    {"interest-purge",
     {"2.14.5", "2.14.9"},
     {"2.14.5", "2.14.10"},
     {kInterest + R"(,"consumer_count":2,"has_messages":true)"},
     {kInterest + R"(,"consumer_count":1,"has_messages":true)"}},
    {"restart-damages-stream",
     {"2.15.0", "2.15.0"},
     {"2.15.0", "2.15.1"},
     {kOnDisk + kInterest + R"(,"consumer_count":1)", "", "jetstream { sync_interval: always }"},
     {kOnDisk + kInterest + R"(,"consumer_count":1)", "", "jetstream { sync_interval: 1s }"}},
    {"raft-delete-range",
     {"2.12.15", "2.16.0"},
     {"2.12.15", "2.15.4"},
     {R"("mirror":{"name":"A"},"num_replicas":3)", "", kFlagOff},
     {R"("num_replicas":3)", "", kFlagOff}},
    {"config-too-new",
     {"2.15.4", "2.15.3"},
     {"2.15.4", "2.15.4"},
     {.config = "max_connect_line: 65536"},
     {.config = "max_control_line: 65536"}},
    {"scheduled-messages",
     {"2.12.15", "2.14.5"},
     {"2.12.15", "2.14.6"},
     {kQueue + R"("allow_msg_schedules":true,)" + kFiltered},
     {kQueue + R"("allow_msg_schedules":true,"sourced_by":[{"name":"S"}])"}},
    {"scheduled-messages",
     {"2.12.15", "2.14.0"},
     {"2.12.11", "2.12.15"},
     {kQueue + R"("consumer_count":0,"has_messages":true,)" + kFiltered},
     {kQueue + R"("consumer_count":1,"has_messages":true,)" + kFiltered}},
    {"cluster-traffic",
     {"2.12.3", "2.12.15"},
     {"2.11.17", "2.12.15"},
     {.config = "accounts { A {}, B { jetstream { cluster_traffic: owner } } }"},
     {.config = "accounts { A {}, B { jetstream { cluster_traffic: system } } }"}},
    {"edited-filter",
     {"2.12.3", "2.12.15"},
     {"2.12.4", "2.12.15"},
     {kInterest, R"("filter_subjects":["a","b"])"},
     {kInterest, R"("filter_subjects":["a"])"}},
    {"edited-filter",
     {"2.10.27", "2.10.27"},
     {"2.11.12", "2.11.12"},
     {kInterest, R"("filter_subjects":["a","b"])"},
     {R"("retention":"limits","num_replicas":3)", R"("filter_subjects":["a","b"])"}},
    {"rejected-settings",
     {"2.9.10", "2.10.27"},
     {"2.9.10", "2.9.25"},
     {R"("subjects":["a","$SYS.SERVER.>"])"},
     {R"("subjects":["a","$SYS.ACCOUNT.>","$JS.EVENT.>"])"}},
    {"rejected-settings",
     {"2.9.10", "2.10.27"},
     {"2.9.10", "2.10.16"},
     {R"("subjects":[">"],"no_ack":true,"num_replicas":3)"},
     {R"("subjects":[">"],"no_ack":true,"num_replicas":1)"}},
    {"rejected-settings",
     {"2.10.27", "2.10.29"},
     {"2.10.27", "2.11.1"},
     {R"("subjects":["*.orders"])"},
     {R"("subjects":["orders.*","*"])"}},
    {"rejected-settings",
     {"2.11.17", "2.12.15"},
     {"2.11.9", "2.11.17"},
     {.consumer = R"("priority_groups":["a"])"},
     {.consumer = R"("priority_groups":["a"],"priority_policy":"overflow")"}},
    {"rejected-settings",
     {"2.11.17", "2.12.15"},
     {"2.11.9", "2.11.17"},
     {.consumer = R"("ack_wait":-1)"},
     {.consumer = R"("ack_wait":30000000000,"backoff":[1,2],"max_deliver":-1)"}},
    {"rejected-settings",
     {"2.12.3", "2.12.15"},
     {"2.12.3", "2.14.1"},
     {R"("allow_msg_schedules":true,"discard":"new")"},
     {R"("allow_msg_schedules":true,"discard":"old")"}},
    {"rejected-settings",
     {"2.12.15", "2.14.5"},
     {"2.11.17", "2.12.15"},
     {R"("template_owner":"T")"},
     {}},
    {"rejected-connections",
     {"2.12.3", "2.12.15"},
     {"2.12.3", "2.12.4"},
     {.config = "MAX_CONNECTIONS: 0"},
     {.config = "max_connections: 100"}},
    {"rejected-connections",
     {"2.14.7", "2.15.1"},
     {"2.12.15", "2.14.7"},
     {.config = "leafnodes { port: 7422, no_advertise: true }"},
     {.config = kHub + "cluster { no_advertise: true }"}},
    {"rejected-connections",
     {"2.11.17", "2.12.1"},
     {"2.11.17", "2.12.2"},
     {.config = kHub + "authorization { token: a }"},
     {.config = kHub + "authorization { users: [{ user: a }] }"}},
    {"leaf-auth-required",
     {"2.11.17", "2.12.15"},
     {"2.12.3", "2.12.15"},
     {.config = kHub + "authorization { users: [{ user: a }] }"},
     {.config = kHub + "accounts { A { users: [{ user: a }] } }"}},
    {"restart-damages-stream",
     {"2.10.27", "2.10.27"},
     {"2.10.27", "2.10.29"},
     {kOnDisk + R"("first_seq":9,"has_initial_message":true)"},
     {kOnDisk + R"("first_seq":9)"}},
    {"restart-damages-stream",
     {"2.9.25", "2.10.29"},
     {"2.10.29", "2.11.6"},
     {kOnDisk + R"("is_unused":true)", "", "jetstream { key: a }"},
     {kOnDisk + R"("is_unused":true)", "", "jetstream { store_dir: a }"}},
    {"restart-damages-stream",
     {"2.10.29", "2.10.29"},
     {"2.10.29", "2.11.7"},
     {kOnDisk + R"("compression":"s2")", "", "jetstream { key: b, prev_key: a }"},
     {kOnDisk + R"("compression":"none")", "", "jetstream { key: b, prev_key: a }"}},
    {"restart-damages-stream",
     {"2.12.8", "2.12.15"},
     {"2.12.10", "2.12.15"},
     {kOnDisk + R"("max_msgs_per_subject":1)"},
     {kOnDisk + R"("max_msgs_per_subject":-1)"}},
    {"restart-damages-stream",
     {"2.12.10", "2.12.10"},
     {"2.12.11", "2.12.11"},
     {kOnDisk + R"("max_msgs_per_subject":5)"},
     {R"("storage":"memory","max_msgs_per_subject":5)"}},
    {"restart-damages-stream",
     {"2.14.4", "2.14.4"},
     {"2.14.4", "2.14.5"},
     {kOnDisk + R"("num_replicas":1)"},
     {kOnDisk + R"("num_replicas":3)"}},
    {"memory-stream-catch-up",
     {"2.9.10", "2.10.27"},
     {"2.10.26", "2.10.27"},
     {R"("storage":"memory","max_msgs":5)"},
     {R"("storage":"memory","max_msgs":-1)"}},
    {"consumer-limit",
     {"2.14.7", "2.15.1"},
     {"2.14.5", "2.14.7"},
     {R"("consumer_count":1000,"max_consumers":-1)"},
     {R"("consumer_count":1001,"max_consumers":5000)"}},
    {"gateway-queue-interest",
     {"2.10.27", "2.10.27"},
     {"2.10.29", "2.10.29"},
     {.config = "gateway { name: east }"},
     {}},
};

}  // namespace

TEST_SUITE("rules: exposure") {
  TEST_CASE("a rule applies only if both its versions and its settings match") {
    for (const auto& row : kExposures) {
      INFO(row.id, ": ", row.exposed.stream, row.exposed.consumer, row.exposed.config);
      CHECK(verdict(cluster_with(row.releases, row.exposed), row.id) != "");
      CHECK(verdict(cluster_with(row.releases, row.healthy), row.id) == "");
      CHECK(verdict(cluster_with(row.safe_releases, row.exposed), row.id) == "");
    }
  }

  TEST_CASE("the rules for leaf nodes do not apply while none is connected") {
    const auto facts = cluster("2.14.7", "2.15.1");
    CHECK(problems(with_config(facts, "leafnodes { port: 7422, no_advertise: true }")).empty());
  }

  TEST_CASE("a startup defect also affects a rollback, but not a reload") {
    const Setup setup{kOnDisk + R"("has_initial_message":true)"};
    CHECK(problems(cluster_with({"2.10.27", "2.10.29"}, setup)) == Ids{"no-rollback"});
    auto reload = cluster_with({"2.10.27", "2.10.27"}, setup);
    reload.restarts = false;
    CHECK(problems(reload).empty());
  }

  TEST_CASE(
      "while a server is not responding, a rare setting counts only if another server reports it") {
    auto facts = cluster_with({"2.12.3", "2.12.15"}, {kInterest, R"("filter_subjects":["a","b"])"});
    const auto assets = *std::exchange(facts.assets, std::nullopt);
    CHECK(verdict(facts, "edited-filter") == "");
    facts.seen_assets = assets;
    CHECK(names(facts, "edited-filter", "APP/S/C"));
  }

  TEST_CASE("finishing the upgrade resolves cluster-traffic, but not series-skipped") {
    const auto& catalog = rules::built_in_rules();
    CHECK(catalog.find("cluster-traffic")->ends_with_upgrade);
    CHECK_FALSE(catalog.find("series-skipped")->ends_with_upgrade);
  }
}
