// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/session.h"
#include "run/run_state.h"

#include <functional>

namespace commands {

// Implements `natsctl reload --edit`. Makes local copies of the server configs and their includes
// (config/draft.h), opens them in the operator's editor, and calls `apply` with
// `session.source.files` pointing to the edited copies. Returns the exit code. If the edits are not
// applied, they are kept, and rerunning the command reopens them. Ctrl-C discards them, unless an
// unfinished run still needs them.
int with_edited_configs(Session& session, const std::function<int()>& apply);

// Deletes the edited copies, which may contain passwords, if the run has finished applying
// or rolling back exactly these edits. Call it whenever a run stops.
void remove_finished_draft(const Session& session, const run::RunState& state);

}  // namespace commands
