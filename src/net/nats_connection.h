// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "base/units.h"
#include "plan/plan.h"

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

// NATS client connection. The only module that uses libnats, the official C client.
namespace net {

using Headers = std::vector<std::pair<std::string, std::string>>;

struct Message {
  std::string subject;
  std::string reply;
  std::string data;
  bool no_responders = false;  // the server reports that there are no responders
};

// Called by libnats's threads. Callbacks must be short and must not call the connection.
struct ConnectionEvents {
  std::function<void()> lame_duck = [] {};  // the server is in lame duck mode
  std::function<void()> disconnected = [] {};
  std::function<void()> reconnected = [] {};
  std::function<void()> closed = [] {};  // permanently closed
};

// What natsctl has generated for a server of its own.
struct GeneratedLogin {
  std::string password = {};   // of ConnectSettings::auth.user
  std::string authority = {};  // PEM of a CertificateAuthority; empty: the server has no TLS
};

struct ConnectSettings {
  // none: the connection is closed with its server; library: the library's defaults (60 attempts, 2
  // s apart); forever: unlimited attempts.
  enum class Reconnect { none, library, forever };

  std::vector<std::string> servers;  // "nats://127.0.0.1:4222"
  std::string name;                  // shown in /connz
  plan::Auth auth;
  GeneratedLogin generated = {};
  Reconnect reconnect = Reconnect::library;
  base::nanoseconds timeout = std::chrono::seconds(2);  // connect timeout
  ConnectionEvents events;
  // publish() writes to the socket itself. Otherwise libnats collects messages for a millisecond,
  // which delays each of a series of requests.
  bool is_unbuffered = false;
};

// Thread-safe. The WaitContext of the thread cancels a request.
class NatsConnection {
 public:
  // Finds out by itself whether the servers have `handshake_first`. Therefore a server that does not
  // respond takes twice the timeout. Connects through the dialer. If that needs a tunnel, the
  // servers that the cluster advertises are out of reach, and are ignored.
  static base::Result<std::unique_ptr<NatsConnection>> open(const ConnectSettings& settings);
  virtual ~NatsConnection() = default;

  // Writes to the connection's buffer, which is sent by the next flush() at the latest.
  virtual base::Result<void> publish(const std::string& subject,
                                     std::string_view data,
                                     const std::string& reply = {},
                                     const Headers& headers = {}) = 0;

  // Blocks until the server answers a PING, which confirms all earlier publishes and subscriptions.
  virtual base::Result<void> flush(base::nanoseconds timeout) = 0;

  // Calls `handler` on a thread of this subscription until the connection is closed.
  virtual base::Result<void> subscribe(const std::string& subject,
                                       const std::string& queue,
                                       std::function<void(const Message&)> handler) = 0;

  // ErrorCode::not_found if there are no responders.
  base::Result<Message> request(const std::string& subject,
                                std::string_view data,
                                base::nanoseconds timeout);

  // Sends one request and collects responses until there are `max_responses` or the timeout
  // expires. No response gives an empty list; ErrorCode::not_found if there are no responders.
  virtual base::Result<std::vector<Message>> request_many(const std::string& subject,
                                                          std::string_view data,
                                                          std::size_t max_responses,
                                                          base::nanoseconds timeout) = 0;

  // URL of the connected server, without a password; empty while disconnected.
  virtual std::string server() const = 0;

  virtual std::string server_id() const = 0;  // ID of the connected server

  // Stops receiving, lets the handlers process pending messages, sends what they published and
  // closes the connection. Blocks for at most `timeout`.
  virtual void drain(base::nanoseconds timeout) = 0;
  virtual void close() = 0;
};

// Returns a subject for responses that other clients cannot guess. Each request has such a subject, too.
std::string new_inbox();

// "nats://127.0.0.1:4222"
std::string client_url(const plan::Address& address);

// Returns the URL under which the dialer knows the node's client port.
std::string client_url(const plan::Node& node);

}  // namespace net
