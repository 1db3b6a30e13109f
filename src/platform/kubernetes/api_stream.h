// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/descriptor.h"
#include "base/result.h"

#include <string>
#include <string_view>

// A connection to the API server that has been upgraded for port forwarding. It carries SPDY frames,
// either directly or within a WebSocket.
// Source: kubernetes/client-go tools/portforward/tunneling_dialer.go; RFC 6455
namespace platform {

// Many gateways pass only WebSockets. Those need Kubernetes 1.31, and the permission `get
// pods/portforward` in addition to `create`.
enum class Upgrade { spdy, websocket };

// Not thread-safe.
class ApiStream {
 public:
  // Upgrades `api`, a new and already authenticated connection. `pod` is the Pod's API path. Returns
  // ErrorCode::invalid if the API server denies the permission, and ErrorCode::protocol for any other
  // response but the upgrade.
  static base::Result<ApiStream> open(base::Descriptor api,
                                      const std::string& pod,
                                      Upgrade upgrade,
                                      base::Time deadline);

  // These two fail like their namesakes in net/socket.h.
  base::Result<void> send_all(std::string_view data, base::Time deadline);
  base::Result<std::string> receive_exactly(std::size_t size, base::Time deadline);

  // There is data to receive if has_buffered_data() holds, or if socket() is readable.
  bool has_buffered_data() const { return !received_.empty(); }

  int socket() const { return *api_; }

 private:
  ApiStream(base::Descriptor api, Upgrade upgrade) : api_(std::move(api)), upgrade_(upgrade) {}

  base::Result<void> receive_websocket_frame(base::Time deadline);

  base::Descriptor api_;
  Upgrade upgrade_;
  std::string received_;  // the rest of a WebSocket frame
};

// Returns whether ApiStream::open() has failed because the API server rejected the credentials.
bool is_unauthorized(const base::Error& error);

// Returns the number in these bytes, with the most significant one first.
std::size_t from_big_endian(std::string_view bytes);

}  // namespace platform
