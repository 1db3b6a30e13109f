// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/net/chunk.h"
#include "broker/net/event_loop.h"
#include "broker/net/transport.h"

#include <memory>
#include <string>
#include <string_view>
#include <vector>

// Base class of transports that encode bytes and send them over another transport, e.g. as frames
// or compressed blocks. Derived classes define the encoding. Loop thread only.
namespace broker {

class LayeredTransport : public Transport, protected TransportHandler, private DeferredTask {
 public:
  ~LayeredTransport() override;

  void start_read() final;

  // Bytes are reported as written only once their entire encoded form has reached the underlying
  // transport. Until then the caller keeps passing them in, but they are not encoded again.
  Written write(std::span<const iovec> pieces) final;
  void wait_writable() final;

  void set_handler(TransportHandler& handler) final { handler_ = &handler; }

  void close() final;

 protected:
  // Becomes the handler of `below`. `read_bytes`: max bytes per read; 0: read directly into the
  // handler's buffer, where decode() works in place. `initial_input` holds bytes that were already
  // read.
  LayeredTransport(EventLoop& loop,
                   std::unique_ptr<Transport> below,
                   TransportHandler& handler,
                   std::size_t read_bytes,
                   std::string_view initial_input = {});

  // Encodes `pieces` and appends the result to `out`. `bytes` is the total size of the pieces.
  virtual void encode(std::span<const iovec> pieces, std::size_t bytes, Chunk& out) = 0;

  // Decodes from the front of `input` into `room`, and returns the number of bytes written to it;
  // 0: more input is needed.
  virtual std::size_t decode(std::span<char>& input, std::span<char> room) = 0;

  // Whether decode() may return bytes without further input.
  virtual bool has_buffered_output() const { return false; }

  // The last bytes to send on close().
  virtual std::string close_message() { return {}; }

  // Sends control data between encoded output, as soon as possible.
  void send_control(std::string_view bytes);

  // Stops decoding. The handler is notified after it has received all earlier input.
  void end(IoError error);
  void end_with_error(const std::string& reason);

  bool is_ended() const { return ended_ != IoError::none; }

 private:
  void run_later(Task task);

  bool is_full() const { return sent_ < encoded_.size(); }

  bool send_encoded();
  void wait_below();
  void on_writable() final;
  void read_below();
  std::span<char> read_room() final;
  void on_read(std::size_t bytes, IoError error) final;
  void on_failure_reason(const std::string& reason) final;
  void on_secured(const TlsPeer& peer) final;  // called by the transport below
  void resume_decoding();
  void on_iteration_end() final;
  void fail(IoError error);

  EventLoop& loop_;
  std::unique_ptr<Transport> below_;
  TransportHandler* handler_;  // null once closed
  const bool in_place_;
  std::vector<char> read_buffer_;  // read buffer, unless input is read in place
  std::span<char> input_;          // the part that is not decoded yet
  std::span<char> room_;           // the handler's buffer; contains input_ if read in place
  Chunk encoded_;                  // encoded output
  std::size_t sent_ = 0;           // bytes of encoded_ already written
  std::size_t unreported_ = 0;     // the handler's bytes contained in encoded_
  std::string control_data_;       // control data to send after encoded_
  IoError below_error_ = IoError::none;
  IoError ended_ = IoError::none;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  bool is_decoding_ = false;
  bool read_requested_ = false;
  bool writable_requested_ = false;
  bool waiting_below_ = false;
  bool reading_below_ = false;
};

}  // namespace broker
