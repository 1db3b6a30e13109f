// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"
#include "broker/subjects/subject_transform.h"

#include <cstdint>
#include <optional>
#include <string>

// Service imports between two accounts.
namespace broker {

class Account;

// The number of responses to a request. Source: nats-server server/accounts.go (ServiceRespType)
enum class ResponseType : std::uint8_t {
  single,   // one; later responses are dropped
  stream,   // any number, up to the first empty one
  chunked,  // same as stream
};

// The information about the requester that a service receives.
enum class RequestorDetail : std::uint8_t {
  account,             // account name and round-trip time
  account_and_server,  // account and server; for services of the system account
  everything,          // full client information; the import has `share` set
};

// Default inactivity timeout of a stream of responses. Source: nats-server server/accounts.go
inline constexpr base::nanoseconds kResponseThreshold = std::chrono::minutes(2);

// Sampling rate of service latency, and the subject to which the measurements are published.
struct LatencySampling {
  int percent = 100;         // 0: only requests with tracing headers
  std::string subject = {};  // in the exporting account

  bool operator==(const LatencySampling&) const = default;
};

// A resolved service import: forwards requests from the importing to the exporting account under
// another subject, with a reply subject that routes responses back.
//
//   B imports "svc.a" of A as "my.a":   PUB my.a inbox.1  in B  is  MSG svc.a _R_.hpyFmb.1  in A
//
// Immutable; shared by subscriptions and worker threads.
struct ActiveServiceImport {
  Account* from = nullptr;   // importing account; null: this routes responses back
  Account* to = nullptr;     // exporting account
  std::string subject = {};  // in the exporting account; empty: unchanged
  RequestorDetail disclosure = RequestorDetail::account;
  ResponseType response = ResponseType::single;
  base::nanoseconds threshold = kResponseThreshold;
  // Maps the local subject to the exporting account's subject. Overrides `subject` if set.
  std::optional<SubjectTransform> to_exporter = {};
  std::string service = {};  // the subject of the export
  std::optional<LatencySampling> latency = {};
  // Whether a message trace started in the importing account may continue into the exporting one.
  bool allow_trace = false;

  bool operator==(const ActiveServiceImport&) const = default;
};

}  // namespace broker
