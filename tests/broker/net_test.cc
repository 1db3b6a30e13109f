// SPDX-License-Identifier: Apache-2.0
#include "broker/dispatch/reconnector.h"
#include "broker/net/connection.h"
#include "broker/net/dialer.h"
#include "broker/net/listener.h"
#include "broker/net/mailbox.h"
#include "tests/support/ports.h"
#include "tests/support/wire.h"

#include <future>
#include <random>
#include <thread>

#include <doctest/doctest.h>

using namespace broker;

namespace {

// An event loop on its own thread for the duration of the test.
class RunningLoop {
 public:
  RunningLoop() : thread_([this] { loop.run(); }) {}

  ~RunningLoop() {
    loop.stop();
    thread_.join();
  }

  // Runs `work` on the loop and blocks until it has returned.
  void on(const std::function<void()>& work) {
    std::promise<void> done;
    loop.post([&] {
      work();
      done.set_value();
    });
    done.get_future().get();
  }

  EventLoop loop;

 private:
  std::thread thread_;
};

// Sends each line back.
struct Echo : ConnectionHandler {
  std::size_t on_bytes(std::string_view bytes) override {
    const auto end = bytes.rfind('\n');
    if (end == std::string_view::npos) return 0;
    connection->write(bytes.substr(0, end + 1));
    return end + 1;
  }

  void on_written(std::size_t bytes) override { written += bytes; }

  void on_error(ConnectionError fault) override { ended.set_value(fault); }

  std::unique_ptr<Connection> connection;
  std::size_t written = 0;
  std::promise<ConnectionError> ended;
};

// Collects all received data.
struct Collector : ConnectionHandler {
  std::size_t on_bytes(std::string_view bytes) override {
    text += bytes;
    if (text.size() >= requested) enough.set_value();
    if (text.size() >= requested) requested = std::string::npos;
    return bytes.size();
  }

  void on_written(std::size_t) override {}

  void on_error(ConnectionError) override {}

  std::unique_ptr<Connection> connection;
  std::string text;
  std::size_t requested = 1;
  std::promise<void> enough;
};

base::Result<Socket> dial(RunningLoop& running, Dialer& dialer, const std::string& host, int port) {
  auto promise = std::make_shared<std::promise<base::Result<Socket>>>();
  running.loop.post([&dialer, promise, host, port] {
    dialer.dial(host,
                static_cast<std::uint16_t>(port),
                std::chrono::seconds(5),
                [promise](base::Result<Socket> result) { promise->set_value(std::move(result)); });
  });
  return promise->get_future().get();
}

nats::Url local_url(int port) {
  return {.host = "127.0.0.1", .port = port};
}

// Records what happens, until the attempts end.
class Recorded final : public Reconnector {
 public:
  Recorded(Worker& worker, std::vector<nats::Url> urls)
      : Reconnector(worker), urls_(std::move(urls)) {}

  // Waits for the end of the attempts.
  std::vector<std::string> events() { return events_.get_future().get(); }

 private:
  Attempt next_attempt() override {
    record("attempt");
    return {.urls = urls_};
  }

  void log_dial(const nats::Url&) const override {}

  void connected(const nats::Url& url, Socket) override {
    record("connected to " + std::to_string(url.port));
  }

  std::string failure_text(const nats::Url& url, const base::Error& error) const override {
    return url.text() + ": " + error.what;
  }

  std::optional<base::nanoseconds> retry_delay() override {
    record("failed");
    if (attempts() == 3) return std::nullopt;
    return std::chrono::milliseconds(1);
  }

  void ended() override { events_.set_value(happened_); }

  void record(std::string event) { happened_.push_back(std::move(event)); }

  const std::vector<nats::Url> urls_;
  std::vector<std::string> happened_;
  std::promise<std::vector<std::string>> events_;
};

std::vector<std::string> events_of(std::vector<nats::Url> urls) {
  Workers workers(1);
  workers.start();
  Worker& worker = workers.at(0);
  std::unique_ptr<Recorded> reconnector;
  worker
      .call([&](Worker& home) {
        reconnector = std::make_unique<Recorded>(home, std::move(urls));
        reconnector->start({});
      })
      .get();
  auto events = reconnector->events();
  worker.call([&](Worker&) { reconnector.reset(); }).get();
  return events;
}

}  // namespace

