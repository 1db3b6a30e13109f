// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/wait.h"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

namespace discover {

// Returns the result of `work` for each item, in their order. Calls it from several threads, which
// have the WaitContext of the caller.
template <class Item, class Work>
auto concurrently(const std::vector<Item>& items, const Work& work) {
  // A jump host drops connections if ten are logging in. Source: sshd_config(5), MaxStartups.
  constexpr std::size_t kMaxThreads = 8;
  using Outcome = decltype(work(items.front()));
  std::vector<std::optional<Outcome>> slots(items.size());
  std::atomic<std::size_t> next = 0;
  std::vector<std::jthread> threads;
  while (threads.size() < std::min(items.size(), kMaxThreads)) {
    threads.emplace_back([&, context = base::wait_context()] {
      const base::WaitScope scope(context);
      for (auto at = next++; at < items.size(); at = next++)
        slots[at].emplace(work(items[at]));
    });
  }
  threads.clear();
  std::vector<Outcome> results;
  for (auto& slot : slots)
    results.push_back(*std::move(slot));
  return results;
}

}  // namespace discover
