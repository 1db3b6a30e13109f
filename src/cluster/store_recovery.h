// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"

#include <string>

// A starting server opens its monitoring port, restores its streams and consumers from disk, and
// only then accepts routes and clients. With a large store, that takes hours. The counts in /jsz
// grow meanwhile, but they show no progress within one stream. No I/O.
// Source: nats-server server/server.go, Server.Start.
namespace cluster {

bool is_recovering_store(const Sample& sample);

// Returns, for example, "n2 is recovering its store: 8 of 10 streams". The total comes from the
// other servers, which do not know the R1 streams of `sample`.
std::string describe_store_recovery(const Sample& sample, const Snapshot& now);

}  // namespace cluster
