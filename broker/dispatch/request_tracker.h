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

// Tracks each cross-account service request until it is answered, is canceled or expires, and
// publishes its latency if the export has sampling enabled. If the responder is connected to
// another server, each server measures its own half and the requester's server merges the two.
//
// Threads: each method runs on the thread of the worker passed to it. Workers run concurrently.
// Source: nats-server server/accounts.go (addRespServiceImport, sendTrackingLatency)
namespace broker {

class Dispatcher;

class RequestTracker {
 public:
  explicit RequestTracker(Dispatcher& dispatcher) : dispatcher_(dispatcher) {}

  // Registers a request and returns its reply subject in the exporting account. That subject
  // identifies the request in later calls.
  std::string add_pending_response(Worker& worker,
                                   Account& exporter,
                                   PendingResponses::Request request);

  // Returns the request that the message answers. The request stays pending if more responses may
  // follow.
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

  // Starts a latency measurement. Returns null if the request is not sampled or has no reply
  // subject; a missing reply subject is reported to the exporter as a failure.
  std::shared_ptr<const LatencySample> start_latency_sample(
      const PublishContext& context, const ActiveServiceImport& service_import);

  // Records a request whose latency another server is measuring.
  void record_remote_sample(const PublishContext& context);

  // Sends this server's half of a latency measurement if the message answers a request seen by
  // record_remote_sample().
  void send_latency_half(const PublishContext& context);

  // Handles the half of a latency measurement sent by the responder's server,
  // {"account","req_id","m2"}. `account` is the account named in that message.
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
  // Accounts that have ever had pending responses. Guarded by mutex_.
  std::vector<Account*> accounts_with_pending_;
  // Requests whose latency another server is measuring, keyed by reply subject. Guarded by mutex_.
  std::map<std::string, base::WallTime, std::less<>> remote_samples_;
};

}  // namespace broker
