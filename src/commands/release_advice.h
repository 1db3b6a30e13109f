// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "commands/settings.h"
#include "rules/advice.h"

#include <optional>
#include <string>
#include <vector>

// Formats the upgrade advice that `natsctl check` prints when no target version is given.
//
//   support   2.12 no longer receives fixes. Supported: 2.15.
//   defects   2.12.8 can fail to find the keys of a bucket with history.
//   security  9 advisories affect 2.12.8 (-v shows them), such as …
//   upgrade   natsctl upgrade --to 2.15 --ssh h1,h2,h3 --sudo
namespace commands {

// Assesses the running version. Waits up to two seconds for the list of releases at `mirror`.
std::optional<rules::Advice> find_advice(const rules::Facts& facts, const std::string& mirror);

// Returns the last of the versions that the catalog has not reviewed (invariant I45), if any.
std::optional<nats::Version> find_unreviewed(const std::vector<std::string>& versions);

// Returns a line about that version for the overview, or an empty string.
std::string describe_unreviewed(const std::vector<std::string>& versions);

// Returns the advice as text. The suggested command reuses the current command's arguments.
std::string advice_text(const rules::Advice& advice, const Settings& settings);

base::Json advice_json(const rules::Advice& advice);

}  // namespace commands
