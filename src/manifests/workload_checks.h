// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "findings/finding.h"
#include "manifests/server_setup.h"

#include <optional>
#include <string>
#include <vector>

// The checks of a changed StatefulSet that no config shows. No I/O.
namespace manifests {

extern const findings::Kind kVariablesChanged;

// One server, before and after the change.
struct ServerChange {
  const plan::Node& node;
  ServerSetup current;
  ServerSetup next;
};

// Where a directory of the server's container is stored.
struct StoreLocation {
  std::string volume;  // "claim nats-js"
  std::string path;    // inside the volume

  bool operator==(const StoreLocation&) const = default;
};

// Returns nullopt if the directory does not outlive its Pod.
std::optional<StoreLocation> locate_store(const Workload& workload, const std::string& directory);

// Returns the error for a scale-down that removes the Pods `leaving`, of which `holders` have streams.
findings::Finding refuse_scale_down(const platform::StatefulSet& set,
                                    const std::vector<std::string>& holders,
                                    const std::vector<std::string>& leaving);

findings::Findings check_replicas(const Workload& current,
                                  const Workload& next,
                                  const plan::Plan& plan,
                                  const cluster::Snapshot& now);

// Reports ConfigMaps, Secrets and keys that are missing or unknown.
findings::Findings check_sources(const Workload& next);

// Reports a store that moves, a drain that is cut short, unknown flags, changed variables and a memory
// limit that is too low. Says nothing about what the current workload has already.
findings::Findings check_server(const Workload& current,
                                const Workload& next,
                                const ServerChange& server,
                                const cluster::Sample* sample);

}  // namespace manifests
