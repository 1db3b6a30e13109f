// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/descriptor.h"
#include "base/result.h"

#include <vector>

namespace rehearsal {

// Consecutive free ports for one server of a sandbox, the client port first. No other sandbox on
// this host gets them, even while the server is down. The destructor removes the server's node
// lease, which a killed natsctl leaves behind.
class PortBlock {
 public:
  static constexpr int kSize = 7;

  // ErrorCode::refused if fewer than `count` are free. Thread-safe.
  static base::Result<std::vector<PortBlock>> reserve(std::size_t count);

  PortBlock(PortBlock&&) = default;
  PortBlock& operator=(PortBlock&&) = delete;
  ~PortBlock();

  int operator[](int index) const { return first_ + index; }

 private:
  PortBlock(int first, base::Descriptor reservation)
      : first_(first), reservation_(std::move(reservation)) {}

  int first_;
  base::Descriptor reservation_;
};

}  // namespace rehearsal
