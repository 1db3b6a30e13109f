// SPDX-License-Identifier: Apache-2.0
#include "platform/host/host_files.h"

#include "base/base64.h"
#include "base/text.h"

#include <fmt/format.h>

namespace platform {

HostCall make_change_files_call(FileOperation operation,
                                const FileChange& change,
                                const std::vector<HostFile>& files,
                                const plan::Node& node,
                                int pid) {
  constexpr const char* kOperations[] = {"try", "keep", "replace"};
  const auto& spec = node.executor;
  HostCall call{{"change-files",
                 spec.dir.string(),
                 pid == 0 ? "" : std::to_string(pid),
                 spec.is_container() ? "" : spec.service,
                 spec.is_container() ? "container" : "process",
                 kOperations[static_cast<int>(operation)],
                 change.id,
                 change.restores,
                 base::join(change.destinations, "\n")}};
  for (const auto& file : files) {
    call.verb.push_back(file.path.string());
    const auto* mount = !spec.is_container() ? "none"
                        : file.is_read_only  ? "read-only"
                                             : "writable";
    call.options.input += fmt::format("{} {} {} {} {}\n",
                                      file.is_written_in_place ? "write" : "rename",
                                      mount,
                                      file.copy.filename().string(),
                                      base::to_base64(file.server_path.string()),
                                      base::to_base64(file.text));
  }
  call.options.input += "end\n";
  return call;
}

HostCall make_route_watch_call(const plan::Node& node,
                               int pid,
                               const std::set<int>& ports,
                               const std::vector<std::string>& operation) {
  std::string in_hex;  // as in /proc/net/tcp
  for (const int port : ports)
    in_hex += fmt::format(":{:04X}", port);
  HostCall call{{"follow", node.executor.dir.string(), std::to_string(pid), in_hex}};
  call.verb.insert(call.verb.end(), operation.begin(), operation.end());
  return call;
}

}  // namespace platform
