// SPDX-License-Identifier: Apache-2.0
#include "broker/dispatch/internal_client.h"

#include "broker/log/log.h"
#include "broker/protocol/scan.h"

namespace broker {

namespace {

constexpr std::string_view kLineEnd = "\r\n";
constexpr std::size_t kMaxInternalPending = 64 * 1024 * 1024;

std::size_t to_size(std::string_view digits) {
  return static_cast<std::size_t>(read_number(digits).value_or(0));
}

}  // namespace

InternalClient::InternalClient(Worker& worker, Dispatcher& dispatcher, std::uint64_t id)
    : worker_(worker),
      dispatcher_(dispatcher),
      destination_(std::make_shared<ConnectionHandle>(
          ConnectionHandle::Kind::internal, worker.index(), id, "internal", worker.all().size())) {
  destination_->max_pending = kMaxInternalPending;
  destination_->reply_routes = std::make_shared<ReplyRouteCache>();
  destination_->endpoint = this;
}

InternalClient::~InternalClient() {
  destination_->open = false;
  destination_->endpoint = nullptr;
  worker_.loop().cancel(*this);
}

void InternalClient::subscribe(
    Account& account, std::string subject, Reach reach, Handler handler, std::string queue) {
  auto subscription = std::make_shared<Subscription>();
  subscription->subject = std::move(subject);
  subscription->queue = std::move(queue);
  subscription->sid = std::to_string(handlers_.size());
  subscription->kind =
      reach == Reach::everywhere ? Subscription::Kind::local : Subscription::Kind::hidden;
  subscription->to = destination_;
  handlers_.push_back(std::move(handler));
  dispatcher_.subscribe(account, subscription);
}

void InternalClient::publish(Account& account,
                             InternalMessage internal_message,
                             std::function<void(unsigned)> on_published) {
  worker_.post([this,
                &account,
                internal_message = std::move(internal_message),
                on_published = std::move(on_published)](Worker& worker) {
    const OutgoingMessage message{internal_message.subject,
                                  internal_message.reply,
                                  internal_message.body,
                                  internal_message.header_bytes};
    const Publisher publisher{.from = destination_.get(), .echo = false};
    const unsigned count = dispatcher_.publish(worker, account, message, publisher);
    if (on_published) on_published(count);
  });
}

void InternalClient::flush() {
  worker_.call([](Worker& worker) { worker.outbox().flush(); }).get();
}

Chunk& InternalClient::allocate_output(std::size_t) {
  worker_.loop().on_iteration_end(*this, EventLoop::Phase::mail);
  return inbox_;
}

void InternalClient::deliver(Chunk chunk) {
  allocate_output(chunk.size()).append(chunk.view());
}

void InternalClient::on_pending_limit() {
  log::warn("internal request queue is full, dropping requests");
}

void InternalClient::on_iteration_end() {
  std::swap(inbox_, reading_);
  std::string_view rest = reading_.view();
  while (!rest.empty()) {
    const std::string_view line = rest.substr(0, rest.find(kLineEnd));
    rest.remove_prefix(line.size() + kLineEnd.size());
    dispatch_message(line, rest);
  }
  reading_ = Chunk();
}

// Parses "MSG subject sid [reply] size" or "HMSG subject sid [reply] header-size size" and calls
// the handler with the body.
void InternalClient::dispatch_message(std::string_view line, std::string_view& rest) {
  Received message;
  const bool has_headers = take_token(line) == "HMSG";
  message.subject = take_token(line);
  const std::size_t sid = to_size(take_token(line));
  const std::size_t size = to_size(take_last_token(line));
  const std::size_t header_bytes = has_headers ? to_size(take_last_token(line)) : 0;
  message.reply = trim_blanks(line);
  message.headers = rest.substr(0, header_bytes);
  message.payload = rest.substr(header_bytes, size - header_bytes);
  rest.remove_prefix(size + kLineEnd.size());
  handlers_[sid](message);
}

}  // namespace broker
