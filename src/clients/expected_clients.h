// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/units.h"
#include "findings/acceptances.h"
#include "findings/finding.h"
#include "nats/monitoring.h"

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace clients {

// Reported when all or most instances of an application fail to reconnect. The finding's subject is
// the application name.
extern const findings::Kind kMissingClients;

// Tracks the applications that a run has disconnected, and whether they have reconnected. No I/O.
//
// Applications deploy and scale during a run, so the instance count alone proves nothing; it only
// determines how long to wait. An application is "gone" if none of its connections has been seen
// since the disconnect and no other application has replaced it. The leaf nodes of an account count
// as one application, which is never considered gone.
//
// To rule out a deployment, instances count as lost only if most of those that natsctl disconnected
// have neither reconnected nor been replaced, while those on other servers stayed connected.
class ExpectedClients {
 public:
  using Clients = std::vector<nats::ConnInfo>;

  // Whether the application as a whole or every instance must reconnect. Optional steps require
  // every instance.
  enum class Demand { application, every_instance };

  // Expects the applications in `leaving` to reconnect. `all` is every client connected at `time`,
  // including `leaving`.
  void add(const Clients& leaving,
           const Clients& all,
           base::WallTime time,
           Demand demand = Demand::application);

  // Records that a node's clients could not be listed before they were disconnected.
  void add_unlisted(const std::string& node) { unlisted_nodes_.insert(node); }

  // Stops expecting clients that left a draining server on their own. `closed` is that server's
  // list of closed connections, which is lost when it exits.
  void remove_finished(const Clients& closed);

  // Marks `clients` as reconnected, for callers that have verified this themselves.
  void confirm(const Clients& clients);

  // Updates the state of each application from the open and closed connections of all servers.
  void update(const Clients& connections);

  // The following functions use the state from the last update().

  // Returns the applications still worth waiting for: those added since the last give_up() that are
  // missing instances, unless kMissingClients is accepted for them.
  std::vector<std::string> awaited(const findings::Acceptances& accepted) const;

  // Returns the connections in `rejected` that belong to applications that are still awaited.
  Clients find_locked_out(const Clients& rejected) const;

  // Marks the awaited applications that have lost most of their disconnected instances. Call it
  // only after the reconnect timeout, and only if the last update() covered every server.
  void note_lost_instances();

  // Stops waiting for all applications. Applications with a connection in `excused` will not be
  // reported as gone.
  void give_up(const Clients& excused = {});

  // Returns whether the client's application was disconnected and all its instances have
  // reconnected.
  bool has_reconnected(const nats::ConnInfo& client) const;

  // Returns the names of the auth callout services. Only finds those whose subscriptions were
  // listed.
  std::vector<std::string> auth_callouts() const;

  // Returns the subset of findings() that another restart would make worse: an application has lost
  // some instances and could lose more, or an auth callout service is gone.
  findings::Findings reasons_to_pause() const;

  // Keeps only the applications that are gone, so that a later run can continue to expect them.
  void keep_only_gone();

  // Returns kMissingClients for each application that is gone or has lost instances, and a note for
  // any other application with fewer instances than at the start of the run.
  findings::Findings findings() const;

  struct Count {
    int expected = 0;
    int back = 0;
    int instances = 0;       // total at the start of the run
    int instances_back = 0;  // capped at each application's initial count
  };

  Count count() const;  // counts applications, excluding leaf nodes

  bool empty() const { return count_by_state(State::untouched) == groups_.size(); }

  // Returns whether any application added since the last give_up() has yet to reconnect.
  bool is_waiting() const { return count_by_state(State::awaited) > 0; }

  const std::set<std::string>& unlisted_nodes() const { return unlisted_nodes_; }

  base::Json to_json() const;
  static ExpectedClients from_json(const base::Json& json);

 private:
  using Key = std::pair<std::string, std::string>;  // name with account, and language

  enum class State { untouched, awaited, overdue, back };

  // Subscribers are counted separately, because a connection is listed before it has authenticated
  // but can only subscribe afterwards.
  struct Presence {
    int connections = 0;
    int subscribers = 0;

    void add(bool is_subscriber);
  };

  // An application's instance counts at the time natsctl started draining a server.
  struct Disconnect {
    int leaving = 0;  // includes instances lost in an earlier disconnect
    int young = 0;    // leaving connections younger than kShortLife
    int others = 0;
    base::WallTime newest = {};  // start of the newest connection, in server time
  };

  // What has happened to the instances since the disconnect, as of the last update().
  struct Aftermath {
    int stayed = 0;    // connections that predate the disconnect
    int finished = 0;  // connections since closed by the client
    int replaced = 0;  // additional connections of similar applications
  };

  // The connections of an application on all servers.
  struct Group {
    std::string account = {};
    State state = State::untouched;
    int initial = 0;  // connection count at the run's first add()
    Presence expected = {};
    base::WallTime since = {};
    bool is_young = false;  // all disconnected connections were younger than kShortLife
    bool needs_every_instance = false;
    bool was_seen = false;  // seen connected since the disconnect
    Presence present = {};
    std::string successor = {};  // the application that replaced this one
    // The first token of each subject that the application subscribes to. Empty if subjects were
    // not listed.
    std::set<std::string> topics = {};
    bool is_auth_callout = false;
    bool has_short_lived = false;  // has closed a connection younger than kShortLife
    Disconnect disconnect = {};
    Aftermath aftermath = {};
    int lost = 0;  // see note_lost_instances()

    void note_topics(const nats::ConnInfo& client);
    bool may_be_replaced_by(const Group& other) const;
    bool is_gone(const Key& key) const;
    bool has_lost_instances() const;
    int count_disconnected() const;
    int count_absent() const;  // 0 unless most disconnected instances are missing
    bool have_others_stayed() const;
    findings::Finding missing(const std::string& name) const;
  };

  // Why a connection was closed. With `other`, the instance is still expected to reconnect.
  enum class End { other, notification, own_accord };

  End note_end(const nats::ConnInfo& closed);
  std::map<Key, int> count_newcomers() const;
  bool may_replace(const Key& newcomer, const Key& key) const;
  void find_successors(std::map<Key, int> newcomers);
  std::size_t count_by_state(State state) const;

  std::map<Key, Group> groups_;
  std::set<std::string> unlisted_nodes_;
};

}  // namespace clients
