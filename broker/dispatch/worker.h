// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/accounts/account.h"
#include "broker/dispatch/background_thread.h"
#include "broker/dispatch/counters.h"
#include "broker/dispatch/endpoint.h"
#include "broker/dispatch/outbox.h"
#include "broker/net/event_loop.h"
#include "broker/net/mailbox.h"
#include "broker/net/socket.h"
#include "broker/subjects/match_cache.h"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <random>
#include <string>
#include <string_view>
#include <thread>
#include <unordered_map>
#include <vector>

// A thread of the broker, with its event loop, the connections that it owns, and per-thread state
// for publishing without locks. A connection stays on one worker; workers communicate only through
// mailboxes.
//
//   workers.at(i).post([](Worker& worker) { ... });             // no result
//   auto counters = worker.call([](Worker& w) { return w.counters(); }).get();
//
// Thread-safe: post(), call() and deliver(). All other methods run on the worker's thread only.
namespace broker {

class Workers;

// A server that must receive the current message, and the queue groups that it must serve,
// separated by spaces.
struct ServerDelivery {
  const std::shared_ptr<ConnectionHandle>* to;
  std::string queues = {};
  // For leaf nodes, the stream import used to translate the message's subject.
  const ImportedStream* imported = nullptr;
};

class Worker {
 public:
  Worker(Workers& all, unsigned index, unsigned count);
  ~Worker();

  unsigned index() const { return index_; }

  EventLoop& loop() { return loop_; }

  Outbox& outbox() { return outbox_; }

  Counters& counters() { return counters_; }

  Workers& all() { return all_; }

  std::minstd_rand& random() { return random_; }  // selects queue members

  // Returns a random delay of at most `max`, which keeps servers from acting at the same time.
  base::nanoseconds jitter(base::nanoseconds max) {
    return base::nanoseconds(
        std::uniform_int_distribution<base::nanoseconds::rep>(0, max.count())(random_));
  }

  MatchCache& matches(Account& account) {
    if (account.index() < matches_.size() && matches_[account.index()] != nullptr) [[likely]]
      return *matches_[account.index()];
    return make_matches(account);
  }

  // Returns the subscriptions that match `subject`. Valid until the next call for this account.
  const Match& match(Account& account, std::string_view subject) {
    const Match& match = matches(account).find(subject);
    count_work(match.effort);
    return match;
  }

  // Records work done for the current connection; one unit is about one short operation. Reading
  // the clock costs a unit too, so callers check needs_time_check() after each operation and read
  // the clock only when it returns true.
  void count_work(std::size_t units) { work_ += units; }

  bool needs_time_check() {
    if (++work_ < kWorkPerTimeCheck) [[likely]]
      return false;
    work_ = 0;
    return true;
  }

  static constexpr std::size_t kWorkPerTimeCheck = 256;

  // Increments a counter that only workers modify, and returns the new value. If there is only one
  // worker, skips the atomic add, which would double the cost of a delivery.
  std::int64_t count(std::atomic<std::int64_t>& counter) const {
    if (!is_single_) return counter.fetch_add(1, std::memory_order_relaxed) + 1;
    const std::int64_t number = counter.load(std::memory_order_relaxed) + 1;
    counter.store(number, std::memory_order_relaxed);
    return number;
  }

  // Scratch buffer that absorbs output for closed connections.
  Chunk& discard() { return discard_; }

  // Timer for the next sweep of unanswered service requests.
  struct Sweep {
    Timer timer;
    base::Time at = {};
  };

  Sweep& sweep() { return sweep_; }

  // Scratch space of Dispatcher::publish(): servers and queue groups that receive the message.
  std::vector<ServerDelivery>& server_deliveries() { return server_deliveries_; }

  std::vector<std::string_view>& served() { return served_; }

  void post(std::function<void(Worker&)> task);
  void deliver(std::vector<Delivery> batch);

  // Calls `next` until it returns false, a few hundred times per event loop iteration, so that a
  // long job delays other connections by only milliseconds. Remaining work is dropped when the
  // worker stops.
  void run_in_slices(std::function<bool()> next);

