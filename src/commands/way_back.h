// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/review.h"
#include "commands/session.h"

#include <string>

// What a preview says about going back.
namespace commands {

// Returns the rows of the overview that name the backup, and what will be impossible afterwards.
std::string overview_of_way_back(const Session& session, const Review& review);

// Adds the restore command to each finding about streams that no server has, if a backup has them.
void add_restore_commands(Review& review, const Session& session);

}  // namespace commands
