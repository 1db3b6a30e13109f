// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"

#include <cstddef>
#include <filesystem>
#include <memory>
#include <string>

namespace httplib {
class Client;
}

namespace net {

struct HttpRequest {
  std::string method = "GET";
  std::string path = {};
  std::string body = {};
  std::string type = {};                                 // content type of the body
  std::filesystem::path file = {};                       // sends this file as the body
  base::nanoseconds timeout = std::chrono::seconds(30);  // max time without data from the server
};

struct HttpResponse {
  // `lost`: connected, but no complete response in time.
  enum class Failure { none, refused, unreachable, lost, too_large, canceled, other };

  Failure failure = Failure::none;
  int status = 0;
  std::string body = {};  // the error message, if failed
};

// An HTTP client that tolerates broken and hostile servers. The only module that uses cpp-httplib,
// whose client limits neither the size of headers nor the duration of a response. A request takes
// at most kMaxTimeoutFactor times its timeout. Reuses the connection while the server keeps it open.
// The WaitContext of the thread cancels a request. Not thread-safe.
class HttpClient {
 public:
  static constexpr int kMaxTimeoutFactor = 4;

  struct Server {
    std::string host = {};
    int port = 0;
    std::filesystem::path socket = {};  // a local socket, instead of host and port
    base::nanoseconds connect_timeout = std::chrono::seconds(1);
    std::size_t max_response_bytes = 0;  // of the body
  };

  explicit HttpClient(const Server& server);
  ~HttpClient();

  HttpResponse request(const HttpRequest& request);

 private:
  std::string name_;  // of the server, for the log
  std::size_t max_response_bytes_;
  std::unique_ptr<httplib::Client> client_;
};

}  // namespace net