  // Runs `function` on this worker and returns a future for its result. Must not be waited for on a
  // worker.
  template <class Function>
  auto call(Function function) -> std::future<std::invoke_result_t<Function, Worker&>> {
    using ReturnType = std::invoke_result_t<Function, Worker&>;
    auto promise = std::make_shared<std::promise<ReturnType>>();
    post([promise, function = std::move(function)](Worker& worker) mutable {
      if constexpr (std::is_void_v<ReturnType>) {
        function(worker);
        promise->set_value();
      } else {
        promise->set_value(function(worker));
      }
    });
    return promise->get_future();
  }

  // Takes ownership of a connection.
  Endpoint& add_endpoint(std::unique_ptr<Endpoint> endpoint);
  // Schedules `endpoint` for destruction in a later loop iteration, since it may still be on the
  // call stack.
  void release(Endpoint& endpoint);

  // Returns the connections of one kind. They remain valid during the current task, even if the
  // caller closes them.
  std::vector<Endpoint*> endpoints(ConnectionHandle::Kind kind) const;

 private:
  friend class Workers;
  MatchCache& make_matches(Account& account);
  void start();       // starts the thread
  void begin_stop();  // closes the connections, then stops the thread
  void join();
  void read_deliveries(std::vector<std::vector<Delivery>>& batches);

  Workers& all_;
  const unsigned index_;
  const bool is_single_;
  EventLoop loop_;
  Mailbox<std::vector<Delivery>> deliveries_;
  Outbox outbox_;
  Counters counters_;
  std::minstd_rand random_;
  std::size_t work_ = 0;                              // since needs_time_check() was last true
  std::vector<std::unique_ptr<MatchCache>> matches_;  // by account index
  std::unordered_map<Endpoint*, std::unique_ptr<Endpoint>> endpoints_;
  std::vector<std::unique_ptr<Endpoint>> released_;  // destroyed in the next iteration
  std::vector<ServerDelivery> server_deliveries_;
  std::vector<std::string_view> served_;
  Chunk discard_;
  Sweep sweep_;
  Timer stop_timer_;  // limits the final flush
  bool stopping_ = false;
  std::thread thread_;
};

// The server's pool of worker threads. The server creates, starts and stops the pool.
class Workers {
 public:
  explicit Workers(unsigned count);  // at least 1
  ~Workers();                        // stops them

  unsigned size() const { return static_cast<unsigned>(workers_.size()); }

  Worker& at(unsigned index) { return *workers_[index]; }

  // Limits on how much of each message appears in trace logs. Set by the server; thread-safe.
  struct TraceLimits {
    std::atomic<std::size_t> max_bytes{0};  // 0: all of it
    std::atomic<bool> headers_only{false};
  };

  TraceLimits& trace_limits() { return trace_limits_; }

  // Assigns a new connection to the next worker in round-robin order and calls `open(Worker&,
  // Socket)` on that worker. Thread-safe.
  template <class Open>
  void open_connection(Socket socket, Open open) {
    // std::function requires copyable captures; the socket is moved out once.
    auto shared = std::make_shared<Socket>(std::move(socket));
    next().post(
        [shared, open = std::move(open)](Worker& worker) { open(worker, std::move(*shared)); });
  }

  void start();
  void stop();  // closes all connections and joins the threads

  // Thread pool for blocking work. The pool is stopped before the workers, because its tasks may
  // post to them.
  BackgroundThread& background() { return background_; }

  // Separate threads for work that waits for other servers.
  BackgroundThread& fetch_thread() { return fetch_thread_; }

  // Runs `task` on every worker. Does not block.
  void post_all(const std::function<void(Worker&)>& task);

  // Runs `function` on every worker and blocks until all results are available, in the order of the
  // workers. Must not be called on a worker.
  template <class Function>
  auto call_all(Function function) {
    using ReturnType = std::invoke_result_t<Function, Worker&>;
    std::vector<std::future<ReturnType>> futures;
    for (auto& worker : workers_)
      futures.push_back(worker->call(function));
    std::vector<ReturnType> results;
    for (auto& future : futures)
      results.push_back(future.get());
    return results;
  }

 private:
  Worker& next();

  std::vector<std::unique_ptr<Worker>> workers_;
  std::atomic<unsigned> next_{0};
  bool running_ = false;
  BackgroundThread background_{std::max(1U, std::thread::hardware_concurrency())};
  BackgroundThread fetch_thread_;
  TraceLimits trace_limits_;
};

}  // namespace broker
