// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/server_config.h"
#include "nats/monitoring.h"
#include "net/nats_connection.h"
#include "platform/executor.h"
#include "tests/scenario/simulation/virtual_clock.h"
#include "tests/scenario/simulation/work.h"
#include "tests/support/fake_jetstream.h"

#include <set>

namespace simulation {

// Hosts, servers and clients, as far as natsctl can observe them. contract_test.cc compares that with real servers.
//
// Configs and binaries are real files. A binary is a text: its version line, and optionally a defect. There is no
// model of Raft: a group gets a leader whenever most of its servers are up. Elections, store recovery and replica lag
// take as long as the scenario says, and no time by default.

namespace fs = std::filesystem;
using namespace std::chrono_literals;

struct Binary {
  std::string version;
  std::string defect = {};  // see ../README.md

  static Binary read(const fs::path& file);
  void write(const fs::path& file) const;
};

struct Period {
  base::Time begin{};
  base::nanoseconds duration{};

  bool contains(base::Time time) const { return time >= begin && time < begin + duration; }

  // Returns how much of `total` is done at `time`, at a steady rate.
  std::uint64_t share_of(std::uint64_t total, base::Time time) const;
};

struct Client;

struct Server {
  platform::RunningServer process = {};
  std::string id = {};
  Binary binary = {};
  config::ServerConfig config = {};
  nats::Varz varz = {};  // the fields that change only with the config
  bool is_listening = false;
  bool is_in_lame_duck_mode = false;
  bool has_disabled_jetstream = false;            // as after a write error
  std::map<std::uint64_t, Client*> clients = {};  // by connection ID
  base::Time authenticates_until{};               // the clients in its queue
  std::vector<nats::ConnInfo> closed = {};
  Period store_recovery = {};  // only the monitoring port is open
  Period lag = {};             // its replicas are not current
  // The last sequence of each stream during the lag. The other streams are copied at a steady rate.
  std::map<std::string, std::uint64_t> frozen_at = {};
};

// An exit that natsctl has not requested.
struct Exit {
  base::ProcessId process;
  std::string signal;  // "SIGKILL" for a crash; empty if an operator has stopped the server
  std::string log = {};
};

struct Host {
  std::string name;
  fs::path config;
  // Only for a Pod, which has its own ports and variables. It is also reached as NAME.DOMAIN.
  std::string ip = {};
  std::map<std::string, std::string> environment = {};
  std::optional<Server> server = {};
  std::vector<std::string> starts = {};  // versions, since the scenario began
  int reloads = 0;
  std::vector<Exit> exits = {};
  std::string log = {};
  fs::path next_binary = {};
  std::string active_release = {};
  bool is_restarting = false;
  bool is_temporary = false;
  bool is_in_plan = true;
  std::uint64_t max_open_files = 1'000'000;
  platform::StoredRecord record = {};
  platform::StoredRecord history = {};

  // The first stream update that is in no meta group snapshot. Servers take one a minute later.
  std::optional<base::Time> updated_at = {};
  bool defers_snapshots = false;  // as with meta_compact

  // Faults.
  base::nanoseconds delay{};      // of its next start, reload or JetStream request
  base::Time stalled_until{};     // its server accepts connections, and does not respond
  bool rejects_requests = false;  // that would change something
  bool is_unreachable = false;    // for natsctl only
  std::string cut_off_from = {};  // the peer to which it has no route
  bool is_isolated = false;       // from the other servers, but not from natsctl
  bool is_supervised = false;     // its server is started again a second after a crash
  bool crashes_on_reload = false;
  std::string unstartable_version = {};  // exits at once
  std::string crashing_version = {};     // crashes `time_to_crash` after every start
  base::nanoseconds time_to_crash{};
  base::nanoseconds recovery_time{};  // of its store, at every start
  base::nanoseconds catch_up_time{};  // of its replicas, after every start
  base::nanoseconds jsz_time{};       // of every /jsz response
  base::nanoseconds auth_time{};      // of each client, one after the other
  base::Time down_since{};
  bool has_crashed = false;  // so it has not told its peers that it is offline

  bool is_up() const { return server && server->is_listening; }

  bool is_in_cluster() const {
    return is_up() && !is_isolated && server->binary.defect != "isolated" &&
           server->binary.defect != "unauthorized";
  }

