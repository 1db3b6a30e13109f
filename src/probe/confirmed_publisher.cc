// SPDX-License-Identifier: Apache-2.0
#include "probe/confirmed_publisher.h"

#include "probe/test_message.h"

#include <fmt/core.h>

namespace probe {

namespace {

constexpr auto kConfirmTimeout = std::chrono::seconds(1);
constexpr auto kPublisherRetryDelay =
    std::chrono::milliseconds(250);  // delay before the next attempt when no server confirms

}  // namespace

ConfirmedPublisher::ConfirmedPublisher(const ServerList& servers,
                                       MessageLedger& ledger,
                                       base::Clock& clock,
                                       std::size_t home)
    : servers_(servers),
      ledger_(ledger),
      clock_(clock),
      selector_(servers, clock, home, "natsctl probe, publisher") {}

base::Result<void> ConfirmedPublisher::start() {
  return connect_to_next();
}

base::Result<void> ConfirmedPublisher::greet(const std::string& greeting) {
  TRY(link_->connection->publish(servers_.subject, greeting));
  return link_->connection->flush(kConfirmTimeout);
}

base::Result<void> ConfirmedPublisher::connect_to_next() {
  link_ = TRY(selector_.connect_next([](std::size_t) { return true; }));
  sent_here_ = 0;
  return {};
}

void ConfirmedPublisher::return_home() {
  if (!link_ || link_->server == selector_.home()) return;
  if (home_ && !home_->is_usable()) home_.reset();
  if (!home_) {
    home_ = selector_.connect_home();
    if (!home_) return;
    greeting_ = fmt::format(
        "publisher {} is back at {}", selector_.home(), clock_.now().time_since_epoch().count());
  }
  // Does not wait: subscribers that have not received the greeting by the next call get another
  // one.
  if (!ledger_.is_greeted_by_all(greeting_, MessageLedger::Kind::handover)) {
    static_cast<void>(home_->connection->publish(servers_.subject, greeting_));
    return;
  }
  link_ = std::exchange(home_, std::nullopt);
  sent_here_ = 0;
}

bool ConfirmedPublisher::publish_and_confirm() {
  if (attempted_ > sent_here_) ledger_.resent(static_cast<std::int64_t>(attempted_ - sent_here_));
  for (; sent_here_ < unconfirmed_.size(); ++sent_here_) {
    const auto number = make_message(static_cast<std::uint64_t>(unconfirmed_[sent_here_]));
    if (!link_->connection->publish(servers_.subject, number)) return false;
    attempted_ = std::max(attempted_, sent_here_ + 1);
  }
  if (!link_->connection->flush(kConfirmTimeout)) return false;
  for (const auto number : unconfirmed_)
    ledger_.confirmed(number, clock_.now());
  unconfirmed_.clear();
  attempted_ = 0;
  sent_here_ = 0;
  return true;
}

void ConfirmedPublisher::send(int messages) {
  for (; messages > 0 && unconfirmed_.size() < kWindow; --messages)
    unconfirmed_.push_back(ledger_.next_number(clock_.now()));
  if (unconfirmed_.empty() || clock_.now() < retry_at_) return;
  // Two attempts: on the current connection and, if it closes, once on another server.
  for (int attempt = 0; attempt < 2; ++attempt) {
    const bool is_usable = link_ && link_->is_usable();
    if (!is_usable && !connect_to_next()) break;
    if (publish_and_confirm()) {
      return_home();
      return;
    }
    link_->leaving->store(true);
  }
  retry_at_ = clock_.now() + kPublisherRetryDelay;
}

}  // namespace probe
