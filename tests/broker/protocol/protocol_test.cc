// SPDX-License-Identifier: Apache-2.0
#include "tests/project_paths.h"
#include "tests/support/transcript.h"

#include <doctest/doctest.h>

// Plays every *.transcript of this directory with nats-broker and with real servers, whose common
// behavior defines the protocol.

namespace {

void check(const std::string& name, const support::Release& release) {
  const auto failures =
      support::play(support::in_project("tests/broker/protocol/") + name + ".transcript", release);
  for (const std::string& failure : failures)
    FAIL_CHECK(failure);
}

}  // namespace

#define TRANSCRIPT(name)                               \
  TEST_CASE(name " holds on nats-broker") {            \
    check(name, support::Release::broker());           \
  }                                                    \
  TEST_CASE(name " holds on nats-server 2.9") {        \
    check(name, support::Release::real("2.9"));        \
  }                                                    \
  TEST_CASE(name " holds on nats-server 2.10") {       \
    check(name, support::Release::real("2.10"));       \
  }                                                    \
  TEST_CASE(name " holds on the newest nats-server") { \
    check(name, support::Release::real("newest"));     \
  }

TEST_SUITE("protocol") {
#include "transcripts.inc"
}
