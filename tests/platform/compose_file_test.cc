// SPDX-License-Identifier: Apache-2.0
#include "platform/container/compose_file.h"

#include <doctest/doctest.h>

namespace {

using base::ErrorCode;

constexpr const char* kFile = R"(# The shop.
x-nats: &nats
  image: nats:2.9.10
  restart: always
services:
  a:
    image: nats:2.9.10            # as the others
    command: [-c, /etc/nats.conf]
  b: { image: "nats:2.9.10", restart: always }
  c:
    image: 'nats:${NATS_VERSION}'
  d: *nats
  e:
    build: .
  image: { image: nats }
  f:
    <<: *nats
    ports: ['4222:4222']
)";

std::string replaced(std::string text, const std::string& from, const std::string& to) {
  return text.replace(text.find(from), from.size(), to);
}

}  // namespace

TEST_SUITE("platform: the image line of a Compose file") {
  TEST_CASE("one service gets another image, and every other byte stays") {
    const auto a = platform::replace_image("compose.yaml", kFile, "a", "nats:2.10.27");
    REQUIRE(a);
    CHECK(*a == replaced(kFile,
                         "image: nats:2.9.10            # as",
                         "image: nats:2.10.27            # as"));
    const auto b = platform::replace_image("compose.yaml", kFile, "b", "nats@sha256:5f0c");
    REQUIRE(b);
    CHECK(*b == replaced(kFile, "\"nats:2.9.10\"", "\"nats@sha256:5f0c\""));
    const auto odd = platform::replace_image("compose.yaml", kFile, "image", "nats:2");
    REQUIRE(odd);
    CHECK(*odd == replaced(kFile, "image: nats }", "image: nats:2 }"));
  }

  TEST_CASE("an image with variables or shared by other services is left to the operator") {
    for (const auto* service : {"c", "d", "f"}) {
      CAPTURE(service);
      const auto changed = platform::replace_image("compose.yaml", kFile, service, "nats:2.10.27");
      REQUIRE_FALSE(changed);
      CHECK(changed.error().code == ErrorCode::refused);
    }
    for (const auto* service : {"e", "none"}) {
      CAPTURE(service);
      const auto changed = platform::replace_image("compose.yaml", kFile, service, "nats:2.10.27");
      REQUIRE_FALSE(changed);
      CHECK(changed.error().code == ErrorCode::not_found);
    }
    CHECK_FALSE(platform::replace_image("compose.yaml", "services: [", "a", "nats"));
  }
}
