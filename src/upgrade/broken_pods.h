// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "upgrade/session.h"

namespace upgrade {

// Replaces the members that an earlier template keeps from getting ready, if the present template passes its
// checks. So a restart after a revert heals the cluster. Such a server serves nobody, and no gate can
// pass without it, so this comes before the run. Returns 0 to go on, otherwise the exit code.
int replace_broken_pods(Session& session, const playbook::Playbook& playbook, bool yes);

}  // namespace upgrade
