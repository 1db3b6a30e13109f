// SPDX-License-Identifier: Apache-2.0
#include "broker/accounts/password.h"

#include "base/box.h"
#include "base/digest.h"

#include <memory>
#include <mutex>
#include <optional>
#include <unordered_set>

#include <crypt.h>

namespace broker {

namespace {

// Runs in time independent of the contents; only the lengths can be inferred.
bool equal_in_constant_time(std::string_view a, std::string_view b) {
  if (a.size() != b.size()) return false;
  unsigned char difference = 0;
  for (std::size_t i = 0; i < a.size(); ++i) {
    difference = static_cast<unsigned char>(difference | (a[i] ^ b[i]));
  }
  return difference == 0;
}

bool is_digit(char c) {
  return c >= '0' && c <= '9';
}

// Cache of recent bcrypt comparisons: clients that reconnect, or repeat a wrong password, cost one
// comparison. Thread-safe.
class Comparisons {
 public:
  // Returns the cache key of a comparison, salted with a per-process secret.
  std::string digest(const std::string& configured, const std::string& given) const {
    return base::sha256(secret_ + configured + ' ' + given);
  }

  std::optional<bool> find(const std::string& digest) const {
    const std::lock_guard lock(mutex_);
    if (matching_.contains(digest)) return true;
    if (mismatching_.contains(digest)) return false;
    return std::nullopt;
  }

  void add(const std::string& digest, bool matched) {
    constexpr std::size_t kMaxCachedResults = 4096;
    const std::lock_guard lock(mutex_);
    // Separate sets: guesses must not evict correct passwords.
    auto& digests = matched ? matching_ : mismatching_;
    if (digests.size() >= kMaxCachedResults) digests.clear();
    digests.insert(digest);
  }

 private:
  const std::string secret_ = base::random_bytes(32);
  mutable std::mutex mutex_;
  std::unordered_set<std::string> matching_;     // guarded by mutex_
  std::unordered_set<std::string> mismatching_;  // guarded by mutex_
};

Comparisons& comparisons() {
  static Comparisons all;
  return all;
}

}  // namespace

bool is_bcrypt(std::string_view configured) {
  constexpr std::string_view kVariants = "abxy";
  return configured.size() > 7 && configured[0] == '$' && configured[1] == '2' &&
         kVariants.contains(configured[2]) && configured[3] == '$' && is_digit(configured[4]) &&
         is_digit(configured[5]) && configured[6] == '$';
}

bool password_matches(const std::string& configured, const std::string& given) {
  if (!is_bcrypt(configured)) return equal_in_constant_time(configured, given);
  const std::string digest = comparisons().digest(configured, given);
  if (const auto cached = comparisons().find(digest)) return *cached;
  const auto crypt_state = std::make_unique<crypt_data>();  // 32 KiB
  const char* hash = crypt_r(given.c_str(), configured.c_str(), crypt_state.get());
  if (hash == nullptr) return false;
  const bool matched = equal_in_constant_time(hash, configured);
  comparisons().add(digest, matched);
  return matched;
}

bool is_slow_to_compare(const std::string& configured, const std::string& given) {
  return is_bcrypt(configured) && !comparisons().find(comparisons().digest(configured, given));
}

}  // namespace broker
