// SPDX-License-Identifier: Apache-2.0
#include "actions/jetstream/lost_raft_responses.h"

#include "tests/support/fake_run.h"
#include "tests/support/jetstream_hosts.h"

#include <doctest/doctest.h>

using namespace std::chrono_literals;

namespace {

// A clock that triggers an event as soon as the code under test waits.
struct TriggerClock : support::FakeClock {
  std::function<void()> happens;

  TriggerClock() : FakeClock(Waits::jump) {}

  bool wait(base::nanoseconds duration, const std::stop_token& stop) override {
    if (happens) std::exchange(happens, {})();
    return FakeClock::wait(duration, stop);
  }
};

// natsctl has just started D.
struct Started : JetStreamHosts {
  std::string notes;
  TriggerClock waiting;

  Started() {
    auto& started = host("D");
    started.state.running->release = "2.10.27";
    started.on_signal = [&started](platform::Signal) { started.state.running.reset(); };
    started.on_start = [this] { leader_contacted_d(0s); };
  }

  void leader_contacted_d(base::nanoseconds ago) {
    cluster.change("A", [&](auto& a) {
      for (auto& peer : a.jsz->meta_cluster->replicas)
        if (peer.name == "D") peer.active = ago;
    });
  }

  std::string restart_if_raft_responses_lost() {
    const playbook::Step step{
        .id = "D/restart-node", .action = "restart-node", .node = "D", .args = {}, .gate = {}};
    const cluster::Baseline before;
    support::FakeRun run{plan, step};
    actions::Context context{.plan = plan,
                             .step = step,
                             .before = before,
                             .executors = executors,
                             .poller = poller,
                             .clock = waiting,
                             .run = run,
                             .stop = {},
                             .run_id = {},
                             .temp_node_expected = false,
                             .add_note = [this](const auto& add_note) { notes += add_note; }};
    const auto done =
        support::error_of(actions::restart_if_raft_responses_lost(context, *plan.find("D")));
    return done ? "" : done.error().what;
  }
};

}  // namespace

TEST_SUITE("actions: lost Raft responses") {
  TEST_CASE("a server whose Raft responses do not reach the meta leader is restarted once") {
    Started site;
    site.leader_contacted_d(40s);
    CHECK(site.restart_if_raft_responses_lost() == "");
    CHECK(*site.calls == std::vector<std::string>{"D signal interrupt", "D start"});
    CHECK(site.notes.find("restarted D again because the JetStream meta leader A had received no "
                          "responses from it for 40s") == 0);
  }

  TEST_CASE("a server whose Raft responses are lost again is restarted up to three times") {
    for (const int good_start : {2, 3, 100}) {
      Started site;
      site.leader_contacted_d(40s);
      int starts = 0;
      auto& host = site.host("D");
      host.on_start = [&, ports = host.state.running->listens] {
        host.state.running->listens = ports;
        host.state.running->release = "2.10.27";
        if (++starts == good_start) site.leader_contacted_d(0s);
      };
      CHECK(site.restart_if_raft_responses_lost() == "");
      CHECK(starts == std::min(good_start, 3));
    }
  }

  TEST_CASE("an unresponsive meta leader is polled again") {
    Started site;
    site.leader_contacted_d(40s);
    site.cluster.change("A", [](auto& a) { a.up = false; });
    site.waiting.happens = [&] { site.cluster.change("A", [](auto& a) { a.up = true; }); };
    CHECK(site.restart_if_raft_responses_lost() == "");
    CHECK(*site.calls == std::vector<std::string>{"D signal interrupt", "D start"});
  }

  TEST_CASE("a server is not restarted if the leader has contact with it or there is no leader") {
    Started site;
    SUBCASE("the leader has contact") {
      site.leader_contacted_d(0s);
    }
    SUBCASE("the leader has contact, and so many consumers that /jsz is seldom polled") {
      site.leader_contacted_d(40s);
      site.cluster.change("A", [](auto& a) { a.jsz->consumers = 20'000; });
      site.poller.refresh();
      site.leader_contacted_d(0s);
    }
    SUBCASE("it knows no leader: its routes may be missing") {
      site.leader_contacted_d(40s);
      site.cluster.change("D", [](auto& d) { d.jsz->meta_cluster->leader.clear(); });
    }
    SUBCASE("there is no leader") {
      for (const auto* name : {"A", "B", "D"})
        site.cluster.change(name, [](auto& each) { each.jsz->meta_cluster->leader.clear(); });
    }
    SUBCASE("the leader is unknown because a server never responds") {
      site.cluster.change("A", [](auto& a) { a.up = false; });
      site.cluster.change("D", [](auto& d) { d.jsz->meta_cluster->leader.clear(); });
    }
    SUBCASE("no JetStream") {
      for (const auto* name : {"A", "B", "D"})
        site.cluster.change(name, [](auto& each) { each.jsz.reset(); });
    }
    CHECK(site.restart_if_raft_responses_lost() == "");
    CHECK(site.calls->empty());
  }
}
