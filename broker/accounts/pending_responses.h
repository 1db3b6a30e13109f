// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "broker/accounts/active_service_import.h"

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

namespace broker {

// A latency measurement in progress, for the exporting account.
struct LatencySample {
  std::string subject = {};    // subject of the result, in the exporting account
  std::string requestor = {};  // the requester, as JSON
  // The tracing headers that triggered the measurement, as JSON; empty: sampled at random.
  std::string headers = {};
  base::WallTime received = {};
};

// Tracks cross-account requests that this account's services have yet to answer. Each request is
// assigned a reply subject in this account, such as "_R_.hpyFmb.8sK2mQ01". Responses on that
// subject are forwarded to the original reply subject in the requester's account.
//
// Unanswered requests expire after the export's response threshold. Source: nats-server
// server/accounts.go (newServiceReply, serviceImport, checkExpiredResponses)
//
// Thread-safe.
class PendingResponses {
 public:
  PendingResponses();

  // The requester's account and its original reply subject.
  struct Request {
    Account* account = nullptr;
    std::string reply = {};
    ResponseType response = ResponseType::single;
    base::nanoseconds threshold = kResponseThreshold;
    std::shared_ptr<const LatencySample> sample = {};  // null: not measured
  };

  // The filter for all reply subjects of this account: "_R_.hpyFmb.>".
  const std::string& filter() const { return filter_; }

  // Runs `subscribe` the first time open() is called; concurrent callers block until it has
  // finished. `subscribe` must subscribe to filter().
  template <class Subscribe>
  void open(Subscribe&& subscribe) {
    std::call_once(opened_, std::forward<Subscribe>(subscribe));
  }

  // Registers a request and returns its reply subject in this account, which ends with `suffix`.
  std::string add(Request request, base::Time now, std::string_view suffix = {});

  // Returns the request that a response belongs to; nullopt if it is unknown or complete. `last`:
  // the response has no payload, which ends a stream of responses.
  std::optional<Request> take(std::string_view subject, bool last, base::Time now);

  // Removes a request and returns it; nullopt if it was not pending.
  std::optional<Request> remove(std::string_view subject);

  // Removes and returns the expired requests.
  std::vector<std::pair<std::string, Request>> expire(base::Time now);  // by subject

  // Returns the time of the next expiry; nullopt if nothing is pending.
  std::optional<base::Time> next_expiry() const;

  // A latency measurement has two JSON halves, one from this server and one from the responder's
  // server. add_latency_half() stores whichever arrives first and returns it when the other
  // arrives. The remote half is stored even if no request is pending, because it may arrive on
  // another thread after take() but before the local half is ready.
  enum class Half : std::uint8_t { requester, responder };
  std::optional<std::string> add_latency_half(std::string_view subject,
                                              Half half,
                                              std::string json,
                                              base::Time until);

 private:
  struct Entry {
    Request request;
    base::Time until;
  };

  struct Halves {
    std::string requester;
    std::string responder;
    base::Time until;
  };

  const std::string prefix_;  // "_R_.hpyFmb."
  const std::string filter_;
  mutable std::mutex mutex_;
  std::unordered_map<std::string, Entry> entries_;  // by subject; guarded by mutex_
  std::unordered_map<std::string, Halves> halves_;  // by subject; guarded by mutex_
  std::once_flag opened_;
};

// Returns an unpredictable string of letters and digits, for use in subjects.
std::string random_token(std::size_t length);
inline constexpr std::size_t kNuidLength = 22;  // of the unique IDs of nats-server

}  // namespace broker
