// SPDX-License-Identifier: Apache-2.0

// Uses a script in place of Compose. tests/system/containers has the same cases with the real one.
#include "platform/container/compose_project.h"

#include "base/environment.h"
#include "base/files.h"
#include "platform/container/compose_start.h"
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
  *' -f - '*' config '*) cat resolved.json ;;
  *' config '*) cat warnings >&2; sed "s|IN_FILE|$(grep -o 'nats:[0-9.]*[0-9]' compose.yaml)|" config.json ;;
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
    dir.file("warnings", "");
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
             fmt::format(R"({{"services":{{"a":{}}},{},"networks":{{"default":{{"name":"{}"}}}}}})",
                         service_.dump(),
                         R"("configs":{"nats":{"content":"token: $$TOKEN"}},)"
                         R"("secrets":{"key":{"environment":"KEY"}})",
                         "shop_default"));
  }

  // Gives the service an inline config and a secret from a variable, which the container has too.
  void use_inline_files() {
    configure("configs", *Json::parse(R"([{"source":"nats","target":"/etc/nats/nats.conf"}])"));
    configure("secrets", *Json::parse(R"([{"source":"key"}])"));
    resolve_key("k$$y");
    added = {{"/etc/nats/nats.conf", "token: $TOKEN"}, {"/run/secrets/key", "k$y"}};
  }

  void resolve_key(const std::string& value) const {
    dir.file("resolved.json",
             R"({"services":{"a":{"labels":{"natsctl.KEY":")" + value + R"("}}}})");
  }

  void add_container(const std::string& service, const char* number, const std::string& image) {
    const auto labels = Json::object({{"com.docker.compose.project", "shop"},
                                      {"com.docker.compose.service", service},
                                      {"com.docker.compose.container-number", number}});
    containers.push(Json::object({{"Image", image}, {"Labels", labels}}));
  }

  platform::ComposeProject open() const {
    const auto read = [this](const plan::fs::path& file) -> base::Result<std::string> {
      const auto found = std::ranges::find(added, file.string(), &base::TarFile::name);
      if (found == added.end()) return base::Error(base::ErrorCode::not_found, "no such file");
      return found->text;
    };
    return {{.name = "a", .executor = {.type = "docker"}},
            container,
            containers,
            {read, [this] { return base::Result<platform::AddedFiles>(added); }}};
  }

  std::string text_of(const std::string& name) const { return *base::read_file(dir / name); }

  support::TempDir dir;
  platform::Container container;
  Json containers;
  platform::AddedFiles added;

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

  TEST_CASE("Compose starts a new container only if it has files to copy or hooks to run") {
    FakeProject project;
    CHECK(project.open().plan_recreation("nats:2.9.10")->start_command.empty());
    project.use_inline_files();
    CHECK(project.open().audit().empty());
    CHECK(project.open().audit_image("nats:2.10.27").empty());
    CHECK(std::ranges::contains(project.open().plan_recreation("nats:2.9.10")->start_command,
                                "--no-recreate"));
    CHECK(project.open().plan_start()->start_command.empty());
    SUBCASE("the same container, if it has never run") {
      project.container.started_text = "0001-01-01T00:00:00Z";
    }
    SUBCASE("the same container, if it has hooks") {
      project.configure("post_start", *Json::parse(R"([{"command":["register"]}])"));
    }
    CHECK_FALSE(project.open().plan_start()->start_command.empty());
    project.add_container("a", "2", "nats:2.9.10");
    CHECK_FALSE(project.open().plan_start());
    CHECK(reports(project.open().audit(), "container-start", "several replicas"));
  }

  TEST_CASE("an inline file with another content is a pending change") {
    FakeProject project;
    project.use_inline_files();
    CHECK(project.open().find_pending_files().empty());
    project.resolve_key("rotated");
    CHECK(reports(project.open().audit(), "compose-pending", "/run/secrets/key"));
    CHECK(project.open().find_pending_files() == platform::Files{{"/run/secrets/key", "rotated"}});
  }

  TEST_CASE("Compose is not used if an inline file needs a variable that is not set") {
    FakeProject project;
    project.use_inline_files();
    project.dir.file("warnings", R"(level=warning msg="The \"KEY\" variable is not set.")");
    CHECK(project.open().audit().empty());
    SUBCASE("as its content") {
      project.resolve_key("natsctl-unset");
    }
    SUBCASE("within its content") {
      project.added.front().text = "token: secret";
    }
    CHECK(reports(project.open().audit(), "compose-unavailable", "the variable KEY"));
    CHECK_FALSE(project.open().plan_recreation("nats:2.9.10"));
    CHECK(project.open().find_pending_files().empty());
  }

  TEST_CASE("Compose does not recreate a container with copied files until it mounts them") {
    FakeProject project;
    project.added = {{"/tls/key.pem", "key"}};
    CHECK(project.open().audit().empty());  // a restart keeps the container
    CHECK(
        reports(project.open().audit_image("nats:2.10.27"), "compose-unavailable", "/tls/key.pem"));
    CHECK_FALSE(project.open().plan_recreation("nats:2.9.10"));
    project.container.labels[platform::kSourceLabel] = "5f0c";
    CHECK(project.open().manual_follow_ups({}).at(0).contains("/tls/key.pem"));
    project.configure("volumes", *Json::parse(R"([{"type":"bind","target":"/tls"}])"));
    CHECK(project.open().audit_image("nats:2.10.27").empty());
    CHECK(project.open().plan_recreation("nats:2.9.10"));
  }

  TEST_CASE("a container of podman-compose is restarted as it is, and copied for an upgrade") {
    FakeProject project;
    project.container.labels["io.podman.compose.project"] = "shop";
    CHECK(project.open().audit().empty());
    CHECK_FALSE(project.open().has_pending_changes());
    CHECK(project.open().plan_start()->start_command.empty());
    CHECK(reports(
        project.open().audit_image("nats:2.10.27"), "compose-unavailable", "podman-compose"));
  }

  TEST_CASE("the variables of Compose's secrets are found, but not a service's environment") {
    CHECK(platform::inline_variables_in("secrets:\n  a:\n    environment: A  # of the shop\n"
                                        "  b: { environment: 'B' }\n"
                                        "services:\n  n:\n    environment:\n      C: d\n"
                                        "  m: { environment: { E: f } }\n") ==
          std::set<std::string>{"A", "B"});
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
