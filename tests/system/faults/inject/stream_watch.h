// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/system/faults/inject/sandbox.h"

#include <mutex>
#include <thread>
#include <vector>

namespace faults {

// Clients that record when the streams of a sandbox are unusable, independently of natsctl. Each
// member has a client that asks for every stream's state four times per second. A stream is usable
// while its leader responds through any of them.
class StreamWatch {
 public:
  explicit StreamWatch(const Sandbox& sandbox);

  // Stops the clients, and returns what they saw. Call it once.
  verify::Availability finish();

 private:
  // `name`: that of the account.
  void watch(const plan::Node& node, const std::string& name, const std::stop_token& stop);
  void record_response(const std::string& stream);
  void record_pong();

  const Sandbox& sandbox_;
  std::mutex mutex_;
  std::map<std::string, base::WallTime> last_response_;  // by stream: "APP/ORDERS"
  base::WallTime last_pong_ = base::wall_now();          // from any member
  verify::Availability seen_;
  std::vector<std::jthread> clients_;
};

}  // namespace faults
