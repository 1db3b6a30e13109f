// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/port_block.h"

#include "tests/support/own_network.h"

#include <doctest/doctest.h>

using rehearsal::PortBlock;

TEST_SUITE_BEGIN("rehearsal: ports");

TEST_CASE("sandboxes reserve distinct ports, and running out of ports is an error") {
  const auto first = PortBlock::reserve(1);
  const auto second = PortBlock::reserve(1);
  REQUIRE((first && second));
  CHECK(std::abs(first->front()[0] - second->front()[0]) >= PortBlock::kSize);
  // In a network of its own, because it takes all ports for a moment.
  support::in_own_network([] {
    const auto too_many = PortBlock::reserve(2000);
    REQUIRE_FALSE(too_many);
    CHECK(too_many.error().what.starts_with("ports 25000 to 32767: only enough free ports for"));
  });
}

TEST_SUITE_END();
