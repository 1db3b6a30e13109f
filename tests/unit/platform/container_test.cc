// SPDX-License-Identifier: Apache-2.0

// Uses recorded responses of both engines for the same container (tests/unit/platform/data, Docker
// 20.10.24 and Podman 4.3.1).
#include "platform/container/container.h"

#include "base/files.h"
#include "platform/container/container_audit.h"
#include "platform/container/container_names.h"
#include "platform/container/container_ports.h"
#include "platform/container/container_spec.h"
#include "tests/project_paths.h"
#include "tests/support/findings.h"
#include "tests/unit/platform/audit_findings.h"

#include <doctest/doctest.h>

namespace {

using base::Json;
using platform::Container;

const std::vector<std::string> kEngines = {"docker", "podman"};

Json recorded(const std::string& engine, const std::string& what) {
  const auto text = base::read_file(support::in_project("tests/unit/platform/data/") + engine +
                                    "/" + what + ".json");
  REQUIRE(text);
  return *Json::parse(*text);
}

Container container(const std::string& engine) {
  return platform::read_container(recorded(engine, "container"));
}

// Returns the container with one field changed, such as {"HostConfig", "AutoRemove"}.
Container changed(const std::string& engine,
                  const std::vector<std::string>& keys,
                  const Json& value) {
  auto reported = recorded(engine, "container");
  auto outer = reported[keys[0]];
  if (keys.size() == 1) {
    reported.set(keys[0], value);
  } else {
    outer.set(keys[1], value);
    reported.set(keys[0], outer);
  }
  return platform::read_container(reported);
}

plan::Node node(const std::string& engine) {
  plan::Node node{.name = "a", .client = {"127.0.0.1", 14222}, .monitor = {"127.0.0.1", 18222}};
  node.config = "/etc/nats.conf";
  node.executor.type = engine;
  node.executor.container = "shop-a";
  return node;
}

platform::ContainerSpec copied(const std::string& engine,
                               const std::map<std::string, std::string>& at = {}) {
  const auto model = container(engine);
  return platform::copy_container_spec(
      model,
      recorded(engine, "image"),
      {.image = "nats:2.10.27", .image_id = "sha256:new", .addresses = at});
}

bool contains(const Json& list, const std::string& text) {
  const auto all = list.texts();
  return std::find(all.begin(), all.end(), text) != all.end();
}

}  // namespace

