// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "rules/facts.h"
#include "rules/rule.h"

#include <set>

namespace rules {

// Returns the distinct versions that the servers are running. Skips unresponsive servers.
std::set<nats::Version> running_releases(const Facts& facts);

// Evaluates the rules for the change from each running version to the target. Returns at most one
// finding per ID, with one sentence per matching rule. Notes that apply only to a rollback are
// omitted, because the rollback's own checks report them.
//
// Depending on context, some errors and risks are reported under a different ID:
//
//   mixed-versions          the versions are already mixed, so continuing resolves the problem
//   config-blocks-rollback  only the running version rejects the config
//   no-rollback             any other problem that would affect only a rollback
//   no-automatic-rollback   a rollback error when the plan has `on_failure: rollback`
//   unknown-rule            natsctl does not understand the whole rule, and the rest of it holds
findings::Findings evaluate_rules(const Rules& rules, const Facts& facts);

}  // namespace rules
