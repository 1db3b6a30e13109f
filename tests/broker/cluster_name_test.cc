// SPDX-License-Identifier: Apache-2.0
#include "broker/cluster/cluster_name.h"

#include <doctest/doctest.h>

using broker::ClusterName;
using Verdict = broker::ClusterName::Verdict;

TEST_SUITE("broker: cluster name") {
  TEST_CASE("a configured cluster name is kept") {
    ClusterName name("X");
    CHECK_FALSE(name.is_dynamic());
    CHECK(name.reconcile("X", false) == Verdict::same);
    CHECK(name.reconcile("Y", false) == Verdict::conflict);
    CHECK(name.reconcile("Y", true) == Verdict::conflict);
    CHECK(name.text() == "X");
  }

  TEST_CASE("a generated cluster name yields to a configured one") {
    ClusterName name("");
    CHECK(name.is_dynamic());
    CHECK(name.text().size() == 22);
    CHECK(name.reconcile("!chosen", false) == Verdict::adopted);
    CHECK(name.text() == "!chosen");
  }

  TEST_CASE("the greater of two generated cluster names wins on both sides") {
    ClusterName one("");
    ClusterName other("");
    const std::string first = one.text();
    const std::string second = other.text();
    const auto by_one = one.reconcile(second, true);
    const auto by_other = other.reconcile(first, true);
    CHECK(one.text() == std::max(first, second));
    CHECK(other.text() == std::max(first, second));
    CHECK((by_one == Verdict::adopted) != (by_other == Verdict::adopted));
  }

  // As observed with nats-server 2.9.10 and 2.10.27 after a reload.
  TEST_CASE("the configuration can change the cluster name") {
    ClusterName name("X");
    CHECK_FALSE(name.configure("X"));
    CHECK(name.configure("Y"));
    CHECK(name.text() == "Y");
    CHECK_FALSE(name.configure(""));
    CHECK(name.text() == "Y");
    CHECK(name.is_dynamic());
    CHECK(name.reconcile("Z", false) == Verdict::adopted);
  }

  TEST_CASE("an empty cluster name is not adopted") {
    ClusterName name("");
    CHECK(name.reconcile("", false) == Verdict::conflict);
  }
}
