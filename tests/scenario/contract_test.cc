// SPDX-License-Identifier: Apache-2.0

// The same assertions hold for the simulation and for real servers. Where they differ, the simulation is wrong.
#include "base/files.h"
#include "base/wait.h"
#include "cluster/io/poller.h"
#include "cluster/raft_groups.h"
#include "config/read_config.h"
#include "config/server_settings.h"
#include "nats/version.h"
#include "net/port_check.h"
#include "platform/platform.h"
#include "tests/scenario/simulation/simulation.h"
#include "tests/support/ports.h"
#include "tests/support/server_process.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>

using namespace std::chrono_literals;

namespace {

using base::Json;
using platform::Signal;

// Three servers with JetStream. It uses only natsctl's interfaces, so it works in any environment.
class ServerContract {
 public:
  explicit ServerContract(const plan::Release& release) : version_(release.version) {
    std::string routes;
    for (const std::string name : {"A", "B", "C"}) {
      auto& node = nodes_[name];
      node.name = name;
      for (auto* address : {&node.client, &node.route, &node.monitor})
        *address = {"127.0.0.1", support::free_port()};
      node.executor.dir = directory_ / name;
      routes += "\"nats://" + node.route.text() + "\",";
    }
    for (auto& [name, node] : nodes_) {
      node.config = directory_.file(
          name + ".conf",
          fmt::format("server_name: {}\nlisten: {}\nhttp: {}\ncluster {{ name: demo, listen: {}, "
                      "routes: [{}] }}\njetstream {{ store_dir: \"{}\" }}\n"
                      "accounts {{ $SYS {{ users: [{{ user: sys }}] }} }}\nauthorization {{ users: "
                      "[{{ user: app }}] }}\n",
                      name,
                      node.client.text(),
                      node.monitor.text(),
                      node.route.text(),
                      routes,
                      (directory_ / ("store-" + name)).string()));
      auto& executor = *(executors_[name] = platform::make_executor(node));
      CHECK((executor.stage(release) && executor.activate(version_) &&
             executor.start(platform::start_spec(node))));
      poller_.add(node);
    }
  }

  ~ServerContract() {
    for (auto& [name, executor] : executors_) {
      if (const auto facts = executor->facts(); facts && facts->running)
        static_cast<void>(executor->signal(Signal::kill, facts->running->id));
    }
  }

  // Repeats a request until JetStream accepts it.
  Json call(const std::string& user, const std::string& subject, const std::string& request = {}) {
    net::ConnectSettings settings;
    settings.servers = {net::client_url(nodes_.at("A"))};
    settings.auth.user = user;
    Json response;
    await(subject, [&] {
      const auto connection = net::NatsConnection::open(settings);
      const auto message =
          connection ? (*connection)->request(subject, request, 2s) : connection.error();
      if (message) response = *Json::parse(message->data);
      return message && response.find("error") == nullptr;
    });
    return response;
  }

  void check_monitoring() {
    for (const auto& entry : nodes_) {
      await("a healthy mesh", [&] {
        const auto now = sample(entry.first);
        return now.varz && now.varz->routes == 8 && now.healthz && now.healthz->ok() &&
               !meta_leader().empty();
      });
    }
    const auto now = sample("A");
    CHECK(now.routez->peers.size() == 2);
    CHECK(now.varz->connect_urls.size() == 3);
    CHECK(now.varz->config_digest.has_value() == (nats::Version::parse(version_)->minor > 10));
    const auto reported = config::settings_of(now);
    for (const auto& [key, value] :
         config::settings_in(*config::read_server_config(nodes_.at("A")))) {
      if (reported.contains(key)) CHECK(reported.at(key) == value);
    }
    CHECK(net::fetch_server_info(nodes_.at("A").client, 10s)->server_id == now.varz->server_id);
    CHECK(call("sys", "$SYS.REQ.SERVER." + id_of("B") + ".VARZ")["data"]["server_name"].text() ==
          "B");
  }

  // The stream ORDERS has three replicas.
  void check_jetstream() {
    const auto info = [&] { return call("app", "$JS.API.STREAM.INFO.ORDERS"); };
    const auto leader = [&] { return info()["cluster"]["leader"].text(); };
    check_step_down("sys", "$JS.API.META.LEADER.STEPDOWN", [&] { return meta_leader(); });
    check_step_down("app", "$JS.API.STREAM.LEADER.STEPDOWN.ORDERS", leader);
    const auto kept = leader();
    auto config = info()["config"];
    config.set("name", "ORDERS");
    config.set("num_replicas", 1);
    call("app", "$JS.API.STREAM.UPDATE.ORDERS", config.dump());
    CHECK(info()["config"]["num_replicas"].integer() == 1);
    await("one replica, on the leader", [&] { return holder_of_stream() == kept; });
    call("sys", "$JS.API.ACCOUNT.STREAM.MOVE.$G.ORDERS", Json::object({{"server", kept}}).dump());
    await("the move", [&] {
      const auto holder = holder_of_stream();
      return !holder.empty() && holder != kept;
    });
  }

