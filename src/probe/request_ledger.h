// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/json.h"
#include "probe/step_ledger.h"

#include <cstdint>
#include <mutex>
#include <vector>

// Records which requests were answered and how long requesters went without a response. Performs no
// I/O.
namespace probe {

// Statistics of one group of requesters. Each request is sent once; retries are up to the
// application.
struct RequestStats {
  int requesters = 0;
  std::int64_t sent = 0;
  std::int64_t failed = 0;          // no responders, or no response in time
  base::nanoseconds longest_gap{};  // longest time without a response at one requester
  int gap_requester = 0;            // that requester; 1 is the first of its kind, 0: none
  base::nanoseconds gap_start{};    // start of the gap, relative to the first request of all
  base::nanoseconds slowest{};      // maximum time from a request to its response

  // Numbers the other's requesters after the existing ones.
  RequestStats& operator+=(const RequestStats& other);

  base::Json to_json() const;
  static RequestStats from_json(const base::Json& json);
  bool operator==(const RequestStats&) const = default;
};

// Thread-safe.
class RequestLedger {
 public:
  enum class Kind { handover, plain };

  // `steps`, if any, is notified of every request and must outlive the ledger.
  explicit RequestLedger(StepLedger* steps = nullptr) : steps_(steps) {}

  int add_requester(Kind kind);  // returns its number
  void sent(int requester, base::Time now);
  void answered(int requester, base::Time sent, base::Time now);
  void failed(int requester);

  RequestStats result(Kind kind) const;

 private:
  struct Requester {
    Kind kind = Kind::handover;
    std::size_t step_receiver = 0;  // its ID in the step ledger
    RequestStats stats = {};
    base::Time first = {};
    base::Time last = {};  // the last response; before the first one, the first request
    base::Time gap_start = {};
  };

  StepLedger* steps_;
  mutable std::mutex mutex_;
  std::vector<Requester> requesters_;
};

}  // namespace probe
