// SPDX-License-Identifier: Apache-2.0
#include "tests/system/e2e/bench/crowd.h"

#include "tests/support/eventually.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

namespace e2e {

namespace {

using namespace std::chrono_literals;

constexpr auto kReconnectJitter = 3s;
constexpr auto kPublishInterval = 3s;
constexpr auto kAckTimeout = 2s;
// Source: nats.go js.go, DefaultPubRetryWait and DefaultPubRetryAttempts
constexpr auto kRetryWait = 250ms;
constexpr int kMaxRetries = 2;
constexpr std::uint64_t kSerialNumbers = 1ULL << 48U;

std::string publish_command() {
  return fmt::format("PUB EVENTS _INBOX.acks.1 200\r\n{:200}\r\n", "event");
}

}  // namespace

std::string tenant_accounts(unsigned tenants) {
  std::string config =
      "system_account: SYS\naccounts {\nSYS { users: [{ user: sys, password: sesame }] }\n"
      "APP { jetstream: enabled, users: [{ user: app, password: app }] }\n";
  for (unsigned i = 0; i < tenants; ++i) {
    config += fmt::format(
        "TENANT{0} {{ jetstream: enabled, users: [{{ user: tenant{0}, password: app }}] }}\n", i);
  }
  return config + "}\n";
}

Crowd::Crowd(Kind kind, std::size_t size, const std::vector<int>& ports, std::size_t subscriptions)
    : kind_(kind), subscriptions_(subscriptions), clients_(size) {
  for (std::size_t i = 0; i < size; ++i) {
    clients_[i].serial = random_() % kSerialNumbers;
    clients_[i].ports = ports;
    std::shuffle(clients_[i].ports.begin(), clients_[i].ports.end(), random_);
    const std::chrono::milliseconds start(i);
    after(start, [this, i] { connect(i); });
    if (kind == Kind::tenants) after(start + up_to(kPublishInterval), [this, i] { publish(i); });
  }
  if (kind == Kind::devices) after(1s, [this] { replace_device(); });
  thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
  wait_until_connected();
}

CrowdResult Crowd::finish() {
  wait_until_connected();
  thread_ = {};
  for (const auto& client : clients_)
    ++result_.clients_by_port[client.ports.front()];
  for (auto first = reconnects_.begin(); first != reconnects_.end(); ++first) {
    const auto count = std::lower_bound(first, reconnects_.end(), *first + 1s) - first;
    result_.peak_reconnects = std::max(result_.peak_reconnects, static_cast<int>(count));
  }
  return result_;
}

void Crowd::run(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    epoll_.wait(5, [this](std::size_t index) { receive(index); });
    while (!timers_.empty() && timers_.begin()->first <= Clock::now())
      timers_.extract(timers_.begin()).mapped()();
  }
}

void Crowd::after(std::chrono::milliseconds delay, std::function<void()> task) {
  timers_.emplace(Clock::now() + delay, std::move(task));
}

std::chrono::milliseconds Crowd::up_to(std::chrono::milliseconds limit) {
  return 1ms * std::uniform_int_distribution<std::int64_t>(0, limit.count())(random_);
}

void Crowd::wait_until_connected() const {
  support::eventually(
      "all clients are connected", [&] { return connected_ == clients_.size(); }, 3min);
}

void Crowd::connect(std::size_t index) {
  auto& client = clients_[index];
  const bool is_device = kind_ == Kind::devices;
  const auto name = is_device ? fmt::format("{:012x}", client.serial) : "backend";
  std::string more;
  for (std::size_t i = 0; i < subscriptions_; ++i)
    more += fmt::format("SUB news.{}.{} {}\r\n", index, i, i + 2);
  try {
    client.peer = std::make_unique<bench::Peer>(client.ports.front());
    epoll_.watch(client.peer->fd(), index);
    client.peer->send_all(fmt::format(
        R"(CONNECT {{"verbose":false,"protocol":1,"headers":true,"no_responders":true,"lang":"go",)"
        R"("name":"{}","user":"{}","pass":"app"}})"
        "\r\nSUB {} 1\r\n{}PING\r\n",
        name,
        kind_ == Kind::tenants ? fmt::format("tenant{}", index) : "app",
        is_device ? "commands." + name : "_INBOX.acks.*",
        more));
  } catch (const std::runtime_error&) {
    reconnect(index);
  }
}

void Crowd::reconnect(std::size_t index) {
  auto& client = clients_[index];
  client.peer.reset();
  client.unread.clear();
  std::rotate(client.ports.begin(), client.ports.begin() + 1, client.ports.end());
  const bool was_connected = std::exchange(client.is_connected, false);
  if (was_connected) --connected_;
  const bool has_jitter = kind_ == Kind::devices && was_connected && client.has_connected;
  after(has_jitter ? up_to(kReconnectJitter) : 5ms, [this, index] { connect(index); });
}

void Crowd::receive(std::size_t index) {
  auto& client = clients_[index];
  if (!client.peer) return;
  try {
    std::array<char, 4096> buffer{};
    client.unread.append(buffer.data(), client.peer->read(buffer.data(), buffer.size()));
  } catch (const std::runtime_error&) {
    reconnect(index);
  }
  for (std::size_t end = 0; (end = client.unread.find('\n')) != std::string::npos;) {
    const auto line = client.unread.substr(0, end);
    client.unread.erase(0, end + 1);
    handle(index, line);
  }
}

void Crowd::handle(std::size_t index, std::string_view line) {
  auto& client = clients_[index];
  if (line.starts_with("PING")) {
    send(index, "PONG\r\n");
  } else if (line.starts_with("PONG")) {
    client.is_connected = true;
    ++connected_;
    if (std::exchange(client.has_connected, true)) reconnects_.push_back(Clock::now());
    send(index, std::exchange(client.unsent, {}));
  } else if (line.starts_with(R"({"stream")")) {
    client.is_acknowledged = true;
  } else if (line.starts_with("NATS/1.0 503") && client.retries++ < kMaxRetries) {
    after(kRetryWait, [this, index] { send(index, publish_command()); });
  }
}

void Crowd::send(std::size_t index, std::string_view bytes) {
  auto& client = clients_[index];
  if (!client.is_connected) {
    client.unsent += bytes;
    return;
  }
  try {
    client.peer->send_all(bytes);
  } catch (const std::runtime_error&) {
    reconnect(index);
  }
}

void Crowd::publish(std::size_t index) {
  clients_[index].is_acknowledged = false;
  clients_[index].retries = 0;
  send(index, publish_command());
  after(kAckTimeout, [this, index] {
    const auto& client = clients_[index];
    ++result_.publishes;
    if (!client.is_acknowledged) ++result_.failed_publishes;
    if (!client.is_acknowledged || client.retries > 0)
      result_.time_without_acks += kPublishInterval / static_cast<double>(clients_.size());
  });
  after(kPublishInterval, [this, index] { publish(index); });
}

void Crowd::replace_device() {
  const auto index = random_() % clients_.size();
  auto& client = clients_[index];
  client.serial = random_() % kSerialNumbers;
  client.has_connected = false;
  if (client.peer) reconnect(index);
  after(1s, [this] { replace_device(); });
}

}  // namespace e2e
