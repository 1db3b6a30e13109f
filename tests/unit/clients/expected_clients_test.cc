// SPDX-License-Identifier: Apache-2.0
#include "clients/expected_clients.h"

#include "clients/applications.h"
#include "cluster/client_library.h"
#include "tests/support/findings.h"

#include <doctest/doctest.h>
#include <fmt/core.h>

using namespace std::chrono_literals;

namespace {

using clients::ExpectedClients;
using ConnectionList = ExpectedClients::Clients;
using Names = std::vector<std::string>;

constexpr base::WallTime kListed(1h);

nats::ConnInfo go_client(const std::string& name, const std::string& ip = "10.0.0.1") {
  return {.ip = ip, .subscriptions = 1, .name = name, .lang = "go"};
}

nats::ConnInfo started_at(nats::ConnInfo client, base::WallTime time) {
  client.start = time;
  return client;
}

nats::ConnInfo closed_at(nats::ConnInfo client,
                         base::WallTime time,
                         const std::string& reason = "Client Closed") {
  client.stop = time;
  client.reason = reason;
  return client;
}

ExpectedClients expecting(
    const ConnectionList& leaving,
    ConnectionList staying = {},
    ExpectedClients::Requirement requirement = ExpectedClients::Requirement::application) {
  ExpectedClients expected;
  staying.insert(staying.end(), leaving.begin(), leaving.end());
  expected.add(leaving, staying, kListed, requirement);
  return ExpectedClients::from_json(expected.to_json());
}

// Returns the findings at the end of a run, as "ID:SUBJECT".
Names verdict(ExpectedClients expected, const ConnectionList& now) {
  expected.update(now);
  Names entries;
  for (const auto& finding : expected.findings())
    entries.push_back(findings::entry_for(finding));
  return entries;
}

ConnectionList times(std::size_t count, const nats::ConnInfo& client) {
  ConnectionList copies(count, client);
  return copies;
}

ConnectionList together(std::initializer_list<ConnectionList> lists) {
  ConnectionList all;
  for (const auto& list : lists)
    all.insert(all.end(), list.begin(), list.end());
  return all;
}

// Ends the wait after a restart. Returns whether the run pauses.
bool pauses(ExpectedClients& expected, const ConnectionList& now) {
  expected.update(now);
  expected.note_lost_instances();
  expected.give_up();
  expected = ExpectedClients::from_json(expected.to_json());
  return !expected.reasons_to_pause().empty();
}

// natsctl has disconnected 10 of 30 workers.
struct Workers {
  nats::ConnInfo old = go_client("worker-1");
  nats::ConnInfo fresh = started_at(old, kListed + 2s);
  ConnectionList others = times(20, old);
  ExpectedClients expected = expecting(times(10, old), others);
};

// Returns devices that are named by serial number.
ConnectionList devices(int first, int count, base::WallTime start = {}) {
  ConnectionList all;
  for (int i = first; i < first + count; ++i)
    all.push_back(started_at(go_client(fmt::format("a4cf{:08x}", i * 977)), start));
  return all;
}

// natsctl has disconnected 100 of 300 devices.
struct Fleet {
  ConnectionList others = devices(100, 200);
  ExpectedClients expected = expecting(devices(0, 100), others);

  ConnectionList with_back(int count) const {
    return together({others, devices(0, count, kListed + 2s)});
  }
};

}  // namespace

