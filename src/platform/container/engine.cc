// SPDX-License-Identifier: Apache-2.0
#include "platform/container/engine.h"

#include "base/lease_check.h"
#include "base/limits.h"
#include "base/text.h"
#include "base/wait.h"
#include "net/http_client.h"
#include "net/ssh_socket.h"
#include "net/transport.h"
#include "platform/host/script_call.h"

#include <cerrno>

#include <fmt/core.h>
#include <unistd.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

constexpr int kNotModified = 304;  // already started or stopped
constexpr int kNotFound = 404;
constexpr std::size_t kMaxErrorLength = 500;  // limits the length of error messages
constexpr std::size_t kMaxResponseBytes = base::limits::kEngineReply.value;
constexpr base::nanoseconds kEngineRestartTimeout =
    std::chrono::seconds(20);  // covers a package upgrade of the engine
constexpr base::nanoseconds kEngineRetryInterval = std::chrono::milliseconds(500);

// Returns the error message: {"message": "No such container: a"}; Podman has {"cause", "message"}.
std::string parse_error_message(const std::string& body) {
  const auto json = Json::parse(body);
  const auto message = json ? (*json)["message"].text() : std::string();
  return std::string(base::trim(message.empty() ? body : message)).substr(0, kMaxErrorLength);
}

class SocketEngine final : public Engine {
 public:
  // `forwarding` forwards the socket of a remote host; nullptr for a local socket.
  SocketEngine(const std::filesystem::path& socket,
               std::string address,
               std::shared_ptr<net::SshSocket> forwarding)
      : address_(std::move(address)),
        forwarding_(std::move(forwarding)),
        client_(net::HttpClient::Server{.socket = socket,
                                        .connect_timeout = std::chrono::seconds(2),
                                        .max_response_bytes = kMaxResponseBytes}) {}

  Result<std::string> request(const EngineRequest& request) override {
    net::HttpResponse response;
    const auto is_final = [&]() -> Result<bool> {
      if (request.method != "GET") TRY(base::confirm_lease());
      response = attempt(request);
      // The engine may have closed the reused connection.
      if (request.method == "GET" && response.failure == Failure::lost) response = attempt(request);
      // A request that never reached the engine is safe to retry.
      return !was_available_ || !is_unavailable(response);
    };
    TRY(base::wait_until({"waiting for the container engine at " + address_,
                          kEngineRestartTimeout,
                          kEngineRetryInterval},
                         is_final));

    if (response.failure == Failure::canceled) TRY(base::check_canceled());
    const bool failed = response.failure != Failure::none;
    if (failed && !forwarding_error_.what.empty()) return forwarding_error_;
    if (failed) return connection_error(response, request);

    was_available_ = true;
    const auto status = response.status;
    if (status / 100 == 2 || status == kNotModified) return std::move(response.body);
    const auto message = parse_error_message(response.body);
    // Podman returns 500 while it removes a container.
    const bool is_missing = status == kNotFound || message.contains("no such container");
    const auto code = is_missing          ? ErrorCode::not_found
                      : status / 100 == 4 ? ErrorCode::refused
                                          : ErrorCode::io;
    return Error(code, message);
  }

 private:
  using Failure = net::HttpResponse::Failure;

  static bool is_unavailable(const net::HttpResponse& response) {
    return response.failure == Failure::refused || response.failure == Failure::unreachable;
  }

  // ssh accepts forwarded connections even if the engine is not running, so check the socket before
  // a request that cannot be repeated.
  net::HttpResponse attempt(const EngineRequest& request) {
    forwarding_error_ = Error(ErrorCode::io, "");
    if (!forwarding_) return send(request);
    net::HttpResponse no_listener{.failure = Failure::refused};
    if (auto opened = forwarding_->open(); !opened) {
      forwarding_error_ = std::move(opened).error();
      return no_listener;
    }
    if (request.method == "GET") {
      if (auto response = send(request); response.failure == Failure::none) return response;
    }
    const EngineRequest ping{.path = "/_ping", .timeout = kEngineRestartTimeout};
    if (send(ping).failure != Failure::none && send(ping).failure != Failure::none)
      return no_listener;
    return send(request);
  }

