// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "net/dialer.h"
#include "plan/plan.h"

#include <string>

namespace platform {

// Returns the dialer settings for tunneling to `host` through the API server, provided that `host`
// is a DNS name of the Pod in `spec`, such as POD.SERVICE.NAMESPACE.svc.cluster.local. Other hosts
// are not tunneled because their ports may differ from the Pod's.
//
// All Pods share one `kubectl proxy`, which handles authentication. Each connection is forwarded
// separately (port_forward.h), so it always reaches the current Pod with that name. If the Pod is
// missing or not running, its ports appear closed. Requires the `create pods/portforward` and `get
// pods` permissions. No I/O. Thread-safe.
net::Route pod_route(const plan::ExecutorSpec& spec, const std::string& host);

// Implements ServerControl::ask_server_id(), through the API server that natsctl changes the Pod with.
base::Result<std::string> ask_pod_for_server_id(const plan::Node& node);

}  // namespace platform
