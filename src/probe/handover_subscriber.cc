// SPDX-License-Identifier: Apache-2.0
#include "probe/handover_subscriber.h"

#include "probe/test_message.h"

#include <algorithm>

namespace probe {

namespace {

constexpr std::size_t kListeners = 2;
constexpr auto kRetiredReadTime =
    std::chrono::seconds(1);  // how long a replaced connection is still read
constexpr auto kSubscriberRetryDelay =
    std::chrono::milliseconds(100);  // delay before the next attempt when no server is available

}  // namespace

HandoverSubscriber::HandoverSubscriber(const ServerList& servers,
                                       MessageLedger& ledger,
                                       base::Clock& clock,
                                       std::size_t home)
    : ledger_(ledger),
      clock_(clock),
      selector_(servers, clock, home, "natsctl probe, handover"),
      subject_(servers.subject),
      id_(ledger.add_subscriber(MessageLedger::Kind::handover)) {}

base::Result<void> HandoverSubscriber::start() {
  TRY(subscribe_on_next());
  maintain();
  return {};
}

bool HandoverSubscriber::is_subscribed_on(std::size_t server) const {
  return std::any_of(listeners_.begin(), listeners_.end(), [&](const Listener& listener) {
    return listener.link.server == server && listener.link.is_usable();
  });
}

std::size_t HandoverSubscriber::count_usable() const {
  return static_cast<std::size_t>(
      std::count_if(listeners_.begin(), listeners_.end(), [](const Listener& listener) {
        return listener.link.is_usable();
      }));
}

base::Result<void> HandoverSubscriber::subscribe_on(ProbeConnection link) {
  auto has_received = std::make_shared<std::atomic<bool>>(false);
  const auto on_message =
      [this, has_received, connection = connections_](const net::Message& message) {
        has_received->store(true);
        if (const auto number = number_of(message.data)) {
          ledger_.received(id_, connection, static_cast<std::int64_t>(*number), clock_.now());
        } else {
          ledger_.greeted(id_, message.data);
        }
      };
  TRY(link.connection->subscribe(subject_, "", on_message));
  TRY(link.connection->flush(std::chrono::seconds(1)));
  ++connections_;
  listeners_.push_back({std::move(link), std::move(has_received)});
  return {};
}

base::Result<void> HandoverSubscriber::subscribe_on_next() {
  return subscribe_on(TRY(
      selector_.connect_next([this](std::size_t server) { return !is_subscribed_on(server); })));
}

void HandoverSubscriber::retire(std::vector<Listener>::iterator listener) {
  listener->retired_at = clock_.now();
  retired_.push_back(std::move(*listener));
  listeners_.erase(listener);
}

void HandoverSubscriber::maintain() {
  if (count_usable() < kListeners) {
    if (clock_.now() >= retry_at_ && !subscribe_on_next())
      retry_at_ = clock_.now() + kSubscriberRetryDelay;
  } else if (!is_subscribed_on(selector_.home())) {
    if (auto link = selector_.connect_home()) static_cast<void>(subscribe_on(*std::move(link)));
  }

  const auto is_spare = [this](const Listener& listener) {
    return !listener.link.is_usable() || listener.link.server != selector_.home();
  };
  if (listeners_.size() > kListeners) {
    // Close a connection to a leaving server once two others exist. Close a working connection only
    // after the newest one has received a message.
    auto replaced =
        std::find_if(listeners_.begin(), listeners_.end(), [](const Listener& listener) {
          return !listener.link.is_usable();
        });
    if (replaced == listeners_.end() && listeners_.back().has_received->load())
      replaced = std::find_if(listeners_.begin(), listeners_.end(), is_spare);
    if (replaced != listeners_.end()) retire(replaced);
  }

  std::erase_if(retired_, [&](const Listener& listener) {
    return clock_.now() - listener.retired_at > kRetiredReadTime;
  });
}

}  // namespace probe
