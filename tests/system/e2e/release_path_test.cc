// SPDX-License-Identifier: Apache-2.0
#include "commands/release_path.h"

#include "release/complete_releases.h"
#include "tests/support/release_server.h"
#include "tests/unit/rules/rules_fixture.h"

#include <doctest/doctest.h>

namespace {

using Versions = std::vector<std::string>;

// A JetStream cluster on its way from 2.10.27 to 2.15.1, and a mirror with all releases.
struct PathFixture {
  PathFixture() {
    for (const auto* version : {"2.10.29", "2.11.9", "2.12.3", "2.12.6", "2.14.7", "2.15.1"})
      mirror.publish_script(version, "linux-amd64");
    plan.release.version = "2.15.1";
    plan.release.mirror = mirror.url();
  }

  commands::ReleasePath choose() const {
    return commands::choose_path(plan, facts, [&](const plan::Release& release) {
      if (release.version != missing) return findings::Findings();
      return findings::Findings{release::kReleaseUnavailable.at({}, "It is missing.")};
    });
  }

  support::ReleaseServer mirror;
  plan::Plan plan;
  rules::Facts facts = rules_fixture::cluster("2.10.27", "2.15.1");
  std::string missing;  // the release that the nodes cannot get
};

}  // namespace

TEST_CASE_FIXTURE(PathFixture, "the path is computed from the releases of the mirror") {
  const auto path = choose();
  CHECK(versions_of(path) == Versions{"2.10.29", "2.11.9", "2.12.6", "2.14.7", "2.15.1"});
  CHECK(support::problem_ids(path.findings).empty());
  CHECK(path.omissions.empty());
}

TEST_CASE_FIXTURE(PathFixture,
                  "an upgrade is direct if no intermediate release is available, and reports why") {
  SUBCASE("a binary is given") {
    plan.release.binary = "/opt/nats-server";
  }
  SUBCASE("an image is given") {
    plan.release.image = "nats:2.15.1";
  }
  SUBCASE("the mirror has no index") {
    plan.release.mirror += "/nothing";
  }
  const auto path = choose();
  CHECK(versions_of(path) == Versions{"2.15.1"});
  CHECK(path.findings.empty());
  CHECK(path.omissions.starts_with("skipping 2.10.29, 2.11.17, 2.12.15, 2.14.11: "));
}

TEST_CASE_FIXTURE(PathFixture, "an unavailable series is reported, and skipping it is a risk") {
  SUBCASE("it is missing from the mirror") {
    std::filesystem::remove_all(mirror.file("v2.11.9"));
  }
  SUBCASE("the nodes cannot get it") {
    missing = "2.11.9";
  }
  const auto path = choose();
  CHECK(versions_of(path) == Versions{"2.10.29", "2.12.6", "2.14.7", "2.15.1"});
  CHECK(support::problem_ids(path.findings) == support::Ids{"series-skipped"});
  CHECK(path.omissions.starts_with("skipping 2.11.17: "));
}

TEST_CASE_FIXTURE(PathFixture,
                  "release.via overrides the computed path, and skipped releases are reported") {
  plan.release.via = Versions{"2.11.9"};
  const auto path = choose();
  CHECK(versions_of(path) == Versions{"2.11.9", "2.15.1"});
  CHECK(support::problem_ids(path.findings) == support::Ids{"series-skipped"});

  plan.release.via->clear();
  CHECK(versions_of(choose()) == Versions{"2.15.1"});
}

TEST_CASE_FIXTURE(PathFixture, "hops that the servers have passed are left out") {
  plan.release.via = Versions{"2.9.25", "2.10.27", "2.12.6", "2.14.7"};
  CHECK(versions_of(choose()) == Versions{"2.12.6", "2.14.7", "2.15.1"});

  facts.servers.front().version = "2.12.6";
  CHECK(versions_of(choose()) == Versions{"2.12.6", "2.14.7", "2.15.1"});
}

TEST_CASE_FIXTURE(PathFixture, "a given path with a missing or too new release is an error") {
  plan.release.via = Versions{"2.12.6", "2.14.7"};
  missing = "2.14.7";
  CHECK(support::problem_ids(choose().findings) == support::Ids{"release-unavailable"});

  plan.release.via = Versions{"2.16.0"};
  CHECK(support::problem_ids(choose().findings) == support::Ids{"invalid-upgrade-path"});
}

TEST_CASE_FIXTURE(PathFixture, "a series and `latest` resolve to their newest stable release") {
  mirror.publish_script("2.16.0-RC.1", "linux-amd64");
  const auto resolve = [&](const std::string& name) {
    return release::resolve_version(name, {.mirror = mirror.url()});
  };
  CHECK(*resolve("latest") == "2.15.1");
  CHECK(*resolve("2.12") == "2.12.6");
  CHECK(*resolve("v2.12.4") == "2.12.4");
  CHECK(resolve("2.13").error().code == base::ErrorCode::not_found);
  CHECK(resolve("newest").error().code == base::ErrorCode::invalid);
}
