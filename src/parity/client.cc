// SPDX-License-Identifier: Apache-2.0
#include "parity/client.h"

#include "base/text.h"
#include "net/socket.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace parity {

namespace {

constexpr std::string_view kHeaderVersion = "NATS/1.0";
constexpr std::string_view kInboxSubscription = "0";

}  // namespace

void parse_headers(std::string_view block, Message& message) {
  const auto lines = base::split(block, '\n');
  const auto& first = lines.front();
  message.status = base::trim(first.substr(std::min(first.size(), kHeaderVersion.size())));
  for (std::size_t i = 1; i < lines.size(); ++i) {
    const std::string_view line = lines[i];
    if (const auto colon = line.find(':'); colon != line.npos)
      message.headers.emplace_back(line.substr(0, colon), base::trim(line.substr(colon + 1)));
  }
}

std::string Message::header(std::string_view name) const {
  const auto found = std::ranges::find(headers, name, &net::Headers::value_type::first);
  return found == headers.end() ? "" : found->second;
}

Client::Client(Transcript& transcript, std::optional<Connection> connection, std::string inbox)
    : transcript_(transcript), connection_(std::move(connection)), inbox_(std::move(inbox)) {}

bool Client::log_in(const base::Json& fields) {
  if (!read_until(transcript_.deadline(), [&] { return !info_.is_null(); })) report_failure();
  auto connect = base::Json::object(
      {{"verbose", false}, {"protocol", 1}, {"headers", true}, {"no_responders", true}});
  connect.merge(fields);
  send(fmt::format("CONNECT {}\r\n", connect.dump()));
  if (!flush()) return false;
  send(fmt::format("SUB {}.> {}\r\n", inbox_, kInboxSubscription));
  return true;
}

Client::Queue Client::subscribe(const std::string& subject, const std::string& group) {
  auto id = std::to_string(++last_id_);
  send(fmt::format("SUB {} {}{}\r\n", subject, group.empty() ? "" : group + " ", id));
  return id;
}

void Client::unsubscribe(const Queue& subscription, int after_messages) {
  send(after_messages == 0 ? fmt::format("UNSUB {}\r\n", subscription)
                           : fmt::format("UNSUB {} {}\r\n", subscription, after_messages));
}

Client::Queue Client::new_inbox() {
  return fmt::format("{}.{}", inbox_, ++last_id_);
}

void Client::publish(const std::string& subject,
                     std::string_view data,
                     const std::string& reply,
                     const net::Headers& headers) {
  const auto address = reply.empty() ? subject : subject + " " + reply;
  if (headers.empty()) return send(fmt::format("PUB {} {}\r\n{}\r\n", address, data.size(), data));
  auto block = std::string(kHeaderVersion) + "\r\n";
  for (const auto& [name, value] : headers)
    block += fmt::format("{}: {}\r\n", name, value);
  block += "\r\n";
  send(fmt::format(
      "HPUB {} {} {}\r\n{}{}\r\n", address, block.size(), block.size() + data.size(), block, data));
}

// If the server has closed the connection, the next read finds its reason.
void Client::send(std::string_view protocol) {
  if (!connection_ || transcript_.has_failed()) return;
  const auto sent = connection_->send(protocol, transcript_.deadline(protocol.size()));
  if (!sent && sent.error().code == base::ErrorCode::timeout) transcript_.fail(kTimedOut);
}

bool Client::flush() {
  ++awaited_pongs_;
  send("PING\r\n");
  if (read_until(transcript_.deadline(), [&] { return awaited_pongs_ == 0; })) return true;
  if (connection_) report_failure();
  return false;
}

Message Client::request(const std::string& subject,
                        std::string_view data,
                        const net::Headers& headers) {
  const auto inbox = new_inbox();
  publish(subject, data, inbox, headers);
  return next(inbox);
}

Message Client::next(const Queue& queue) {
  auto messages = next(queue, 1);
  return messages.empty() ? Message() : std::move(messages.front());
}

