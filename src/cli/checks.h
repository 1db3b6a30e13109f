// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cli/command.h"
#include "findings/acceptances.h"
#include "upgrade/session.h"

namespace cli {

findings::Findings run_checks(Session& session, const playbook::Playbook& playbook);

int report_checks(const Globals& globals,
                  const findings::Findings& found,
                  const findings::Acceptances& accepted);

}  // namespace cli
