// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/stored_target.h"
#include "findings/finding.h"

#include <set>
#include <string>

// Which of natsctl's variables a run keeps. A value is stored only if it is known not to be a secret.
namespace commands {

// Stores the variables with which common tools select a cluster or an account.
void capture_selectors(StoredTarget& target);

// Stores a fingerprint of each of these variables, unless the target has its value or fingerprint.
void capture_fingerprints(StoredTarget& target, const std::set<std::string>& names);

// Returns a risk for each variable that no longer has its stored fingerprint.
findings::Findings check_fingerprints(const StoredTarget& target);

// Returns whether a file of this value of $KUBECONFIG exists.
bool has_kubeconfig_file(const std::string& files);

}  // namespace commands
