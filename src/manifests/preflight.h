// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/io/poller.h"
#include "manifests/workload_checks.h"

#include <vector>

// Runs the rows of checks::check_table() that the controller's `reload` or `restart` would run, except
// for those that need the new Pods.
namespace manifests {

struct Preflight {
  const plan::Plan& plan;  // has the next release
  const Workload& next;
  const std::vector<ServerChange>& servers;  // those that remain
  const cluster::Snapshot& now;
  cluster::Poller* poller;  // nullptr with a snapshot, and then there is no I/O
  bool restarts;
};

// Returns whether the server's config or one of its TLS files changes.
bool has_new_files(const ServerChange& server);

findings::Findings run_preflight(const Preflight& preflight);

}  // namespace manifests
