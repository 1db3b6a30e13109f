// SPDX-License-Identifier: Apache-2.0
#include "tests/system/faults/inject/fault_run.h"

#include "base/files.h"
#include "base/proc.h"
#include "base/shell.h"
#include "base/text.h"
#include "plan/plan_writer.h"
#include "platform/local_records.h"
#include "run/exit_code.h"
#include "run/journal.h"
#include "run/run_store.h"
#include "tests/system/faults/inject/fault_kinds.h"
#include "tests/system/faults/inject/natsctl_process.h"
#include "tests/system/faults/inject/stream_watch.h"
#include "tests/system/faults/verify/summary.h"

#include <algorithm>
#include <list>

#include <fmt/format.h>

namespace faults {

namespace {

using namespace std::chrono_literals;
using base::WallTime;
using Clock = std::chrono::steady_clock;

constexpr auto kTick = 20ms;
constexpr int kMaxAttempts = 8;      // upgrades and resumes that did not succeed
constexpr auto kMaxDuration = 5min;  // of one natsctl process without an event

struct InjectedFault {
  const Fault* fault;
  const FaultKind* kind;
  std::unique_ptr<ActiveFault> active;
  Clock::time_point until;
  std::size_t disturbance = 0;  // position in the evidence, if the kind has an effect
};

WallTime now() {
  return std::chrono::system_clock::now();
}

// Collects the logs and contexts of all servers. Logs of the temporary node are deleted during the
// run, so they are kept by links.
class ServerRecorder {
 public:
  explicit ServerRecorder(const Sandbox& sandbox) : sandbox_(sandbox) {
    for (const auto& node : sandbox.plan.nodes)
      nodes_.push_back(&node);
    if (sandbox.plan.temp_node) nodes_.push_back(&sandbox.plan.temp_node->node);
    std::error_code failed;
    fs::create_directories(directory(), failed);
  }

  void update() {
    for (const auto* node : nodes_) {
      link_log(*node);
      const auto server = sandbox_.server(node->name);
      // Not of the shell that starts the server, which has no environment.
      const bool runs =
          server &&
          base::read_binary_path(server->id.pid).string().starts_with(node->executor.dir.string());
      const auto environment =
          runs ? base::read_or_empty(fmt::format("/proc/{}/environ", server->id.pid))
               : std::string();
      if (!environment.empty() && !contexts_.contains(server->id.pid))
        contexts_[server->id.pid] = context_of(server->id.pid, environment);
    }
  }

  std::vector<verify::ServerProcess> processes() const {
    std::vector<verify::ServerProcess> result;
    for (const auto* node : nodes_) {
      std::string text;
      const auto logs = logs_.find(node->name);
      if (logs == logs_.end()) continue;
      for (std::size_t number = 0; number < logs->second.size(); ++number)
        text += base::read_or_empty(log_file(node->name, number));
      const auto processes = verify::read_server_log(node->name, text);
      result.insert(result.end(), processes.begin(), processes.end());
    }
    // The start of a sandbox may have to restart a server.
    std::erase_if(result, [&](const auto& one) { return one.stopped && *one.stopped < since_; });
    return result;
  }

  const std::map<int, std::string>& contexts() const { return contexts_; }

 private:
  fs::path directory() const { return sandbox_.directory / "logs"; }

  fs::path log_file(const std::string& node, std::size_t number) const {
    return directory() / fmt::format("{}.{}.log", node, number);
  }

  void link_log(const plan::Node& node) {
    auto& logs = logs_[node.name];
    const auto log = node.executor.dir / "server.log";
    std::error_code failed;
    if (!fs::exists(log, failed) ||
        (!logs.empty() && fs::equivalent(log, log_file(node.name, logs.size() - 1), failed)))
      return;
    fs::create_hard_link(log, log_file(node.name, logs.size()), failed);
    if (!failed) logs.push_back(log);
  }

  static std::string context_of(int pid, const std::string& environment) {
    std::string text;
    for (const auto& line :
         base::split(base::read_or_empty(fmt::format("/proc/{}/status", pid)), '\n')) {
      if (line.starts_with("Uid:") || line.starts_with("Gid:") || line.starts_with("Groups:"))
        text += line + "\n";
    }
    std::error_code failed;
    text += fs::read_symlink(fmt::format("/proc/{}/cwd", pid), failed).string() + "\n";
    text += base::read_or_empty(fmt::format("/proc/{}/limits", pid));
    auto variables = base::split(environment, '\0');
    std::sort(variables.begin(), variables.end());
    return text + base::join(variables, "\n");
  }

