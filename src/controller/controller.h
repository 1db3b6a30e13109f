// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/settings.h"
#include "plan/plan.h"

#include <string>

namespace controller {

inline constexpr int kMetricsPort = 8080;
inline constexpr int kWebhookPort = 8443;

struct ControllerOptions {
  plan::ExecutorSpec kubernetes;
  std::string listen;       // address for metrics and the webhook; empty disables both
  std::string certificate;  // PEM file for the webhook; empty disables the webhook
  std::string key;
  int webhook_port = kWebhookPort;
  std::string eviction_timeout = "10m";
  std::string lease;  // name of the Lease and the Deployment; empty disables leader election
};

// Implements `natsctl controller`: manages the labeled StatefulSets in a namespace until
// interrupted by a signal. Returns the exit code.
int run_controller(const commands::Settings& settings, const ControllerOptions& options);

struct WaitOptions {
  plan::ExecutorSpec kubernetes;
  std::string stateful_set;
  std::string deadline = "1h";
};

// Implements `natsctl wait`: blocks until the servers run the current Pod template and are healthy,
// or until the controller reports a refusal, a failure or unhealthy servers. Returns the exit code.
int wait_for_controller(const commands::Settings& settings, const WaitOptions& options);

}  // namespace controller
