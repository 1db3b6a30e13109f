// SPDX-License-Identifier: Apache-2.0

// Uses a script in place of Compose. tests/system/containers has the same cases with the real one.
#include "platform/container/compose_project.h"

#include "base/environment.h"
#include "base/files.h"
#include "platform/container/container_names.h"
#include "platform/host/script_call.h"
#include "tests/project_paths.h"
#include "tests/support/temp_dir.h"
#include "tests/unit/platform/audit_findings.h"

#include <cstdlib>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

using base::Json;
using Direction = platform::ComposeProject::Direction;

// Answers with the files in its directory, and appends the calls that change something to `calls`.
constexpr const char* kFakeDocker = R"sh(#!/bin/sh
cd "$(dirname "$0")"
case "$*" in
  *version) exit $(cat status) ;;
  *--hash*) cat hash ;;
  *' config '*) sed "s|IN_FILE|$(grep -o 'nats:[0-9.]*[0-9]' compose.yaml)|" config.json ;;
  *--dry-run*) cat dry-run >&2 ;;
  *) echo "$* $(cat)" >>calls ;;
esac
)sh";

std::string shared_image_file(const std::string& image) {
  return "x-nats: &nats { image: '" + image + "' }\nservices: { a: *nats, b: *nats }\n";
}

// The recorded container shop-a, as service a of a project in which b has the same image.
class FakeProject {
 public:
  FakeProject() {
    for (const auto* name : {"docker", "docker-compose"})
      plan::fs::permissions(dir.file(name, kFakeDocker), plan::fs::perms::owner_all);
    ::setenv("PATH", ((dir / "").string() + ":" + path_).c_str(), 1);
    dir.file("status", "0");
    dir.file("hash", "a 5f0c\n");
    dir.file("dry-run", " DRY-RUN MODE -  Container shop-a  Running\n");
    dir.file("calls", "");
    dir.file("compose.yaml", shared_image_file("nats:2.9.10"));
    configure("restart", "always");
    container = platform::read_container(*Json::parse(*base::read_file(
        support::in_project("tests/unit/platform/data/docker/") + "container.json")));
    container.image_name = "nats:2.9.10";
    container.labels["com.docker.compose.config-hash"] = "5f0c";
    container.labels["com.docker.compose.project.config_files"] = (dir / "compose.yaml").string();
    add_container("a", "1", "nats:2.9.10");
  }

  ~FakeProject() { ::setenv("PATH", path_.c_str(), 1); }

  FakeProject(const FakeProject&) = delete;
  FakeProject& operator=(const FakeProject&) = delete;

  // Sets a key of the service in the output of `config`.
  void configure(const std::string& key, const Json& value) {
    service_.set(key, value);
    dir.file("config.json",
             fmt::format(R"({{"services":{{"a":{}}},"networks":{{"default":{{"name":"{}"}}}}}})",
                         service_.dump(),
                         "shop_default"));
  }

  void add_container(const std::string& service, const char* number, const std::string& image) {
    const auto labels = Json::object({{"com.docker.compose.project", "shop"},
                                      {"com.docker.compose.service", service},
                                      {"com.docker.compose.container-number", number}});
    containers.push(Json::object({{"Image", image}, {"Labels", labels}}));
  }

  platform::ComposeProject open() const {
    return {{.name = "a", .executor = {.type = "docker"}}, container, containers};
  }

  std::string text_of(const std::string& name) const { return *base::read_file(dir / name); }

  support::TempDir dir;
  platform::Container container;
  Json containers;

 private:
  std::string path_ = base::environment_variable("PATH");
  Json service_ = *Json::parse(R"({"image":"IN_FILE","networks":{"default":null}})");
};

}  // namespace

