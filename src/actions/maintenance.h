// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"

// The maintain-host and reboot-host actions, which run the operator's maintenance commands for a
// server's host and reboot the host.
namespace actions {

// Reported when a maintenance command installs an unexpected nats-server version. That version is
// stored in Finding::subject.
extern const findings::Kind kVersionChanged;

}  // namespace actions
