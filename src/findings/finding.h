// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"

#include <string>
#include <string_view>
#include <vector>

// The one type for everything that natsctl finds in a cluster, on a host or in a release.
//
// The code that detects something defines its kind next to it, and makes findings of that kind:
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
  error,  // The upgrade cannot work, or would damage the cluster. It is refused.
  risk,   // It may do harm, or has a cost that the operator can bear. It needs acceptance.
  note,   // It is worth knowing, and has no effect.
};

std::string name_of(Severity severity);

// The three texts are short, whole sentences. They do not repeat the subject, so that equal findings
// about several subjects can be merged.
struct Finding {
  std::string id;  // of its Kind
  Severity severity = Severity::error;
  // A node ("n1"), stream ("APP/ORDERS"), account or config key. Empty: the cluster as a whole.
  std::string subject = {};
  std::string what = {};
  std::string why = {};
  std::string remedy = {};  // never explains how to accept a risk: the outputs do that

  bool operator==(const Finding&) const = default;
};

using Findings = std::vector<Finding>;

// What all findings with one ID have in common. `natsctl explain` and the manual print it.
struct Description {
  std::string id;  // lower case with hyphens; scripts and plans depend on it
  Severity severity = Severity::error;
  std::string why;          // one sentence
  std::string explanation;  // one or more paragraphs
  std::string source = {};  // documentation, issue or source file of nats-server
};

// A kind of finding. Define each as a constant at namespace scope; it adds itself to all_kinds().
class Kind : public Description {
 public:
  explicit Kind(Description description);

  Finding at(std::string subject, std::string what, std::string remedy = {}) const;
};

// Returns the kinds that this program defines, sorted by ID. Call it only after main() has begun.
std::vector<Description> all_kinds();

// Returns "n1: Only 3 MiB are free in /var. Free 40 MiB there. [disk-full]", for errors and logs.
std::string to_line(const Finding& finding);

base::Json to_json(const Finding& finding);
Finding finding_from_json(const base::Json& json);

// Moves `more` to the end of `found`.
void append(Findings& found, Findings more);

// Returns the findings with this ID.
Findings with_id(const Findings& found, std::string_view id);

}  // namespace findings
