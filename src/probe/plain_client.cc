// SPDX-License-Identifier: Apache-2.0
#include "probe/plain_client.h"

#include "base/text.h"
#include "probe/handover_requests.h"

namespace probe {

base::Result<std::unique_ptr<PlainClient>> PlainClient::connect(const ServerList& servers,
                                                                base::Clock& clock,
                                                                MessageLedger& messages,
                                                                RequestLedger* requests) {
  auto client = std::unique_ptr<PlainClient>(new PlainClient(clock));
  client->subject_ = servers.subject + ".plain";
  net::ConnectSettings settings;
  settings.servers = servers.urls;
  settings.name = kPlainName;
  settings.auth = servers.auth;
  client->connection_ = TRY(net::NatsConnection::open(settings));
  auto* connection = client->connection_.get();
  const int id = messages.add_subscriber(MessageLedger::Kind::plain);
  TRY(connection->subscribe(
      servers.subject, "", [&messages, &clock, id](const net::Message& message) {
        if (const auto number = base::parse_int(message.data)) {
          messages.received(id, 0, *number, clock.now());
        } else {
          messages.greeted(id, message.data);
        }
      }));
  if (requests) {
    client->requests_ = requests;
    client->requester_ = requests->add_requester(RequestLedger::Kind::plain);
    TRY(connection->subscribe(
        client->subject_, "responders", [connection](const net::Message& message) {
          static_cast<void>(connection->publish(message.reply, message.data));
        }));
  }
  TRY(connection->flush(std::chrono::seconds(2)));
  return client;
}

void PlainClient::send_request() {
  send_and_record(*connection_, subject_, *requests_, requester_, clock_);
}

}  // namespace probe
