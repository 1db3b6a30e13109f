// SPDX-License-Identifier: Apache-2.0
#include "broker/websocket/frames.h"

#include <algorithm>
#include <cstring>

#include <boost/locale/utf.hpp>
#include <fmt/format.h>

namespace broker {

namespace {

constexpr unsigned kFinal = 0x80;
constexpr unsigned kCompressed = 0x40;
constexpr unsigned kReserved = 0x30;
constexpr unsigned kMask = 0x80;
constexpr std::size_t kMaskBytes = 4;
constexpr unsigned kTwoByteLength = 126;
constexpr unsigned kEightByteLength = 127;

unsigned octet(char byte) {
  return static_cast<unsigned char>(byte);
}

Frame violation(std::string reason) {
  Frame frame;
  frame.kind = Frame::Kind::violation;
  frame.reason = std::move(reason);
  return frame;
}

// Source: RFC 6455 section 7.4; nats-server server/websocket.go (wsIsValidCloseStatus)
bool is_valid_close_status(unsigned status) {
  const bool defined = status >= 1000 && status <= 1014;
  const bool not_sent = status == 1004 || status == 1005 || status == 1006;
  return (defined && !not_sent) || (status >= 3000 && status <= 4999);
}

bool is_utf8(std::string_view text) {
  namespace utf = boost::locale::utf;
  for (auto at = text.begin(); at != text.end();) {
    const auto code_point = utf::utf_traits<char>::decode(at, text.end());
    if (code_point == utf::illegal || code_point == utf::incomplete) return false;
  }
  return true;
}

std::uint64_t big_endian(const char* bytes, std::size_t count) {
  std::uint64_t value = 0;
  for (std::size_t i = 0; i < count; ++i)
    value = value << 8U | octet(bytes[i]);
  return value;
}

}  // namespace

std::size_t FrameReader::head_bytes() const {
  if (head_size_ < 2) return 2;
  const unsigned length = octet(head_[1]) & 0x7FU;
  const std::size_t more = length == kTwoByteLength ? 2 : length == kEightByteLength ? 8 : 0;
  return 2 + more + (masked_ ? kMaskBytes : 0);
}

Frame FrameReader::next(std::span<char>& input, std::size_t max_bytes) {
  while (!in_frame_) {
    const std::size_t expected = head_bytes();
    if (head_size_ == expected) {
      if (auto reason = open_frame()) return violation(*std::move(reason));
      break;
    }
    if (input.empty()) return {};
    const std::size_t taken = std::min(expected - head_size_, input.size());
    std::copy_n(input.begin(), taken, head_.begin() + static_cast<std::ptrdiff_t>(head_size_));
    head_size_ += taken;
    input = input.subspan(taken);
  }
  return is_control() ? control_piece(input) : message_piece(input, max_bytes);
}

// Parses a complete frame header. Returns the protocol violation, if any.
std::optional<std::string> FrameReader::open_frame() {
  const unsigned first = octet(head_[0]);
  const unsigned length = octet(head_[1]) & 0x7FU;
  if ((first & kReserved) != 0) return "RSV2 and RSV3 must be clear";
  if ((first & kCompressed) != 0 && !may_compress_) {
    return "compressed frame received without negotiated permessage-deflate";
  }
  if (masked_ && (octet(head_[1]) & kMask) == 0) return "mask bit missing";

  payload_left_ = length;
  if (length == kTwoByteLength) payload_left_ = big_endian(&head_[2], 2);
  if (length == kEightByteLength) payload_left_ = big_endian(&head_[2], 8);
  if (auto reason = is_control() ? check_control() : check_message()) return reason;
  if (payload_left_ >> 63U != 0) return "invalid 64-bit payload length";

  mask_at_ = 0;
  control_size_ = 0;
  in_frame_ = true;
  return std::nullopt;
}

std::optional<std::string> FrameReader::check_control() const {
  const unsigned first = octet(head_[0]);
  const unsigned opcode = first & 0x0FU;
  if (opcode > static_cast<unsigned>(Opcode::pong)) return fmt::format("unknown opcode {}", opcode);
  if (payload_left_ > kMaxControlBytes) {
    return fmt::format("control frame length bigger than maximum allowed of {} bytes",
                       kMaxControlBytes);
  }
  if ((first & kFinal) == 0) return "control frame does not have final bit set";
  if ((first & kCompressed) != 0) return "control frame must not be compressed";
  return std::nullopt;
}

std::optional<std::string> FrameReader::check_message() {
  const unsigned first = octet(head_[0]);
  const unsigned opcode = first & 0x0FU;
  const bool compressed = (first & kCompressed) != 0;
  if (opcode > static_cast<unsigned>(Opcode::binary)) {
    return fmt::format("unknown opcode {}", opcode);
  }
  if (opcode == static_cast<unsigned>(Opcode::continuation)) {
    if (!in_message_ || compressed) return "invalid continuation frame";
  } else {
    if (in_message_) {
      return "new message started before final frame for previous message was received";
    }
    compressed_ = compressed;
  }
  in_message_ = (first & kFinal) == 0;
  return std::nullopt;
}

Frame FrameReader::message_piece(std::span<char>& input, std::size_t max_bytes) {
  const auto fits = static_cast<std::size_t>(
      std::min<std::uint64_t>(payload_left_, std::min<std::size_t>(input.size(), max_bytes)));
  if (fits == 0 && payload_left_ > 0) return {};

  Frame frame;
  frame.kind = Frame::Kind::data;
  frame.payload = input.first(fits);
  frame.compressed = compressed_;
  unmask(frame.payload);

  input = input.subspan(fits);
  payload_left_ -= fits;
  if (payload_left_ == 0) {
    in_frame_ = false;
    head_size_ = 0;
    frame.ends_message = !in_message_;
  }
  return frame;
}

Frame FrameReader::control_piece(std::span<char>& input) {
  const auto taken = static_cast<std::size_t>(std::min<std::uint64_t>(payload_left_, input.size()));
  std::copy_n(input.begin(), taken, control_.begin() + static_cast<std::ptrdiff_t>(control_size_));
  input = input.subspan(taken);
  control_size_ += taken;
  payload_left_ -= taken;
  if (payload_left_ > 0) return {};

  Frame frame;
  frame.payload = std::span(control_).first(control_size_);
  unmask(frame.payload);
  const auto opcode = static_cast<Opcode>(octet(head_[0]) & 0x0FU);
  frame.kind = opcode == Opcode::close  ? Frame::Kind::close
               : opcode == Opcode::ping ? Frame::Kind::ping
                                        : Frame::Kind::pong;
  in_frame_ = false;
  head_size_ = 0;
  return frame;
}

void FrameReader::unmask(std::span<char> bytes) {
  if (!masked_) return;
  FrameMask key{};
  std::copy_n(&head_[head_size_ - kMaskBytes], key.size(), key.begin());
  mask_payload(bytes, key, mask_at_);
  mask_at_ = (mask_at_ + bytes.size()) % kMaskBytes;
}

// Eight bytes at a time, since everything that clients send is masked.
void mask_payload(std::span<char> payload, const FrameMask& key, std::size_t at) {
  std::array<char, 8> rotated_key{};
  for (std::size_t i = 0; i < rotated_key.size(); ++i)
    rotated_key[i] = key[(at + i) % key.size()];
  std::uint64_t mask = 0;
  std::memcpy(&mask, rotated_key.data(), sizeof mask);

  std::size_t i = 0;
  for (; i + sizeof mask <= payload.size(); i += sizeof mask) {
    std::uint64_t word = 0;
    std::memcpy(&word, &payload[i], sizeof word);
    word ^= mask;
    std::memcpy(&payload[i], &word, sizeof word);
  }
  for (; i < payload.size(); ++i)
    payload[i] = static_cast<char>(octet(payload[i]) ^ octet(rotated_key[i % rotated_key.size()]));
}

FrameHeader make_frame_header(FrameOptions options, std::size_t bytes) {
  FrameHeader head;
  const auto put = [&](std::uint64_t octet) {
    head.bytes[head.size++] = static_cast<char>(octet & 0xFFU);
  };
  put(static_cast<unsigned>(options.opcode) | (options.final ? kFinal : 0U) |
      (options.compressed ? kCompressed : 0U));

  const std::uint64_t masked = options.mask ? kMask : 0U;
  if (bytes < kTwoByteLength) {
    put(masked | bytes);
  } else if (bytes <= 0xFFFF) {
    put(masked | kTwoByteLength);
    put(bytes >> 8U);
    put(bytes);
  } else {
    put(masked | kEightByteLength);
    for (unsigned shift = 64; shift > 0; shift -= 8)
      put(static_cast<std::uint64_t>(bytes) >> (shift - 8));
  }

  if (!options.mask) return head;
  for (const char key : *options.mask)
    head.bytes[head.size++] = key;
  return head;
}

std::string control_frame(Opcode opcode,
                          std::string_view payload,
                          const std::optional<FrameMask>& key) {
  std::string frame(make_frame_header({.opcode = opcode, .mask = key}, payload.size()).view());
  const std::size_t begin = frame.size();
  frame.append(payload);
  if (key) mask_payload(std::span(frame).subspan(begin), *key);
  return frame;
}

std::string close_payload(std::uint16_t status, std::string_view reason) {
  constexpr std::size_t kMaxReasonBytes = 123;
  constexpr std::string_view kCut = "...";
  std::string payload = {static_cast<char>(status >> 8U), static_cast<char>(status & 0xFFU)};
  if (reason.size() <= kMaxReasonBytes) return payload.append(reason);
  return payload.append(reason.substr(0, kMaxReasonBytes - kCut.size())).append(kCut);
}

CloseResponse close_response(std::string_view payload) {
  if (payload.empty()) return {};
  if (payload.size() == 1) return {.violation = "close frame payload cannot be 1 byte"};
  const auto status = static_cast<std::uint16_t>(big_endian(payload.data(), 2));
  if (!is_valid_close_status(status)) {
    return {.violation = fmt::format("invalid close status code {}", status)};
  }
  const std::string_view reason = payload.substr(2);
  if (!is_utf8(reason)) return {close_payload(kInvalidPayload, "invalid utf8 body in close frame")};
  return {close_payload(status, reason)};
}

}  // namespace broker
