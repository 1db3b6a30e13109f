// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/result.h"

#include <mutex>
#include <optional>
#include <string>

namespace net {

// A shell command that prints a secret, such as a call of a vault. It runs once, and its output stays
// in memory. It runs again only if it has failed or a server has rejected its secret: after 2 s, 8 s,
// 32 s and about 2 min, and then no more unless a server has accepted a new secret. Thread-safe.
class SecretCommand {
 public:
  static constexpr int kMaxRuns = 5;

  explicit SecretCommand(std::string command) : command_(std::move(command)) {}

  // Returns the command's stdout. An error quotes its stderr, without any text that it has printed to
  // stdout. Once there is a secret, a failed refresh does not replace it, because other servers may
  // still accept it.
  base::Result<std::string> read();

  // Runs the command again if that is due. Returns whether it has printed a different secret, or the
  // error of its last run.
  base::Result<bool> refresh_after_rejection();

  void note_acceptance();

 private:
  base::Result<std::string> run() const;
  base::Result<void> run_if_due();  // fails only if it was canceled

  const std::string command_;
  std::mutex mutex_;    // guards the members below, and is held while the command runs
  std::string secret_;  // the output of the last successful run
  std::optional<base::Error> failure_;  // of the last run
  bool is_accepted_ = false;            // a server has accepted `secret_`
  int runs_ = 0;
  base::Time due_ = {};
};

}  // namespace net