  void check_reload() {
    auto& executor = *executors_.at("A");
    const auto& file = nodes_.at("A").config;
    const auto append = [&](const std::string& line) {
      REQUIRE(base::write_file(file, base::read_or_empty(file) + line));
    };
    const auto before = varz_of("A");
    append("max_connections: 500\n");
    REQUIRE(executor.signal(Signal::reload, process_of("A")));
    await("the reload", [&] { return varz_of("A").config_load_time != before.config_load_time; });
    const auto after = varz_of("A");
    CHECK((after.server_id == before.server_id && after.max_connections == 500));

    append("max_pending: 100000000\n");
    REQUIRE(executor.signal(Signal::reload, process_of("A")));
    await("the rejection", [&] {
      return executor.last_output(50).find(
                 "[ERR] Failed to reload server configuration: config reload not supported") !=
             std::string::npos;
    });
    CHECK(varz_of("A").config_load_time == after.config_load_time);

    append("no_such_key: 1\n");
    const auto test = executor.run({{executor.binary_path(version_)->string(), "-t", "-c", file}});
    CHECK((test->status == 1 &&
           test->output.find("unknown field \"no_such_key\"") != std::string::npos));
  }

  void check_restart_and_crash() {
    auto& executor = *executors_.at("B");
    const auto id = id_of("B");
    const auto process = process_of("B");
    const auto spec = platform::start_spec(nodes_.at("B"));
    REQUIRE(executor.restart({process, Signal::lame_duck, 1min, spec}));
    await("a new server, without a further request", [&] { return id_of("B") != id; });
    REQUIRE(executor.start(spec));
    CHECK(executor.signal(Signal::kill, process).error().code == base::ErrorCode::not_found);

    REQUIRE(executor.signal(Signal::kill, process_of("B")));
    await("a cluster without B", [&] {
      return sample("B").is_port_closed() && varz_of("A").remotes == 1 && !meta_leader().empty();
    });
    call("sys", "$JS.API.SERVER.REMOVE", R"({"peer":"B"})");
    await("a smaller meta group",
          [&] { return varz_of("A").jetstream["meta"]["cluster_size"].integer() == 2; });
  }

 private:
  static void await(const std::string& what, const std::function<bool()>& condition) {
    REQUIRE_MESSAGE(*base::wait_until({.timeout = 1min, .interval = 100ms}, condition), what);
  }

  cluster::Snapshot poll() { return poller_.fetch(); }

  cluster::Sample sample(const std::string& name) { return poll().nodes.at(name); }

  nats::Varz varz_of(const std::string& name) {
    std::optional<nats::Varz> varz;
    await(name + " responds", [&] { return (varz = sample(name).varz).has_value(); });
    return *varz;
  }

  std::string id_of(const std::string& name) { return varz_of(name).server_id; }

  base::ProcessId process_of(const std::string& name) {
    return executors_.at(name)->facts()->running.value().id;
  }

  std::string meta_leader() {
    for (const auto& [name, now] : poll().nodes) {
      if (cluster::led_meta_group(now) != nullptr) return name;
    }
    return {};
  }

  // Empty unless exactly one server has it.
  std::string holder_of_stream() {
    const auto now = poll();
    const auto groups = cluster::raft_groups(now);
    return groups.size() == 1 && groups.begin()->second.replicas.size() == 1
               ? groups.begin()->second.replicas.front().node
               : "";
  }

  // A real group may elect the same server again.
  void check_step_down(const std::string& user,
                       const std::string& subject,
                       const std::function<std::string()>& leader) {
    const auto before = leader();
    const auto has_changed = [&] {
      const auto now = leader();
      return !now.empty() && now != before;
    };
    await(subject, [&] {
      call(user, subject);
      return *base::wait_until({.timeout = 10s}, has_changed);
    });
  }

  const std::string version_;
  support::TempDir directory_;
  std::map<std::string, plan::Node> nodes_;
  platform::Executors executors_;
  cluster::Poller poller_{base::current_clock()};
};

void check_contract(const plan::Release& release,
                    const std::function<void(ServerContract&)>& create_stream) {
  ServerContract contract(release);
  contract.check_monitoring();
  create_stream(contract);
  contract.check_jetstream();
  contract.check_reload();
  contract.check_restart_and_crash();
}

void check_real_servers(const std::string& series) {
  const auto real = support::Release::real(series);
  check_contract({.version = real.version, .binary = real.binary}, [](ServerContract& contract) {
    contract.call("app", "$JS.API.STREAM.CREATE.ORDERS", R"({"name":"ORDERS","num_replicas":3})");
  });
}

}  // namespace

TEST_SUITE("contract") {
  TEST_CASE("simulated servers meet the contract") {
    for (const std::string version : {"2.10.27", "2.15.1"}) {
      const support::TempDir directory;
      simulation::Binary{version}.write(directory / "nats-server");
      simulation::Simulation simulation;
      auto& jetstream = simulation.world.jetstream;
      jetstream.peers = {"A", "B", "C"};
      check_contract(
          {.version = version, .binary = directory / "nats-server"},
          [&](ServerContract&) { jetstream.streams.push_back({.copies = jetstream.peers}); });
    }
  }

  TEST_CASE("system: nats-server 2.10 meets the contract") {
    check_real_servers("2.10");
  }
  TEST_CASE("system: nats-server 2.11 meets the contract") {
    check_real_servers("2.11");
  }
  TEST_CASE("system: nats-server 2.12 meets the contract") {
    check_real_servers("2.12");
  }
  TEST_CASE("system: nats-server 2.14 meets the contract") {
    check_real_servers("2.14");
  }
  TEST_CASE("system: the newest nats-server meets the contract") {
    check_real_servers("newest");
  }
}