  const Sandbox& sandbox_;
  const WallTime since_ = base::wall_now();
  std::vector<const plan::Node*> nodes_;
  std::map<std::string, std::vector<fs::path>> logs_;
  std::map<int, std::string> contexts_;
};

class FaultRun {
 public:
  FaultRun(Sandbox& sandbox, const std::vector<Fault>& faults, std::stop_token stop)
      : sandbox_(sandbox), stop_(std::move(stop)) {
    for (const auto& fault : faults)
      pending_.push_back(&fault);
  }

  base::Result<FaultRunResult> run() {
    TRY(prepare());
    recorder_.emplace(sandbox_);
    StreamWatch watch(sandbox_);
    bool succeeded = false;
    verify::Invocation next{.command = upgrade_command(sandbox_.state_directory())};
    for (int attempt = 0; attempt < kMaxAttempts && !succeeded && !stop_.stop_requested();) {
      const auto& natsctl = invocations_.emplace_back(TRY(run_natsctl(next)));
      succeeded = natsctl.exit_code == run::kSuccess;
      if (!std::exchange(sandbox_.kill_natsctl, false) && !succeeded) {
        ++attempt;
        note(fmt::format(
            "natsctl stopped with exit code {}: {}", natsctl.exit_code, last_message()));
        wait_for_second();
        repair();
      }
      next = invocation_after(natsctl);
    }
    availability_ = watch.finish();
    note_outages();
    wait_for_second();
    repair();
    if (stop_.stop_requested()) return base::Error(base::ErrorCode::canceled, "interrupted");
    std::ranges::copy(sandbox_.crashes, std::back_inserter(result_.disturbances));
    verify(succeeded);
    return std::move(result_);
  }

 private:
  void note(std::string text) { result_.notes.push_back(std::move(text)); }

  void note_outages() {
    std::map<std::string, base::nanoseconds> longest;
    for (const auto& [stream, period] : availability_.outages)
      longest[stream] = std::max(longest[stream], period.until - period.from);
    for (const auto& [stream, length] : longest)
      note(fmt::format("longest outage of {}: {}", stream, base::format_seconds(length)));
  }

  // Returns the text of the last event, or the last line of natsctl's errors if there was none.
  std::string last_message() const {
    const auto errors = base::read_or_empty(sandbox_.directory / "natsctl.log");
    return last_text_.empty() ? base::split(base::trim(errors), '\n').back() : last_text_;
  }

  // No repair brings back the client list of a server that was disturbed while it was drained. The
  // operator has to check the applications and accept the risk.
  bool has_fault_hidden_clients() const {
    return std::ranges::any_of(result_.disturbances, [&](const auto& disturbance) {
      return last_text_.find(": " + disturbance.node + " did not list its clients") !=
             std::string::npos;
    });
  }

  base::Result<void> prepare() {
    TRY(base::create_directory(sandbox_.bin_directory()));
    std::error_code failed;
    fs::create_symlink(sandbox_.natsctl, sandbox_.bin_directory() / "natsctl", failed);
    if (failed) return base::Error(base::ErrorCode::io, "cannot link natsctl: " + failed.message());
    for (auto at = pending_.begin(); at != pending_.end();) {
      const auto& kind = find_kind((*at)->kind);
      const auto prepared = kind.prepare ? kind.prepare(sandbox_, **at) : base::Result<void>();
      if (!prepared) note(fmt::format("not injected: {}: {}", kind.name, prepared.error().what));
      at = prepared ? at + 1 : pending_.erase(at);
    }
    return base::write_file(plan_file(), plan::write_plan(sandbox_.plan), base::FileMode::secret);
  }

  fs::path plan_file() const { return sandbox_.directory / "upgrade.yaml"; }

  std::string upgrade_command(const fs::path& state) const {
    return base::shell_line({"natsctl", "--state-dir", state, "upgrade", "--yes", plan_file()});
  }

  // Returns the newest run that can be resumed; empty: none.
  std::string run_to_resume() const {
    const run::RunStore store(sandbox_.state_directory());
    const auto runs = store.runs();
    if (runs.empty()) return {};
    const auto events = run::load_journal(store.journal_of(runs.back()));
    const bool resumable = events && !events->empty() && !events->back().is<run::RunFinished>();
    return resumable ? runs.back() : std::string();
  }

  // Returns what an operator runs next: the command that natsctl has printed, if there is one.
  verify::Invocation invocation_after(const verify::Invocation& previous) const {
    const auto summary = verify::read_summary(previous.output);
    const auto& printed = has_fault_hidden_clients() && !summary.command_to_accept.empty()
                              ? summary.command_to_accept
                              : summary.command_to_continue;
    if (!previous.was_killed && !printed.empty())
      return {.command = printed, .is_printed_command = true};
    if (!previous.was_killed && previous.events.empty())
      return {.command = previous.command, .is_printed_command = previous.is_printed_command};

    const auto run = run_to_resume();
    const auto state = sandbox_.state_directory();
    if (run.empty()) return {.command = upgrade_command(state)};
    return {.command = base::shell_line({"natsctl", "--state-dir", state, "resume", run})};
  }

