// SPDX-License-Identifier: Apache-2.0
#include "playbook/compiler.h"

#include "gates/conditions.h"
#include "playbook/maintenance.h"
#include "playbook/node_order.h"
#include "playbook/playbook_reader.h"
#include "playbook/preview.h"
#include "playbook/reload.h"

#include <set>

#include <doctest/doctest.h>

namespace {

using namespace std::chrono_literals;

// A cluster whose members all run the old release, and a plan with a temporary node C.
struct Cluster {
  plan::Plan plan;
  plan::ClusterView view;

  explicit Cluster(const std::map<std::string, int>& clients) {
    plan.release.version = "2.14.11";
    for (const auto& [name, count] : clients) {
      plan.nodes.push_back(
          {.name = name, .client = {"127.0.0.1", 4222}, .monitor = {"127.0.0.1", 8222}});
      view.nodes[name] = {
          .reachable = true, .version = "2.14.10", .clients = count, .healthy = true};
    }
    plan.temp_node.emplace();
    plan.temp_node->node.name = "C";
    view.nodes["C"] = {};
  }

  playbook::Preview make_preview(const std::string& name = "upgrade") const {
    base::Problems problems;
    const auto playbook = playbook::load_playbook(name, gates::condition_words(), problems);
    REQUIRE_MESSAGE(playbook, base::to_text(problems));
    return playbook::make_preview(plan, *playbook, view);
  }

  std::vector<std::string> order(const std::vector<std::string>& words) const {
    return playbook::order_nodes(plan, words, view).nodes;
  }
};

std::vector<std::string> ids(const playbook::Steps& steps) {
  std::vector<std::string> result;
  for (const auto& step : steps.list)
    result.push_back(step.id);
  return result;
}

using Names = std::vector<std::string>;

}  // namespace

