// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "controller/inputs.h"
#include "platform/kubernetes/controller_status.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace controller {

// What the controller has learned about a StatefulSet, and cannot read from Kubernetes or the servers
// later. It is stored in an annotation, so it survives a restart of the controller. No I/O.
struct History {
  // The format of all the controller's annotations. Format 0 had no history (earlier_status.h), and
  // format 1 had no number. Format 2 added `last_good_revision`.
  static constexpr std::int64_t kFormat = 2;

  // A run has refused the change, or has failed.
  struct Stop {
    platform::ControllerState state = platform::ControllerState::failed;
    std::string reason = {};
    std::string desired = {};  // it applies until Workload::desired() changes
  };

  // The last time that all servers ran the same inputs, and rejected no application.
  struct Baseline {
    Inputs inputs = {};
    base::WallTime config_loaded = {};  // a server that has loaded its config later has changed
    std::set<std::string> applications = {};
  };

  // See lockout.h.
  struct Lockout {
    Inputs inputs = {};  // when it began
    std::map<std::string, std::set<std::string>> applications =
        {};  // with the Pods that reject them
  };

  // What the server in a Pod has loaded.
  struct Server {
    std::string container = {};     // ID
    std::string variables = {};     // digest
    std::string certificates = {};  // Certificates::digest; empty if unknown
    std::optional<base::WallTime> expiry = {};
  };

  std::optional<Stop> stop = {};
  std::optional<Baseline> baseline = {};
  std::optional<Lockout> lockout = {};
  std::map<std::string, Server> servers = {};  // by Pod
  std::string variables = {};                  // the digest of the variables in the last pass
  // A lockout from format 0, which knew only the template revision before the change that caused it.
  std::string last_good_revision = {};
  bool has_newer_format = false;  // the other members are then empty

  std::string text() const;
  static History read(const std::string& text);  // empty if the text is invalid
};

}  // namespace controller
