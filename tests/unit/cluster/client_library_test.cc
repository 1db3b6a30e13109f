// SPDX-License-Identifier: Apache-2.0
#include "cluster/client_library.h"

#include <doctest/doctest.h>

TEST_SUITE("cluster: clients") {
  TEST_CASE("a health check closed with an auth failure does not count as a rejected client") {
    nats::ConnInfo closed{.ip = "10.0.0.9", .reason = "Authentication Failure"};
    CHECK_FALSE(cluster::is_rejected(closed));
    closed.lang = "go";
    CHECK(cluster::is_rejected(closed));
    closed.reason = "Authentication Timeout";
    CHECK_FALSE(cluster::is_rejected(closed));
  }

  TEST_CASE("natsctl's own connections are recognized by their names") {
    nats::ConnInfo own{.name = "natsctl system"};
    CHECK(cluster::is_handover_client(own));
    own.name = "natsctl probe, plain";  // behaves like an ordinary client
    CHECK_FALSE(cluster::is_handover_client(own));
    CHECK(cluster::is_natsctl_client(own));
    own.name = cluster::kRequestClientName;
    CHECK(cluster::is_natsctl_client(own));
    own.name = "natsctl sub";  // started by a user
    CHECK_FALSE(cluster::is_natsctl_client(own));
    own = {.ip = "127.0.0.1"};  // a check of the port, through a tunnel
    CHECK(cluster::is_natsctl_client(own));
    own.lang = "go";
    CHECK_FALSE(cluster::is_natsctl_client(own));
  }
}