TEST_SUITE("playbook: compiler") {
  TEST_CASE("a step that occurs twice for a node has two IDs") {
    Cluster cluster({{"A", 1}});
    playbook::Playbook playbook;
    playbook.phases = {{{{"wait", {}, ""}, {"wait", {}, ""}}, true}};
    CHECK(ids(playbook::make_preview(cluster.plan, playbook, cluster.view).steps) ==
          Names{"A/wait", "A/wait-2"});
  }

  TEST_CASE("clients are rebalanced at the end if possible, unless the plan disables it") {
    Cluster cluster({{"A", 30}, {"B", 30}, {"D", 30}});
    const auto last = [&] { return ids(cluster.make_preview().steps).back(); };
    cluster.plan.temp_node->use = plan::TempNode::Use::never;
    CHECK(last() == "cluster/rebalance-clients");  // which then only says why it cannot
    cluster.plan.system_auth.emplace();
    CHECK(last() == "cluster/rebalance-clients");
    cluster.plan.policy.rebalance = false;
    CHECK(last() == "cluster/verify");
    cluster.plan.policy.rebalance = true;
    for (const auto& node : cluster.plan.nodes)
      cluster.view.nodes[node.name].version = cluster.plan.release.version;
    CHECK(last() == "cluster/verify");  // every member is up to date
  }

  TEST_CASE("the temporary node provides system account access if the plan has no credentials") {
    using Use = plan::TempNode::Use;
    Cluster cluster({{"A", 30}, {"B", 30}, {"D", 30}});
    const auto steps = [&] { return cluster.make_preview().steps.list; };
    const auto gives_access = [&] {
      const auto list = steps();
      return std::any_of(list.begin(), list.end(), playbook::is_access_only);
    };
    const auto list = steps();
    const auto added = std::find_if(
        list.begin(), list.end(), [](const auto& step) { return step.action == "add-temp-node"; });
    REQUIRE(added != list.end());
    CHECK(playbook::is_access_only(*added));
    CHECK(std::none_of(
        list.begin(), added, [](const auto& step) { return step.action == "move-clients"; }));
    CHECK(list.back().action == "remove-temp-node");
    CHECK(std::prev(list.end(), 2)->action == "rebalance-clients");

    cluster.view.nodes["A"].operator_mode = true;
    CHECK_FALSE(gives_access());
    cluster.view.nodes["A"].operator_mode = false;
    for (const auto use : {Use::always, Use::never}) {
      cluster.plan.temp_node->use = use;
      CHECK_FALSE(gives_access());  // with `always` it takes clients, too
    }
    // One that a killed run has left behind stays what it is.
    cluster.view.nodes["C"] = {.reachable = true, .access_only = true};
    CHECK(gives_access());
    cluster.plan.temp_node->use = Use::automatic;
    cluster.view.nodes["C"].access_only = false;
    CHECK_FALSE(gives_access());
    cluster.view.nodes["C"] = {};
    cluster.plan.system_auth.emplace();
    CHECK_FALSE(gives_access());
  }

  TEST_CASE("the downgrade and restart playbooks use only an access-only node") {
    for (const auto* name : {"downgrade", "restart"}) {
      CAPTURE(name);
      Cluster cluster({{"A", 30}, {"B", 30}, {"D", 30}});
      const auto temp_steps = [&] {
        auto list = cluster.make_preview(name).steps.list;
        std::erase_if(list, [](const auto& step) { return !step.type().concerns_temp_node(); });
        return list;
      };
      CHECK(std::ranges::count_if(temp_steps(), playbook::is_access_only) == 2);
      cluster.plan.temp_node->use = plan::TempNode::Use::always;
      CHECK(temp_steps().empty());
    }
  }

  TEST_CASE("a gate without durations uses those of the plan") {
    Cluster cluster({{"A", 1}, {"B", 1}});
    cluster.plan.policy.gates = {.stable_for = 7s, .timeout = 70s};
    for (const auto& step : cluster.make_preview().steps.list) {
      if (step.id == "A/restart-node") CHECK(step.gate->stable_for == 7s);
      if (step.id == "A/restart-node") CHECK(step.gate->timeout == 70s);
    }
  }

  TEST_CASE("every built-in playbook switches the release directly before the restart") {
    Cluster cluster({{"A", 1}, {"B", 1}});
    cluster.plan.system_auth.emplace();
    for (auto& [name, node] : cluster.view.nodes)
      node.jetstream = true;
    const auto check = [&](const std::vector<playbook::Step>& steps) {
      for (std::size_t i = 0; i < steps.size(); ++i) {
        if (steps[i].type().effect != playbook::Effect::selects_release) continue;
        CHECK_FALSE(steps[i].gate.has_value());
        CHECK(steps.at(i + 1).action == "restart-node");
      }
    };
    for (const auto& [name, text] : playbook::built_in_playbooks()) {
      CAPTURE(name);
      base::Problems problems;
      const auto playbook =
          playbook::load_playbook(std::string(name), gates::condition_words(), problems);
      REQUIRE(playbook);
      const auto steps = playbook::make_preview(cluster.plan, *playbook, cluster.view).steps;
      check(steps.list);
      for (const auto& [node, recovery] : steps.recovery)
        check(recovery);
    }
  }

  TEST_CASE("exactly the upgraded nodes have recovery steps") {
    Cluster cluster({{"A", 1}, {"B", 1}});
    cluster.view.nodes["B"].version = "2.14.11";
    const auto steps = cluster.make_preview().steps;
    CHECK(steps.recovery.size() == 1);
    CHECK(steps.recovery.at("A").front().id == "recover/A/revert-release");
    CHECK(steps.skipped == std::vector<playbook::Skipped>{{"B", "B already runs 2.14.11"}});
  }

  TEST_CASE("an unreachable node does not count as upgraded") {
    Cluster cluster({{"A", 1}});
    cluster.view.nodes["A"] = {.reachable = false, .version = "2.14.11"};
    CHECK(cluster.order({}) == Names{"A"});
  }

  TEST_CASE("a soak comes after the canaries, not after the last node") {
    Cluster cluster({{"A", 1}, {"B", 2}});
    cluster.plan.policy.canary = {.nodes = 1, .soak = 90s};
    const auto first = ids(cluster.make_preview().steps);
    const auto soak = std::ranges::find(first, "cluster/wait");
    REQUIRE(soak != first.end());
    CHECK(*(soak - 1) == "A/analyze-canary-2");
    CHECK(*(soak + 1) == "B/wait");
    cluster.plan.policy.canary.nodes = 2;
    const auto none = ids(cluster.make_preview().steps);
    CHECK(std::find(none.begin(), none.end(), "cluster/wait") == none.end());
  }
}

