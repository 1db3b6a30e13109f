// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace net {

// Returns whether a request to this subject of the JetStream API or the system account changes the
// cluster or its clients. The name of a stream can make it return true for a request that only reads.
// Source: nats-server server/jetstream_api.go, server/events.go
bool is_changing_request(std::string_view subject);

}  // namespace net
