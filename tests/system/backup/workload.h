// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "backup/manifest.h"
#include "tests/system/backup/account_client.h"

#include <map>
#include <random>
#include <set>
#include <string>
#include <thread>

namespace backup_test {

// The applications of one account, and a record of what the servers have confirmed to them. The
// account has a replicated stream with consumers of every replica count, its mirror, a stream with
// deleted messages, a work queue and a bucket.
class Workload {
 public:
  // Creates the streams, and gives them their first messages.
  Workload(const net::ConnectSettings& settings, unsigned seed);

  void start();  // keeps publishing and acking on another thread
  void stop();

  // Compares each message and ack floor that the manifest covers with the record. `client` is in the
  // same account of the restored cluster.
  void check(AccountClient& client, const std::vector<backup::SavedStream>& saved) const;

 private:
  struct Message {
    std::string subject;
    std::string data;
  };

  void publish(const std::string& stream, const std::string& token);
  void take_random_step();
  void check_messages(AccountClient& client, const backup::SavedStream& saved) const;
  void check_keys(AccountClient& client, const backup::SavedStream& saved) const;
  void check_consumers(AccountClient& client, const backup::SavedStream& saved) const;

  AccountClient client_;
  std::mt19937 random_;
  std::map<std::string, std::map<std::uint64_t, Message>> stored_;  // by stream and sequence
  std::map<std::string, std::uint64_t> acked_;                      // by consumer
  std::map<std::string, std::uint64_t> acked_at_start_;
  std::map<std::string, std::uint64_t> last_seq_at_start_;  // by stream
  std::jthread thread_;
};

}  // namespace backup_test
