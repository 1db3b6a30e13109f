// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "upgrade/session.h"

namespace upgrade {

// Replaces Pods that cannot become ready because of an outdated template, provided the current
// template passes its checks. This lets a restart heal the cluster after a bad template is
// reverted. It happens before the run, because such Pods serve no clients and would block every
// health gate. Returns 0 to continue, or an exit code.
int replace_broken_pods(Session& session, const playbook::Playbook& playbook, bool yes);

}  // namespace upgrade
