// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/descriptor.h"
#include "base/result.h"
#include "platform/kubernetes/api_stream.h"

#include <string>

// Connects to a Pod's port using the protocol of `kubectl port-forward`.
//
// The command itself is unsuitable: it opens a TCP port that any local user can reach, and it drops
// all connections when one is refused, which happens whenever a server is in lame duck mode.
//
// The protocol is a small subset of SPDY 3.1, with one stream for data and one for errors.
// Source: k8s.io/kubelet pkg/cri/streaming/portforward/httpstream.go; github.com/moby/spdystream
namespace platform {

// Returns a non-blocking socket connected to `port` of a Pod. `api` is a new, already authenticated
// connection to the API server, and `pod` is the Pod's API path. A thread relays data until either
// side closes.
//
// Returns ErrorCode::refused if nothing is listening on the port, and the errors of ApiStream::open().
// The protocol does not confirm connections, so the port is considered
// open once it sends data or 250 ms pass without a refusal. A later refusal closes the socket.
base::Result<base::Descriptor> forward_port(base::Descriptor api,
                                            const std::string& pod,
                                            int port,
                                            Upgrade upgrade = Upgrade::spdy);

}  // namespace platform
