// SPDX-License-Identifier: Apache-2.0
#include "broker/s2/transport.h"

#include "broker/net/layered_transport.h"

namespace broker {

namespace {

constexpr std::size_t kReadBytes = 64 * 1024;

class S2Transport final : public LayeredTransport {
 public:
  S2Transport(EventLoop& loop,
              std::unique_ptr<Transport> below,
              TransportHandler& handler,
              S2Level level,
              std::string_view initial_input)
      : LayeredTransport(loop, std::move(below), handler, kReadBytes, initial_input),
        writer_(level) {}

 private:
  void encode(std::span<const iovec> pieces, std::size_t, Chunk& out) override {
    writer_.write(pieces, out);
  }

  std::size_t decode(std::span<char>& input, std::span<char> room) override {
    const auto got = reader_.read(input, room);
    if (got) return *got;
    end_with_error(got.error().what);
    return 0;
  }

  bool has_buffered_output() const override { return reader_.has_buffered_output(); }

  S2Writer writer_;
  base::S2Reader reader_;
};

}  // namespace

std::unique_ptr<Transport> s2_transport(EventLoop& loop,
                                        std::unique_ptr<Transport> below,
                                        TransportHandler& handler,
                                        S2Level level,
                                        std::string_view initial_input) {
  return std::make_unique<S2Transport>(loop, std::move(below), handler, level, initial_input);
}

Connection::Layer s2_layer(EventLoop& loop, S2Level level) {
  return [&loop, level](std::unique_ptr<Transport> below,
                        TransportHandler& handler,
                        std::string_view initial_input) {
    return s2_transport(loop, std::move(below), handler, level, initial_input);
  };
}

}  // namespace broker
