// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "cluster/sample.h"
#include "commands/settings.h"
#include "rules/advisories.h"

#include <string>

// Formats security advisories for `explain`, `check` and the overview. No I/O.
namespace commands {

std::string describe_advisory(const rules::Advisory& advisory);  // "CVE-… (high): …"

// The text of `natsctl explain CVE-…`, with the affected and the fixed versions.
std::string explain_advisory(const rules::Advisory& advisory, const Settings& settings);

// "26 advisories (10 high)", or the ID and the severity of a single one.
std::string count_advisories(const rules::Advisories& advisories);

base::Json advisory_json(const rules::Advisory& advisory);
base::Json advisories_json(const rules::Advisories& advisories);

// Compares the versions that the servers run with `target`.
rules::AdvisoryChange advisories_of_change(const cluster::Snapshot& now, const std::string& target);

// "closes 26 advisories (10 high)"; empty if nothing changes.
std::string describe_advisory_change(const rules::AdvisoryChange& change);

base::Json advisory_change_json(const rules::AdvisoryChange& change);

}  // namespace commands
