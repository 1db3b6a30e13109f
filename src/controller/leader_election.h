// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "platform/kubernetes/kubectl.h"

namespace controller {

// Lease-based leader election among controller replicas. Each replica measures expiry on its own
// clock, starting from when it last saw the Lease change. If two replicas briefly both act as
// leader, the run lease still ensures that only one of them modifies a server. Not thread-safe.
//
// Source: kubernetes.io/docs/concepts/architecture/leases
class LeaderElection {
 public:
  static constexpr std::chrono::seconds kDuration{20};

  LeaderElection(platform::Kubectl& kubectl, std::string lease, std::string identity)
      : kubectl_(kubectl), name_(std::move(lease)), identity_(std::move(identity)) {}

  // Tries to acquire or renew the Lease, and returns whether this replica is the leader. Must be
  // called every few seconds.
  base::Result<bool> update();
  // Releases the Lease so that another replica can take over immediately.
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
