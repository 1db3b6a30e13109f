// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "controller/evictions.h"
#include "controller/workload.h"

#include <functional>
#include <string>
#include <vector>

// The admission webhook. It holds up the eviction of a member, and refuses a count of replicas that would
// remove streams. It also keeps one replica of itself available. Anybody may send a request, so one only names a Pod or a
// StatefulSet, and all else comes from the API server.
//
// Source: kubernetes.io/docs/reference/access-authn-authz/extensible-admission-controllers
namespace controller {

struct Admission {
  const std::vector<Workload>& workloads;
  Evictions& evictions;
  base::WallTime now;
  std::function<base::Result<std::int64_t>(const platform::Pod&)> count_streams;
  std::function<bool(const platform::Pod&)> is_on_draining_node;
  // Returns the Pods of the controller if this may be the name of one.
  std::function<std::vector<platform::Pod>(const std::string& name)> find_replicas;
};

// Returns the AdmissionReview that answers this one.
base::Json answer_review(const base::Json& review, const Admission& admission);

// Asks the monitoring port of the Pod's server, for three seconds at most.
base::Result<std::int64_t> count_streams_of(const platform::Pod& pod);

}  // namespace controller
