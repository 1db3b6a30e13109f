// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "platform/kubernetes/kubectl.h"

namespace controller {

// Elects one replica of the controller with a Lease. A replica measures the expiry on its own clock, from when it last saw
// the Lease change. If two lead for a moment, the lease of their runs still lets only one change a server. Not thread-safe.
//
// Source: kubernetes.io/docs/concepts/architecture/leases
class LeaderElection {
 public:
  static constexpr std::chrono::seconds kDuration{20};

  LeaderElection(platform::Kubectl& kubectl, std::string lease, std::string identity)
      : kubectl_(kubectl), name_(std::move(lease)), identity_(std::move(identity)) {}

  // Acquires or renews the Lease if it can. Returns whether this replica leads. Call it every few seconds.
  base::Result<bool> update();
  // Lets another replica take over at once.
  void resign();

 private:
  base::Result<void> write(const std::string& holder);

  bool is_holder() const { return lease_["spec"]["holderIdentity"].text() == identity_; }

  platform::Kubectl& kubectl_;
  const std::string name_;
  const std::string identity_;
  base::Json lease_;
  base::Time changed_;
};

}  // namespace controller
