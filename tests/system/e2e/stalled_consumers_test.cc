// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "tests/support/eventually.h"
#include "tests/support/wire.h"
#include "tests/system/e2e/jetstream_client.h"
#include "tests/system/e2e/js_clients.h"
#include "tests/system/e2e/testbed.h"

#include <algorithm>
#include <atomic>
#include <thread>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

// Pulls once, and again only after a reconnect. It acknowledges nothing, and ignores status messages.
// It calls itself nats.go, since natsctl disconnects only the libraries that are known to behave so.
class PullingClient {
 public:
  PullingClient(const e2e::Testbed& testbed, std::string consumer, int batch)
      : port_(testbed.client_port("B")), consumer_(std::move(consumer)), batch_(batch) {}

  // Connects and pulls if it has no connection, and reads what has arrived.
  void poll() {
    try {
      if (!wire_) connect();
      while (const auto line = wire_->next(std::chrono::milliseconds(5))) {
        if (line->starts_with("PING")) wire_->send("PONG");
        if (line->starts_with("MSG JOBS.")) ++received;
      }
      wire_.reset();
      ++reconnects;
    } catch (const support::WireError&) {  // nothing more has arrived
    }
  }

  std::atomic<int> reconnects = 0;
  std::atomic<int> received = 0;

 private:
  void connect() {
    wire_.emplace(support::Wire::client(
        port_,
        fmt::format(R"({{"verbose":false,"headers":true,"lang":"go","name":"{}"}})", consumer_)));
    const auto request = fmt::format(R"({{"batch":{}}})", batch_);
    wire_->send(fmt::format(
        "SUB _INBOX.{0} 1\r\nPUB $JS.API.CONSUMER.MSG.NEXT.JOBS.{0} _INBOX.{0} {1}\r\n{2}",
        consumer_,
        request.size(),
        request));
  }

  const int port_;
  const std::string consumer_;
  const int batch_;
  std::optional<support::Wire> wire_;
};

// Three servers with a stream that gets ten messages per second. The tests restart only A.
struct BusyStream {
  BusyStream() {
    testbed.up();
    client.emplace(base::split(testbed.urls(), ','));
    client->make_stream("JOBS", 3);
    testbed.change_plan("use: always", "use: auto");
    testbed.change_plan("policy: {", "policy: { rebalance: false,");
  }

  static e2e::TestbedOptions options() {
    e2e::TestbedOptions three;
    three.members = {"A", "B", "D"};
    three.from = three.to = support::Release::real("newest");
    three.jetstream = true;
    three.stable_for = "3s";
    three.gate_timeout = "2m";
    return three;
  }

  void let_a_lead(const std::string& consumer) {
    support::eventually("A leads " + consumer, [&] {
      if (client->api("CONSUMER.INFO.JOBS." + consumer)["cluster"]["leader"].text() == "A")
        return true;
      client->api("CONSUMER.LEADER.STEPDOWN.JOBS." + consumer,
                  *base::Json::parse(R"({"placement":{"preferred":"A"}})"));
      return false;
    });
  }

  // Calls `work` after each publish.
  std::jthread publish(std::function<void()> work) const {
    return std::jthread([this, work = std::move(work)](const std::stop_token& stop) {
      net::ConnectSettings settings;
      settings.servers = base::split(testbed.urls(), ',');
      const auto connection = net::NatsConnection::open(settings);
      while (connection && !stop.stop_requested()) {
        static_cast<void>((*connection)->publish("JOBS.new", "job"));
        work();
        std::this_thread::sleep_for(std::chrono::milliseconds(100));  // its rate
      }
    });
  }

  e2e::CommandOutput restart_a() const {
    return testbed.natsctl({"restart", "--yes", "--only", "A", testbed.plan()});
  }

  e2e::Testbed testbed{options()};
  std::optional<e2e::JetStreamClient> client;
};

}  // namespace

