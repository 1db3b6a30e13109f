// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "playbook/playbook.h"

#include <string>
#include <vector>

// The options of `natsctl repair`. They are stored as step arguments so that they are journaled.
namespace playbook {

inline constexpr const char* kRepair = "repair";  // playbook name

struct RepairOptions {
  // The servers that hold a known-good replica, as given with --good. Each entry is either
  // "SERVER", which applies to all streams, or "STREAM=SERVER", as in "APP/ORDERS=n1".
  std::vector<std::string> good;
  std::vector<std::string> peers;  // names or IDs of the peers to remove

  // Returns the server specified as holding the stream's good replica, or "" if there is none.
  std::string good_server(const std::string& stream_path) const;

  // Returns whether the operator passed --good STREAM=SERVER for this particular stream.
  bool names_stream(const std::string& stream_path) const;
};

void add_arguments(Playbook& playbook, const RepairOptions& options);
RepairOptions repair_options_of(const Steps& steps);

}  // namespace playbook
