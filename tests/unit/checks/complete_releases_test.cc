// SPDX-License-Identifier: Apache-2.0
#include "release/complete_releases.h"

#include "base/files.h"
#include "release/binary_version.h"
#include "tests/support/findings.h"
#include "tests/support/release_server.h"
#include "tests/unit/checks/check_fixture.h"

#include <doctest/doctest.h>

TEST_SUITE("checks: release") {
  TEST_CASE("a release without a binary is downloaded for the platform of each node") {
    CheckFixture before;
    support::ReleaseServer downloads;
    const auto now = before.cluster.snapshot(before.clock.now());
    const auto version = before.plan.release.version;
    before.plan.release = {.version = version, .binary = {}, .sha256 = {}};
    before.plan.release.mirror = downloads.url();
    before.host("B").state.arch = "s390x";
    const auto missing = release::complete_releases(before.plan, now, before.executors);
    CHECK(support::problem_ids(missing) == support::Ids{"release-unavailable"});
    CHECK(missing.size() == 2);  // one for each platform
    downloads.publish_script(version, "linux-amd64");
    downloads.publish_script(version, "linux-s390x");
    CHECK(release::complete_releases(before.plan, now, before.executors).empty());
    const auto binary_of = [&](std::size_t node) {
      return before.plan.release_of(before.plan.nodes[node]).binary.string();
    };
    CHECK(binary_of(0).ends_with("-linux-amd64/nats-server"));
    CHECK(binary_of(1).ends_with("-linux-s390x/nats-server"));
  }

  TEST_CASE("a node needs no download if it runs the release, or if that is staged already") {
    CheckFixture before;
    support::ReleaseServer downloads;  // has no releases
    before.plan.temp_node.reset();
    before.plan.release = {.version = "2.10.27", .binary = {}, .sha256 = {}};
    before.plan.release.mirror = downloads.url();
    const auto errors = [&] {
      const auto now = before.cluster.snapshot(before.clock.now());
      return release::complete_releases(before.plan, now, before.executors).size();
    };
    CHECK(errors() == 1);
    before.host("A").state.releases = {"2.10.27"};
    before.cluster.change("B", [](auto& server) { server.version = "2.10.27"; });
    CHECK(errors() == 0);
    CHECK(release::stage(before.host("A"), before.plan.release, before.plan.nodes[0]));
    CHECK(before.calls->empty());  // nothing was copied
  }

  TEST_CASE("a host that has a package needs no download, unless the plan asks for a binary") {
    CheckFixture before;
    support::ReleaseServer downloads;  // has no releases
    before.plan.temp_node.reset();
    before.plan.release = {.version = "2.10.27", .binary = {}, .sha256 = {}};
    before.plan.release.mirror = downloads.url();
    before.host("A").package = before.host("B").package = "nats-server=2.10.27-1";
    std::string expected;
    SUBCASE("only a version") {
      expected = before.host("A").package;
    }
    SUBCASE("a binary") {
      before.plan.release.binary = "/opt/nats-server";
    }
    const auto now = before.cluster.snapshot(before.clock.now());
    CHECK(release::complete_releases(before.plan, now, before.executors).empty());
    CHECK(before.plan.release_of(before.plan.nodes[0]).package == expected);
  }

  TEST_CASE("the target image defaults to the running image with the new version") {
    CheckFixture before;
    before.plan.temp_node.reset();
    before.plan.release = {.version = "2.10.27", .binary = {}, .sha256 = {}};
    const char* const images[] = {"example.com:5000/nats:2.9.10-alpine3.17", "nats:production"};
    for (std::size_t i = 0; i < 2; ++i) {
      auto& node = before.plan.nodes[i];
      node.executor.type = "docker";
      before.host(node.name).state.running->image = images[i];
    }
    const auto now = before.cluster.snapshot(before.clock.now());
    const auto found = release::complete_releases(before.plan, now, before.executors);
    CHECK(before.plan.release_of(before.plan.nodes[0]).image ==
          "example.com:5000/nats:2.10.27-alpine");
    REQUIRE(found.size() == 1);
    CHECK(support::finds(found, "release-unavailable", "B"));
  }

  TEST_CASE("the binary of an image runs only on the host of its engine") {
    CheckFixture before;
    support::ReleaseServer downloads;  // with a cache of its own
    downloads.publish_script("2.10.27", "linux-amd64");
    before.plan.release = {.version = "2.10.27", .binary = {}, .sha256 = {}, .image = "nats:2"};
    before.plan.release.mirror = downloads.url();
    auto& temp = before.plan.temp_node->node;
    std::string engine = "h1";
    SUBCASE("a remote engine and a temporary node on its host") {
      temp.executor = {.type = "ssh", .host = "h1"};
    }
    SUBCASE("a remote engine and a temporary node on this host") {}
    SUBCASE("a local engine") {
      engine = "";
    }
    for (auto& node : before.plan.nodes) {
      node.executor = {.type = "docker", .host = engine};
      before.host(node.name).state.running->binary = "sha256:5f0c";
    }
    const auto copy = *release::cached_binary_of_image(engine, "sha256:5f0c");
    const auto mark = before.dir / "mark";
    REQUIRE(base::write_file(copy,
                             "#!/bin/sh\n: >" + mark.string() + "\necho 'nats-server: v2.9.10'\n",
                             base::FileMode::executable));
    const auto now = before.cluster.snapshot(before.clock.now());
    CHECK(release::complete_releases(before.plan, now, before.executors).empty());
    const auto release = release::release_of_temp(before.plan);
    REQUIRE(release);
    const bool is_near = temp.executor.host == engine;
    CHECK(release->version == (is_near ? "2.9.10" : "2.10.27"));
    CHECK((release->binary == copy) == is_near);
    CHECK(std::filesystem::exists(mark) == engine.empty());
  }

  TEST_CASE("an engine cannot choose the cache entry of another host, or a path outside") {
    const auto local = *release::cached_binary_of_image("", "sha256:5f0c");
    for (const auto* id : {"sha256:5f0c", "sha256:../../../bin", "sha256:/usr/bin"}) {
      const auto remote = *release::cached_binary_of_image("h1", id);
      CHECK(remote != local);
      CHECK(remote.parent_path().parent_path() == local.parent_path().parent_path());
    }
  }

  TEST_CASE("the new image keeps the variant of the running one, even if pinned only by digest") {
    const auto image_after = [](const std::string& running, const std::string& file = "/none") {
      CheckFixture before;
      before.plan.temp_node.reset();
      before.plan.release = {.version = "2.11.9", .binary = {}, .sha256 = {}};
      for (auto& node : before.plan.nodes) {
        node.executor.type = "docker";
        before.host(node.name).state.running->image = running;
        before.host(node.name).files[file] = "";
      }
      const auto now = before.cluster.snapshot(before.clock.now());
      CHECK(release::complete_releases(before.plan, now, before.executors).empty());
      return before.plan.release_of(before.plan.nodes[0]).image;
    };
    CHECK(image_after("bitnami/nats:2.10.27-debian-12-r3") == "bitnami/nats:2.11.9-debian-12-r0");
    CHECK(image_after("nats:2.10.27-alpine@sha256:5f0c") == "nats:2.11.9-alpine");
    CHECK(image_after("nats@sha256:5f0c", "/etc/alpine-release") == "nats:2.11.9-alpine");
    CHECK(image_after("nats@sha256:5f0c") == "nats:2.11.9");
  }
}
