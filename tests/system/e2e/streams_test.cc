// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "base/proc.h"
#include "base/text.h"
#include "run/exit_code.h"
#include "tests/support/ended_with.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/support/setup.h"
#include "tests/support/wire.h"
#include "tests/system/e2e/jetstream_client.h"
#include "tests/system/e2e/kills.h"
#include "tests/system/e2e/testbed.h"

#include <algorithm>
#include <csignal>

#include <doctest/doctest.h>
#include <fmt/format.h>

using base::Json;
using support::Release;

namespace {

constexpr int kFirstMessages = 50;
constexpr const char* kInMemory = R"({"storage":"memory"})";
constexpr const char* kOneReplica = R"({"num_replicas":1})";

e2e::TestbedOptions three_servers(const std::string& from, const std::string& to) {
  auto options = e2e::quick();
  options.members = {"A", "B", "D"};
  options.from = Release::real(from);
  options.to = Release::real(to);
  options.jetstream = true;
  options.gate_timeout = "60s";
  options.users =
      "accounts { APP { jetstream: enabled, users: [ { user: app, password: app } ] }\n"
      "           SHOP { jetstream: { max_file: 100MB }, users: [ { user: shop, password: shop } ] "
      "} }\n"
      "no_auth_user: app";
  return options;
}

// Three servers with streams in an account for which the plan has no credentials. The plan scales
// every stream, however short its outage would be.
struct Shop {
  // `settings`: further ones in the JetStream block of the servers.
  Shop(const std::string& from, const std::string& to, const std::string& settings = "")
      : testbed(three_servers(from, to)), binary(Release::real(from).binary) {
    for (const std::string node : {"A", "B", "D"}) {
      auto config = testbed.config_of(node);
      testbed.file(node + ".conf", config.insert(config.find("store_dir"), settings));
    }
    testbed.change_plan("use: always", "use: auto");
    testbed.change_plan("policy: {", "policy: { jetstream: { keep_online: all },");
    testbed.accept({"series-skipped", "no-rollback", "duplicate-messages"});
    testbed.up();
    for (const auto* node : {"A", "B", "D"})
      urls.push_back(fmt::format("nats://shop:shop@127.0.0.1:{}", testbed.client_port(node)));
    client.emplace(urls);
  }

  void set_policy(const std::string& keys) const {
    testbed.change_plan("jetstream: {", "jetstream: { " + keys + ",");
  }

  void add_stream(const std::string& name, int replicas, const std::string& more = "") {
    client->make_stream(name, replicas, more);
    client->publish_many(name + ".first", kFirstMessages, 100);
  }

  void add_consumer(const std::string& stream, const std::string& more = "") {
    client->make_consumer(stream, "READER", more);
    client->work(stream, "READER", 20, 10);
  }

  // `name`: STREAM or STREAM.CONSUMER.
  Json info(const std::string& name) {
    const std::string kind = name.find('.') == std::string::npos ? "STREAM" : "CONSUMER";
    Json response;
    support::eventually(name + " responds", [&] {
      response = client->api(kind + ".INFO." + name);
      return response["config"].is_object();
    });
    return response;
  }

  std::int64_t replicas(const std::string& name) {
    return info(name)["config"]["num_replicas"].integer();
  }

  void edit(const std::string& stream, const std::string& key, const Json& value) {
    auto config = info(stream)["config"];
    config.set(key, value);
    client->api("STREAM.UPDATE." + stream, config);
    support::eventually(stream + " is changed",
                        [&] { return info(stream)["config"][key] == value; });
  }

  e2e::CommandOutput expect(int exit_code, const std::vector<std::string>& words) const {
    auto result = testbed.natsctl(words);
    REQUIRE_MESSAGE(result.exit_code == exit_code, result.text);
    return result;
  }

  e2e::CommandOutput expect(run::Reason reason, const std::vector<std::string>& words) const {
    auto result = testbed.natsctl(words);
    REQUIRE_MESSAGE(support::ended_with(result, reason), result.text);
    return result;
  }

