// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/proc.h"
#include "plan/plan.h"
#include "tests/system/faults/inject/monitoring_proxy.h"
#include "tests/system/faults/small_disk/small_disk.h"
#include "tests/system/faults/verify/evidence.h"

#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>

namespace faults {

namespace fs = std::filesystem;

// The content of DIR/server, see src/platform/host/host_executor.h.
struct ProcessRecord {
  base::ProcessId id;
  std::string release;
};

struct Account {
  plan::Auth auth = {};
  std::vector<std::string> streams = {};
};

// The sandbox cluster of a run with faults. Its servers are plain processes on this host, started
// by natsctl with the old release.
struct Sandbox {
  plan::Plan plan;
  fs::path directory;                            // everything is below it
  fs::path natsctl;                              // binary
  std::map<std::string, Account> accounts = {};  // those with streams, by name
  std::vector<verify::ReplicatedStream> streams = {};
  // By node: a stream or consumer that has its only replica in the memory of that node.
  std::map<std::string, std::string> only_in_memory = {};
  std::map<std::string, std::string> single_replicas = {};  // the node of each R1 stream, by path

  std::map<std::string, std::unique_ptr<MonitoringProxy>> proxies = {};  // by node
  std::unique_ptr<SmallDisk> disk = {};  // of natsctl's state directory; usually none

  std::vector<verify::Disturbance> crashes = {};  // that a fault has caused after its beginning

  // Requests of faults that concern natsctl itself.
  bool kill_natsctl = false;  // at the current event
  bool start_second = false;  // another natsctl upgrades the same cluster from now on

  // Comes first in the $PATH of natsctl and of the commands that it prints.
  fs::path bin_directory() const { return directory / "bin"; }

  fs::path state_directory() const { return directory / "natsctl"; }

  fs::path second_state_directory() const { return directory / "second-natsctl"; }

  // Returns the node's running server, which natsctl has started.
  std::optional<ProcessRecord> server(const std::string& node) const;
};

}  // namespace faults