  // Adds the result of a process that has exited. Its output begins at `offset` in `output`.
  static void record_exit(verify::Invocation& invocation,
                          NatsctlProcess& process,
                          const fs::path& state,
                          const fs::path& output,
                          std::size_t offset) {
    invocation.exited = now();
    invocation.exit_code = process.exit_code().value_or(-1);
    invocation.output = base::read_or_empty(output).substr(offset);
    if (invocation.events.empty()) return;
    const auto log =
        run::RunStore(state).run_directory(invocation.events.back().run) / "natsctl.log";
    const auto own = fmt::format(" [{}] ", process.pid());
    for (const auto& line : base::split(base::read_or_empty(log), '\n')) {
      if (line.find(own) != std::string::npos) invocation.log += line + "\n";
    }
  }

  // Executes the command and injects the faults. Returns the invocation with its result.
  base::Result<verify::Invocation> run_natsctl(verify::Invocation invocation) {
    last_text_.clear();
    const auto output = sandbox_.directory / "natsctl.log";
    const auto offset = base::read_or_empty(output).size();
    auto natsctl = TRY(NatsctlProcess::start(invocation.command, sandbox_.bin_directory(), output));
    follow(natsctl, invocation.events);
    invocation.was_killed = !natsctl.exit_code();
    natsctl.kill();
    record_exit(invocation, natsctl, sandbox_.state_directory(), output, offset);
    invocation.last_fault = last_fault_;
    return invocation;
  }

  // Returns when natsctl has exited, or must be killed.
  void follow(NatsctlProcess& natsctl, std::vector<run::Event>& events) {
    auto last_event = Clock::now();
    while (!stop_.stop_requested() && Clock::now() - last_event < kMaxDuration) {
      const auto record = natsctl.next_record(kTick);
      tick();
      if (!record) {
        if (natsctl.exit_code()) return;
        continue;
      }
      last_event = Clock::now();
      const auto& event = events.emplace_back(record->event);
      if (!event.text.empty()) last_text_ = event.text.substr(0, event.text.find('\n'));
      recorder_->update();
      if (!record->is_synced)
        unsynced_.push_back(fmt::format("{}: {} {}", event.run, event.name(), event.step));
      if (begin_faults(event)) wait_until_noticeable();
      if (sandbox_.kill_natsctl) break;
      if (std::exchange(sandbox_.start_second, false)) start_second();
      natsctl.acknowledge();
    }
  }

  // Returns whether a server was affected.
  bool begin_faults(const run::Event& event) {
    bool affected = false;
    std::erase_if(pending_, [&](const Fault* fault) {
      if (fault->event == event.name() && (fault->step.empty() || fault->step == event.step))
        records_left_.try_emplace(fault, fault->later_records);
      const auto left = records_left_.find(fault);
      if (left == records_left_.end() || left->second-- > 0) return false;
      const auto& kind = find_kind(fault->kind);
      const auto from = now();
      auto active = kind.begin(sandbox_, *fault);
      if (!active) {
        note(fmt::format("not injected: {}: {}", fault->text(), active.error().what));
        return true;
      }
      const auto until =
          kind.duration == 0ms ? Clock::time_point::max() : Clock::now() + kind.duration;
      if (kind.effect) {
        result_.disturbances.push_back(
            {*kind.effect, fault->node, from, WallTime::max(), (*active)->peer()});
        affected = kind.group == Group::server;
      }
      active_faults_.push_back(
          {fault, &kind, *std::move(active), until, result_.disturbances.size() - 1});
      return true;
    });
    tick();
    return affected;
  }

  // A run that ignores the fault from now on violates an invariant: all samples that natsctl may
  // still use are from after the beginning of the fault.
  void wait_until_noticeable() {
    const auto until = Clock::now() + sandbox_.plan.policy.gates.max_sample_age + 500ms;
    while (Clock::now() < until && !stop_.stop_requested()) {
      std::this_thread::sleep_for(kTick);
      tick();
    }
  }

  void tick() {
    if (!active_faults_.empty()) last_fault_ = now();
    active_faults_.remove_if([&](InjectedFault& fault) {
      if (fault.active) fault.active->tick();
      if (Clock::now() < fault.until) return false;
      fault.active.reset();
      if (fault.kind->effect) result_.disturbances[fault.disturbance].until = now();
      return true;
    });
  }

  void repair() {
    if (active_faults_.empty()) return;
    active_faults_.clear();
    last_fault_ = now();
    for (auto& disturbance : result_.disturbances)
      disturbance.until = std::min(disturbance.until, now());
  }

