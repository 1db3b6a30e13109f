// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "cluster/io/monitoring_client.h"
#include "nats/monitoring.h"

#include <cstdint>
#include <memory>
#include <mutex>
#include <vector>

namespace cluster {

// Selects which subscription data to fetch for each connection: none, the subjects
// (subscriptions_list), or full details (subscriptions_list_detail).
enum class Subjects { omit, list, detail };

// Whether a reader needs each client's counters and subscriptions as they are now, or can do with
// those of the last ten seconds. Which clients are connected is always current.
enum class Counters { recent, current };

// Lists the clients of one server for all readers. A listing costs a server 12 µs and natsctl 20 µs
// for each client, and one turn asks for it a dozen times. With more than 1,000 clients, the lister
// therefore keeps its last result, and fetches only the clients that have come and gone since.
//
// Thread-safe.
class ClientLister {
 public:
  static constexpr base::nanoseconds kPageTimeout = std::chrono::seconds(2);

  // Both must outlive this object.
  ClientLister(MonitoringClient& server, const base::Clock& clock)
      : server_(server), clock_(clock) {}

  // `expected` is the number of clients at the last poll, which determines the timeout.
  base::Result<std::vector<nats::ConnInfo>> list(Subjects subjects,
                                                 Counters counters,
                                                 std::int64_t expected);

  // Fetches the most recently closed connections.
  base::Result<std::vector<nats::ConnInfo>> list_closed(int limit);

 private:
  struct Listing {
    Subjects subjects = Subjects::omit;
    base::Time counted{};     // when the oldest counters were requested
    base::WallTime listed{};  // the server's time
    std::vector<nats::ConnInfo> clients = {};
  };

  std::shared_ptr<const Listing> find_recent(Subjects subjects) const;
  base::Result<Listing> fetch(Subjects subjects, const Listing* earlier, std::int64_t expected);

  MonitoringClient& server_;
  const base::Clock& clock_;
  mutable std::mutex mutex_;  // protects `last_`
  std::shared_ptr<const Listing> last_;
};

}  // namespace cluster
