// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"

namespace actions {

// A server has refused to reload a valid config. The subject is its node.
extern const findings::Kind kRestartRequired;

}  // namespace actions
