// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/subjects/text_hash.h"

#include <array>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

// Interning saves memory when thousands of connections share the same CONNECT options, account name
// or client name.
namespace broker {

// Returns a shared copy of `value`, reusing an equal one if it is still cached. The cache is per
// thread, has 256 entries indexed by hash, and holds weak references only. Thread-safe.
template <class T>
std::shared_ptr<const T> intern(T value, std::size_t hash) {
  constexpr std::size_t kCacheSize = 256;
  thread_local std::array<std::weak_ptr<const T>, kCacheSize> cache;
  auto& entry = cache[hash % kCacheSize];
  if (auto existing = entry.lock(); existing != nullptr && *existing == value) return existing;
  auto interned = std::make_shared<const T>(std::move(value));
  entry = interned;
  return interned;
}

// An interned, immutable string. Copies may be passed to other threads.
class InternedString {
 public:
  InternedString() = default;

  InternedString(const std::string& text)  // NOLINT(google-explicit-constructor): it is one
      : text_(text.empty() ? nullptr : intern(text, TextHash()(text))) {}

  InternedString(std::string_view text)  // NOLINT(google-explicit-constructor)
      : InternedString(std::string(text)) {}

  InternedString(const char* text)  // NOLINT(google-explicit-constructor)
      : InternedString(std::string(text)) {}

  bool empty() const { return text_ == nullptr; }

  const std::string& text() const {
    static const std::string kEmpty;
    return text_ != nullptr ? *text_ : kEmpty;
  }

  operator const std::string&() const {  // NOLINT(google-explicit-constructor)
    return text();
  }

  operator std::string_view() const {  // NOLINT(google-explicit-constructor)
    return text();
  }

  friend bool operator==(const InternedString& a, std::string_view b) { return a.text() == b; }

 private:
  std::shared_ptr<const std::string> text_;  // null: empty
};

}  // namespace broker