TEST_SUITE("broker: event loop") {
  TEST_CASE("posted tasks run in order on the loop thread, deferred tasks once after them") {
    struct Work : DeferredTask {
      void on_iteration_end() override { ++runs; }

      int runs = 0;
    };

    Work work;
    std::vector<int> order;
    {
      RunningLoop running;
      for (int i = 0; i < 100; ++i) {
        running.loop.post([&, i] { order.push_back(running.loop.is_current() ? i : -1); });
      }
      running.on([&] {
        running.loop.on_iteration_end(work, EventLoop::Phase::write);
        running.loop.on_iteration_end(work, EventLoop::Phase::write);
      });
    }
    CHECK(order.size() == 100);
    CHECK(std::is_sorted(order.begin(), order.end()));
    CHECK(order.front() == 0);
    CHECK(work.runs == 1);
  }

  TEST_CASE("a timer fires once, and never after it is stopped or destroyed") {
    RunningLoop running;
    std::promise<void> called;
    std::unique_ptr<Timer> due;
    std::unique_ptr<Timer> stopped;
    std::unique_ptr<Timer> destroyed;
    int wrong = 0;
    running.on([&] {
      due = std::make_unique<Timer>(running.loop);
      stopped = std::make_unique<Timer>(running.loop);
      destroyed = std::make_unique<Timer>(running.loop);
      stopped->start(std::chrono::milliseconds(1), [&] { ++wrong; });
      destroyed->start(std::chrono::milliseconds(1), [&] { ++wrong; });
      due->start(std::chrono::hours(1), [&] { ++wrong; });
      due->start(std::chrono::milliseconds(5), [&] { called.set_value(); });
      stopped->stop();
      destroyed.reset();
    });
    called.get_future().get();
    CHECK(wrong == 0);
    running.on([&] {
      CHECK_FALSE(due->is_running());
      due.reset();
      stopped.reset();
    });
  }

  TEST_CASE("mail from many threads arrives complete and in each sender's order") {
    RunningLoop running;
    std::map<int, int> next;
    int wrong = 0;
    int reads = 0;
    std::atomic<int> count{0};
    Mailbox<std::pair<int, int>> mailbox(running.loop,
                                         [&](std::vector<std::pair<int, int>>& letters) {
                                           ++reads;
                                           for (const auto& [sender, number] : letters) {
                                             if (next[sender]++ != number) ++wrong;
                                             ++count;
                                           }
                                         });
    std::vector<std::thread> senders;
    for (int sender = 0; sender < 4; ++sender) {
      senders.emplace_back([&, sender] {
        for (int number = 0; number < 5000; ++number)
          mailbox.send({sender, number});
      });
    }
    for (auto& sender : senders)
      sender.join();
    running.on([] {});
    CHECK(count == 20000);
    CHECK(wrong == 0);
    CHECK(reads <= 20000);
  }
}

TEST_SUITE("broker: connections") {
  TEST_CASE("a connection delivers written bytes and propagates its close") {
    RunningLoop running;
    Echo echo;
    Collector gather;
    gather.requested = 6 * 20000;
    std::unique_ptr<Listener> listener;
    std::unique_ptr<Dialer> dialer;
    running.on([&] {
      dialer = std::make_unique<Dialer>(running.loop);
      auto opened = Listener::open(running.loop, "localhost", 0, [&](Socket socket) {
        echo.connection = std::make_unique<Connection>(
            running.loop, std::move(socket), std::chrono::seconds(5), echo);
        echo.connection->start();
      });
      REQUIRE(opened);
      listener = *std::move(opened);
    });
    auto socket = dial(running, *dialer, "127.0.0.1", listener->address().port);
    REQUIRE(socket);
    CHECK(socket->remote().port == listener->address().port);
    running.on([&] {
      gather.connection = std::make_unique<Connection>(
          running.loop, *std::move(socket), std::chrono::seconds(5), gather);
      gather.connection->start();
      for (int i = 0; i < 20000; ++i)
        gather.connection->write("hello\n");
    });
    gather.enough.get_future().get();
    running.on([&] {
      CHECK(gather.text.size() == 6 * 20000);
      CHECK(gather.text.substr(0, 12) == "hello\nhello\n");
      gather.connection->close();
    });
    CHECK(echo.ended.get_future().get() == ConnectionError::end_of_stream);
    running.on([&] {
      echo.connection.reset();
      gather.connection.reset();
      listener.reset();
      dialer.reset();
    });
  }

  TEST_CASE("what was written before close_when_written still arrives") {
    RunningLoop running;
    Echo server;
    Collector gather;
    const std::string text(8 * 1024 * 1024, 'x');
    gather.requested = text.size();
    std::promise<void> drained;
    std::unique_ptr<Listener> listener;
    std::unique_ptr<Dialer> dialer;
    running.on([&] {
      dialer = std::make_unique<Dialer>(running.loop);
      auto opened = Listener::open(running.loop, "127.0.0.1", 0, [&](Socket socket) {
        server.connection = std::make_unique<Connection>(
            running.loop, std::move(socket), std::chrono::seconds(5), server);
        server.connection->start();
        server.connection->write(text);
        server.connection->close_when_written([&] { drained.set_value(); });
      });
      listener = *std::move(opened);
    });
    auto socket = dial(running, *dialer, "127.0.0.1", listener->address().port);
    REQUIRE(socket);
    running.on([&] {
      gather.connection = std::make_unique<Connection>(
          running.loop, *std::move(socket), std::chrono::seconds(5), gather);
      gather.connection->start();
    });
    gather.enough.get_future().get();
    drained.get_future().get();
    running.on([&] {
      CHECK(gather.text == text);
      server.connection.reset();
      gather.connection.reset();
      listener.reset();
      dialer.reset();
    });
  }

  TEST_CASE("network error messages match those of Go") {
    RunningLoop running;
    std::unique_ptr<Dialer> dialer;
    std::unique_ptr<Listener> first;
    running.on([&] {
      dialer = std::make_unique<Dialer>(running.loop);
      first = *Listener::open(running.loop, "127.0.0.1", 0, [](Socket) {});
      const auto second =
          Listener::open(running.loop, "127.0.0.1", first->address().port, [](Socket) {});
      REQUIRE_FALSE(second);
      CHECK(second.error().what == "listen tcp 127.0.0.1:" + std::to_string(first->address().port) +
                                       ": bind: address already in use");
    });
    const int port = support::free_port();
    const auto refused = dial(running, *dialer, "127.0.0.1", port);
    REQUIRE_FALSE(refused);
    CHECK(refused.error().what ==
          "dial tcp 127.0.0.1:" + std::to_string(port) + ": connect: connection refused");
    running.on([&] {
      first.reset();
      dialer.reset();
    });
  }
}

