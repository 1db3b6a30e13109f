// SPDX-License-Identifier: Apache-2.0
#include "broker/cluster/route_interest_sender.h"

#include "broker/protocol/lines.h"

namespace broker {

namespace {

// Interest is sent in blocks of this size, to avoid repeated copies of one large string.
constexpr std::size_t kBlockBytes = 64 * 1024;

}  // namespace

RouteInterestSender::RouteInterestSender(Worker& worker,
                                         InterestRegistry& registry,
                                         RoutePermission import,
                                         SendFunction send)
    : InterestSender(worker, std::move(send)), registry_(registry), import_(std::move(import)) {}

bool RouteInterestSender::start(RoutePermission peer_export,
                                InterestRegistry::Origins origins,
                                RouteAccounts accounts) {
  {
    const std::lock_guard lock(mutex_);
    peer_export_ = std::move(peer_export);
    accounts_ = std::move(accounts);
  }
  started_ = true;
  origins_ = origins;

  bool has_sent = false;
  registry_.add_listener(*this, origins_, [&](const Interest& interest) {
    std::size_t buffered = 0;
    {
      const std::lock_guard lock(mutex_);
      append_if_allowed(interest);
      buffered = buffer_.size();
    }
    if (buffered > kBlockBytes) has_sent = flush_now() || has_sent;
  });
  return flush_now() || has_sent;
}

void RouteInterestSender::set_peer_export(const RoutePermission& peer_export) {
  RoutePermission previous;
  {
    const std::lock_guard lock(mutex_);
    previous = std::exchange(peer_export_, peer_export);
  }
  send_all_except([&](const Interest& interest) { return previous.allows(interest.subject); });
}

void RouteInterestSender::set_import(const RoutePermission& import) {
  RoutePermission previous;
  {
    const std::lock_guard lock(mutex_);
    previous = std::exchange(import_, import);
  }

  registry_.each(origins_, [&](const Interest& interest) {
    const bool was_allowed = previous.allows(interest.subject);
    if (was_allowed == import.allows(interest.subject)) return;
    const std::lock_guard lock(mutex_);
    if (!was_allowed) return append_if_allowed(interest);
    if (!accounts_.carries(interest.account->name()) || !peer_export_.allows(interest.subject))
      return;
    Interest ended = interest;
    ended.members = 0;
    append(ended);
  });
  flush_now();
}

void RouteInterestSender::set_accounts(RouteAccounts accounts) {
  RouteAccounts previous;
  {
    const std::lock_guard lock(mutex_);
    previous = std::exchange(accounts_, std::move(accounts));
  }
  send_all_except(
      [&](const Interest& interest) { return previous.carries(interest.account->name()); });
}

// Sends all interest that the predicate rejects. Atomic with respect to changes: the registry holds
// its lock while it iterates and while it notifies listeners.
void RouteInterestSender::send_all_except(const std::function<bool(const Interest&)>& is_sent) {
  registry_.each(origins_, [&](const Interest& interest) {
    if (is_sent(interest)) return;
    const std::lock_guard lock(mutex_);
    append_if_allowed(interest);
  });
  flush_now();
}

void RouteInterestSender::stop() {
  if (started_) registry_.remove_listener(*this);
  end();
}

void RouteInterestSender::on_interest(const Interest& interest) {
  {
    const std::lock_guard lock(mutex_);
    append_if_allowed(interest);
  }
  flush_soon();
}

void RouteInterestSender::append_if_allowed(const Interest& interest) {
  if (accounts_.carries(interest.account->name()) && import_.allows(interest.subject) &&
      peer_export_.allows(interest.subject)) {
    append(interest);
  }
}

void RouteInterestSender::append(const Interest& interest) {
  const auto& [owner, subject, queue, members, origin] = interest;
  const std::string_view account = accounts_.names_accounts() ? owner->name() : std::string_view();
  if (origin.empty()) {
    buffer_ += members > 0 ? rs_plus_line(account, subject, queue, members)
                           : rs_minus_line(account, subject, queue);
  } else {
    std::string_view sent_origin;
    if (origins_ == InterestRegistry::Origins::separate) sent_origin = origin;
    buffer_ += members > 0 ? routed_ls_plus_line(origin, account, subject, queue, members)
                           : routed_ls_minus_line(sent_origin, account, subject, queue);
  }
}

}  // namespace broker
