// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

namespace web {

struct HttpRequest {
  std::string method = "GET";
  std::string path = "/";
  std::map<std::string, std::string> parameters = {};
  std::map<std::string, std::string> headers = {};  // with names in lower case
  std::string peer = {};                            // the IP address of the client
  std::string body = {};

  // These return an empty text if there is none of that name.
  std::string parameter(const std::string& name) const;
  std::string header(const std::string& name) const;
};

struct HttpResponse {
  int status = 200;
  std::string type = "text/plain; charset=utf-8";
  std::string body = {};
  std::map<std::string, std::string> headers = {};
  // Replaces `body`. It is called for one piece after the other, until it returns nothing or the
  // client is gone. It may block, but must end before the server can stop.
  std::function<std::optional<std::string>()> stream = {};
};

// An HTTP server that tolerates hostile clients. cpp-httplib parses the requests and writes the
// responses. Its own listener would give a thread to each idle client, and wait for them when it stops.
//
// - A connection carries one request, which must be small and arrive within seconds.
// - A connection gets a thread only when its request is complete. Until then, kMaxWaiting are kept.
//   One more replaces the oldest of the host that has the most.
// - kMaxConnections are served at a time, on threads with a low priority.
// - The destructor gives responses a quarter of a second to be sent, and then closes them.
class HttpServer {
 public:
  static constexpr std::size_t kMaxConnections = 64;
  static constexpr std::size_t kMaxWaiting = 256;

  struct Settings {
    plan::Address address = {};    // port 0: any free one
    std::string certificate = {};  // PEM files; empty: no TLS
    std::string key = {};
    std::size_t max_body_bytes = 0;  // a request with a larger body is served without it
    bool is_urgent = false;          // its threads keep their priority
  };

  using Handler = std::function<HttpResponse(const HttpRequest&)>;  // called by many threads

  // Errors name the address or the file, and the cause.
  static base::Result<std::unique_ptr<HttpServer>> start(const Settings& settings, Handler handler);

  ~HttpServer();

  int port() const;

 private:
  class Listener;
  explicit HttpServer(std::unique_ptr<Listener> listener);

  std::unique_ptr<Listener> listener_;
};

}  // namespace web