TEST_SUITE("platform: Compose project") {
  TEST_CASE("a project that matches its files has no findings or manual follow-ups") {
    const FakeProject project;
    CHECK(project.open().audit().empty());
    CHECK(project.open().audit_image("nats:2.10.27").empty());
    CHECK(project.open().describe_edit("nats:2.10.27") ==
          "compose.yaml: image nats:2.9.10 → nats:2.10.27 (for a, b)");
    CHECK(project.open().manual_follow_ups({}).empty());
    CHECK(project.text_of("calls").empty());
    CHECK(project.text_of("compose.yaml") == shared_image_file("nats:2.9.10"));
  }

  TEST_CASE("Compose is not used if it is missing, or would touch other containers") {
    FakeProject project;
    SUBCASE("missing") {
      project.dir.file("status", "1");
    }
    SUBCASE("no file") {
      plan::fs::remove(project.dir / "compose.yaml");
    }
    SUBCASE("Compose 1") {
      project.container.labels["com.docker.compose.version"] = "1.29.2";
    }
    SUBCASE("replicas") {
      project.add_container("a", "2", "nats:2.9.10");
    }
    SUBCASE("a changed network") {
      project.dir.file("dry-run", " Container shop-a Stopping \n Network shop_default Removing \n");
    }
    const auto found = project.open().audit();
    CHECK(found.size() == 1);
    CHECK(reports(found, "compose-unavailable"));
    CHECK(project.open().audit_image("nats:2.10.27").empty());
    CHECK_FALSE(project.open().plan_recreation("nats:2.10.27"));
    CHECK(project.text_of("calls").empty());
  }

  TEST_CASE("local files are read for a remote container only if DOCKER_HOST points to its host") {
    const FakeProject project;
    plan::fs::permissions(
        project.dir.file(
            "ssh", "#!/bin/sh\necho natsctl-host; echo 'cat: /x: No such file' >&2; exit 1\n"),
        plan::fs::perms::owner_all);
    const auto is_read_with = [&](const char* docker_host) {
      ::setenv("DOCKER_HOST", docker_host, 1);
      platform::ComposeHost host({.type = "docker", .host = "h1"},
                                 *platform::compose_of(project.container));
      const auto text = host.read(project.dir / "compose.yaml");
      ::unsetenv("DOCKER_HOST");
      return static_cast<bool>(text);
    };
    CHECK(is_read_with("ssh://h1"));
    CHECK_FALSE(is_read_with("ssh://h10"));
  }

  TEST_CASE("a change of the files is pending only if both the dry run and the hash show it") {
    FakeProject project;
    project.dir.file("hash", "a 77aa\n");
    CHECK(project.open().audit().empty());
    project.dir.file("dry-run", " Container shop-a Recreate \n");
    CHECK(reports(project.open().audit(), "compose-pending"));
    project.configure("command", Json(std::vector<std::string>{"-c", "/etc/nats.conf"}));
    project.configure("environment", Json::object({{"SHOP", "closed"}}));
    CHECK(reports(project.open().audit(), "compose-pending", "(environment)"));
    project.dir.file("hash", "a 5f0c\n");
    CHECK(project.open().audit().empty());
  }

  TEST_CASE("a restart policy or a network that the files lack would be lost") {
    FakeProject project;
    project.configure("restart", "no");
    project.configure("networks", Json::object());
    CHECK(reports(project.open().audit(), "compose-pending", "(networks, restart)"));
  }

  TEST_CASE("a shared image is edited for the first server upgraded or the last one rolled back") {
    FakeProject project;
    REQUIRE(project.open().set_image("nats:2.10.27", Direction::newer));
    REQUIRE(project.open().set_image("nats:2.10.27", Direction::newer));
    CHECK(project.text_of("compose.yaml") == shared_image_file("nats:2.10.27"));
    const auto others = project.containers;
    project.add_container("b", "1", "nats:2.10.27");
    REQUIRE(project.open().set_image("nats:2.9.10", Direction::older));
    CHECK(project.text_of("compose.yaml") == shared_image_file("nats:2.10.27"));
    project.containers = others;
    project.add_container("b", "1", "nats:2.9.10");
    REQUIRE(project.open().set_image("nats:2.9.10", Direction::older));
    CHECK(project.text_of("compose.yaml") == shared_image_file("nats:2.9.10"));
  }

  TEST_CASE("a file is not edited if Compose takes the image from elsewhere") {
    FakeProject project;
    SUBCASE("another image, which is a risk before the edit") {
      project.configure("image", "nats:2.9.25");
      CHECK(reports(project.open().audit_image("nats:2.10.27"), "compose-image", "nats:2.9.25"));
    }
    SUBCASE("the same image, which only the edit reveals") {
      project.configure("image", "nats:2.9.10");
    }
    CHECK_FALSE(project.open().set_image("nats:2.10.27", Direction::newer));
    CHECK(project.text_of("compose.yaml") == shared_image_file("nats:2.9.10"));
    project.container.image_name = "nats:2.10.27";
    const auto follow_ups = project.open().manual_follow_ups({});
    REQUIRE(follow_ups.size() == 1);
    CHECK(follow_ups.front().starts_with("Before the next `docker compose up`"));
  }

  TEST_CASE("an edit keeps the mode of the file and a link to it") {
    const FakeProject project;
    const auto file = project.dir / "real.yaml";
    const auto mode = plan::fs::perms::owner_all | plan::fs::perms::group_read;
    plan::fs::rename(project.dir / "compose.yaml", file);
    plan::fs::create_symlink(file, project.dir / "compose.yaml");
    plan::fs::permissions(file, mode);
    REQUIRE(project.open().set_image("nats:2.10.27", Direction::newer));
    CHECK(project.text_of("real.yaml") == shared_image_file("nats:2.10.27"));
    CHECK(plan::fs::status(file).permissions() == mode);
  }

  TEST_CASE(
      "an image that cannot be edited is a risk, is overridden, and needs a manual follow-up") {
    FakeProject project;
    project.dir.file("compose.yaml", shared_image_file("nats:${SET_ONLY_AT_THE_START}"));
    CHECK(reports(project.open().audit_image("nats:2.10.27"), "compose-image"));
    const auto job = project.open().plan_recreation("nats:2.10.27");
    REQUIRE(job);
    auto verb = job->command;
    const auto overrides = std::exchange(verb.front(), "compose");
    REQUIRE(platform::run_host_script(
        *net::local_transport(), {}, verb, {.argv = {}, .input = overrides}));
    CHECK(project.text_of("calls").ends_with(
        R"(--no-deps a services: { "a": {"image":"nats:2.10.27"} })"
        "\n"));
    project.container.image_name = "nats:2.10.27";
    CHECK(project.open().manual_follow_ups({}).size() == 1);
  }

  TEST_CASE("a copied container or a server older than its Compose file needs a manual follow-up") {
    FakeProject project;
    project.container.labels[platform::kSourceLabel] = "5f0c";
    const auto of_copy = project.open().manual_follow_ups({});
    REQUIRE(of_copy.size() == 1);
    CHECK(of_copy.front().ends_with("compose.yaml up -d --no-deps a"));
    project.add_container("b", "1", "nats:2.8.4");
    CHECK(project.open().manual_follow_ups({}) != of_copy);
    project.configure("image", "nats:2.10.27");
    const auto of_older = project.open().manual_follow_ups({"nats:2.10.27"});
    REQUIRE(of_older.size() == 1);
    CHECK(of_older.front().find("sed") == std::string::npos);
  }
}
