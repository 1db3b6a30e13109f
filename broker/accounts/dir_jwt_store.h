// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "base/units.h"

#include <array>
#include <filesystem>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <string>

namespace broker {

// A directory of account JWTs, one file per account: "ABCD....jwt". Must not be shared with
// other servers.
// Source: nats-server server/dirstore.go
//
// Thread-safe; a single lock.
class DirJwtStore {
 public:
  enum class Removal : std::uint8_t {
    refused,
    rename,  // to "ABCD....jwt.deleted"
    erase,
  };

  struct Settings {
    std::filesystem::path directory = {};
    std::int64_t limit = 0;   // max files; 0: unlimited
    bool evict = false;       // at the limit, evicts the least recently used JWT
    base::nanoseconds ttl{};  // since the last use of a file; 0: until its JWT expires
    Removal removal = Removal::refused;
  };

  using Now = std::function<base::WallTime()>;

  // Creates the directory if it does not exist, and loads its files.
  static base::Result<std::unique_ptr<DirJwtStore>> open(Settings settings, Now now);

  const std::filesystem::path& directory() const { return settings_.directory; }

  Removal removal() const { return settings_.removal; }

  base::Result<std::string> load(const std::string& account);

  // Returns true if the stored JWT changed.
  base::Result<bool> save(const std::string& account, const std::string& token);

  // Like save(), but keeps a stored JWT that was issued later.
  base::Result<bool> save_if_newer(const std::string& account, const std::string& token);

  // Returns true if there was a JWT to remove.
  base::Result<bool> remove(const std::string& account);

  // Returns a 32-byte digest of the stored JWTs, independent of their order.
  std::string digest();

  // Returns all JWTs that have not expired, by account.
  std::map<std::string, std::string> all();

  // Reloads the directory to find files changed by other processes. Returns the accounts whose JWT
  // changed.
  std::vector<std::string> reload();

  // Removes expired JWTs.
  void remove_expired();

 private:
  using Digest = std::array<unsigned char, 32>;

  struct Entry {
    Digest digest = {};
    base::WallTime until = {};
    std::list<std::string>::iterator lru_position = {};  // in lru_
  };

  DirJwtStore(Settings settings, Now now) : settings_(std::move(settings)), now_(std::move(now)) {}

  std::filesystem::path file_of(const std::string& account) const;
  base::Result<bool> write(const std::string& account, const std::string& token);
  void track(const std::string& account, const std::string& token);
  void untrack(const std::string& account);
  void touch(const std::string& account);
  base::WallTime expiry_of(const std::string& token) const;

  const Settings settings_;
  const Now now_;
  std::mutex mutex_;
  std::map<std::string, Entry> entries_;  // entries_, lru_ and digest_ are guarded by mutex_
  std::list<std::string> lru_;            // least recently used first
  Digest digest_ = {};
};

}  // namespace broker
