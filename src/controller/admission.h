// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "controller/evictions.h"
#include "controller/workload.h"

#include <functional>
#include <string>
#include <vector>

// The admission webhook. It delays the eviction of a NATS Pod until the Pod is safe to evict,
// rejects a scale-down that would lose streams, and keeps one controller replica available. As a
// mutating webhook, it lets server-side apply switch an existing StatefulSet to OnDelete.
// Requests are unauthenticated, so they are only trusted to identify a Pod or StatefulSet; all
// other state is read from the API server.
//
// Source: kubernetes.io/docs/reference/access-authn-authz/extensible-admission-controllers
namespace controller {

struct Admission {
  const std::vector<Workload>& workloads;
  Evictions& evictions;
  base::WallTime now;
  std::function<base::Result<std::int64_t>(const platform::Pod&)> count_streams;
  std::function<bool(const platform::Pod&)> is_on_draining_node;
  // Returns the Pods of all controller replicas. If `name` cannot be the name of a controller Pod,
  // returns an empty list without querying Kubernetes.
  std::function<std::vector<platform::Pod>(const std::string& name)> find_replicas;
};

// Returns the response to an AdmissionReview request.
base::Json answer_review(const base::Json& review, const Admission& admission);

// Fetches the stream count from the Pod's monitoring port, with a three-second timeout.
base::Result<std::int64_t> fetch_stream_count(const platform::Pod& pod);

}  // namespace controller
