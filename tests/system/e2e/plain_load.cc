// SPDX-License-Identifier: Apache-2.0
#include "tests/system/e2e/plain_load.h"

#include "tests/support/eventually.h"

#include <random>
#include <stdexcept>

#include <fmt/format.h>

namespace e2e {

namespace {

constexpr auto kResponseTimeout = std::chrono::seconds(2);
constexpr const char* kServiceSubject = "load.service";
constexpr const char* kLoadPayload = "0123456789abcdef0123456789abcdef";

}  // namespace

PlainLoad::PlainLoad(const LoadShape& shape, std::vector<std::string> servers, plan::Auth auth)
    : servers_(std::move(servers)), auth_(std::move(auth)) {
  for (int i = 0; i < shape.requesters; ++i)
    subscribe(fmt::format("responder-{}", i), kServiceSubject, "responders");
  for (int i = 0; i < shape.pairs; ++i) {
    const auto subject = fmt::format("load.{}", i);
    subscribe(fmt::format("subscriber-{}", i), subject, "");
    pairs_.push_back({subject, &connect(fmt::format("publisher-{}", i))});
  }
  wait_for_delivery();
  repeat(shape.message_rate, pairs_.size(), [this](std::size_t index) {
    const auto& pair = pairs_[index];
    static_cast<void>(pair.publisher->publish(pair.subject, kLoadPayload));  // else it is lost
    ++published_;
  });
  for (int i = 0; i < shape.requesters; ++i) {
    repeat(shape.request_rate,
           1,
           [this, requester = &connect(fmt::format("requester-{}", i))](std::size_t) {
             if (!requester->request(kServiceSubject, kLoadPayload, kResponseTimeout))
               ++failed_requests_;
           });
  }
}

net::NatsConnection& PlainLoad::connect(const std::string& name) {
  auto opened = net::NatsConnection::open({.servers = {servers_[clients_.size() % servers_.size()]},
                                           .name = name,
                                           .auth = auth_,
                                           .events = {.disconnected = [this] { ++disconnects_; }}});
  if (!opened) throw std::runtime_error(opened.error().what);
  return *clients_.emplace_back(*std::move(opened));
}

// Adds a client that answers requests and counts all other messages.
void PlainLoad::subscribe(const std::string& name,
                          const std::string& subject,
                          const std::string& queue) {
  auto& client = connect(name);
  const auto subscribed = client.subscribe(subject, queue, [this, &client](const auto& message) {
    if (message.reply.empty()) {
      ++received_;
    } else {
      static_cast<void>(client.publish(message.reply, message.data));
    }
  });
  if (!subscribed) throw std::runtime_error(subscribed.error().what);
}

// Calls `send` for each of `senders` at this rate, with independent phases. They share a thread
// that wakes at most once per millisecond, which leaves the processors to servers and clients.
void PlainLoad::repeat(int rate, std::size_t senders, std::function<void(std::size_t)> send) {
  if (rate == 0) return;
  senders_.emplace_back([rate, senders, send = std::move(send)](const std::stop_token& stop) {
    using Seconds = std::chrono::duration<double>;
    std::mt19937 random(std::random_device{}());
    std::exponential_distribution<> random_interval(rate);
    std::vector<double> due(senders);
    std::ranges::generate(due, [&] { return random_interval(random); });
    const auto start = std::chrono::steady_clock::now();
    while (!stop.stop_requested()) {
      const auto next = std::ranges::min_element(due);
      std::this_thread::sleep_until(start + std::chrono::ceil<base::milliseconds>(Seconds(*next)));
      send(static_cast<std::size_t>(next - due.begin()));
      *next += 1.0 / rate;
    }
  });
}

// Messages of one publisher arrive in order, so none is in flight once its request is answered.
void PlainLoad::wait_for_delivery() {
  for (const auto& pair : pairs_) {
    support::eventually("the subscriber of " + pair.subject + " responds", [&] {
      return static_cast<bool>(pair.publisher->request(pair.subject, "", kResponseTimeout));
    });
  }
}

std::map<std::string, int> PlainLoad::clients_by_server() const {
  std::map<std::string, int> counts;
  for (const auto& client : clients_) {
    if (const auto server = client->server(); !server.empty()) ++counts[server];
  }
  return counts;
}

LoadResult PlainLoad::finish() {
  senders_.clear();
  wait_for_delivery();
  return {.published = published_,
          .lost = published_ - received_,
          .failed_requests = failed_requests_,
          .disconnects = disconnects_};
}

}  // namespace e2e
