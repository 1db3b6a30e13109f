// SPDX-License-Identifier: Apache-2.0
#include "broker/websocket/transport.h"

#include "base/base64.h"
#include "base/box.h"
#include "broker/net/http_message.h"
#include "broker/net/layered_transport.h"
#include "broker/websocket/deflate.h"
#include "broker/websocket/frames.h"

#include <algorithm>
#include <cstring>

namespace broker {

namespace {

constexpr std::size_t kReadBytes = 16 * 1024;  // per read, if frames may be compressed
constexpr std::size_t kHandshakeKeyBytes = 16;
constexpr std::size_t kMaxResponseBytes = 64 * 1024;

// Source: nats-server server/websocket.go (wsFrameSizeForBrowsers, wsCompressThreshold)
constexpr std::size_t kSmallFrameBytes = 4096;
constexpr std::size_t kMinCompressedBytes = 65;

// A client handshake whose response is not complete.
struct PendingHandshake {
  WebsocketRequest request = {};
  std::string key = {};
  std::string head = {};  // the part of the response received so far
};

class WebsocketTransport final : public LayeredTransport {
 public:
  WebsocketTransport(EventLoop& loop,
                     std::unique_ptr<Transport> below,
                     TransportHandler& handler,
                     const WebsocketMode& mode)
      : LayeredTransport(loop, std::move(below), handler, mode.compression ? kReadBytes : 0),
        mode_(mode),
        reader_(mode.masked, mode.compression) {}

  WebsocketTransport(EventLoop& loop,
                     std::unique_ptr<Transport> below,
                     TransportHandler& handler,
                     const WebsocketRequest& request)
      : LayeredTransport(loop, std::move(below), handler, kReadBytes),
        mode_({.masked = false, .masks = true}),
        reader_(false, request.compression),
        handshake_(std::make_unique<PendingHandshake>(
            PendingHandshake{request, base::to_base64(base::random_bytes(kHandshakeKeyBytes))})) {
    send_control(format_websocket_request(request, handshake_->key));
  }

  void set_close_message(std::uint16_t status, std::string_view reason) override {
    if (!is_close_final_) close_frame_ = control(Opcode::close, close_payload(status, reason));
  }

 private:
  // A new key for each frame if this side masks, none otherwise.
  std::optional<FrameMask> new_mask() const {
    if (!mode_.masks) return std::nullopt;
    FrameMask key{};
    const std::string bytes = base::random_bytes(key.size());
    std::copy(bytes.begin(), bytes.end(), key.begin());
    return key;
  }

  std::string control(Opcode opcode, std::string_view payload) const {
    return control_frame(opcode, payload, new_mask());
  }

  void encode(std::span<const iovec> message, std::size_t bytes, Chunk& out) override {
    if (mode_.compression && bytes >= kMinCompressedBytes) return encode_compressed(message, out);

    const std::size_t max_frame_bytes = mode_.small_frames ? kSmallFrameBytes : bytes;
    std::size_t frame_left = 0;
    std::size_t frame_at = 0;
    std::optional<FrameMask> key;
    for (const iovec& piece : message) {
      std::string_view text(static_cast<const char*>(piece.iov_base), piece.iov_len);
      while (!text.empty()) {
        if (frame_left == 0) {
          frame_left = std::min(max_frame_bytes, bytes);
          frame_at = 0;
          bytes -= frame_left;
          key = new_mask();
          out.append(make_frame_header({.mask = key}, frame_left).view());
        }

        const std::size_t fits = std::min(frame_left, text.size());
        append(text.substr(0, fits), key, frame_at, out);
        text.remove_prefix(fits);
        frame_left -= fits;
        frame_at += fits;
      }
    }
  }

  static void append(std::string_view payload,
                     const std::optional<FrameMask>& key,
                     std::size_t at,
                     Chunk& out) {
    char* const begin = out.reserve(payload.size());
    out.append(payload);
    if (key) mask_payload({begin, payload.size()}, *key, at);
  }

  // Writes one message, split into several frames if the peer needs small ones.
  void encode_compressed(std::span<const iovec> message, Chunk& out) const {
    Chunk compressed;
    deflate_message(message, compressed);
    std::string_view rest = compressed.view();
    const bool split = mode_.small_frames && !mode_.whole_messages;
    const std::size_t max_frame_bytes = split ? kSmallFrameBytes : rest.size();
    for (bool first = true; first || !rest.empty(); first = false) {
      const std::string_view payload = rest.substr(0, max_frame_bytes);
      rest.remove_prefix(payload.size());
      const FrameOptions options{.opcode = first ? Opcode::binary : Opcode::continuation,
                                 .final = rest.empty(),
                                 .compressed = first,
                                 .mask = new_mask()};
      out.append(make_frame_header(options, payload.size()).view());
      append(payload, options.mask, 0, out);
    }
  }

