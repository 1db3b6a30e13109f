// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <vector>

// A single-threaded epoll loop: sockets, timers, tasks from other threads, and deferred work at the
// end of each iteration.
//
// An iteration runs posted tasks and the handlers of ready sockets, then the deferred work they
// registered, then due timers and their deferred work, then sleeps. Connections use deferred work
// to write once per iteration, however much output they have. Each socket is read once per
// iteration, so that a busy one does not starve the others, and the resulting output is sent while
// it is still in the CPU cache.
//
// (Boost.Asio is not used: it polls a socket again after each read, which is a quarter of the
// system calls of a request, and needs 1 KiB per idle connection.)
//
// Threads: post() and stop() are thread-safe; everything else belongs to the thread that calls
// run(), or that sets the loop up before run().
namespace broker {

class Timer;

using Task = std::function<void()>;

// Work to run once at the end of an event loop iteration. A scheduled task must stay alive until it
// runs or is canceled.
class DeferredTask {
 public:
  virtual ~DeferredTask() = default;
  virtual void on_iteration_end() = 0;

 private:
  friend class EventLoop;
  bool registered_ = false;
};

// Handles events of a descriptor.
class EventHandler {
 public:
  virtual ~EventHandler() = default;

  // `events` are epoll's (EPOLLIN, EPOLLOUT, EPOLLRDHUP, ...); 0 after a call of reschedule().
  virtual void on_ready(std::uint32_t events) = 0;

 private:
  friend class EventLoop;
  bool rescheduled_ = false;
};

class EventLoop {
 public:
  EventLoop();
  ~EventLoop();
  EventLoop(const EventLoop&) = delete;
  EventLoop& operator=(const EventLoop&) = delete;

  void run();            // blocks until stop(); the calling thread becomes the loop thread
  void stop();           // run() returns after the current iteration
  void post(Task task);  // runs in a later iteration, in the order of posting

  // The current time, read once per iteration.
  base::Time now();

  // Returns true on the thread that runs this loop.
  bool is_current() const;

  // on_iteration_end() runs `task` once at the end of this iteration, even if it is registered
  // several times. The `mail` phase (messages to other workers) precedes the `write` phase (socket
  // writes), so that by the time a client reads a PONG, everything it published earlier is on its
  // way to subscribers.
  enum class Phase { mail, write };
  void on_iteration_end(DeferredTask& task, Phase phase);
  void cancel(DeferredTask& task);

  // Watches a descriptor in edge-triggered mode. A handler that stops reading before the socket is
  // drained must call reschedule() to run again in the next iteration. Call unwatch() before
  // closing the descriptor or destroying the handler. These methods are internal to broker/net.
  void watch(int descriptor, EventHandler& handler);
  void unwatch(int descriptor, EventHandler& handler);
  void reschedule(EventHandler& handler);

 private:
  friend class Timer;

  struct Due {
    Timer* timer;
    Task task;
  };

  using Timers = std::multimap<base::Time, Due>;

  struct Ready {
    EventHandler* handler;  // null: removed
    std::uint32_t events;
  };

  // Max sleep in milliseconds; -1: until the next event.
  int poll_timeout() const;
  void wait();
  void run_posted();
  void run_due();
  void run_ready();
  void end_iteration();
  static void run_all(std::vector<DeferredTask*>& list);

  const int epoll_fd_;
  const int wakeup_fd_;  // eventfd that wakes the loop for posted tasks
  std::vector<Ready> ready_;
  std::vector<EventHandler*> rescheduled_;
  std::vector<DeferredTask*> mail_tasks_;
  std::vector<DeferredTask*> write_tasks_;
  Timers timers_;
  base::Time now_;
  bool is_now_cached_ = false;
  bool stopping_ = false;
  std::atomic<bool> has_posted_{false};
  std::mutex mutex_;
  std::vector<Task> posted_;  // guarded by mutex_
};

// A one-shot timer on an event loop. Stopping or destroying the timer cancels its task. An idle
// timer occupies only two machine words, since most of a connection's timers are needed only on
// errors.
class Timer {
 public:
  explicit Timer(EventLoop& loop);
  ~Timer();
  Timer(const Timer&) = delete;
  Timer& operator=(const Timer&) = delete;

  void start(base::nanoseconds after, Task task);  // replaces a pending task
  void stop();

  bool is_running() const { return position_ != loop_.timers_.end(); }

 private:
  friend class EventLoop;
  EventLoop& loop_;
  EventLoop::Timers::iterator position_;  // end(): not running
};

}  // namespace broker
