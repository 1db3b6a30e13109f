// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"

#include <set>

namespace canary {

enum class Side { old_server, canary };

enum class Verdict {
  passed,        // it works on the canaries
  regression,    // it fails on the canaries, and works on an old server
  inconclusive,  // it used to work and keeps failing, but could not be compared with an old server
  not_covered,   // there was no traffic, it never worked, or it also fails on an old server
};

// Compares the outcomes of one kind of traffic, such as the publishes to a stream, on canaries and
// on old servers. Only explicit successes and errors count; silence changes nothing. No I/O.
//
//   working --error--> suspected --more errors--> failing --works on an old server--> recovered
//
// An application bug can end at the very moment that its traffic returns to an old server. A
// regression therefore takes two rounds: after `recovered`, the traffic must fail on a canary and
// recover once more. Successes on a canary lead back to `working`, and so does the same error on an
// old server.
//
// Only some of the traffic may fail, such as that of one instance. The more successes there were
// between two errors, the more it takes to show that the errors have stopped.
class Comparison {
 public:
  enum class State {
    working,
    suspected,  // needs more traffic on a canary
    failing,    // needs traffic on an old server
    recovered,  // needs traffic on a canary again
    regression,
  };

  // Outcomes must be added in the order in which they occurred.
  void add_success(Side side);
  void add_error(Side side, int code, base::WallTime time);

  // Treats an error as unrelated to the update, like one on an old server.
  void excuse(int code);

  // Records that the traffic has worked before, on an unknown side.
  void assume_worked() { has_worked_ = true; }

  State state() const { return state_; }

  // Returns the verdict if no more evidence arrives after `now`.
  Verdict verdict(base::WallTime now) const;

  bool has_worked() const { return has_worked_; }

  // Returns whether an error has appeared during the run, and has not cleared.
  bool has_new_error() const { return has_new_error_; }

  base::WallTime last_error() const { return last_error_; }

 private:
  int successes_needed() const;
  void close_suspicion();

  State state_ = State::working;
  bool has_worked_ = false;
  bool has_passed_ = false;
  bool has_new_error_ = false;
  bool has_recovered_once_ = false;
  std::set<int> excused_codes_;
  int code_ = 0;              // of the last error on a canary
  int errors_ = 0;            // on canaries, in this round
  int longest_gap_ = 0;       // successes between two of these errors
  int canary_successes_ = 0;  // this and the next: since the last error
  int old_successes_ = 0;
  base::WallTime last_error_{};
  base::nanoseconds error_interval_{};
};

}  // namespace canary