TEST_SUITE("platform: container inspection") {
  TEST_CASE("Docker and Podman responses yield the same container") {
    for (const auto& engine : kEngines) {
      CAPTURE(engine);
      const auto reported = container(engine);
      CHECK(reported.name == "shop-a");
      CHECK(reported.id.size() == 64);
      CHECK(reported.image.starts_with("sha256:cd663817"));
      CHECK(reported.running);
      CHECK(reported.pid > 0);
      CHECK(reported.started > 0);
      CHECK(reported.command ==
            std::vector<std::string>{"/bin/nats-server", "-c", "/etc/nats.conf"});
      CHECK(platform::stop_signal_of(reported) == "SIGUSR2");
      CHECK(platform::restart_policy_of(reported)["Name"].text() == "always");
      CHECK(platform::addresses_of(reported) == std::vector<std::string>{"10.98.7.11"});
      CHECK(platform::addresses_by_network(reported) ==
            std::map<std::string, std::string>{{"shop_default", "10.98.7.11"}});
      CHECK(platform::compose_of(reported)->project == "shop");
      CHECK(platform::compose_of(reported)->files.at(0) == "/srv/shop/compose.yaml");
      const auto ports = platform::published_ports(reported);
      REQUIRE(ports.size() == 2);
      CHECK(ports[0].container_port == 4222);
      CHECK(ports[0].host_address.text() == "127.0.0.1:14222");
    }
  }

  TEST_CASE("an exited container is not running, but one that Podman is stopping still is") {
    for (const auto& engine : kEngines) {
      CAPTURE(engine);
      auto state = recorded(engine, "container")["State"];
      state.set("Status", "stopping");
      state.set("Running", false);
      const auto stopping = changed(engine, {"State"}, state);
      CHECK(stopping.running);
      state.set("Pid", 0);
      state.set("Running", true);
      state.set("Status", "restarting");
      CHECK_FALSE(changed(engine, {"State"}, state).running);
    }
  }

  TEST_CASE("signal names are normalized") {
    for (const auto& [reported, name] : std::map<std::string, std::string>{{"12", "SIGUSR2"},
                                                                           {"USR2", "SIGUSR2"},
                                                                           {"SIGUSR2", "SIGUSR2"},
                                                                           {"15", "SIGTERM"},
                                                                           {"2", "SIGINT"},
                                                                           {"", "SIGTERM"}}) {
      CAPTURE(reported);
      CHECK(platform::stop_signal_of(changed("podman", {"Config", "StopSignal"}, reported)) ==
            name);
    }
  }

  TEST_CASE("container ports map to published ports if the plan uses the host address") {
    const auto reported = container("docker");
    const std::vector<int> inside = {4222, 6222, 8222};
    CHECK(platform::to_plan_ports(reported, inside, "127.0.0.1") ==
          std::vector{6222, 14222, 18222});
    CHECK(platform::to_plan_ports(reported, inside, "10.98.7.11") == inside);
    const auto on_host = changed("docker", {"HostConfig", "NetworkMode"}, "host");
    CHECK(platform::to_plan_ports(on_host, inside, "127.0.0.1") == inside);
    // In lame duck mode the client port is closed.
    CHECK(platform::to_plan_ports(reported, {6222, 8222}, "127.0.0.1") == std::vector{6222, 18222});
  }

  TEST_CASE("a user who cannot see the container's sockets gets the listeners of its network") {
    const std::string tables =
        "sl local_address rem_address st tx_queue rx_queue tr tm->when retrnsmt uid timeout inode\n"
        "0: 00000000:107E 00000000:0000 0A 00000000:00000000 00:00000000 00000000 0 0 11 1\n"
        "1: 00000000:1E61 00000000:0000 0A 00000000:00000000 00:00000000 00000000 0 0 12 1\n"
        "2: 0B00007F:A001 00000000:0000 0A 00000000:00000000 00:00000000 00000000 0 0 13 1\n";
    const auto own_network = container("docker");
    CHECK(platform::select_ports(own_network, tables, {11}).numbers() == std::vector{4222});
    CHECK(platform::select_ports(own_network, tables, {}).numbers() == std::vector{4222, 7777});
    CHECK_FALSE(platform::select_ports(own_network, tables, {}).include_others);
    const auto on_host = changed("docker", {"HostConfig", "NetworkMode"}, "host");
    CHECK(platform::select_ports(on_host, tables, {}).include_others);
    CHECK_FALSE(platform::select_ports(on_host, tables, {11}).include_others);
  }

  TEST_CASE("of several servers on the host's network, a container gets the listeners it names") {
    const auto listeners_for = [](const std::string& settings) {
      std::vector<std::string> found;
      for (const auto& listener : platform::mentioned_listeners(
               {{"10.0.0.1", 8222}, {"10.0.0.11", 8222}, {"0.0.0.0", 8223}, {"::1", 8222}},
               settings))
        found.push_back(plan::Address{listener.host, listener.port}.text());
      return found;
    };
    using Addresses = std::vector<std::string>;
    CHECK(listeners_for("-m 8223") == Addresses{"0.0.0.0:8223"});
    CHECK(listeners_for("-a 10.0.0.1 -m 8222") == Addresses{"10.0.0.1:8222"});
    CHECK(
        listeners_for("listen: 10.0.0.11:4222, http_port: 8222, routes: [nats://10.0.0.1:6222]") ==
        Addresses{"10.0.0.11:8222"});
    CHECK(listeners_for("host: 10.0.0.1, http: \"[::1]:8222\"") == Addresses{"[::1]:8222"});
    CHECK(listeners_for("-a h1 -m 8222").size() == 3);

    const auto with_default = platform::mentioned_listeners(
        {{"10.0.0.1", 4222}, {"10.0.0.2", 4222}, {"10.0.0.2", 6222}, {"10.0.0.2", 4223}},
        "host: 10.0.0.2, cluster { port: 6222 }");
    REQUIRE(with_default.size() == 3);
    CHECK(with_default[0].port == 6222);
    CHECK(with_default[1].host == "10.0.0.2");
    CHECK(with_default[1].port == 4222);
  }

  TEST_CASE("a container without a working directory starts in the root directory") {
    CHECK(platform::working_directory_of(changed("docker", {"Config", "WorkingDir"}, "")) == "/");
    CHECK(platform::working_directory_of(changed("docker", {"Config", "WorkingDir"}, "/srv")) ==
          "/srv");
  }

  TEST_CASE("an orchestrator is recognized by its label, unless the image has that label") {
    for (const auto& engine : kEngines)
      CHECK_FALSE(platform::orchestrator_of(container(engine)));
    for (const auto& [label, name] : {std::pair("com.docker.swarm.service.id", "Docker Swarm"),
                                      {"com.hashicorp.nomad.alloc_id", "Nomad"},
                                      {"com.amazonaws.ecs.task-arn", "Amazon ECS"},
                                      {"io.kubernetes.pod.uid", "Kubernetes"}}) {
      const auto labels = Json::object({{label, "5f0c"}});
      const auto managed = changed("docker", {"Config", "Labels"}, labels);
      CHECK(platform::orchestrator_of(managed).value().name == name);
      const auto image = Json::object({{"Config", Json::object({{"Labels", labels}})}});
      CHECK_FALSE(platform::orchestrator_of(platform::without_image_labels(managed, image)));
    }
  }

  TEST_CASE("an orchestrated container has the name of its task") {
    const auto task_of = [](const std::map<std::string, std::string>& labels) {
      return platform::orchestrator_of({.id = "1", .name = "nats-a-5f0c", .labels = labels})
          .value()
          .task;
    };
    CHECK(task_of({{"com.docker.swarm.service.id", "7"},
                   {"com.docker.swarm.service.name", "n1"}}) == "n1");
    CHECK(task_of({{"com.hashicorp.nomad.alloc_id", "5f0c"}}) == "nats-a");
    CHECK(task_of({{"com.amazonaws.ecs.task-arn", "7"},
                   {"com.amazonaws.ecs.container-name", "n1"}}) == "n1");
  }

  TEST_CASE("logs are read whole, with the engine's frames or without") {
    using namespace std::string_literals;
    CHECK(platform::text_of_logs("\1\0\0\0\0\0\0\4one\n\2\0\0\0\0\0\0\4two\n"s) == "one\ntwo\n");
    CHECK(platform::text_of_logs("[1] plain\n") == "[1] plain\n");
    CHECK(platform::text_of_logs("") == "");
    CHECK(platform::text_of_logs("\1\0\0\0\0\0\0\x64short"s) == "short");
  }
}

