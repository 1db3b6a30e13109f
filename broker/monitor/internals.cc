// SPDX-License-Identifier: Apache-2.0

// Endpoints for debugging a server that does not respond.
#include "base/files.h"
#include "broker/monitor/endpoints.h"

#include <filesystem>

#include <fmt/format.h>

namespace broker {

using base::Json;

namespace {

// Returns the State field of a /proc status file, e.g. "S (sleeping)".
std::string thread_state(const std::string& status) {
  constexpr std::string_view kName = "State:\t";
  const auto at = status.find(kName);
  if (at == std::string::npos) return "gone";
  return status.substr(at + kName.size(), status.find('\n', at) - at - kName.size());
}

}  // namespace

// Lists every thread with its state and the kernel function it waits in. Starts with the name of
// nats-server's handler, which users search for in stack traces.
base::Result<Answer> stacksz_page(const MonitorContext&, const Query&) {
  std::string text = "server.HandleStacksz\n";
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/task", error)) {
    text += fmt::format("\nthread {} [{}]:\n{}\n",
                        entry.path().filename().string(),
                        thread_state(base::read_or_empty(entry.path() / "status")),
                        base::read_or_empty(entry.path() / "wchan"));
  }
  return Answer{.body = std::move(text)};
}

// nats-server's internal queues. They are always empty here, since internal messages are delivered
// without a queue.
base::Result<Answer> ipqueuesz_page(const MonitorContext&, const Query& query) {
  Json queues = Json::object();
  Json empty_queue = Json::object();
  empty_queue.set("pending", 0);
  const std::string filter = query.text("queues");
  const bool all = TRY(query.flag("all"));
  for (const char* name : {"SendQ", "System recvQ", "System recvQ Pings", "System sendQ"}) {
    if (all && std::string_view(name).contains(filter)) queues.set(name, empty_queue);
  }
  return Answer::json(std::move(queues));
}

}  // namespace broker
