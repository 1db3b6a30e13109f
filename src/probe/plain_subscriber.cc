// SPDX-License-Identifier: Apache-2.0
#include "probe/plain_subscriber.h"

#include "cluster/client_library.h"
#include "probe/test_message.h"

namespace probe {

base::Result<std::unique_ptr<net::NatsConnection>> connect_plain_subscriber(
    const ServerList& servers, MessageLedger& ledger, base::Clock& clock) {
  net::ConnectSettings settings;
  settings.servers = servers.urls;
  settings.name = cluster::kPlainProbeName;
  settings.auth = servers.auth;
  auto connection = TRY(net::NatsConnection::open(settings));
  const int id = ledger.add_subscriber(MessageLedger::Kind::plain);
  const auto on_message = [&ledger, &clock, id](const net::Message& message) {
    if (const auto number = number_of(message.data)) {
      ledger.received(id, 0, static_cast<std::int64_t>(*number), clock.now());
    } else {
      ledger.greeted(id, message.data);
    }
  };
  TRY(connection->subscribe(servers.subject, "", on_message));
  TRY(connection->flush(std::chrono::seconds(2)));
  return connection;
}

}  // namespace probe
