// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/api_proxy.h"

#include "base/environment.h"
#include "base/files.h"
#include "base/injected.h"
#include "base/json.h"
#include "base/lease_check.h"
#include "base/limits.h"
#include "base/process.h"
#include "base/text.h"
#include "base/wait.h"
#include "platform/hosts.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr std::size_t kMaxApiResponseBytes = base::limits::kKubernetesReply.value;
constexpr int kUnauthorized = 401;
constexpr base::nanoseconds kMaxReadAge = std::chrono::seconds(2);
const plan::fs::path kServiceAccount = "/var/run/secrets/kubernetes.io/serviceaccount";

}  // namespace

std::vector<std::string> kubectl_command(const plan::ExecutorSpec& spec) {
  std::vector<std::string> command = {spec.kubectl.empty() ? "kubectl" : spec.kubectl};
  const auto add = [&](const char* flag, const std::string& value) {
    if (!value.empty()) command.insert(command.end(), {flag, value});
  };
  add("--kubeconfig", spec.kubeconfig.string());
  add("--context", spec.context);
  add("--namespace", spec.name_space);
  return command;
}

std::shared_ptr<ApiProxy> ApiProxy::of(const plan::ExecutorSpec& spec) {
  static std::mutex mutex;
  static std::map<std::vector<std::string>, std::shared_ptr<ApiProxy>> proxies;
  const std::lock_guard guard(mutex);
  auto& proxy = proxies[kubectl_command(spec)];
  if (!proxy) proxy = std::make_shared<ApiProxy>(spec);
  return proxy;
}

ApiProxy::ApiProxy(const plan::ExecutorSpec& spec)
    : has_own_access_(!spec.kubectl.empty() || !spec.context.empty()),
      process_(program()),
      spec_(spec) {}

net::TunnelProcess::Program ApiProxy::program() {
  return {.name = "kubectl proxy",
          .command =
              [this](const plan::fs::path& socket) {
                auto words = pinned_command();
                words.insert(words.end(), {"proxy", "--unix-socket", socket.string()});
                return words;
              },
          .ready = "Starting to serve",
          .explain =
              [](const std::string& errors) {
                return Error(ErrorCode::io, fmt::format("kubectl proxy: {}", base::trim(errors)));
              }};
}

void ApiProxy::select(const std::string& context, const std::string& name_space) {
  const std::lock_guard guard(mutex_);
  if (location_) return;
  if (!context.empty()) spec_.context = context;
  if (!name_space.empty()) spec_.name_space = name_space;
}

std::vector<std::string> ApiProxy::shown_command() {
  const std::lock_guard guard(mutex_);
  return kubectl_command(spec_);
}

// A context can be redefined under its name, so the server is explicit too. That option clears the
// kubeconfig's tls-server-name. A URL with credentials must not appear in a command line (I21).
// Source: kubernetes/client-go tools/clientcmd/client_config.go, getCluster
std::vector<std::string> ApiProxy::pinned_command() {
  const std::lock_guard guard(mutex_);
  auto words = kubectl_command(spec_);
  const auto where = location_.value_or(Location());
  if (where.server.empty() || where.server.contains('@')) return words;
  words.insert(words.end(), {"--server", where.server});
  if (!where.tls_server_name.empty())
    words.insert(words.end(), {"--tls-server-name", where.tls_server_name});
  return words;
}

Result<std::vector<std::string>> ApiProxy::command() {
  TRY(location());
  return pinned_command();
}

Result<plan::fs::path> ApiProxy::open() {
  TRY(location());
  return process_.open();
}

