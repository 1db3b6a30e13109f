// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "discover/discover.h"

#include <string>
#include <vector>

namespace discover {

// Where `discover` searches for servers, and what it writes.
struct DiscoverOptions {
  std::vector<std::string> urls;
  std::vector<std::string> hosts;  // reached over ssh
  std::string ssh_config;
  bool sudo = false;
  std::vector<std::string> containers;
  std::string project;  // Compose project
  bool update_compose = false;
  bool podman = false;
  std::string socket;
  std::string stateful_set;
  plan::ExecutorSpec kubernetes;  // access to the Kubernetes cluster
  std::string out;
  std::string snapshot;  // file for a snapshot instead of a plan
  std::string version;
  std::string binary;
  std::string image;
};

// Returns whether the URL is a client URL: nats:// or tls://.
bool is_client_url(const std::string& url);

// Inspects every server that `options` names: by monitoring port, through the system account (with
// the login `system`), on hosts over ssh, in containers and in Pods. Read-only. The error names the
// first source that failed; ErrorCode `invalid` if `options` names none.
base::Result<std::vector<DiscoveredServer>> find_running_servers(const DiscoverOptions& options,
                                                                 const plan::Auth& system);

}  // namespace discover
