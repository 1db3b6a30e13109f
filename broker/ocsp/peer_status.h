// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/net/tls_status.h"

#include <map>
#include <mutex>
#include <string>
#include <vector>

// OCSP checks of peer certificates (ocsp_peer), with a response cache. Thread-safe.
// Source: nats-server server/ocsp_peer.go
namespace broker {

class PeerStatus {
 public:
  // Checks every certificate in `chain` (PEM, leaf first) that lists an OCSP responder. Blocks
  // while querying responders, and logs the reason for any failure.
  bool is_good(const std::vector<std::string>& chain, const PeerStatusRules& rules);

  // If set, a cached revocation stays valid while the responder is unreachable.
  void preserve_revoked(bool on) { preserve_revoked_ = on; }

 private:
  std::optional<OcspResponse> find_cached(const OcspSubject& subject, const PeerStatusRules& rules);
  bool is_certificate_good(const OcspSubject& subject, const PeerStatusRules& rules);

  std::mutex mutex_;
  std::map<std::string, OcspResponse>
      responses_;  // guarded by mutex_; key: SHA-256 of the certificate
  std::atomic<bool> preserve_revoked_{false};
};

}  // namespace broker
