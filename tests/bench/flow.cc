// SPDX-License-Identifier: Apache-2.0
#include "tests/bench/flow.h"

#include "tests/bench/epoll.h"

#include <memory>
#include <stdexcept>

namespace bench {

namespace {

constexpr std::size_t kReadBytes = 256 * 1024;
constexpr auto kWaitTimeout = std::chrono::seconds(20);
constexpr std::size_t kLineBytes = 6;  // size of PING and PONG with line end

// One execution of a flow.
class Run {
 public:
  explicit Run(Flow& flow) : flow_(flow), place_(std::make_unique<char[]>(kReadBytes)) {
    for (std::size_t i = 0; i < flow.sinks.size(); ++i)
      epoll_.watch(flow.sinks[i]->fd(), i);
    for (std::size_t i = 0; i < flow.sources.size(); ++i)
      epoll_.watch_writable_edge(flow.sources[i].peer->fd(), flow.sinks.size() + i);
  }

  void publish_for(std::chrono::nanoseconds time) {
    const auto end = std::chrono::steady_clock::now() + time;
    bool more = true;
    while (more) {
      more = std::chrono::steady_clock::now() < end;
      bool wrote = false;
      for (auto& source : flow_.sources)
        wrote = write_some(source, more) || wrote;
      receive(wrote ? 0 : 20);
      // Started blocks are always written completely.
      for (const auto& source : flow_.sources)
        more = more || source.started;
    }
  }

  // Waits until all bytes of the messages have arrived. A PING from the server counts as well, so
  // this may return a few bytes too early; receive_rest() receives the rest.
  void finish() {
    const auto end = std::chrono::steady_clock::now() + kWaitTimeout;
    while (!flow_.sinks.empty() && received_ < expected()) {
      receive(20);
      if (std::chrono::steady_clock::now() > end) throw std::runtime_error("messages are missing");
    }
    if (!flow_.sinks.empty()) return;
    for (auto& source : flow_.sources)
      source.peer->sync();
  }

  // Called after the time measurement: checks that exactly the sent messages have arrived.
  void receive_rest() {
    std::size_t behind = 0;
    for (Peer* sink : flow_.sinks) {
      sink->send_all("PING\r\n");
      behind += sink->await("PONG\r\n").size();
    }
    if (flow_.sinks.empty()) return;
    const std::size_t requests = received_ + behind - expected() - kLineBytes * flow_.sinks.size();
    if (requests % kLineBytes != 0 || requests > kLineBytes * flow_.sinks.size())
      throw std::runtime_error("the received data differs from the sent data");
  }

  std::size_t published() const { return published_; }

 private:
  std::size_t expected() const { return published_ * flow_.sink_bytes; }

  bool has_room() const { return flow_.sinks.empty() || expected() < received_ + flow_.window; }

  // Returns whether anything was written.
  bool write_some(Flow::Source& source, bool may_begin) {
    if (!source.started && (!may_begin || !has_room())) return false;
    const Block& block = source.blocks[source.next];
    if (!source.started) published_ += block.messages;
    source.started = true;
    const auto bytes = source.peer->write(std::string_view(block.bytes).substr(source.written));
    source.written += bytes;
    if (source.written == block.bytes.size()) {
      source.written = 0;
      source.started = false;
      source.next = (source.next + 1) % source.blocks.size();
    }
    return bytes > 0;
  }

  void receive(int milliseconds) {
    epoll_.wait(milliseconds, [&](std::size_t index) {
      if (index < flow_.sinks.size())
        received_ += flow_.sinks[index]->read(place_.get(), kReadBytes);
    });
  }

  Flow& flow_;
  Epoll epoll_;
  std::unique_ptr<char[]> place_;
  std::size_t published_ = 0;
  std::size_t received_ = 0;
};

}  // namespace

Numbers Flow::run(std::chrono::nanoseconds time, const std::vector<pid_t>& servers) {
  Run run(*this);
  const Measurement measurement(servers);
  run.publish_for(time);
  run.finish();
  Numbers numbers = measurement.take(static_cast<double>(run.published() * copies));
  run.receive_rest();
  return numbers;
}

}  // namespace bench
