// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/descriptor.h"
#include "base/result.h"

#include <string>
#include <string_view>

namespace parity {

// A byte stream to a test server, over TCP or in WebSocket frames. Not thread-safe.
class Connection {
 public:
  explicit Connection(base::Descriptor socket);

  // Performs the WebSocket handshake. All later data is framed.
  base::Result<void> upgrade(base::Time deadline);

  base::Result<void> send(std::string_view data, base::Time deadline);

  // Waits for more data, and appends it to `input`. Returns ErrorCode::timeout at the deadline, and
  // ErrorCode::io if the server has closed the connection.
  base::Result<void> receive(std::string& input, base::Time deadline);

 private:
  void unframe(std::string& input);

  base::Descriptor socket_;
  bool is_framed_ = false;
  std::string frames_;  // received, but incomplete
};

}  // namespace parity
