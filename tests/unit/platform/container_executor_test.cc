// SPDX-License-Identifier: Apache-2.0
#include "platform/container/container_executor.h"

#include "base/files.h"
#include "base/text.h"
#include "platform/container/container_names.h"
#include "platform/container/mac_addresses.h"
#include "platform/container/podman_details.h"
#include "tests/project_paths.h"
#include "tests/support/temp_dir.h"

#include <map>
#include <set>

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <unistd.h>

namespace {

using base::ErrorCode;
using base::Json;

// A fake engine with prepared responses by request prefix ("GET /version"; the longest match wins).
// Records all requests.
class FakeEngine final : public platform::Engine {
 public:
  std::map<std::string, base::Result<std::string>> answers;
  std::vector<std::string> requests;

  base::Result<std::string> request(const platform::EngineRequest& request) override {
    const auto line = request.method + " " + request.path;
    requests.push_back(line);
    base::Result<std::string> answer = base::Error(ErrorCode::not_found, "no such " + line);
    std::size_t longest = 0;
    for (const auto& [beginning, ready] : answers) {
      if (!line.starts_with(beginning) || beginning.size() < longest) continue;
      longest = beginning.size();
      answer = ready;
    }
    return answer;
  }

  bool was_requested(const std::string& beginning) const {
    return std::any_of(requests.begin(), requests.end(), [&](const std::string& line) {
      return line.starts_with(beginning);
    });
  }
};

std::string recorded(const std::string& what) {
  return *base::read_file(support::in_project("tests/unit/platform/data/docker/") + what + ".json");
}

// A running container on an engine that has only its image.
struct ContainerFixture {
  support::TempDir dir;
  FakeEngine* engine = new FakeEngine;
  plan::Node node;
  std::unique_ptr<platform::ContainerExecutor> executor;
  std::string path = "/containers/" + (*Json::parse(recorded("container")))["Id"].text();
  plan::Release release{.version = "2.9.10", .binary = {}, .sha256 = {}};

  ContainerFixture() {
    node.name = "A";
    node.client = {"127.0.0.1", 4222};
    node.executor.type = "docker";
    node.executor.container = "shop-a";
    node.executor.dir = dir / "A";
    release.image = "nats:2.9.10";
    engine->answers.insert({
        {"GET /version", std::string(R"({"Os":"linux","Arch":"amd64","Version":"20.10.24"})")},
        {"GET /containers/shop-a/json", recorded("container")},
        {"GET /containers/json", std::string("[]")},
        {"GET /volumes", std::string("{}")},
        {"GET " + path + "/changes", std::string("null")},
        {"GET /images/nats:2.9.10/json", recorded("image")},
        {"POST /containers/create", std::string(R"({"Id":"trial"})")},
        {"POST /containers/shop-a.natsctl-trial", std::string(R"({"StatusCode":0})")},
        {"GET /containers/shop-a.natsctl-trial", std::string("nats-server: v2.9.10\n")},
    });
    const auto id = (*Json::parse(recorded("image")))["Id"].text();
    engine->answers.insert({"GET /images/" + id + "/json", recorded("image")});
    executor = std::make_unique<platform::ContainerExecutor>(
        node, std::unique_ptr<platform::Engine>(engine), platform::engine_host_executor(node));
  }

  void respond(const std::string& line, base::Result<std::string> answer) {
    engine->answers.insert_or_assign(line, std::move(answer));
  }

  void note(const std::string& kind, const std::string& text) {
    const auto volume = Json::object(
        {{"Name", "shop-a.natsctl-" + kind}, {"Labels", Json::object({{"natsctl.note", text}})}});
    respond("GET /volumes", Json::object({{"Volumes", Json(Json::Array{volume})}}).dump());
  }

  // Puts files into the container's writable layer.
  void add(const platform::AddedFiles& files) {
    Json changes;
    for (const auto& file : files) {
      respond("GET " + path + "/archive?path=" + base::url_encode(file.name),
              base::tar_entry(file));
      for (plan::fs::path at = file.name; at.has_relative_path(); at = at.parent_path())
        changes.push(Json::object({{"Path", at.string()}, {"Kind", 1}}));
    }
    respond("GET " + path + "/changes", changes.dump());
  }

  std::set<std::string> added_names(const std::vector<std::string>& command) {
    auto container = platform::read_container(*Json::parse(recorded("container")));
    container.command = command;
    const auto found = platform::find_added_files(*engine, container, {});
    REQUIRE(found);
    std::set<std::string> names;
    for (const auto& file : *found)
      names.insert(file.name);
    return names;
  }

