// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "cluster/io/monitoring_client.h"
#include "cluster/sample.h"
#include "cluster/sample_history.h"

#include <string>

namespace cluster {

enum class Connections { one, several };

// `reuse` sends no request for /healthz, provided that the same process responds and was healthy in
// the previous poll. A server that is recovering is therefore never taken for healthy.
enum class HealthCheck { full, reuse };

struct PollOptions {
  Connections connections = Connections::several;
  HealthCheck health = HealthCheck::full;
};

// Polls a node once: varz, connz, routez and healthz, plus gatewayz, leafz and jsz if the server
// uses those features.
//
// A response that is invalid or takes more than a second leaves its part of the sample empty and
// sets `error`. If the server does not respond at all, the remaining endpoints are skipped. Blocks
// for at most about three seconds, plus the time needed to fetch a large jsz.
//
// jsz lists every stream and consumer, and is expensive for the server. A small response is fetched
// on every poll. With 2,000 consumers it is fetched every twelve seconds, unless a caller needs it
// sooner (SampleHistory::require_jetstream_after()). After a slow jsz, the other endpoints are
// polled again, so that the sample is not outdated on arrival.
//
// With Connections::several, requests to a high-latency server are sent concurrently. A poll then
// takes one round trip, provided that the server was healthy in the previous poll.
Sample take_sample(MonitoringClient& server,
                   const std::string& node,
                   SampleHistory& history,
                   const base::Clock& clock,
                   PollOptions options = {});

}  // namespace cluster
