// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "cluster/sample.h"

#include <string>
#include <vector>

namespace parity {

// A combination of a stream's and a consumer's settings. It has no names, subjects or limits of the
// real ones.
struct StreamKind {
  base::Json stream;
  base::Json consumer;

  bool operator==(const StreamKind&) const = default;
};

// The features of a cluster that decide what is tested.
struct Usage {
  bool is_clustered = false;
  bool has_jetstream = false;
  bool has_websocket = false;
  bool has_mqtt = false;
  std::size_t max_payload = 1024 * 1024;
  std::vector<StreamKind> kinds = {};  // the most common first
};

// No I/O.
Usage find_usage(const cluster::Snapshot& now);

}  // namespace parity