  void start_second() {
    const auto state = sandbox_.second_state_directory();
    const auto output = sandbox_.directory / "second-natsctl.log";
    second_invocation_ = {.command = upgrade_command(state)};
    auto started =
        NatsctlProcess::start(second_invocation_.command, sandbox_.bin_directory(), output);
    if (!started) return note(started.error().what);
    second_ = std::jthread(
        [this, state, output, process = *std::move(started)](const std::stop_token& end) mutable {
          while (!end.stop_requested() && !process.exit_code()) {
            const auto record = process.next_record(kTick);
            if (!record) continue;
            second_invocation_.events.push_back(record->event);
            process.acknowledge();
          }
          record_exit(second_invocation_, process, state, output, 0);
        });
  }

  void wait_for_second() {
    if (!second_.joinable()) return;
    const std::stop_callback ended(stop_, [this] { second_.request_stop(); });
    second_.join();
    note(fmt::format("the second natsctl exited with code {}", second_invocation_.exit_code));
    invocations_.push_back(std::move(second_invocation_));
  }

  std::vector<std::vector<run::Event>> journals_in(const fs::path& state) const {
    std::vector<std::vector<run::Event>> result;
    const run::RunStore store(state);
    for (const auto& run : store.runs()) {
      const auto events = run::load_journal(store.journal_of(run));
      if (events && !events->empty()) result.push_back(*events);
    }
    return result;
  }

  void note_scaling(const std::vector<run::Event>& journal) {
    for (const auto& event : journal) {
      const auto* recorded = event.as<run::ReplicasRecorded>();
      if (recorded == nullptr) continue;
      auto& paths = result_.scaled[event.time];
      for (const auto& [key, original] : recorded->scaled)
        paths.insert(original.group.path());
    }
  }

  void verify(bool succeeded) {
    recorder_->update();
    verify::Evidence evidence{.plan = sandbox_.plan,
                              .runs = journals_in(sandbox_.state_directory()),
                              .processes = recorder_->processes(),
                              .disturbances = result_.disturbances,
                              .streams = sandbox_.streams,
                              .contexts = recorder_->contexts(),
                              .unsynced = unsynced_,
                              .invocations = {invocations_.begin(), invocations_.end()},
                              .availability = availability_};
    for (auto& journal : journals_in(sandbox_.second_state_directory()))
      evidence.runs.push_back(std::move(journal));
    for (const auto& node : sandbox_.plan.nodes) {
      if (!platform::local_record_directories(node.client.port).empty())
        evidence.leased_nodes.push_back(node.name);
    }
    const auto& password = sandbox_.plan.auth.password.file;
    if (!password.empty()) evidence.secrets.emplace_back(base::trim(base::read_or_empty(password)));
    for (const auto* log : {"natsctl.log", "second-natsctl.log"})
      evidence.texts[log] = base::read_or_empty(sandbox_.directory / log);
    result_.violations = verify::find_violations(evidence);
    for (const auto& journal : evidence.runs)
      note_scaling(journal);
    if (!succeeded)
      result_.violations.push_back(verify::violation_of(
          13, "the upgrade did not complete, although every cause was repaired", last_message()));
    for (const auto* fault : pending_)
      note(fmt::format("not injected: {}: the run did not reach it", fault->text()));
  }

  Sandbox& sandbox_;
  std::stop_token stop_;
  std::vector<const Fault*> pending_;
  std::map<const Fault*, std::size_t> records_left_;  // of the faults whose event has occurred
  std::list<InjectedFault> active_faults_;
  std::optional<ServerRecorder> recorder_;
  std::vector<std::string> unsynced_;
  std::list<verify::Invocation> invocations_;
  verify::Availability availability_;
  WallTime last_fault_;                   // when any was last in effect
  std::string last_text_;                 // of the last event that had one
  verify::Invocation second_invocation_;  // belongs to the thread until that is joined
  std::jthread second_;
  FaultRunResult result_;
};

}  // namespace

base::Result<FaultRunResult> run_with_faults(Sandbox& sandbox,
                                             const std::vector<Fault>& faults,
                                             const std::stop_token& stop) {
  return FaultRun(sandbox, faults, stop).run();
}

void keep_evidence(const Sandbox& sandbox, const fs::path& directory) {
  std::error_code failed;
  fs::create_directories(directory, failed);
  for (const auto& from : {sandbox.directory / "logs",
                           sandbox.directory / "natsctl.log",
                           sandbox.directory / "second-natsctl.log",
                           sandbox.state_directory(),
                           sandbox.second_state_directory()})
    fs::copy(from, directory / from.filename(), fs::copy_options::recursive, failed);
}

}  // namespace faults
