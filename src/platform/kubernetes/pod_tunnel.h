// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "net/dialer.h"
#include "plan/plan.h"

#include <string>

namespace platform {

// Returns the route to `host` through the API server if that is a name of the spec's Pod, such as
// POD.SERVICE.NAMESPACE.svc.cluster.local. Another host may have other ports than the Pod, and gets
// no tunnel.
//
// All Pods share one `kubectl proxy`, which logs in to the API server. Each connection is forwarded
// separately (port_forward.h), so it reaches the Pod that has the name at that time. The ports of a
// Pod that does not exist or run count as closed. Needs the permissions `create pods/portforward`
// and `get pods`. Does no I/O. Thread-safe.
net::Route pod_route(const plan::ExecutorSpec& spec, const std::string& host);

}  // namespace platform
