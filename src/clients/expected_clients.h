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

// The risk that an application, or most of it, is gone. Its subject is the name of the application.
extern const findings::Kind kMissingClients;

// The applications that a run has disconnected, and what has become of them. Pure.
//
// Applications deploy and scale during a run, so their number of instances proves nothing. It only
// tells how long to wait. An application is gone if none of its connections has been seen since it
// was disconnected, and no other one has taken its place. The leaf nodes of an account count as one
// application, which is never gone.
//
// Time and place tell a loss of instances from a deployment: most of those that natsctl has
// disconnected are neither back nor replaced, while those on the other servers have stayed.
class ExpectedClients {
 public:
  using Clients = std::vector<nats::ConnInfo>;

  // What must come back. A step that the upgrade does not need answers for every instance.
  enum class Demand { application, every_instance };

  // Expects the applications of the clients `leaving`. These are among `all` clients at `time`.
  void add(const Clients& leaving,
           const Clients& all,
           base::WallTime time,
           Demand demand = Demand::application);

  // Notes that the clients of a node are disconnected although they could not be listed.
  void add_unlisted(const std::string& node) { unlisted_nodes_.insert(node); }

  // No longer expects the clients that have left a draining server by themselves. `closed` has its
  // closed connections, which end with the process.
  void remove_finished(const Clients& closed);

  // Notes that these clients are back, for a caller that has followed them itself.
  void confirm(const Clients& clients);

  // Compares the expectations with the open and closed connections of all servers.
  void update(const Clients& connections);

  // The following functions refer to the last update().

  // Returns the applications that lack instances, were added since the last give_up(), and for
  // which kMissingClients is not accepted.
  std::vector<std::string> awaited(const findings::Acceptances& accepted) const;

  // Returns the `rejected` attempts to reconnect of the applications that lack instances and were
  // added since the last give_up().
  Clients find_locked_out(const Clients& rejected) const;

  // Notes which of the awaited applications have lost most of their disconnected instances. They
  // must have had their time, and the last update() must have seen every server.
  void note_lost_instances();

  // Ends the wait for all applications. Those of the `excused` connections can no longer be gone.
  void give_up(const Clients& excused = {});

  // Returns whether the client's application was disconnected, and has all its instances again.
  bool is_back(const nats::ConnInfo& client) const;

  // Returns the names of the auth callout services, as far as their subjects were listed.
  std::vector<std::string> auth_callouts() const;

  // Returns those of findings() that the next restart would make worse: an application has lost
  // instances and still has others, or an auth callout service is gone.
  findings::Findings reasons_to_pause() const;

  // Forgets all applications that are not gone, so that a later run expects only the others.
  void keep_only_gone();

  // Returns kMissingClients for each application that is gone or has lost instances, and a note for
  // each other one that has fewer than at the start of the run.
  findings::Findings findings() const;

  struct Count {
    int expected = 0;
    int back = 0;
    int instances = 0;       // of these applications at the start of the run
    int instances_back = 0;  // additional ones do not count
  };

  Count count() const;  // of applications, without leaf nodes

  bool empty() const { return count_by_state(State::untouched) == groups_.size(); }

  // Returns whether an application was added since the last give_up(), and is not back.
  bool is_waiting() const { return count_by_state(State::awaited) > 0; }

  const std::set<std::string>& unlisted_nodes() const { return unlisted_nodes_; }

  base::Json to_json() const;
  static ExpectedClients from_json(const base::Json& json);

 private:
  using Key = std::pair<std::string, std::string>;  // name with account, and language

  enum class State { untouched, awaited, overdue, back };

  // A connection is listed before its login is complete, but has no subscriptions until then.
  struct Presence {
    int connections = 0;
    int subscribers = 0;

    void add(bool is_subscriber);
  };

  // The instances of an application when natsctl began to disconnect those of one server.
  struct Disconnect {
    int leaving = 0;  // with those that an earlier disconnect has lost
    int young = 0;    // among them
    int others = 0;
    base::WallTime newest = {};  // the latest start of a connection, by the clocks of the servers
  };

  // What has become of them at the last update().
  struct Aftermath {
    int stayed = 0;    // connections that are not newer than the disconnect
    int finished = 0;  // connections that their clients have closed since
    int replaced = 0;  // additional connections of similar applications
  };

  // The connections of an application on all servers.
  struct Group {
    std::string account = {};
    State state = State::untouched;
    int initial = 0;  // at the first add() of the run
    Presence expected = {};
    base::WallTime since = {};
    bool is_young = false;  // all disconnected connections were younger than kShortLife
    bool needs_every_instance = false;
    bool was_seen = false;  // since it was disconnected
    Presence present = {};
    std::string successor = {};  // the application that has taken its place
    // The first tokens of the subjects to which it has subscribed; empty if they are not listed.
    std::set<std::string> topics = {};
    bool is_auth_callout = false;
    bool has_short_lived = false;  // it has closed a young connection by itself
    Disconnect disconnect = {};
    Aftermath aftermath = {};
    int lost = 0;  // see note_lost_instances()

    void note_topics(const nats::ConnInfo& client);
    bool may_be_replaced_by(const Group& other) const;
    bool is_gone(const Key& key) const;
    bool has_lost_instances() const;
    int count_disconnected() const;
    int count_absent() const;  // 0 unless they are most of the disconnected ones
    bool have_others_stayed() const;
    findings::Finding missing(const std::string& name) const;
  };

  // Why a connection has ended. Only the first reason does not account for an expected instance.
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
