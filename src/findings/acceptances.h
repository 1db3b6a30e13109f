// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "findings/finding.h"

#include <string>
#include <string_view>
#include <vector>

namespace findings {

// The risks that the operator has accepted: by --accept, NATSCTL_ACCEPT, policy.accept, or at the
// prompt. Each entry is an ID, which covers every subject, or ID:SUBJECT.
//
// SUBJECT may contain shell-style wildcards. Subjects with slashes, such as ACCOUNT/STREAM and
// ACCOUNT/STREAM/CONSUMER, may be given without the account, and a stream includes its consumers:
//
//   stream-offline   stream-offline:ORDERS   stream-offline:APP/*   missing-clients:batch-*
struct Acceptances {
  std::vector<std::string> entries;

  // Returns whether the risk `id` is accepted for `subject`, such as a server or stream name.
  bool covers(std::string_view id, std::string_view subject = {}) const;

  // Returns whether the risk `id` is accepted for at least one subject (such as a server or
  // stream).
  bool mentions(std::string_view id) const;

  // Withdraws acceptance of the risk `id` by removing all of its entries.
  void revoke(std::string_view id);

  // Accepts a risk by adding `entry` ("ID" or "ID:SUBJECT"). Duplicates are ignored.
  void add(const std::string& entry);
  void add_all(const std::vector<std::string>& more);

  bool operator==(const Acceptances&) const = default;
};

// Returns the --accept entry ("ID:SUBJECT") that accepts this finding's risk only for the affected
// server, stream or other resource.
std::string entry_for(const Finding& finding);

// Formats `entries` as an argument for --accept. If a risk ID has more than `max_subjects` entries,
// they are replaced by the bare ID, which covers every subject. See Description::turns_off_check
// for the exception.
std::string value_that_accepts(const std::vector<std::string>& entries, std::size_t max_subjects);

// Returns the risk ID from an entry of the form "ID" or "ID:SUBJECT".
std::string id_of(std::string_view entry);

// Returns whether the finding blocks a run: it is an error, or a risk that has not been accepted.
bool blocks(const Finding& finding, const Acceptances& accepted);

// Returns the findings that block a run.
Findings blocking(const Findings& found, const Acceptances& accepted);

// Fails with ErrorCode::refused if any finding blocks a run, with one line per blocking finding. If
// all of them are risks, Error::risks lists the entries needed to accept them.
base::Result<void> refusal(const Findings& found, const Acceptances& accepted);

}  // namespace findings
