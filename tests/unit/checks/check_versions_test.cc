// SPDX-License-Identifier: Apache-2.0
#include "checks/rollback_blocker.h"
#include "checks/version_checks.h"
#include "tests/unit/checks/check_fixture.h"

#include <doctest/doctest.h>

using support::finds;
using support::Ids;
using support::problem_ids;

namespace {

void enable_jetstream(CheckFixture& fixture, const nats::Jsz& jsz = {}) {
  for (const auto* node : {"A", "B"})
    fixture.cluster.change(node, [&](auto& server) { server.jsz = jsz; });
}

// Returns a stream with these settings, as natsctl reads it from /jsz.
nats::StreamDetail stream(const std::string& name, const std::string& settings) {
  const auto jsz = nats::Jsz::from_json(*base::Json::parse(
      R"({"server_id":"A","account_details":[{"name":"APP","stream_detail":[{"name":")" + name +
      R"(","config":)" + settings + "}]}]}"));
  REQUIRE(jsz);
  return jsz->account_details.at(0).stream_detail.at(0);
}

}  // namespace

TEST_SUITE("checks: versions") {
  TEST_CASE_FIXTURE(
      CheckFixture,
      "a restart of a half-upgraded cluster reports the servers still to be upgraded") {
    release_change = playbook::ReleaseChange::none;
    cluster.change("A", [&](auto& server) { server.version = plan.release.version; });
    const auto found = findings(checks::check_release_change);
    CHECK(finds(found, "half-upgraded", "B"));
    CHECK_FALSE(finds(found, "half-upgraded", "A"));
    CHECK_FALSE(finds(found, "wrong-playbook"));
  }

  TEST_CASE_FIXTURE(CheckFixture, "the version change must match what the playbook requires") {
    using playbook::ReleaseChange;
    const auto found_with = [&](ReleaseChange change) {
      release_change = change;
      return findings(checks::check_release_change);
    };
    CHECK(found_with(ReleaseChange::any).empty());
    CHECK(finds(found_with(ReleaseChange::none), "wrong-playbook", "A"));
    CHECK(finds(found_with(ReleaseChange::downgrade), "wrong-playbook", "B"));
    plan.release.version = "2.9.9";
    CHECK(found_with(ReleaseChange::downgrade).empty());
    CHECK(problem_ids(found_with(ReleaseChange::any)) == support::Ids{"downgrade"});
    plan.release.version = "2.9.10";
    CHECK(found_with(ReleaseChange::none).empty());
  }

  TEST_CASE_FIXTURE(CheckFixture,
                    "a restart may install the release of the template, and no other") {
    release_change = playbook::ReleaseChange::none;
    const auto with_template = [&](const std::string& image) {
      for (const auto* node : {"A", "B"}) {
        host(node).state.running->image = "nats:2.9.10";
        host(node).state.next_image = image;
      }
      auto found = findings(checks::check_pending_release);
      findings::append(found, findings(checks::check_release_change));
      return support::problem_ids(found);
    };
    plan.release.image = "nats:2.10.27";
    CHECK(with_template("nats:2.10.27").empty());
    CHECK(with_template("nats:2.11.0") == support::Ids{"pending-version", "wrong-playbook"});
    host("A").state.next_image = "nats:2.10.27";  // and B is held
    host("B").state.next_image = "nats:2.9.10";
    CHECK(findings(checks::check_pending_release).empty());
    plan.release = {"2.9.10", {}, ""};
    CHECK(with_template("nats:2.9.10").empty());
    CHECK(with_template("nats:2.10.27") == support::Ids{"pending-version"});
    // An upgrade that finds all servers up to date.
    release_change = playbook::ReleaseChange::any;
    steps.list = {make_step("verify", "")};
    CHECK(with_template("nats:2.9.10").empty());
    CHECK(with_template("nats:2.9.9") == support::Ids{"pending-version"});
  }

  TEST_CASE_FIXTURE(CheckFixture,
                    "an older Pod template is a risk unless it reverts an unfinished rollout") {
    release_change = playbook::ReleaseChange::none;
    plan.release = {.version = "2.9.9", .binary = {}, .sha256 = {}, .image = "nats:2.9.9"};
    for (const auto* node : {"A", "B"})
      host(node).state.next_image = plan.release.image;
    CHECK(problem_ids(findings(checks::check_release_change)) == support::Ids{"downgrade"});
    SUBCASE("a Pod still runs that version") {
      cluster.change("A", [](auto& server) { server.version = "2.9.9"; });
    }
    SUBCASE("the run of the rollout is taken over") {
      plan.policy.accept.add("unfinished-run:20270101-121003-demo");
    }
    CHECK(findings(checks::check_release_change).empty());
  }

  TEST_CASE_FIXTURE(CheckFixture, "requests that 2.12 will reject are found in the logs of 2.11") {
    const std::string started = "[7] [INF] Starting nats-server\n";
    const std::string warning =
        "[7] [WRN] 10.0.0.9:5 - cid:9 - Invalid JetStream request 'APP > "
        "$JS.API.CONSUMER.CREATE.ORDERS.x': json: unknown field \"rate_limit\"\n";
    enable_jetstream(*this);
    plan.release.version = "2.12.15";
    const auto found_with = [&](const std::string& version, const std::string& log) {
      for (const auto* node : {"A", "B"}) {
        cluster.change(node, [&](auto& server) { server.version = version; });
        host(node).outcome = {1, ""};  // it has no log file
        host(node).output = log;
      }
      return findings(checks::check_invalid_requests);
    };
    CHECK(finds(found_with("2.11.17", warning), "invalid-requests", "APP"));
    CHECK(found_with("2.11.17", started).empty());
    CHECK(found_with("2.12.3", warning).empty());
    // A log that is unreadable, incomplete or from an older version proves nothing.
    for (const auto& found : {found_with("2.11.17", ""), found_with("2.10.27", started)}) {
      CHECK(finds(found, "strict-api", "A"));
      CHECK(problem_ids(found).empty());
    }

    SUBCASE("the target accepts them") {
      plan.release.version = "2.11.18";
    }
    SUBCASE("the config keeps accepting them") {
      for (const auto& node : plan.nodes)
        dir.file(node.name + ".conf", config_of(node) + "jetstream { strict: false }");
    }
    CHECK(found_with("2.11.17", warning).empty());
  }

  TEST_CASE_FIXTURE(CheckFixture, "a config that the running binary rejects is a risk") {
    CHECK(problem_ids(findings(checks::check_versions)).empty());
    host("B").outcome = {1, "b.conf:1:1: unknown field \"new\"\n"};
    CHECK(problem_ids(findings(checks::check_versions)) == Ids{"config-blocks-rollback"});
    host("B").fail["run"] = "no such program";
    CHECK(finds(findings(checks::check_versions), "not-checked", "B"));
  }

  TEST_CASE_FIXTURE(CheckFixture, "rules depend on the streams, and missing data matches none") {
    plan.release.version = "2.15.1";
    nats::Jsz jsz;
    enable_jetstream(*this, jsz);
    CHECK_FALSE(finds(findings(checks::check_versions), "raft-delete-range"));
    SUBCASE("a replicated mirror") {
      jsz.account_details = {{.name = "APP", .stream_detail = {{.name = "COPY"}}}};
      jsz.account_details[0].stream_detail[0] =
          stream("COPY", R"({"num_replicas":3,"mirror":{"name":"ORDERS"}})");
    }
    SUBCASE("no data is no risk") {
      jsz.disabled = true;
    }
    enable_jetstream(*this, jsz);
    CHECK(finds(findings(checks::check_versions), "raft-delete-range") != jsz.disabled);
  }

  TEST_CASE_FIXTURE(
      CheckFixture,
      "the origin of a source is looked up in the same account unless it is external") {
    plan.release.version = "2.14.5";
    const auto timers = stream(
        "TIMERS", R"({"retention":"workqueue","num_replicas":3,"allow_msg_schedules":true})");
    const auto is_found = [&](const std::string& account, const std::string& settings) {
      nats::Jsz jsz;
      jsz.account_details = {{.name = "APP", .stream_detail = {timers}},
                             {.name = account, .stream_detail = {stream("DUE", settings)}}};
      enable_jetstream(*this, jsz);
      return finds(findings(checks::check_versions), "scheduled-messages");
    };
    CHECK(is_found("APP", R"({"sources":[{"name":"TIMERS","filter_subject":"due"}]})"));
    CHECK(is_found("APP", R"({"mirror":{"name":"TIMERS","filter_subject":"due"}})"));
    CHECK(is_found(
        "B", R"({"mirror":{"name":"TIMERS","filter_subject":"due","external":{"api":"a"}}})"));
    CHECK_FALSE(is_found("B", R"({"mirror":{"name":"TIMERS","filter_subject":"due"}})"));
    CHECK_FALSE(is_found("APP", R"({"mirror":{"name":"OTHER","filter_subject":"due"}})"));
  }

  TEST_CASE_FIXTURE(CheckFixture,
                    "a stream with first_seq is at risk while it has its first message") {
    nats::Jsz jsz;
    jsz.account_details = {
        {.name = "APP",
         .stream_detail = {stream("IDS", R"({"storage":"file","first_seq":1000})")}}};
    const auto is_found = [&](std::uint64_t first_seq) {
      jsz.account_details[0].stream_detail[0].state.first_seq = first_seq;
      enable_jetstream(*this, jsz);
      return finds(findings(checks::check_versions), "restart-damages-stream");
    };
    CHECK(is_found(1000));
    CHECK_FALSE(is_found(1001));
    steps.list = {make_step("verify", "")};  // no server restarts
    CHECK_FALSE(is_found(1000));
  }

  TEST_CASE_FIXTURE(CheckFixture, "a stream's consumers are counted once across all servers") {
    plan.release.version = "2.15.1";
    const auto host_consumers = [&](const char* node, int first, const std::string& domain = {}) {
      auto orders = stream("ORDERS", R"({"num_replicas":2})");
      orders.state.consumer_count = 600;
      for (int i = first; i < first + 600; ++i)
        orders.consumer_detail.push_back({.name = std::to_string(i)});
      nats::Jsz jsz;
      jsz.config.domain = domain;
      jsz.account_details = {{.name = "APP", .stream_detail = {orders}}};
      cluster.change(node, [&](auto& server) { server.jsz = jsz; });
    };
    host_consumers("A", 0);
    host_consumers("B", 399);
    CHECK_FALSE(finds(findings(checks::check_versions), "consumer-limit"));
    host_consumers("B", 400);
    CHECK(finds(findings(checks::check_versions), "consumer-limit"));
    host_consumers("B", 400, "edge");  // a different stream with the same name
    CHECK_FALSE(finds(findings(checks::check_versions), "consumer-limit"));
  }

  TEST_CASE_FIXTURE(CheckFixture, "a rule matches a stream if it matches any of its replicas") {
    nats::Jsz jsz;
    jsz.account_details = {
        {.name = "APP",
         .stream_detail = {stream("IDS", R"({"storage":"file","first_seq":1000})")}}};
    for (const auto* node : {"A", "B"}) {
      auto& state = jsz.account_details[0].stream_detail[0].state;
      state.first_seq = 1001;
      enable_jetstream(*this, jsz);
      state.first_seq = 1000;
      cluster.change(node, [&](auto& server) { server.jsz = jsz; });
      CHECK(finds(findings(checks::check_versions), "restart-damages-stream"));
    }
  }

  TEST_CASE_FIXTURE(CheckFixture, "JetStream is clustered even if the plan has only one member") {
    plan.release.version = "2.15.1";
    nats::Jsz jsz;
    jsz.account_details = {
        {.name = "APP",
         .stream_detail = {stream("COPY", R"({"num_replicas":3,"mirror":{"name":"ORDERS"}})")}}};
    enable_jetstream(*this, jsz);
    SUBCASE("one member of a cluster") {
      plan.nodes.pop_back();
      CHECK(finds(findings(checks::check_versions), "raft-delete-range"));
    }
    SUBCASE("two standalone servers") {
      for (const auto* node : {"A", "B"})
        cluster.change(node, [](auto& server) { server.route.port = 0; });
      CHECK_FALSE(finds(findings(checks::check_versions), "raft-delete-range"));
    }
  }

  TEST_CASE_FIXTURE(CheckFixture,
                    "internal MQTT streams are reported only if they have retained messages") {
    plan.release.version = "2.15.1";
    nats::Jsz jsz;
    jsz.account_details = {
        {.name = "APP",
         .stream_detail = {{.name = "$MQTT_qos2in", .config = {.discard_new_per_subject = true}},
                           {.name = "$MQTT_rmsgs"}}}};
    enable_jetstream(*this, jsz);
    CHECK(problem_ids(findings(checks::check_versions)) == Ids{"no-rollback", "series-skipped"});
    jsz.account_details[0].stream_detail[1].state.last_seq = 1;
    enable_jetstream(*this, jsz);
    CHECK(finds(findings(checks::check_versions), "mqtt-retained"));
  }

  TEST_CASE_FIXTURE(CheckFixture, "on_failure: rollback requires that a rollback is possible") {
    enable_jetstream(*this);
    CHECK(problem_ids(findings(checks::check_versions)) == Ids{"no-rollback"});
    plan.policy.on_failure = plan::OnFailure::rollback;
    CHECK(problem_ids(findings(checks::check_versions)) == Ids{"no-automatic-rollback"});
  }

  TEST_CASE_FIXTURE(CheckFixture, "accepting no-rollback does not permit an unsafe rollback") {
    enable_jetstream(*this);
    plan.policy.accept.add("no-rollback");
    const auto now = cluster.snapshot(clock.now());
    const auto blocker = [&](const std::string& version, bool has_jetstream) {
      return checks::rollback_blocker(
          plan, now, "A", {.version = version, .has_jetstream = has_jetstream});
    };
    CHECK(blocker("2.9.10", true).ends_with("[store-before-tombstones]"));
    CHECK(blocker("2.9.10", false) == "");
    CHECK(blocker("2.9.22", true) == "");
  }

  TEST_CASE("a server's last output shows whether it opened its store") {
    const std::string before =
        "[41] 2026/12/21 21:21:36.1 [INF] Initiating JetStream Shutdown...\n"
        "[41] 2026/12/21 21:21:36.2 [INF] Server Exiting..\n";
    const std::string early = "2026/12/21 21:21:43 error opening file: open /logs/nats.log\n";
    const std::string late =
        "[52] 2026/12/21 21:21:43.1 [INF] Starting JetStream\n"
        "[52] 2026/12/21 21:21:43.2 [FTL] Can't start JetStream\n";
    CHECK(checks::exited_before_opening_store(early, 41));
    CHECK(checks::exited_before_opening_store(before + early, 41));
    // Unknown PID: the output may be from another process.
    CHECK_FALSE(checks::exited_before_opening_store(before + early, 0));
    CHECK_FALSE(checks::exited_before_opening_store(before + late, 41));
    CHECK_FALSE(checks::exited_before_opening_store(before, 41));  // missing output proves nothing
    CHECK_FALSE(checks::exited_before_opening_store("", 41));
    CHECK_FALSE(checks::exited_before_opening_store("panic: runtime error\n", 41));
  }
}