  base::Error refusal() {
    const auto staged = executor->stage(release);
    REQUIRE_FALSE(staged);
    INFO(staged.error().what);
    CHECK(executor->facts()->releases.empty());
    return staged.error();
  }
};

bool has(const base::Error& error, const std::string& part) {
  INFO(error.what);
  const bool found = error.what.find(part) != std::string::npos;
  CHECK(found);
  return found;
}

}  // namespace

TEST_SUITE("platform: files added to a container") {
  using Names = std::set<std::string>;

  TEST_CASE("added files count if the server reads them, and not if it writes them") {
    ContainerFixture fixture;
    fixture.add({{"/conf/main.conf",
                  "include auth.conf\nlog_file: /out/nats.log\ntls { key_file: /tls/key }"},
                 {"/conf/auth.conf", "authorization { token: secret }"},
                 {.name = "/tls/key", .text = "", .link = "../keys/2026"},
                 {"/keys/2026", "key"},
                 {"/ca.pem", "ca"},
                 {"/out/nats.log", "a line"},
                 {"/out/nats.pid", "1"},
                 {"/tmp/main.conf", "a draft"},
                 {"/bin/nats-server", "\177ELF"}});
    const Names needed = {
        "/conf/main.conf", "/conf/auth.conf", "/tls/key", "/keys/2026", "/ca.pem"};
    const std::string line =
        "/bin/nats-server -c /conf/main.conf --tlscacert=/ca.pem -P /out/nats.pid";
    CHECK(fixture.added_names(base::split(line, ' ')) == needed);
    CHECK(fixture.added_names({"sh", "-c", "exec " + line}) == needed);
    CHECK(fixture.added_names({"/bin/nats-server"}).empty());
  }

  TEST_CASE("added files do not include a mount point") {
    ContainerFixture fixture;
    fixture.add({{"/etc/nats.conf", "port: 4222"}});
    CHECK(fixture.added_names({"nats-server", "-c", "/etc/nats.conf"}).empty());
  }

  TEST_CASE("added files are copied into the container that tests the config") {
    ContainerFixture fixture;
    REQUIRE(fixture.executor->stage(fixture.release));
    const base::Command test{{fixture.executor->binary_path("2.9.10")->string(), "-t"}};
    REQUIRE(fixture.executor->run(test));
    CHECK_FALSE(fixture.engine->was_requested("PUT"));
    fixture.add({{"/run/secrets/token", "secret"}});
    fixture.respond("PUT /containers/shop-a.natsctl-trial", std::string());
    REQUIRE(fixture.executor->run(test));
    CHECK(fixture.engine->was_requested("PUT /containers/shop-a.natsctl-trial"));
  }

  TEST_CASE("a variable that Podman masks gets the value of its secret") {
    FakeEngine engine;
    engine.answers.insert({"GET /v4.0.0/libpod/secrets/token/json?showsecret=true",
                           std::string(R"({"SecretData":"s3cret"})")});
    const auto container =
        platform::read_container(*Json::parse(R"({"Config":{"Env":["A=1","token=*******"]}})"));
    const auto model =
        with_podman_details(engine, container, {.secret_variables = {{"TOKEN", "token"}}});
    REQUIRE(model);
    CHECK(environment_of(*model) ==
          std::map<std::string, std::string>{{"A", "1"}, {"TOKEN", "s3cret"}});
  }
}

