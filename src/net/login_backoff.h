// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/result.h"

#include <map>
#include <mutex>
#include <string>

namespace net {

// Keeps polling loops from retrying rejected credentials constantly, which floods the servers' logs
// and can lock an account. The first two rejections cause no delay. After that, the wait before the
// next attempt starts at one second and doubles, up to about nine minutes. Thread-safe.
class LoginBackoff {
 public:
  // Returns the last rejection if no attempt is due. `login` identifies the credentials and the server.
  base::Result<void> admit(const std::string& login);

  void note_rejection(const std::string& login, const base::Error& error);
  void note_acceptance(const std::string& login);

  // Forgets all rejections. Call this when the servers may have begun to accept other credentials.
  void reset();

 private:
  struct Rejections {
    base::Error error;
    int count = 0;
    base::Time due = {};
  };

  std::mutex mutex_;
  std::map<std::string, Rejections> rejections_;  // by login; guarded by mutex_
};

// Returns the instance that NatsConnection::open() uses.
LoginBackoff& login_backoff();

}  // namespace net
