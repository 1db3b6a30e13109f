// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/executor.h"

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace support {

// An executor for a host that exists in memory only. Records all calls, in one list for all hosts
// that share it, and behaves as the test specifies.
//
//   auto calls = std::make_shared<std::vector<std::string>>();
//   FakeExecutor a("A", calls);
//   a.on_signal = [&](platform::Signal) { a.state.running.reset(); };
//   a.fail["start"] = "no room";  // the next start() fails
//   CHECK(*calls == std::vector<std::string>{"A stage 2.10.29", "A signal lame_duck", ...});
class FakeExecutor final : public platform::Executor {
 public:
  FakeExecutor(std::string node, std::shared_ptr<std::vector<std::string>> shared_calls)
      : node_(std::move(node)), requests_(std::move(shared_calls)) {
    state.os = "linux";
    state.arch = "amd64";
    state.free_bytes = std::uint64_t{1} << 40U;
  }

  platform::Facts state;                     // returned by facts()
  std::map<std::string, std::string> fail;   // from a verb to the error of its next call
  std::map<std::string, std::string> files;  // written by write_file()
  std::string output;                        // returned by last_output()
  std::string package;                       // returned by find_package()
  findings::Findings release_findings;       // returned by audit_release()
  std::string server_id;                     // returned by ask_server_id()
  std::string disk;                          // nodes with the same one share their directories
  base::CommandResult outcome;               // result of every run()
  bool executes_commands = false;            // run() executes them on this host instead
  std::function<void()> on_start = [] {};
  std::function<void(platform::Signal)> on_signal = [](platform::Signal) {};

  // Simulates a server that was not started by natsctl.
  void run_foreign(const std::vector<int>& ports);

  base::Result<platform::Facts> facts() override;

  base::Result<std::string> ask_server_id() override { return server_id; }

  base::Result<platform::Identities> identify(const base::ProcessId& /*running*/,
                                              const platform::Store& store) override {
    return platform::Identities{(disk.empty() ? node_ : disk) + store.directory.string()};
  }

  base::Result<findings::Findings> audit_release(const plan::Release& /*release*/) override {
    return release_findings;
  }

  std::string find_package(const std::string& /*version*/) override { return package; }

  base::Result<void> stage(const plan::Release& release) override;
  base::Result<void> adopt(const std::string& running_version) override;
  base::Result<void> activate(const std::string& version) override;
  base::Result<void> restart(const platform::RestartSpec& spec) override;
  base::Result<base::ProcessId> start(const platform::StartSpec& spec) override;
  base::Result<void> signal(platform::Signal signal, const base::ProcessId& expected) override;
  base::Result<bool> runs(const base::ProcessId& id) override;
  std::string read_output(int lines) override;
  base::Result<base::CommandResult> run(const base::Command& command) override;
  base::Result<plan::fs::path> binary_path(const std::string& version) override;
  base::Result<void> forget() override;
  base::Result<std::string> read_file(const plan::fs::path& file) override;
  base::Result<void> write_file(const plan::fs::path& file,
                                const std::string& text,
                                bool secret) override;
  base::Result<void> remove_file(const plan::fs::path& file) override;

 private:
  base::Result<void> note(const std::string& verb, const std::string& what = "");

  std::string node_;
  std::shared_ptr<std::vector<std::string>> requests_;
  int pids_ = 100;
};

}  // namespace support
