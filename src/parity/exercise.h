// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "parity/client.h"
#include "parity/test_cluster.h"
#include "parity/transcript.h"

#include <list>
#include <map>
#include <string>
#include <vector>

namespace parity {

// Where an operation's clients connect, and where its streams are. See TestCluster for the servers.
struct Layout {
  std::string text = {};  // for the operator: "across a route"
  int sender = 0;
  int receiver = 0;
  std::string tag = {};  // of the servers for streams; empty for any
  int replicas = 1;
  std::string storage = "file";
};

// How long to wait for a response, and for a new leader.
struct Patience {
  base::nanoseconds response;
  base::nanoseconds election;
};

// One run of an operation on one test cluster. Its subjects and streams are named after id(), so many
// can run at the same time. Not thread-safe.
class Exercise : public Transcript {
 public:
  Exercise(const TestCluster& cluster, Layout layout, std::string id, Patience patience);

  const TestCluster& cluster() const { return cluster_; }

  const Layout& layout() const { return layout_; }

  base::nanoseconds election_time() const { return election_time_; }

  std::string subject(std::string_view suffix) const { return id() + "." + std::string(suffix); }

  // Clients of kAppUser on the layout's servers. They connect at the first call.
  Client& sender();
  Client& receiver();

  // Returns a new client. `fields` adds to its CONNECT.
  Client& connect(int server,
                  const std::string& user = kAppUser,
                  const base::Json& fields = {},
                  Listener listener = Listener::clients);

  // Returns a connection, or nothing after a failure.
  std::optional<Connection> dial(int server, Listener listener);

  // Sends a message from one client to another one of its account until it arrives. By then, the
  // server of `from` knows the subscriptions of `to`, and `to` has all that `from` has published.
  void sync(Client& from, Client& to);

  void sync() { sync(sender(), receiver()); }

  // Waits until sender() and receiver() can reach what has subscribed on that server, such as the new
  // leader of a stream.
  void sync_with(const std::string& server_name);

 private:
  const TestCluster& cluster_;
  const Layout layout_;
  const base::nanoseconds election_time_;
  std::list<Client> clients_;
  Client* sender_ = nullptr;
  Client* receiver_ = nullptr;
  std::map<int, Client*> witnesses_;  // by server
};

// Returns a payload of any size, faster than probe::make_message().
std::string large_payload(std::size_t size);

// These describe what was received, without the parts that differ from run to run.
std::string show_payload(std::string_view data);
std::string show(const Message& message);
std::vector<std::string> show(const Messages& messages);

}  // namespace parity
