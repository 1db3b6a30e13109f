// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"

// maintain-host and reboot-host: the operator's own work on the machine of a member.
namespace actions {

// A command has installed another release than the run expects. The subject is that release.
extern const findings::Kind kReleaseChanged;

}  // namespace actions