TEST_SUITE("platform: container spec") {
  TEST_CASE("a copied container differs only in its image") {
    for (const auto& engine : kEngines) {
      CAPTURE(engine);
      const auto reported = recorded(engine, "container");
      const auto body = copied(engine).body;
      CHECK(body["Image"].text() == "nats:2.10.27");
      for (const auto* key : {"Cmd", "Healthcheck", "StopSignal", "StopTimeout", "ExposedPorts"}) {
        CAPTURE(key);
        CHECK(body[key] == reported["Config"][key]);
      }
      for (const auto* key : {"PortBindings", "RestartPolicy", "Memory", "CapDrop"}) {
        CAPTURE(key);
        CHECK(body["HostConfig"][key] == reported["HostConfig"][key]);
      }
      CHECK(contains(body["Env"], "SHOP=open"));
      CHECK(body["Labels"]["com.docker.compose.service"].text() == "a");
      CHECK(body["Labels"][platform::kSourceLabel].text() == reported["Id"].text());
      CHECK(body["HostConfig"]["NetworkMode"].text() == "shop_default");
      const auto& endpoint = body["NetworkingConfig"]["EndpointsConfig"]["shop_default"];
      // Without the old container ID.
      CHECK(endpoint["Aliases"].texts() == std::vector<std::string>{"a"});
    }
  }

  TEST_CASE("settings from the old image or the engine are not copied") {
    for (const auto& engine : kEngines) {
      CAPTURE(engine);
      const auto body = copied(engine).body;
      CHECK_FALSE(contains(body["Env"], "PATH=/bin"));
      CHECK_FALSE(body.find("Entrypoint"));
      CHECK_FALSE(body.find("WorkingDir"));
      CHECK_FALSE(body.find("Hostname"));  // it was the old container ID
      for (const auto& entry : body["Env"].texts())
        CHECK_FALSE(entry.starts_with("HOSTNAME="));
    }
  }

  TEST_CASE("a copy keeps its user and working directory if the new image has different defaults") {
    for (const auto& engine : kEngines) {
      CAPTURE(engine);
      const auto copy = [&](const char* user, const char* directory) {
        platform::CopyOptions options;
        options.defaults = Json::object({{"User", user}, {"WorkingDir", directory}});
        return platform::copy_container_spec(container(engine), recorded(engine, "image"), options)
            .body;
      };
      CHECK(copy("1001", "/opt/nats")["User"].text() == "0");
      CHECK(copy("1001", "/opt/nats")["WorkingDir"].text() == "/");
      CHECK_FALSE(copy("", "/").find("WorkingDir"));
    }
  }

  TEST_CASE("anonymous volumes are carried over") {
    for (const auto& engine : kEngines) {
      CAPTURE(engine);
      const auto reported = recorded(engine, "container");
      std::string volume;
      for (const auto& mount : reported["Mounts"].items()) {
        if (mount["Destination"].text() == "/data") volume = mount["Name"].text();
      }
      REQUIRE(volume.size() == 64);
      int bound = 0;
      for (const auto& bind : copied(engine).body["HostConfig"]["Binds"].texts())
        bound += bind.starts_with(volume + ":/data") ? 1 : 0;
      CHECK(bound == 1);
    }
  }

  TEST_CASE("a fixed address is kept, and on Podman the current one is requested") {
    const auto address = [](const platform::ContainerSpec& recipe) {
      return recipe
          .body["NetworkingConfig"]["EndpointsConfig"]["shop_default"]["IPAMConfig"]["IPv4Address"]
          .text();
    };
    CHECK(address(copied("docker")) == "10.98.7.11");
    CHECK(address(copied("podman", {{"shop_default", "10.98.7.11"}})) == "10.98.7.11");
    CHECK(address(copied("podman")) == "");
  }

  TEST_CASE("a copied container joins its additional networks one by one") {
    auto networks = recorded("docker", "container")["NetworkSettings"];
    auto all = networks["Networks"];
    all.set("metrics", Json::object({{"Aliases", Json(std::vector<std::string>{"nats"})}}));
    networks.set("Networks", all);
    const auto model = changed("docker", {"NetworkSettings"}, networks);
    const auto recipe = platform::copy_container_spec(model, recorded("docker", "image"), {});
    REQUIRE(recipe.networks.size() == 1);
    CHECK(recipe.networks[0].first == "metrics");
    CHECK(recipe.networks[0].second["Aliases"].texts() == std::vector<std::string>{"nats"});
  }

  TEST_CASE("a copy keeps the MAC address and the gateway priority of each network") {
    const auto networks =
        *Json::parse(R"({"Networks":{"shop_default":{},"lan":{"GwPriority":5}}})");
    const auto recipe = platform::copy_container_spec(
        changed("docker", {"NetworkSettings"}, networks),
        recorded("docker", "image"),
        {.mac_addresses = {{"shop_default", "02:00:00:00:00:01"}, {"lan", "02:00:00:00:00:02"}}});
    CHECK(recipe.body["NetworkingConfig"]["EndpointsConfig"]["shop_default"]["MacAddress"].text() ==
          "02:00:00:00:00:01");
    CHECK(recipe.networks.at(0).second["MacAddress"].text() == "02:00:00:00:00:02");
    CHECK(recipe.networks.at(0).second["GwPriority"].integer() == 5);
  }

  TEST_CASE("the default and host networks get no endpoint settings") {
    for (const auto* mode : {"bridge", "default", "host"}) {
      CAPTURE(mode);
      auto reported = recorded("docker", "container");
      auto host = reported["HostConfig"];
      host.set("NetworkMode", mode);
      reported.set("HostConfig", host);
      auto settings = reported["NetworkSettings"];
      const std::string network = std::string(mode) == "host" ? "host" : "bridge";
      settings.set("Networks", Json::object({{network, Json::object()}}));
      reported.set("NetworkSettings", settings);
      const auto recipe = platform::copy_container_spec(
          platform::read_container(reported), recorded("docker", "image"), {});
      CHECK(recipe.body["HostConfig"]["NetworkMode"].text() == mode);
      CHECK(recipe.body["NetworkingConfig"]["EndpointsConfig"].fields().empty());
      CHECK(recipe.networks.empty());
    }
  }

  TEST_CASE("a copy keeps an anonymous volume that was requested with --mount") {
    auto model = changed(
        "docker", {"HostConfig", "Mounts"}, *Json::parse(R"([{"Type":"volume","Target":"/js"}])"));
    model.response.set("Mounts",
                       *Json::parse(R"([{"Type":"volume","Name":"5f0c","Destination":"/js"}])"));
    const auto copy = platform::copy_container_spec(model, recorded("docker", "image"), {});
    CHECK(copy.body["HostConfig"]["Mounts"].items().at(0)["Source"].text() == "5f0c");
  }

  TEST_CASE("ulimit names are converted to the form that the engine accepts") {
    const auto limit = Json::object({{"Name", "RLIMIT_NOFILE"}, {"Soft", 10}, {"Hard", 20}});
    const auto model = changed("podman", {"HostConfig", "Ulimits"}, Json(Json::Array{limit}));
    const auto recipe = platform::copy_container_spec(model, recorded("podman", "image"), {});
    CHECK(recipe.body["HostConfig"]["Ulimits"].items().at(0)["Name"].text() == "nofile");
  }

  TEST_CASE("a trial container can read the server's files, but cannot change them") {
    for (const auto& engine : kEngines) {
      CAPTURE(engine);
      const auto model = container(engine);
      const auto body = platform::trial_container_spec(
          model, recorded(engine, "image"), {"-t", "-c", "/etc/nats.conf"});
      CHECK(body["Cmd"].texts() == std::vector<std::string>{"-t", "-c", "/etc/nats.conf"});
      CHECK(contains(body["HostConfig"]["CapDrop"], "NET_RAW"));
      CHECK(body["HostConfig"]["NetworkMode"].text() == "none");
      CHECK(contains(body["HostConfig"]["Binds"], "/srv/shop/a.conf:/etc/nats.conf:ro"));
      for (const auto& bind : body["HostConfig"]["Binds"].texts())
        CHECK(bind.ends_with(":ro"));
    }
  }
}

