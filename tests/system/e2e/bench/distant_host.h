// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"
#include "tests/support/delaying_proxy.h"
#include "tests/support/ports.h"
#include "tests/support/temp_dir.h"

#include <string>

#include <sys/types.h>

namespace e2e {

// Makes this machine look like a distant host: a private sshd behind a proxy that delays all data.
// It accepts only the current user, with a key of its own. Throws if sshd does not start.
class DistantHost {
 public:
  static constexpr const char* kName = "far";

  explicit DistantHost(base::nanoseconds round_trip);
  ~DistantHost();
  DistantHost(const DistantHost&) = delete;
  DistantHost& operator=(const DistantHost&) = delete;

  std::string ssh_config() const {
    return dir_ / "ssh_config";
  }  // for all names that begin with kName

 private:
  void write_configs() const;

  const support::TempDir dir_;
  const int port_ = support::free_port();
  const support::DelayingProxy proxy_;
  pid_t sshd_ = 0;
};

}  // namespace e2e
