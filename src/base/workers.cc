// SPDX-License-Identifier: Apache-2.0
#include "base/workers.h"

#include "base/wait.h"

#include <algorithm>

namespace base {

Workers::Workers(std::size_t count, std::size_t max_threads, std::function<void(std::size_t)> work)
    : work_(std::move(work)) {
  while (threads_.size() < std::min(count, max_threads)) {
    threads_.emplace_back([this, count, context = wait_context()](const std::stop_token&) {
      const WaitScope scope(context);
      for (auto at = next_++; at < count; at = next_++) {
        work_(at);
        ++done_;
      }
    });
  }
}

}  // namespace base
