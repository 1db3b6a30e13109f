// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "tests/system/faults/verify/evidence.h"

#include <functional>
#include <string>
#include <string_view>
#include <vector>

// Verifies the invariants of src/invariants.md after a run, independently of the code that
// must ensure them: what happened is read from the servers' logs, and natsctl's journal is only
// believed about its intents. From `run`, this library uses the format of events and nothing else.
namespace verify {

// Returns the ID of the findings about an invariant: "invariant-1" for I1.
std::string id_of(int invariant);

// `what`: "B was stopped while C was down". `evidence` has times: "12:18:10.894 B stops".
findings::Finding violation_of(int invariant, const std::string& what, const std::string& evidence);

class Timeline;

struct Invariant {
  int number = 0;
  std::string_view title;
  // What is verified; or, if there is no check, why a run's evidence cannot show a violation.
  std::string_view scope;
  std::function<findings::Findings(const Timeline&)> check = nullptr;
};

// All invariants, in order.
const std::vector<Invariant>& invariants();

// Returns all violations, ordered by invariant. Pure.
findings::Findings find_violations(const Evidence& evidence);

}  // namespace verify
