// SPDX-License-Identifier: Apache-2.0
#include "canary/comparison.h"

#include <string>
#include <vector>

#include <doctest/doctest.h>

TEST_CASE("canary: the verdict follows from the order of successes and errors") {
  using canary::Verdict;
  using State = canary::Comparison::State;

  // One outcome per second: O and C succeed on an old server and on a canary, o and c fail there, and x is a
  // different error on an old server. A dot is ten seconds of silence.
  struct Row {
    std::string situation;
    std::string outcomes;
    State state;
    Verdict verdict;
    bool has_new_error;
  };

  const std::vector<Row> rows = {
      {"healthy", "OOCC", State::working, Verdict::passed, false},
      {"silence on the canary", "OO......OO", State::working, Verdict::not_covered, false},
      {"one error", "OOc", State::suspected, Verdict::not_covered, true},
      {"one error that clears", "OOcC", State::working, Verdict::passed, false},
      {"an old server does not clear an error",
       "OOcOOO",
       State::suspected,
       Verdict::not_covered,
       true},
      {"an earlier success is no excuse", "OCCccc", State::failing, Verdict::inconclusive, true},
      {"infrequent errors", "O..c..c..", State::failing, Verdict::inconclusive, true},
      {"errors, and then no traffic", "Occc...", State::failing, Verdict::not_covered, true},
      {"it never worked", "ccccc", State::failing, Verdict::not_covered, true},
      {"it failed before the run", "ooccc", State::working, Verdict::not_covered, false},
      {"a bug that old servers reject too", "Occcoccc", State::working, Verdict::not_covered, true},
      {"a different error is no excuse", "Occcx", State::failing, Verdict::inconclusive, true},
      {"a past bug is no excuse", "oOOOOOOOOOOccc", State::failing, Verdict::inconclusive, true},
      {"one recovery may be a coincidence",
       "OcccOOO",
       State::recovered,
       Verdict::inconclusive,
       true},
      {"a bug that was fixed at that moment", "OcccOOOCCC", State::working, Verdict::passed, false},
      {"two recoveries", "OcccOOOcccOOO", State::regression, Verdict::regression, true},
      {"a regression stays one", "OcccOOOcccOOOcCCC", State::regression, Verdict::regression, true},
      {"half of the traffic fails", "OcCcCcCOOO", State::failing, Verdict::inconclusive, true},
      {"half of the traffic has a regression",
       "OcCcCcOOOOOOcCcCcOOOOOO",
       State::regression,
       Verdict::regression,
       true}};

  for (const auto& row : rows) {
    INFO(row.situation);
    canary::Comparison comparison;
    base::WallTime time;
    for (const char outcome : row.outcomes) {
      time += std::chrono::seconds(outcome == '.' ? 10 : 1);
      const auto side =
          outcome == 'C' || outcome == 'c' ? canary::Side::canary : canary::Side::old_server;
      if (outcome == 'O' || outcome == 'C') {
        comparison.add_success(side);
      } else if (outcome != '.') {
        comparison.add_error(side, outcome == 'x' ? 10012 : 10025, time);
      }
    }
    CHECK(comparison.state() == row.state);
    CHECK(comparison.verdict(time) == row.verdict);
    CHECK(comparison.has_new_error() == row.has_new_error);
  }
}
