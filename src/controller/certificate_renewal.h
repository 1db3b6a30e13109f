// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "controller/workload.h"

#include <map>
#include <optional>
#include <string>

namespace controller {

// Gets renewed certificates to the running servers while `natsctl reload` cannot: a Pod is down, or
// another change is refused. A server then gets the reload signal directly, but only if that loads
// nothing else: the certificates have the same names and issuer, and the other files in its Pod are
// those of the baseline. Not thread-safe.
class CertificateRenewal {
 public:
  // Takes the next step for each server, without waiting for it, and records a success in the history.
  void renew(platform::Kubectl& kubectl, Workload& workload);

  // Returns a warning once a server has been behind for five minutes, and then once an hour.
  // Otherwise returns an empty string.
  std::string take_warning(const Workload& workload);

  // Returns whether renew() should be called again within a few seconds.
  bool is_in_progress() const;

 private:
  struct Attempt {
    std::string id = {};  // of the container and the certificates
    base::Time started = {};
    base::Time due = {};
    std::string loaded_before = {};  // config_load_time at the signal; empty if none was sent
  };

  static base::Result<bool> advance(platform::Kubectl& kubectl,
                                    const Workload& workload,
                                    const platform::Pod& pod,
                                    Attempt& attempt);

  std::map<std::string, Attempt> attempts_;  // by Pod
  std::string obstacle_;
  std::optional<base::Time> next_warning_;
};

}  // namespace controller
