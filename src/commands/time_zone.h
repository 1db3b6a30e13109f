// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

namespace commands {

// Fails if TZ, or else /etc/localtime, names a time zone for which this host has no data. The C
// library silently uses UTC for such a zone. UTC and POSIX rules such as JST-9 need no data.
// Source: tzset(3)
base::Result<void> check_time_zone();

}  // namespace commands
