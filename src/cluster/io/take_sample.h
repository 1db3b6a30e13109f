// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "cluster/io/monitoring_client.h"
#include "cluster/sample.h"
#include "cluster/sample_history.h"

#include <string>

namespace cluster {

enum class Connections { one, several };

// Polls one node once: varz, connz, routez and healthz; gatewayz, leafz and jsz if the server uses
// these features.
//
// A response that is invalid or does not arrive within a second leaves its part of the sample empty
// and sets `error`. If the server does not respond at all, the remaining endpoints are skipped.
// Blocks for about three seconds at most, plus the time of a large jsz.
//
// jsz lists every stream and consumer, page by page, and is expensive for the server. A small
// response is fetched with every poll. One with 2,000 consumers is fetched every eight seconds, or
// every two seconds while a caller waits (SampleHistory::hurry_jetstream).
//
// With several connections, a distant server gets its requests at the same time. A poll then takes
// one round trip if the server was healthy at the previous one.
Sample take_sample(MonitoringClient& server,
                   const std::string& node,
                   SampleHistory& history,
                   const base::Clock& clock,
                   Connections connections = Connections::several);

}  // namespace cluster
