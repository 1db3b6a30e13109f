// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "upgrade/session.h"

#include <functional>

namespace upgrade {

// `natsctl reload --edit`: copies the configs and their includes into a draft (config/draft.h), opens them
// in the operator's editor, and calls `apply` with the draft as the session's file source. Returns the
// exit code. An edit that was not applied is kept, and the same command opens it again.
int with_edited_configs(Session& session, const std::function<int()>& apply);

}  // namespace upgrade
