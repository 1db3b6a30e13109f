// SPDX-License-Identifier: Apache-2.0
#include "config/ack_subjects.h"

#include "base/text.h"
#include "tests/support/server_config.h"

#include <doctest/doctest.h>

namespace {

std::string outdated_in(const std::string& text, bool is_on = true) {
  return base::join(config::find_outdated_ack_subjects(support::server_config(text), is_on), "; ");
}

std::string worker_with(const std::string& publish) {
  return "accounts { APP { users: [{ user: worker, permissions: { publish: " + publish +
         " } }] } }";
}

}  // namespace

TEST_SUITE("config: ack subjects") {
  TEST_CASE("permissions, imports and exports that name a stream do not match the new subjects") {
    CHECK(outdated_in(worker_with("['a', '$JS.ACK.ORDERS.worker.>']")) ==
          "accounts.APP.users.worker.permissions.publish ($JS.ACK.ORDERS.worker.>)");
    for (const auto* publish : {"'$JS.FC.ORDERS.>'",
                                "'$JS.ACK.*.worker.>'",
                                "'$JS.ACK.*.*.*.*.*.*.*'",
                                "{ deny: '$JS.ACK.SECRET.>' }"})
      CHECK_MESSAGE(outdated_in(worker_with(publish)) != "", publish);
    CHECK(outdated_in("accounts { A { exports: [{ service: '$JS.ACK.S.>' }] }\n"
                      "B { imports: [{ service: { account: A, subject: '$JS.ACK.S.>' } }] } }") ==
          "accounts.A.exports ($JS.ACK.S.>); accounts.B.imports ($JS.ACK.S.>)");
  }

  TEST_CASE("a list that matches the new subjects too is fine") {
    for (const auto* publish : {"'$JS.ACK.>'",
                                "'$JS.ACK.*.*.>'",
                                "['$JS.ACK.ORDERS.>', '$JS.>']",
                                "['$JS.ACK.ORDERS.worker.>', '$JS.ACK.*.*.ORDERS.>']",
                                "['$JS.ACK.ORDERS.worker.>', '$JS.ACK._.Ab12Cd34.ORDERS.worker.>']",
                                "'$JS.ACK.*.*.ORDERS.worker.>'"})
      CHECK_MESSAGE(outdated_in(worker_with(publish)) == "", publish);
    CHECK(outdated_in(worker_with("['$JS.ACK.ORDERS.>', '$JS.ACK.*.*.OTHER.>']")) != "");
  }

  TEST_CASE("turning the flag off breaks what matches only the new subjects") {
    CHECK(outdated_in(worker_with("'$JS.ACK.*.*.ORDERS.worker.>'"), false) != "");
    CHECK(outdated_in(worker_with("['$JS.ACK.*.*.ORDERS.>', '$JS.ACK.ORDERS.>']"), false) == "");
  }
}
