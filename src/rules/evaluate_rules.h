// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "rules/facts.h"
#include "rules/rule.h"

#include <set>

namespace rules {

// An unresponsive server has no release, and a finding of another check.
std::set<nats::Version> running_releases(const Facts& facts);

// Compares each running release with the target, and returns at most one finding for each ID. Its
// texts have a sentence for each rule that applies. Notes about a rollback are left to its own checks. Pure.
//
// Some errors and risks are reported under another ID, because they weigh less in their situation:
//
//   mixed-releases          a mix that exists already, since continuing the upgrade ends it
//   config-blocks-rollback  a config that only the running release rejects
//   no-rollback             whatever else would affect only a rollback
//   no-automatic-rollback   such an error, if the plan asks for a rollback after a failure
findings::Findings evaluate_rules(const Rules& rules, const Facts& facts);

}  // namespace rules
