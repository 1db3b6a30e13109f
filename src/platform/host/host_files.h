// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/config_files.h"

#include <set>
#include <string>
#include <vector>

// Builds calls to files.sh, which implements ConfigFiles for processes and containers. No I/O.
namespace platform {

struct HostFile {
  plan::fs::path path;  // on the host
  std::string text;
  plan::fs::path copy;  // see backup_path()
  // True if the file itself is bind-mounted into a container, which would keep seeing the old
  // content after a rename.
  bool is_written_in_place = false;
};

// A host script verb with its arguments and stdin.
struct HostCall {
  std::vector<std::string> verb;
  base::Command options = {};
};

// Builds the call for ConfigFiles::change_files(). `pid` is the server's PID on the host, or 0 if
// it is not running.
HostCall make_change_files_call(FileOperation operation,
                                const FileChange& change,
                                const std::vector<HostFile>& files,
                                const plan::Node& node,
                                int pid);

// Builds the call for ConfigFiles::reload_when_routes_close(). `command` reloads the server.
HostCall make_route_watch_call(const plan::Node& node,
                               int pid,
                               const std::set<int>& ports,
                               const std::vector<std::string>& command);

}  // namespace platform
