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

// The way to the API server: a `kubectl proxy` on a local socket. A request through it takes
// milliseconds, far less than the start of another kubectl. In a Pod without a kubeconfig, requests go
// directly to the API server, which spares the controller the memory of that process. Thread-safe.
// Source: kubernetes.io/docs/tasks/run-application/access-api-from-pod
namespace platform {

// Returns kubectl with the options that select the cluster, the user and the namespace.
std::vector<std::string> kubectl_command(const plan::ExecutorSpec& spec);

class ApiProxy {
 public:
  // What the proxy does not add to a request.
  struct Location {
    std::string prefix;  // the path in the URL of the API server
    std::string name_space;
    bool has_kubeconfig = false;
  };

  // All users of the same cluster and namespace share one object, until natsctl exits. Does no I/O.
  static std::shared_ptr<ApiProxy> of(const plan::ExecutorSpec& spec);

  explicit ApiProxy(const plan::ExecutorSpec& spec);

  net::TunnelProcess& process() { return process_; }

  base::Result<Location> location();

  // Adds the prefix to the path. Only a failure to start kubectl is an error.
  base::Result<net::HttpResponse> request(const net::HttpRequest& request);

  // Returns the body of a successful GET of this path in the last two seconds, unless this process has
  // written there since.
  std::optional<std::string> recent(const std::string& path);

 private:
  base::Result<net::HttpResponse> send(net::HttpRequest request);

  struct Read {
    base::Time expires;
    std::string body;
  };

  const plan::ExecutorSpec spec_;
  net::TunnelProcess process_;
  std::mutex mutex_;  // protects all that follows
  std::optional<Location> location_;
  std::unique_ptr<net::HttpClient> idle_client_;
  std::map<std::string, Read> reads_;  // by path, without the query
};

}  // namespace platform
