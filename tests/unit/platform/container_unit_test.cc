// SPDX-License-Identifier: Apache-2.0
#include "platform/container/container_unit.h"

#include <doctest/doctest.h>

using platform::drop_in_for;

namespace {

// Output of `podman generate systemd --new` of podman 4.3, shortened.
constexpr const char* kGenerated =
    "[Unit]\nDescription=Podman container-nats.service\n\n[Service]\n"
    "Environment=PODMAN_SYSTEMD_UNIT=%n\nRestart=on-failure\nExecStart=/usr/bin/podman run \\\n"
    "\t--cidfile=%t/%n.ctr-id \\\n\t--rm \\\n\t-d \\\n\t--name nats \\\n"
    "\tnats:2.9.10 -c /etc/nats/nats.conf\nExecStop=/usr/bin/podman stop --ignore\n";

// Unit that Quadlet generates from Image=docker.io/library/nats:2.9.10.
constexpr const char* kQuadlet =
    "[Service]\nExecStart=/usr/bin/podman run --name systemd-%N --replace --rm -d "
    "docker.io/library/nats:2.9.10 -c \"/etc/nats/a b.conf\"\n";

}  // namespace

TEST_SUITE("platform: container units") {
  TEST_CASE("the drop-in changes only the image of a unit") {
    const auto generated = drop_in_for(kGenerated, {"nats:2.9.10"}, "nats:2.10.27");
    REQUIRE(generated);
    CHECK(generated->find("\nExecStart=\nExecStart=/usr/bin/podman run ") != std::string::npos);
    CHECK(generated->find("--name nats  \tnats:2.10.27 -c /etc/nats/nats.conf\n") !=
          std::string::npos);
    const auto quadlet =
        drop_in_for(kQuadlet, {"nats:2.9.10"}, "registry.example:5000/nats:2.10.27");
    REQUIRE(quadlet);
    CHECK(quadlet->find("-d registry.example:5000/nats:2.10.27 -c \"/etc/nats/a b.conf\"\n") !=
          std::string::npos);
  }

  TEST_CASE("the image of the unit file needs no drop-in") {
    const auto back = drop_in_for(kQuadlet, {"nats:2.10.27", "nats:2.9.10"}, "nats:2.9.10");
    REQUIRE(back);
    CHECK(*back == "");
  }

  TEST_CASE("a unit that names a different image is not changed") {
    const auto other = drop_in_for(kGenerated, {"redis:7"}, "redis:8");
    REQUIRE_FALSE(other);
    CHECK(other.error().code == base::ErrorCode::not_found);
  }

  TEST_CASE("images are compared by their fully qualified names") {
    CHECK(platform::is_same_image("nats", "docker.io/library/nats:latest"));
    CHECK(platform::is_same_image("localhost/nats:1", "nats:1"));
    CHECK_FALSE(platform::is_same_image("registry.example:5000/nats", "nats"));
    CHECK_FALSE(platform::is_same_image("nats:2.9", "nats:2.10"));
  }
}
