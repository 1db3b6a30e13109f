// SPDX-License-Identifier: Apache-2.0
#include "parity/exercise.h"

#include "base/crc32c.h"
#include "base/text.h"
#include "probe/jetstream_requests.h"
#include "probe/test_message.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

namespace parity {

namespace {

// Releases add headers of their own, which breaks no client. These are the ones that clients act on.
constexpr auto kComparedServerHeaders = std::to_array<std::string_view>({"Nats-Msg-Id",
                                                                         "Nats-Msg-Size",
                                                                         "Nats-Stream",
                                                                         "Nats-Subject",
                                                                         "Nats-Sequence",
                                                                         "Nats-Last-Sequence",
                                                                         "Nats-Last-Consumer",
                                                                         "Nats-Last-Stream",
                                                                         "Nats-Pending-Messages",
                                                                         "Nats-Marker-Reason",
                                                                         "Nats-Rollup"});

std::string show_headers(const Message& message) {
  std::vector<std::string> shown;
  for (const auto& [name, value] : message.headers) {
    const bool is_compared =
        !name.starts_with("Nats-") ||
        (std::ranges::contains(kComparedServerHeaders, name) && !message.status.starts_with("503"));
    if (is_compared)
      shown.push_back(name + ": " + (value.size() > 64 ? show_payload(value) : value));
  }
  // The values of one name keep their order.
  std::ranges::stable_sort(
      shown, {}, [](std::string_view line) { return line.substr(0, line.find(':')); });
  return shown.empty() ? "" : " [" + base::join(shown, ", ") + "]";
}

}  // namespace

Exercise::Exercise(const TestCluster& cluster, Layout layout, std::string id, Patience patience)
    : Transcript(std::move(id), patience.response),
      cluster_(cluster),
      layout_(std::move(layout)),
      election_time_(patience.election) {}

Client& Exercise::sender() {
  if (sender_ == nullptr) sender_ = &connect(layout_.sender);
  return *sender_;
}

Client& Exercise::receiver() {
  if (receiver_ == nullptr) receiver_ = &connect(layout_.receiver);
  return *receiver_;
}

std::optional<Connection> Exercise::dial(int server, Listener listener) {
  if (has_failed()) return std::nullopt;
  auto socket = cluster_.dial(server, listener);
  if (!socket) {
    fail("cannot connect: " + socket.error().what);
    return std::nullopt;
  }
  Connection connection(*std::move(socket));
  if (listener != Listener::websocket) return connection;
  const auto upgraded = connection.upgrade(deadline());
  if (upgraded) return connection;
  fail("WebSocket handshake failed: " + upgraded.error().what);
  return std::nullopt;
}

Client& Exercise::connect(int server,
                          const std::string& user,
                          const base::Json& fields,
                          Listener listener) {
  auto& client = clients_.emplace_back(
      *this, dial(server, listener), fmt::format("_INBOX.{}.{}", id(), clients_.size()));
  auto all = base::Json::object({{"user", user}, {"pass", cluster_.password()}});
  all.merge(fields);
  // A client with its own password is meant to be rejected.
  if (!client.log_in(all) && fields.find("pass") == nullptr)
    fail("authentication failed: " + base::join(client.take_errors(), ", "));
  return client;
}

// The subscription is the latest of `to`, so it reaches the other server after all earlier ones.
void Exercise::sync(Client& from, Client& to) {
  const auto marker = "_INBOX.sync" + to.new_inbox();
  const auto queue = to.subscribe(marker);
  to.flush();
  const auto has_arrived = [&] {
    from.publish(marker, "");
    return to.poll(queue, base::milliseconds(20)).has_value();
  };
  wait_until(has_arrived, {});
}

void Exercise::sync_with(const std::string& server_name) {
  for (int server = 0; server < cluster_.size() && cluster_.size() > 1; ++server) {
    if (TestCluster::server_name(server) != server_name) continue;
    auto*& local = witnesses_[server];
    if (local == nullptr) {
      local = server == layout_.sender     ? &sender()
              : server == layout_.receiver ? &receiver()
                                           : &connect(server);
    }
    if (server != layout_.sender) sync(sender(), *local);
    if (server == layout_.receiver) continue;
    sync(receiver(), *local);
    sync(*local, receiver());
  }
}

std::string large_payload(std::size_t size) {
  constexpr std::size_t kPeriod = 4099;  // a prime, so that a misplaced buffer changes the content
  static const auto block = probe::make_message(0, kPeriod);
  std::string payload;
  while (payload.size() < size)
    payload.append(block, 0, size - payload.size());
  return payload;
}

std::string show_payload(std::string_view data) {
  constexpr std::size_t kMaxQuoted = 64;
  if (data.size() > kMaxQuoted)
    return fmt::format("{} bytes (CRC {:08x})", data.size(), base::crc32c(data));
  const auto number = probe::number_of(data);
  return number ? fmt::format("#{}", *number) : base::quoted(data);
}

std::string show(const Message& message) {
  if (!message.status.empty()) return "status " + message.status + show_headers(message);
  if (message.subject.empty()) return {};
  auto text = show_payload(message.data);
  if (!message.subject.starts_with("_INBOX.")) text += " on " + message.subject;
  text += show_headers(message);
  if (const auto delivery = probe::parse_ack_subject(message.reply))
    return text + fmt::format(" (sequence {}, delivery {})", delivery->sequence, delivery->attempt);
  return message.reply.empty() ? text : text + " with a reply subject";
}

std::vector<std::string> show(const Messages& messages) {
  std::vector<std::string> shown;
  for (const auto& message : messages)
    shown.push_back(show(message));
  return shown;
}

}  // namespace parity
