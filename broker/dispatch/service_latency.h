// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "broker/accounts/pending_responses.h"

#include <optional>
#include <random>
#include <string>
#include <string_view>

// Service latency: one message to the exporter for each sampled request.
//
//   {"type":"io.nats.server.metric.v1.service_latency","id":"…","timestamp":"…","status":200,
//    "requestor":{…},"responder":{…},"start":"…","service":1000,"system":20,"total":2020}
//
// Durations are in nanoseconds. The requester's server takes the sample. If the responder is
// connected to another server, that server sends its half, "m2", in the system account on
// "$SYS.LATENCY.M2.<hash>", and the requester's server merges both. Source: nats-server
// server/accounts.go (ServiceLatency, shouldSample, sendTrackingLatency)
namespace broker {

// Decides whether to measure a request's latency. Returns the tracing headers as JSON if they
// triggered the measurement, an empty string if the request was sampled at random, or nullopt if it
// is not sampled.
std::optional<std::string> latency_sample_headers(const LatencySampling& latency,
                                                  std::string_view headers,
                                                  std::minstd_rand& random);

// Returns the server name hash, such as "k8sT2mQ0", used in the subject on which that server
// receives latency measurements.
std::string latency_hash(const std::string& server_name);

// Returns whether `reply` ends with a server hash and ".T", which marks a request sampled for
// latency.
bool is_sampled_reply(std::string_view reply);

// Cheap pre-check for is_sampled_reply(). Also matches reply subjects with a gateway prefix.
inline bool may_be_sampled(std::string_view reply) {
  return reply.ends_with(".T");
}

// Returns "$SYS.LATENCY.M2.<hash>" for the reply subject of a sampled request.
std::string latency_subject(std::string_view reply);

// Builds the latency event for an answered request. `responder` is the responder's client info as
// JSON, or empty if the responder is connected to another server.
base::Json latency_answered(const LatencySample& request,
                            std::string_view responder,
                            base::WallTime now);

// Builds the latency event for a failed request. `status` is 400 (no reply subject), 408 (requester
// gone), 503 (no responders) or 504 (timeout).
base::Json latency_failed(const LatencySample& request, int status, base::WallTime now);

// Merges the latency measurements taken on the requester's and the responder's servers.
base::Json latency_merged(const base::Json& requester_half,
                          const base::Json& half,
                          base::WallTime now);

// Builds the partial latency measurement that the responder's server sends:
// {"account","req_id","m2":{…}}.
base::Json latency_half(const std::string& account,
                        std::string_view reply,
                        std::string_view responder,
                        base::WallTime received,
                        base::WallTime now);

}  // namespace broker
