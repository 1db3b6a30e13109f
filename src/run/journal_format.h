// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"

#include <cstdint>

// The formats of the journal, and the migration of old events (invariant I43). README.md explains
// how to change the format. No I/O.
namespace run {

// The format that this natsctl writes. A journal without a number has format 0.
inline constexpr std::int64_t kJournalFormat = 6;

// Converts an event that was written in `format`, from 0 to kJournalFormat, to the current format.
base::Json migrate_event(base::Json event, std::int64_t format);

}  // namespace run
