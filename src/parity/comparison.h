// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "parity/transcript.h"

#include <optional>
#include <string>
#include <vector>

namespace parity {

// The first result in which two versions differ, in words.
struct Difference {
  std::string operation = {};
  std::string where = {};  // "across a route"
  std::string step = {};
  std::string running = {};
  std::string target = {};
};

// Returns the first step whose results differ, or that has failed in both. Its name is empty if there is
// none.
Difference find_difference(const Results& running, const Results& target);

// Decides whether the two versions differ in one operation. Timing on a busy machine can change any
// single result, so a difference counts only if the target shows it three times, while the running
// version has a stable result. No I/O.
class Comparison {
 public:
  enum class Verdict {
    open,  // run the operation again
    same,
    different,
    unsupported,  // the running version does not have the feature
    unstable,     // the running version has no result to compare with
  };

  // The results of `ignored_steps` may differ.
  explicit Comparison(std::vector<std::string> ignored_steps = {})
      : ignored_steps_(std::move(ignored_steps)) {}

  // Adds one run on each version.
  Verdict add(Results running, Results target);

  // Requires Verdict::different. Sets the step and both results.
  Difference difference() const;

 private:
  const Results* stable_result() const;
  bool is_known(const Results& target) const;

  const std::vector<std::string> ignored_steps_;
  std::vector<Results> running_;
  std::vector<Results> target_;
};

}  // namespace parity
