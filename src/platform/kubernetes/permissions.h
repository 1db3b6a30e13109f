// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "plan/plan.h"
#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/pod.h"

#include <vector>

// The permissions that a run needs in the namespace of a StatefulSet. They are all tested at once, so
// that the operator has to ask for them only once.
namespace platform {

// For connections to a Pod that this host does not reach directly.
Permission tunnel_permission(const std::string& pod);

// Returns what else examples/statefulset/rbac.yml must grant for a member. Without the StatefulSet's
// object, it leaves out what depends on the template. Pure.
std::vector<Permission> member_permissions(const StatefulSet& set, const plan::Node& node);

// Returns what examples/statefulset/rbac-temp-node.yml must grant for a temporary Pod. Pure.
std::vector<Permission> temporary_pod_permissions(const std::string& pod);

// Returns one finding for all the permissions that the user lacks, or none. `role` is the file in
// examples/statefulset that grants them.
base::Result<findings::Findings> check_permissions(Kubectl& kubectl,
                                                   const std::vector<Permission>& needed,
                                                   const std::string& role);

// Replaces the error of a denied request by one that names all that a member lacks. Returns other
// errors unchanged.
base::Error explain_denial(Kubectl& kubectl, const plan::Node& node, base::Error error);

}  // namespace platform
