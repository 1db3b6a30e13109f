// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/descriptor.h"
#include "base/result.h"

#include <chrono>
#include <string>
#include <string_view>

namespace broker {

// Writes to the syslog daemon of this host (/dev/log) or of a remote one. A failed write is retried
// once on a new connection. If that fails too, the line and those of the next ten seconds are
// dropped.
//
// Not thread-safe.
class Syslog {
 public:
  // Severities of syslog(3).
  enum class Severity { critical = 2, error = 3, warning = 4, notice = 5, debug = 7 };

  // `target` is "udp://host:port", "tcp://host:port" or "unix:///path"; empty selects the local
  // daemon. Error messages match nats-server's.
  static base::Result<Syslog> open(const std::string& target);

  void write(Severity severity, std::string_view text);

 private:
  explicit Syslog(std::string target) : target_(std::move(target)) {}

  base::Result<void> connect();
  std::string line(Severity severity, std::string_view text) const;

  std::string target_;
  base::Descriptor socket_;
  std::chrono::steady_clock::time_point next_try_ = {};  // no reconnect before this time
};

}  // namespace broker
