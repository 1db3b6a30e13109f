// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/api_stream.h"

#include "base/base64.h"
#include "base/box.h"
#include "base/text.h"
#include "net/socket.h"

#include <fmt/format.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

enum Opcode : unsigned {
  continuation_frame = 0,
  binary_frame = 2,
  close_frame = 8,
  ping = 9,
  pong = 10
};

constexpr unsigned kFinalOrMasked = 0x80;  // the first bit of a frame's first and second byte
constexpr std::size_t kTwoByteSize = 126;
constexpr std::size_t kEightByteSize = 127;
constexpr std::size_t kMaxSentFrameBytes = 0xffff;
constexpr std::size_t kMaxReceivedFrameBytes = 32 * 1024 * 1024;  // twice the largest SPDY frame
constexpr std::size_t kWebSocketKeyBytes = 16;
constexpr std::size_t kMaskBytes = 4;
const std::string kStatusPrefix = "HTTP status ";

std::string upgrade_request(const std::string& pod, Upgrade upgrade) {
  if (upgrade == Upgrade::spdy) {
    return fmt::format(
        "POST {}/portforward HTTP/1.1\r\nHost: localhost\r\n"
        "Connection: Upgrade\r\nUpgrade: SPDY/3.1\r\nContent-Length: 0\r\n"
        "X-Stream-Protocol-Version: portforward.k8s.io\r\n\r\n",
        pod);
  }
  return fmt::format(
      "GET {}/portforward HTTP/1.1\r\nHost: localhost\r\n"
      "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
      "Sec-WebSocket-Key: {}\r\nSec-WebSocket-Protocol: SPDY/3.1+portforward.k8s.io\r\n\r\n",
      pod,
      base::to_base64(base::random_bytes(kWebSocketKeyBytes)));
}

// `payload` has at most kMaxSentFrameBytes.
std::string websocket_frame(Opcode opcode, std::string_view payload) {
  const auto size = payload.size();
  std::string frame = {static_cast<char>(kFinalOrMasked | opcode),
                       static_cast<char>(kFinalOrMasked | std::min(size, kTwoByteSize))};
  if (size >= kTwoByteSize) frame += {static_cast<char>(size >> 8U), static_cast<char>(size)};
  const auto mask = base::random_bytes(kMaskBytes);
  frame += mask;
  for (std::size_t i = 0; i < size; ++i)
    frame += static_cast<char>(payload[i] ^ mask[i % kMaskBytes]);
  return frame;
}

}  // namespace

bool is_unauthorized(const Error& error) {
  return error.what.starts_with(kStatusPrefix + "401");
}

std::size_t from_big_endian(std::string_view bytes) {
  std::size_t number = 0;
  for (const char byte : bytes)
    number = number << 8U | static_cast<unsigned char>(byte);
  return number;
}

Result<ApiStream> ApiStream::open(base::Descriptor api,
                                  const std::string& pod,
                                  Upgrade upgrade,
                                  base::Time deadline) {
  TRY(net::send_all(*api, upgrade_request(pod, upgrade), deadline));
  const auto head = TRY(net::receive_until(*api, "\r\n\r\n", deadline));
  const auto line = head.substr(0, head.find('\r'));
  const auto status = line.substr(line.find(' ') + 1);
  if (status.starts_with("101")) return ApiStream(std::move(api), upgrade);
  // The API server explains a denial with a Status object, and a gateway does not.
  const bool is_denied =
      status.starts_with("403") && base::lower(head).contains("content-type: application/json");
  return Error(is_denied ? ErrorCode::invalid : ErrorCode::protocol, kStatusPrefix + status);
}

Result<void> ApiStream::send_all(std::string_view data, base::Time deadline) {
  if (upgrade_ == Upgrade::spdy) return net::send_all(*api_, data, deadline);
  for (std::size_t at = 0; at < data.size(); at += kMaxSentFrameBytes) {
    const auto frame = websocket_frame(binary_frame, data.substr(at, kMaxSentFrameBytes));
    TRY(net::send_all(*api_, frame, deadline));
  }
  return {};
}

Result<std::string> ApiStream::receive_exactly(std::size_t size, base::Time deadline) {
  if (upgrade_ == Upgrade::spdy) return net::receive_exactly(*api_, size, deadline);
  while (received_.size() < size)
    TRY(receive_websocket_frame(deadline));
  auto data = received_.substr(0, size);
  received_.erase(0, size);
  return data;
}

// A server does not mask its frames.
Result<void> ApiStream::receive_websocket_frame(base::Time deadline) {
  const auto head = TRY(net::receive_exactly(*api_, 2, deadline));
  auto size = from_big_endian(head.substr(1)) & kEightByteSize;
  if (size >= kTwoByteSize) {
    const auto bytes = TRY(net::receive_exactly(*api_, size == kTwoByteSize ? 2 : 8, deadline));
    size = from_big_endian(bytes);
  }
  const auto opcode = from_big_endian(head.substr(0, 1)) & 0xfU;
  if (opcode == close_frame) return Error(ErrorCode::io, "connection closed");
  if (size > (opcode > close_frame ? kTwoByteSize - 1 : kMaxReceivedFrameBytes))
    return Error(ErrorCode::io, "a WebSocket frame is too large");

  const auto payload = TRY(net::receive_exactly(*api_, size, deadline));
  if (opcode == ping) return net::send_all(*api_, websocket_frame(pong, payload), deadline);
  if (opcode == binary_frame || opcode == continuation_frame) received_ += payload;
  return {};
}

}  // namespace platform
