// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/descriptor.h"
#include "base/result.h"

#include <string>

// One connection to a port of a Pod, in the protocol of `kubectl port-forward`.
//
// That command itself does not fit. It opens a TCP port for all users of this host. It also ends all
// of its connections when one is refused, which is what a server in lame duck mode does.
//
// The protocol is a small part of SPDY 3.1: one stream for the data, and one for an error message.
// Its WebSocket variant would need the permission `get pods/portforward` in addition to `create`.
// Source: k8s.io/kubelet pkg/cri/streaming/portforward/httpstream.go; github.com/moby/spdystream
namespace platform {

// `api` is a new connection to the API server that needs no login. `pod` is the path of the Pod
// there. Returns a non-blocking socket. A thread relays its data until either side closes.
//
// Errors: ErrorCode::refused if nothing listens on the port, and ErrorCode::invalid if the API server
// forbids the request. The protocol does not confirm a connection, so a port counts as open once it
// has sent data, or has not refused for a quarter of a second. A later refusal closes the socket.
base::Result<base::Descriptor> forward_port(base::Descriptor api, const std::string& pod, int port);

}  // namespace platform
