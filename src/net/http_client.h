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
  std::size_t max_response_bytes = 0;  // of the body, if more than the client's limit
  base::nanoseconds max_duration{};    // 0: HttpClient::kMaxTimeoutFactor times `timeout`
  std::map<std::string, std::string> headers = {};
  bool is_path_encoded = false;  // `path` is sent as it is
  // Called with the received and the total size, which is 0 if it is unknown.
  std::function<void(std::size_t received, std::size_t total)> on_progress = {};
};

struct HttpResponse {
  // `refused`: nothing listens. `lost`: connected, but no complete response in time. `untrusted`:
  // the server's certificate was rejected.
  enum class Failure { none, refused, unreachable, untrusted, lost, too_large, canceled, other };

  Failure failure = Failure::none;
  int status = 0;
  std::string body = {};      // the error message, if failed
  std::string location = {};  // of a redirect
};

// An HTTP client that tolerates broken and hostile servers: it limits the size and the duration of
// a response. The time counts once the dialer has connected. Reuses the connection while the server
// keeps it open. The WaitContext of the thread cancels a request. Not thread-safe.
class HttpClient {
 public:
  static constexpr int kMaxTimeoutFactor = 4;

  struct Server {
    std::string host = {};
    int port = 0;
    std::filesystem::path socket = {};  // a local socket, instead of host and port
    base::nanoseconds connect_timeout = std::chrono::seconds(1);
    std::size_t max_response_bytes = 0;  // of the body
    // For https: `ca` and `tls_name` verify the server. Absent: http.
    std::optional<plan::Auth> tls = {};
    // Replaces the dialer, for a server that is no part of a cluster.
    std::function<base::Result<base::Descriptor>()> connect = {};
    bool trusts_any_certificate =
        false;  // like the probes of the kubelet; only for requests without secrets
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
  std::function<int()> next_socket_;  // for cpp-httplib, during a request
  std::unique_ptr<httplib::ClientImpl> client_;
};

}  // namespace net
