// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/pod_tunnel.h"

#include "base/json.h"
#include "base/process.h"
#include "base/text.h"
#include "net/http_client.h"
#include "net/socket.h"
#include "net/tunnel_process.h"
#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/pod.h"
#include "platform/kubernetes/port_forward.h"

#include <algorithm>
#include <map>
#include <memory>
#include <mutex>
#include <utility>

#include <fmt/format.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

net::TunnelProcess::Program proxy_program(const plan::ExecutorSpec& spec) {
  return {.name = "kubectl proxy",
          .command =
              [spec](const plan::fs::path& socket) {
                return Kubectl(spec).command_line({"proxy", "--unix-socket", socket.string()});
              },
          .ready = "Starting to serve",
          .explain =
              [](const std::string& errors) {
                return Error(ErrorCode::io, fmt::format("kubectl proxy: {}", base::trim(errors)));
              }};
}

// The API server for one kubeconfig, context and namespace.
class ForwardingProxy {
 public:
  explicit ForwardingProxy(const plan::ExecutorSpec& spec)
      : spec_(spec), process_(proxy_program(spec)) {}

  net::TunnelProcess& process() { return process_; }

  // The proxy adds neither the default namespace nor the path in the URL of the API server.
  Result<std::string> path_of_pods() {
    const std::lock_guard guard(mutex_);
    if (!path_.empty()) return path_;
    const auto shown = TRY(base::run_command(
        {.argv = Kubectl(spec_).command_line({"config", "view", "--minify", "-o", "json"}),
         .separate_stderr = true}));
    // kubectl in a Pod has no kubeconfig.
    const auto parsed = base::Json::parse(shown.output);
    const auto config = parsed ? *parsed : base::Json();
    std::string prefix;
    for (const auto& cluster : config["clusters"].items()) {
      const auto url = cluster["cluster"]["server"].text();
      prefix = url.substr(std::min(url.size(), url.find('/', url.find("//") + 2)));
    }
    if (prefix.ends_with('/')) prefix.pop_back();
    auto name_space = spec_.name_space;
    for (const auto& context : config["contexts"].items()) {
      if (name_space.empty()) name_space = context["context"]["namespace"].text();
    }
    if (name_space.empty()) name_space = "default";
    return path_ = fmt::format("{}/api/v1/namespaces/{}/pods/", prefix, name_space);
  }

 private:
  const plan::ExecutorSpec spec_;
  net::TunnelProcess process_;
  std::mutex mutex_;
  std::string path_;  // protected by mutex_
};

class PodTunnel final : public net::Tunnel {
 public:
  PodTunnel(std::shared_ptr<ForwardingProxy> proxy, plan::ExecutorSpec spec)
      : proxy_(std::move(proxy)), spec_(std::move(spec)) {}

  Result<base::Descriptor> connect(const plan::Address& address) override {
    const auto proxy = TRY(proxy_->process().open());
    const auto pod = TRY(proxy_->path_of_pods()) + spec_.pod;
    auto api = net::connect_local(proxy);
    if (!api) return Error(ErrorCode::io, "kubectl proxy has ended");
    auto socket = forward_port(*std::move(api), pod, address.port);
    if (socket || socket.error().code == ErrorCode::refused) return socket;
    if (is_stopped(proxy, pod))
      return Error(ErrorCode::refused, fmt::format("Pod {} is not running", spec_.pod));
    if (socket.error().code != ErrorCode::invalid)
      return std::move(socket).error().in("port forwarding by the Kubernetes API server");
    return Error(ErrorCode::invalid,
                 "Kubernetes denies the permission `create pods/portforward`; "
                 "examples/statefulset/rbac.yml grants it");
  }

  int interruptions() const override { return proxy_->process().interruptions(); }

 private:
  // Returns false if that is unknown.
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

  const std::shared_ptr<ForwardingProxy> proxy_;
  const plan::ExecutorSpec spec_;
};

}  // namespace

net::Route pod_route(const plan::ExecutorSpec& spec, const std::string& host) {
  if (host.substr(0, host.find('.')) != spec.pod) return {};
  static std::mutex mutex;
  static std::map<std::string, std::shared_ptr<ForwardingProxy>> proxies;
  const auto cluster = Kubectl::command_prefix(spec);
  const std::lock_guard guard(mutex);
  auto& proxy = proxies[cluster];
  if (!proxy) proxy = std::make_shared<ForwardingProxy>(spec);
  return {.id = cluster + " " + spec.pod, .tunnel = std::make_shared<PodTunnel>(proxy, spec)};
}

}  // namespace platform
