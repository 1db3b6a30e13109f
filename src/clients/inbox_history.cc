// SPDX-License-Identifier: Apache-2.0
#include "clients/inbox_history.h"

#include "base/text.h"
#include "cluster/client_library.h"

#include <algorithm>
#include <cctype>
#include <set>

namespace clients {

namespace {

constexpr auto kTimeOfHistory = 2 * cluster::Deliveries::kWindow;
// An inbox counts as sharing a consumer only if it received a message this soon before the stall.
constexpr auto kTimeOfSharing = std::chrono::seconds(5);
constexpr std::size_t kMinRandomToken = 20;  // characters; a NUID has 22

// An inbox also gets status messages, such as heartbeats, and may miss a message when its client
// reconnects.
bool is_roughly_between(std::int64_t count, std::int64_t least, std::int64_t most) {
  const auto slack = 2 + count / 20;
  return count >= least - slack && count <= most + slack;
}

struct Subscriber {
  const std::string* node;
  const nats::ConnInfo* client;
  const nats::SubInfo* subscription;
};

// Strips the serial number that nats.js appends to the inbox of an ordered consumer.
std::string strip_inbox_serial(const nats::ConnInfo& client, const std::string& subject) {
  const auto at = subject.find_last_not_of("0123456789");
  const bool has_serial = client.lang == "nats.js" && at != std::string::npos && subject[at] == '.';
  return has_serial ? subject.substr(0, at) : subject;
}

bool looks_random(const std::string& token) {
  return token.size() >= kMinRandomToken &&
         std::ranges::all_of(token, [](unsigned char c) { return std::isalnum(c) != 0; });
}

// Returns whether the subscription looks like an inbox. Other subscriptions could match the
// delivery count too, if the stalled client publishes one message for each that it receives.
bool may_be_inbox(const ClientSnapshot& snapshot,
                  const nats::ConnInfo& client,
                  const nats::SubInfo& subscription) {
  const auto& subject = subscription.subject;
  if (!subscription.qgroup.empty() || subject.find_first_of("*>") != std::string::npos)
    return false;
  if (subject.starts_with("_INBOX")) return true;
  // A client that reports no library could use any inbox format.
  return !snapshot.misses_clients &&
         (client.lang.empty() || std::ranges::any_of(base::split(subject, '.'), looks_random));
}

// Returns the subscribers by account and subject.
auto find_inbox_subscribers(const ClientSnapshot& snapshot) {
  std::map<std::pair<std::string, std::string>, std::vector<Subscriber>> found;
  for (const auto& [node, clients] : snapshot.clients) {
    for (const auto& client : clients) {
      if (cluster::is_natsctl_client(client) || cluster::is_leaf_node(client)) continue;
      for (const auto& subscription : client.subscriptions_list_detail) {
        if (!may_be_inbox(snapshot, client, subscription)) continue;
        found[{client.account.empty() ? "$G" : client.account,
               strip_inbox_serial(client, subscription.subject)}]
            .push_back({&node, &client, &subscription});
      }
    }
  }
  return found;
}

}  // namespace

const InboxHistory::Count* InboxHistory::Inbox::at(std::size_t snapshot) const {
  const auto later = std::ranges::upper_bound(counts, snapshot, {}, &Count::snapshot);
  return later == counts.begin() || std::prev(later)->connection.first.empty() ? nullptr
                                                                               : &*std::prev(later);
}

void InboxHistory::add(const ClientSnapshot& snapshot) {
  const auto number = end();
  times_.emplace_back(snapshot.requested, snapshot.taken);
  for (; snapshot.taken - times_.front().second > kTimeOfHistory; ++first_)
    times_.pop_front();

  std::set<const Inbox*> present;
  for (const auto& [place, subscribers] : find_inbox_subscribers(snapshot)) {
    if (subscribers.size() > 1) continue;
    const auto& one = subscribers.front();
    auto& inbox = inboxes_[place.first][place.second];
    inbox.subject = place.second;
    const Connection connection(*one.node, one.client->cid);
    const auto* last = inbox.at(number);
    inbox.pulls_after_reconnect = cluster::pulls_after_reconnect(*one.client);
    if (!last || last->connection != connection) inbox.client = cluster::instance_name(*one.client);
    const auto& subscription = *one.subscription;
    if (!last || last->connection != connection || last->sid != subscription.sid ||
        last->messages != subscription.msgs)
      inbox.counts.push_back({number, connection, subscription.sid, subscription.msgs});
    present.insert(&inbox);
  }

  for (auto& [account, inboxes] : inboxes_) {
    for (auto& [subject, inbox] : inboxes) {
      if (!present.contains(&inbox) && inbox.at(number))
        inbox.counts.push_back({number, {}, {}, 0});
      while (inbox.counts.size() > 1 && inbox.counts[1].snapshot <= first_)
        inbox.counts.pop_front();
    }
    std::erase_if(inboxes, [&](const auto& one) {
      return !one.second.at(number) && one.second.counts.back().snapshot <= first_;
    });
  }
}

// Returns the inboxes that have received nothing since the pull request was found to be lost, and
// whose message counts match no other consumer.
InboxHistory::Inboxes InboxHistory::silent_inboxes(const cluster::LostPull& lost) const {
  Inboxes silent;
  const auto inboxes = inboxes_.find(lost.account);
  // A leadership change notification may still be in flight during the first sample.
  const auto since = lost.since + cluster::PullState::kRetryTime / 4;
  const auto first =
      std::ranges::find_if(times_, [&](const auto& time) { return time.first >= since; });
  if (inboxes == inboxes_.end() || first == times_.end() || first + 1 == times_.end())
    return silent;

  const auto snapshot = first_ + static_cast<std::size_t>(first - times_.begin());
  for (const auto& [subject, inbox] : inboxes->second) {
    const auto fits_inbox = [this, &inbox = inbox](const auto& other) {
      return fits({&inbox}, other);
    };
    if (inbox.counts.size() > 1 && inbox.counts.back().snapshot <= snapshot && inbox.at(snapshot) &&
        std::ranges::none_of(lost.idle_consumers, fits_inbox))
      silent.push_back(&inbox);
  }
  return silent;
}

// Returns whether the inboxes' message counts match the consumer's deliveries. Iterates backwards
// in time. `anchor` is the last snapshot of a period in which no inbox resubscribed.
bool InboxHistory::fits(const Inboxes& inboxes, const cluster::Deliveries& deliveries) const {
  struct Point {
    std::vector<std::pair<Connection, std::string>> subscriptions = {};
    std::int64_t messages = 0;
    std::int64_t least = 0;  // deliveries
    std::int64_t most = 0;
  };

  Point anchor;
  std::int64_t compared = 0;
  std::int64_t in_period = 0;
  for (auto snapshot = end(); snapshot-- > first_;) {
    const auto least = deliveries.at_least(times_[snapshot - first_].first);
    const auto most = deliveries.at_most(times_[snapshot - first_].second);
    if (!least || !most) continue;
    Point point{.least = static_cast<std::int64_t>(*least),
                .most = static_cast<std::int64_t>(*most)};
    for (const auto* inbox : inboxes) {
      const auto* count = inbox->at(snapshot);
      if (!count) break;
      point.subscriptions.emplace_back(count->connection, count->sid);
      point.messages += count->messages;
    }
    if (point.subscriptions.size() < inboxes.size()) continue;

    if (point.subscriptions != anchor.subscriptions) {
      anchor = std::move(point);
      compared += std::exchange(in_period, 0);
      continue;
    }

    in_period = anchor.messages - point.messages;
    const auto unobserved =
        static_cast<std::int64_t>(deliveries.unobserved_since(times_[snapshot - first_].first));
    if (!is_roughly_between(
            in_period, anchor.least - point.most, anchor.most - point.least + unobserved))
      return false;
  }
  return std::cmp_greater_equal(compared + in_period, cluster::PullState::kMinDeliveries);
}

InboxHistory::Inboxes InboxHistory::find_sharing(const cluster::LostPull& lost,
                                                 const std::vector<Inboxes>& taken) const {
  auto inboxes = silent_inboxes(lost);
  std::erase_if(inboxes, [&](const Inbox* inbox) {
    const auto last = inbox->counts.back().snapshot;
    return last < first_ || times_[last - first_].second < lost.since - kTimeOfSharing ||
           std::ranges::any_of(
               taken, [&](const Inboxes& some) { return std::ranges::contains(some, inbox); });
  });
  return inboxes.size() > 1 && fits(inboxes, lost.deliveries) ? inboxes : Inboxes();
}

std::vector<StalledClient> InboxHistory::identify(
    const std::vector<cluster::LostPull>& lost) const {
  std::vector<Inboxes> fitting;
  for (const auto& pull : lost) {
    fitting.push_back(silent_inboxes(pull));
    std::erase_if(fitting.back(),
                  [&](const Inbox* inbox) { return !fits({inbox}, pull.deliveries); });
  }

  std::vector<StalledClient> stalled;
  for (std::size_t i = 0; i < lost.size(); ++i) {
    if (times_.empty() || times_.back().first - lost[i].since < cluster::PullState::kRetryTime)
      continue;

    std::set<Connection> connections;
    for (const auto* inbox : fitting[i])
      connections.insert(inbox->counts.back().connection);
    const auto consumers = std::ranges::count_if(fitting, [&](const Inboxes& other) {
      return std::ranges::find_first_of(other, fitting[i]) != other.end();
    });
    if (std::ssize(connections) > consumers) continue;

    for (const auto* inbox : fitting[i].empty() ? find_sharing(lost[i], fitting) : fitting[i]) {
      if (!inbox->pulls_after_reconnect) continue;
      const auto& connection = inbox->counts.back().connection;
      stalled.push_back({connection.first,
                         connection.second,
                         inbox->client,
                         inbox->subject,
                         lost[i].consumer,
                         lost[i].since});
    }
  }
  return stalled;
}

}  // namespace clients
