// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/run_store.h"
#include "run/runner.h"
#include "tests/support/fake_clock.h"
#include "tests/support/temp_dir.h"

#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

// An in-memory cluster with fake actions. Tests configure failures, execute runs and check the
// resulting servers.
namespace runner_fixture {

// Thrown to simulate SIGKILL of natsctl: no cleanup runs.
struct Killed {};

struct Server {
  bool running = true;
  std::string version = "1.0";    // running version
  std::string installed = "1.0";  // version of the binary that restart-node starts
  std::map<std::string, int> starts;
  bool is_original = true;  // it has not restarted since its turn began
};

class FakeRecordStore final : public platform::RecordStore {
 public:
  explicit FakeRecordStore(std::string name) : name_(std::move(name)) {}

  std::string name() const override { return name_; }

  base::Result<platform::StoredRecord> read() override {
    if (is_offline()) return base::Error(base::ErrorCode::timeout, "no route to host");
    return platform::StoredRecord{text, text};
  }

  base::Result<std::optional<std::string>> replace(const std::string& revision,
                                                   const std::string& next) override {
    if (TRY(read()).revision != revision) return std::optional<std::string>();
    if (is_full) return base::Error(base::ErrorCode::io, "no space left on device");
    return std::optional(text = next);
  }

  base::Json document() const { return text.empty() ? base::Json() : *base::Json::parse(text); }

  // Nothing: there is no lease.
  std::optional<base::WallTime> lease_expiry() const {
    const auto time = base::parse_time(document()["lease"]["expires"].text());
    return time ? std::optional(*time) : std::nullopt;
  }

  // Gives the lease to the run "another" on this host.
  void lease_to(const std::string& host, base::WallTime expires);

  std::string text;
  bool is_full = false;
  std::function<bool()> is_offline = [] { return false; };

 private:
  std::string name_;
};

class FakeExecutor final : public platform::Executor {
 public:
  FakeExecutor(const std::string& node, const Server& server) : store(node), server_(server) {}

  base::Result<platform::Facts> facts() override {
    on_facts();
    platform::Facts facts;
    if (server_.running) facts.running = platform::RunningServer{};
    return facts;
  }

  base::Result<void> stage(const plan::Release&) override { return {}; }

  base::Result<void> adopt(const std::string&) override { return {}; }

  base::Result<void> activate(const std::string&) override { return {}; }

  base::Result<void> restart(const platform::RestartSpec&) override { return {}; }

  base::Result<base::ProcessId> start(const platform::StartSpec&) override {
    return base::ProcessId{};
  }

  base::Result<void> signal(platform::Signal, const base::ProcessId&) override { return {}; }

  base::Result<bool> runs(const base::ProcessId&) override { return server_.running; }

  std::vector<std::string> manual_follow_ups() override { return follow_ups; }

  std::string read_output(int) override { return "panic: no such thing"; }

  base::Result<base::CommandResult> run(const base::Command&) override {
    return base::CommandResult{};
  }

  base::Result<plan::fs::path> binary_path(const std::string&) override { return plan::fs::path{}; }

  base::Result<void> forget() override {
    forgotten = true;
    return {};
  }

  base::Result<std::string> read_file(const plan::fs::path&) override { return std::string(); }

  base::Result<void> write_file(const plan::fs::path&, const std::string&, bool) override {
    return {};
  }

  base::Result<void> remove_file(const plan::fs::path&) override { return {}; }

  platform::RecordStore* records() override { return &store; }

  platform::RecordStore* history() override { return &changes; }

  base::Result<std::string> find_unready_peers() override { return unready_peers; }

  std::string find_external_change() override { return foreign_change; }

  base::Result<void> finish_change() override {
    if (foreign_change.empty()) return {};
    return base::Error(base::ErrorCode::refused, foreign_change);
  }

  std::function<void()> on_facts = [] {};
  std::string unready_peers;
  std::string foreign_change;
  FakeRecordStore store;
  FakeRecordStore changes{store.name()};
  bool forgotten = false;
  std::vector<std::string> follow_ups;

 private:
  const Server& server_;
};

// Members A and B, and the temporary node C.
class RunnerFixture {
 public:
  RunnerFixture();

  void add_third_member();  // D, with the steps of B

  // Each call simulates a separate natsctl process: natsctl upgrade, natsctl resume.
  run::Outcome upgrade();
  run::Outcome resume();
  run::Outcome handle_request(run::ControlRequest request);  // natsctl abort, natsctl rollback

  // The same command by a colleague on another host, who has no journal.
  run::Outcome finish_elsewhere(bool take_over);

  // For tests of a part of the runner.
  run::RunnerContext view();
  run::RunStarted first_event() const;

  std::vector<std::string> started_steps() const;  // step IDs in journal order

  std::vector<run::Event> events() const { return *run::load_journal(journal_); }

  FakeExecutor& executor(const std::string& node) {
    return static_cast<FakeExecutor&>(*executors_.at(node));
  }

  std::map<std::string, Server> servers;

  platform::Executors& executors() { return executors_; }

  plan::Plan plan;
  playbook::Steps steps;
  findings::Findings found;  // by the checks before the run
  run::RunnerOptions options;
  support::FakeClock clock{support::FakeClock::Waits::jump};

  // Simulated failures.
  std::set<std::string> failing_steps;               // steps whose action fails
  std::set<std::string> steps_failing_after_effect;  // as if the platform's credentials had expired
  // Steps whose gate never passes; "A/restart-node/safe-to-stop": the check directly before A stops.
  std::set<std::string> failing_gates;
  std::map<std::string, std::string> risky_gates;  // they pass only if this risk is accepted
  std::string misses_clients_at;                   // this step fails, unless that risk is accepted
  std::string unmet_condition;                     // gates with this condition never pass
  // Node states at the gate of a step, two samples per second.
  std::map<std::string, std::vector<std::string>> seen;
  std::string unhealthy_release;  // members with this release never become healthy
  bool is_only_slow = false;      // their gates time out without evidence against the release
  int killed_after_record = 0;    // kills natsctl after that many journal records; 0: never
  int killed_after_effect = 0;    // same, after that many effects
  std::function<void(const std::string& step)> when_waiting = [](const std::string&) {};

 private:
  // The journal reads the time before it writes a record, which gives the fixture a chance to kill
  // natsctl between two records.
  class JournalClock final : public base::Clock {
   public:
    explicit JournalClock(RunnerFixture& fixture) : fixture_(fixture) {}

    base::Time now() const override { return fixture_.clock.now(); }

    base::WallTime wall() const override {
      fixture_.kill_if_due();
      ++fixture_.records_;
      return fixture_.clock.wall();
    }

    bool wait(base::nanoseconds duration, const std::stop_token& stop) override {
      return fixture_.clock.wait(duration, stop);
    }

   private:
    RunnerFixture& fixture_;
  };

  using Effect = std::function<void(Server&)>;
  using Test = std::function<bool(const Server&)>;

  void add_action(const std::string& name, const Test& is_done, const Effect& effect);
  void add_actions();
  void add_steps();
  gates::GateResult wait(const gates::GateRequest& request);
  void kill_if_due();  // called before each record, effect and wait

  support::TempDir dir_;
  std::filesystem::path journal_;
  std::map<std::string, std::unique_ptr<platform::Executor>> executors_;
  std::vector<actions::Action> actions_;
  cluster::Poller poller_{clock};
  JournalClock journal_clock_{*this};
  int records_ = 0;
  int effects_ = 0;
};

}  // namespace runner_fixture
