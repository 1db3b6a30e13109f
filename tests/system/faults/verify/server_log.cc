// SPDX-License-Identifier: Apache-2.0
#include "tests/system/faults/verify/server_log.h"

#include "base/text.h"

#include <ctime>
#include <map>

namespace verify {

namespace {

using base::WallTime;

struct ParsedLine {
  int pid = 0;
  WallTime time;
  std::string_view text;
};

// "[4711] 2026/12/22 12:18:10.894233 [INF] Server is ready"
std::optional<ParsedLine> parse_line(std::string_view line) {
  constexpr std::size_t kDate = 19;     // 2026/12/22 12:18:10
  constexpr std::size_t kFraction = 7;  // .894233
  constexpr std::size_t kLevel = 7;     // " [INF] "
  const auto bracket = line.find("] ");
  if (!line.starts_with('[') || bracket == std::string_view::npos) return std::nullopt;
  const auto pid = base::parse_int(line.substr(1, bracket - 1));
  const auto rest = line.substr(bracket + 2);
  if (!pid || rest.size() < kDate + kFraction + kLevel) return std::nullopt;
  std::tm parts{};
  const std::string date(rest.substr(0, kDate));
  if (::strptime(date.c_str(), "%Y/%m/%d %H:%M:%S", &parts) == nullptr) return std::nullopt;
  const auto microseconds = base::parse_int(rest.substr(kDate + 1, kFraction - 1));
  if (!microseconds) return std::nullopt;
  parts.tm_isdst = -1;
  const auto seconds = std::chrono::system_clock::from_time_t(std::mktime(&parts));
  return ParsedLine{.pid = static_cast<int>(*pid),
                    .time = std::chrono::time_point_cast<base::nanoseconds>(seconds) +
                            std::chrono::microseconds(*microseconds),
                    .text = rest.substr(kDate + kFraction + kLevel)};
}

// Applies "127.0.0.1:6333 - rid:6 - Route connection created" and "... - Router connection closed:
// Client Closed". `open` has the positions of the open routes by ID.
void apply_route(ServerProcess& process,
                 std::map<std::string, std::size_t>& open,
                 const ParsedLine& line) {
  const auto address_end = line.text.find(" - rid:");
  if (address_end == std::string_view::npos) return;
  const auto id_end = line.text.find(" - ", address_end + 1);
  const auto id = std::string(line.text.substr(address_end, id_end - address_end));
  const auto address = line.text.substr(0, address_end);
  const auto port = base::parse_int(address.substr(address.rfind(':') + 1));
  if (!port || id_end == std::string_view::npos) return;
  const auto what = line.text.substr(id_end);
  if (what.starts_with(" - Route connection created")) {
    open[id] = process.routes.size();
    process.routes.push_back(
        {.port = static_cast<int>(*port), .opened = line.time, .closed = std::nullopt});
  } else if (what.starts_with(" - Router connection closed") && open.contains(id)) {
    process.routes[open[id]].closed = line.time;
  }
}

void apply(ServerProcess& process, const ParsedLine& line) {
  constexpr std::string_view kVersion = "  Version:";
  constexpr std::string_view kMetaLeader = "JetStream cluster new metadata leader: ";
  const auto text = line.text;
  if (text.starts_with(kVersion)) process.version = base::trim(text.substr(kVersion.size()));
  if (text == "Server is ready") process.ready = line.time;
  if (text == "Starting JetStream") process.jetstream = true;
  const bool stops =
      text.starts_with("Entering lame duck mode") || text.starts_with("Initiating Shutdown");
  if (stops && !process.stopped) process.stopped = line.time;
  if (text.starts_with("Server Exiting")) process.exited = line.time;
  if (text.find("has NO quorum") != std::string_view::npos)
    process.lost_quorum.push_back({line.time, std::string(text)});
  if (text.starts_with(kMetaLeader))
    process.meta_leaders.push_back(
        {line.time, base::split(text.substr(kMetaLeader.size()), '/').front()});
}

}  // namespace

std::vector<ServerProcess> read_server_log(const std::string& node, std::string_view text) {
  std::vector<ServerProcess> processes;
  std::map<std::string, std::size_t> open_routes;
  for (const auto& raw : base::split(text, '\n')) {
    const auto line = parse_line(raw);
    if (!line) continue;
    if (line->text.starts_with("Starting nats-server")) {
      auto& process = processes.emplace_back();
      process.node = node;
      process.pid = line->pid;
      process.started = line->time;
      open_routes.clear();
    }
    if (processes.empty() || processes.back().pid != line->pid) continue;
    apply(processes.back(), *line);
    apply_route(processes.back(), open_routes, *line);
  }
  return processes;
}

}  // namespace verify
