// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "base/text.h"
#include "tests/support/environment.h"
#include "tests/support/eventually.h"
#include "tests/support/wire.h"
#include "tests/system/e2e/jetstream_client.h"
#include "tests/system/e2e/kills.h"

#include <algorithm>
#include <csignal>
#include <random>
#include <set>

#include <doctest/doctest.h>
#include <fmt/format.h>

// A restart stops for each stream that has lost a block file, and for no other (I23).
namespace {

namespace fs = std::filesystem;
using namespace std::chrono_literals;

// Sends one request at a time. Unlike JetStreamClient, it can set headers.
class Requester {
 public:
  explicit Requester(int port)
      : wire_(support::Wire::client(port,
                                    R"({"verbose":false,"headers":true,"no_responders":true})")) {
    wire_.send("SUB inbox 1");
  }

  // Returns the words of the response's first line.
  std::vector<std::string> request(const std::string& subject,
                                   const std::string& data = "x",
                                   const std::string& header = {}) {
    const auto head = header.empty() ? "" : "NATS/1.0\r\n" + header + "\r\n\r\n";
    wire_.send(fmt::format("HPUB {} inbox {} {}\r\n{}{}",
                           subject,
                           head.size(),
                           head.size() + data.size(),
                           head,
                           data));
    auto words = base::split(wire_.line_with("MSG "), ' ');
    wire_.bytes(std::stoul(words.back()) + 2);
    return words;
  }

  bool is_closed_within(std::chrono::milliseconds time) { return wire_.closed(time); }

 private:
  support::Wire wire_;
};

// A stream's settings, and what its application does about 20 times per second.
struct Workload {
  std::string name;
  std::string settings;
  void (*act)(Requester&, const std::string& stream, int turn) = nullptr;
  bool needs_ttl = false;
  bool keeps_old_messages = true;
};

void append(Requester& client, const std::string& stream, int /*turn*/) {
  client.request(stream + ".hot");
}

void append_with_ttl(Requester& client, const std::string& stream, int turn) {
  client.request(stream + ".hot", "x", turn % 2 == 0 ? "Nats-TTL: 1s" : "");
}

void update_keys(Requester& client, const std::string& stream, int turn) {
  client.request(fmt::format("{}.new.{}", stream, turn));
  client.request(
      fmt::format("{}.hot.{}", stream, turn % 5), "x", turn % 7 == 0 ? "Nats-Rollup: sub" : "");
}

void replace_object(Requester& client, const std::string& stream, int turn) {
  client.request(fmt::format("{}.chunks.{}", stream, turn));
  client.request(stream + ".meta", "x", "Nats-Rollup: sub");
  client.request("$JS.API.STREAM.PURGE." + stream,
                 fmt::format(R"({{"filter":"{}.chunks.{}"}})", stream, turn - 5));
}

void summarize_stream(Requester& client, const std::string& stream, int turn) {
  client.request(stream + ".hot", "x", turn % 10 == 0 ? "Nats-Rollup: all" : "");
}

void work_on_job(Requester& client, const std::string& stream, int /*turn*/) {
  client.request(stream + ".hot");
  const auto job =
      client.request("$JS.API.CONSUMER.MSG.NEXT." + stream + ".WORKER", R"({"no_wait":true})");
  if (job.size() > 3 && job[3].starts_with("$JS.ACK.")) client.request(job[3], "+ACK");
}

constexpr int kSmallMessages = 3000;  // at the front, for the limit on the count to evict
constexpr int kLargeMessages = 70;    // three block files
constexpr std::size_t kLargeBytes = 256'000;

const std::vector<Workload> kWorkloads = {
    {"PLAIN", "{}", append},
    {"LONG_AGE", R"({"max_age":3600000000000})", append},
    {"SHORT_AGE", R"({"max_age":1000000000})", append, false, false},
    {"COUNT", fmt::format(R"({{"max_msgs":{}}})", kSmallMessages + kLargeMessages), append},
    {"BYTES", R"({"max_bytes":20000000})", append},
    {"TTL_UNUSED", R"({"allow_msg_ttl":true})", append, true},
    {"TTL", R"({"allow_msg_ttl":true})", append_with_ttl, true},
    {"ROLLUP_UNUSED", R"({"allow_rollup_hdrs":true})", append},
    {"ROLLUP_ALL", R"({"allow_rollup_hdrs":true})", summarize_stream, false, false},
    {"BUCKET", R"({"allow_rollup_hdrs":true,"max_msgs_per_subject":3})", update_keys},
    {"OBJECTS", R"({"allow_rollup_hdrs":true,"discard":"new"})", replace_object},
    {"JOBS", R"({"retention":"workqueue"})", work_on_job}};

void run_application(const std::stop_token& stop,
                     int port,
                     const std::vector<Workload>& workloads) {
  for (int turn = 0; !stop.stop_requested();) {
    try {
      std::optional<Requester> client;
      support::eventually("the application connects", [&] {
        try {
          client.emplace(port);
        } catch (const support::WireError&) {
          return stop.stop_requested();
        }
        return true;
      });
      while (client && !stop.stop_requested() && !client->is_closed_within(50ms)) {
        ++turn;
        for (const auto& workload : workloads)
          workload.act(*client, workload.name, turn);
      }
    } catch (const support::WireError&) {
      continue;  // the server has stopped
    }
  }
}

e2e::TestbedOptions with_one_server(const std::string& series) {
  auto options = e2e::quick();
  options.members = {"A"};
  options.from = options.to = support::Release::real(series);
  options.jetstream = true;
  options.accepted = {"single-server", "stream-offline"};
  return options;
}

struct OneServer {
  explicit OneServer(const std::string& series) : options(with_one_server(series)) {
    testbed.change_plan("use: always", "use: never");
    const auto config = testbed.config_of("A");
    testbed.file("A.conf", config.substr(0, config.find("cluster {")));
    testbed.up();
  }

