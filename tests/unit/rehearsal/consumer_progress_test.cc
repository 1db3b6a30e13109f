// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/consumer_progress.h"

#include <doctest/doctest.h>

namespace {

base::Json consumer_info(int pending, int unacked, const char* ack_policy = "explicit") {
  return base::Json::object(
      {{"num_pending", pending},
       {"num_ack_pending", unacked},
       {"config", base::Json::object({{"ack_policy", ack_policy}, {"max_ack_pending", 10}})}});
}

}  // namespace

TEST_CASE("a sandbox consumer that has worked must deliver its backlog and confirm an ack") {
  rehearsal::ConsumerProgress progress;
  CHECK(progress.find_problem(consumer_info(5, 0)) == "");

  progress.delivered("$JS.ACK.S.C.1.1.1.0.0");
  progress.confirmed();
  progress.begin_check();
  CHECK(progress.find_problem(consumer_info(5, 0)) ==
        "has stopped delivering, with a backlog of 5 messages");
  CHECK(progress.find_problem(consumer_info(0, 3)) == "has stopped confirming acks");
  CHECK(progress.find_problem(consumer_info(0, 0, "none")) == "");

  progress.confirmed();
  CHECK(progress.find_problem(consumer_info(0, 3)) == "");
  // Deliveries that were lost in a restart count against the limit until ack_wait has passed.
  CHECK(progress.find_problem(consumer_info(5, 10)) == "");
  progress.delivered("$JS.ACK.S.C.1.2.2.0.0");
  CHECK(progress.find_problem(consumer_info(5, 0)) == "");
}
