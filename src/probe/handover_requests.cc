// SPDX-License-Identifier: Apache-2.0
#include "probe/handover_requests.h"

#include <utility>

namespace probe {

namespace {

constexpr auto kRequesterRetryDelay =
    std::chrono::milliseconds(100);  // delay before the next attempt when no server is available
constexpr auto kLeaveTimeout = std::chrono::seconds(2);
constexpr auto kFirstRequestTimeout = std::chrono::milliseconds(500);
constexpr auto kAnyServer = [](std::size_t) { return true; };

std::string request_subject(const ServerList& servers) {
  return servers.subject + ".ask";
}

}  // namespace

HandoverResponder::HandoverResponder(const ServerList& servers,
                                     base::Clock& clock,
                                     std::size_t home)
    : subject_(request_subject(servers)),
      selector_(servers, clock, home, "natsctl probe, responder"),
      clock_(clock) {}

base::Result<void> HandoverResponder::start() {
  return respond_on(TRY(selector_.connect_next(kAnyServer)));
}

base::Result<void> HandoverResponder::respond_on(ProbeConnection link) {
  auto* connection = link.connection.get();
  TRY(connection->subscribe(subject_, "responders", [connection](const net::Message& message) {
    static_cast<void>(connection->publish(message.reply, message.data));
  }));
  TRY(connection->flush(std::chrono::seconds(1)));
  auto former = std::exchange(link_, std::move(link));
  if (former) former->connection->drain(kLeaveTimeout);
  return {};
}

void HandoverResponder::maintain() {
  if (link_->is_usable()) {
    if (link_->server == selector_.home()) return;
    if (auto link = selector_.connect_home()) static_cast<void>(respond_on(*std::move(link)));
    return;
  }
  if (clock_.now() < retry_at_) return;
  auto link = selector_.connect_next(kAnyServer);
  if (!link || !respond_on(*std::move(link))) retry_at_ = clock_.now() + kRequesterRetryDelay;
}

HandoverRequester::HandoverRequester(const ServerList& servers,
                                     RequestLedger& ledger,
                                     base::Clock& clock,
                                     std::size_t home)
    : subject_(request_subject(servers)),
      ledger_(ledger),
      selector_(servers, clock, home, "natsctl probe, requester"),
      clock_(clock),
      id_(ledger.add_requester(RequestLedger::Kind::handover)) {}

base::Result<void> HandoverRequester::start() {
  link_ = TRY(selector_.connect_next(kAnyServer));
  // The first request may arrive before the responder's subscription has propagated.
  const auto end = clock_.now() + std::chrono::seconds(10);
  for (;;) {
    const auto answer = link_->connection->request(subject_, "hello", kFirstRequestTimeout);
    if (answer) return {};
    if (clock_.now() >= end) {
      return base::Error(answer.error().code,
                         answer.error().what +
                             "; check that this user may publish there and subscribe to _INBOX.>, "
                             "or disable requests: probe: { requests: 0 }");
    }
    clock_.wait(kRequesterRetryDelay, {});
  }
}

void HandoverRequester::switch_server() {
  if (!link_->is_usable()) {
    if (auto link = selector_.connect_next(kAnyServer)) link_ = *std::move(link);
    return;
  }
  if (link_->server == selector_.home()) return;
  if (home_ && !home_->is_usable()) home_.reset();
  if (!home_) home_ = selector_.connect_home();
  // A server that has just started does not know the responder's subscription yet.
  if (home_ && home_->connection->request(subject_, "hello", kFirstRequestTimeout))
    link_ = std::exchange(home_, std::nullopt);
}

void HandoverRequester::send_request() {
  switch_server();
  send_and_record(*link_->connection, subject_, ledger_, id_, clock_);
}

void send_and_record(net::NatsConnection& connection,
                     const std::string& subject,
                     RequestLedger& ledger,
                     int requester,
                     const base::Clock& clock) {
  const auto start = clock.now();
  ledger.sent(requester, start);
  if (connection.request(subject, "question", kRequestTimeout)) {
    ledger.answered(requester, start, clock.now());
  } else {
    ledger.failed(requester);
  }
}

}  // namespace probe
