// SPDX-License-Identifier: Apache-2.0
#include "parity/connection.h"

#include "base/base64.h"
#include "base/box.h"
#include "net/socket.h"

#include <array>
#include <cerrno>

#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

// Source of the WebSocket protocol: RFC 6455, sections 4.1 and 5.2.
namespace parity {

namespace {

constexpr std::size_t kTwoByteLength = 126;
constexpr std::size_t kEightByteLength = 127;
constexpr unsigned kFirstControlOpcode = 8;

std::string binary_frame(std::string_view data) {
  const std::size_t extra = data.size() < kTwoByteLength ? 0 : data.size() <= 0xffff ? 2 : 8;
  const auto length = extra == 0 ? data.size() : extra == 2 ? kTwoByteLength : kEightByteLength;
  std::string frame = {'\x82', static_cast<char>(0x80U | length)};
  for (auto left = extra; left > 0; --left)
    frame += static_cast<char>(data.size() >> (8 * (left - 1)));

  const auto mask = base::random_bytes(4);
  frame += mask;
  for (std::size_t i = 0; i < data.size(); ++i)
    frame += static_cast<char>(data[i] ^ mask[i % 4]);
  return frame;
}

}  // namespace

Connection::Connection(base::Descriptor socket) : socket_(std::move(socket)) {
  const int on = 1;
  ::setsockopt(*socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);  // fails for a tunnel
}

base::Result<void> Connection::upgrade(base::Time deadline) {
  TRY(send(fmt::format("GET / HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: "
                       "Upgrade\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: {}\r\n\r\n",
                       base::to_base64(base::random_bytes(16))),
           deadline));
  const auto response = TRY(net::receive_until(*socket_, "\r\n\r\n", deadline));
  if (!response.starts_with("HTTP/1.1 101"))
    return base::Error(base::ErrorCode::refused, response.substr(0, response.find('\r')));
  is_framed_ = true;
  return {};
}

base::Result<void> Connection::send(std::string_view data, base::Time deadline) {
  if (is_framed_) return net::send_all(*socket_, binary_frame(data), deadline);
  return net::send_all(*socket_, data, deadline);
}

base::Result<void> Connection::receive(std::string& input, base::Time deadline) {
  if (!net::wait_for_socket(*socket_, POLLIN, deadline))
    return base::Error(base::ErrorCode::timeout, "timed out");
  std::array<char, 32768> buffer{};
  const auto size = ::recv(*socket_, buffer.data(), buffer.size(), 0);
  if (size < 0 && (errno == EAGAIN || errno == EINTR)) return {};
  if (size <= 0) return base::Error(base::ErrorCode::io, "connection closed");
  (is_framed_ ? frames_ : input).append(buffer.data(), static_cast<std::size_t>(size));
  unframe(input);
  return {};
}

void Connection::unframe(std::string& input) {
  const auto byte = [&](std::size_t at) { return static_cast<unsigned char>(frames_[at]); };
  while (frames_.size() >= 2) {
    std::size_t length = byte(1) & 0x7fU;
    const std::size_t header = length < kTwoByteLength ? 2 : length == kTwoByteLength ? 4 : 10;
    if (frames_.size() < header) return;
    if (header > 2) length = 0;
    for (std::size_t at = 2; at < header; ++at)
      length = length << 8U | byte(at);
    if (frames_.size() - header < length) return;
    if ((byte(0) & 0x0fU) < kFirstControlOpcode) input.append(frames_, header, length);
    frames_.erase(0, header + length);
  }
}

}  // namespace parity
