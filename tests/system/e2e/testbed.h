// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "platform/executor.h"
#include "platform/local_records.h"
#include "tests/support/server_process.h"
#include "tests/support/temp_dir.h"
#include "tests/support/terminal_process.h"

#include <chrono>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

// A cluster of real processes with its plans, and natsctl as a command line tool. The destructor
// stops everything that the test started.
namespace e2e {

struct CommandOutput {
  int exit_code = -1;
  std::string text;  // stdout and stderr

  bool has(const std::string& part) const { return text.find(part) != std::string::npos; }
};

// Configuration of the servers and of the plans.
struct TestbedOptions {
  enum class Routes { all_to_all, seed };  // the two variants in the tutorial

  std::vector<std::string> members = {"A", "B"};
  support::Release from = support::Release::broker();
  support::Release to = support::Release::broker_next();
  Routes routes = Routes::all_to_all;
  std::string users = {};                  // authorization block of every config
  std::string cluster = {};                // additional lines of the cluster block
  bool jetstream = false;                  // enabled on the members
  std::string plan = {};                   // additional lines of both plans
  std::vector<std::string> accepted = {};  // policy.accept of both plans
  std::string gate_timeout = "30s";
  std::string stable_for = "500ms";
  std::string grace = "1s";      // lame duck grace period
  std::string temp_binary = {};  // binary of the temporary node; empty: that of the release
  bool monitored = true;         // false: no server has an HTTP port
  // Cluster of each member; clusters are connected by gateways. A member without a cluster is a
  // leaf node server of the first cluster, with its own JetStream domain; `users` must then define
  // a system account, which servers with both kinds of connections require, and an account APP with
  // a user app. Empty: a single cluster.
  std::map<std::string, std::string> clusters = {};
  std::string gateways = {};  // additional lines of each gateway block
};

// What a process has used, together with the child processes that it has waited for.
struct ProcessCost {
  double cpu_seconds = 0;
  double peak_mib = 0;  // resident memory of the largest one
};

// A natsctl process that runs concurrently with the test.
class NatsctlProcess {
 public:
  NatsctlProcess(pid_t pid, std::filesystem::path log) : pid_(pid), log_(std::move(log)) {}

  NatsctlProcess(const NatsctlProcess&) = delete;
  NatsctlProcess& operator=(const NatsctlProcess&) = delete;
  ~NatsctlProcess();

  void signal(int number) const;

  pid_t pid() const { return pid_; }

  // Waits for its exit. The exit code is 128 + the signal number if it was killed.
  CommandOutput wait(std::chrono::seconds timeout = std::chrono::seconds(220));
  bool ended();

  const ProcessCost& cost() const { return cost_; }  // once it has ended

  // Waits until natsctl has reached a "suspend" place of Testbed::kill_at(). SIGCONT continues it.
  void wait_until_suspended();

 private:
  pid_t pid_;
  std::filesystem::path log_;
  std::optional<int> exit_code_;
  ProcessCost cost_;
};

// Value for TestbedOptions::users: a system account with the user sys (password sesame), and an account APP
// with the default user app. `more` has additional lines of APP's block.
std::string two_accounts(const std::string& more = {});

class Testbed {
 public:
  explicit Testbed(TestbedOptions options = {});
  ~Testbed();
  Testbed(const Testbed&) = delete;
  Testbed& operator=(const Testbed&) = delete;

  // These two add --verbose, so that a failed test shows all. On a terminal, natsctl is as quiet as
  // an operator sees it.
  CommandOutput natsctl(const std::vector<std::string>& words) const;
  // `output`: a descriptor for its stdout; by default that is part of CommandOutput::text.
  std::unique_ptr<NatsctlProcess> start_natsctl(const std::vector<std::string>& words,
                                                int output = -1) const;
  support::TerminalProcess natsctl_on_terminal(std::vector<std::string> words) const;

  // Returns whether both the output and the report of the newest run contain the words.
  bool is_reported(const CommandOutput& result, const std::string& words) const {
    return result.has(words) && natsctl({"report"}).has(words);
  }

  // Kills natsctl at that journal record (preload/kill_at.cc); empty: never.
  void kill_at(const std::string& place) { kill_at_ = place; }

  // Starts the members with the old release, and returns when the cluster has settled.
  void up() const;

  // Waits until the members have had the same JetStream meta leader, with current peers, for a
  // while. A server that has just started may force another election.
  void wait_for_stable_meta_group() const;

  // Starts a server in the way an operator does in a terminal. Stopped by `natsctl down`.
  // Thread-safe; throws if no process can be created.
  void manual_start(const std::string& node, const std::filesystem::path& program) const;

  std::string before() const { return dir_ / "before.yaml"; }

  std::string plan() const { return dir_ / "plan.yaml"; }

  std::string config_of(const std::string& node) const;  // content of its config file

  std::string file(const std::string& name, const std::string& text) const {
    return dir_.file(name, text);
  }

  void change_plan(const std::string& from, const std::string& to) const;

  // Adds entries such as "stream-offline:ORDERS" to policy.accept of the plan.
  void accept(const std::vector<std::string>& risks) const;

  std::filesystem::path path(const std::string& name) const { return dir_ / name; }

  // The output of servers that manual_start() started, and of their successors.
  std::filesystem::path manual_log(const std::string& node) const {
    return path(node + ".manual.log");
  }

  int client_port(const std::string& node) const { return ports_.at(node)[0]; }

  // The file that states which run may change the node. Empty if there is none.
  std::filesystem::path lease_of(const std::string& node) const {
    const auto found = platform::local_record_directories(client_port(node));
    return found.empty() ? std::filesystem::path() : found.front() / "record";
  }

  int route_port(const std::string& node) const { return ports_.at(node)[1]; }

  int monitor_port(const std::string& node) const { return ports_.at(node)[2]; }

  std::string urls() const;                        // client URLs of the members
  base::Json varz(const std::string& node) const;  // null if it does not answer

  std::string version(const std::string& node) const { return varz(node)["version"].text(); }

  bool answers(const std::string& node) const { return varz(node).is_object(); }

  pid_t pid_of(const std::string& node) const;  // PID of the server that natsctl started

  // Of the members; a different ID means a restart.
  std::map<std::string, std::string> server_ids() const;
  int starts(const std::string& node,
             const std::string& version) const;  // number of starts by natsctl, from the node's log
  std::size_t journal_lines() const;             // of the newest run, without the samples
  std::filesystem::path newest_run() const;      // directory of the newest run; empty: none

  // Returns the files that natsctl keeps for the nodes, one per line, with link targets: "A/current
  // -> releases/2.10.29".
  std::string kept() const;

  support::TempDir dir_;

 private:
  void write_configs() const;
  std::string plan_text(const support::Release& release) const;
  std::string links_of(const std::string& node) const;
  bool is_leaf(const std::string& node) const;
  std::string urls_of(const std::string& cluster,
                      const std::string& scheme,
                      std::size_t port) const;

  TestbedOptions options_;
  std::string kill_at_;
  std::map<std::string, std::vector<int>> ports_;  // client, route, monitor, gateway, leaf nodes
};

// Creates a binary that reports `version`, and runs the shell code `instead` when started as a
// server.
std::string fake_server_binary(const Testbed& testbed,
                               const std::string& version,
                               const std::string& instead);

}  // namespace e2e
