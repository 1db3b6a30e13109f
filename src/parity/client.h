// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "net/nats_connection.h"
#include "parity/connection.h"
#include "parity/transcript.h"

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace parity {

struct Message {
  std::string subject = {};
  std::string reply = {};
  std::string data = {};
  net::Headers headers = {};
  std::string status = {};  // such as "404 No Messages"; empty for a regular message

  std::string header(std::string_view name) const;  // the first value, or an empty string
};

using Messages = std::vector<Message>;

// Sets the status and the headers of `message` from a block that begins with "NATS/1.0".
void parse_headers(std::string_view block, Message& message);

// A synchronous NATS client that shows exactly what the server sends. A client library would hide
// some of that: it enforces limits itself, and consumes status messages and errors.
//
// Messages wait in queues. Each subscription has one, and so has each subject from new_inbox().
// Failures go to the transcript, after which every call returns at once. Not thread-safe.
// Source: docs.nats.io/reference/reference-protocols/nats-protocol
class Client {
 public:
  using Queue = std::string;

  Client(Transcript& transcript, std::optional<Connection> connection, std::string inbox);

  // Sends CONNECT with these fields, and subscribes to the inbox. Returns whether the server accepted
  // the client. If it did not, take_errors() has its reason.
  bool log_in(const base::Json& fields);

  const base::Json& info() const { return info_; }

  Queue subscribe(const std::string& subject, const std::string& group = {});
  void unsubscribe(const Queue& subscription, int after_messages = 0);

  // Returns a subject for responses, which is also their queue. It is of no use for a consumer, whose
  // deliveries do not name it.
  Queue new_inbox();

  void publish(const std::string& subject,
               std::string_view data,
               const std::string& reply = {},
               const net::Headers& headers = {});
  void send(std::string_view protocol);

  // Waits until the server has processed everything sent so far. Returns false if the server has
  // closed the connection, which is not a failure.
  bool flush();

  Message request(const std::string& subject,
                  std::string_view data,
                  const net::Headers& headers = {});

  // Waits for the next message. A timeout is a failure.
  Message next(const Queue& queue);
  Messages next(const Queue& queue, std::size_t count);

  // Like next(), but a timeout is not a failure.
  std::optional<Message> poll(const Queue& queue, base::nanoseconds timeout);

  // These return what has been received so far.
  Messages take(const Queue& queue);
  std::vector<std::string> take_errors();  // the texts of -ERR

 private:
  bool read_until(base::Time deadline, const std::function<bool()>& is_done);
  void report_failure();
  void parse();
  bool parse_message(std::string_view line, std::size_t& at);

  Transcript& transcript_;
  std::optional<Connection> connection_;  // unset once it is closed
  const std::string inbox_;
  base::Json info_;
  std::string input_;
  std::map<Queue, std::deque<Message>> queues_;
  std::vector<std::string> errors_;
  int last_id_ = 0;
  int awaited_pongs_ = 0;
};

}  // namespace parity
