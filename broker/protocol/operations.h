// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

// Parsed protocol operations. All string views point into the bytes passed to the parser.
//
//   PUB orders.eu _INBOX.1 5\r\nhello\r\n
//       verb pub, subject "orders.eu", reply "_INBOX.1", body "hello"
//   HPUB s 12 14\r\nNATS/1.0\r\n\r\nhi\r\n
//       verb hpub, header_bytes 12, body "NATS/1.0\r\n\r\nhi"
//   RMSG $G s + r q1 q2 2\r\nhi\r\n
//       verb rmsg, account "$G", reply "r", queues "q1 q2"
//
// Source: nats-server server/parser.go; docs.nats.io/reference/reference-protocols/nats-protocol
namespace broker {

enum class Verb : std::uint8_t {
  // Both directions.
  ping,
  pong,
  info,
  connect,
  ok,
  err,
  // From clients.
  pub,
  hpub,
  sub,
  unsub,
  // From routes and leaf nodes.
  rs_plus,
  rs_minus,
  ls_plus,
  ls_minus,
  rmsg,
  hmsg,
  lmsg,
  // From gateways, in addition to those of routes.
  a_plus,
  a_minus,
};

std::string_view to_string(Verb verb);  // "PUB", "RS+"

// The parser does not reset members that a verb does not use: they keep their previous value.
struct Operation {
  Verb verb = Verb::ping;

  std::string_view subject = {};  // pub hpub sub rs± ls± rmsg hmsg lmsg
  std::string_view reply = {};    // pub hpub rmsg hmsg lmsg; empty: none
  std::string_view queue = {};    // sub rs± ls±; empty: none
  std::string_view sid = {};      // sub unsub
  std::string_view account = {};  // rs± ls± rmsg hmsg lmsg a±
  std::string_view origin = {};   // ls± lmsg: the leaf node's cluster
  // For RMSG, HMSG and LMSG: the space-separated queue groups to deliver to (see scan.h).
  std::string_view queues = {};
  std::string_view text = {};  // info connect: the JSON; err: the text without quotes

  // For UNSUB: the auto-unsubscribe limit, or 0 to unsubscribe immediately. For RS+ and LS+ with a
  // queue: the queue weight.
  std::int64_t number = 0;

  // For PUB, HPUB, RMSG, HMSG and LMSG: the headers followed by the payload.
  std::string_view body = {};
  std::size_t header_bytes = 0;  // size of the headers in body; 0: none

  // For messages: everything after the subject and its space, "[reply] 5\r\nhello\r\n",
  // which can be forwarded unchanged. Empty if the line does not have the usual format.
  std::string_view tail = {};

  // For messages: true if the previous operation in the same input was a message with the same
  // subject and account, so its lookup results can be reused.
  bool same_subject = false;

  // The control line without CRLF, for trace logs.
  std::string_view line = {};
};

// Reassigns the fields of an LS- from a peer that includes the origin cluster. The parser cannot
// tell that form apart from an LS- with a queue name.
void move_origin(Operation& lost_interest);

}  // namespace broker
