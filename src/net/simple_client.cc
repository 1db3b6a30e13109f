// SPDX-License-Identifier: Apache-2.0
#include "net/simple_client.h"

#include <condition_variable>
#include <mutex>

namespace net {

namespace {

using Reconnect = ConnectSettings::Reconnect;

ConnectSettings settings_for(const ClientOptions& client, const char* name, Reconnect reconnect) {
  ConnectSettings settings;
  settings.servers = client.servers;
  settings.name = name;
  settings.auth = client.auth;
  settings.timeout = client.timeout;
  settings.reconnect = reconnect;
  return settings;
}

}  // namespace

base::Result<void> subscribe(const ClientOptions& client,
                             const std::string& subject,
                             const SubscribeOptions& options,
                             const std::stop_token& stop) {
  std::mutex mutex;
  std::condition_variable_any changed;
  int received = 0;
  bool has_reconnected = false;
  bool closed = false;
  auto report_status = [&](const std::string& sentence) {
    const std::lock_guard lock(mutex);
    if (options.on_status) options.on_status(sentence);
  };
  auto set_flag = [&](bool& flag) {
    const std::lock_guard lock(mutex);
    flag = true;
    changed.notify_all();
  };

  auto settings = settings_for(client, "natsctl sub", Reconnect::forever);
  settings.events.lame_duck = [&] { report_status("the server is in lame duck mode"); };
  settings.events.disconnected = [&] { report_status("disconnected"); };
  settings.events.reconnected = [&] { set_flag(has_reconnected); };
  settings.events.closed = [&] { set_flag(closed); };
  const auto connection = TRY(NatsConnection::open(settings));
  TRY(connection->subscribe(subject, {}, [&](const Message& message) {
    const std::lock_guard lock(mutex);
    if (options.max_messages > 0 && received >= options.max_messages) return;
    options.on_message(message);
    ++received;
    changed.notify_all();
  }));
  TRY(connection->flush(client.timeout));
  report_status("connected to " + connection->server());

  std::unique_lock lock(mutex);
  for (;;) {
    const auto is_done = [&] {
      return closed || (options.max_messages > 0 && received >= options.max_messages);
    };
    changed.wait(lock, stop, [&] { return is_done() || has_reconnected; });
    if (stop.stop_requested() || is_done()) break;
    has_reconnected = false;
    lock.unlock();
    report_status("connected to " + connection->server());
    lock.lock();
  }
  return {};
}

base::Result<void> publish(const ClientOptions& client,
                           const std::string& subject,
                           const std::function<std::optional<std::string>()>& next,
                           const std::stop_token& stop) {
  const auto connection =
      TRY(NatsConnection::open(settings_for(client, "natsctl pub", Reconnect::forever)));
  while (const auto data = next()) {
    for (;;) {
      TRY(connection->publish(subject, *data));
      const auto confirmed = connection->flush(client.timeout);
      if (confirmed) break;
      if (stop.stop_requested()) return confirmed.error();
    }
  }
  return {};
}

base::Result<std::string> request(const ClientOptions& client,
                                  const std::string& subject,
                                  const std::string& data) {
  const auto connection =
      TRY(NatsConnection::open(settings_for(client, "natsctl request", Reconnect::none)));
  return TRY(connection->request(subject, data, client.timeout)).data;
}

}  // namespace net
