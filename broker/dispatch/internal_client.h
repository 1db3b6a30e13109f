// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/accounts/account.h"
#include "broker/dispatch/dispatcher.h"
#include "broker/dispatch/worker.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

// Subscribes and publishes on behalf of the server, without a socket. Deliveries are written in the
// client protocol, like those to any client, and parsed at the end of the worker's iteration; the
// dispatcher needs no special case.
//
//   InternalClient client(workers.at(0), dispatcher, ids);
//   client.subscribe(account, "$SYS.REQ.SERVER.PING", Reach::everywhere, [](const Received& m) {});
//   client.publish(account, {"reply.subject", "", "body"});
//
// Threads: subscribe() before the workers start, or on its worker outside of handlers; publish()
// and flush() are thread-safe and keep their order. Handlers run on its worker and must not block.
// Destroy it after the workers have stopped.
namespace broker {

// A delivered message. The views are valid only until the handler returns.
struct Received {
  std::string_view subject = {};
  std::string_view reply = {};
  std::string_view headers = {};
  std::string_view payload = {};
};

// A message to publish.
struct InternalMessage {
  std::string subject = {};
  std::string reply = {};
  std::string body = {};
  std::size_t header_bytes = 0;  // size of the headers at the start of the body
};

// Whether a subscription is propagated to other servers.
enum class Reach { everywhere, this_server };

class InternalClient final : public Endpoint, private DeferredTask {
 public:
  using Handler = std::function<void(const Received&)>;

  InternalClient(Worker& worker, Dispatcher& dispatcher, std::uint64_t id);
  ~InternalClient() override;

  // Subscribes `handler` to `subject`, as a member of the queue group `queue` if one is given.
  void subscribe(
      Account& account, std::string subject, Reach reach, Handler handler, std::string queue = {});

  // The message is not delivered to this client itself. `on_published` is called on the worker with
  // the number of destinations.
  void publish(Account& account,
               InternalMessage internal_message,
               std::function<void(unsigned)> on_published = {});

  // Blocks until all earlier messages are dispatched. Must not be called on a worker.
  void flush();

  Worker& worker() { return worker_; }

  // Endpoint
  const std::shared_ptr<ConnectionHandle>& destination() const override { return destination_; }

  Chunk& allocate_output(std::size_t bytes) override;
  void deliver(Chunk chunk) override;

  void on_pending_limit() override;

  void on_max_delivered(const SubscriptionPtr&) override {}

  void shut_down() override {}

 private:
  void on_iteration_end() override;
  void dispatch_message(std::string_view line, std::string_view& rest);

  Worker& worker_;
  Dispatcher& dispatcher_;
  std::shared_ptr<ConnectionHandle> destination_;
  std::vector<Handler> handlers_;  // by sid
  Chunk inbox_;
  Chunk reading_;
};

}  // namespace broker
