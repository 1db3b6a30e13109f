// SPDX-License-Identifier: Apache-2.0
#include "discover/missing_peers.h"

#include <doctest/doctest.h>

namespace {

using Missing = std::vector<discover::MissingServer>;

const discover::MissingServer kDeadHost{"h2", "ssh timed out", false, false};
const discover::MissingServer kClosedPort{"h3:6222", "connection refused", true, true};

}  // namespace

TEST_SUITE("discover: missing peers") {
  TEST_CASE("a peer on a host that does not respond has one entry, and may be running") {
    const Missing expected = {{"n2", "h2: ssh timed out", false, false}};
    CHECK(discover::merge_missing({"n2"}, {kDeadHost}, true) == expected);
    CHECK(discover::merge_missing({"n2"}, {kDeadHost}, false) == expected);
  }

  TEST_CASE("a peer is down only if every place shows that") {
    CHECK(discover::merge_missing({"n3"}, {kClosedPort}, true).empty());
    CHECK(discover::merge_missing({"n3"}, {kClosedPort}, false).at(0).is_down);
    CHECK_FALSE(discover::merge_missing({"n3"}, {}, true).at(0).is_down);
    for (const auto& peer : discover::merge_missing({"n2", "n3"}, {kDeadHost, kClosedPort}, true))
      CHECK_FALSE(peer.is_down);
  }

  TEST_CASE("the places are kept if they reveal more servers") {
    const Missing places = {kDeadHost, kClosedPort};
    CHECK(discover::merge_missing({"n2"}, places, true) == places);
  }
}
