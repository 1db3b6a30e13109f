// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "playbook/playbook.h"

#include <string>
#include <vector>

// What the operator says to `natsctl repair`. It becomes arguments of steps, and so is journaled.
namespace playbook {

inline constexpr const char* kRepair = "repair";  // the playbook

struct RepairOptions {
  // "SERVER" for all streams, or "STREAM=SERVER" with a stream as in an acceptance: "APP/ORDERS=n1".
  std::vector<std::string> good;
  std::vector<std::string> peers;  // to remove: names or peer IDs

  // Returns the server whose replica of the stream is the good one; empty: none was named.
  std::string good_server(const std::string& stream_path) const;

  // Returns whether an entry of `good` is for this stream in particular.
  bool names_stream(const std::string& stream_path) const;
};

void add_arguments(Playbook& playbook, const RepairOptions& options);
RepairOptions repair_options_of(const Steps& steps);

}  // namespace playbook
