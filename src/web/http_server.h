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
  std::map<std::string, std::string> headers = {};  // names are lowercase
  std::string peer = {};                            // the IP address of the client
  std::string body = {};

  // These return the value of a query parameter or a header, or an empty string if it is absent.
  std::string parameter(const std::string& name) const;
  std::string header(const std::string& name) const;
};

struct HttpResponse {
  int status = 200;
  std::string type = "text/plain; charset=utf-8";
  std::string body = {};
  std::map<std::string, std::string> headers = {};
  // If set, produces the response in chunks instead of `body`. It is called repeatedly until it
  // returns nullopt or the client disconnects. It may block, but the server cannot shut down until
  // the stream ends.
  std::function<std::optional<std::string>()> stream = {};
};

// An HTTP server hardened against hostile clients. cpp-httplib parses requests and writes
// responses, but its listener is not used: it dedicates a thread to each idle client and waits for
// them at shutdown.
//
// - Each connection carries one request, which must be small and arrive within a few seconds.
// - A connection is assigned a thread only once its request is complete. Up to kMaxWaiting
//   connections may be pending; beyond that, the oldest one from the busiest host is closed.
// - Up to kMaxConnections are served concurrently, on low-priority threads.
// - The destructor allows 250 ms for in-flight responses, then closes the connections.
class HttpServer {
 public:
  static constexpr std::size_t kMaxConnections = 64;
  static constexpr std::size_t kMaxWaiting = 256;

  struct Settings {
    plan::Address address = {};    // port 0 selects a free port
    std::string certificate = {};  // PEM files; empty: no TLS
    std::string key = {};
    std::size_t max_body_bytes = 0;  // larger request bodies are ignored
    bool is_urgent = false;          // do not lower the thread priority
  };

  using Handler = std::function<HttpResponse(const HttpRequest&)>;  // called concurrently

  // Starts listening. Errors include the offending address or file and the cause.
  static base::Result<std::unique_ptr<HttpServer>> start(const Settings& settings, Handler handler);

  ~HttpServer();

  int port() const;

 private:
  class Listener;
  explicit HttpServer(std::unique_ptr<Listener> listener);

  std::unique_ptr<Listener> listener_;
};

}  // namespace web
