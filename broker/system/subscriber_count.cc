// SPDX-License-Identifier: Apache-2.0
#include "broker/system/subscriber_count.h"

#include "base/base64.h"
#include "base/text.h"
#include "broker/protocol/headers.h"
#include "broker/protocol/scan.h"
#include "broker/subjects/subject.h"

#include <algorithm>

namespace broker {

namespace {

using base::Json;

constexpr auto kResponseTimeout = std::chrono::milliseconds(500);
constexpr std::size_t kInboxLength = 8;

// Returns true for subscriptions of clients and of inbound leaf nodes.
bool is_counted(const Subscription& subscription) {
  const ConnectionHandle* to = subscription.to.get();
  if (to == nullptr) return false;
  return to->kind == ConnectionHandle::Kind::client || (to->leaf != nullptr && !to->leaf->hub);
}

std::int64_t count_subscribers(Account& account,
                               const std::string& subject,
                               const std::string& queue) {
  const bool literal = is_literal_subject(subject);
  std::int64_t count = 0;
  account.subscriptions().for_each([&](const Subscription& subscription) {
    if (!is_counted(subscription) || (!queue.empty() && subscription.queue != queue)) return;
    const bool is_match =
        literal ? matches(subscription.subject, subject) : covers(subject, subscription.subject);
    count += is_match ? 1 : 0;
  });
  return count;
}

// Returns the account of a request: the requester's, or the system account.
Account* find_requester_account(Server& server, const ServiceRequest& request) {
  const auto requester = Json::parse(find_header(request.headers, "Nats-Request-Info"));
  if (!requester || (*requester)["acc"].text().empty()) return &server.accounts().system();
  return server.accounts().find((*requester)["acc"].text());
}

}  // namespace

SubscriberCount::SubscriberCount(Server& server)
    : server_(server),
      prefix_("$SYS._INBOX." + random_token(kInboxLength) + "."),
      inbox_(prefix_ + "*") {}

void SubscriberCount::begin(const ServiceRequest& request) {
  Account* account = find_requester_account(server_, request);
  if (account == nullptr || request.reply.empty()) return;
  std::string_view rest = request.payload;
  const std::string subject(take_token(rest));
  const std::string queue(take_token(rest));

  auto count = std::make_unique<PendingCount>(
      server_.control(), request.reply, count_subscribers(*account, subject, queue));
  count->missing = static_cast<std::size_t>(std::max<std::int64_t>(account->remote_servers(), 0));
  const std::string token = prefix_ + random_token(kInboxLength);
  PendingCount& pending = *(pending_[token] = std::move(count));
  if (pending.missing == 0) return finish(token);

  pending.timeout.start(kResponseTimeout, [this, token] { finish(token); });
  Json request_json = Json::object({{"acc", account->name()}, {"subject", subject}});
  // nats-server's queue is a byte slice, which Go encodes as base64 in JSON.
  if (!queue.empty()) request_json.set("queue", base::to_base64(queue));
  server_.internal().publish(server_.accounts().system(),
                             {"$SYS.REQ.ACCOUNT.NSUBS", token, request_json.dump()});
}

void SubscriberCount::on_response(const ServiceRequest& answer) {
  const auto found = pending_.find(answer.subject);
  const auto count = base::parse_int(answer.payload);
  if (found == pending_.end() || !count) return;
  found->second->count += *count;
  if (--found->second->missing == 0) finish(answer.subject);
}

void SubscriberCount::finish(const std::string& subject) {
  const auto found = pending_.find(subject);
  if (found == pending_.end()) return;
  server_.internal().publish(server_.accounts().system(),
                             {found->second->reply, {}, std::to_string(found->second->count)});
  pending_.erase(found);
}

std::string SubscriberCount::answer_remote_count(const ServiceRequest& request) const {
  const auto request_json = Json::parse(request.payload);
  if (!request_json) return {};
  Account* account = server_.accounts().find((*request_json)["acc"].text());
  if (account == nullptr || account->clients() + account->leafs() == 0) return {};
  const auto queue = base::from_base64((*request_json)["queue"].text());
  return std::to_string(count_subscribers(
      *account, (*request_json)["subject"].text(), queue ? *queue : std::string{}));
}

}  // namespace broker
