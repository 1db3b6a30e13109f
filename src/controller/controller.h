// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"
#include "upgrade/settings.h"

#include <string>

namespace controller {

inline constexpr int kMetricsPort = 8080;
inline constexpr int kWebhookPort = 8443;

struct ControllerOptions {
  plan::ExecutorSpec kubernetes;
  std::string listen;       // the address for the metrics and the webhook; empty: it serves neither
  std::string certificate;  // PEM files of the webhook; empty: there is none
  std::string key;
  std::string eviction_timeout = "10m";
  std::string
      lease;  // the Lease of the leader election, and the Deployment; empty: this is the only replica
};

// `natsctl controller`: serves the StatefulSets of a namespace until a signal. Returns the exit code.
int run_controller(const upgrade::Settings& settings, const ControllerOptions& options);

struct WaitOptions {
  plan::ExecutorSpec kubernetes;
  std::string stateful_set;
  std::string deadline = "1h";
};

// `natsctl wait`: waits until the controller has rolled out the present template, has refused it, or has
// failed. Returns the exit code.
int wait_for_controller(const upgrade::Settings& settings, const WaitOptions& options);

}  // namespace controller
