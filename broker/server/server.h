// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/cluster/cluster.h"
#include "broker/dispatch/background_thread.h"
#include "broker/dispatch/dispatcher.h"
#include "broker/dispatch/internal_client.h"
#include "broker/gateway/gateways.h"
#include "broker/leaf/leaf_nodes.h"
#include "broker/net/listener.h"
#include "broker/server/heap_trimmer.h"
#include "broker/server/lame_duck.h"
#include "broker/server/options.h"
#include "broker/server/process_files.h"
#include "broker/sessions/callout.h"
#include "broker/sessions/clients.h"

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

// A broker: workers, listeners, accounts, and its lifecycle from the first log line to the exit
// code.
//
// Lifecycle: construct it with validated options; prepare() loads the system account; announce()
// logs the server's identity; listen() opens the listeners and logs "Server is ready"; run() blocks
// until shutdown and returns the exit code. main starts the monitor between announce() and
// listen(), as nats-server does.
//
// Threads: the thread that calls run() is the control thread: it accepts connections, reloads,
// closes clients in lame duck mode, and runs the tasks and timers of the control loop. Connections
// belong to workers. Functions that are thread-safe are marked.
namespace broker {

struct ReadOptions {
  Options options = {};
  std::vector<std::string> notices = {};  // logged as warnings
};

class Server {
 public:
  // Rereads the config file and command line for a reload. The server logs any error returned.
  using Reread = std::function<base::Result<ReadOptions>()>;

  Server(Options options, Reread reread);
  ~Server();

  // In operator mode, creates the account resolver and loads the system account. Call before
  // announce().
  base::Result<void> prepare();
  base::Result<void> announce(const std::vector<std::string>& notices);
  base::Result<void> listen();
  int run();
  void abort_start();  // replaces run() if listen() failed: closes everything

  // Asynchronous requests. Thread-safe.
  void shut_down(int exit_code);
  void enter_lame_duck();
  void reload();
  // Reloads the configuration asynchronously, then calls `done` on the control thread.
  void reload(std::function<void(base::Result<void>)> done);
  void reopen_log();
  void on_signal(int number);

  // Identity of the server. Immutable; thread-safe.
  const std::string& id() const { return id_; }

  const std::string& name() const { return name_; }

  base::WallTime started() const { return started_; }

  Workers& workers() { return workers_; }

  Clients& clients() { return clients_; }

  Dispatcher& dispatcher() { return dispatcher_; }

  AccountTable& accounts() { return accounts_; }

  // The accounts in operator mode; null otherwise.
  std::shared_ptr<OperatorAccounts> trusted() const {
    return clients_.rules()->authenticator->trusted();
  }

  InternalClient& internal() { return internal_; }  // the server's internal client

  std::atomic<std::uint64_t>& ids() { return ids_; }  // source of connection IDs (cid, rid)

  EventLoop& control() { return control_; }

  // Closes the `count` most recently connected clients of an account that exceeds its limit,
  // counting all servers.
  void close_newest_clients(Account& account, std::size_t count);

  // Current state. Thread-safe.
  std::shared_ptr<const Options> options() const;
  base::WallTime options_loaded() const;

  bool is_lame_duck() const { return lame_duck_; }

  // False before listen() and in lame duck mode; reported by /healthz.
  bool accepts_clients() const { return accepting_; }

  int client_port() const { return client_port_; }  // the actual port; 0 before listen()

  // The INFO for a new client, without fields that are specific to one client.
  nats::ServerInfo client_info() const;

  // The advertised host:port of the client listener; empty before listen() and in lame duck mode.
  std::vector<std::string> own_client_urls() const;

  // The actual port; 0 before listen() or without WebSocket.
  int websocket_port() const { return websocket_port_; }

  // The advertised host:port of the WebSocket listener; empty before listen(), in lame duck mode,
  // or if WebSocket is disabled.
  std::vector<std::string> own_websocket_urls() const;

  // The cluster; null if not configured, and before listen().
  Cluster* cluster() const { return published_cluster_; }

  // The gateways; null if not configured, and before listen().
  Gateways* gateways() const { return published_gateways_; }

  // Leaf nodes and remotes; null if not configured.
  LeafNodes* leafs() const { return leafs_.get(); }

  // Sets the monitoring URLs for the ports file. Call before listen().
  void set_monitor_urls(std::vector<std::string> urls) { monitor_urls_ = std::move(urls); }

  // `task` runs on the control thread when lame duck mode starts, before clients are notified. Call
  // before run().
  void before_lame_duck(Task task) { before_lame_duck_ = std::move(task); }

  // Registers `stop` to run on the control thread at shutdown, while the workers are still running.
  // It must stop other threads from querying the workers. Call before run().
  void before_stopping(Task stop) { before_stopping_ = std::move(stop); }

