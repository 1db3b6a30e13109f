// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace nats {

// The parts of a subject such as "$JS.API.CONSUMER.DURABLE.CREATE.ORDERS.WORKER".
// Source: nats-server server/jetstream_api.go, the JSApi constants.
struct ApiSubject {
  std::string operation;  // "CONSUMER.DURABLE.CREATE"
  std::string stream;     // empty if the operation has none
  std::string consumer;   // likewise
};

// Returns nullopt for a subject outside of the JetStream API.
std::optional<ApiSubject> parse_api_subject(std::string_view subject);

}  // namespace nats