TEST_SUITE("playbook: built-in playbooks") {
  TEST_CASE("the canary nodes must stay healthy for the soak time before the others follow") {
    Cluster cluster({{"A", 1}, {"B", 2}, {"D", 3}});
    const auto soak_position = [&](const std::string& name = "upgrade") {
      const auto steps = cluster.make_preview(name).steps.list;
      const auto soak = std::find_if(steps.begin(), steps.end(), [](const playbook::Step& step) {
        return step.gate && step.gate->name == "canary-healthy";
      });
      REQUIRE(soak != steps.end());
      CHECK(soak->gate->timeout > soak->gate->stable_for);
      return std::pair((soak - 1)->node, soak->gate->stable_for);
    };
    CHECK(soak_position("downgrade") == std::pair<std::string, base::nanoseconds>("A", 1min));
    cluster.plan.policy.canary = {.nodes = 1, .soak = {}};
    CHECK(soak_position() == std::pair<std::string, base::nanoseconds>("A", 2min));
    cluster.plan.policy.canary = {.nodes = 0, .soak = 5min};
    CHECK(soak_position() == std::pair<std::string, base::nanoseconds>("A", 5min));
    for (const auto soak : {20min, 1min, 0min}) {
      cluster.plan.policy.canary = {.nodes = 2, .soak = soak};
      CHECK(soak_position() == std::pair<std::string, base::nanoseconds>("B", soak));
    }
  }

  TEST_CASE("restart: every node is restarted although it runs the release") {
    Cluster cluster({{"A", 1}, {"B", 2}});
    for (auto& [name, node] : cluster.view.nodes)
      node.version = "2.14.11";
    CHECK(cluster.make_preview().steps.skipped.size() == 2);
    const auto steps = cluster.make_preview("restart").steps;
    CHECK(steps.skipped.empty());
    CHECK(playbook::release_change_of(steps) == playbook::ReleaseChange::none);
    for (const auto* id : {"A/move-clients", "A/restart-node", "B/restart-node"}) {
      const auto all = ids(steps);
      CHECK(std::count(all.begin(), all.end(), id) == 1);
    }
  }

  TEST_CASE("reload: each member gets only the steps that its change needs") {
    using plan::ConfigLoad;
    Cluster cluster({{"A", 10}, {"B", 20}, {"D", 30}});
    const auto has = [&](const std::string& id) {
      return std::ranges::count(ids(cluster.make_preview("reload").steps), id) == 1;
    };
    CHECK(cluster.make_preview("reload").forecast.drains.empty());
    CHECK(playbook::reloaded_nodes(cluster.make_preview("reload").steps) == Names{"A", "B", "D"});
    CHECK_FALSE(has("C/add-temp-node"));

    cluster.view.nodes["D"].config_load = ConfigLoad::none;
    cluster.view.reloads_together = true;
    CHECK(has("cluster/reload-config"));
    CHECK(playbook::members_of(cluster.make_preview("reload").steps).empty());
    CHECK(playbook::reloaded_nodes(cluster.make_preview("reload").steps) == Names{"A", "B"});

    cluster.view.reloads_together = false;
    cluster.view.nodes["B"].config_load = ConfigLoad::restart;
    const auto preview = cluster.make_preview("reload");
    CHECK(playbook::reloaded_nodes(preview.steps) == Names{"A"});
    CHECK(has("C/add-temp-node"));
    CHECK(has("B/restart-node"));
    CHECK_FALSE(has("A/restart-node"));
    CHECK_FALSE(has("A/move-clients"));
    CHECK(*playbook::steps_from_json(playbook::to_json(preview.steps)) == preview.steps);
  }
}

TEST_SUITE("playbook: maintenance") {
  TEST_CASE("host maintenance precedes activation, and a host with two members reboots once") {
    Cluster cluster({{"A", 1}, {"B", 2}, {"D", 3}});
    for (auto& node : cluster.plan.nodes)
      node.executor = {.type = "ssh", .host = node.name == "B" ? "h2" : "ann@h1"};
    cluster.view.nodes["B"].version = cluster.plan.release.version;  // its host is maintained, too
    base::Problems problems;
    auto book = *playbook::load_playbook("upgrade", gates::condition_words(), problems);
    const playbook::MaintenanceOptions options{
        "apt-get upgrade", {}, playbook::MaintenanceOptions::Reboot::always};
    REQUIRE(playbook::add_maintenance(book, options));
    Names changes;
    for (const auto& step : playbook::make_preview(cluster.plan, book, cluster.view).steps.list) {
      if (step.is_of_member() && step.type().changes() && step.action != "move-clients")
        changes.push_back(step.id + " " + step.argument("host"));
    }
    CHECK(changes == Names{"A/maintain-host h1",
                           "A/activate-release ",
                           "A/restart-node ",
                           "B/maintain-host h2",

                           "B/reboot-host h2",
                           "D/maintain-host h1",
                           "D/activate-release ",
                           "D/reboot-host h1"});
    auto reloads = *playbook::load_playbook("reload", gates::condition_words(), problems);
    CHECK_FALSE(playbook::add_maintenance(reloads, options));
  }
}

