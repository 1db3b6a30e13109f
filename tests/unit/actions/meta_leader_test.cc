// SPDX-License-Identifier: Apache-2.0
#include "actions/jetstream/meta_leader.h"

#include <doctest/doctest.h>

namespace {

// Returns a server's response about the meta group.
cluster::ServerResponse message(const std::string& server, const std::string& leader) {
  cluster::ServerResponse answer;
  answer.server.name = server;
  answer.data = base::Json::object({{"meta_cluster", base::Json::object({{"leader", leader}})}});
  return answer;
}

}  // namespace

TEST_SUITE("actions: meta leader") {
  TEST_CASE("the meta leader is the server that reports itself as such") {
    CHECK(actions::meta_leader_of({message("A", "B"), message("B", "B"), message("D", "B")}) ==
          "B");
    CHECK(actions::meta_leader_of({message("A", "B"), message("D", "B")}).empty());
    CHECK(actions::meta_leader_of({message("A", ""), message("B", "")}).empty());
    CHECK(actions::meta_leader_of({}).empty());
  }

  TEST_CASE("there is no meta leader while two servers claim the leadership") {
    CHECK(actions::meta_leader_of({message("A", "A"), message("B", "B")}).empty());
  }
}