  bool accepts_clients() const { return is_up() && !server->is_in_lame_duck_mode; }
};

struct Client {
  nats::ConnInfo connection;
  std::string host;  // empty while it is disconnected
  bool reconnects = true;
  base::nanoseconds reconnect_wait = 200ms;
  std::string only_server;  // empty: it knows all
  std::string password;
  std::vector<std::string> subjects;
  std::string queue = {};  // of all its subscriptions
};

// A time in which clients cannot use a stream, because it has no leader.
struct Outage {
  std::string stream;
  base::WallTime from;
  base::WallTime until = base::WallTime::max();
};

class World {
 public:
  VirtualClock clock;
  std::map<std::string, Host> hosts;
  std::deque<Client> clients;
  // natsctl's subscriptions to the API advisories, by connection.
  std::map<const void*, std::function<void(const net::Message&)>> advisory_handlers;
  // By stream and host: the sequences under which that replica has different messages.
  std::map<std::pair<std::string, std::string>, std::set<std::uint64_t>> conflicts;
  std::map<std::string, int> direct_gets;   // by stream
  std::map<std::string, int> arrivals;      // publishes, by stream
  std::set<std::string> broken_publishers;  // streams whose publishes every version rejects
  std::vector<int> foreign_ports;           // on which other programs listen
  support::FakeJetStream jetstream{.servers = {}, .peers = {}, .meta_leader = {}, .streams = {}};

  std::map<std::string, std::string> accounts;  // by stream, unless that is in the global account

  std::vector<Outage> outages;
  Work work;

  // Pods whose route a reload has closed, until one of them restarts or lists the other again.
  std::set<std::pair<std::string, std::string>> closed_routes;

  bool has_route(const Host& one, const Host& other) const;

  // What natsctl costs.
  mutable std::int64_t listed_connections = 0;  // in all /connz responses
  std::map<std::int64_t, int> kicks;            // by second
  mutable std::map<std::string, int> requests;  // by monitoring endpoint
  int opened_connections = 0;
  int open_connections = 0;
  int max_open_connections = 0;

  base::nanoseconds election_time{};
  std::vector<std::string> stranded_streams;  // assigned by the meta group, but on no server
  std::uint64_t unlisted_consumers = 0;       // on each server; /jsz only counts them
  std::string unhealthy_stream;               // fails /healthz on every server
  bool is_natsctl_dead = false;               // its requests no longer arrive
  int changes = 0;                            // that natsctl has requested
  std::vector<std::string> violations;        // of invariants
  std::function<void()> before_request = [] {};
  std::function<void(const Host&)> before_stop = [](const Host&) {};  // that natsctl requests
  std::function<void(const Host&)> before_reload = [](const Host&) {};
  std::function<void(const Host&)> before_exit = [](const Host&) {};  // see Host::exits

  std::string account_of(const std::string& stream) const {
    return accounts.contains(stream) ? accounts.at(stream) : "$G";
  }

  // Every request of natsctl begins with this. Returns whether it gets to the host.
  bool reaches(const Host* host);

  // The life of a server. start() runs Host::next_binary, and fails if that exits at once.
  base::Result<void> start(Host& host);
  void signal(Host& host, platform::Signal signal);
  void end_process(Host& host);
  // These do nothing if no server is running.
  void crash(Host& host);
  void stop_by_hand(Host& host);

  // The server closes the connection at once if it is full or rejects the login.
  void connect(Client& client, Host& host);
  void disconnect(Client& client, const std::string& reason);

  bool has_jetstream(const std::string& name) const;  // and is up
  // Returns the first of the peers after `leader` that can lead; empty without a quorum.
  std::string successor(const std::vector<std::string>& peers, const std::string& leader) const;
  void elect_leaders();
  // Starts an election that `winner` wins if it can. `group` is a stream, or empty for the meta group.
  void start_election(const std::string& group, const std::string& winner);

  bool needs_meta_snapshot(const Host& host) const;
  bool is_recovering_store(const Host& host) const;
  bool is_lagging(const Host& host) const;
  std::uint64_t last_sequence(const support::FakeStream& stream, const Host& host) const;

  // Calls `tick` at this interval until it returns false.
  void repeat(base::nanoseconds interval, std::function<bool()> tick);

  void write_file(const fs::path& file, const std::string& text);
  base::WallTime change_time(const fs::path& file) const;

 private:
  void load(Server& server, config::ServerConfig config) const;
  void reload(Host& host);
  void update_routes(const Host& host, const config::ServerConfig& next);
  void enter_lame_duck_mode(Host& host);
  void reconnect(Client& client, const std::string& previous);
  void queue_authentication(Client& client, Host& host);
  void authorize(Client& client);
  void while_running(Host& host, base::nanoseconds delay, std::function<void()> event);

  struct Election {
    base::Time end;
    std::string winner;
  };

  std::map<std::string, Election> elections_;  // by group
  std::map<fs::path, base::WallTime> change_times_;
  int last_pid_ = 5'000'000;  // above those of Linux
  std::uint64_t last_cid_ = 0;
};

// Reads a config as `nats-server -t` does. `overlay` has files that are not on disk.
base::Result<config::ServerConfig> load_config(
    const Binary& binary,
    const fs::path& file,
    const platform::Files& overlay = {},
    const std::map<std::string, std::string>& environment = {});
// "$2a$00$" followed by a password stands for its hash.
bool accepts_login(const config::ServerConfig& config,
                   const std::string& user,
                   const std::string& password);

// Returns "sha256:…", or nothing before 2.11.
std::optional<std::string> digest_of(const Binary& binary, const config::ServerConfig& config);

}  // namespace simulation
