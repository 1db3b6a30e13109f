// SPDX-License-Identifier: Apache-2.0
#include "parity/mqtt_client.h"

#include <fmt/format.h>

// Source: OASIS, MQTT Version 3.1.1, sections 2 and 3.
namespace parity {

namespace {

constexpr unsigned kConnect = 0x10;
constexpr unsigned kConnectAck = 0x20;
constexpr unsigned kPublish = 0x30;
constexpr unsigned kPublishAck = 0x40;
constexpr unsigned kSubscribe = 0x82;
constexpr unsigned kSubscribeAck = 0x90;
constexpr unsigned kDisconnect = 0xe0;
constexpr unsigned kTypeMask = 0xf0;

constexpr unsigned kHasCredentials = 0xc0;
constexpr unsigned kHasWill = 0x04;
constexpr unsigned kCleanSession = 0x02;

std::string two_bytes(std::size_t value) {
  return {static_cast<char>(value >> 8U), static_cast<char>(value)};
}

std::string with_length(const std::string& text) {
  return two_bytes(text.size()) + text;
}

unsigned byte_at(const std::string& bytes, std::size_t at) {
  return at < bytes.size() ? static_cast<unsigned char>(bytes[at]) : 0;
}

}  // namespace

MqttClient::MqttClient(Exercise& test, int server, const Options& options)
    : test_(test), connection_(test.dial(server, Listener::mqtt)) {
  const bool has_will = !options.will_topic.empty();
  const auto flags =
      kHasCredentials | (has_will ? kHasWill : 0) | (options.keeps_session ? 0 : kCleanSession);
  auto body = with_length("MQTT") + '\4' + static_cast<char>(flags) + two_bytes(0) +
              with_length(options.id);
  if (has_will) body += with_length(options.will_topic) + with_length("gone");
  send(kConnect, body + with_length(kDeviceUser) + with_length(test.cluster().password()));
  const auto ack = await(kConnectAck);
  if (test.has_failed()) return;
  connect_result_ = fmt::format(
      "code {}, {} session", byte_at(ack.body, 1), byte_at(ack.body, 0) == 0 ? "new" : "existing");
}

std::string MqttClient::subscribe(const std::string& filter, int qos) {
  send(kSubscribe, two_bytes(++last_id_) + with_length(filter) + static_cast<char>(qos));
  const auto ack = await(kSubscribeAck);
  return test_.has_failed() ? "" : fmt::format("QoS {}", byte_at(ack.body, 2));
}

void MqttClient::publish(const std::string& topic, const std::string& data, int qos, bool retain) {
  send(kPublish | static_cast<unsigned>(qos) << 1U | (retain ? 1U : 0U),
       with_length(topic) + (qos > 0 ? two_bytes(++last_id_) : "") + data);
  if (qos > 0) await(kPublishAck);
}

std::vector<std::string> MqttClient::next(std::size_t count) {
  std::vector<std::string> shown;
  while (shown.size() < count) {
    if (messages_.empty()) messages_.push_back(await(kPublish));
    if (test_.has_failed()) break;
    const auto [header, body] = messages_.front();
    messages_.pop_front();
    const auto qos = header >> 1U & 3U;
    const std::size_t topic_size = byte_at(body, 0) << 8U | byte_at(body, 1);
    const auto data_at = 2 + topic_size + (qos > 0 ? 2 : 0);
    if (data_at > body.size()) {
      test_.fail("received an invalid packet");
      break;
    }
    if (qos > 0) send(kPublishAck, body.substr(data_at - 2, 2));
    shown.push_back(fmt::format("{} on {} (QoS {}{})",
                                show_payload(body.substr(data_at)),
                                body.substr(2, topic_size),
                                qos,
                                (header & 1U) != 0 ? ", retained" : ""));
  }
  return shown;
}

void MqttClient::disconnect() {
  send(kDisconnect, "");
  const auto deadline = test_.deadline();
  while (connection_ && !test_.has_failed()) {
    if (!connection_->receive(input_, deadline)) drop();
  }
}

void MqttClient::send(unsigned header, const std::string& body) {
  std::string packet(1, static_cast<char>(header));
  auto left = body.size();
  for (; left > 0x7f; left >>= 7U)
    packet += static_cast<char>(left | 0x80U);
  packet += static_cast<char>(left);
  if (!connection_ || test_.has_failed()) return;
  if (const auto sent = connection_->send(packet + body, test_.deadline(body.size())); !sent)
    test_.fail("disconnected");
}

std::optional<MqttClient::Packet> MqttClient::take_packet() {
  constexpr std::size_t kMaxLengthBytes = 4;
  std::size_t length = 0;
  for (std::size_t at = 1; at < input_.size() && at <= kMaxLengthBytes; ++at) {
    length |= std::size_t{byte_at(input_, at) & 0x7fU} << (7 * (at - 1));
    if (byte_at(input_, at) > 0x7f) continue;
    if (input_.size() - at - 1 < length) break;
    Packet packet{byte_at(input_, 0), input_.substr(at + 1, length)};
    input_.erase(0, at + 1 + length);
    return packet;
  }
  return std::nullopt;
}

MqttClient::Packet MqttClient::await(unsigned type) {
  const auto deadline = test_.deadline();
  while (connection_ && !test_.has_failed()) {
    if (auto packet = take_packet()) {
      if ((packet->header & kTypeMask) == type) return *std::move(packet);
      if ((packet->header & kTypeMask) == kPublish) messages_.push_back(*std::move(packet));
    } else if (const auto received = connection_->receive(input_, deadline); !received) {
      test_.fail(received.error().code == base::ErrorCode::timeout ? kTimedOut : "disconnected");
    }
  }
  return {};
}

}  // namespace parity
