// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "net/http_client.h"
#include "net/tunnel_process.h"
#include "plan/plan.h"
#include "platform/kubernetes/login_prompts.h"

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

// Returns the kubectl command with the options that `spec` itself has. What they leave open follows
// the current context, so natsctl runs ApiProxy::command() instead.
std::vector<std::string> kubectl_command(const plan::ExecutorSpec& spec);

class ApiProxy {
 public:
  // What the kubeconfig selected when this process first read it.
  struct Location {
    std::string prefix = {};  // path component of `server`, which the proxy does not add
    std::string name_space = {};
    bool has_kubeconfig = false;
    std::string context = {};
    std::string server = {};
    std::string tls_server_name = {};
    bool has_http_proxy = false;
  };

  // Returns the shared proxy for the cluster and namespace in `spec`. It lives until natsctl exits.
  // No I/O.
  static std::shared_ptr<ApiProxy> of(const plan::ExecutorSpec& spec);

  explicit ApiProxy(const plan::ExecutorSpec& spec);

  // Uses this context and namespace unless they are empty, or location() has been called. No I/O.
  void select(const std::string& context, const std::string& name_space);
  base::Result<Location> location();

  // Returns the kubectl command that reaches location(), however the kubeconfig has changed since.
  base::Result<std::vector<std::string>> command();
  // Returns the same for the operator to type, as far as the location is known. No I/O.
  std::vector<std::string> shown_command();

  // Starts the proxy if necessary, and returns its socket.
  base::Result<plan::fs::path> open();

  int interruptions() const { return process_.interruptions(); }

  // Returns whether the credential plugin is probably waiting for the operator to sign in.
  bool is_signing_in();

  // Sends a request, prepending Location::prefix to its path. If the credentials are rejected, sends
  // it once more with renewed ones. Returns an error only if kubectl fails to start or the lease is
  // lost; HTTP failures are reported in the response.
  base::Result<net::HttpResponse> request(const net::HttpRequest& request);

  // Returns the cached response body if a GET for `path` succeeded within the last two seconds and
  // this process has not modified the resource since. Otherwise returns nullopt.
  std::optional<std::string> recent(const std::string& path);

 private:
  net::TunnelProcess::Program program();
  std::vector<std::string> pinned_command();  // requires a successful location()
  base::Result<net::HttpResponse> send(net::HttpRequest request);

  struct Read {
    base::Time expires;
    std::string body;
  };

  const bool has_own_access_;  // the plan has its own kubectl or context
  net::TunnelProcess process_;
  std::mutex mutex_;         // guards the members below
  plan::ExecutorSpec spec_;  // has the context and the namespace once they are known
  std::optional<Location> location_;
  std::optional<LoginPrompts> prompts_;  // only with a credential plugin
  std::unique_ptr<net::HttpClient> idle_client_;
  std::map<std::string, Read> reads_;  // by path, without the query
};

}  // namespace platform
