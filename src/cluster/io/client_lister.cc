// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/client_lister.h"

#include "cluster/io/list_clients.h"
#include "cluster/sample_history.h"

#include <algorithm>
#include <utility>

namespace cluster {

namespace {

constexpr base::nanoseconds kMaxAgeOfCounters = std::chrono::seconds(10);
constexpr int kMaxDepartures = 64;  // after more, the whole list is fetched again

// A server copies and sorts all its connections for each page. With user JWTs, a page has up to 20 MB.
constexpr std::int64_t kClientsPerPage = 8192;
// nats-server's default page size. ClientLister::kPageTimeout allows for this many clients.
constexpr std::int64_t kClientsPerSmallPage = 1024;

}  // namespace

// A listing with subjects also serves a reader that needs none.
std::shared_ptr<const ClientLister::Listing> ClientLister::find_recent(Subjects subjects) const {
  const std::lock_guard lock(mutex_);
  const bool fits =
      last_ && last_->subjects >= subjects && clock_.now() - last_->counted < kMaxAgeOfCounters;
  return fits ? last_ : nullptr;
}

base::Result<ClientLister::Listing> ClientLister::fetch(Subjects subjects,
                                                        const Listing* earlier,
                                                        std::int64_t expected) {
  Listing listing{.subjects = subjects, .counted = clock_.now()};
  auto options = base::Json::object({{"auth", true}});
  if (subjects == Subjects::list) options.set("subscriptions", true);
  if (subjects == Subjects::detail) options.set("subscriptions_detail", true);
  // Subscription details can be many times larger than the connections.
  const auto page_size = subjects == Subjects::detail ? kClientsPerSmallPage : kClientsPerPage;
  options.set("limit", page_size);
  const auto timeout =
      kPageTimeout * (1 + std::min(expected, page_size - 1) / kClientsPerSmallPage);

  const auto fetch_page = [&](std::int64_t offset) -> base::Result<nats::Connz> {
    options.set("offset", offset);
    auto page = TRY(
        nats::Connz::from_json(TRY(server_.request(MonitoringEndpoint::connz, options, timeout))));
    if (listing.listed == base::WallTime()) listing.listed = page.now;
    return page;
  };
  if (earlier != nullptr) {
    auto known =
        settled_clients(earlier->clients, earlier->listed, TRY(list_closed(kMaxDepartures)));
    if (auto all = TRY(extend_clients(std::move(known), fetch_page, page_size))) {
      listing.counted = earlier->counted;
      listing.clients = *std::move(all);
      return listing;
    }
  }
  listing.clients = TRY(list_clients(fetch_page, page_size));
  return listing;
}

base::Result<std::vector<nats::ConnInfo>> ClientLister::list(Subjects subjects,
                                                             Counters counters,
                                                             std::int64_t expected) {
  if (expected <= kMaxClientsAlwaysListed || subjects == Subjects::detail)
    return TRY(fetch(subjects, nullptr, expected)).clients;

  const auto recent = find_recent(subjects);
  const auto earlier = counters == Counters::recent ? recent : nullptr;
  const auto listing = std::make_shared<const Listing>(
      TRY(fetch(earlier ? earlier->subjects : subjects, earlier.get(), expected)));
  if (!recent || listing->subjects >= recent->subjects) {
    const std::lock_guard lock(mutex_);
    last_ = listing;
  }

  auto clients = listing->clients;
  if (subjects == Subjects::omit) {
    for (auto& client : clients)
      client.subscriptions_list.clear();
  }
  return clients;
}

base::Result<std::vector<nats::ConnInfo>> ClientLister::list_closed(int limit) {
  const auto options = base::Json::object(
      {{"auth", true}, {"state", kClosedConnections}, {"sort", "stop"}, {"limit", limit}});
  const auto response = TRY(server_.request(MonitoringEndpoint::connz, options, kPageTimeout));
  return TRY(nats::Connz::from_json(response)).connections;
}

}  // namespace cluster
