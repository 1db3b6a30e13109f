// SPDX-License-Identifier: Apache-2.0
#include "tests/support/fake_executor.h"

#include <algorithm>
#include <mutex>

namespace support {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

std::string name_of(platform::Signal signal) {
  switch (signal) {
    case platform::Signal::interrupt:
      return "interrupt";
    case platform::Signal::terminate:
      return "terminate";
    case platform::Signal::kill:
      return "kill";
    case platform::Signal::lame_duck:
      return "lame_duck";
    case platform::Signal::reload:
      return "reload";
    case platform::Signal::reopen_log:
      return "reopen_log";
  }
  return {};
}

}  // namespace

Result<void> FakeExecutor::note(const std::string& verb, const std::string& what) {
  // Hosts that share a list are used concurrently.
  static std::mutex mutex;
  const std::lock_guard lock(mutex);
  requests_->push_back(node_ + " " + verb + (what.empty() ? "" : " " + what));
  const auto planned = fail.extract(verb);
  if (!planned.empty()) return Error(ErrorCode::io, planned.mapped());
  return {};
}

void FakeExecutor::run_foreign(const std::vector<int>& ports) {
  state.running =
      platform::RunningServer{{++pids_, 1}, "/usr/sbin/nats-server", {"nats-server"}, ports, ""};
}

Result<platform::Facts> FakeExecutor::facts() {
  if (fail.contains("facts")) TRY(note("facts"));
  return state;
}

Result<void> FakeExecutor::stage(const plan::Release& release) {
  TRY(note("stage", release.version));
  const bool there = std::find(state.releases.begin(), state.releases.end(), release.version) !=
                     state.releases.end();
  if (!there) state.releases.push_back(release.version);
  return {};
}

Result<void> FakeExecutor::adopt(const std::string& running_version) {
  TRY(note("adopt", running_version));
  if (!state.running || !state.running->release.empty()) return {};
  state.running->release = running_version;
  state.releases.push_back(running_version);
  state.active_release = running_version;
  return {};
}

Result<void> FakeExecutor::activate(const std::string& version) {
  TRY(note("activate", version));
  state.active_release = version;
  return {};
}

Result<void> FakeExecutor::restart(const platform::RestartSpec& spec) {
  return signal(spec.signal, spec.server);
}

Result<base::ProcessId> FakeExecutor::start(const platform::StartSpec&) {
  TRY(note("start", state.active_release));
  if (state.running) return state.running->id;
  state.running = platform::RunningServer{
      {++pids_, 1}, "nats-server", {"nats-server"}, {}, state.active_release};
  const auto id = state.running->id;
  on_start();
  return id;
}

Result<void> FakeExecutor::signal(platform::Signal signal, const base::ProcessId& expected) {
  TRY(note("signal", name_of(signal)));
  if (!state.running || state.running->id != expected)
    return Error(ErrorCode::not_found, "no such process");
  on_signal(signal);
  return {};
}

Result<bool> FakeExecutor::runs(const base::ProcessId& id) {
  return state.running && state.running->id == id;
}

std::string FakeExecutor::read_output(int) {
  return output;
}

Result<base::CommandResult> FakeExecutor::run(const base::Command& command) {
  TRY(note("run", command.argv.front()));
  if (executes_commands) return base::run_command(command);
  return outcome;
}

Result<plan::fs::path> FakeExecutor::binary_path(const std::string& version) {
  return plan::fs::path("releases") / version / "nats-server";
}

Result<void> FakeExecutor::forget() {
  return note("forget");
}

Result<std::string> FakeExecutor::read_file(const plan::fs::path& file) {
  const auto at = files.find(file.string());
  if (at == files.end()) return Error(ErrorCode::not_found, file.string());
  return at->second;
}

Result<void> FakeExecutor::write_file(const plan::fs::path& file,
                                      const std::string& text,
                                      bool secret) {
  TRY(note(secret ? "write-secret" : "write", file.filename().string()));
  files[file.string()] = text;
  return {};
}

Result<void> FakeExecutor::remove_file(const plan::fs::path& file) {
  TRY(note("remove", file.filename().string()));
  files.erase(file.string());
  return {};
}

}  // namespace support
