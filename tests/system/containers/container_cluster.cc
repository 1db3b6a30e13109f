// SPDX-License-Identifier: Apache-2.0
#include "tests/system/containers/container_cluster.h"

#include "base/files.h"
#include "cluster/io/http_monitoring_client.h"
#include "cluster/io/take_sample.h"
#include "cluster/snapshot_summary.h"
#include "tests/support/eventually.h"

#include <algorithm>

#include <doctest/doctest.h>
#include <fmt/core.h>

namespace containers {

namespace {

namespace fs = std::filesystem;

using base::Json;
using support::new_server;
using support::old_server;

constexpr const char* kLogDirectory = "logs";  // inside the image
const std::string kOldUser = "{ user: old, password: old }, ";

std::string own_address(const std::string& name) {
  return fmt::format("10.98.7.{}", 11 + name.front() - 'a');
}

}  // namespace

const std::vector<std::string> ContainerCluster::kNames = {"a", "b", "c"};

std::string ContainerCluster::container_of(const std::string& name) {
  return "shop-" + name;
}

plan::Address ContainerCluster::address_of(const std::string& name, int port) {
  return {"127.0.0.1", 10'000 + 10 * (name.front() - 'a') + port};
}

ContainerCluster::ContainerCluster(const std::string& engine, std::string stop_signal)
    : engine_(engine), stop_signal_(std::move(stop_signal)) {
  engine_.load(engine_.archive_of(old_server(), image_of(old_server()), {kLogDirectory}));
  make_network();
  for (const auto& name : kNames)
    make(name);
  support::eventually("the mesh is full", [&] {
    return std::all_of(kNames.begin(), kNames.end(), [&](const std::string& name) {
      const auto sample = fetch_sample(name);
      return cluster::route_peers(sample).size() + 1 >= kNames.size();
    });
  });
  for (const auto& name : kNames) {
    ids_[name] = fetch_sample(name).varz->server_id;
    before_[name] = engine_.inspect(container_of(name));
  }
}

fs::path ContainerCluster::archive_of(const support::Release& release) const {
  return engine_.archive_of(release, image_of(release), {kLogDirectory});
}

void ContainerCluster::write_plan(const fs::path& archive, bool with_temp_node) {
  fs::remove(plan());
  std::vector<std::string> words = {"discover",
                                    "--container",
                                    "shop-a,shop-b,shop-c",
                                    "--socket",
                                    engine_.socket().string(),
                                    "--to",
                                    new_server().version,
                                    "--image",
                                    image_of(new_server()),
                                    "-o",
                                    plan()};
  if (engine_.type() == "podman") words.emplace_back("--podman");
  if (with_temp_node) words.insert(words.end(), {"--binary", new_server().binary.string()});
  const auto found = natsctl.run(words);
  REQUIRE_MESSAGE(found.exit_code == 0, found.text);
  auto text = *base::read_file(plan());
  text = text.substr(0, text.find("\npolicy:"));
  const std::string image = "image: " + image_of(new_server());
  const auto at = text.find(image);
  REQUIRE_MESSAGE(at != std::string::npos, text);
  if (!archive.empty()) text.insert(at, "image_archive: " + archive.string() + "\n  ");
  text +=
      "\npolicy: { drain: { duration: 30s, grace: 1s }, gates: { stable_for: 1s, timeout: 90s } }\n"
      "probe: { rate: 50, subscribers: 3, max_lost: 0, max_gap: 30s }\n";
  REQUIRE(base::write_file(plan(), text));
}

void ContainerCluster::remove_old_user() const {
  for (const auto& name : kNames) {
    const auto file = natsctl.dir() / (name + ".conf");
    auto text = *base::read_file(file);
    natsctl.dir().file(name + ".conf", text.erase(text.find(kOldUser), kOldUser.size()));
  }
}

std::string ContainerCluster::version(const std::string& name) const {
  const auto sample = fetch_sample(name);
  return sample.varz ? sample.varz->version : "";
}

bool ContainerCluster::restarted(const std::string& name) const {
  const auto sample = fetch_sample(name);
  return sample.varz && sample.varz->server_id != ids_.at(name);
}

bool ContainerCluster::all_run() {
  const auto running = engine_.get("/containers/json");
  return std::all_of(kNames.begin(), kNames.end(), [&](const std::string& name) {
    return std::any_of(running.items().begin(), running.items().end(), [&](const Json& container) {
      const auto names = container["Names"].texts();
      return std::find(names.begin(), names.end(), "/" + container_of(name)) != names.end();
    });
  });
}

void ContainerCluster::make_network() {
  const auto pool = Json::object({{"Subnet", "10.98.7.0/24"}, {"Gateway", "10.98.7.1"}});
  engine_.post("/networks/create",
               Json::object({{"Name", "shop_default"},
                             {"CheckDuplicate", true},
                             {"IPAM", Json::object({{"Config", Json(Json::Array{pool})}})}}));
}

void ContainerCluster::make(const std::string& name) {
  std::string routes;
  for (const auto& other : kNames)
    routes += fmt::format("{}nats-route://{}:6222", routes.empty() ? "" : ", ", own_address(other));
  const auto config = natsctl.dir().file(
      name + ".conf",
      fmt::format("server_name: {}\nport: 4222\nhttp: 8222\nclient_advertise: '{}'\n"
                  "log_file: /{}/nats.log\nlame_duck_duration: 30s\nlame_duck_grace_period: 1s\n"
                  "authorization {{ users: [ {}{{ user: app, password: app }} ] }}\n"
                  "no_auth_user: app\n"
                  "cluster {{ name: shop, port: 6222, routes: [{} ] }}\n",
                  name,
                  address_of(name, 4222).text(),
                  kLogDirectory,
                  kOldUser,
                  routes));
  const auto bound = [&](int port) {
    return Json(Json::Array{Json::object(
        {{"HostIp", "127.0.0.1"}, {"HostPort", std::to_string(address_of(name, port).port)}})});
  };
  const auto nothing = Json::object();
  auto host = Json::object(
      {{"Binds", Json(std::vector<std::string>{config.string() + ":/etc/nats.conf:ro"})},
       {"NetworkMode", "shop_default"},
       {"PortBindings", Json::object({{"4222/tcp", bound(4222)}, {"8222/tcp", bound(8222)}})},
       {"RestartPolicy", Json::object({{"Name", "always"}})},
       {"Memory", 256 * 1024 * 1024},
       {"CapDrop", Json(std::vector<std::string>{"NET_RAW"})}});
  const auto endpoint =
      Json::object({{"Aliases", Json(std::vector<std::string>{name})},
                    {"IPAMConfig", Json::object({{"IPv4Address", own_address(name)}})}});
  const auto body = Json::object(
      {{"Image", image_of(old_server())},
       {"Cmd", Json(std::vector<std::string>{"-c", "/etc/nats.conf"})},
       {"Env", Json(std::vector<std::string>{"SHOP=open"})},
       {"StopSignal", stop_signal_},
       {"ExposedPorts", Json::object({{"4222/tcp", nothing}, {"8222/tcp", nothing}})},
       {"Volumes", Json::object({{"/data", nothing}})},
       {"Labels", Json::object({{"member", name}})},
       {"HostConfig", host},
       {"NetworkingConfig",
        Json::object({{"EndpointsConfig", Json::object({{"shop_default", endpoint}})}})}});
  engine_.post("/containers/create?name=" + container_of(name), body);
  engine_.post("/containers/" + container_of(name) + "/start");
}

cluster::Sample ContainerCluster::fetch_sample(const std::string& name) const {
  base::Clock* const clock = &base::current_clock();
  cluster::HttpMonitoringClient server(address_of(name, 8222));
  cluster::SampleHistory memory;
  return cluster::take_sample(server, name, memory, *clock);
}

}  // namespace containers
