// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"

#include <cstdint>
#include <map>
#include <mutex>
#include <set>
#include <string>

namespace cluster {

// Returns whether `text` has the form of an account's ID in operator mode, a public key.
bool is_account_key(const std::string& text);

// Gives each account ID one name, which no other account with streams has. Samples carry that name,
// so a path such as "ACCOUNT/STREAM" identifies one stream.
//
// In operator mode, servers report the free text of the account's JWT, which may repeat or change.
// That text is used only if it is unambiguous. Otherwise, the ID is the name. Thread-safe.
class AccountNames {
 public:
  // Learns the accounts of a response, and replaces their names.
  void apply(nats::Jsz& jsz);

  // Replaces the account IDs in errors about streams and consumers.
  void apply(nats::Healthz& health) const;

  // Adopts the names that a run has recorded. From now on, an account with streams keeps its name,
  // even if another account claims the same one. An older journal has no IDs, so any name in its
  // keys stays valid for the one account that reports it.
  void keep(const JetStreamBaseline& recorded);

  // Increases whenever a name changes, which outdates the responses that carry the previous one.
  std::uint64_t revision() const;

 private:
  struct Account {
    std::string reported;  // the first text seen
    std::string name;
    bool is_kept = false;
  };

  void choose_names();

  mutable std::mutex mutex_;
  std::map<std::string, Account> accounts_;              // by ID
  std::map<std::string, std::set<std::string>> claims_;  // text -> IDs of accounts with streams
  std::set<std::string> in_keys_;                        // the names that recorded keys use
  bool keeps_names_ = false;
  std::uint64_t revision_ = 0;
};

}  // namespace cluster
