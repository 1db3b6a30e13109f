// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/result.h"
#include "base/units.h"
#include "plan/plan.h"

#include <filesystem>
#include <map>
#include <memory>
#include <string>

// Client for the Docker or Podman HTTP API, using the engine's socket either locally or over ssh.
// Both engines support the Docker API; the response parsers in container.h handle their
// differences.
// Source: docs.docker.com/engine/api (v1.41), docs.podman.io/en/latest/_static/api.html (compat).
namespace platform {

struct EngineRequest {
  std::string method = "GET";
  std::string path = {};  // "/containers/nats-a/json"
  std::string body = {};
  std::string type = "application/json";  // content type of the body
  std::filesystem::path file = {};        // sends this file as the body
  base::nanoseconds timeout = std::chrono::seconds(30);
};

class Engine {
 public:
  virtual ~Engine() = default;

  // Sends a request and returns the response body for 2xx and 304 (already in that state). Errors
  // contain the engine's message: ErrorCode::not_found (404), refused (other 4xx, or no listener),
  // io (5xx), timeout (effect unknown). If an engine that responded before is unavailable, retries
  // for a while, because it may be restarting.
  virtual base::Result<std::string> request(const EngineRequest& request) = 0;

  base::Result<base::Json> get(const std::string& path);
  base::Result<base::Json> post(const std::string& path, const base::Json& body = {});
  base::Result<void> remove(const std::string& path);  // sends DELETE; idempotent

  // Returns the response to /version. Cached, because Podman on Debian scans all installed packages
  // on every request.
  base::Result<base::Json> version();

  // Returns /images/ID/json; null if the image is gone. Cached, so its tags may be outdated.
  base::Result<base::Json> image(const std::string& id);

 private:
  base::Json version_ = {};
  std::map<std::string, base::Json> images_;
};

// Creates a client for the engine of a container executor. Does no I/O. Not thread-safe.
std::unique_ptr<Engine> make_engine(const plan::ExecutorSpec& spec);

// Returns the path of the engine's socket on its host, or the default path if `spec` does not set
// one.
std::filesystem::path engine_socket(const plan::ExecutorSpec& spec);

// Returns the address of a remote engine for the `docker` command: "ssh://h1".
std::string ssh_url(const plan::ExecutorSpec& spec);

// Returns the engine address that the `docker` or `podman` CLI would use on the node's host, such
// as "unix:///run/user/1000/docker.sock" or "ssh://h1". An empty string means the default address.
base::Result<std::string> preferred_engine(const plan::ExecutorSpec& spec);

// Runs a shell script on the engine's host with "docker" or "podman" as its argument, and returns
// the last line of output.
base::Result<std::string> ask_engine_host(const plan::ExecutorSpec& spec, const char* script);

// Returns the API path of a container: "/containers/NAME".
std::string container_path(const std::string& name);

}  // namespace platform
