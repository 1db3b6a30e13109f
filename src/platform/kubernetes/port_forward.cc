// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/port_forward.h"

#include "base/text.h"
#include "net/socket.h"

#include <array>
#include <cerrno>
#include <cstddef>
#include <string_view>
#include <thread>
#include <utility>

#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr base::nanoseconds kForwardTimeout = std::chrono::seconds(5);
constexpr base::nanoseconds kRefusalDelay = std::chrono::milliseconds(250);
constexpr base::nanoseconds kRelayTimeout = std::chrono::minutes(1);  // for one frame

// The first word of a frame: the stream of a data frame, or the type of a control frame.
constexpr std::size_t kErrorStream = 1;
constexpr std::size_t kDataStream = 3;
constexpr std::size_t kSynStream = 0x80030001;
constexpr std::size_t kSynReply = 0x80030002;
constexpr std::size_t kResetStream = 0x80030003;
constexpr std::size_t kGoAway = 0x80030007;

struct SpdyFrame {
  std::size_t kind = 0;
  bool is_last = false;  // last frame of its stream
  std::string payload = {};

  bool ends_data() const {
    return (kind == kDataStream && is_last) || kind == kResetStream || kind == kGoAway;
  }
};

std::string to_word(std::size_t number) {
  return {static_cast<char>(number >> 24U),
          static_cast<char>(number >> 16U),
          static_cast<char>(number >> 8U),
          static_cast<char>(number)};
}

std::string spdy_frame(std::size_t kind, const std::string& payload) {
  return to_word(kind) + to_word(payload.size()) + payload;
}

Result<SpdyFrame> receive_frame(ApiStream& api, base::Time deadline) {
  const auto head = TRY(api.receive_exactly(8, deadline));
  auto payload = TRY(api.receive_exactly(from_big_endian(head.substr(5)), deadline));
  return SpdyFrame{from_big_endian(head.substr(0, 4)), (head[4] & 1) != 0, std::move(payload)};
}

// A deflate block without compression (RFC 1951, 3.2.4), of less than 256 bytes.
std::string stored_block(const std::string& data) {
  const auto size = static_cast<char>(data.size());
  return std::string{'\0', size, '\0', static_cast<char>(~size), '\xff'} + data;
}

// The headers of all frames form one zlib stream. An empty block flushes it.
std::string syn_stream(std::size_t stream, int port) {
  const std::array<std::string, 6> words{"streamtype",
                                         stream == kErrorStream ? "error" : "data",
                                         "port",
                                         std::to_string(port),
                                         "requestid",
                                         "0"};
  auto headers = to_word(words.size() / 2);
  for (const auto& word : words)
    headers += to_word(word.size()) + word;
  const std::string unused(6, '\0');  // associated stream, priority and slot
  const auto* zlib_header = stream == kErrorStream ? "\x78\x01" : "";
  return spdy_frame(
      kSynStream,
      to_word(stream) + unused + zlib_header + stored_block(headers) + stored_block(""));
}

// Waits for the data stream to open, and returns any initial data from the Pod. The remote end
// drops data sent before its SYN_REPLY, and may close the data stream before it reports the error.
Result<std::string> wait_for_connection(ApiStream& api, base::Time deadline) {
  bool is_open = false;
  for (;;) {
    if (is_open && !api.has_buffered_data() &&
        !net::wait_for_socket(api.socket(), POLLIN, net::deadline_in(kRefusalDelay)))
      return std::string();
    auto frame = TRY(receive_frame(api, deadline));
    if (frame.kind == kDataStream && !frame.payload.empty()) return std::move(frame.payload);
    if (frame.kind == kErrorStream) {
      if (base::lower(frame.payload).contains("connection refused"))
        return Error(ErrorCode::refused, "connection refused");
      return Error(ErrorCode::io, frame.payload.empty() ? "connection closed" : frame.payload);
    }
    if (frame.kind == kSynReply && frame.payload.starts_with(to_word(kDataStream))) is_open = true;
    if (frame.ends_data()) is_open = false;
  }
}

Result<void> relay_frames(ApiStream& api, int local, const std::string& first_data) {
  TRY(net::send_all(local, first_data, net::deadline_in(kRelayTimeout)));
  std::array<char, 16 * 1024> buffer{};
  for (;;) {
    std::array<pollfd, 2> sockets{{{api.socket(), POLLIN, 0}, {local, POLLIN, 0}}};
    if (::poll(sockets.data(), sockets.size(), api.has_buffered_data() ? 0 : -1) < 0 &&
        errno != EINTR)
      return {};
    const auto deadline = net::deadline_in(kRelayTimeout);

    if (sockets[0].revents != 0 || api.has_buffered_data()) {
      const auto frame = TRY(receive_frame(api, deadline));
      if (frame.kind == kDataStream) TRY(net::send_all(local, frame.payload, deadline));
      if (frame.ends_data() || frame.kind == kErrorStream) return {};
    }

    if (sockets[1].revents != 0) {
      const auto count = ::recv(local, buffer.data(), buffer.size(), 0);
      if (count <= 0) return {};
      const std::string data(buffer.data(), static_cast<std::size_t>(count));
      TRY(api.send_all(spdy_frame(kDataStream, data), deadline));
    }
  }
}

}  // namespace

Result<base::Descriptor> forward_port(base::Descriptor api,
                                      const std::string& pod,
                                      int port,
                                      Upgrade upgrade) {
  const auto deadline = net::deadline_in(kForwardTimeout);
  auto stream = TRY(ApiStream::open(std::move(api), pod, upgrade, deadline));
  TRY(stream.send_all(syn_stream(kErrorStream, port) + syn_stream(kDataStream, port), deadline));
  auto first_data = TRY(wait_for_connection(stream, deadline));
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return Error(ErrorCode::io, "too many open files");
  std::thread([far = std::move(stream),
               near = base::Descriptor(ends[0]),
               data = std::move(first_data)]() mutable {
    // On any failure, the caller sees the socket close.
    static_cast<void>(relay_frames(far, *near, data));
  }).detach();
  return base::Descriptor(ends[1]);
}

}  // namespace platform
