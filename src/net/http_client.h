// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>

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
  enum class Failure { none, refused, unreachable, lost, too_large, other };

  Failure failure = Failure::none;
  int status = 0;
  std::string body = {};  // the error message, if failed
};

// An HTTP client that tolerates broken and hostile servers. The only module that uses cpp-httplib,
// whose client limits neither the size of headers nor the duration of a response. A request takes
// at most kMaxTimeoutFactor times its timeout. Reuses the connection while the server keeps it open.
// Not thread-safe.
class HttpClient {
 public:
  static constexpr int kMaxTimeoutFactor = 4;

  struct Server {
    std::string host = {};
    int port = 0;
    std::filesystem::path socket = {};  // a local socket, instead of host and port
    base::nanoseconds connect_timeout = std::chrono::seconds(1);
    std::size_t max_response_bytes = 0;  // including headers
  };

  explicit HttpClient(const Server& server);
  ~HttpClient();

  HttpResponse request(const HttpRequest& request);

 private:
  class Bounded;
  std::unique_ptr<Bounded> client_;
};

struct HttpDownload {
  std::string url = {};
  std::size_t max_bytes = 0;
  // Called with the received and the total size (0: unknown); returning false cancels the download.
  std::function<bool(std::uint64_t received, std::uint64_t total)> progress = nullptr;
};

// Downloads a file of the Internet or of a company's mirror. Follows redirects, but not from https
// to http. Verifies certificates with the system's certificates, or those in $SSL_CERT_FILE. Uses
// the proxy in $https_proxy, $http_proxy or $all_proxy, except for the hosts in $no_proxy, with the
// rules of curl. Fails after 30 s without data, and after 15 minutes. Thread-safe.
HttpResponse download(const HttpDownload& options);

}  // namespace net
