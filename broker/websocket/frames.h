// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

// Parser and serializer for WebSocket frames. No I/O.
//
//   82 05 68 65 6c 6c 6f                  a message in one frame, from the server: "hello"
//   82 85 37 fa 21 3d 5f 9f 4d 51 58      the same from a client, masked with 37 fa 21 3d
//
// Source: RFC 6455 section 5, RFC 7692 section 6; nats-server server/websocket.go
namespace broker {

enum class Opcode : std::uint8_t {
  continuation = 0,
  text = 1,
  binary = 2,
  close = 8,
  ping = 9,
  pong = 10,
};

// A control frame, or a part of a message.
struct Frame {
  enum class Kind : std::uint8_t {
    nothing,  // more input is needed
    data,     // a part of a message, possibly empty
    ping,
    pong,
    close,
    violation,  // protocol error, described in `reason`; reading must stop
  };

  Kind kind = Kind::nothing;
  std::span<char> payload = {};  // unmasked; complete for control frames
  bool compressed = false;       // part of a compressed message
  bool ends_message = false;
  std::string reason = {};
};

// Incremental frame parser; input may be split anywhere. Payloads are unmasked in place; control
// frames are buffered internally.
class FrameReader {
 public:
  // `masked`: the peer masks its frames, as clients do; `may_compress`: permessage-deflate was
  // negotiated.
  FrameReader(bool masked, bool may_compress) : masked_(masked), may_compress_(may_compress) {}

  // Parses the next frame or part from the front of `input`; returns at most `max_bytes` bytes of a
  // message.
  Frame next(std::span<char>& input, std::size_t max_bytes);

 private:
  static constexpr std::size_t kMaxHeaderBytes = 14;
  static constexpr std::size_t kMaxControlBytes = 125;

  std::size_t head_bytes() const;  // length of the current frame header
  std::optional<std::string> open_frame();
  std::optional<std::string> check_control() const;
  std::optional<std::string> check_message();
  Frame message_piece(std::span<char>& input, std::size_t max_bytes);
  Frame control_piece(std::span<char>& input);
  void unmask(std::span<char> bytes);

  bool is_control() const { return (static_cast<unsigned char>(head_[0]) & 0x08U) != 0; }

  const bool masked_;
  const bool may_compress_;
  std::array<char, kMaxHeaderBytes> head_{};
  std::size_t head_size_ = 0;
  std::uint64_t payload_left_ = 0;  // payload bytes still to read
  std::size_t mask_at_ = 0;
  std::array<char, kMaxControlBytes> control_{};
  std::size_t control_size_ = 0;
  bool in_frame_ = false;
  bool in_message_ = false;  // the final frame has not started yet
  bool compressed_ = false;  // the current message
};

// Masking key. Masking protects against intermediaries that misinterpret payloads; the client side
// masks all frames. Applying the mask twice restores the payload. `at`: offset within the payload.
using FrameMask = std::array<char, 4>;

void mask_payload(std::span<char> payload, const FrameMask& key, std::size_t at = 0);

// A serialized frame header. `bytes` contains `size` bytes.
struct FrameHeader {
  std::array<char, 14> bytes{};
  std::size_t size = 0;

  std::string_view view() const { return {bytes.data(), size}; }
};

struct FrameOptions {
  Opcode opcode = Opcode::binary;
  bool final = true;
  bool compressed = false;
  std::optional<FrameMask> mask = {};
};

FrameHeader make_frame_header(FrameOptions options, std::size_t bytes);

// Returns a complete control frame.
std::string control_frame(Opcode opcode,
                          std::string_view payload,
                          const std::optional<FrameMask>& key = {});

// The payload of a close frame: a status of RFC 6455 section 7.4.1 and a reason, truncated if too
// long.
std::string close_payload(std::uint16_t status, std::string_view reason);

// The response to a close frame: its payload, empty if the frame had none. `violation` describes an
// invalid close frame.
struct CloseResponse {
  std::string payload = {};
  std::string violation = {};
};

CloseResponse close_response(std::string_view payload);

// Statuses sent by this server.
inline constexpr std::uint16_t kProtocolError = 1002;
inline constexpr std::uint16_t kInvalidPayload = 1007;

}  // namespace broker