  void kill(const std::string& place, const std::vector<std::string>& words) {
    run_until(testbed, words, place);
  }

  std::vector<std::string> upgrade() const { return {"upgrade", "--yes", testbed.plan()}; }

  std::vector<std::string> restart() const { return {"restart", "--yes", testbed.plan()}; }

  // Checks that the streams accept messages during `change`, and keep them and their replica count.
  void check_online(const std::vector<std::string>& streams, const std::function<void()>& change) {
    std::map<std::string, Json> before;
    std::map<std::string, e2e::Traffic> publishers;
    for (const auto& stream : streams) {
      before[stream] = info(stream);
      publishers.try_emplace(stream, urls, stream + ".live");
    }
    change();
    for (const auto& stream : streams) {
      CAPTURE(stream);
      auto& publisher = publishers.at(stream);
      const int confirmed = publisher.finish();
      MESSAGE("longest gap: ", base::format_duration(publisher.longest_gap()));
      // This only tells a pause from an outage. `make bench SUITE=disruption` measures the pauses.
      CHECK(publisher.longest_gap() < std::chrono::seconds(15));
      const auto after = info(stream);
      const auto last = after["state"]["last_seq"].integer();
      CHECK(last >= before[stream]["state"]["last_seq"].integer() + confirmed);
      CHECK(after["state"]["messages"].integer() == (stream.starts_with("KV_") ? 2 : last));
      CHECK(after["config"]["num_replicas"] == before[stream]["config"]["num_replicas"]);
      CHECK(std::ssize(after["cluster"]["replicas"].items()) + 1 == replicas(stream));
    }
  }

  // Restarts the server without the first or second block of the stream's messages.
  void lose_block(const std::string& stream, const std::string& node, int block = 2) {
    const auto blocks =
        testbed.path("jetstream/" + node + "/jetstream/SHOP/streams/" + stream) / "msgs";
    // A publish is confirmed before every follower has stored it.
    support::eventually(node + " has begun the third block",
                        [&] { return std::filesystem::exists(blocks / "3.blk"); });
    const auto pid = testbed.pid_of(node);
    ::kill(pid, SIGINT);
    support::eventually("it exits", [&] { return !base::identify(pid); });
    REQUIRE(std::filesystem::remove(blocks / fmt::format("{}.blk", block)));
    std::filesystem::remove(blocks / "index.db");
    testbed.manual_start(node, binary);
    testbed.wait_for_stable_meta_group();
  }

  void make_leader(const std::string& stream, const std::string& node) {
    const support::Setup setup;  // a restarted 2.10 server sometimes does not rejoin the group
    support::eventually(node + " leads", [&] {
      const auto leader = client->leader(stream);
      if (!leader.empty() && leader != node) client->api("STREAM.LEADER.STEPDOWN." + stream);
      return leader == node;
    });
  }

  // Returns how many sequences of the only stream each server lacks: "0 0 130".
  std::string lacking() const {
    std::vector<std::string> counts;
    for (const auto* node : {"A", "B", "D"}) {
      const auto jsz = support::http_get(testbed.monitor_port(node), "/jsz?streams=1").json();
      for (const auto& account : jsz["account_details"].items()) {
        for (const auto& stream : account["stream_detail"].items()) {
          const auto& state = stream["state"];
          counts.push_back(
              std::to_string(state["last_seq"].integer() - state["messages"].integer()));
        }
      }
    }
    return base::join(counts, " ");
  }