 private:
  base::Result<void> open_listeners();
  base::Result<void> open_websocket_listener();
  base::Result<void> open_client_listener();
  base::Result<void> open_cluster();
  base::Result<void> open_gateways();
  base::Result<void> open_leafs();
  void on_cluster_changed();
  void write_ports_file();
  void accept(Socket socket);
  void accept_websocket(Socket socket);
  void accept_upgrade(Worker& worker, AcceptedUpgrade accepted);
  void close_websocket_listener();
  std::vector<std::string> own_urls(const std::string& advertise,
                                    const std::string& host,
                                    int port) const;
  base::Result<std::shared_ptr<OperatorAccounts>> make_trusted(const Options& options);
  void on_claims_changed(Account& account);
  void apply_claimed_rules();
  std::shared_ptr<const ClientRules> make_rules(const Options& options,
                                                std::shared_ptr<const Authenticator> authenticator);

  // Certificates with their OCSP responses.
  struct StapledTls {
    LoadedTls tls;
    std::unique_ptr<Stapler> stapler;
  };

  base::Result<StapledTls> load_stapled_tls(const Options& options);
  void use_tls(StapledTls loaded, const Options& options);

  // The options and certificates that a reload is about to apply.
  struct NextConfig {
    ReadOptions read;
    StapledTls tls;
  };

  base::Result<NextConfig> read_next_config();
  void set_trace_options(const Options& options);
  std::shared_ptr<const ClientRules> make_websocket_rules(
      const Options& options, std::shared_ptr<const Authenticator> authenticator);
  void update_rules(const Options& options,
                    const std::shared_ptr<const Authenticator>& clients,
                    const std::shared_ptr<const Authenticator>& websockets,
                    bool reloaded);
  void publish_rules(std::shared_ptr<const ClientRules> rules,
                     ConnectionType connection_type,
                     bool reloaded);
  void push_client_info();

  void do_shut_down(int exit_code);
  void shut_down_workers();
  void do_enter_lame_duck();
  base::Result<void> do_reload(base::Result<NextConfig> next);
  base::Result<void> try_reload(base::Result<NextConfig> next);
  void keep_bound_ports(const Options& before, Options& after) const;
  void apply_reload(const Options& before,
                    const Options& after,
                    const std::shared_ptr<OperatorAccounts>& trusted);
  void apply_account_rules(const Options& before, const Options& after);
  void remove_ports_file();

  const nats::NkeyPair key_;
  const std::string id_;
  const std::string name_;
  const base::WallTime started_;
  const Reread reread_;
  EventLoop control_;
  const std::unique_ptr<HandshakeRate> handshake_rate_;  // null: unlimited
  AccountTable accounts_;
  Dispatcher dispatcher_;
  std::atomic<std::uint64_t> ids_{0};
  Clients clients_;
  Workers workers_;
  InternalClient internal_;
  const nats::NkeyPair curve_key_;
  Callout callout_;

  mutable std::mutex mutex_;
  std::shared_ptr<const Options> options_;  // guarded by mutex_
  base::WallTime options_loaded_;           // guarded by mutex_

  std::mutex rules_mutex_;  // serializes changes of exports and imports

  LoadedTls tls_;                     // control thread only
  std::unique_ptr<Stapler> stapler_;  // control thread only

  // Control thread only. Declared after the workers they use, so that they are destroyed first.
  std::unique_ptr<Gateways> gateways_;
  std::unique_ptr<Cluster> cluster_;
  std::unique_ptr<LeafNodes> leafs_;
  std::unique_ptr<Listener> client_listener_;
  std::unique_ptr<Listener> websocket_listener_;
  std::vector<std::unique_ptr<WebsocketAcceptor>>
      websocket_acceptors_;  // one per worker, used on its thread
  std::unique_ptr<LameDuck> lame_duck_closer_;
  HeapTrimmer heap_trimmer_{control_};
  std::vector<std::string> monitor_urls_;
  Task before_lame_duck_;
  Task before_stopping_;
  std::string ports_file_;  // path of the written file; empty: none
  int exit_code_ = 0;
  bool running_ = false;  // whether the workers are running
  bool is_shut_down_ = false;

  std::atomic<Cluster*> published_cluster_{nullptr};
  std::atomic<Gateways*> published_gateways_{nullptr};
  std::atomic<bool> accepting_{false};
  std::atomic<bool> lame_duck_{false};
  std::atomic<bool> lame_duck_notified_{false};  // clients have been notified
  std::atomic<int> client_port_{0};
  std::atomic<int> websocket_port_{0};

  // Prepares config reloads in order. Declared last because its tasks use the other members.
  BackgroundThread reloads_;
};

}  // namespace broker
