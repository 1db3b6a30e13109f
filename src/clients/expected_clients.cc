// SPDX-License-Identifier: Apache-2.0
#include "clients/expected_clients.h"

#include "base/text.h"
#include "clients/applications.h"
#include "clients/auth_callout.h"
#include "cluster/client_library.h"

#include <algorithm>

#include <fmt/core.h>

namespace clients {

const findings::Kind kMissingClients(
    {.id = "missing-clients",
     .severity = findings::Severity::risk,
     .why = "The application may have given up reconnecting and stopped sending and receiving "
            "messages.",
     .explanation =
         "natsctl records the applications that it disconnects and expects each of them to "
         "reconnect. The run pauses if most of the disconnected instances (at least two) have "
         "neither reconnected nor been replaced after 30 seconds, while those on other servers "
         "stayed connected. It also pauses if an auth callout service fails to reconnect. After a "
         "rebalance, every closed connection must reconnect, except for a fleet's normal churn. "
         "The subject of this finding is the application "
         "name as listed by `natsctl drill`: missing-clients:batch-*, or missing-clients:unnamed* "
         "for clients without a name. If you accept this risk, natsctl does not wait for the "
         "application, but still stops if the servers reject its credentials."});

namespace {

const findings::Kind kFewerClients(
    {.id = "fewer-clients",
     .severity = findings::Severity::note,
     .why =
         "This is normal after a deployment, or when batch jobs finish or edge servers go offline.",
     .explanation = "For each application and leaf node that it disconnected, natsctl compares the "
                    "current connection count with the count at the start of the run. A server "
                    "cannot tell whether an instance was stopped or gave up reconnecting. If you "
                    "did not expect this change, check the application."});

constexpr const char* kLeafNodes = "leaf nodes";
constexpr std::string_view kUnnamedPrefix = "unnamed@";
// A subscriber that leaves within this time has reacted to the lame duck notification.
constexpr auto kMaxReaction = std::chrono::seconds(3);
constexpr std::size_t kMaxTopics = 64;
constexpr auto kMinServiceAge = std::chrono::seconds(10);
// One missing instance proves nothing: it may have been stopped at the time of the disconnect.
constexpr int kMinLostInstances = 2;
constexpr int kChurnPercent = 2;
constexpr int kMinChurn = 2;

bool is_tracked(const nats::ConnInfo& client) {
  return cluster::has_attempted_auth(client) && !cluster::is_natsctl_client(client);
}

bool are_leaf_nodes(const std::string& name) {
  return name.ends_with(kLeafNodes);
}

bool is_unnamed(const std::string& name) {
  return name.contains(kUnnamedPrefix);
}

}  // namespace

void ExpectedClients::Presence::add(bool is_subscriber) {
  ++connections;
  if (is_subscriber) ++subscribers;
}

bool ExpectedClients::Group::is_gone(const Key& key) const {
  if (state == State::untouched || state == State::reconnected || are_leaf_nodes(key.first))
    return false;
  return needs_every_instance || has_lost_instances() || (!was_seen && successor.empty());
}

bool ExpectedClients::Group::has_lost_instances() const {
  return lost >= kMinLostInstances;
}

int ExpectedClients::Group::normal_churn() const {
  if (expected.connections < kMinFleetSize) return 0;
  return std::max(kMinChurn, expected.connections * kChurnPercent / 100);
}

int ExpectedClients::Group::count_disconnected() const {
  return disconnect.leaving - (has_short_lived ? disconnect.young : 0);
}

int ExpectedClients::Group::count_absent() const {
  const int back = present.connections - std::min(outcome.stayed, disconnect.others);
  const int absent = count_disconnected() - back - outcome.finished - outcome.replaced;
  return absent > 0 && 2 * absent > count_disconnected() ? absent : 0;
}

// Returns whether at least 75% of the instances on other servers are still connected. This allows
// for churn, but rules out a scale-down large enough to explain the missing instances.
bool ExpectedClients::Group::have_others_stayed() const {
  return 4 * outcome.stayed >= 3 * disconnect.others;
}

findings::Finding ExpectedClients::Group::missing(const std::string& name) const {
  std::string what = "The application has not reconnected.";
  if (is_auth_callout && present.connections == 0) {
    what = "This auth callout service has not reconnected.";
  } else if (present.connections > 0 && has_lost_instances()) {
    what = fmt::format(
        "{} of the {} instances that natsctl disconnected have neither reconnected nor been "
        "replaced.",
        lost,
        count_disconnected());
    if (initial > 0)
      what += fmt::format(" Only {} of {} instances are connected.", present.connections, initial);
  } else if (present.connections > 0) {
    what = fmt::format(
        "Only {} of {} clients have reconnected.", present.connections, expected.connections);
  }
  return kMissingClients.at(
      name, what, "Check the application's log, then restart the application.");
}

void ExpectedClients::Group::note_topics(const nats::ConnInfo& client) {
  for (const auto& subject : client.subscriptions_list) {
    if (topics.size() < kMaxTopics) topics.insert(subject.substr(0, subject.find('.')));
  }
  is_auth_callout |= std::ranges::contains(client.subscriptions_list, kAuthCalloutSubject);
  // Every requester has an inbox, so keep that topic only if the application has no others.
  if (topics.size() > 1) topics.erase("_INBOX");
}

bool ExpectedClients::Group::may_be_replaced_by(const Group& other) const {
  if (other.account != account || (other.present.subscribers > 0) != (expected.subscribers > 0))
    return false;
  return topics.empty() || other.topics.empty() ||
         std::ranges::any_of(topics,
                             [&](const auto& topic) { return other.topics.contains(topic); });
}

ExpectedClients::Key ExpectedClients::key_of(const nats::ConnInfo& client) const {
  if (cluster::is_leaf_node(client))
    return {application_of({.name = kLeafNodes, .account = client.account}).name, ""};
  // Never merge an already tracked application into a fleet, even if its subscriptions now match.
  Key key(application_of(client).name, client.lang);
  const auto own = groups_.find(key);
  if (own == groups_.end() || (own->second.initial == 0 && own->second.state == State::untouched))
    key.first = application_of(client, fleets_).name;
  return key;
}

// A rejected connection has no account.
bool ExpectedClients::may_belong_to(const Key& key, nats::ConnInfo rejected) const {
  rejected.account = groups_.at(key).account;
  return key_of(rejected) == key;
}

void ExpectedClients::add(const Clients& leaving,
                          const Clients& all,
                          base::WallTime time,
                          Requirement requirement) {
  const bool is_first =
      std::ranges::none_of(groups_, [](const auto& at) { return at.second.initial > 0; });
  fleets_.detect(all);

  std::map<Key, Presence> current;
  std::map<Key, base::WallTime> newest;
  for (const auto& client : all) {
    if (!is_tracked(client)) continue;
    const auto key = key_of(client);
    current[key].add(client.subscriptions > 0);
    newest[key] = std::max(newest[key], client.start);
    groups_[key].account = client.account;
    groups_[key].note_topics(client);
    if (is_first) ++groups_[key].initial;
  }

  std::set<Key> begun;  // a later call for the same server lists its clients again
  for (const auto& client : leaving) {
    if (!is_tracked(client)) continue;
    const auto key = key_of(client);
    auto& group = groups_[key];
    const bool is_new = std::exchange(group.state, State::awaited) != State::awaited;
    // Do not lower the expected count while instances from an earlier call are still reconnecting.
    if (is_new || current[key].connections > group.expected.connections) {
      group.expected = current[key];
      group.since = time;
    }

    const bool is_young = time - client.start < kShortLife;
    if (is_new) {
      begun.insert(key);
      group.disconnect = {
          .leaving = group.lost, .others = current[key].connections, .newest = newest[key]};
    }
    if (begun.contains(key)) {
      ++group.disconnect.leaving;
      --group.disconnect.others;
      if (is_young) ++group.disconnect.young;
    }
    group.is_young = (is_new || group.is_young) && is_young;
    group.needs_every_instance = requirement == Requirement::every_instance;
    group.was_seen = false;
  }
}

ExpectedClients::End ExpectedClients::note_end(const nats::ConnInfo& closed) {
  const auto at = groups_.find(key_of(closed));
  if (at == groups_.end() || !was_closed_by_client(closed)) return End::other;
  auto& group = at->second;
  if (*closed.stop < group.since) {
    group.was_seen |= group.is_young;  // the application uses short-lived connections
    if (*closed.stop - closed.start < kShortLife) ++group.outcome.short_lived;
    group.has_short_lived |= group.outcome.short_lived > group.normal_churn();
    return End::other;
  }

  // Also check for delivered messages, since the client may have unsubscribed before closing.
  const bool was_subscriber = closed.subscriptions > 0 || closed.out_msgs > 0;
  const bool has_reacted = was_subscriber && group.since - closed.start >= kMinServiceAge &&
                           *closed.stop - group.since < kMaxReaction;
  // A client also closes a connection if authentication takes too long.
  const bool has_failed = closed.start >= group.since && !was_subscriber && closed.in_msgs == 0;
  if (has_failed) return End::other;
  // At least one instance must still reconnect.
  if (has_reacted) return group.expected.connections > 1 ? End::notification : End::other;
  group.was_seen = true;
  return End::voluntary;
}

void ExpectedClients::remove_finished(const Clients& closed) {
  for (const auto& client : closed) {
    const auto end = note_end(client);
    if (end == End::other) continue;
    auto& group = groups_[key_of(client)];
    if (end == End::voluntary) --group.disconnect.leaving;
    auto& expected = group.expected;
    expected = {std::max(0, expected.connections - 1), std::max(0, expected.subscribers - 1)};
  }
}

void ExpectedClients::confirm(const Clients& clients) {
  for (const auto& client : clients) {
    auto& group = groups_[key_of(client)];
    group.state = State::reconnected;
    group.present = group.expected;  // the run may end before the next update()
  }
}

bool ExpectedClients::is_complete(const Key& key, int finished, const Clients& rejected) const {
  const auto& group = groups_.at(key);
  const int missing = std::max(group.expected.connections - group.present.connections,
                               group.expected.subscribers - group.present.subscribers) -
                      finished;
  if (!group.was_seen || missing > group.normal_churn()) return false;
  return missing <= 0 || std::ranges::none_of(rejected, [&](const auto& client) {
           return client.start >= group.since && may_belong_to(key, client);
         });
}

void ExpectedClients::update(const Clients& connections) {
  for (auto& [key, group] : groups_) {
    group.present = {};
    group.outcome = {};
  }

  fleets_.detect(connections);
  std::map<Key, int> finished;
  Clients rejected;
  for (const auto& client : connections) {
    if (!is_tracked(client)) continue;
    if (client.stop) {
      const auto end = note_end(client);
      if (cluster::is_rejected(client)) rejected.push_back(client);
      if (end == End::other) continue;
      const auto key = key_of(client);
      ++finished[key];
      auto& group = groups_[key];
      // A fleet's churn on the other servers does not explain why moved instances are absent.
      const bool is_churn = group.normal_churn() > 0 && client.start <= group.disconnect.newest;
      if (end == End::voluntary && !is_churn) ++group.outcome.finished;
      continue;
    }

    auto& group = groups_[key_of(client)];
    group.account = client.account;
    group.note_topics(client);
    group.present.add(client.subscriptions > 0);
    if (client.start <= group.disconnect.newest) ++group.outcome.stayed;
    group.was_seen = true;
  }

  const auto newcomers = count_newcomers();
  for (auto& [key, group] : groups_) {
    if (group.state == State::untouched || group.state == State::reconnected) continue;
    for (const auto& [other, count] : newcomers) {
      if (group.count_absent() == 0) break;
      if (other != key && may_replace(other, key)) group.outcome.replaced += count;
    }
    group.lost = std::min(group.lost, group.count_absent());
    // Instances that left after the lame duck notification also count as absent.
    const bool lacks_most = group.count_absent() >= kMinLostInstances && group.have_others_stayed();
    if (is_complete(key, finished[key], rejected) && !lacks_most && !group.has_lost_instances()) {
      group.state = State::reconnected;
      group.lost = 0;
    }
  }

  find_successors(newcomers);
}

// Counts new connections that may replace missing instances. A replacement may have an unrelated
// name but the same subjects, and an unnamed client may reconnect from a different address.
std::map<ExpectedClients::Key, int> ExpectedClients::count_newcomers() const {
  std::map<Key, int> newcomers;
  for (const auto& [key, group] : groups_) {
    const int more = group.present.connections - group.initial;
    if (more > 0 && (group.initial == 0 || is_unnamed(key.first))) newcomers[key] = more;
  }
  return newcomers;
}

bool ExpectedClients::may_replace(const Key& newcomer, const Key& key) const {
  return newcomer.second == key.second && is_unnamed(newcomer.first) == is_unnamed(key.first) &&
         groups_.at(key).may_be_replaced_by(groups_.at(newcomer));
}

void ExpectedClients::find_successors(std::map<Key, int> newcomers) {
  for (auto& [key, group] : groups_) {
    group.successor.clear();
    if (!group.is_gone(key) || group.present.connections > 0) continue;
    for (auto other = newcomers.begin(); other != newcomers.end(); ++other) {
      if (!may_replace(other->first, key)) continue;
      group.successor = other->first.first;
      if (--other->second == 0) newcomers.erase(other);
      group.needs_every_instance = false;
      group.lost = 0;
      break;
    }
  }
}

std::vector<std::string> ExpectedClients::awaited(const findings::Acceptances& accepted) const {
  std::vector<std::string> names;
  for (const auto& [key, group] : groups_) {
    if (group.state == State::awaited && group.successor.empty() &&
        !accepted.covers(kMissingClients.id, key.first))
      names.push_back(key.first);
  }
  return names;
}

ExpectedClients::Clients ExpectedClients::find_locked_out(const Clients& rejected) const {
  Clients locked_out;
  for (const auto& [key, group] : groups_) {
    if (group.state != State::awaited) continue;
    for (const auto& client : rejected) {
      if (client.start >= group.since && may_belong_to(key, client)) locked_out.push_back(client);
    }
  }
  return locked_out;
}

void ExpectedClients::note_lost_instances() {
  for (auto& [key, group] : groups_) {
    if (group.state == State::awaited && group.successor.empty() && !are_leaf_nodes(key.first) &&
        !group.needs_every_instance && group.have_others_stayed())
      group.lost = group.count_absent();
  }
}

void ExpectedClients::give_up(const Clients& excused) {
  for (auto& [key, group] : groups_) {
    if (group.state != State::awaited) continue;
    group.state = State::overdue;
    for (const auto& client : excused) {
      if (!may_belong_to(key, client)) continue;
      group.was_seen = true;
      group.lost = 0;
    }
  }
}

std::vector<std::string> ExpectedClients::auth_callouts() const {
  std::vector<std::string> names;
  for (const auto& [key, group] : groups_) {
    if (group.is_auth_callout) names.push_back(key.first);
  }
  return names;
}

findings::Findings ExpectedClients::reasons_to_pause() const {
  findings::Findings found;
  for (const auto& [key, group] : groups_) {
    const bool has_more_to_lose = group.has_lost_instances() && group.disconnect.others > 0;
    if (has_more_to_lose || (group.is_auth_callout && group.is_gone(key)))
      found.push_back(group.missing(key.first));
  }
  return found;
}

void ExpectedClients::keep_only_gone() {
  give_up();
  std::erase_if(groups_, [](const auto& at) { return !at.second.is_gone(at.first); });
  for (auto& [key, group] : groups_)
    group.initial = 0;
}

findings::Findings ExpectedClients::findings() const {
  findings::Findings found;
  for (const auto& [key, group] : groups_) {
    const auto& name = key.first;
    const auto present = group.present.connections;
    if (group.is_gone(key)) {
      found.push_back(group.missing(name));
    } else if (!group.successor.empty()) {
      found.push_back(kFewerClients.at(name, group.successor + " has replaced this application."));
    } else if (group.state != State::untouched && present + group.normal_churn() < group.initial) {
      found.push_back(kFewerClients.at(
          name,
          fmt::format("The run began with {} from this application and ended with {}.",
                      base::count_of(static_cast<std::size_t>(group.initial), "connection"),
                      present)));
    }
  }
  return found;
}

bool ExpectedClients::has_reconnected(const nats::ConnInfo& client) const {
  const auto group = groups_.find(key_of(client));
  return group != groups_.end() && group->second.state == State::reconnected;
}

ExpectedClients::Count ExpectedClients::count() const {
  Count count;
  for (const auto& [key, group] : groups_) {
    if (group.state == State::untouched || are_leaf_nodes(key.first)) continue;
    ++count.expected;
    if (!group.is_gone(key)) ++count.reconnected;
    int present = group.present.connections;
    if (const auto successor = groups_.find({group.successor, key.second});
        successor != groups_.end())
      present += successor->second.present.connections;
    count.instances += group.initial;
    count.instances_reconnected += std::min(group.initial, present);
  }
  return count;
}

std::size_t ExpectedClients::count_by_state(State state) const {
  return static_cast<std::size_t>(
      std::ranges::count_if(groups_, [&](const auto& at) { return at.second.state == state; }));
}

base::Json ExpectedClients::to_json() const {
  auto applications = base::Json::array();
  for (const auto& [key, group] : groups_) {
    applications.push(
        base::Json::object({{"name", key.first},
                            {"lang", key.second},
                            {"account", group.account},
                            {"state", static_cast<int>(group.state)},
                            {"initial", group.initial},
                            {"connections", group.expected.connections},
                            {"subscribers", group.expected.subscribers},
                            {"since", base::format_time(group.since)},
                            {"young", group.is_young},
                            {"every_instance", group.needs_every_instance},
                            {"seen", group.was_seen},
                            {"successor", group.successor},
                            {"present", group.present.connections},
                            {"auth_callout", group.is_auth_callout},
                            {"short_lived", group.has_short_lived},
                            {"leaving", group.disconnect.leaving},
                            {"leaving_young", group.disconnect.young},
                            {"others", group.disconnect.others},
                            {"newest", group.disconnect.newest.time_since_epoch().count()},
                            {"lost", group.lost},
                            {"topics", std::vector(group.topics.begin(), group.topics.end())}}));
  }
  return base::Json::object(
      {{"applications", std::move(applications)},
       {"fleets", fleets_.to_json()},
       {"unlisted_nodes", std::vector(unlisted_nodes_.begin(), unlisted_nodes_.end())}});
}

ExpectedClients ExpectedClients::from_json(const base::Json& json) {
  ExpectedClients expected;
  expected.fleets_ = Fleets::from_json(json["fleets"]);
  for (const auto& item : json["applications"].items()) {
    const auto number = [&](const char* key) { return static_cast<int>(item[key].integer()); };
    const auto since = base::parse_time(item["since"].text());
    const auto topics = item["topics"].texts();
    expected.groups_[{item["name"].text(), item["lang"].text()}] = {
        .account = item["account"].text(),
        .state = static_cast<State>(number("state")),
        .initial = number("initial"),
        .expected = {number("connections"), number("subscribers")},
        .since = since ? *since : base::WallTime(),
        .is_young = item["young"].boolean(),
        .needs_every_instance = item["every_instance"].boolean(),
        .was_seen = item["seen"].boolean(),
        .present = {.connections = number("present")},
        .successor = item["successor"].text(),
        .topics = {topics.begin(), topics.end()},
        .is_auth_callout = item["auth_callout"].boolean(),
        .has_short_lived = item["short_lived"].boolean(),
        .disconnect = {.leaving = number("leaving"),
                       .young = number("leaving_young"),
                       .others = number("others"),
                       .newest = base::WallTime(base::nanoseconds(item["newest"].integer()))},
        .lost = number("lost")};
  }
  for (const auto& node : json["unlisted_nodes"].texts())
    expected.add_unlisted(node);
  return expected;
}

}  // namespace clients
