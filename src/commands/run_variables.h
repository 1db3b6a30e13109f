// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/stored_target.h"
#include "findings/finding.h"

#include <set>
#include <string>
#include <vector>

// Which of natsctl's variables a run keeps. A value is stored only if it is known not to be a secret.
namespace commands {

// Stores the variables with which common tools select a cluster or an account.
void capture_selectors(StoredTarget& target);

// Replaces each stored value that may contain a secret with its fingerprint.
void forget_secret_values(StoredTarget& target);

// Returns whether the target sets no variable besides those of capture_selectors().
bool sets_only_selectors(const StoredTarget& target);

// Returns the files and directories that the stored variables name, as they are written.
std::vector<std::string> paths_in_variables(const StoredTarget& target);

// Stores a fingerprint of each of these variables, unless the target has its value or fingerprint.
void capture_fingerprints(StoredTarget& target, const std::set<std::string>& names);

// Returns a risk for each variable that no longer has its stored fingerprint.
findings::Findings check_fingerprints(const StoredTarget& target);

// Returns whether a file of this value of $KUBECONFIG exists. Relative paths start at `directory`.
bool has_kubeconfig_file(const std::string& files, const std::string& directory);

}  // namespace commands
