// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/process.h"
#include "base/result.h"
#include "base/units.h"
#include "net/http_client.h"
#include "plan/plan.h"

#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

// Client for the Kubernetes API. Uses the operator's kubectl, which handles contexts, credentials,
// proxies and plugins. All requests from a natsctl process share one `kubectl proxy`. Secrets are
// never passed as arguments.
//
// All calls are safe to retry: changes are either idempotent or conditional on a resource version.
// If a previously reachable API server becomes unavailable, requests are retried for two minutes in
// case it is restarting. A restarted API server denies all requests until it has loaded its
// authorization rules, so a denied request is retried for a few seconds if it was allowed before or
// an outage has just ended.
//
// Errors contain the API server's message. The error codes are not_found, protocol (update
// conflict; reread the object), refused (denied or rejected), timeout (outcome unknown) and io
// (anything else).
//
// Thread-safe.
// Source: kubernetes.io/docs/reference/using-api/api-concepts
namespace platform {

class ApiProxy;

// The field manager name that natsctl uses for all writes.
constexpr const char* kFieldManager = "natsctl";

// An RBAC permission, such as {"get", "configmaps", "nats-config"}.
struct Permission {
  std::string verb;
  std::string resource;   // resource or subresource, such as "pods" or "pods/log"
  std::string name = {};  // object name; empty means all objects

  bool operator==(const Permission&) const = default;
};

// How fresh a read must be. `recent` allows a cached response up to two seconds old, which saves
// round trips for objects that rarely change, such as configs. Never base an update on a cached
// read.
enum class Age { current, recent };

class Kubectl {
 public:
  explicit Kubectl(const plan::ExecutorSpec& spec);

  // Fetches a Kubernetes object by kind and name, as in get("pod", "nats-0").
  base::Result<base::Json> get(const std::string& kind,
                               const std::string& name,
                               Age age = Age::current);
  // Returns the named object, or nullopt if it does not exist. Returns ErrorCode::invalid if it
  // exists but is not owned by `stateful_set`.
  base::Result<std::optional<base::Json>> find_owned(const std::string& kind,
                                                     const std::string& name,
                                                     const std::string& stateful_set);
  // Returns the objects of the given kind that match a label selector, such as
  // "app=nats,tier=core".
  base::Result<base::Json> list(const std::string& kind, const std::string& selector = {});
  // Blocks until an object of that kind that matches the selector changes after `version`, or until
  // the timeout. `version` is a resource version that list_version() has returned. Not retried.
  base::Result<void> wait_for_change(const std::string& kind,
                                     const std::string& selector,
                                     const std::string& version,
                                     std::chrono::seconds timeout);
  // Returns the resource version of the last list() of that kind.
  std::string list_version(const std::string& kind);
  base::Result<base::Json> create(const base::Json& object);
  // Returns a new object as Kubernetes would admit it, using a server-side dry run.
  base::Result<base::Json> try_create(const base::Json& object);
  base::Result<base::Json> replace(const base::Json& object);
  // The patch type: a JSON merge patch, or a strategic merge patch, which merges containers by
  // name.
  enum class Merge { plain, strategic };
  base::Result<base::Json> patch(const std::string& kind,
                                 const std::string& name,
                                 const base::Json& change,
                                 Merge merge = Merge::plain);
  // Returns the object as a JSON merge patch would leave it, using a server-side dry run.
  base::Result<base::Json> try_patch(const std::string& kind,
                                     const std::string& name,
                                     const base::Json& change);
  // Deletes exactly the given object, never a newer one with the same name. `grace` defaults to the
  // object's own grace period. Idempotent.
  base::Result<void> remove(const base::Json& object,
                            std::optional<std::chrono::seconds> grace = std::nullopt);
  // Deletes the object only if it has not changed since it was read. Otherwise returns
  // ErrorCode::protocol, which this class uses for update conflicts.
  base::Result<void> remove_unchanged(const base::Json& object, std::chrono::seconds grace);

  // Selects whether logs() returns the last log lines of the current container instance or of the
  // instance before the last restart.
  enum class Instance { current, previous };
  base::Result<std::string> logs(const std::string& pod,
                                 const std::string& container,
                                 int lines,
                                 Instance instance = Instance::current);

  // Returns true if the kubelet confirms that the container has exited, by ending a request that
  // follows its log. Unlike the Pod's status, this is never stale. Returns false after two seconds
  // if the container is running, and on any error.
  bool has_log_ended(const std::string& pod, const std::string& container);

  // Runs a command in a container and returns its output. Spawns a kubectl process and does not
  // retry.
  base::Result<std::string> exec(const std::string& pod,
                                 const std::string& container,
                                 const std::vector<std::string>& command,
                                 base::nanoseconds timeout = base::Command().timeout) const;

  // Returns when the data of a ConfigMap or Secret was last written.
  base::Result<base::WallTime> change_time(const base::Json& object);
  // Returns whether the user has a permission in the namespace.
  base::Result<bool> is_allowed(const Permission& permission);

  // Returns the full kubectl command line for `args`.
  base::Result<std::vector<std::string>> command_line(const std::vector<std::string>& args) const;

  // Returns the namespace that this client operates in.
  base::Result<std::string> name_space();

  // Describes the client's namespace and context for use in messages, such as "namespace shop
  // (context prod)".
  const std::string& scope() const { return scope_; }

  // Returns the prefix for kubectl commands shown to the user, such as "kubectl --context prod
  // --namespace shop". It names what this process has resolved so far.
  static std::string command_prefix(const plan::ExecutorSpec& spec);

 private:
  base::Result<std::string> send(const net::HttpRequest& request);
  base::Result<base::Json> send_json(const net::HttpRequest& request, Age age = Age::current);
  base::Result<std::string> path_of(const std::string& kind, const std::string& name = {});
  base::Result<void> remove_if(const base::Json& object,
                               const base::Json& preconditions,
                               std::optional<std::chrono::seconds> grace);

  std::string scope_;
  std::shared_ptr<ApiProxy> proxy_;
  std::mutex mutex_;                        // protects the members below
  std::set<std::string> allowed_requests_;  // method and path of previously allowed requests
  std::map<std::string, std::string> list_versions_;  // by kind
};

// Converts an unsuccessful response from `kubectl proxy` to an Error.
base::Error api_error(const net::HttpResponse& response);

}  // namespace platform
