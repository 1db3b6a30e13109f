// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "clients/applications.h"
#include "cluster/progress.h"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace canary {

using ChangeTimes = std::map<std::string, base::Time>;  // by canary

// Follows the message counts of connections and core subscriptions, from one list of connections to the
// next. No I/O. Not thread-safe.
//
// A subscription has no backlog. It counts as waiting if a subscriber of the same subject gets messages,
// or if it was busy and no application has stopped publishing with it. The members of a queue group count
// together, because a server prefers its own, and so a member may rightly get nothing.
class ClientTraffic {
 public:
  // What an application has done on a canary.
  struct Evidence {
    bool has_traffic = false;  // publishes, responses, or messages of a subscription or consumer
    std::set<std::string> consuming_accounts = {};  // in which it may use a consumer
  };

  // Subscriptions need ConnInfo::subscriptions_list_detail. `deliver_subjects` belong to consumers.
  void add(const clients::Connections& all,
           base::Time time,
           const ChangeTimes& canaries,
           const std::set<std::string>& deliver_subjects);

  // Returns the subscriptions that have had messages, and still exist.
  std::vector<cluster::Work> work() const;

  // By cluster::application_name().
  const std::map<std::string, Evidence>& evidence() const { return evidence_; }

  // Returns the node of the client that subscribes to a deliver subject; empty if there is none.
  std::string server_of(const std::string& deliver_subject) const;

  // Returns those of `all` whose server could keep the work from moving. Monitoring does not link pull
  // consumers and publishers to connections, so these include every client that behaves like one.
  clients::Connections find_clients(const cluster::Work& work,
                                    const clients::Connections& all) const;

 private:
  using ConnectionId = std::tuple<std::string, std::uint64_t, base::WallTime>;

  struct Counts {
    base::Time listed{};
    std::int64_t sent = 0;
    std::int64_t received = 0;
    std::int64_t published = 0;  // `sent` without one ack for each delivery
    base::Time last_sent{};
    base::Time last_received{};
    std::map<std::string, std::int64_t> by_subscription = {};  // by sid
  };

  // An application has published after each of these times.
  struct Sender {
    base::Time last{};
    base::Time before_last{};
    std::uint64_t total = 0;
  };

  struct Subscription {
    cluster::Work work;
    std::string queue;
    std::set<std::string> applications = {};
    std::uint64_t total = 0;
    int missed = 0;  // lists since its last message in which other subscribers had new ones

    // Since the previous list.
    struct Latest {
      bool exists = false;
      bool is_on_canary = false;
      std::uint64_t received = 0;
      std::uint64_t received_on_canaries = 0;
      std::string canary = {};  // one that has received messages
    } latest = {};
  };

  struct Listing;

  Counts count(const clients::Connection& connection, const Listing& listing);
  void note_publishes(const nats::ConnInfo& client, std::int64_t count);
  void count_subscription(const clients::Connection& connection,
                          const nats::SubInfo& info,
                          std::int64_t received,
                          const Listing& listing);
  void update_subscriptions(base::Time time);
  bool are_publishers_running(const Subscription& subscription, base::Time time) const;

  std::optional<base::Time> listed_;
  std::map<ConnectionId, Counts> connections_;
  std::map<std::string, std::map<std::string, Sender>> senders_;  // by account and application
  std::map<std::string, Subscription> subscriptions_;             // by Work::key
  std::map<std::string, Evidence> evidence_;
  std::map<std::string, std::string> servers_;  // by deliver subject
};

}  // namespace canary
