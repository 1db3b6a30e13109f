// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <string_view>

// Client side of WebSocket framing, for tests. Assumes valid frames from the server.
namespace support {

// Returns a masked frame. `first` is its first octet: 0x82 for a binary message, 0x89 for a ping,
// 0xc2 for a compressed message.
std::string masked_frame(unsigned first, std::string_view payload);

// Compresses a message for permessage-deflate.
std::string deflated(std::string_view bytes);
std::string inflated(std::string_view bytes);

// Parses a server's frames.
class FrameListener {
 public:
  struct Control {
    unsigned opcode;  // 8 close, 9 ping, 10 pong
    std::string payload;
  };

  // Returns the messages completed by `bytes`, concatenated.
  std::string receive(std::string_view bytes);

  std::optional<Control> next_control();

  std::size_t longest_frame() const { return longest_; }

  int compressed_messages() const { return compressed_; }

 private:
  bool take_frame(std::string& text);

  std::string raw_;
  std::string message_;
  bool message_compressed_ = false;
  std::deque<Control> controls_;
  std::size_t longest_ = 0;
  int compressed_ = 0;
};

}  // namespace support
