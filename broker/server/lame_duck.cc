// SPDX-License-Identifier: Apache-2.0
#include "broker/server/lame_duck.h"

#include "broker/sessions/client_session.h"

#include <algorithm>

namespace broker {

LameDuckPace lame_duck_pace(base::nanoseconds window, std::size_t clients) {
  if (clients == 0) return {};
  const auto count = static_cast<std::int64_t>(clients);
  const std::int64_t step = window.count() / count;
  if (step >= 1)
    return {std::min<base::nanoseconds>(base::nanoseconds(step), std::chrono::seconds(1)), 1};
  // With more clients than nanoseconds, several are closed at once.
  const std::int64_t batch = window.count() > 0 ? count / window.count() : count;
  return {base::nanoseconds(1), static_cast<std::size_t>(std::max<std::int64_t>(batch, 1))};
}

LameDuck::LameDuck(EventLoop& loop, Workers& workers, Plan plan, Task closing, Task done)
    : workers_(workers),
      plan_(plan),
      closing_(std::move(closing)),
      done_(std::move(done)),
      timer_(loop),
      random_(std::random_device{}()) {
  timer_.start(plan_.grace, [this] { begin(); });
}

void LameDuck::begin() {
  closing_();
  const auto found = workers_.call_all([](Worker& worker) {
    std::vector<std::shared_ptr<ConnectionHandle>> clients;
    for_each_client(worker,
                    [&](ClientSession& client) { clients.push_back(client.destination()); });
    return clients;
  });
  for (const auto& clients : found)
    remaining_clients_.insert(remaining_clients_.end(), clients.begin(), clients.end());
  std::shuffle(remaining_clients_.begin(), remaining_clients_.end(), random_);
  pace_ = lame_duck_pace(plan_.window, remaining_clients_.size());
  close_batch();
}

void LameDuck::close_batch() {
  for (std::size_t i = 0; i < pace_.batch && !remaining_clients_.empty(); ++i) {
    const std::shared_ptr<ConnectionHandle> client = std::move(remaining_clients_.back());
    remaining_clients_.pop_back();
    workers_.at(client->worker).post([client](Worker&) {
      if (client->endpoint != nullptr) client->endpoint->shut_down();
    });
  }
  if (remaining_clients_.empty()) {
    done_();
    return;
  }

  // The delay is random in [0, step] and then raised to at least step / 2. Its mean is 5/8 of a
  // step.
  // Source: nats-server server/server.go, lameDuckMode.
  std::uniform_int_distribution<std::int64_t> jitter(0, pace_.step.count());
  const auto delay = std::max(base::nanoseconds(jitter(random_)), pace_.step / 2);
  timer_.start(delay, [this] { close_batch(); });
}

}  // namespace broker
