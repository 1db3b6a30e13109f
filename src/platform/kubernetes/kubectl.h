// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/process.h"
#include "base/result.h"
#include "base/units.h"
#include "net/http_client.h"
#include "plan/plan.h"

#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

// Access to the Kubernetes API through the user's kubectl, which handles contexts, credentials,
// proxies and plug-ins. All requests of a natsctl process go through one `kubectl proxy`. Never
// passes secrets as arguments.
//
// All calls can be repeated: changes are idempotent or carry the resource version that they apply
// to. If an API server that responded before is unavailable, requests are retried for two minutes,
// because it may be restarting during an upgrade. A restarted API server denies all requests until
// it has loaded its authorization rules. So a denied request is retried for a few seconds if the
// same one was allowed before, or if an outage has just ended.
//
// Errors contain the API server's message. ErrorCode::not_found; protocol: a concurrent change, read
// the object again; refused: denied or rejected; timeout: the effect is unknown; io: all others.
//
// Thread-safe.
// Source: kubernetes.io/docs/reference/using-api/api-concepts
namespace platform {

class ApiProxy;

// The field manager of all that natsctl writes.
constexpr const char* kFieldManager = "natsctl";

// What a Role grants: {"get", "configmaps", "nats-config"}.
struct Permission {
  std::string verb;
  std::string resource;   // "pods/log" for a subresource
  std::string name = {};  // of the object; empty: any

  bool operator==(const Permission&) const = default;
};

// How old an object may be. A recent one was read by any part of natsctl in the last two seconds. That
// saves round trips for what rarely changes, such as configs. No change may depend on it.
enum class Age { current, recent };

class Kubectl {
 public:
  explicit Kubectl(const plan::ExecutorSpec& spec);

  // Returns an object: get("pod", "nats-0").
  base::Result<base::Json> get(const std::string& kind,
                               const std::string& name,
                               Age age = Age::current);
  // Returns an object of a StatefulSet, or nothing if it does not exist. Returns ErrorCode::invalid if
  // another object has its name.
  base::Result<std::optional<base::Json>> find_owned(const std::string& kind,
                                                     const std::string& name,
                                                     const std::string& stateful_set);
  // Returns the objects that match a label selector: "app=nats,tier=core".
  base::Result<base::Json> list(const std::string& kind, const std::string& selector = {});
  base::Result<base::Json> create(const base::Json& object);
  // Asks whether Kubernetes would admit a new object, and stores nothing.
  base::Result<void> try_create(const base::Json& object);
  base::Result<base::Json> replace(const base::Json& object);
  // Applies a strategic merge patch, which merges containers by name, or else a plain one.
  enum class Merge { plain, strategic };
  base::Result<base::Json> patch(const std::string& kind,
                                 const std::string& name,
                                 const base::Json& change,
                                 Merge merge = Merge::plain);
  // Deletes exactly the given object, not a later one with the same name. Idempotent. Without a
  // grace period, the object's own applies.
  base::Result<void> remove(const base::Json& object,
                            std::optional<std::chrono::seconds> grace = std::nullopt);
  // Deletes the object only if it is unchanged; otherwise returns ErrorCode::protocol.
  base::Result<void> remove_unchanged(const base::Json& object, std::chrono::seconds grace);

  // Returns the last lines of a container's output, or of its predecessor's in the same Pod.
  enum class Instance { current, previous };
  base::Result<std::string> logs(const std::string& pod,
                                 const std::string& container,
                                 int lines,
                                 Instance instance = Instance::current);

  // Runs a command in a container and returns its output. Starts a kubectl, and is not retried.
  base::Result<std::string> exec(const std::string& pod,
                                 const std::string& container,
                                 const std::vector<std::string>& command,
                                 base::nanoseconds timeout = base::Command().timeout) const;

  // Returns when the data of a ConfigMap or Secret was last written.
  base::Result<base::WallTime> change_time(const base::Json& object);
  // Returns whether the user has a permission in the namespace.
  base::Result<bool> is_allowed(const Permission& permission);

  // Returns the complete command line of a kubectl with these arguments.
  std::vector<std::string> command_line(const std::vector<std::string>& args) const;

  // Returns the namespace of all these requests.
  base::Result<std::string> name_space();

  // For display: "namespace shop (context prod)".
  const std::string& scope() const { return scope_; }

  // Returns the beginning of an equivalent manual command: "kubectl --namespace shop".
  static std::string command_prefix(const plan::ExecutorSpec& spec);

 private:
  base::Result<std::string> send(const net::HttpRequest& request);
  base::Result<base::Json> send_json(const net::HttpRequest& request, Age age = Age::current);
  base::Result<std::string> path_of(const std::string& kind, const std::string& name = {});
  base::Result<void> remove_if(const base::Json& object,
                               const base::Json& preconditions,
                               std::optional<std::chrono::seconds> grace);

  std::vector<std::string> base_command_;
  std::string scope_;
  std::shared_ptr<ApiProxy> proxy_;
  std::mutex mutex_;                        // protects allowed_requests_
  std::set<std::string> allowed_requests_;  // "GET /api/v1/namespaces/shop/pods/nats-0"
};

// Converts a response of `kubectl proxy` that is not a success to an Error. Pure.
base::Error api_error(const net::HttpResponse& response);

}  // namespace platform