TEST_SUITE("clients: fleets") {
  TEST_CASE("many clients with similar names are one application") {
    for (const auto& [format, name] : {std::pair("{:012x}", "fleet"),
                                       {"{}", "fleet"},
                                       {"{0:08x}-{0:04x}-4abc-beef-{0:012x}", "fleet"},
                                       {"a4:{0:02x}:cf:{0:02x}:ff:0b", "fleet"},
                                       {"C02X{}JGH", "fleet"},
                                       {"meter{}", "meter*"},
                                       {"{:08x}.camera", "*.camera"},
                                       {"", "unnamed@*"}}) {
      ConnectionList all;
      for (int i = 0; i < 200; ++i)
        all.push_back(go_client(fmt::format(fmt::runtime(format), i), fmt::format("10.0.0.{}", i)));
      CHECK(clients::describe_applications(all) == fmt::format("200 × {}", name));
    }
  }

  TEST_CASE("a few clients with serial numbers are separate applications") {
    CHECK(verdict(expecting(devices(0, 10)), devices(1, 9)) ==
          Names{"missing-clients:a4cf00000000"});
  }

  TEST_CASE_FIXTURE(Fleet, "normal churn is neither awaited nor reported") {
    SUBCASE("after a restart") {}
    SUBCASE("after a rebalance") {
      expected = expecting(devices(0, 100), others, ExpectedClients::Requirement::every_instance);
    }
    expected.update(with_back(90));
    CHECK(expected.awaited({}) == Names{"fleet"});
    expected.update(with_back(95));
    CHECK_FALSE(expected.is_waiting());
    CHECK(expected.findings().empty());
    CHECK(expected.count().expected == 1);
  }

  TEST_CASE_FIXTURE(Fleet, "a rejected device is not churn") {
    const auto rejected =
        closed_at(devices(99, 1, kListed + 2s).at(0), kListed + 2s, "Authentication Failure");
    expected.update(together({with_back(99), {rejected}}));
    CHECK(expected.find_locked_out({rejected}).size() == 1);
  }

  TEST_CASE_FIXTURE(Fleet, "the run pauses if most moved devices do not reconnect, despite churn") {
    for (std::size_t i = 0; i < 40; ++i)
      others[i] = closed_at(others[i], kListed + 9s);
    SUBCASE("their connections were old") {}
    SUBCASE("their connections were young, and one was short-lived") {
      const auto young = devices(0, 100, kListed - 20s);
      expected = expecting(young, devices(100, 200));
      others.push_back(closed_at(young.front(), kListed - 5s));
    }
    CHECK(pauses(expected, with_back(30)));
    CHECK(expected.reasons_to_pause().size() == 1);
  }

  TEST_CASE_FIXTURE(Fleet, "a lost service is noticed, and new devices do not replace it") {
    for (const std::string name :
         {"billing", "oauth2server", "b2b", "facade", "api2", "0a1b2c3d"}) {
      auto service = go_client(name);
      if (name == "0a1b2c3d") service.subscriptions_list = {"orders.new"};
      expected = expecting(together({devices(0, 100), {service}}), others);
      CHECK(verdict(expected, together({with_back(100), devices(300, 5, kListed + 2s)})) ==
            Names{"missing-clients:" + name});
    }
  }

  TEST_CASE("the record of 100,000 devices is as small as that of one application") {
    auto expected = expecting(devices(0, 30'000), devices(30'000, 70'000));
    CHECK_FALSE(pauses(expected, devices(500, 100'000)));
    CHECK(expected.count().instances_reconnected == 100'000);
    CHECK(expected.to_json().dump().size() < 1000);
  }
}

TEST_SUITE("clients: lost instances") {
  TEST_CASE_FIXTURE(
      Workers,
      "the run pauses if most moved instances are missing while the others stay connected") {
    SUBCASE("the server has closed them") {}
    SUBCASE("they have left at its notification") {
      expected.remove_finished(times(9, closed_at(old, kListed + 1s)));
      expected.update(together({others, {fresh}}));
      CHECK(expected.is_waiting());
    }
    REQUIRE(pauses(expected, together({others, {fresh}})));
    CHECK(expected.count().reconnected == 0);
    expected.update(together({others, {fresh}}));
    CHECK(expected.findings().at(0).what ==
          "9 of the 10 instances that natsctl disconnected have neither reconnected nor been "
          "replaced. Only "
          "21 of 30 instances are connected.");
    CHECK_FALSE(pauses(expected, together({others, times(10, fresh)})));
    CHECK(expected.findings().empty());
  }

  TEST_CASE_FIXTURE(
      Workers, "an application that scales down, stops or is redeployed does not pause the run") {
    ConnectionList now;
    SUBCASE("half of them are back") {
      now = together({others, times(5, fresh)});
    }
    SUBCASE("it scales down on all servers") {
      now = times(3, old);
    }
    SUBCASE("they come back and are stopped") {
      now = together({others, times(10, closed_at(fresh, kListed + 9s))});
    }
    SUBCASE("they finish before the server closes them") {
      expected.remove_finished(times(10, closed_at(old, kListed + 8s)));
      now = others;
    }
    SUBCASE("instances with another name replace them") {
      now = together({others, times(10, started_at(go_client("green"), kListed + 9s))});
    }
    CHECK_FALSE(pauses(expected, now));
    CHECK(support::problem_ids(expected.findings()).empty());
  }

  TEST_CASE_FIXTURE(
      Workers, "recent connections must reconnect unless their application has short-lived ones") {
    const auto young = started_at(old, kListed - 5s);
    expected = expecting(times(10, young), others);
    auto with_jobs = expected;
    CHECK(pauses(expected, others));
    with_jobs.remove_finished({closed_at(young, kListed - 1s)});
    CHECK_FALSE(pauses(with_jobs, others));
  }

  TEST_CASE_FIXTURE(
      Workers,
      "one missing instance does not pause the run, but a second at the next server does") {
    expected = expecting({old}, {old, old});
    CHECK_FALSE(pauses(expected, {old, old}));
    expected.add({old}, {old, old}, kListed + 1min);
    auto returning = expected;
    CHECK(pauses(expected, {old}));
    CHECK_FALSE(pauses(returning, {old, fresh}));
  }

  TEST_CASE_FIXTURE(Workers,
                    "a run continues but does not succeed if no more instances are at risk") {
    expected = expecting(times(10, old));
    CHECK_FALSE(pauses(expected, {fresh}));
    CHECK(verdict(expected, {fresh}) == Names{"missing-clients:worker-*"});
  }

  TEST_CASE_FIXTURE(Workers, "confirmed instances are counted without another update") {
    expected.confirm(times(10, old));
    CHECK(expected.count().reconnected == 1);
    CHECK(expected.count().instances_reconnected == 30);
  }

  TEST_CASE_FIXTURE(Workers, "instance counts are compared with those at the start of the run") {
    expected.update(together({others, times(15, fresh)}));
    CHECK(expected.count().instances_reconnected == 30);
    expected.update({fresh});
    const auto count = ExpectedClients::from_json(expected.to_json()).count();
    CHECK(count.reconnected == 1);
    CHECK(count.instances == 30);
    CHECK(count.instances_reconnected == 1);
  }

  TEST_CASE("a run pauses until the auth callout service reconnects") {
    auto service = go_client("gatekeeper");
    service.subscriptions_list = {"$SYS.REQ.USER.AUTH"};
    auto expected = expecting({service, go_client("billing")});
    CHECK(expected.auth_callouts() == Names{"gatekeeper"});
    CHECK(pauses(expected, {}));
    CHECK_FALSE(pauses(expected, {service}));
  }
}

TEST_SUITE("clients: expected clients") {
  TEST_CASE("a new application replaces a missing one only if their subjects overlap") {
    const auto subscriber = [](const std::string& name, const std::string& subject) {
      auto client = go_client(name);
      client.subscriptions_list = {"_INBOX.a.*", subject};
      return client;
    };
    const auto expected = expecting({subscriber("billing", "bill.paid")});
    CHECK(verdict(expected, {subscriber("invoices", "bill.*")}) == Names{"fewer-clients:billing"});
    CHECK(verdict(expected, {subscriber("web", "pages.get")}) == Names{"missing-clients:billing"});
  }

  TEST_CASE("a later run inherits only the applications that are gone") {
    auto expected = expecting({go_client("billing"), go_client("admin")});
    expected.update({go_client("admin")});
    expected.keep_only_gone();
    CHECK(verdict(expected, {}) == Names{"missing-clients:billing"});
    CHECK(expected.count().expected == 1);
  }

  TEST_CASE("a missing application is a risk, even if other applications gain instances") {
    const auto other = go_client("other");
    auto expected = expecting({go_client("orders")}, {other});
    CHECK(verdict(expected, {other, other}) == Names{"missing-clients:orders"});
    CHECK(verdict(expected, {other, go_client("orders", "10.0.0.2")}).empty());
    expected.update({other});
    CHECK(expected.count().expected == 1);
    CHECK(expected.count().reconnected == 0);
  }

  TEST_CASE("instances are awaited until they resubscribe, but a lower count is only a note") {
    const auto first = go_client("orders-1");
    auto authenticating = go_client("orders-2");
    authenticating.subscriptions = 0;
    auto expected = expecting({go_client("orders-2")}, {first});
    CHECK(verdict(expected, {first}) == Names{"fewer-clients:orders-*"});
    expected.update({first, authenticating});
    CHECK(expected.awaited({}) == Names{"orders-*"});
    CHECK(expected.awaited({{"missing-clients:orders*"}}).empty());
    expected.give_up();
    CHECK_FALSE(expected.is_waiting());
    expected.add({first}, {first}, kListed + 1min);  // the next node has the last instance
    CHECK(verdict(expected, {}) == Names{"missing-clients:orders-*"});
  }

  TEST_CASE("a deployment may change the names, addresses and library version of instances") {
    auto replacement = go_client("users-5c6b7d8f9-bcdfg", "10.0.0.2");
    replacement.version = "2.0.0";
    CHECK(verdict(expecting({go_client("users-7d9f8b6c5-xkqzp")}), {replacement}).empty());
    CHECK(verdict(expecting({go_client("blue")}), {go_client("green")}) ==
          Names{"fewer-clients:blue"});
    CHECK(verdict(expecting({go_client("")}), {go_client("", "10.0.0.2")}) ==
          Names{"fewer-clients:unnamed@10.0.0.1"});
    CHECK(verdict(expecting({go_client("blue"), go_client("red")}), {go_client("green")}) ==
          Names{"fewer-clients:blue", "missing-clients:red"});
    auto stranger = go_client("green");
    stranger.lang = "java";
    CHECK(verdict(expecting({go_client("blue")}), {stranger}) == Names{"missing-clients:blue"});
  }

  TEST_CASE("an application that has reconnected may stop afterwards") {
    const auto job = go_client("job");
    const auto later = started_at(job, kListed + 1s);
    auto expected = expecting({job});
    const Names stopped = {"fewer-clients:job"};
    const Names gone = {"missing-clients:job"};
    CHECK(verdict(expected, {closed_at(later, kListed + 2s)}) == stopped);
    CHECK(verdict(expected, {closed_at(job, kListed - 1s)}) == gone);
    CHECK(verdict(expected, {closed_at(job, kListed + 5s, "Kicked")}) == gone);
    auto timed_out = closed_at(later, kListed + 3s);
    timed_out.subscriptions = 0;
    CHECK(verdict(expected, {timed_out}) == gone);
    expected.update({later});
    CHECK(verdict(expected, {}) == stopped);
  }

  TEST_CASE("a recent connection need not reconnect if its application has short-lived ones") {
    const auto request = started_at(go_client("php"), kListed - 1s);
    const auto earlier = closed_at(started_at(request, kListed - 9s), kListed - 8s);
    CHECK(verdict(expecting({request}), {earlier}) == Names{"fewer-clients:php"});
    CHECK(verdict(expecting({request}), {}) == Names{"missing-clients:php"});
  }

  TEST_CASE("a client may exit during a drain, but not because of the lame duck notification") {
    const auto quitter = go_client("quitter");
    const auto job = go_client("job");
    auto expected = expecting({quitter, job});
    expected.remove_finished({closed_at(quitter, kListed + 1s), closed_at(job, kListed + 8s)});
    CHECK(verdict(expected, {}) == Names{"fewer-clients:job", "missing-clients:quitter"});
    auto scaled_down = expecting({quitter, quitter});
    const auto left = closed_at(quitter, kListed + 1s);
    CHECK(verdict(scaled_down, {left, left}) == Names{"missing-clients:quitter"});
    scaled_down.update({left, quitter});
    CHECK_FALSE(scaled_down.is_waiting());
  }

  TEST_CASE("a best-effort step requires every instance to reconnect") {
    const auto app = go_client("app");
    auto expected = expecting({app}, {app}, ExpectedClients::Requirement::every_instance);
    CHECK(verdict(expected, {app}) == Names{"missing-clients:app"});
    CHECK(verdict(expected, {app, app}).empty());
    expected.confirm({app});
    CHECK(verdict(expected, {app}) == Names{"fewer-clients:app"});
  }

  TEST_CASE("a leaf node need not reconnect, but its authentication failure is reported") {
    const nats::ConnInfo leaf{.kind = "Leafnode", .name = "edge", .account = "APP"};
    auto expected = expecting({leaf});
    CHECK(verdict(expected, {}) == Names{"fewer-clients:APP/leaf nodes"});
    CHECK(expected.count().expected == 0);
    const ConnectionList rejected = {{.kind = "Leafnode", .start = kListed, .name = "edge"}};
    CHECK(expected.find_locked_out(rejected).size() == 1);
    expected.update({leaf});
    CHECK(expected.find_locked_out(rejected).empty());
  }

  TEST_CASE("an auth failure counts if its application is missing an instance, even if accepted") {
    auto billing = go_client("billing-1");
    billing.account = "APP";
    auto expected = expecting({billing});
    expected.update({});
    CHECK(expected.awaited({{"missing-clients"}}).empty());
    const ConnectionList rejected = {started_at(go_client("billing-2"), kListed + 1s),
                                     started_at(go_client("billing-3"), kListed - 1s),
                                     started_at(go_client("stranger"), kListed + 1s)};
    CHECK(expected.find_locked_out(rejected).size() == 1);
    expected.give_up({go_client("billing-2")});
    CHECK(support::problem_ids(expected.findings()).empty());
  }

  TEST_CASE("port checks and natsctl's own clients are not expected") {
    CHECK(expecting({{.ip = "10.0.0.9"}, go_client(std::string(cluster::kProbeName))}).empty());
  }
}
