// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"

#include <string>
#include <string_view>
#include <vector>

// The common type for all problems that natsctl detects in a cluster, a host or a release.
//
// Define a Kind next to the code that detects the problem, and create findings from it:
//
//   const findings::Kind kDiskFull({
//       .id = "disk-full",
//       .severity = findings::Severity::error,
//       .why = "The new release cannot be stored next to the old one.",
//       .explanation = "natsctl keeps the old binary until the end, so that it can roll back."});
//   ...
//   found.push_back(kDiskFull.at(node.name, "Only 3 MiB are free in /var.", "Free 40 MiB there."));
namespace findings {

enum class Severity {
  error,  // Blocks the run, which would fail or damage the cluster.
  risk,   // May cause disruption or data loss. Blocks the run until the operator accepts it.
  note,   // Informational. Never blocks the run.
};

std::string name_of(Severity severity);

// An error, risk or note reported to the operator. `what`, `why` and `remedy` are short, complete
// sentences. They should not mention the affected server or stream (`subject`), so that findings
// that differ only in `subject` can be merged.
struct Finding {
  std::string id;  // the ID of the finding's Kind
  Severity severity = Severity::error;
  // What the finding is about: a node ("n1"), stream ("APP/ORDERS"), account or config key. Empty
  // if the finding applies to the whole cluster.
  std::string subject = {};
  std::string what = {};
  std::string why = {};
  std::string remedy = {};  // omits how to accept a risk; the output layer adds that

  bool operator==(const Finding&) const = default;
};

using Findings = std::vector<Finding>;

// The documentation for a finding ID, as printed by `natsctl explain` and in the manual.
struct Description {
  std::string id;  // lower case with hyphens; scripts and plans depend on it
  Severity severity = Severity::error;
  std::string why;          // one sentence
  std::string explanation;  // one or more paragraphs
  std::string source = {};  // documentation, issue or source file of nats-server
  // Accepting this risk turns off a check of its subject. A suggested --accept therefore names
  // every subject, however many there are.
  bool turns_off_check = false;
};

// A kind of finding. Define each kind as a constant at namespace scope; the constructor registers
// it with all_kinds().
class Kind : public Description {
 public:
  explicit Kind(Description description);

  Finding at(std::string subject, std::string what, std::string remedy = {}) const;
};

// Returns all registered kinds, sorted by ID. Must not be called during static initialization.
std::vector<Description> all_kinds();

// Formats a finding as a single line for errors and logs, for example
// "n1: Only 3 MiB are free in /var. Free 40 MiB there. [disk-full]".
std::string to_line(const Finding& finding);

base::Json to_json(const Finding& finding);
Finding finding_from_json(const base::Json& json);

// Appends the findings in `more` to `found`.
void append(Findings& found, Findings more);

// Returns the findings with this ID.
Findings with_id(const Findings& found, std::string_view id);

}  // namespace findings
