// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/config_files.h"

#include <set>
#include <string>
#include <vector>

// Builds the host script invocations that change the config files of server processes and
// containers. files.sh contains the shell code that they run. No I/O.
namespace platform {

struct HostFile {
  plan::fs::path path;         // on the host
  plan::fs::path server_path;  // where the server sees it
  std::string text;
  plan::fs::path copy;  // path of the file's backup
  // True if the file must be overwritten in place because it is bind-mounted into a container. If
  // it were replaced by a rename, the container would keep seeing the old content.
  bool is_written_in_place = false;
  bool is_read_only = false;  // for the container
};

// An invocation of host_script.sh: a subcommand with its arguments and stdin.
struct HostCall {
  std::vector<std::string> verb;
  base::Command options = {};
};

// Builds the host script invocation that checks, backs up or replaces config files
// (ConfigFiles::change_files()). `pid` is the server's PID on the host, or 0 if it is not running.
HostCall make_change_files_call(FileOperation operation,
                                const FileChange& change,
                                const std::vector<HostFile>& files,
                                const plan::Node& node,
                                int pid);

// Builds a host_script.sh call that watches the server's connections on `ports` and, when one of
// them closes, performs an operation of root.sh to reload the config. See ConfigFiles::reload_when_routes_close().
HostCall make_route_watch_call(const plan::Node& node,
                               int pid,
                               const std::set<int>& ports,
                               const std::vector<std::string>& operation);

}  // namespace platform