TEST_SUITE("platform: container audit") {
  TEST_CASE("labels inherited from an image cannot select a systemd unit or a Compose file") {
    const auto labels =
        Json::object({{"PODMAN_SYSTEMD_UNIT", "ssh.service"},
                      {"com.docker.compose.project", "shop"},
                      {"com.docker.compose.config-hash", "forged"},
                      {"com.docker.compose.project.environment_file", "/etc/shadow"}});
    const auto image = Json::object({{"Config", Json::object({{"Labels", labels}})}});
    auto made = changed("docker", {"Config", "Labels"}, labels);
    CHECK(platform::unit_of(platform::without_image_labels(made, image)).empty());
    CHECK_FALSE(platform::compose_of(platform::without_image_labels(made, image)));
    made.labels["com.docker.compose.config-hash"] = "5f0c";
    const auto service = platform::compose_of(platform::without_image_labels(made, image));
    REQUIRE(service);
    CHECK(service->env_files.empty());
  }

  TEST_CASE("a well-configured container has no findings") {
    for (const auto& engine : kEngines) {
      CAPTURE(engine);
      CHECK(platform::audit_container(container(engine), node(engine), {}).empty());
    }
  }

  TEST_CASE("container settings that prevent a safe upgrade are errors") {
    const auto stops = [](const Container& reported, const std::string& id) {
      return support::problem_ids(platform::audit_container(reported, node("docker"), {})) ==
             support::Ids{id};
    };
    CHECK(stops(changed("docker", {"HostConfig", "AutoRemove"}, true), "container-unsupported"));
    CHECK(stops(changed("docker", {"HostConfig", "NetworkMode"}, "container:5f0c"),
                "container-unsupported"));
    CHECK(stops(changed("docker", {"State", "Status"}, "paused"), "container-paused"));
  }

  TEST_CASE("an anonymous volume is persistent unless each start creates a new container") {
    const auto volume = [](const std::string& name, const char* destination) {
      return Json::object({{"Type", "volume"}, {"Name", name}, {"Destination", destination}});
    };
    auto reported =
        changed("podman",
                {"Mounts"},
                Json::Array{volume("store", "/named"), volume(std::string(64, 'a'), "/data")});
    reported.labels = {{platform::kUnitLabel, "nats.service"}};
    auto spec = node("podman").executor;
    CHECK(persistent_directories(reported, spec) == std::vector<std::string>{"/named", "/data"});
    SUBCASE("a unit") {
      spec.service = "nats.service";
    }
    SUBCASE("--rm") {
      reported.response.set("HostConfig", Json::object({{"AutoRemove", true}}));
    }
    CHECK(persistent_directories(reported, spec) == std::vector<std::string>{"/named"});
  }

  TEST_CASE("a dynamic address is reported if the plan depends on it") {
    auto settings = recorded("docker", "container")["NetworkSettings"];
    auto networks = settings["Networks"];
    auto network = networks["shop_default"];
    network.set("IPAMConfig", nullptr);
    networks.set("shop_default", network);
    settings.set("Networks", networks);
    const auto reported = changed("docker", {"NetworkSettings"}, settings);
    CHECK_FALSE(
        reports(platform::audit_container(reported, node("docker"), {}), "unstable-address"));
    auto by_address = node("docker");
    by_address.monitor = {"10.98.7.11", 8222};
    CHECK(reports(platform::audit_container(reported, by_address, {}), "unstable-address"));
    CHECK_FALSE(reports(platform::audit_container(container("docker"), by_address, {}),
                        "unstable-address"));
  }

  TEST_CASE("a stop signal that drops clients is reported, as an error if Podman cannot drain") {
    for (const auto& engine : kEngines) {
      CAPTURE(engine);
      for (const auto* signal : {"SIGTERM", "SIGINT"}) {
        const auto reported = changed(engine, {"Config", "StopSignal"}, signal);
        const bool stops = engine == "podman" && std::string(signal) == "SIGINT";
        const auto found = platform::audit_container(reported, node(engine), {});
        CHECK(reports(found, stops ? "container-unsupported" : "abrupt-stop", signal));
        CHECK(support::problem_ids(found).empty() != stops);
      }
    }
    const auto hurried = changed("docker", {"Config", "StopTimeout"}, 10);
    CHECK(reports(platform::audit_container(hurried, node("docker"), {}), "abrupt-stop", "10s"));
  }

  TEST_CASE("a relative config path matches the absolute path in the plan") {
    auto relative = changed("docker", {"Config", "WorkingDir"}, "");
    relative.command = {"nats-server", "--config=etc/nats.conf"};
    CHECK(platform::audit_container(relative, node("docker"), {}).empty());
  }

  TEST_CASE("a custom command and a shared network are reported") {
    auto other = node("docker");
    other.config = "/etc/other.conf";
    CHECK(reports(platform::audit_container(container("docker"), other, {}),
                  "container-arguments",
                  "/etc/other.conf"));
    const auto reported = container("docker");
    const auto guest =
        Json::object({{"Names", Json(std::vector<std::string>{"/exporter"})},
                      {"HostConfig", Json::object({{"NetworkMode", "container:" + reported.id}})}});
    CHECK(reports(platform::audit_container(
                      reported, node("docker"), {.containers = Json(Json::Array{guest})}),
                  "shared-network",
                  "/exporter"));
  }
}
