// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

namespace base {

// Wraps `print` to suppress consecutive duplicate messages, such as the progress that a wait
// reports on every poll. The returned function is thread-safe.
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
