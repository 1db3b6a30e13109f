// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

namespace base {

// Returns a function that passes a sentence on to `print`, unless it equals the previous one. A wait
// reports its progress at every poll. The function is thread-safe.
inline auto without_repeats(std::function<void(const std::string&)> print) {
  struct Previous {
    std::mutex mutex;
    std::string sentence;
  };

  return [print = std::move(print),
          previous = std::make_shared<Previous>()](const std::string& sentence) {
    const std::lock_guard lock(previous->mutex);
    if (std::exchange(previous->sentence, sentence) != sentence) print(sentence);
  };
}

}  // namespace base