TEST_SUITE("playbook: order of nodes") {
  TEST_CASE("without criteria the plan order is kept") {
    CHECK(Cluster({{"A", 3}, {"B", 2}, {"D", 1}}).order({}) == Names{"A", "B", "D"});
  }

  TEST_CASE("fewest-clients-first starts with the least loaded node") {
    CHECK(Cluster({{"A", 3}, {"B", 2}, {"D", 1}}).order({"fewest-clients-first"}) ==
          Names{"D", "B", "A"});
  }

  TEST_CASE("an earlier order criterion takes precedence") {
    Cluster cluster({{"A", 3}, {"B", 2}, {"D", 1}});
    cluster.view.nodes["D"].meta_leader = true;
    cluster.view.nodes["A"].healthy = false;
    CHECK(cluster.order({"unhealthy-first", "meta-leader-last", "fewest-clients-first"}) ==
          Names{"A", "B", "D"});
  }

  TEST_CASE("healthy Pods change their version from the highest ordinal down") {
    Cluster cluster({{"nats-0", 1}, {"nats-1", 2}, {"nats-2", 3}});
    for (auto& node : cluster.plan.nodes)
      node.executor.pod = node.name;
    const Names words = {"unhealthy-first", "fewest-clients-first"};
    CHECK(cluster.order(words) == Names{"nats-2", "nats-1", "nats-0"});
    CHECK(playbook::order_nodes(cluster.plan, words, cluster.view, playbook::ReleaseChange::none)
              .nodes == Names{"nats-0", "nats-1", "nats-2"});
    cluster.view.nodes["nats-0"].healthy = false;
    CHECK(cluster.order(words) == Names{"nats-0", "nats-2", "nats-1"});
  }

  TEST_CASE("criteria after plan-order have no effect") {
    CHECK(Cluster({{"A", 3}, {"B", 2}}).order({"plan-order", "fewest-clients-first"}) ==
          Names{"A", "B"});
  }
}

TEST_SUITE("playbook: temporary node") {
  TEST_CASE("auto uses a temporary node if a restart would leave only one server running") {
    Cluster cluster({{"A", 50}, {"B", 50}});
    cluster.plan.release.version = "2.14.6";
    CHECK(cluster.make_preview().steps.temp_node.starts_with(
        "C is used: otherwise a restart would leave only one server"));
  }

  TEST_CASE("auto moves no clients to a temporary node that connects late to a restarted member") {
    Cluster cluster({{"A", 50}, {"B", 50}});
    cluster.plan.release.version = "2.14.5";
    CHECK(cluster.make_preview().steps.temp_node.starts_with("C serves no clients"));
  }

  TEST_CASE("auto uses no temporary node if no server would advertise it") {
    Cluster cluster({{"A", 50}, {"B", 50}});
    cluster.view.nodes["A"].advertises = false;
    CHECK(cluster.make_preview().steps.temp_node.starts_with("C is used"));
    cluster.view.nodes["B"].advertises = false;
    CHECK(cluster.make_preview().steps.temp_node.starts_with("C serves no clients"));
    cluster.plan.system_auth.emplace();
    CHECK(cluster.make_preview().steps.temp_node.find("no_advertise") != std::string::npos);
    cluster.plan.temp_node->use = plan::TempNode::Use::always;
    CHECK(cluster.make_preview().steps.temp_node.starts_with(
        "C is used: temp_node.use is set to always"));
  }

  TEST_CASE("auto uses no temporary node without clients") {
    const auto steps = Cluster({{"A", 0}, {"B", 0}, {"D", 0}}).make_preview().steps;
    CHECK(steps.temp_node ==
          "C is not used: moving clients to the existing servers loses fewer messages");
    CHECK(ids(steps).size() == 29);
  }

  TEST_CASE("auto uses a temporary node for two members") {
    CHECK(Cluster({{"A", 0}, {"B", 0}}).make_preview().steps.temp_node ==
          "C is used: otherwise a restart would leave only one server running");
  }

  TEST_CASE("auto uses a temporary node for a single member") {
    CHECK(Cluster({{"A", 5}}).make_preview().steps.temp_node ==
          "C is used: it will be the only server while A is down");
  }

  TEST_CASE("an explicit temp_node.use overrides the automatic choice") {
    Cluster cluster({{"A", 50}, {"B", 50}});
    cluster.plan.temp_node->use = plan::TempNode::Use::never;
    CHECK(cluster.make_preview().steps.temp_node == "C is not used: temp_node.use is set to never");
    cluster.plan.temp_node->use = plan::TempNode::Use::always;
    CHECK(cluster.make_preview().steps.temp_node == "C is used: temp_node.use is set to always");
  }

  TEST_CASE("a playbook without a temporary node does not mention one") {
    CHECK(Cluster({{"A", 50}, {"B", 50}}).make_preview("reload").steps.temp_node == "");
  }

  TEST_CASE("a leftover temporary node is removed when all members are upgraded") {
    Cluster cluster({{"A", 1}, {"B", 1}});
    for (auto& [name, node] : cluster.view.nodes)
      node = {.reachable = true, .version = "2.14.11"};
    CHECK(ids(cluster.make_preview().steps) == Names{"cluster/preflight",
                                                     "cluster/compare-interest",
                                                     "cluster/verify",
                                                     "C/remove-temp-node"});
  }
}
