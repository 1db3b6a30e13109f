// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/result.h"
#include "base/units.h"
#include "plan/plan.h"

#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <vector>

// Access to Kubernetes through the user's kubectl, which handles contexts, credentials, proxies and
// plug-ins. The only module that communicates with Kubernetes. Never passes secrets as arguments.
//
// All calls can be repeated: changes are idempotent or carry the resource version that they apply
// to. If an API server that responded before is unavailable, calls are retried for two minutes,
// because it may be restarting during an upgrade. A restarted API server denies all requests until
// it has loaded its authorization rules. Denied requests are therefore retried too, if they were
// allowed before or are denied within a minute after an outage.
//
// Not thread-safe.
// Source: kubernetes.io/docs/reference/generated/kubectl
namespace platform {

class Kubectl {
 public:
  explicit Kubectl(const plan::ExecutorSpec& spec);

  // Runs kubectl and returns its output. Errors contain the API server's message:
  // ErrorCode::not_found; protocol: a concurrent change (Conflict, AlreadyExists), read the object
  // again; refused: denied by the API server; timeout: effect unknown; io: all others.
  base::Result<std::string> run(const std::vector<std::string>& args,
                                const std::string& input = {},
                                base::nanoseconds timeout = std::chrono::seconds(30));

  // Returns the complete command line, to run it as a separate process.
  std::vector<std::string> command_line(const std::vector<std::string>& args) const;

  // Returns an object: get("pod", "nats-0").
  base::Result<base::Json> get(const std::string& kind, const std::string& name);
  // Returns the objects that match a label selector: "app=nats,tier=core".
  base::Result<base::Json> list(const std::string& kind, const std::string& selector = {});
  base::Result<base::Json> create(const base::Json& object);
  base::Result<base::Json> replace(const base::Json& object);
  // Applies a merge patch. A "strategic" patch merges containers by name.
  base::Result<base::Json> patch(const std::string& kind,
                                 const std::string& name,
                                 const base::Json& change,
                                 const std::string& patch_type = "merge");
  // Deletes exactly the given object, not a later one with the same name. Idempotent. Without a
  // grace period, the object's own applies.
  base::Result<void> remove(const base::Json& object,
                            std::optional<std::chrono::seconds> grace = std::nullopt);
  // Deletes the object only if it is unchanged; otherwise returns ErrorCode::protocol.
  base::Result<void> remove_unchanged(const base::Json& object);

  // Returns when the data of a ConfigMap or Secret was last written.
  base::Result<base::WallTime> change_time(const base::Json& object);
  // Returns the user's permissions in a namespace: the status of a SelfSubjectRulesReview.
  base::Result<base::Json> permissions_in(const std::string& name_space);

  // For display: "namespace shop (context prod)".
  const std::string& scope() const { return scope_; }

  // Returns the beginning of an equivalent manual command: "kubectl -n shop".
  static std::string command_prefix(const plan::ExecutorSpec& spec);

 private:
  base::Result<base::Json> run_json(const std::vector<std::string>& args,
                                    const std::string& input = {});
  base::Result<void> remove_if(const base::Json& object,
                               const base::Json& preconditions,
                               std::optional<std::chrono::seconds> grace);

  std::vector<std::string> base_command_;
  bool may_be_starting(const std::string& request, const std::string& errors) const;

  std::string scope_;
  std::set<std::string> succeeded_requests_;  // requests that succeeded before: "get pod"
  std::optional<std::chrono::steady_clock::time_point> last_outage_;
};

// Converts an error message of kubectl to an Error. Pure.
base::Error kubectl_error(const std::string& errors);

// Returns whether the message means that the API server is temporarily unavailable. Pure.
bool is_unavailable(const std::string& errors);

}  // namespace platform
