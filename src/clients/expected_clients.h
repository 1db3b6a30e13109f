// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/units.h"
#include "clients/fleets.h"
#include "findings/acceptances.h"
#include "findings/finding.h"
#include "nats/monitoring.h"

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace clients {

// Reported for an application when all or most of its instances fail to reconnect.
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
//
// A fleet (see Fleets) is one application. In any application of that size, some instances are
// always being switched off, so a few may stay away unless a server has rejected one of them.
class ExpectedClients {
 public:
  using Clients = std::vector<nats::ConnInfo>;

  // Specifies how many of an application's instances must reconnect: at least one, or all of them.
  // Optional operations, such as rebalancing clients, require all instances.
  enum class Requirement { application, every_instance };

  // Records that the clients in `leaving` are being disconnected, and starts expecting their
  // applications to reconnect. `all` is every client connected at `time`, including `leaving`.
  void add(const Clients& leaving,
           const Clients& all,
           base::WallTime time,
           Requirement requirement = Requirement::application);

  // Records that a node's clients could not be listed before they were disconnected.
  void add_unlisted(const std::string& node) { unlisted_nodes_.insert(node); }

  // Stops waiting for clients that closed their own connections while their server was draining.
  // `closed` is that server's list of closed connections, which is lost when the server exits.
  void remove_finished(const Clients& closed);

  // Marks `clients` as reconnected, for callers that have verified this themselves.
  void confirm(const Clients& clients);

  // Updates the state of each application from the open and closed connections of all servers.
  void update(const Clients& connections);

  // The following functions use the state from the last update().

  // Returns the applications that natsctl should still wait for: those that were disconnected since
  // the last give_up() call and are still missing instances. Omits applications for which the
  // operator has accepted the missing-clients risk.
  std::vector<std::string> awaited(const findings::Acceptances& accepted) const;

  // Returns the connections in `rejected` that belong to applications that natsctl is still
  // expecting to reconnect.
  Clients find_locked_out(const Clients& rejected) const;

  // Flags each application for which most of the disconnected instances have failed to reconnect.
  // Call this only after the reconnect timeout, and only if the last update() covered every server.
  void note_lost_instances();

  // Stops waiting for the applications that have not reconnected yet. An application with a
  // connection in `excused` is not reported as missing, unless all of its instances were required
  // to reconnect (Requirement::every_instance).
  void give_up(const Clients& excused = {});

  // Returns whether the client's application was disconnected and all its instances have
  // reconnected.
  bool has_reconnected(const nats::ConnInfo& client) const;

  // Returns the names of the applications that are auth callout services. These can be recognized
  // only if the /connz data included subscriptions.
  std::vector<std::string> auth_callouts() const;

  // Returns the subset of findings() that another restart would make worse: an application has lost
  // some instances and could lose more, or an auth callout service has not reconnected.
  findings::Findings reasons_to_pause() const;

  // Discards all applications except those reported as missing (kMissingClients), so that a later
  // run can keep checking for them.
  void keep_only_gone();

  // Returns a kMissingClients finding for each application that has not reconnected or has lost
  // most of its disconnected instances. Also returns a note for any other application with fewer
  // instances than at the start of the run.
  findings::Findings findings() const;

  struct Count {
    int expected = 0;
    int reconnected = 0;
    int instances = 0;              // total at the start of the run
    int instances_reconnected = 0;  // capped at each application's initial count
  };

  Count count() const;  // counts applications, excluding leaf nodes

  bool empty() const { return count_by_state(State::untouched) == groups_.size(); }

  // Returns whether natsctl is still waiting for any application to reconnect. Only applications
  // added since the last give_up() call count.
  bool is_waiting() const { return count_by_state(State::awaited) > 0; }

  const std::set<std::string>& unlisted_nodes() const { return unlisted_nodes_; }

  base::Json to_json() const;
  static ExpectedClients from_json(const base::Json& json);

 private:
  using Key = std::pair<std::string, std::string>;  // name with account, and language

  enum class State { untouched, awaited, overdue, reconnected };

  // An application's number of connections, and how many of them have subscriptions. The second
  // count matters because a server lists a connection before it has authenticated, whereas a
  // subscription proves that authentication succeeded.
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

  // Counts what has happened to an application's connections since natsctl started draining a
  // server, as of the last update().
  struct DrainOutcome {
    int stayed = 0;       // connections that predate the disconnect
    int finished = 0;     // connections since closed by the client
    int replaced = 0;     // additional connections of similar applications
    int short_lived = 0;  // earlier connections that were closed within kShortLife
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
    // The first token of each subject that the application subscribes to. Empty if subscription
    // details were not fetched.
    std::set<std::string> topics = {};
    bool is_auth_callout = false;
    bool has_short_lived = false;  // routinely closes connections younger than kShortLife
    Disconnect disconnect = {};
    DrainOutcome outcome = {};
    int lost = 0;  // disconnected instances that never reconnected

    void note_topics(const nats::ConnInfo& client);
    bool may_be_replaced_by(const Group& other) const;
    bool is_gone(const Key& key) const;
    bool has_lost_instances() const;
    int normal_churn() const;  // instances that may stay away; 0 below kMinFleetSize
    int count_disconnected() const;
    int count_absent() const;  // 0 unless most disconnected instances are missing
    bool have_others_stayed() const;
    findings::Finding missing(const std::string& name) const;
  };

  // Why a connection was closed: in response to a lame duck notification, on the client's own
  // initiative, or for another reason. In the last case, the instance is still expected to
  // reconnect.
  enum class End { other, notification, voluntary };

  Key key_of(const nats::ConnInfo& client) const;
  bool may_belong_to(const Key& key, nats::ConnInfo rejected) const;
  bool is_complete(const Key& key, int finished, const Clients& rejected) const;
  End note_end(const nats::ConnInfo& closed);
  std::map<Key, int> count_newcomers() const;
  bool may_replace(const Key& newcomer, const Key& key) const;
  void find_successors(std::map<Key, int> newcomers);
  std::size_t count_by_state(State state) const;

  Fleets fleets_;
  std::map<Key, Group> groups_;
  std::set<std::string> unlisted_nodes_;
};

}  // namespace clients
