// SPDX-License-Identifier: Apache-2.0
#include "broker/dispatch/worker.h"

namespace broker {

namespace {

// Max time for a stopping worker to flush its connections.
constexpr auto kFinalFlushTimeout = std::chrono::seconds(1);

// Max calls of a run_in_slices() task per iteration. Removing this many subscriptions takes a few
// milliseconds.
constexpr int kMaxCallsPerIteration = 500;

}  // namespace

Worker::Worker(Workers& all, unsigned index, unsigned count)
    : all_(all),
      index_(index),
      is_single_(count == 1),
      deliveries_(
          loop_, [this](std::vector<std::vector<Delivery>>& batches) { read_deliveries(batches); }),
      outbox_(*this, count),
      random_(std::random_device()()),
      sweep_{Timer(loop_)},
      stop_timer_(loop_) {}

Worker::~Worker() = default;

MatchCache& Worker::make_matches(Account& account) {
  if (account.index() >= matches_.size()) matches_.resize(account.index() + 1);
  auto& cache = matches_[account.index()];
  if (cache == nullptr) cache = std::make_unique<MatchCache>(account.subscriptions());
  return *cache;
}

void Worker::post(std::function<void(Worker&)> task) {
  loop_.post([this, task = std::move(task)] { task(*this); });
}

void Worker::run_in_slices(std::function<bool()> next) {
  for (int i = 0; i < kMaxCallsPerIteration; ++i) {
    if (!next()) return;
  }
  post([next = std::move(next)](Worker& worker) mutable { worker.run_in_slices(std::move(next)); });
}

void Worker::deliver(std::vector<Delivery> batch) {
  deliveries_.send(std::move(batch));
}

void Worker::read_deliveries(std::vector<std::vector<Delivery>>& batches) {
  for (auto& batch : batches) {
    for (Delivery& delivery : batch) {
      delivery.to->pending.fetch_sub(delivery.chunk.size(), std::memory_order_relaxed);
      Endpoint* endpoint = delivery.to->endpoint;
      if (endpoint == nullptr) continue;  // already closed
      if (!delivery.chunk.empty()) endpoint->deliver(std::move(delivery.chunk));
      if (delivery.on_pending_limit && delivery.to->endpoint != nullptr)
        endpoint->on_pending_limit();
    }
  }
}

Endpoint& Worker::add_endpoint(std::unique_ptr<Endpoint> endpoint) {
  Endpoint& added = *endpoint;
  endpoints_.emplace(&added, std::move(endpoint));
  return added;
}

void Worker::release(Endpoint& endpoint) {
  const auto found = endpoints_.find(&endpoint);
  if (found == endpoints_.end()) return;
  // Deferred to a separate task: the endpoint may be on the call stack or in the current deferred
  // task.
  if (released_.empty()) loop_.post([this] { released_.clear(); });
  released_.push_back(std::move(found->second));
  endpoints_.erase(found);
  if (stopping_ && endpoints_.empty()) loop_.stop();
}

std::vector<Endpoint*> Worker::endpoints(ConnectionHandle::Kind kind) const {
  std::vector<Endpoint*> found;
  for (const auto& [endpoint, owned] : endpoints_) {
    if (endpoint->destination()->kind == kind) found.push_back(endpoint);
  }
  return found;
}

void Worker::start() {
  thread_ = std::thread([this] { loop_.run(); });
}

void Worker::begin_stop() {
  post([](Worker& worker) {
    worker.stopping_ = true;
    std::vector<Endpoint*> all;
    for (const auto& [endpoint, owned] : worker.endpoints_)
      all.push_back(endpoint);
    for (Endpoint* endpoint : all)
      endpoint->shut_down();
    if (worker.endpoints_.empty()) return worker.loop_.stop();
    worker.stop_timer_.start(kFinalFlushTimeout, [&worker] { worker.loop_.stop(); });
  });
}

void Worker::join() {
  if (thread_.joinable()) thread_.join();
  endpoints_.clear();
  released_.clear();
}

Workers::Workers(unsigned count) {
  for (unsigned index = 0; index < count; ++index) {
    workers_.push_back(std::make_unique<Worker>(*this, index, count));
  }
}

Workers::~Workers() {
  stop();
}

Worker& Workers::next() {
  return *workers_[next_.fetch_add(1, std::memory_order_relaxed) % size()];
}

void Workers::start() {
  running_ = true;
  for (auto& worker : workers_)
    worker->start();
}

void Workers::stop() {
  if (!std::exchange(running_, false)) return;
  for (auto& worker : workers_)
    worker->begin_stop();
  for (auto& worker : workers_)
    worker->join();
}

void Workers::post_all(const std::function<void(Worker&)>& task) {
  for (auto& worker : workers_)
    worker->post(task);
}

}  // namespace broker
