// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"

#include <atomic>
#include <cstddef>
#include <functional>
#include <list>
#include <optional>
#include <utility>
#include <vector>

namespace base {

// Calls `work` once for each index in [0, count), on up to `max_threads` threads. Calls start in
// index order, and inherit the caller's WaitContext.
class Workers {
 public:
  // Starts the work and returns immediately. The destructor waits for all calls to finish.
  Workers(std::size_t count, std::size_t max_threads, std::function<void(std::size_t)> work);

  // Returns the number of completed calls to `work`.
  std::size_t done() const { return done_; }

 private:
  const std::function<void(std::size_t)> work_;
  std::atomic<std::size_t> next_ = 0;
  std::atomic<std::size_t> done_ = 0;
  std::list<Thread> threads_;  // declared last, so that the destructor joins the threads first
};

// Applies `work` to each item concurrently using Workers, and returns the results in input order.
template <class Item, class Work>
auto map_concurrently(const std::vector<Item>& items, std::size_t max_threads, const Work& work) {
  using Outcome = decltype(work(items.front()));
  std::vector<std::optional<Outcome>> slots(items.size());
  {
    const Workers workers(
        items.size(), max_threads, [&](std::size_t at) { slots[at].emplace(work(items[at])); });
  }
  std::vector<Outcome> results;
  for (auto& slot : slots)
    results.push_back(*std::move(slot));
  return results;
}

}  // namespace base
