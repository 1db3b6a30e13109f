// SPDX-License-Identifier: Apache-2.0
#include "broker/dispatch/reconnector.h"

#include "broker/log/log.h"

#include <algorithm>

namespace broker {

Reconnector::Reconnector(Worker& worker) : dialer_(worker.loop()), timer_(worker.loop()) {}

void Reconnector::start(base::nanoseconds delay) {
  if (stopped_) return;
  attempts_ = 0;
  timer_.start(delay, [this] { begin(); });
}

void Reconnector::stop() {
  stopped_ = true;
  timer_.stop();
}

void Reconnector::begin() {
  ++attempts_;
  attempt_ = next_attempt();
  next_ = 0;
  attempt_.urls.empty() ? ended() : dial_next();
}

void Reconnector::dial_next() {
  if (next_ == attempt_.urls.size()) {
    const auto delay = retry_delay();
    return delay ? timer_.start(*delay, [this] { begin(); }) : ended();
  }
  const nats::Url url = attempt_.urls[next_++];
  log_dial(url);
  dialer_.dial(url.host,
               static_cast<std::uint16_t>(url.port),
               attempt_.dial_timeout,
               [this, url](base::Result<Socket> socket) {
                 if (stopped_) return;
                 if (!socket) return failed(url, socket.error());
                 connected(url, *std::move(socket));
                 ended();
               });
}

void Reconnector::failed(const nats::Url& url, const base::Error& error) {
  const auto text = failure_text(url, error);
  is_reported() ? log::error("{}", text) : log::debug("{}", text);
  dial_next();
}

bool Reconnector::is_reported() const {
  const int every = attempt_.error_reports;
  return attempts_ == 1 || (every > 0 && attempts_ % every == 0);
}

base::nanoseconds Reconnector::default_delay(bool backoff) const {
  const int factor = backoff ? 1 << std::min(attempts_ - 1, 5) : 1;
  return std::min(nats::kRouteConnectDelay * factor, nats::kMaxConnectBackoff);
}

}  // namespace broker
