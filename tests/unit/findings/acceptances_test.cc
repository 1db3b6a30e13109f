// SPDX-License-Identifier: Apache-2.0
#include "findings/acceptances.h"

#include <doctest/doctest.h>

using findings::Acceptances;
using findings::Finding;
using findings::Severity;

TEST_SUITE("acceptances") {
  TEST_CASE(
      "accepting an ID without a subject covers every subject of that risk, and no other risk") {
    const Acceptances accepted{{"stream-offline"}};
    CHECK(accepted.covers("stream-offline", "APP/ORDERS"));
    CHECK(accepted.covers("stream-offline"));
    CHECK_FALSE(accepted.covers("stream", "APP/ORDERS"));
    CHECK_FALSE(accepted.covers("no-rollback"));
  }

  TEST_CASE("accepting a risk for one subject does not accept it for other subjects") {
    const Acceptances accepted{{"no-rollback:n1"}};
    CHECK(accepted.covers("no-rollback", "n1"));
    CHECK_FALSE(accepted.covers("no-rollback", "n10"));
    CHECK_FALSE(accepted.covers("no-rollback"));
  }

  TEST_CASE("an accepted stream may omit its account, and includes its consumers") {
    for (const auto* entry : {"x:ORDERS", "x:APP/ORDERS", "x:APP/*", "x:*"}) {
      CAPTURE(entry);
      CHECK(Acceptances{{entry}}.covers("x", "APP/ORDERS"));
      CHECK(Acceptances{{entry}}.covers("x", "APP/ORDERS/worker"));
    }
    CHECK_FALSE(Acceptances{{"x:ORDERS"}}.covers("x", "APP/ORDERS2"));
    CHECK_FALSE(Acceptances{{"x:APP/ORDERS"}}.covers("x", "OTHER/ORDERS"));
    CHECK_FALSE(Acceptances{{"x:ORDERS/worker"}}.covers("x", "APP/ORDERS"));
  }

  TEST_CASE("an error always blocks, a risk blocks until it is accepted, and a note never blocks") {
    const Acceptances accepted{{"x"}};
    CHECK(blocks(Finding{"x", Severity::error}, accepted));
    CHECK(blocks(Finding{"y", Severity::risk}, accepted));
    CHECK_FALSE(blocks(Finding{"x", Severity::risk}, accepted));
    CHECK_FALSE(blocks(Finding{"y", Severity::note}, accepted));
  }
}