  bool has_buffered_output() const override { return inflater_ != nullptr; }

  void read_response(std::span<char>& input) {
    std::string& head = handshake_->head;
    const std::size_t before = head.size();
    head.append(input.data(), input.size());
    const std::size_t end = end_of_head(head);
    const bool is_complete = end != std::string::npos;
    input = input.subspan(is_complete ? end - before : input.size());
    if (!is_complete && head.size() > kMaxResponseBytes)
      end_with_error("invalid websocket connection");
    if (!is_complete || is_ended()) return;

    const auto response =
        parse_websocket_response({head.data(), end}, handshake_->request, handshake_->key);
    if (!response) return end_with_error(response.error().what);
    mode_.compression = response->compression;
    mode_.masks = response->masks;
    handshake_.reset();
  }

  std::size_t decode(std::span<char>& input, std::span<char> room) override {
    if (handshake_ != nullptr) read_response(input);
    if (handshake_ != nullptr) return 0;

    std::size_t written = 0;
    while (written < room.size() && !is_ended()) {
      if (inflater_ != nullptr && inflate_into(room, written)) continue;
      if (is_ended()) break;
      const Frame piece = reader_.next(input, room.size() - written);
      if (piece.kind == Frame::Kind::nothing) break;
      if (piece.kind != Frame::Kind::data) {
        on_control(piece);
      } else if (piece.compressed) {
        if (inflater_ == nullptr) inflater_ = std::make_unique<Inflater>();
        inflater_->give({piece.payload.data(), piece.payload.size()}, piece.ends_message);
      } else {
        std::memmove(room.data() + written, piece.payload.data(), piece.payload.size());
        written += piece.payload.size();
      }
    }
    return written;
  }

  // Returns false if the current input yields no further output, so that the next piece or message
  // can be read.
  bool inflate_into(std::span<char> room, std::size_t& written) {
    const auto bytes = inflater_->take(room.subspan(written));
    if (!bytes) {
      close_with_error(bytes.error().what);
      return false;
    }
    written += *bytes;
    if (inflater_->is_done()) inflater_.reset();
    return *bytes > 0;
  }

  void on_control(const Frame& frame) {
    const std::string_view payload(frame.payload.data(), frame.payload.size());
    if (frame.kind == Frame::Kind::violation) return close_with_error(frame.reason);
    if (frame.kind == Frame::Kind::ping) return send_control(control(Opcode::pong, payload));
    if (frame.kind != Frame::Kind::close) return;
    const CloseResponse response = close_response(payload);
    if (!response.violation.empty()) return close_with_error(response.violation);
    set_close_frame(response.payload);
    end(IoError::end_of_stream);
  }

  void close_with_error(const std::string& reason) {
    set_close_frame(close_payload(kProtocolError, reason));
    end_with_error(reason);
  }

  void set_close_frame(std::string_view payload) {
    is_close_final_ = true;
    close_frame_ = control(Opcode::close, payload);
  }

  std::string close_message() override {
    return handshake_ == nullptr ? close_frame_ : std::string();
  }

  WebsocketMode mode_;
  FrameReader reader_;
  std::unique_ptr<PendingHandshake> handshake_;  // null: handshake complete, or server side
  std::unique_ptr<Inflater> inflater_;           // set while a compressed message is being read
  std::string close_frame_;                      // the close frame to send at the end
  bool is_close_final_ = false;  // close_frame_ responds to the peer and must not be replaced
};

}  // namespace

std::unique_ptr<Transport> websocket_transport(EventLoop& loop,
                                               std::unique_ptr<Transport> below,
                                               TransportHandler& handler,
                                               const WebsocketMode& mode) {
  return std::make_unique<WebsocketTransport>(loop, std::move(below), handler, mode);
}

std::unique_ptr<Transport> websocket_client_transport(EventLoop& loop,
                                                      std::unique_ptr<Transport> below,
                                                      TransportHandler& handler,
                                                      const WebsocketRequest& request) {
  return std::make_unique<WebsocketTransport>(loop, std::move(below), handler, request);
}

}  // namespace broker
