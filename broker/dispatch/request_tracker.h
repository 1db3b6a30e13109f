// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "broker/dispatch/publish_context.h"

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// Follows each request to a service of another account until it is answered, canceled or expired, and
// publishes its latency if the exporter samples it. If the responder is connected to another server, each
// server measures one half of the sample, and that of the requester merges them.
//
// Threads: each method runs on the thread of the worker that it is given. Workers run concurrently.
// Source: nats-server server/accounts.go (addRespServiceImport, sendTrackingLatency)
namespace broker {

class Dispatcher;

class RequestTracker {
 public:
  explicit RequestTracker(Dispatcher& dispatcher) : dispatcher_(dispatcher) {}

  // Returns the reply subject in the exporting account, by which the next three find the request.
  std::string add_pending_response(Worker& worker,
                                   Account& exporter,
                                   PendingResponses::Request request);

  // Returns the request that the message answers. It stays pending if more responses may follow.
  std::optional<PendingResponses::Request> take_answered(const PublishContext& context);

  static std::optional<PendingResponses::Request> remove_pending_response(Account& exporter,
                                                                          std::string_view subject);
  void fail_without_responders(Worker& worker, Account& exporter, std::string_view subject);

  // Call when interest in `subject` decreases: cancels pending requests whose reply subject has no
  // subscribers left.
  void cancel_pending_requests(Worker& worker, Account& account, std::string_view subject);

  // Enables service latency; `system` is the system account, which transports samples between
  // servers. Call before the workers start.
  void set_latency_identity(std::string hash, Account& system) {
    hash_ = std::move(hash);
    system_ = &system;
  }

  // Returns null if the request is not sampled, or if it has no reply subject, which is reported to
  // the exporter as a failure.
  std::shared_ptr<const LatencySample> start_latency_sample(
      const PublishContext& context, const ActiveServiceImport& service_import);

  // Records a request that another server samples.
  void record_remote_sample(const PublishContext& context);

  // Sends this server's half of the sample, if the message answers a recorded request.
  void send_latency_half(const PublishContext& context);

  // Handles the half from the responder's server, {"account","req_id","m2"}. `account` is the one that it names.
  void on_remote_latency(Worker& worker, Account& account, const base::Json& half);

 private:
  void subscribe_to_responses(Account& account);
  void report_latency(const PublishContext& context, const PendingResponses::Request& request);
  void report_failed_request(Worker& worker,
                             Account& account,
                             const PendingResponses::Request& request,
                             int status);
  void publish_latency(Worker& worker,
                       Account& account,
                       const std::string& subject,
                       const base::Json& message);
  void sweep_later(Worker& worker, base::nanoseconds after);
  void sweep(Worker& worker);

  Dispatcher& dispatcher_;
  std::string hash_;  // empty: service latency is disabled
  Account* system_ = nullptr;
  std::mutex mutex_;
  // guarded by mutex_; accounts that ever had pending responses
  std::vector<Account*> accounts_with_pending_;
  // Guarded by mutex_; by reply subject of requests sampled by other servers.
  std::map<std::string, base::WallTime, std::less<>> remote_samples_;
};

}  // namespace broker
