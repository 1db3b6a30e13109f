// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "parity/exercise.h"

#include <functional>
#include <string>
#include <vector>

namespace parity {

// The layouts that an operation runs in.
enum class Spread {
  one_route,     // between two servers of the target
  all_routes,    // also on one server, and in each direction between the two versions
  one_stream,    // an R1 stream in files
  both_stores,   // also one in memory
  streams,       // an R1 stream in files, and a replicated one
  all_stores,    // all three
  all_streams,   // also a stream on the old server
  mixed_stream,  // a stream with replicas on both versions
};

// A short script of client requests. It records what it observes, and expects nothing in particular:
// the running version defines what is right. Its results must not depend on timing.
struct Operation {
  std::string name;  // the subject of a finding, such as "queue-groups"
  Spread spread = Spread::streams;
  std::function<void(Exercise&)> run;
  int api_level = 0;         // the JetStream API level that it needs
  bool is_slow = false;      // it waits for the server's timers, so it starts first
  std::string variant = {};  // tells operations of one name apart, in place of the layout's text
};

using Operations = std::vector<Operation>;

Operations core_operations(const Usage& usage);
Operations stream_operations();
Operations consumer_operations();
Operations copy_operations();
Operations cluster_operations(const Usage& usage);
Operations mqtt_operations();

// Returns the operations for a cluster whose running version has this API level, the most basic first.
Operations operations_for(const Usage& usage, int api_level);

std::vector<Layout> layouts_of(Spread spread, const Usage& usage);

inline bool needs_jetstream(Spread spread) {
  return spread != Spread::one_route && spread != Spread::all_routes;
}

}  // namespace parity
