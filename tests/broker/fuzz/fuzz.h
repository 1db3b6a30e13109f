// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

// Mutation fuzzer for parsers of untrusted input; not guided by coverage. Checks that no input
// crashes the parser or violates its invariants.
//
// The seed is FUZZ_SEED, or random; it is printed first, so that a run can be repeated. Inputs that
// have failed before are stored in findings/TARGET, one per file, and are tried first.
namespace fuzz {

struct Target {
  std::string name;
  std::vector<std::string> corpus;  // valid inputs
  std::vector<std::string> words;   // tokens to insert
};

// `check_input` checks one input with doctest's macros.
using CheckInput = std::function<void(std::string_view input)>;

// Runs for FUZZ_SECONDS (default 2): for input of every server (clients, routes, leaf nodes, JWTs,
// config files).
void run_long(const Target& target, const CheckInput& check_input);

// Runs for a sixth of that time: for transports, and for signed input.
void run_short(const Target& target, const CheckInput& check_input);

}  // namespace fuzz
