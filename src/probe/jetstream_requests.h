// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

// The JetStream client protocol, as natsctl's own test clients speak it. No I/O.
// Source: docs.nats.io/reference/reference-protocols/nats_api_reference
namespace probe {

struct ApiRequest {
  std::string operation;  // such as "STREAM.INFO.ORDERS"
  base::Json payload = {};

  std::string subject() const { return "$JS.API." + operation; }
};

// Creates a durable consumer, or an ephemeral one if `config` has no durable name.
ApiRequest create_consumer(const std::string& stream, const base::Json& config);

// A pull request. `options` has its batch size and limits.
ApiRequest pull_messages(const std::string& stream,
                         const base::Json& consumer_config,
                         base::Json options);

// Returns whether the `error` of a response would recur if the request were repeated.
bool is_final_error(const base::Json& error);

// Returns whether a push consumer waits for an empty message on this reply subject.
bool is_flow_control(std::string_view reply);

// What the reply subject of a delivery says about it.
struct Delivery {
  std::string stream;
  std::string consumer;
  std::uint64_t attempt = 0;   // 1 for the first delivery
  std::uint64_t sequence = 0;  // in the stream
  std::uint64_t consumer_sequence = 0;
  std::uint64_t pending = 0;
};

// Reads both formats of the subject. Returns nullopt for any other subject.
std::optional<Delivery> parse_ack_subject(const std::string& reply);

}  // namespace probe