  e2e::Testbed testbed;
  std::filesystem::path binary;  // of the servers at the start
  std::vector<std::string> urls;
  std::optional<e2e::JetStreamClient> client;
};

// D loses a block of ORDERS, which has a consumer with each kind of replica count. `kill`: a place of
// the journal at which the first attempt dies; empty: none.
void check_repair(const std::string& release, const std::string& leader, const std::string& kill) {
  Shop shop(release, release);
  shop.add_stream("ORDERS", 3);
  REQUIRE(shop.client->publish_many("ORDERS.large", 600, 32'000) == 600);
  const std::map<std::string, int> consumers = {{"ALL", 0}, {"ONE", 1}, {"THREE", 3}};
  for (const auto& [name, replicas] : consumers) {
    shop.client->make_consumer("ORDERS", name, fmt::format(R"({{"num_replicas":{}}})", replicas));
    shop.client->work("ORDERS", name, 10, 10);
  }
  const std::vector<std::string> repair = {"repair", "--yes", shop.testbed.plan()};
  CHECK(shop.expect(0, repair).has("nothing to repair"));
  shop.lose_block("ORDERS", "D");
  shop.make_leader("ORDERS", leader);
  REQUIRE(shop.lacking() != "0 0 0");
  e2e::Traffic publisher(shop.urls, "ORDERS.live");
  for (const auto* command : {"status", "check"}) {
    const auto found = shop.expect(run::kRefused, {command, shop.testbed.plan()});
    CHECK_MESSAGE((found.has("The replica on D is missing") && found.has(" repair ")), found.text);
  }
  CHECK(shop.expect(run::kRefused, {"repair", "--yes", shop.testbed.plan(), "--good", "D"})
            .has("repair-drops-messages"));
  CHECK(shop.expect(run::kRefused, {"repair", "--yes", shop.testbed.plan(), "--good", "X"})
            .has("has no server X"));
  if (!kill.empty()) shop.kill(kill, repair);
  const auto repaired = shop.expect(0, repair);
  CHECK_MESSAGE(repaired.has("publishers to retry"), repaired.text);
  const int confirmed = publisher.finish();
  CHECK(shop.lacking() == "0 0 0");
  CHECK(shop.info("ORDERS")["state"]["messages"].integer() >= kFirstMessages + 600 + confirmed);
  for (const auto& [name, replicas] : consumers) {
    CAPTURE(name);
    CHECK(shop.info("ORDERS." + name)["ack_floor"]["stream_seq"].integer() == 10);
    CHECK(shop.replicas("ORDERS." + name) == replicas);
  }
}

void check_backup_and_restore(const std::string& from, const std::string& to) {
  Shop shop(from, to);
  shop.add_stream("FILE", 1);
  shop.add_stream("MEMORY", 3, kInMemory);
  shop.add_consumer("FILE");
  const int messages = kFirstMessages + shop.client->publish_many("FILE.more", 20'000, 100);
  const auto last = shop.info("FILE")["state"]["last_seq"].integer();
  REQUIRE(last >= messages);
  shop.set_policy("backup: backups");
  if (from == "2.9") shop.testbed.accept({"stream-offline:FILE"});  // because of its consumer
  if (from != "newest") {
    const auto refused = shop.expect(run::kRefused, {"check", shop.testbed.plan()});
    CHECK_MESSAGE(support::finds(refused.text, "not-backed-up", "SHOP/MEMORY"), refused.text);
    shop.testbed.accept({"not-backed-up:MEMORY"});
  }
  if (from == to) {
    shop.testbed.change_plan(
        "policy: {", "auth: { user: shop, password_file: password }\npolicy: { playbook: restart,");
    shop.testbed.file("password", "shop");
  }
  shop.kill("after step_waiting cluster/backup-streams", shop.upgrade());
  shop.kill("after step_finished cluster/backup-streams", {"resume"});
  const auto directory = shop.testbed.path("backups") / shop.testbed.newest_run().filename();
  const auto report = shop.testbed.natsctl({"report"});
  CHECK(report.has("--from " + directory.string()));
  CHECK(report.has("not backed up: SHOP/MEMORY") == (from != "newest"));
  shop.expect(run::Reason::aborted, {"abort"});

  REQUIRE(shop.client->api("STREAM.DELETE.FILE")["success"].boolean());
  shop.expect(0, {"restore", "--yes", shop.testbed.plan(), "--from", directory});
  CHECK(shop.info("FILE")["state"]["messages"].integer() == last);
  CHECK(shop.info("FILE.READER")["ack_floor"]["stream_seq"].integer() == 10);
}

}  // namespace

TEST_SUITE("e2e: streams") {
  TEST_CASE("streams with one replica stay online and return to their server, also after kill -9") {
    Shop shop("2.10", "newest");
    shop.add_stream("FILE", 1);
    shop.add_stream("MEMORY", 1, kInMemory);
    shop.add_consumer("FILE", kOneReplica);
    shop.add_consumer("MEMORY");
    shop.add_stream("IDLE", 3);
    shop.add_consumer("IDLE", kOneReplica);
    shop.set_policy("verify_content: [IDLE]");
    const auto server = shop.client->leader("FILE");
    const auto checked = shop.expect(0, {"check", shop.testbed.plan()});
    for (const auto* subject : {"SHOP/FILE", "SHOP/FILE/READER", "SHOP/MEMORY"})
      CHECK(support::finds(checked.text, "stream-copied", subject));
    CHECK(shop.expect(0, {"upgrade", "--dry-run", shop.testbed.plan()})
              .has("keep online: 2 streams and 2 consumers"));
    shop.check_online({"FILE", "MEMORY"}, [&] {
      shop.kill("before step_finished cluster/add-replicas", shop.upgrade());
      shop.kill("after step_started cluster/restore-replicas", {"resume"});
      const auto leader = shop.info("IDLE.READER")["cluster"]["leader"].text();
      shop.expect(0, {"resume"});
      CHECK_MESSAGE(shop.info("IDLE.READER")["cluster"]["leader"].text() == leader,
                    "a consumer with pending messages is not moved once more");
      CHECK(shop.replicas("IDLE.READER") == 1);
    });
    CHECK(shop.testbed.natsctl({"report"}).has("are unchanged and 0 were removed"));
    CHECK(shop.client->leader("FILE") == server);
    CHECK(shop.replicas("FILE.READER") == 1);
    for (const auto* consumer : {"FILE.READER", "MEMORY.READER"})
      CHECK(shop.info(consumer)["ack_floor"]["stream_seq"].integer() == 10);
  }

  TEST_CASE("by default, only a memory stream is scaled, and the others have a short outage") {
    Shop shop("2.10", "newest");
    shop.testbed.change_plan("keep_online: all", "");
    shop.add_stream("FILE", 1);
    shop.add_stream("PAIR", 2);
    shop.add_stream("MEMORY", 1, kInMemory);
    shop.check_online({"FILE", "PAIR", "MEMORY"}, [&] {
      const auto result = shop.expect(0, shop.upgrade());
      CAPTURE(result.text);
      CHECK(result.has("SHOP/MEMORY is scaled to R3"));
      CHECK(result.has("SHOP/FILE, SHOP/PAIR for about"));
      CHECK(result.has("R1 and R2 streams were offline for up to"));
    });
  }

  TEST_CASE("a consumer of 2.10 is scaled only between another program's health checks") {
    Shop shop("2.10", "2.10");
    shop.add_stream("FILE", 1);
    shop.add_consumer("FILE");
    const int port = shop.testbed.monitor_port(shop.client->leader("FILE"));
    {
      const std::jthread prober([&](const std::stop_token& stop) {
        while (base::current_clock().wait(std::chrono::milliseconds(20), stop))
          support::http_get(port, "/healthz");
      });
      const auto result = shop.testbed.natsctl(shop.restart());
      CHECK_MESSAGE(result.has("another program keeps requesting /healthz"), result.text);
      CHECK(support::finds(result.text, "stream-offline", "SHOP/FILE"));
      CHECK(shop.replicas("FILE") == 1);
    }
    CHECK(shop.expect(0, {"resume"}).has("scaled to R3: SHOP/FILE"));
    CHECK(shop.info("FILE.READER")["ack_floor"]["stream_seq"].integer() == 10);
  }

  TEST_CASE("a stream can be declared again before and after the turn of its server") {
    Shop shop("newest", "newest");
    shop.add_stream("MEMORY", 1, kInMemory);
    const auto server = shop.client->leader("MEMORY");
    const auto config = shop.info("MEMORY")["config"];
    const auto declare = [&] {
      Json response;
      support::eventually("the meta leader responds", [&] {
        response = shop.client->api("STREAM.CREATE.MEMORY", config);
        return response.is_object();
      });
      return response["error"]["err_code"].integer();
    };
    shop.check_online({"MEMORY"}, [&] {
      shop.kill(fmt::format("before step_started {}/add-replicas", server), shop.restart());
      CHECK(declare() == 0);
      shop.kill(fmt::format("before step_started {}/restore-replicas", server), {"resume"});
      CHECK(declare() == 10058);
      shop.kill(fmt::format("after step_finished {}/restore-replicas", server), {"resume"});
      CHECK(declare() == 0);
      shop.expect(0, {"resume"});
    });
    CHECK(shop.client->leader("MEMORY") == server);
  }

  TEST_CASE("a stream that is declared again during a run has not been recreated") {
    Shop shop("2.10", "2.10");
    shop.add_stream("FILE", 1);
    const auto config = shop.info("FILE")["config"];
    shop.kill("before step_started cluster/verify", shop.restart());
    support::eventually("the stream is declared", [&] {
      return shop.client->api("STREAM.CREATE.FILE", config)["config"].is_object();
    });
    const auto resumed = shop.expect(0, {"resume"});
    CHECK_MESSAGE(resumed.has("1 of 1 stream is complete"), resumed.text);
  }

  TEST_CASE("a scaled-up mirror keeps receiving, and a stream with a source is not scaled up") {
    Shop shop("2.10", "2.10");
    shop.add_stream("ORIGIN", 3);
    shop.client->make_stream("COPY", 1, R"({"subjects":[],"sources":[{"name":"ORIGIN"}]})");
    shop.client->make_stream("MIRROR", 1, R"({"subjects":[],"mirror":{"name":"ORIGIN"}})");
    const auto are_complete = [&] {
      const auto count = shop.info("ORIGIN")["state"]["messages"].integer();
      return shop.info("COPY")["state"]["messages"].integer() >= count &&
             shop.info("MIRROR")["state"]["messages"].integer() >= count;
    };
    support::eventually("the copies are filled", are_complete);
    CHECK(shop.expect(run::kRefused, shop.restart()).has("can skip a message from its sources"));
    shop.testbed.accept({"stream-offline:COPY"});
    e2e::Traffic traffic(shop.urls, "ORIGIN.live");
    shop.kill(fmt::format("after step_finished {}/add-replicas", shop.client->leader("MIRROR")),
              shop.restart());
    traffic.finish();
    CHECK(shop.replicas("COPY") == 1);
    CHECK(shop.replicas("MIRROR") == 3);
    support::eventually("the copies have all messages", are_complete, std::chrono::seconds(60));
  }

  TEST_CASE("a damaged leader is detected under load and repaired, even if natsctl is killed") {
    check_repair("2.10", "D", "after replicas_recorded");
  }

  TEST_CASE("slow: a stream and its consumer can be restored from the backup") {
    check_backup_and_restore("2.10", "newest");
  }

  TEST_CASE("a new replica that is missing messages is rebuilt before its server restarts") {
    int block = 0;
    SUBCASE("the oldest ones, which cannot have expired yet") {
      block = 1;
    }
    SUBCASE("some in the middle") {
      block = 2;
    }
    Shop shop("2.10", "2.10");
    shop.add_stream("ORDERS", 1, R"({"max_age":3600000000000})");
    REQUIRE(shop.client->publish_many("ORDERS.large", 600, 32'000) == 600);
    const auto original = shop.client->leader("ORDERS");
    shop.kill(fmt::format("before step_finished {}/add-replicas", original), shop.restart());
    shop.lose_block("ORDERS", original == "D" ? "B" : "D", block);
    {
      // A 2.10 server that restarts right after a scale-up sometimes does not rejoin the group.
      const support::Setup setup;
      support::eventually("the restarted replica rejoins", [&] {
        const auto info = shop.info("ORDERS");
        return std::ranges::count_if(info["cluster"]["replicas"].items(), [](const auto& replica) {
                 return replica["current"].boolean() &&
                        std::chrono::nanoseconds(replica["active"].integer()) <
                            std::chrono::seconds(1);
               }) == 2;
      });
    }
    REQUIRE(shop.lacking() != "0 0 0");
    shop.kill(fmt::format("after step_finished {}/add-replicas", original), {"resume"});
    CHECK(shop.lacking() == "0 0 0");
    shop.expect(0, {"resume"});
    CHECK(shop.replicas("ORDERS") == 1);
    CHECK(shop.info("ORDERS")["state"]["messages"].integer() == kFirstMessages + 600);
  }
}

// Run by `make test-long SUITE=streams`.
TEST_SUITE("e2e: streams on all releases" * doctest::skip()) {
  TEST_CASE("streams accept messages from 2.9 to 2.10 to the newest, with natsctl killed") {
    Shop shop("2.9", "2.10");
    shop.add_stream("FILE1", 1);
    shop.add_stream("FILE2", 2);
    shop.add_stream("FILE3", 3);
    shop.add_stream("MEMORY1", 1, kInMemory);
    shop.add_stream("MEMORY3", 3, kInMemory);
    shop.add_stream(
        "KV_CONF", 1, R"({"max_msgs_per_subject":1,"allow_direct":true,"deny_delete":true})");
    shop.add_stream("OBJ_FILES", 1, R"({"allow_rollup_hdrs":true,"discard":"new"})");
    shop.add_stream("WORK", 1, R"({"retention":"workqueue"})");
    shop.add_consumer("FILE2");
    const auto release_line = [](const std::string& line) {
      const auto release = Release::real(line);
      return fmt::format("version: {}, binary: {}", release.version, release.binary.string());
    };
    // 2.9.10 cannot safely scale up a stream on disk.
    const auto checked = shop.expect(run::kRefused, {"check", shop.testbed.plan()});
    CHECK_MESSAGE(support::finds(checked.text, "stream-offline", "SHOP/FILE1"), checked.text);
    auto with_risk = shop.upgrade();
    with_risk.insert(with_risk.end(), {"--accept", "stream-offline"});
    shop.check_online({"FILE3", "MEMORY1", "MEMORY3"}, [&] {
      shop.kill("before step_finished cluster/add-replicas", with_risk);
      CHECK(shop.replicas("FILE1") == 1);
      CHECK(shop.replicas("FILE2") == 2);
      shop.kill("after step_waiting B/restart-node", {"resume"});
      shop.expect(0, {"resume"});
    });
    shop.add_consumer("FILE1");
    shop.add_consumer("FILE3", kOneReplica);
    shop.add_consumer("WORK", kOneReplica);
    shop.testbed.change_plan(release_line("2.10"), release_line("newest"));
    shop.check_online({"FILE1", "FILE2", "FILE3", "MEMORY1", "MEMORY3", "KV_CONF", "OBJ_FILES"},
                      [&] {
                        shop.kill("after step_started A/move-clients", shop.upgrade());
                        shop.kill("before replicas_recorded", {"resume"});
                        shop.expect(0, {"resume"});
                      });
    for (const auto* node : {"A", "B", "D"})
      CHECK(shop.testbed.version(node) == Release::real("newest").version);
    for (const auto* name : {"WORK", "WORK.READER", "FILE3.READER"})
      CHECK(shop.replicas(name) == 1);
    for (const auto* consumer : {"FILE1.READER", "FILE2.READER", "FILE3.READER", "WORK.READER"})
      CHECK(shop.info(consumer)["ack_floor"]["stream_seq"].integer() == 10);
    CHECK(shop.info("WORK")["state"]["messages"].integer() == kFirstMessages - 10);
  }

  TEST_CASE("the backups of 2.9 and of the newest release can be restored") {
    check_backup_and_restore("2.9", "2.10");
    check_backup_and_restore("newest", "newest");
  }

  TEST_CASE("verify_content does not poll all streams for each one that it compares") {
    constexpr int kStreams = 60;
    Shop shop("newest", "newest");
    for (int i = 0; i < kStreams; ++i)
      shop.add_stream(fmt::format("S{}", i), 3);
    shop.set_policy("verify_content: all");
    const auto polls = [&] { return shop.testbed.varz("A")["http_req_stats"]["/jsz"].integer(); };
    shop.kill("before step_started cluster/verify-content", shop.restart());
    const auto before = polls();
    shop.kill("after step_finished cluster/verify-content", {"resume"});
    CHECK(before > 0);
    CHECK(polls() - before < kStreams);
    CHECK(shop.testbed.natsctl({"report"}).has("messages in 60 streams are identical"));
  }

  TEST_CASE("verify_content leaves out streams that are deleted or replaced while it runs") {
    Shop shop("newest", "newest");
    for (const auto* name : {"DELETED", "REPLACED", "SLOW"})
      shop.add_stream(name, 3);
    shop.client->publish_many("SLOW.more", 500, 100);
    shop.set_policy("verify_content: all, verify_rate: 32KiB");
    shop.testbed.kill_at("after step_finished cluster/verify-content");
    const auto run = shop.testbed.start_natsctl(shop.restart());
    support::eventually(
        "the short streams have been read once",
        [&] {
          std::error_code missing;
          const base::fs::directory_iterator records(shop.testbed.newest_run() / "content",
                                                     missing);
          return std::distance(records, {}) >= 2;
        },
        std::chrono::minutes(1));
    shop.client->api("STREAM.DELETE.DELETED");
    shop.client->api("STREAM.DELETE.REPLACED");
    shop.add_stream("REPLACED", 3);
    const auto result = run->wait();
    REQUIRE_MESSAGE(result.exit_code == 128 + SIGKILL, result.text);
    CHECK(shop.testbed.natsctl({"report"}).has("550 messages in 1 stream are identical"));
  }

  TEST_CASE("verify_content finds a lost message that the counters do not show") {
    Shop shop("2.9", "2.10");
    shop.add_stream("ORDERS", 3, R"({"max_msgs":60})");
    shop.set_policy("verify_content: [ORDERS], verify_rate: 4KiB");
    shop.kill("after step_finished cluster/verify-content", shop.upgrade());
    CHECK(shop.testbed.natsctl({"report"}).has("50 messages in 1 stream are identical"));
    shop.client->api("STREAM.MSG.DELETE.ORDERS", Json::object({{"seq", 7}}));
    REQUIRE(shop.client->publish("ORDERS.more"));
    CHECK(shop.expect(run::Reason::step_failed, {"resume"}).has("messages-missing"));
  }

  TEST_CASE("streams stay online during the rollback of a finished upgrade") {
    Shop shop("2.10", "newest");
    shop.add_stream("FILE", 1);
    shop.add_stream("MEMORY", 1, kInMemory);
    shop.set_policy("verify_content: [MEMORY]");
    shop.check_online({"FILE", "MEMORY"}, [&] {
      shop.expect(0, shop.upgrade());
      shop.kill("after step_waiting recover/B/restart-node", {"rollback", "--yes"});
      shop.expect(run::Reason::rolled_back, {"resume"});
    });
  }

  TEST_CASE("a rehearsal keeps streams online, and its backup stays in the sandbox") {
    Shop shop("2.10", "newest");
    shop.add_stream("FILE", 1);
    shop.add_stream("MEMORY", 1, kInMemory);
    shop.add_consumer("FILE");
    shop.set_policy("backup: backups");
    const auto result = shop.expect(0, {"rehearse", shop.testbed.plan(), "--data", "1MB"});
    CHECK_MESSAGE(result.has("replica count restored: SHOP/FILE, SHOP/MEMORY"), result.text);
    CHECK_FALSE(std::filesystem::exists(shop.testbed.path("backups")));
  }

  TEST_CASE("the new replicas of busy consumers have every acknowledgment") {
    constexpr int kConsumers = 8;
    Shop shop("2.10", "2.10");
    shop.add_stream("EVENTS", 3);
    net::ConnectSettings settings;
    settings.servers = shop.urls;
    const auto opened = net::NatsConnection::open(settings);
    REQUIRE(opened);
    auto& worker = **opened;
    REQUIRE(worker.subscribe("work.*", "", [&](const net::Message& message) {
      static_cast<void>(worker.publish(message.reply, "+ACK"));
    }));
    for (int i = 0; i < kConsumers; ++i) {
      shop.client->make_consumer(
          "EVENTS",
          fmt::format("W{}", i),
          fmt::format(R"({{"num_replicas":1,"deliver_subject":"work.{}"}})", i));
    }
    {
      const std::jthread publisher([&](const std::stop_token& stop) {
        while (!stop.stop_requested())
          static_cast<void>(worker.request("EVENTS.live", "", std::chrono::seconds(1)));
      });
      const auto server = shop.info("EVENTS.W0")["cluster"]["leader"].text();
      shop.kill(fmt::format("after step_finished {}/add-replicas", server), shop.restart());
    }
    int replicas = 0;
    for (int i = 0; i < kConsumers; ++i)
      replicas += static_cast<int>(shop.replicas(fmt::format("EVENTS.W{}", i)));
    REQUIRE(replicas > kConsumers);
    support::eventually("no replica waits for an acknowledgment", [&] {
      int settled = 0;
      for (const auto* node : {"A", "B", "D"}) {
        const auto jsz =
            support::http_get(shop.testbed.monitor_port(node), "/jsz?consumers=1").json();
        for (const auto& account : jsz["account_details"].items()) {
          for (const auto& stream : account["stream_detail"].items()) {
            for (const auto& consumer : stream["consumer_detail"].items())
              settled += consumer["num_ack_pending"].integer() == 0 ? 1 : 0;
          }
        }
      }
      return settled == replicas;
    });
  }

  TEST_CASE("a repair fixes a damaged follower and a damaged leader") {
    check_repair("2.10", "A", "");
    check_repair("newest", "A", "after replicas_recorded");
    check_repair("newest", "D", "");
  }

  TEST_CASE("repair requires --good if only a minority of the replicas has some messages") {
    Shop shop("2.10", "2.10");
    shop.add_stream("ORDERS", 3);
    REQUIRE(shop.client->publish_many("ORDERS.large", 600, 32'000) == 600);
    shop.lose_block("ORDERS", "B");
    shop.make_leader("ORDERS", "A");
    shop.lose_block("ORDERS", "D");
    const auto before = shop.lacking();
    const auto refused = shop.expect(run::kRefused, {"repair", "--yes", shop.testbed.plan()});
    CHECK_MESSAGE(refused.has("that B and D are missing"), refused.text);
    CHECK(shop.lacking() == before);
    CHECK(shop.client->leader("ORDERS") == "A");
    shop.expect(0, {"repair", "--yes", shop.testbed.plan(), "--good", "ORDERS=A"});
    CHECK(shop.lacking() == "0 0 0");
  }

  TEST_CASE("a peer is removed only if it is down, and the resulting data loss is reported") {
    Shop shop("2.10", "2.10");
    shop.add_stream("FILE", 1);
    const auto gone = shop.client->leader("FILE");
    std::vector<std::string> repair = {
        "repair", "--yes", shop.testbed.plan(), "--remove-peer", gone};
    CHECK(shop.expect(run::kRefused, repair).has("cannot-repair"));
    e2e::kill_server(shop.testbed, gone);
    support::eventually("the peer counts as gone", [&] {
      return shop.expect(run::kRefused, repair).has("only-replica-on-peer");
    });
    repair.insert(repair.end(), {"--accept", "only-replica-on-peer"});
    const auto removed = shop.expect(0, repair);
    CHECK_MESSAGE(removed.has("lost with the server: SHOP/FILE"), removed.text);
    CHECK_MESSAGE(removed.has("was recreated empty"), removed.text);
    CHECK(shop.expect(run::kUsageError, repair).has("has no peer " + gone));
  }
}
