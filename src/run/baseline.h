// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "cluster/sample.h"

namespace run {

// Serializes the pre-change cluster state for the journal. Streams and consumers are arrays of
// numbers, because there may be thousands of them:
//
//   {"A": {"server_id": "NA…", "version": "2.10.27", "clients": 3, …, "has_jetstream": true},
//    "":  {"jetstream": {"peers": ["A", "B", "D"],
//                        "streams": {"APP/ORDERS": [messages, first_seq, last_seq, …]},
//                        "consumers": {"APP/ORDERS/DUR": [ack_floor, …]}}}}
base::Json to_json(const cluster::Baseline& baseline);
cluster::Baseline baseline_from_json(const base::Json& json);

// Serializes the state before `node` stopped for a run record, which has `used_bytes` without it.
// Keeps the streams that fit with their consumers, first those that have their only copy on `node`.
base::Json to_record_json(const cluster::JetStreamBaseline& at_stop,
                          const std::string& node,
                          std::size_t used_bytes);
cluster::JetStreamBaseline jetstream_from_json(const base::Json& json);

}  // namespace run
