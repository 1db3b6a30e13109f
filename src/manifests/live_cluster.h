// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "manifests/workload.h"

#include <optional>
#include <string>
#include <vector>

// Reads a running cluster through the Kubernetes API. The plan's members must be Pods.
namespace manifests {

base::Result<Workload> fetch_workload(const plan::Plan& plan);
platform::GetSource source_reader(const plan::Plan& plan);  // of ConfigMaps and Secrets

// Returns the command that runs `nats-server -t` in a member's Pod, on the config in its standard input.
// Returns nullopt if the user may not execute commands there.
std::optional<std::vector<std::string>> config_test_in_pod(const plan::Plan& plan);

}  // namespace manifests
