// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "upgrade/session.h"

namespace upgrade {

// Replaces unready Pods that were created from an outdated Pod template, provided the current
// template passes its checks. This recovers the cluster after a bad template is reverted. Call this
// before the run, because such Pods serve no clients and would block every health gate. Returns 0
// on success, or the exit code to fail with. Skips a Pod whose server is recovering its store.
int replace_broken_pods(Session& session, const playbook::Playbook& playbook, bool yes);

}  // namespace upgrade