  net::HttpResponse send(const EngineRequest& request) {
    return client_.request({.method = request.method,
                            .path = request.path,
                            .body = request.body,
                            .type = request.type,
                            .file = request.file,
                            .timeout = request.timeout});
  }

  Error connection_error(const net::HttpResponse& response, const EngineRequest& request) const {
    if (!forwarding_ && ::access(address_.c_str(), W_OK) != 0 && errno == EACCES) {
      return {ErrorCode::refused,
              fmt::format("{}: permission denied; add your user to the socket's group (for Docker, "
                          "`sudo usermod -aG docker $USER`) and log in again",
                          address_)};
    }
    if (is_unavailable(response)) {
      return {ErrorCode::refused,
              fmt::format("no container engine is responding at {}; start the engine or set "
                          "executor.socket, and make sure that your user can access the socket",
                          address_)};
    }
    const bool is_lost = response.failure == Failure::lost;
    return {is_lost ? ErrorCode::timeout : ErrorCode::io,
            fmt::format("{}: {} {}: {}",
                        address_,
                        request.method,
                        request.path.substr(0, request.path.find('?')),
                        is_lost ? "connection lost, or no response within " +
                                      base::format_duration(request.timeout)
                                : response.body)};
  }

  std::string address_;  // for error messages
  std::shared_ptr<net::SshSocket>
      forwarding_;  // declared before the client, so that it is destroyed after it
  net::HttpClient client_;
  Error forwarding_error_{ErrorCode::io, ""};  // the message is empty while forwarding works
  bool was_available_ = false;                 // responded before, so retries are worthwhile
};

Result<Json> parse_json_response(Result<std::string> response, const std::string& path) {
  const auto text = TRY(std::move(response));
  if (base::trim(text).empty()) return Json();
  auto json = Json::parse(text);
  if (!json) return std::move(json).error().in(path);
  return json;
}

}  // namespace

Result<Json> Engine::get(const std::string& path) {
  return parse_json_response(request({.path = path}), path);
}

Result<Json> Engine::version() {
  if (version_.is_null()) version_ = TRY(get("/version"));
  return version_;
}

Result<Json> Engine::image(const std::string& id) {
  if (const auto known = images_.find(id); known != images_.end()) return known->second;
  auto found = get("/images/" + id + "/json");
  if (found) images_.emplace(id, *found);
  if (!found && found.error().code == ErrorCode::not_found) return Json();
  return found;
}

Result<Json> Engine::post(const std::string& path, const Json& body) {
  return parse_json_response(
      request({.method = "POST", .path = path, .body = body.is_null() ? "" : body.dump()}), path);
}

Result<void> Engine::remove(const std::string& path) {
  const auto response = request({.method = "DELETE", .path = path});
  if (!response && response.error().code != ErrorCode::not_found) return response.error();
  return {};
}

std::filesystem::path engine_socket(const plan::ExecutorSpec& spec) {
  if (!spec.socket.empty()) return spec.socket;
  return spec.type == "podman" ? "/run/podman/podman.sock" : "/var/run/docker.sock";
}

std::unique_ptr<Engine> make_engine(const plan::ExecutorSpec& spec) {
  const auto socket = engine_socket(spec);
  if (!spec.is_remote()) return std::make_unique<SocketEngine>(socket, socket.string(), nullptr);
  auto forwarding = net::SshSocket::to(spec, socket.string());
  const auto local_path = forwarding->local_path();
  return std::make_unique<SocketEngine>(
      local_path, spec.host + ":" + socket.string(), std::move(forwarding));
}

std::string ssh_url(const plan::ExecutorSpec& spec) {
  return spec.host.starts_with("ssh://") ? spec.host : "ssh://" + spec.host;
}

Result<EngineHost> inspect_engine_host(const plan::ExecutorSpec& spec) {
  const auto transport = spec.is_remote() ? net::ssh_transport(spec) : net::local_transport();
  const auto response = TRY(run_host_script(*transport, {}, {"engine-host", spec.type}));
  return EngineHost{.preferred_engine = response.value("address"),
                    .has_cli = response.values("missing").empty(),
                    .directory = response.value("directory")};
}

std::string container_path(const std::string& name) {
  return "/containers/" + base::url_encode(name);
}

}  // namespace platform
