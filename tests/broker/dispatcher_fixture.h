// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/dispatch/dispatcher.h"

#include <memory>
#include <string>

// A dispatcher with recording connections. Runs on the test's thread only.
namespace dispatcher_fixture {

using namespace broker;

// A connection that records what it is sent.
class RecordingEndpoint : public Endpoint {
 public:
  RecordingEndpoint(Worker& worker, ConnectionHandle::Kind kind, std::uint64_t id)
      : destination_(std::make_shared<ConnectionHandle>(
            kind, worker.index(), id, "test", worker.all().size())) {
    destination_->endpoint = this;
    destination_->max_pending = 1024;
  }

  const std::shared_ptr<ConnectionHandle>& destination() const override { return destination_; }

  Chunk& allocate_output(std::size_t) override { return sent; }

  void deliver(Chunk chunk) override { sent.append(chunk.view()); }

  void on_pending_limit() override { overflowed = true; }

  void on_max_delivered(const SubscriptionPtr&) override {}

  void shut_down() override {}

  std::string take() {
    std::string text(sent.view());
    sent.clear();
    return text;
  }

  Chunk sent;
  bool overflowed = false;

 private:
  std::shared_ptr<ConnectionHandle> destination_;
};

// A single worker on the test's thread; its event loop does not run.
struct DispatcherFixture {
  SubscriptionPtr subscribe(RecordingEndpoint& subscriber,
                            std::string subject,
                            std::string queue = {},
                            std::int32_t weight = 1) {
    auto subscription = std::make_shared<Subscription>();
    switch (subscriber.destination()->kind) {
      case ConnectionHandle::Kind::route:
        subscription->kind = Subscription::Kind::routed;
        break;
      case ConnectionHandle::Kind::leaf:
        subscription->kind = Subscription::Kind::leaf;
        subscription->origin = subscriber.destination()->leaf->cluster;
        break;
      default:
        break;
    }
    subscription->subject = std::move(subject);
    subscription->queue = std::move(queue);
    subscription->sid = "1";
    subscription->weight = weight;
    subscription->to = subscriber.destination();
    dispatcher.subscribe(account, subscription);
    return subscription;
  }

  // Adds a leaf node connection of `cluster`; `hub`: to a hub instead of a leaf node.
  std::unique_ptr<RecordingEndpoint> leaf(std::uint64_t id,
                                          std::string cluster = {},
                                          bool hub = false) {
    auto made = std::make_unique<RecordingEndpoint>(worker, ConnectionHandle::Kind::leaf, id);
    made->destination()->leaf =
        std::make_shared<const LeafPeerInfo>(LeafPeerInfo{hub, std::move(cluster)});
    return made;
  }

  unsigned arrive(const RecordingEndpoint& by,
                  std::string_view queues = {},
                  std::string_view origin = {}) {
    return dispatcher.publish_remote(worker,
                                     account,
                                     {"a", "", "hi", 0},
                                     {*by.destination(), queues, origin},
                                     {.from = by.destination().get(), .echo = false});
  }

  unsigned publish(std::string_view subject,
                   Publisher publisher = {},
                   std::string_view reply = {}) {
    return dispatcher.publish(worker, account, {subject, reply, "hi", 0}, publisher);
  }

  Workers workers{2};
  Worker& worker = workers.at(0);
  AccountTable accounts;
  Account& account = accounts.global();
  Dispatcher dispatcher;
  RecordingEndpoint alice{worker, ConnectionHandle::Kind::client, 1};
  RecordingEndpoint bob{worker, ConnectionHandle::Kind::client, 2};
  RecordingEndpoint route{worker, ConnectionHandle::Kind::route, 3};
};

}  // namespace dispatcher_fixture
