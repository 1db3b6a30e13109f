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

// Callbacks for connection state changes. They run on libnats threads, so they must return quickly
// and must not call any method of the connection.
struct ConnectionEvents {
  std::function<void()> lame_duck = [] {};  // the server is in lame duck mode
  std::function<void()> disconnected = [] {};
  std::function<void()> reconnected = [] {};
  std::function<void()> closed = [] {};  // permanently closed
};

// The credentials that natsctl generates for a server it creates.
struct GeneratedCredentials {
  std::string password = {};  // password for ConnectSettings::auth.user
  std::string ca_pem = {};    // CA certificate as PEM; empty if the server does not use TLS
};

struct ConnectSettings {
  // Reconnect policy. `none`: never reconnect. `library`: use the libnats defaults (60 attempts, 2
  // s apart). `forever`: retry indefinitely.
  enum class Reconnect { none, library, forever };

  std::vector<std::string> servers;  // server URLs, such as "nats://127.0.0.1:4222"
  std::string name;                  // client name, shown in /connz
  plan::Auth auth;
  GeneratedCredentials generated = {};
  Reconnect reconnect = Reconnect::library;
  base::nanoseconds timeout = std::chrono::seconds(2);  // connect timeout
  ConnectionEvents events;
  // If true, publish() writes directly to the socket. Otherwise libnats batches messages for a
  // millisecond, which slows down sequential requests.
  bool is_unbuffered = false;
  // If true, the connection runs on threads that it shares with others, so its handlers must not
  // block. Requires Reconnect::none and `is_unbuffered`.
  bool shares_threads = false;
  // The connection counts as lost if the server takes no data for this long. The server's own default
  // for the other direction is the same.
  base::nanoseconds write_timeout = std::chrono::seconds(10);
};

// A client connection to a NATS server, used to publish, subscribe and send requests. Requests can
// be canceled through the calling thread's WaitContext. Thread-safe.
class NatsConnection {
 public:
  // Connects to one of the servers in `settings`. To detect servers that use `handshake_first`, a
  // second attempt may be made, so an unresponsive server takes twice the timeout to fail. If a
  // tunnel is required, the addresses advertised by the cluster are ignored because they are
  // unreachable. After repeated rejections, fails without connecting (login_backoff.h). If any URL
  // is tls://, or the credentials require TLS (plan/tls_settings.h), sends nothing without TLS.
  static base::Result<std::unique_ptr<NatsConnection>> open(const ConnectSettings& settings);
  virtual ~NatsConnection() = default;

  // Publishes a message. The message may be buffered, but is sent no later than the next flush().
  virtual base::Result<void> publish(const std::string& subject,
                                     std::string_view data,
                                     const std::string& reply = {},
                                     const Headers& headers = {}) = 0;

  // Blocks until the server answers a PING, which confirms all earlier publishes and subscriptions.
  virtual base::Result<void> flush(base::nanoseconds timeout) = 0;

  // Subscribes to `subject`. `handler` is called for each message, on the subscription's own
  // thread, until the connection is closed.
  virtual base::Result<void> subscribe(const std::string& subject,
                                       const std::string& queue,
                                       std::function<void(const Message&)> handler) = 0;

  // Sends a request and returns the first response. Returns ErrorCode::not_found if there are no
  // responders.
  base::Result<Message> request(const std::string& subject,
                                std::string_view data,
                                base::nanoseconds timeout);

  // Sends one request and collects responses until there are `max_responses` or the timeout
  // expires. Returns an empty list if none arrive, and ErrorCode::not_found if there are no
  // responders. If the server has denied the request or the inbox, the error is ErrorCode::timeout with
  // the server's message.
  virtual base::Result<std::vector<Message>> request_many(const std::string& subject,
                                                          std::string_view data,
                                                          std::size_t max_responses,
                                                          base::nanoseconds timeout) = 0;

  // Sends a request for each payload without waiting in between, and returns their responses in the
  // same order. `timeout` applies to each response. Only for requests that change nothing.
  virtual base::Result<std::vector<Message>> request_each(const std::string& subject,
                                                          const std::vector<std::string>& payloads,
                                                          base::nanoseconds timeout);

  // Returns a reply subject that other clients cannot guess, below the inbox prefix of the nats CLI
  // context if it has one. request() uses the same kind of subject.
  virtual std::string new_inbox() const;

  // URL of the connected server, without a password; empty while disconnected.
  virtual std::string server() const = 0;

  virtual std::string server_id() const = 0;  // ID of the connected server

  // Stops receiving, lets the handlers process pending messages, sends what they published and
  // closes the connection. Blocks for at most `timeout`.
  virtual void drain(base::nanoseconds timeout) = 0;
  virtual void close() = 0;
};

// Returns the NATS URL for `address`, such as "nats://127.0.0.1:4222".
std::string client_url(const plan::Address& address);

// Returns the NATS URL of the node's client port. The host may include the "%host" suffix that
// with_host_zone() adds to addresses that are only reachable through a tunnel.
std::string client_url(const plan::Node& node);

}  // namespace net