TEST_SUITE("broker: buffers") {
  // Does what a connection does for one read.
  void arrive(ReadBuffer & buffer, std::string_view text, std::size_t requested = 0) {
    const auto room = buffer.room(requested);
    REQUIRE(room.size() >= text.size());
    std::memcpy(room.data(), text.data(), text.size());
    buffer.filled(text.size());
  }

  TEST_CASE("a read buffer keeps unconsumed bytes while other connections read") {
    ReadBuffer one;
    ReadBuffer other;
    arrive(one, "PUB a 2\r\nhi\r\nPUB b");
    CHECK(one.unconsumed() == "PUB a 2\r\nhi\r\nPUB b");
    one.consume(13);
    arrive(other, "SUB everything else\r\n");
    other.consume(other.unconsumed().size());
    CHECK(other.unconsumed().empty());
    arrive(one, " 0\r\n");
    CHECK(one.unconsumed() == "PUB b 0\r\n");
    one.consume(3);
    CHECK(one.unconsumed() == " b 0\r\n");
    arrive(other, "more");
    CHECK(one.unconsumed() == " b 0\r\n");
  }

  TEST_CASE("a read buffer collects exactly the expected bytes contiguously") {
    ReadBuffer buffer;
    const std::size_t requested = 5 * ReadBuffer::kSharedBytes;
    std::string all = "PUB a 1000000\r\n";
    arrive(buffer, all);
    buffer.consume(0, requested);
    while (all.size() < requested) {
      const std::string some(std::min<std::size_t>(buffer.room(requested).size(), 100'000), 'x');
      arrive(buffer, some, requested);
      buffer.consume(0, requested);
      all += some;
    }
    CHECK(all.size() == requested);
    CHECK(buffer.unconsumed() == all);
    buffer.consume(requested);
    CHECK(buffer.room(0).size() == ReadBuffer::kSharedBytes);
  }

  TEST_CASE("a read buffer grows for a line of unknown length") {
    ReadBuffer buffer;
    std::string all;
    while (all.size() < 3 * ReadBuffer::kSharedBytes) {
      const std::string some(std::min<std::size_t>(buffer.room(0).size(), 10'000), 'y');
      arrive(buffer, some);
      buffer.consume(0);
      all += some;
    }
    CHECK(buffer.unconsumed() == all);
  }

  TEST_CASE("a write queue keeps its byte order for any write size") {
    std::minstd_rand random(3);
    WriteQueue queue;
    std::string expected;
    std::string taken;
    std::array<iovec, 8> room;
    for (int i = 0; i < 2000; ++i) {
      const std::string text(random() % 3000, static_cast<char>('a' + i % 26));
      expected += text;
      if (random() % 4 == 0) {
        Chunk chunk;
        chunk.append(text);
        queue.push(std::move(chunk));
      } else {
        queue.tail(text.size()).append(text);
      }
      std::string offered;
      for (const iovec& piece : queue.pieces(room))
        offered.append(static_cast<char*>(piece.iov_base), piece.iov_len);
      const std::size_t take = offered.empty() ? 0 : random() % (offered.size() + 1);
      taken += offered.substr(0, take);
      queue.written(take);
      REQUIRE(queue.bytes() == expected.size() - taken.size());
    }
    while (!queue.empty()) {
      std::size_t take = 0;
      for (const iovec& piece : queue.pieces(room)) {
        taken.append(static_cast<char*>(piece.iov_base), piece.iov_len);
        take += piece.iov_len;
      }
      queue.written(take);
    }
    CHECK(taken == expected);
  }
}

TEST_SUITE("broker: reconnector") {
  TEST_CASE("addresses are dialed in turn until one accepts") {
    const support::WireListener acceptor;
    const auto closed = local_url(support::free_port());
    CHECK(events_of({closed, local_url(acceptor.port()), closed}) ==
          std::vector<std::string>{"attempt", "connected to " + std::to_string(acceptor.port())});
  }

  TEST_CASE("if all addresses fail, dialing is retried after a delay until no address is left") {
    const auto closed = local_url(support::free_port());
    CHECK(events_of({closed, closed}) ==
          std::vector<std::string>{"attempt", "failed", "attempt", "failed", "attempt", "failed"});
  }
}
