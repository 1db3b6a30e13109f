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

// Client for the HTTP API of a container runtime ("engine"), either Docker or Podman. Connects to
// the runtime's socket locally or over ssh. Both runtimes support the Docker API; the response
// parsers in container.h handle their differences.
// Paths have no API version, so each engine uses its latest, from 1.41 on.
// Source: moby api/docs/CHANGELOG.md (1.41 to 1.56), docs.podman.io/en/latest/_static/api.html (compat).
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

  // Sends a request to the container runtime, and returns the response body if the status is 2xx or
  // 304 (already in the requested state). Otherwise returns the runtime's message with
  // ErrorCode::not_found for 404, `refused` for other 4xx statuses or a refused connection, or `io`
  // for 5xx. After ErrorCode::timeout, the request may or may not have taken effect. If the runtime
  // was reachable earlier, failed connections are retried for a limited time in case it is
  // restarting.
  virtual base::Result<std::string> request(const EngineRequest& request) = 0;

  base::Result<base::Json> get(const std::string& path);
  base::Result<base::Json> post(const std::string& path, const base::Json& body = {});
  base::Result<void> remove(const std::string& path);  // sends DELETE; idempotent

  // Returns the container runtime's version information (/version). The result is cached, because
  // Podman on Debian scans all installed packages to answer this request.
  base::Result<base::Json> version();

  // Returns an image's metadata (/images/ID/json), or JSON null if the image no longer exists. The
  // result is cached, so its tags may be out of date.
  base::Result<base::Json> image(const std::string& id);

 private:
  base::Json version_ = {};
  std::map<std::string, base::Json> images_;
};

// Creates a client for the Docker or Podman API that `spec` describes. The client is not
// thread-safe. No I/O.
std::unique_ptr<Engine> make_engine(const plan::ExecutorSpec& spec);

// Returns the path of the Docker or Podman socket on the container's host. Uses the default path if
// `spec` does not set one.
std::filesystem::path engine_socket(const plan::ExecutorSpec& spec);

// Returns the URL that the `docker` CLI uses to reach the remote host in `spec`, such as
// "ssh://h1".
std::string ssh_url(const plan::ExecutorSpec& spec);

// What the `docker` or `podman` CLI finds on the host of a container.
struct EngineHost {
  // The API endpoint that the CLI would use, such as "unix:///run/user/1000/docker.sock" or
  // "ssh://h1". Empty for the default endpoint.
  std::string preferred_engine;
  bool has_cli = false;             // the CLI, and the tools that restart.sh needs
  std::filesystem::path directory;  // for natsctl's files; the user can create it without sudo
};

base::Result<EngineHost> inspect_engine_host(const plan::ExecutorSpec& spec);

// Returns the API path of a container: "/containers/NAME".
std::string container_path(const std::string& name);

}  // namespace platform
