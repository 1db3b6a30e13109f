// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/support/certificates.h"
#include "tests/support/environment.h"

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace support {

// An HTTP server on the loopback interface that answers as the test says, and records the requests.
// For its lifetime, this process has no proxy. Thread-safe.
class ScriptedServer {
 public:
  static constexpr int kHang = 0;  // as a status: no response until the server ends

  struct Request {
    std::string target;  // "/hook?a=1"
    std::string authorization;
    std::string body;
    int status = 0;  // of the response
  };

  // With a certificate, it speaks HTTPS.
  explicit ScriptedServer(const std::optional<Certificate>& certificate = std::nullopt);
  ~ScriptedServer();

  // The next requests get these statuses, and all later ones the last of them.
  void respond(std::vector<int> statuses, std::string body = {});

  std::string url() const;  // "http://localhost:40123"
  std::vector<Request> requests() const;

  // Returns a field of each JSON body that was answered with the status 200.
  std::vector<std::string> accepted(const std::string& field) const;

 private:
  struct State;

  ScopedVariable no_proxy_{"no_proxy", "*"};
  std::unique_ptr<State> state_;
};

}  // namespace support