  void add_stream(const Workload& workload) const {
    e2e::JetStreamClient client({testbed.urls()});
    client.make_stream(workload.name, 1, workload.settings);
    if (workload.name == "JOBS")
      client.make_consumer("JOBS", "WORKER", R"({"filter_subject":"JOBS.hot"})");
    if (workload.name == "COUNT") client.publish_many("COUNT.old", kSmallMessages, 1);
    if (!workload.keeps_old_messages) return;
    Requester publisher(testbed.client_port("A"));
    for (int i = 0; i < kLargeMessages; ++i)
      publisher.request(fmt::format("{}.old.{}", workload.name, i), std::string(kLargeBytes, 'x'));
  }

  void remove_block(const std::string& stream, int number) const {
    REQUIRE(fs::remove(testbed.path(
        fmt::format("jetstream/A/jetstream/$G/streams/{}/msgs/{}.blk", stream, number))));
  }

  // Returns the last event of this kind in the newest run.
  base::Json last_event(const std::string& name) const {
    base::Json last;
    const auto journal = base::read_or_empty(testbed.newest_run() / "journal.jsonl");
    for (const auto& line : base::split(journal, '\n')) {
      if (const auto event = base::Json::parse(line); event && (*event)["event"].text() == name)
        last = *event;
    }
    return last;
  }

  // Calls `fault` when natsctl has recorded the streams, directly before the stop.
  e2e::CommandOutput restart_with(const std::function<void()>& fault) {
    testbed.kill_at("suspend-each baseline_recorded");
    const auto running = testbed.start_natsctl({"restart", "--yes", testbed.plan()});
    testbed.kill_at("");
    for (bool is_stopping = false; !is_stopping; running->signal(SIGCONT)) {
      running->wait_until_suspended();
      is_stopping = last_event("baseline_recorded").dump().contains("at_stop");
      if (is_stopping) fault();
    }
    return running->wait();
  }

  const e2e::TestbedOptions options;
  e2e::Testbed testbed{options};
};

}  // namespace

TEST_SUITE("e2e: data loss") {
  TEST_CASE(
      "a restart stops for the streams that lost a block, whatever their settings and traffic") {
    constexpr std::size_t kStreams = 8;
    const auto seed = support::number_from("NATSCTL_TEST_SEED", 1);
    INFO("NATSCTL_TEST_SEED=", seed);
    std::mt19937 random(seed);
    const bool is_old = random() % 3 == 0;
    auto workloads = kWorkloads;
    std::erase_if(workloads, [&](const Workload& one) { return is_old && one.needs_ttl; });
    std::ranges::shuffle(workloads, random);
    workloads.resize(kStreams);

    OneServer server(is_old ? "2.10" : "newest");
    std::map<std::string, int> removed_blocks;
    std::set<std::string> expected;
    for (const auto& workload : workloads) {
      server.add_stream(workload);
      if (!workload.keeps_old_messages || (!expected.empty() && random() % 3 == 0)) continue;
      removed_blocks[workload.name] = random() % 2 == 0 ? 1 : 2;
      expected.insert("data-lost:$G/" + workload.name);
    }
    const std::jthread application(run_application, server.testbed.client_port("A"), workloads);

    const auto intact = server.restart_with([] {});
    REQUIRE_MESSAGE(intact.exit_code == 0, intact.text);

    const auto stopped = server.restart_with([&] {
      for (const auto& [stream, number] : removed_blocks)
        server.remove_block(stream, number);
    });
    CAPTURE(stopped.text);
    CHECK(stopped.exit_code == 5);
    const auto risks = server.last_event("run_paused")["data"]["risks"].texts();
    CHECK(base::join(risks, " ") == base::join({expected.begin(), expected.end()}, " "));
  }

  TEST_CASE("a run that takes over finds what the interrupted restart has lost") {
    OneServer server("newest");
    auto& testbed = server.testbed;
    server.add_stream(kWorkloads.front());
    server.remove_block("PLAIN", 2);
    e2e::run_until(
        testbed, {"restart", "--yes", testbed.plan()}, "after step_finished A/restart-node");
    e2e::lose_journals(testbed, server.options);

    const auto stopped = testbed.natsctl({"restart", "--yes", "--take-over", testbed.plan()});
    CAPTURE(stopped.text);
    CHECK(stopped.exit_code == 5);
    CHECK(stopped.has("stream $G/PLAIN is missing 32 of its 70 messages"));
    CHECK(stopped.has("Data was lost"));
  }
}
