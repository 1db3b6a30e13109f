// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/piped_process.h"
#include "run/event.h"

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace faults {

// A line that natsctl has appended to its journal.
struct JournalRecord {
  run::Event event;
  bool is_synced = false;  // it was on disk before natsctl went on
};

// A natsctl process that waits after each journal record until the record is acknowledged
// (preload/announce_records.cc). The destructor kills it.
class NatsctlProcess {
 public:
  // `command`: a shell command that starts with "natsctl", which `bin_directory` must contain. Its
  // output is appended to `log`.
  static base::Result<NatsctlProcess> start(const std::string& command,
                                            const std::filesystem::path& bin_directory,
                                            const std::filesystem::path& log);
  NatsctlProcess(NatsctlProcess&& other) noexcept;
  NatsctlProcess& operator=(NatsctlProcess&&) = delete;
  ~NatsctlProcess();

  // Returns the next record, or nothing if there is none within `timeout`.
  std::optional<JournalRecord> next_record(base::milliseconds timeout);

  // natsctl continues after the record.
  void acknowledge() const;

  // Returns the exit code, or 128 + the signal's number; nothing while it is running.
  std::optional<int> exit_code();

  void kill();

  int pid() const { return process_.pid; }

 private:
  explicit NatsctlProcess(base::PipedProcess process) : process_(std::move(process)) {}

  std::optional<JournalRecord> take_record();

  base::PipedProcess process_;
  std::string output_;  // not parsed yet
  std::optional<int> exit_code_;
};

}  // namespace faults
