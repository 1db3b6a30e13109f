// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "upgrade/session.h"

#include <functional>

namespace upgrade {

// Implements `natsctl reload --edit`. Makes local copies of the server configs and their includes
// (config/draft.h), opens them in the operator's editor, and calls `apply` with
// `session.source.files` pointing to the edited copies. Returns the exit code. If the edits are not
// applied, they are kept, and rerunning the command reopens them.
int with_edited_configs(Session& session, const std::function<int()>& apply);

}  // namespace upgrade
