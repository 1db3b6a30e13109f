// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "broker/accounts/account_rules.h"
#include "broker/dispatch/connection_handle.h"
#include "broker/protocol/headers.h"
#include "broker/protocol/writer.h"
#include "broker/subjects/subscription.h"

#include <optional>
#include <string>
#include <string_view>

// Records the path of a message through this server, if a header requests it: the source, subject
// rewrites, and each destination with the reason if it was not served. Each server on the path
// publishes its own events.
//
//   HPUB orders with "Nats-Trace-Dest: trace"
//   MSG trace: {"server":{…},"request":{…},"hops":1,"events":[{"type":"in","subj":"orders",…},
//     {"type":"eg","kind":0,"cid":8,"sub":"orders",…},{"type":"eg","kind":1,"hop":"1",…}]}
//
// Source: nats-server 2.11 server/msgtrace.go; observed on 2.15.1
namespace broker {

inline constexpr std::string_view kTraceDestHeader = "Nats-Trace-Dest";
inline constexpr std::string_view kTraceDisabled = "trace disabled";
inline constexpr std::string_view kTraceHopHeader = "Nats-Trace-Hop";

struct TraceOptions {
  // Subject for the events; empty: none, and tracing is disabled on other servers.
  std::string to = {};
  bool only = false;  // trace only, without delivery
};

// Parses a message's trace headers. Returns nullopt if the message is not traced. A W3C traceparent
// header triggers a trace only if `account` has a trace destination and `random_percent` (0 to 99)
// is below the account's sampling rate.
std::optional<TraceOptions> parse_trace_options(std::string_view headers,
                                                const TraceRules& account,
                                                std::uint64_t random_percent);

// Fast check whether parse_trace_options() is needed; called for every message with headers.
inline bool may_have_trace_header(std::string_view headers) {
  constexpr std::size_t kFirstLine = std::string_view("NATS/1.0\r\n").size();
  constexpr std::size_t kShortest = std::string_view("traceparent:").size();
  for (std::size_t at = kFirstLine; at + kShortest < headers.size(); ++at) {
    const std::string_view line = headers.substr(at, kTraceDestHeader.size());
    if (line == kTraceDestHeader || ((line[0] | 0x20) == 't' && (line[5] | 0x20) == 'p'))
      return true;
    at = headers.find('\n', at);
    if (at == std::string_view::npos) return false;
  }
  return false;
}

// Sets the header that stops the trace. `body` holds the new body.
void disable_trace(OutgoingMessage& message, MessageBody& body);

// Not thread-safe.
class MessageTrace {
 public:
  MessageTrace(TraceOptions options,
               const ConnectionHandle& by,
               std::string_view account,
               const OutgoingMessage& message);

  bool only() const { return options_.only; }

  const std::string& to() const { return options_.to; }

  // These methods append a trace event. `reason` describes a failure and is empty on success.
  void refused(std::string reason);
  void mapped(std::string_view to);
  void exported(const std::string& account, std::string_view to);
  void service_imported(const std::string& account, std::string_view from, std::string_view to);
  void delivered(const Subscription& subscription,
                 const std::string& account,
                 std::string_view reason);

  // Records a delivery to another server and sets the hop header; "2.1" is the first server that
  // hop 2 forwarded to. `body` stores the rewritten message. Returns false if the message must not
  // be sent because it is trace-only and the peer does not support tracing.
  bool forwarded(const ConnectionHandle& to, OutgoingMessage& message, MessageBody& body);

  // Returns the events as JSON, without "server".
  base::Json report() const;

 private:
  base::Json& add(std::string_view type);

  const TraceOptions options_;
  const std::string account_;
  std::string hop_;  // hop of this server; empty: the message was published here
  int hops_ = 0;
  base::Json request_;
  base::Json::Array events_;
};

}  // namespace broker
