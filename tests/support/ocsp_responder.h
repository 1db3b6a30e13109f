// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/support/certificates.h"

#include <atomic>
#include <memory>
#include <string>

namespace support {

// OCSP responder of an authority, over HTTP on the loopback interface.
class OcspResponder {
 public:
  explicit OcspResponder(const Authority& authority);
  ~OcspResponder();

  int port() const { return port_; }

  std::string url() const { return "http://127.0.0.1:" + std::to_string(port_); }

  // Reports every certificate as revoked from now on.
  void revoke() { revoked_ = true; }

  int request_count() const { return requests_; }

  // Whether all requests in URLs were URL-encoded, as RFC 6960 A.1 demands. Those of nats-server
  // 2.10 are not; they are answered, too.
  bool all_url_encoded() const { return all_url_encoded_; }

  // Delays all responses until be_silent(false).
  void be_silent(bool silent) {
    silent_ = silent;
    silent_.notify_all();
  }

 private:
  struct Http;

  std::string answer(const std::string& request);

  const Authority& authority_;
  std::atomic<bool> revoked_{false};
  std::atomic<int> requests_{0};
  std::atomic<bool> all_url_encoded_{true};
  std::atomic<bool> silent_{false};
  std::unique_ptr<Http> http_;
  int port_ = 0;
};

}  // namespace support
