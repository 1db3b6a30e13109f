// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/pod_tunnel.h"

#include "base/json.h"
#include "base/shell.h"
#include "net/http_client.h"
#include "net/socket.h"
#include "platform/kubernetes/api_proxy.h"
#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/pod.h"
#include "platform/kubernetes/port_forward.h"
#include "platform/varz_request.h"

#include <atomic>
#include <memory>
#include <utility>

#include <fmt/format.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

class PodTunnel final : public net::Tunnel {
 public:
  PodTunnel(std::shared_ptr<ApiProxy> proxy, plan::ExecutorSpec spec)
      : proxy_(std::move(proxy)), spec_(std::move(spec)) {}

  Result<base::Descriptor> connect(const plan::Address& address) override {
    const auto proxy = TRY(proxy_->open());
    const auto where = TRY(proxy_->location());
    const auto pod =
        fmt::format("{}/api/v1/namespaces/{}/pods/{}", where.prefix, where.name_space, spec_.pod);
    const auto forward = [&](Upgrade upgrade) -> Result<base::Descriptor> {
      auto api = net::connect_local(proxy);
      if (!api) return Error(ErrorCode::io, "kubectl proxy has exited");
      return forward_port(*std::move(api), pod, address.port, upgrade);
    };
    const auto is_answered = [](const Result<base::Descriptor>& socket) {
      return socket || socket.error().code == ErrorCode::refused;
    };

    const auto upgrade = upgrade_.load();
    auto socket = forward(upgrade);
    if (!socket && is_unauthorized(socket.error())) {
      TRY(renew_credentials());
      socket = forward(upgrade);
    }
    if (is_answered(socket)) return socket;
    if (is_stopped(proxy, pod))
      return Error(ErrorCode::refused, fmt::format("Pod {} is not running", spec_.pod));
    if (upgrade == Upgrade::spdy && socket.error().code == ErrorCode::protocol) {
      auto second = forward(Upgrade::websocket);
      if (is_answered(second)) {
        upgrade_ = Upgrade::websocket;
        return second;
      }
      if (second.error().code == ErrorCode::invalid) {
        return Error(ErrorCode::invalid,
                     "missing Kubernetes permission `get pods/portforward`, which a gateway that "
                     "passes only WebSockets requires; add it to your Role");
      }
    }
    // Source: kubernetes/kubectl pkg/proxy/proxy_server.go, makeUpgradeTransport
    if (socket.error().code == ErrorCode::protocol && where.has_http_proxy) {
      return Error(ErrorCode::invalid,
                   "`kubectl proxy` cannot forward ports through the kubeconfig's proxy-url; "
                   "connect to the API server directly, or run natsctl's image in the cluster");
    }
    if (socket.error().code != ErrorCode::invalid)
      return std::move(socket).error().in("port forwarding through the Kubernetes API server");
    return Error(ErrorCode::invalid,
                 "missing Kubernetes permission `create pods/portforward`; "
                 "examples/statefulset/rbac.yml grants it");
  }

  int interruptions() const override { return proxy_->interruptions(); }

 private:
  // Only the response to an ordinary request makes kubectl run the credential plugin again.
  // Source: kubernetes/kubectl pkg/proxy/proxy_server.go, makeUpgradeTransport
  Result<void> renew_credentials() const {
    constexpr auto kTimeout = std::chrono::seconds(15);
    const auto response = TRY(proxy_->request({.path = "/version", .timeout = kTimeout}));
    if (response.status / 100 == 2) return {};
    return Error(ErrorCode::io, api_error(response).what);  // `refused` would mean a closed port
  }

  // Returns false if the Pod's state is unknown.
  bool is_stopped(const plan::fs::path& proxy, const std::string& pod) const {
    constexpr std::size_t kMaxPodBytes = 4 * 1024 * 1024;
    net::HttpClient client({.socket = proxy, .max_response_bytes = kMaxPodBytes});
    const auto response = client.request({.path = pod, .timeout = std::chrono::seconds(2)});
    const auto object = base::Json::parse(response.body);
    if (!object) return false;
    if ((*object)["kind"].text() == "Pod") return !read_pod(*object, spec_.container).running;
    return (*object)["reason"].text() == "NotFound" &&
           (*object)["details"]["name"].text() == spec_.pod;
  }

  const std::shared_ptr<ApiProxy> proxy_;
  const plan::ExecutorSpec spec_;
  std::atomic<Upgrade> upgrade_ = Upgrade::spdy;  // the last one that has worked
};

}  // namespace

Result<std::string> ask_pod_for_server_id(const plan::Node& node) {
  constexpr auto kTimeout = std::chrono::seconds(5);
  const bool asks_monitoring = node.monitor && !node.monitor_tls;
  const auto socket = TRY(PodTunnel(ApiProxy::of(node.executor), node.executor)
                              .connect(asks_monitoring ? node.monitor : node.client));
  const auto deadline = net::deadline_in(kTimeout);
  if (asks_monitoring) TRY(net::send_all(*socket, varz_request(node), deadline));
  TRY(net::receive_until(*socket, "\"server_id\":", deadline));
  TRY(net::receive_until(*socket, "\"", deadline));
  auto id = TRY(net::receive_until(*socket, "\"", deadline));
  id.pop_back();
  return id;
}

net::Route pod_route(const plan::ExecutorSpec& spec, const std::string& host) {
  if (host.substr(0, host.find('.')) != spec.pod) return {};
  return {.id = base::shell_line(kubectl_command(spec)) + " " + spec.pod,
          .tunnel = std::make_shared<PodTunnel>(ApiProxy::of(spec), spec)};
}

}  // namespace platform
