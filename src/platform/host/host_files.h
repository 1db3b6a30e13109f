// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/config_files.h"

#include <set>
#include <string>
#include <vector>

// The verbs of files.sh, which implement ConfigFiles for processes and for containers. Pure.
namespace platform {

struct HostFile {
  plan::fs::path path;  // on the host
  std::string text;
  plan::fs::path copy;  // see copy_of()
  // A container mounts this very file, and would keep the old one if another took its name.
  bool is_written_in_place = false;
};

// A verb with its words, and its stdin.
struct HostCall {
  std::vector<std::string> verb;
  base::Command options = {};
};

// `pid` is that of the server on the host, or 0 if it does not run.
HostCall call_to_change(FileOperation operation,
                        const FileChange& change,
                        const std::vector<HostFile>& files,
                        const plan::Node& node,
                        int pid);

// `command` reloads the server.
HostCall call_to_follow(const plan::Node& node,
                        int pid,
                        const std::set<int>& ports,
                        const std::vector<std::string>& command);

}  // namespace platform