TEST_SUITE("platform: images are staged") {
  TEST_CASE("a local image with the right platform and version is staged") {
    ContainerFixture fixture;
    const auto staged = fixture.executor->stage(fixture.release);
    REQUIRE_MESSAGE(staged, (staged ? "" : staged.error().what));
    CHECK(fixture.executor->facts()->releases == std::vector<std::string>{"2.9.10"});
    CHECK_FALSE(fixture.engine->was_requested("POST /images"));
    // No container remains.
    CHECK(fixture.engine->was_requested("DELETE /containers/shop-a.natsctl-trial"));
  }

  TEST_CASE("a plan without an image is rejected with a hint") {
    ContainerFixture fixture;
    fixture.release.image.clear();
    CHECK(has(fixture.refusal(), "release.image"));
  }

  TEST_CASE("an image for another platform is rejected and never run") {
    ContainerFixture fixture;
    auto image = *Json::parse(recorded("image"));
    image.set("Architecture", "arm64");
    fixture.respond("GET /images/nats:2.9.10/json", image.dump());
    CHECK(
        has(fixture.refusal(), "is built for linux/arm64, but the container host is linux/amd64"));
    CHECK_FALSE(fixture.engine->was_requested("POST /containers/create"));
  }

  TEST_CASE("an image whose binary reports another version is rejected") {
    ContainerFixture fixture;
    fixture.release.version = "2.10.27";
    const auto refusal = fixture.refusal();
    CHECK(has(refusal, "[wrong-release]"));
    CHECK(has(refusal, "v2.9.10"));
  }

  TEST_CASE("an image whose ID differs from the plan is rejected and never run") {
    ContainerFixture fixture;
    fixture.release.image_id.assign(64, '0');
    const auto refusal = fixture.refusal();
    CHECK(has(refusal, "[wrong-release]"));
    CHECK(has(refusal, "sha256:000"));
    CHECK_FALSE(fixture.engine->was_requested("POST /containers/create"));
  }

  TEST_CASE("the plan may pin an image by its registry digest, which every image store reports") {
    ContainerFixture fixture;
    fixture.release.image_id.assign(64, '1');
    auto image = *Json::parse(recorded("image"));
    image.set("RepoDigests", std::vector{"nats@sha256:" + fixture.release.image_id});
    fixture.respond("GET /images/nats:2.9.10/json", image.dump());
    CHECK(fixture.executor->stage(fixture.release));
  }

  TEST_CASE("a failed pull is reported if the engine sends only the error's details") {
    ContainerFixture fixture;
    fixture.release.image = "nats:9";
    fixture.respond("POST /images/create",
                    std::string(R"({"errorDetail":{"message":"no space"}})"));
    CHECK(has(fixture.refusal(), "no space"));
  }

  TEST_CASE("MAC addresses are kept if the engine neither derives them nor reports a fixed one") {
    using Addresses = std::map<std::string, std::string>;
    const auto kept = [](const std::string& api, const std::string& driver, int pid) {
      ContainerFixture fixture;
      fixture.respond("GET /version", fmt::format(R"({{"ApiVersion":"{}"}})", api));
      fixture.respond("GET /networks/lan", fmt::format(R"({{"Driver":"{}"}})", driver));
      fixture.respond("GET /v1.51/containers/c1/json",
                      std::string(R"({"Config":{"MacAddress":"fixed"}})"));
      const auto container = platform::read_container(*Json::parse(fmt::format(
          R"({{"Id":"c1","State":{{"Pid":{}}},"HostConfig":{{"NetworkMode":"lan"}},
              "NetworkSettings":{{"Networks":{{"lan":{{"MacAddress":"{}"}}}}}}}})",
          pid,
          pid == 0 ? "" : "current")));
      return *platform::fetch_mac_addresses(*fixture.engine, fixture.node.executor, container);
    };
    CHECK(kept("1.52", "macvlan", 7) == Addresses{{"lan", "current"}});
    CHECK(kept("1.52", "macvlan", 0) == Addresses{{"lan", "fixed"}});
    CHECK(kept("1.52", "ipvlan", 7).empty());
    CHECK(kept("1.47", "bridge", 7).empty());
  }

  TEST_CASE("a missing image is pulled by its exact name, and registry errors are reported") {
    for (const auto& [image, name] : std::map<std::string, std::string>{
             {"nats", "nats%3Alatest"},
             {"r.example:5000/nats", "r.example%3A5000%2Fnats%3Alatest"},
             {"nats:2.10", "nats%3A2.10"},
             {"nats@sha256:ab", "nats%40sha256%3Aab"}}) {
      CAPTURE(image);
      ContainerFixture fixture;
      fixture.release.image = image;
      fixture.respond(
          "POST /images/create",
          std::string("{\"status\":\"Pulling\"}\r\n{\"errorDetail\":{},\"error\":\"no such "
                      "manifest\"}\r\n"));
      const auto error = fixture.refusal();
      CHECK(has(error, "no such manifest"));
      CHECK(has(error, "image_archive"));
      CHECK(fixture.engine->was_requested("POST /images/create?fromImage=" + name));
    }
  }

  TEST_CASE("an image archive is loaded instead of a pull, and must contain the image") {
    ContainerFixture fixture;
    fixture.release.image = "nats:9";
    fixture.release.image_archive = fixture.dir.file("nats.tar", "");
    fixture.respond("POST /images/load", std::string("{\"stream\":\"Loaded image: other:1\"}"));
    CHECK(has(fixture.refusal(), "nats:9"));
    CHECK_FALSE(fixture.engine->was_requested("POST /images/create"));
  }

  TEST_CASE("an unavailable engine is not reported as a stopped server") {
    ContainerFixture fixture;
    const base::Error away(ErrorCode::refused, "no container engine responds");
    fixture.respond("GET /containers/shop-a/json", away);
    CHECK(has(fixture.executor->facts().error(), "no container engine"));
    CHECK_FALSE(fixture.executor->runs({1, 1}));
    CHECK_FALSE(fixture.executor->start({}));
  }

  TEST_CASE("a container whose ID starts with the name of a missing one is not taken for it") {
    ContainerFixture fixture;
    const auto id = (*Json::parse(recorded("container")))["Id"].text();
    const auto is_found = [&](const std::string& name, const base::Result<std::string>& response) {
      fixture.respond("GET /containers/" + name + "/json", response);
      const auto found = platform::inspect_container(*fixture.engine, name);
      REQUIRE(found);
      return found->has_value();
    };
    CHECK(is_found("shop-a", recorded("container")));
    CHECK(is_found(id, recorded("container")));
    CHECK_FALSE(is_found(id.substr(0, 2), recorded("container")));
    CHECK_FALSE(
        is_found("a", base::Error(ErrorCode::io, "more than one result for container ID a")));
  }

  TEST_CASE("a restart is in progress only while its script is running") {
    ContainerFixture fixture;
    const std::string boot(base::trim(*base::read_file("/proc/sys/kernel/random/boot_id")));
    const auto self = *base::identify(::getpid());
    const auto facts_with = [&](const std::string& boot_id, std::uint64_t start) {
      fixture.note("restart", fmt::format("{} {} {}", boot_id, self.pid, start));
      return *fixture.executor->facts();
    };
    CHECK(facts_with(boot, self.start_ticks).is_restarting);
    CHECK_FALSE(facts_with(boot, self.start_ticks + 1).is_restarting);
    CHECK_FALSE(facts_with("before-a-reboot", self.start_ticks).is_restarting);
    // /proc does not show this container, so it has the plan's ports until it is drained.
    CHECK(facts_with(boot, 0).running->listens == std::vector{4222});
    CHECK(facts_with(boot, self.start_ticks).running->listens.empty());
  }

  TEST_CASE("an activation by another operator applies until the image of the container changes") {
    ContainerFixture fixture;
    const auto active_with = [&](const Json& replaced) {
      fixture.note("next", Json::object({{"version", "2.10.27"}, {"replaces", replaced}}).dump());
      return fixture.executor->facts()->active_release;
    };
    CHECK(active_with((*Json::parse(recorded("container")))["Image"]) == "2.10.27");
    CHECK(active_with("sha256:earlier").empty());
  }

  TEST_CASE("temporary container names map to their member, but similar names do not") {
    for (const auto* name : {"/a", "a.natsctl-new", "/a.natsctl-previous", "/0123456789ab_a"})
      CHECK(platform::member_name(name) == "a");
    for (const auto* name : {"shop_a", "abc_a", "a.natsctl-trial-7"})
      CHECK(platform::member_name(name) == name);
  }

  TEST_CASE(
      "a container that an interrupted Compose has not renamed yet still belongs to its node") {
    ContainerFixture fixture;
    auto left = *Json::parse(recorded("container"));
    const auto path = "/containers/" + left["Id"].text();
    REQUIRE(fixture.executor->adopt("2.9.10"));
    left.set("Name", "/0123456789ab_shop-a");
    left.set("State", Json::object());
    fixture.engine->answers.erase("GET /containers/shop-a/json");
    fixture.respond("GET /containers/json",
                    R"([{"Id":")" + left["Id"].text() + R"(","Names":["/0123456789ab_shop-a"]}])");
    fixture.respond("GET " + path + "/json", left.dump());
    const auto facts = fixture.executor->facts();
    REQUIRE(facts);
    CHECK_FALSE(facts->running);
    static_cast<void>(fixture.executor->start({}));
    CHECK(fixture.engine->was_requested("POST " + path + "/rename?name=shop-a"));
  }

  TEST_CASE("the error for a missing container names it") {
    ContainerFixture fixture;
    fixture.engine->answers.erase("GET /containers/shop-a/json");
    const auto facts = fixture.executor->facts();
    REQUIRE_FALSE(facts);
    CHECK(facts.error().code == ErrorCode::not_found);
    CHECK(has(facts.error(), "container shop-a not found"));
  }
}
