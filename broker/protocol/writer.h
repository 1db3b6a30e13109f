// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/protocol/operations.h"

#include <cstddef>
#include <cstdint>
#include <string_view>

// Serializes messages for clients and servers. Pure functions without allocation.
//
// Each writer needs at most max_message_size() bytes at `to` and returns the end of the written
// data:
//
//   char* to = chunk.reserve(max_message_size(...));
//   chunk.advance(write_msg(to, ...) - to);
namespace broker {

// An outgoing message. `body` contains headers and payload.
struct OutgoingMessage {
  // Wraps a received message for forwarding.
  static OutgoingMessage of(const Operation& operation) {
    return {
        operation.subject, operation.reply, operation.body, operation.header_bytes, operation.tail};
  }

  std::string_view subject = {};
  std::string_view reply = {};
  std::string_view body = {};
  std::size_t header_bytes = 0;

  // The raw reply subject, sizes and body as received (see Operation::tail). If empty, they are
  // serialized from the members above. Change those members only through the functions below, to
  // keep `tail` consistent.
  std::string_view tail = {};

  void set_reply(std::string_view other) {
    reply = other;
    tail = {};
  }

  void set_body(std::string_view other, std::size_t new_header_bytes) {
    body = other;
    header_bytes = new_header_bytes;
    tail = {};
  }

  void drop_headers() { set_body(body.substr(header_bytes), 0); }
};

// Returns the max size of a message in any format; `extra` is the total size of sid, account,
// origin and queue names.
inline std::size_t max_message_size(const OutgoingMessage& message, std::size_t extra) {
  return message.subject.size() + message.reply.size() + message.body.size() + extra + 64;
}

// Writes "MSG subject sid [reply] size\r\nbody\r\n", or HMSG if there are headers.
char* write_msg(char* to, const OutgoingMessage& message, std::string_view sid);

// Writes MSG without the headers, for clients that sent headers:false.
char* write_stripped_msg(char* to, const OutgoingMessage& message, std::string_view sid);

// Writes "RMSG account subject [reply] size", with queues "RMSG account subject + reply q1 q2 size"
// or "RMSG account subject | q1 q2 size"; HMSG if there are headers. `queues` are separated by
// single spaces. Here and below, the account is empty on dedicated routes.
char* write_rmsg(char* to,
                 const OutgoingMessage& message,
                 std::string_view account,
                 std::string_view queues);

// For leaf connections: "LMSG subject [reply] size", with queues as in RMSG; HMSG if there are
// headers.
char* write_lmsg(char* to, const OutgoingMessage& message, std::string_view queues);

// For messages from leaf nodes of the cluster `origin` to routes: "LMSG origin account subject
// [receivers] header-size size". The header size is present even if it is 0.
char* write_origin_lmsg(char* to,
                        const OutgoingMessage& message,
                        std::string_view origin,
                        std::string_view account,
                        std::string_view queues);

// The "no responders" reply: headers without payload. Source: nats-server 2.9-2.11 server/client.go
// (sendReplyErrMsg...); 2.12+ adds Nats-Subject.
inline constexpr std::string_view kNoRespondersHeader = "NATS/1.0 503\r\n\r\n";

inline constexpr std::string_view kOk = "+OK\r\n";
inline constexpr std::string_view kPing = "PING\r\n";
inline constexpr std::string_view kPong = "PONG\r\n";

}  // namespace broker
