// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "net/http_client.h"
#include "net/tunnel_process.h"
#include "plan/plan.h"

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

// The connection to the API server: a long-running `kubectl proxy` on a local socket. A request
// through the proxy takes milliseconds, far less than starting kubectl. In a Pod without a
// kubeconfig, requests go directly to the API server, which reduces the controller's memory use.
// Thread-safe.
// Source: kubernetes.io/docs/tasks/run-application/access-api-from-pod
namespace platform {

// Returns the kubectl command with the options that select the cluster, user and namespace.
std::vector<std::string> kubectl_command(const plan::ExecutorSpec& spec);

class ApiProxy {
 public:
  // Kubeconfig settings that must be added to each request because the proxy does not apply them.
  struct Location {
    std::string prefix;  // path component of the API server's URL
    std::string name_space;
    bool has_kubeconfig = false;
  };

  // Returns the shared proxy for the cluster and namespace in `spec`. It lives until natsctl exits.
  // No I/O.
  static std::shared_ptr<ApiProxy> of(const plan::ExecutorSpec& spec);

  explicit ApiProxy(const plan::ExecutorSpec& spec);

  net::TunnelProcess& process() { return process_; }

  base::Result<Location> location();

  // Sends a request, prepending Location::prefix to its path. Returns an error only if kubectl
  // fails to start; HTTP failures are reported in the response.
  base::Result<net::HttpResponse> request(const net::HttpRequest& request);

  // Returns the cached response body if a GET for `path` succeeded within the last two seconds and
  // this process has not modified the resource since. Otherwise returns nullopt.
  std::optional<std::string> recent(const std::string& path);

 private:
  base::Result<net::HttpResponse> send(net::HttpRequest request);

  struct Read {
    base::Time expires;
    std::string body;
  };

  const plan::ExecutorSpec spec_;
  net::TunnelProcess process_;
  std::mutex mutex_;  // guards the members below
  std::optional<Location> location_;
  std::unique_ptr<net::HttpClient> idle_client_;
  std::map<std::string, Read> reads_;  // by path, without the query
};

}  // namespace platform
