// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/descriptor.h"
#include "base/result.h"

#include <vector>

namespace rehearsal {

// A range of consecutive ports reserved for one sandbox server, starting with the client port. No
// other sandbox on this host can take these ports, even while the server is down. The destructor
// also removes any leftover lease files for the server, which are identified by the client port.
class PortBlock {
 public:
  static constexpr int kSize = 7;

  // Reserves `count` blocks. Returns ErrorCode::refused if not enough are free. Thread-safe.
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
