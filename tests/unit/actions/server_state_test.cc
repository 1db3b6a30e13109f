// SPDX-License-Identifier: Apache-2.0
#include "actions/common/server_state.h"

#include <doctest/doctest.h>

namespace {

using actions::ServerState;

// Returns the state of n2 in an upgrade from 2.12.15 to 2.14.5. It began with the ID OLD and PID 7.
ServerState state_of_n2(int pid, const char* name, const char* id, const char* version) {
  cluster::NodeBaseline before;
  before.server_id = "OLD";
  before.server_pid = 7;
  before.version = "2.12.15";
  platform::Facts facts;
  facts.running.emplace().id.pid = pid;
  cluster::Sample sample{.node = "n2", .varz = nats::Varz()};
  sample.varz->server_name = name;
  sample.varz->server_id = id;
  sample.varz->version = version;
  return actions::server_state("2.14.5", before, facts, &sample);
}

}  // namespace

TEST_SUITE("actions: server state") {
  TEST_CASE("the response of another server is no sign of a restart") {
    CHECK(state_of_n2(7, "n3", "OTHER", "2.12.15") == ServerState::original);
    CHECK(state_of_n2(7, "n3", "OTHER", "2.14.5") == ServerState::original);
  }

  TEST_CASE("a restart is recognized even if the PID is reused or the name changes") {
    CHECK(state_of_n2(7, "n2", "NEW", "2.12.15") == ServerState::previous);
    CHECK(state_of_n2(7, "NEW", "NEW", "2.14.5") == ServerState::target);
    CHECK(state_of_n2(8, "renamed", "NEW", "2.14.5") == ServerState::target);
  }
}
