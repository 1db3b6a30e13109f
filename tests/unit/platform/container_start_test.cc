// SPDX-License-Identifier: Apache-2.0

// tests/system/containers has the same cases with real units and secrets.
#include "platform/container/container_start.h"

#include "base/text.h"
#include "tests/unit/platform/audit_findings.h"

#include <doctest/doctest.h>

namespace {

using base::Json;

constexpr const char* kQuadletCommand =
    "/usr/bin/podman run --name nats --replace --rm -d docker.io/library/nats:2.14.5 -c /nats.conf";
constexpr const char* kUnitCgroup = "0::/system.slice/nats.service/runtime\n";
constexpr const char* kSessionCgroup = "0::/machine.slice/libpod-conmon-5f0c.scope\n";

// A running container of Quadlet, with nothing to report.
struct QuadletFixture {
  platform::StartFacts facts{.container = {.id = "5f0c",
                                           .name = "nats",
                                           .image_name = "nats:2.14.5",
                                           .running = true,
                                           .started_text = "2026-01-01T00:00:00Z",
                                           .command = {"/nats-server", "-c", "/nats.conf"},
                                           .labels = {{platform::kUnitLabel, "nats.service"}}},
                             .details = {base::split(kQuadletCommand, ' '), 70},
                             .owner = platform::OwningUnit{{"nats.service", {}}}};
  plan::Node node{.name = "a", .executor = {.type = "podman"}};

  QuadletFixture() {
    node.executor.service = "nats.service";
    set("LoadState", "loaded");
    set("ActiveState", "active");
    set_command(kQuadletCommand);
  }

  void set(const std::string& property, const std::string& value) {
    facts.owner->unit.properties[property] = value;
  }

  void set_command(const std::string& line) {
    set("ExecStart", "{ path=/usr/bin/podman ; argv[]=" + line + " ; ignore_errors=no ; pid=0 }");
  }

  bool is_owner(const std::string& cgroups) const {
    return is_started_by(facts.owner->unit, facts.container, facts.details, cgroups);
  }

  findings::Findings restart() const { return audit_start(facts, node, ""); }

  findings::Findings upgrade() const { return audit_start(facts, node, "nats:2.14.11"); }
};

platform::PodmanDetails details_of(const std::string& command, const std::string& host = "{}") {
  return platform::read_podman_details(
      Json::object({{"Config", Json::object({{"CreateCommand", base::split(command, ' ')}})},
                    {"HostConfig", *Json::parse(host)}}));
}

}  // namespace