TEST_SUITE("e2e: stalled consumers") {
  TEST_CASE_FIXTURE(
      BusyStream, "a client that lost its pull request is reconnected, but a slow client is not") {
    client->make_consumer("JOBS", "fast", R"({"ack_policy":"none"})");
    for (const auto* consumer : {"one-job", "prefetching"})
      client->make_consumer("JOBS", consumer);
    for (const auto* consumer : {"fast", "one-job", "prefetching"})
      let_a_lead(consumer);
    PullingClient fast(testbed, "fast", 100'000);
    // The first job of these two lasts for the whole run.
    PullingClient one_job(testbed, "one-job", 1);
    PullingClient prefetching(testbed, "prefetching", 20);
    const auto publisher = publish([&] {
      for (auto* reader : {&fast, &one_job, &prefetching})
        reader->poll();
    });
    const auto result = restart_a();
    CAPTURE(result.text);
    CHECK(result.exit_code == 0);
    CHECK(testbed.is_reported(result, "stalled client"));
    support::eventually("the reader gets messages",
                        [&, before = fast.received.load()] { return fast.received > before; });
    CHECK(one_job.reconnects == 0);
    CHECK(prefetching.reconnects == 0);
  }

  TEST_CASE_FIXTURE(BusyStream,
                    "slow: nats.js does not reconnect while its R1 consumer is offline" *
                        doctest::skip(!e2e::has_node_js())) {
    std::vector<std::string> on_a;
    for (int i = 0; on_a.size() < 6; ++i) {
      const auto name = fmt::format("reader-{}", i);
      client->make_consumer("JOBS", name, R"({"num_replicas":1})");
      if (client->api("CONSUMER.INFO.JOBS." + name)["cluster"]["leader"].text() == "A")
        on_a.push_back("JOBS:" + name);
    }
    const auto publisher = publish([] {});
    e2e::JsClients readers("consume.mjs",
                           fmt::format("127.0.0.1:{}", testbed.client_port("A")),
                           base::join(on_a, " "));
    const auto result = restart_a();
    CAPTURE(result.text);
    CHECK(result.exit_code == 0);
    const auto total = readers.finish();
    for (const auto& pause : total["pauses"].items())
      CHECK(pause.real() < 15);  // the shortest sleep of nats.js
  }

  TEST_CASE_FIXTURE(BusyStream,
                    "slow: without system account access, a stalled consumer is only reported") {
    client->make_consumer("JOBS", "fast", R"({"ack_policy":"none"})");
    let_a_lead("fast");
    testbed.change_plan("use: auto", "use: never");
    PullingClient fast(testbed, "fast", 100'000);
    const auto publisher = publish([&] { fast.poll(); });
    const auto result = restart_a();
    CAPTURE(result.text);
    CHECK(result.exit_code == 0);
    CHECK(result.has("stalled with a backlog"));
    CHECK_FALSE((result.has("application reconnected") || result.has("applications reconnected")));
    CHECK(fast.reconnects == 0);
  }
}

TEST_CASE("an upgrade of three idle servers takes at most 102 commands on their hosts") {
  e2e::TestbedOptions options;
  options.members = {"A", "B", "D"};
  const e2e::Testbed testbed(options);
  testbed.change_plan("use: always", "use: auto");
  for (const auto& node : options.members)
    testbed.manual_start(node, options.from.binary);
  for (const auto& node : options.members)
    support::eventually(node + " has its routes",
                        [&] { return testbed.varz(node)["remotes"].integer() == 2; });
  const auto started = std::chrono::steady_clock::now();
  const auto result = testbed.natsctl({"upgrade", "--yes", "--log-level", "debug", testbed.plan()});
  const auto duration = std::chrono::steady_clock::now() - started;
  auto commands = base::split(result.text, '\n');
  std::erase_if(commands,
                [](const auto& line) { return line.find(" debug run sh ") == std::string::npos; });
  CHECK_MESSAGE(result.exit_code == 0, result.text);
  CHECK(commands.size() > 30);
  // 18 of the 102 write the run record, and 9 renew the leases before a server's turn, to find a
  // request from another machine. A slow run also renews its three leases, at most every 5 s.
  const auto writes = std::ranges::count_if(commands, [](const std::string& line) {
    return line.find(" run-record ") != std::string::npos &&
           line.find(" read ") == std::string::npos;
  });
  const auto listing = base::join(commands, "\n");
  // Each server's history is read and written before the first change, and at the end.
  const auto of_history = std::ranges::count_if(commands, [](const std::string& line) {
    return line.find(" history process ") != std::string::npos;
  });
  CHECK_MESSAGE(of_history <= 12, listing);
  CHECK_MESSAGE(std::ssize(commands) - writes - of_history <= 63, listing);
  CHECK_MESSAGE(writes <= 18 + 9 + 3 * (duration / std::chrono::seconds(5)), listing);
}
