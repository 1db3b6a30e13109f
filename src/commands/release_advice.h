// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "commands/settings.h"
#include "rules/advice.h"

#include <string>

// Formats the upgrade advice that `natsctl check` prints when no target version is given. No I/O.
//
//   support   2.12 no longer receives fixes. Supported: 2.14 and 2.15.
//   defects   2.12.8 can fail to find the keys of a bucket with history.
//   security  9 advisories affect 2.12.8 (-v shows them), such as …
//   upgrade   natsctl upgrade --to 2.14 --ssh h1,h2,h3 --sudo
namespace commands {

// Returns the advice as text. The suggested command reuses the current command's arguments.
std::string advice_text(const rules::Advice& advice, const Settings& settings);

base::Json advice_json(const rules::Advice& advice);

}  // namespace commands
