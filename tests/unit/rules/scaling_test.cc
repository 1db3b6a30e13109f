// SPDX-License-Identifier: Apache-2.0
#include "rules/scaling.h"

#include <doctest/doctest.h>

TEST_SUITE("rules: scaling") {
  using rules::can_scale_while_mixed;

  TEST_CASE("versions that agree on replication can scale while they are mixed") {
    CHECK(can_scale_while_mixed({"2.10.27", "2.10.29"}));
    CHECK(can_scale_while_mixed({"2.11.17", "2.12.15"}));
    CHECK(can_scale_while_mixed({"2.12.15", "2.14.5"}));
    CHECK(can_scale_while_mixed({"2.15.0", "2.15.1"}));
  }

  TEST_CASE("versions that disagree on replication cannot") {
    CHECK_FALSE(can_scale_while_mixed({"2.10.29", "2.11.17"}));
    CHECK_FALSE(can_scale_while_mixed({"2.14.7", "2.15.1"}));
    CHECK_FALSE(can_scale_while_mixed({"2.12.3", "2.12.15"}));
  }

  TEST_CASE("a crash after scaling up is dangerous as long as any version is older than 2.15") {
    for (const auto* version : {"2.9.25", "2.10.29", "2.11.17", "2.12.15", "2.14.11"})
      CHECK(rules::has_crash_window({version, "2.15.4"}));
    CHECK_FALSE(rules::has_crash_window({"2.15.0", "2.15.4"}));
  }

  TEST_CASE("a version that recovers an earlier replica count rules it out") {
    for (const auto* version : {"2.10.7", "2.11.10", "2.12.1"})
      CHECK_FALSE(can_scale_while_mixed({version}));
  }
}