Messages Client::next(const Queue& queue, std::size_t count) {
  Messages messages;
  while (messages.size() < count && !transcript_.has_failed()) {
    auto message = poll(queue, transcript_.deadline() - base::current_clock().now());
    if (!message) {
      report_failure();
      break;
    }
    messages.push_back(*std::move(message));
  }
  return messages;
}

std::optional<Message> Client::poll(const Queue& queue, base::nanoseconds timeout) {
  auto& waiting = queues_[queue];
  if (!read_until(net::deadline_in(timeout), [&] { return !waiting.empty(); })) return std::nullopt;
  auto message = std::move(waiting.front());
  waiting.pop_front();
  return message;
}

Messages Client::take(const Queue& queue) {
  const auto waiting = std::exchange(queues_[queue], {});
  return {waiting.begin(), waiting.end()};
}

std::vector<std::string> Client::take_errors() {
  return std::exchange(errors_, {});
}

bool Client::read_until(base::Time deadline, const std::function<bool()>& is_done) {
  while (!is_done()) {
    if (!connection_ || transcript_.has_failed()) return false;
    const auto received = connection_->receive(input_, deadline);
    if (!received && received.error().code == base::ErrorCode::io) connection_.reset();
    if (!received) return false;
    parse();
    // A large message may take long through a tunnel.
    if (!input_.empty()) deadline = std::max(deadline, transcript_.deadline());
    if (base::current_clock().now() > deadline) return is_done();
  }
  return true;
}

void Client::report_failure() {
  const std::string what = connection_ ? kTimedOut : "disconnected";
  transcript_.fail(errors_.empty() ? what : what + " after the error " + errors_.back());
}

void Client::parse() {
  std::size_t at = 0;
  for (std::size_t end = 0; (end = input_.find("\r\n", at)) != input_.npos;) {
    const auto line = std::string_view(input_).substr(at, end - at);
    auto next_at = end + 2;
    if (line.starts_with("MSG ") || line.starts_with("HMSG ")) {
      if (!parse_message(line, next_at)) break;
    } else if (line == "PING") {
      send("PONG\r\n");
    } else if (line == "PONG") {
      --awaited_pongs_;
    } else if (line.starts_with("-ERR ")) {
      errors_.emplace_back(line.substr(line.find(' ') + 1));
    } else if (line.starts_with("INFO ")) {
      if (auto json = base::Json::parse(line.substr(line.find(' '))); json && info_.is_null())
        info_ = *std::move(json);
    } else if (line != "+OK") {
      transcript_.fail("received an invalid protocol line");
    }
    at = next_at;
  }
  input_.erase(0, at);
}

// `at` is the start of the message's content, and moves past it. Returns false if it is incomplete.
bool Client::parse_message(std::string_view line, std::size_t& at) {
  auto words = base::split(line, ' ');
  std::erase(words, "");
  const std::size_t sizes = line.starts_with('H') ? 2 : 1;
  const auto total = base::parse_int(words.back());
  const auto head = base::parse_int(sizes == 2 && words.size() > 2 ? words[words.size() - 2] : "0");
  if (words.size() < 3 + sizes || !total || !head || *head < 0 || *total < *head) {
    transcript_.fail("received an invalid message");
    return false;
  }
  const auto size = static_cast<std::size_t>(*total);
  const auto header_size = static_cast<std::size_t>(*head);
  if (input_.size() - at < size + 2) return false;

  Message message{.subject = words[1],
                  .reply = words.size() > 3 + sizes ? words[3] : "",
                  .data = input_.substr(at + header_size, size - header_size)};
  if (header_size > 0) parse_headers(std::string_view(input_).substr(at, header_size), message);
  queues_[words[2] == kInboxSubscription ? words[1] : words[2]].push_back(std::move(message));
  at += size + 2;
  return true;
}

}  // namespace parity
