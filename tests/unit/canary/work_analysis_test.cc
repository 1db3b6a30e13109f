// SPDX-License-Identifier: Apache-2.0
#include "canary/work_analysis.h"

#include <deque>

#include <doctest/doctest.h>

using namespace std::chrono_literals;
using cluster::Backlog;
using cluster::Work;

namespace {

using Applications = std::set<std::string>;

// D is the canary. Each second is one sample.
struct WorkOnCanary {
  canary::WorkAnalysis analysis;
  base::Time time = base::Time() + 1h;
  clients::Connections connections;
  std::deque<Work> work;
  std::set<std::string> stalled;  // clients, and keys of work

  WorkOnCanary() { analysis.set_canaries({{"D", time}}); }

  // A client without a subject publishes. One with a subject receives.
  void connect(const std::string& node,
               const std::string& name,
               const std::string& subject = {},
               const std::string& queue = {}) {
    nats::ConnInfo client{.cid = connections.size() + 1, .name = name, .lang = "go"};
    if (!subject.empty())
      client.subscriptions_list_detail = {{.subject = subject, .qgroup = queue}};
    connections.push_back({node, client});
  }

  void add_work(Work::Type type, const std::string& key, const std::string& leader) {
    work.push_back({type, key, key, "$G", "deliver." + key, leader});
  }

  void pass(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      time += 1s;
      for (auto& [node, client] : connections) {
        if (stalled.contains(client.name)) continue;
        auto& subscriptions = client.subscriptions_list_detail;
        (subscriptions.empty() ? client.in_msgs : client.out_msgs) += 2;
        for (auto& subscription : subscriptions)
          subscription.msgs += 2;
      }
      for (auto& one : work) {
        const bool is_stalled = stalled.contains(one.key);
        one.progress.add({time,
                          one.leader,
                          one.leader,
                          is_stalled ? 0U : 2U,
                          is_stalled ? Backlog::unacked : Backlog::none});
      }
      analysis.observe({work.begin(), work.end()});
      analysis.add_connections(connections, time);
    }
  }

  std::string stuck() const {
    std::string paths;
    for (const auto* one : analysis.stuck())
      paths += one->path;
    return paths;
  }
};

}  // namespace

TEST_SUITE("canary: work") {
  TEST_CASE_FIXTURE(WorkOnCanary, "an application passes only if its messages move on a canary") {
    connect("D", "publisher");
    connect("D", "subscriber", "news");
    connect("D", "idle", "alerts");
    connect("A", "elsewhere");
    stalled = {"idle"};
    pass(4);
    CHECK(analysis.passed_applications() == Applications{"publisher", "subscriber"});
    CHECK(analysis.coverage().subscriptions == 1);
  }

  TEST_CASE_FIXTURE(WorkOnCanary, "messages from before a reload are no evidence") {
    analysis.set_canaries({});
    connect("D", "publisher");
    pass(4);
    stalled = {"publisher"};
    analysis.set_canaries({{"D", time}});
    pass(4);
    CHECK(analysis.passed_applications().empty());
  }

  TEST_CASE_FIXTURE(WorkOnCanary, "deliveries are no evidence while their acks are stuck") {
    add_work(Work::Type::pull_consumer, "W", "D");
    connect("D", "worker", "_INBOX.pull");
    pass(4);
    CHECK(analysis.passed_applications() == Applications{"worker"});
    stalled = {"W"};
    pass(4);
    CHECK(analysis.passed_applications().empty());
    CHECK(analysis.coverage().uncovered == std::vector<std::string>{"consumer W"});
  }

  TEST_CASE_FIXTURE(WorkOnCanary, "responses do not pass a worker whose consumer is stuck") {
    add_work(Work::Type::pull_consumer, "W", "D");
    connect("D", "requester", "_INBOX.replies.*");
    connect("D", "worker", "_INBOX.pull");
    connections.back().client.subscriptions_list_detail.push_back(
        {.subject = "_INBOX.replies.*", .sid = "2"});
    pass(4);
    CHECK(analysis.passed_applications() == Applications{"requester", "worker"});
    stalled = {"W"};
    pass(4);
    CHECK(analysis.passed_applications() == Applications{"requester"});
    CHECK(analysis.doubted_applications() == Applications{"worker"});
  }

  TEST_CASE_FIXTURE(WorkOnCanary, "an excuse lasts until the work moves again") {
    add_work(Work::Type::pull_consumer, "W", "D");
    pass(3);
    stalled = {"W"};
    pass(4);
    CHECK(stuck() == "W");
    analysis.excuse("W");
    pass(1);
    CHECK(stuck().empty());
    stalled.clear();
    pass(1);
    stalled = {"W"};
    pass(10);
    CHECK(stuck() == "W");
  }

  TEST_CASE_FIXTURE(WorkOnCanary, "an MQTT session is no suspicion while its neighbor works") {
    for (const auto& [name, node] : {std::pair("one", "D"), {"two", "D"}, {"far", "A"}}) {
      add_work(Work::Type::mqtt_session, name, "A");
      connect(node, name, work.back().subject);
    }
    pass(3);
    stalled = {"one"};
    pass(8);
    CHECK(stuck().empty());
    stalled = {"one", "two"};
    pass(10);
    CHECK(stuck() == "onetwo");
  }

  TEST_CASE_FIXTURE(WorkOnCanary,
                    "a member of a queue group may get nothing, but a subscriber may not") {
    std::string queue;
    SUBCASE("plain") {}
    SUBCASE("in a queue group") {
      queue = "q";
    }
    connect("A", "screen-1", "news", queue);
    connect("D", "screen-2", "news", queue);
    pass(3);
    stalled = {"screen-2"};
    pass(8);
    CHECK(stuck() == (queue.empty() ? "$G/news" : ""));
  }

  TEST_CASE_FIXTURE(WorkOnCanary, "silence is a suspicion only while every publisher continues") {
    connect("D", "prices", "price", "q");
    connect("A", "web");
    connect("A", "clock");
    pass(3);
    SUBCASE("they do") {
      stalled = {"prices"};
    }
    SUBCASE("one has stopped") {
      stalled = {"prices", "web"};
    }
    pass(8);
    CHECK(stuck() == (stalled.contains("web") ? "" : "$G/price"));
  }

  TEST_CASE_FIXTURE(WorkOnCanary,
                    "a push client is worth moving unless it gets messages and hangs") {
    add_work(Work::Type::push_consumer, "W", "A");
    connect("D", "worker", "deliver.W");
    pass(3);
    SUBCASE("it gets nothing") {
      stalled = {"W", "worker"};
    }
    SUBCASE("it hangs") {
      stalled = {"W"};
    }
    pass(5);
    CHECK(analysis.traffic().find_clients(*analysis.find("W"), connections).size() ==
          stalled.count("worker"));
  }

  TEST_CASE_FIXTURE(WorkOnCanary, "one consumer of each type is tested first") {
    add_work(Work::Type::pull_consumer, "a", "A");
    add_work(Work::Type::pull_consumer, "b", "A");
    add_work(Work::Type::push_consumer, "c", "A");
    add_work(Work::Type::push_consumer, "d", "D");
    pass(2);
    CHECK(analysis.untested() == std::vector<std::string>{"a", "c", "b"});
  }
}