TEST_SUITE("platform: how a container starts") {
  TEST_CASE_FIXTURE(QuadletFixture,
                    "a container's unit is one that creates it or holds its conmon") {
    CHECK(is_owner(kUnitCgroup));
    CHECK(is_owner(""));
    set_command("/usr/local/bin/run-nats");
    CHECK(is_owner(kUnitCgroup));
    facts.container.labels.clear();
    CHECK_FALSE(is_owner(kUnitCgroup));  // as with cron, or Podman's own service
    set("MainPID", "70");
    CHECK(is_owner(kUnitCgroup));
  }

  TEST_CASE_FIXTURE(QuadletFixture, "a container's label alone does not make a unit its owner") {
    SUBCASE("no such unit") {
      facts.owner->unit.properties = {{"LoadState", "not-found"}, {"ActiveState", "inactive"}};
    }
    SUBCASE("an inactive unit of podman-compose") {
      set_command("/usr/bin/podman-compose wait");
      set("ActiveState", "inactive");
      CHECK_FALSE(is_owner(kUnitCgroup));
    }
    SUBCASE("the unit of another container") {
      facts.container.name = "nat";
    }
    CHECK_FALSE(is_owner(kSessionCgroup));
  }

  TEST_CASE_FIXTURE(QuadletFixture,
                    "a container of an active unit has no findings, even with secrets") {
    facts.details.secrets = {"conf"};
    facts.details.secret_files = {"/nats.conf"};
    facts.added = {{"/nats.conf", "port: 4222"}};
    CHECK(restart().empty());
    CHECK(upgrade().empty());
  }

  TEST_CASE_FIXTURE(QuadletFixture, "a container whose unit would not start it again is refused") {
    std::string cause;
    SUBCASE("deleted") {
      set("LoadState", "not-found");
      cause = "missing";
    }
    SUBCASE("masked") {
      set("UnitFileState", cause = "masked");
    }
    SUBCASE("inactive") {
      set("ActiveState", cause = "inactive");
    }
    SUBCASE("without root") {
      facts.owner->may_control = false;
      cause = "Only root";
    }
    SUBCASE("of another user") {
      facts.owner->unit = {"nats.service", {{"LoadState", "not-found"}}, true};
      node.executor.user_unit = true;
      cause = "another user";
    }
    SUBCASE("with other containers") {
      set_command("/usr/bin/podman-compose wait");
      facts.containers = *Json::parse(R"([{"Id":"77aa","Names":["/db"],"State":"running",
                                           "Labels":{"PODMAN_SYSTEMD_UNIT":"nats.service"}}])");
      cause = "also runs db";
    }
    CHECK(reports(restart(), "container-start", cause));
    CHECK_FALSE(platform::start_refusal(restart()));
  }

  TEST_CASE_FIXTURE(QuadletFixture, "the plan must name a container's unit, and no other") {
    SUBCASE("no unit in the plan") {
      node.executor.service.clear();
    }
    SUBCASE("a user unit") {
      facts.owner->unit.is_user_unit = true;
    }
    SUBCASE("no unit on the host") {
      facts.owner.reset();
    }
    CHECK(reports(restart(), "plan-mismatch", "nats.service"));
  }

  TEST_CASE_FIXTURE(QuadletFixture, "a container's unit can restart it without naming its image") {
    SUBCASE("a unit that starts the same container") {
      set_command("/usr/bin/podman start nats");
    }
    SUBCASE("a drop-in of the operator") {
      facts.owner->overriding_drop_ins = {"/etc/systemd/system/nats.service.d/override.conf"};
    }
    CHECK(restart().empty());
    CHECK(reports(upgrade(), "container-start", "cannot change the image"));
  }

  TEST_CASE_FIXTURE(QuadletFixture, "an edit of a container's unit is a risk") {
    set_command(base::replace_all(kQuadletCommand, "docker.io/library/", ""));
    CHECK(restart().empty());
    set_command(base::replace_all(kQuadletCommand, "2.14.5", "2.15.1"));
    CHECK(reports(restart(), "command-line-changes"));
    CHECK(platform::start_refusal(restart()));
  }

  TEST_CASE_FIXTURE(QuadletFixture, "a file that a unit's next container would lack is refused") {
    constexpr std::uint64_t kStart = 1'767'225'600;
    facts.added = {{.name = "/etc/tls/key.pem", .text = "key", .modified = kStart + 1}};
    CHECK(reports(restart(), "container-start", "/etc/tls/key.pem"));
    SUBCASE("unless the unit now mounts it") {
      set_command(base::replace_all(kQuadletCommand, "-d", "-v /srv/tls:/etc/tls:ro -d"));
    }
    SUBCASE("unless the start script has written it") {
      facts.container.command = {"/entrypoint.sh"};
    }
    CHECK_FALSE(reports(restart(), "container-start"));
  }

  TEST_CASE_FIXTURE(QuadletFixture,
                    "a container with secrets and no unit is restarted, but not copied") {
    facts.owner.reset();
    node.executor.service.clear();
    CHECK(upgrade().empty());
    facts.details.secrets = {"token"};
    CHECK(restart().empty());
    CHECK(reports(upgrade(), "container-start", "Podman secrets (token)"));
  }

  TEST_CASE("a container's secrets are read from the command that created it") {
    const auto details = details_of(
        "podman run --secret conf --secret=source=key,target=/tls/key.pem "
        "--secret token,type=env,target=TOKEN nats");
    CHECK(details.secrets == std::vector<std::string>{"conf", "key", "token"});
    CHECK(details.secret_files == std::vector<plan::fs::path>{"/run/secrets/conf", "/tls/key.pem"});
    CHECK(details.secret_variables == std::map<std::string, std::string>{{"TOKEN", "token"}});
    CHECK(details_of("podman run nats").secrets.empty());
  }

  TEST_CASE("a container's user namespace is expressed as a mode that can be created again") {
    const std::string host = R"({"UsernsMode":"private","IDMappings":
        {"UidMap":["0:1:1000","1000:0:1"],"GidMap":["0:100000:65536"]}})";
    CHECK(details_of("podman run --userns keep-id nats", host).user_namespace == "keep-id");
    CHECK(details_of("podman run nats", host).user_namespace ==
          "auto:size=1001,uidmapping=0:1:1000,uidmapping=1000:0:1,gidmapping=0:100000:65536");
    CHECK(details_of("podman run nats").user_namespace.empty());
  }
}
