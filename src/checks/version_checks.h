// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checks/check.h"

// Preflight checks that compare the running versions with the target version.
namespace checks {

// Checks that the version change (upgrade, downgrade or none) is one the playbook supports.
findings::Findings check_release_change(const Input& input);

// Checks that a restarted Pod would run the container image that the plan expects, rather than a
// different image pending in the Pod template.
findings::Findings check_pending_release(const Input& input);

// Evaluates the compatibility rules (src/rules) for the version change. Unless the change is itself
// a rollback, also checks that it can be undone, by evaluating the rules in the reverse direction
// and validating each config with the current binary.
findings::Findings check_versions(const Input& input);

// Checks that no permission, import or export depends on ack subjects that are about to change.
findings::Findings check_feature_flags(const Input& input);

// The note for servers whose logs cannot show whether applications send such requests.
extern const findings::Kind kStrictApi;

// Searches the logs of the servers for JetStream API requests that 2.12 and later will reject.
findings::Findings check_invalid_requests(const Input& input);

}  // namespace checks