Result<ApiProxy::Location> ApiProxy::location() {
  const std::lock_guard guard(mutex_);
  if (location_) return *location_;

  // Disable keep_alive, because renewing a lease needs the mutex that is held here.
  const base::WaitScope scope({.stop = base::wait_context().stop});
  base::Command view{.argv = kubectl_command(spec_), .separate_stderr = true};
  view.argv.insert(view.argv.end(), {"config", "view", "--minify", "-o", "json"});
  const auto parsed = base::Json::parse(TRY(base::run_command(view)).output);
  const auto config = parsed ? *parsed : base::Json();  // kubectl in a Pod has no kubeconfig

  Location found{.name_space = spec_.name_space};
  for (const auto& cluster : config["clusters"].items()) {
    const auto url = cluster["cluster"]["server"].text();
    found.has_kubeconfig = true;
    found.server = url;
    found.has_http_proxy = cluster["cluster"]["proxy-url"].is_text();
    found.tls_server_name = cluster["cluster"]["tls-server-name"].text();
    found.prefix = url.substr(std::min(url.size(), url.find('/', url.find("//") + 2)));
  }
  if (found.prefix.ends_with('/')) found.prefix.pop_back();

  for (const auto& context : config["contexts"].items()) {
    found.context = context["name"].text();
    if (found.name_space.empty())
      found.name_space = context["context"]["namespace"].text("default");
  }
  if (found.name_space.empty())
    found.name_space = base::read_or_empty(kServiceAccount / "namespace");
  if (found.name_space.empty()) found.name_space = "default";

  for (const auto& user : config["users"].items()) {
    if (user["user"]["exec"].is_object() && !prompts_) prompts_.emplace(process_);
  }
  if (found.has_kubeconfig) {
    spec_.context = found.context;
    spec_.name_space = found.name_space;
  }
  location_ = found;
  return found;
}

// Concurrent requests never share a connection, because a lease may be renewed during another
// request. kubectl keeps its own connection to the API server open. Without kubectl, GET requests
// reuse a connection, because the TLS handshake costs more than the request.
Result<net::HttpResponse> ApiProxy::send(net::HttpRequest request) {
  if (auto* hosts = base::Injected<Hosts>::get()) return hosts->kubernetes_request(request);
  const auto where = TRY(location());
  request.path.insert(0, where.prefix);

  net::HttpClient::Server server{.max_response_bytes = kMaxApiResponseBytes};
  const auto port = base::parse_int(base::environment_variable("KUBERNETES_SERVICE_PORT"));
  // Read the token each time, because the kubelet rotates it.
  const auto token = base::read_file(kServiceAccount / "token");
  if (where.has_kubeconfig || has_own_access_ || !port || !token) {
    server.socket = TRY(process_.open());
  } else {
    server.host = base::environment_variable("KUBERNETES_SERVICE_HOST");
    server.port = static_cast<int>(*port);
    server.tls.emplace().ca = kServiceAccount / "ca.crt";
    request.headers["Authorization"] = "Bearer " + std::string(base::trim(*token));
  }

  if (!server.tls || request.method != "GET")
    return net::HttpClient(std::move(server)).request(request);
  std::unique_lock lock(mutex_);
  auto client =
      idle_client_ ? std::move(idle_client_) : std::make_unique<net::HttpClient>(std::move(server));
  lock.unlock();
  auto response = client->request(request);
  lock.lock();
  if (response.failure == net::HttpResponse::Failure::none) idle_client_ = std::move(client);
  return response;
}

Result<net::HttpResponse> ApiProxy::request(const net::HttpRequest& request) {
  const auto path = request.path.substr(0, request.path.find('?'));
  auto response = TRY(send(request));
  // kubectl has run the credential plugin by now, which may have waited for the operator.
  // Source: kubernetes/client-go plugin/pkg/client/auth/exec/exec.go, RoundTrip
  if (response.status == kUnauthorized) {
    if (request.method != "GET") TRY(base::confirm_lease());
    response = TRY(send(request));
  }
  const std::lock_guard guard(mutex_);
  if (prompts_ && response.status != 0) prompts_->note_response();
  reads_.erase(path);
  if (request.method == "GET" && response.status / 100 == 2)
    reads_[path] = {base::current_clock().now() + kMaxReadAge, response.body};
  return response;
}

bool ApiProxy::is_signing_in() {
  const std::lock_guard guard(mutex_);
  return prompts_ && prompts_->is_pending();
}

std::optional<std::string> ApiProxy::recent(const std::string& path) {
  const std::lock_guard guard(mutex_);
  std::erase_if(reads_,
                [](const auto& read) { return read.second.expires < base::current_clock().now(); });
  return reads_.contains(path) ? std::optional(reads_.at(path).body) : std::nullopt;
}

}  // namespace platform
