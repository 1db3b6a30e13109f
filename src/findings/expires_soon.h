// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"

namespace findings {

// The note for a certificate or a JWT that is about to expire. Unlike other notes, it is always shown.
extern const Kind kExpiresSoon;

}  // namespace findings
