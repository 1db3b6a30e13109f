// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/descriptor.h"
#include "base/result.h"
#include "base/units.h"
#include "plan/plan.h"

#include <cstddef>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

namespace httplib {
class ClientImpl;
}

namespace net {

struct HttpRequest {
  std::string method = "GET";
  std::string path = {};
  std::string body = {};
  std::string type = {};                                 // content type of the body
  std::filesystem::path file = {};                       // sends this file as the body
  base::nanoseconds timeout = std::chrono::seconds(30);  // max time without data from the server
  std::size_t max_response_bytes = 0;  // raises the client's body size limit for this request
  base::nanoseconds max_duration{};    // total time limit; if 0, kMaxTimeoutFactor * `timeout`
  std::map<std::string, std::string> headers = {};
  bool is_path_encoded = false;  // send `path` without encoding it
  // Progress callback. Receives the number of bytes downloaded and the total size (0 if unknown).
  std::function<void(std::size_t received, std::size_t total)> on_progress = {};
};

struct HttpResponse {
  // The reason a request failed. `refused` means that the port is closed, `untrusted` that the
  // server's certificate was rejected, and `lost` that the client connected but did not receive a
  // complete response in time.
  enum class Failure { none, refused, unreachable, untrusted, lost, too_large, canceled, other };

  Failure failure = Failure::none;
  int status = 0;
  std::string body = {};      // response body, or the error message on failure
  std::string location = {};  // redirect target
  std::string retry_after = {};
};

// An HTTP client that limits response size and duration, to protect against broken or malicious
// servers. Timeouts start once the dialer has connected. The connection is reused while the server
// keeps it open. Requests can be canceled through the thread's WaitContext. Not thread-safe.
class HttpClient {
 public:
  static constexpr int kMaxTimeoutFactor = 4;

  struct Server {
    std::string host = {};
    int port = 0;
    std::filesystem::path socket = {};  // Unix socket to use instead of host and port
    base::nanoseconds connect_timeout = std::chrono::seconds(1);
    std::size_t max_response_bytes = 0;  // maximum body size
    // If set, uses HTTPS and verifies the server with `ca` and `tls_name`. Otherwise uses plain
    // HTTP.
    std::optional<plan::Auth> tls = {};
    // If set, opens the connection instead of net::dial(). Used for HTTP servers that are not part
    // of a NATS cluster.
    std::function<base::Result<base::Descriptor>()> connect = {};
    bool trusts_any_certificate = false;  // skips TLS verification; never use with secrets
  };

  explicit HttpClient(Server server);
  ~HttpClient();

  HttpResponse request(const HttpRequest& request);

 private:
  plan::Address address() const { return {server_.host, server_.port}; }

  base::Result<base::Descriptor> connect() const;
  void create_client();
  HttpResponse attempt(const HttpRequest& request);

  Server server_;
  std::function<int()> next_socket_;  // supplies cpp-httplib with a socket during a request
  std::unique_ptr<httplib::ClientImpl> client_;
};

}  // namespace net
