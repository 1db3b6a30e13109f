// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "plan/plan.h"
#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/pod.h"

#include <vector>

// The permissions that a run needs in the StatefulSet's namespace. They are checked together, so
// that the operator can request all missing permissions at once.
namespace platform {

// Returns the permission needed to connect to a Pod that is not directly reachable.
Permission tunnel_permission(const std::string& pod);

// Returns the permissions needed to manage a server Pod, apart from tunnel_permission().
// examples/statefulset/rbac.yml must grant them. If `set.object` is null, permissions that depend
// on the template are omitted.
std::vector<Permission> member_permissions(const StatefulSet& set, const plan::Node& node);

// Returns the permissions needed for a temporary Pod. examples/statefulset/rbac-temp-node.yml must
// grant them.
std::vector<Permission> temporary_pod_permissions(const std::string& pod);

// Checks the RBAC permissions in `needed` and returns a single finding that lists any that are
// missing. `role` names the manifest in examples/statefulset that grants these permissions.
base::Result<findings::Findings> check_permissions(Kubectl& kubectl,
                                                   const std::vector<Permission>& needed,
                                                   const std::string& role);

// Rewrites a permission error to list every permission that is missing for `node`. Returns other
// errors unchanged.
base::Error explain_denial(Kubectl& kubectl, const plan::Node& node, base::Error error);

}  // namespace platform
