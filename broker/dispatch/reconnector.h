// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/dispatch/worker.h"
#include "broker/net/dialer.h"
#include "nats/protocol.h"
#include "nats/url.h"

#include <optional>
#include <string>
#include <vector>

// Connects to another server, and retries until it succeeds. An attempt dials the server's
// addresses in turn; the next attempt follows after a delay. Routes, gateways and leaf nodes derive
// from this class: they define the addresses, the delay and what the connection is used for.
//
// Loop thread only. The destructor cancels the attempts.
namespace broker {

class Reconnector {
 public:
  explicit Reconnector(Worker& worker);
  virtual ~Reconnector() = default;
  Reconnector(const Reconnector&) = delete;
  Reconnector& operator=(const Reconnector&) = delete;

  void start(base::nanoseconds delay);  // begins the first attempt after `delay`
  void stop();                          // cancels the attempts; start() has no effect afterwards

  bool is_waiting() const { return timer_.is_running(); }  // for the next attempt

  bool is_stopped() const { return stopped_; }

 protected:
  struct Attempt {
    std::vector<nats::Url> urls = {};  // dialed in this order; empty: ends the attempts
    base::nanoseconds dial_timeout = nats::kRouteDialTimeout;  // for each address
    int error_reports = 1;  // the first and every n-th attempt log at error level, others at debug
  };

  virtual Attempt next_attempt() = 0;
  virtual void log_dial(const nats::Url& url) const = 0;
  virtual void connected(const nats::Url& url, Socket socket) = 0;

  virtual std::string failure_text(const nats::Url& url, const base::Error& error) const = 0;

  // Returns the delay before the next attempt, or nullopt to stop retrying.
  virtual std::optional<base::nanoseconds> retry_delay() = 0;

  // Called when the attempts have ended, successful or not. May destroy this object.
  virtual void ended() {}

  // Logs the error and dials the next address. For connections that fail after connected().
  void failed(const nats::Url& url, const base::Error& error);

  int attempts() const { return attempts_; }

  bool is_reported() const;  // whether this attempt logs at error level

  // Returns the retry delay for routes and gateways: one second. If `backoff` is true, the delay
  // doubles with each attempt, up to 30 seconds.
  base::nanoseconds default_delay(bool backoff) const;

 private:
  void begin();
  void dial_next();

  Dialer dialer_;
  Timer timer_;
  Attempt attempt_;
  std::size_t next_ = 0;  // index of the next address in attempt_.urls
  int attempts_ = 0;
  bool stopped_ = false;
};

}  // namespace broker
