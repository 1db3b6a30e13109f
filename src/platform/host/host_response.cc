// SPDX-License-Identifier: Apache-2.0
#include "platform/host/host_response.h"

#include "base/shell.h"
#include "base/text.h"
#include "net/listeners.h"
#include "platform/go_arch.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <set>

#include <arpa/inet.h>
#include <fmt/core.h>

namespace platform {

namespace {

constexpr std::string_view kResponseMarker = "natsctl-host\n";

template <class Number>
Number number_or_zero(std::string_view text, int base = 10) {
  Number value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value, base);
  return value;
}

// Parsed from "0100007F:107E 12345".
struct Socket {
  int port = 0;
  std::string inode;
};

Socket parse_listener(const std::string& line) {
  const auto colon = line.find(':');
  const auto space = line.find(' ');
  if (colon == std::string::npos || space == std::string::npos) return {};
  return {number_or_zero<int>(std::string_view(line).substr(colon + 1, space - colon - 1), 16),
          line.substr(space + 1)};
}

// DIR/releases/2.10.27/nats-server -> 2.10.27
std::string release_of(const plan::fs::path& binary, const plan::fs::path& dir) {
  const auto directory = binary.parent_path();
  return directory.parent_path() == dir / "releases" ? directory.filename().string()
                                                     : std::string();
}

// Returns the release in a record "PID START RELEASE" if it belongs to this process.
std::string recorded_release(const std::string& record, const base::ProcessId& id) {
  const auto begin = fmt::format("{} {} ", id.pid, id.start_ticks);
  return record.starts_with(begin) ? record.substr(begin.size()) : std::string();
}

}  // namespace

base::Result<HostResponse> HostResponse::read(const std::string& output) {
  const auto begin = output.find(kResponseMarker);
  if (begin == std::string::npos) {
    return base::Error(
        base::ErrorCode::protocol,
        "expected a response from a POSIX shell, but received: " + output.substr(0, 200));
  }
  return HostResponse(output.substr(begin + kResponseMarker.size()));
}

HostResponse::HostResponse(std::string text) : text_(std::move(text)) {
  for (const auto& line : base::split(text_, '\n')) {
    const auto space = line.find(' ');
    if (space != std::string::npos)
      lines_.emplace_back(line.substr(0, space), decode_field(line.substr(space + 1)));
  }
}

base::Result<std::vector<HostResponse>> HostResponse::split(std::size_t count) const {
  constexpr std::string_view kSeparator = "\nnatsctl-next\n";
  std::vector<HostResponse> parts;
  std::size_t begin = 0;
  while (parts.size() + 1 < count) {
    const auto end = text_.find(kSeparator, begin);
    if (end == std::string::npos)
      return base::Error(base::ErrorCode::protocol, "the host sent an incomplete response");
    parts.emplace_back(text_.substr(begin, end - begin));
    begin = end + kSeparator.size();
  }
  parts.emplace_back(text_.substr(begin));
  return parts;
}

std::string HostResponse::value(std::string_view name) const {
  for (const auto& [key, value] : lines_) {
    if (key == name) return value;
  }
  return {};
}

std::vector<std::string> HostResponse::values(std::string_view name) const {
  std::vector<std::string> result;
  for (const auto& [key, value] : lines_) {
    if (key == name) result.push_back(value);
  }
  return result;
}

std::optional<base::ProcessId> HostResponse::process() const {
  const base::ProcessId id{number_or_zero<int>(value("pid")),
                           number_or_zero<std::uint64_t>(value("start"))};
  return id.pid > 0 && id.start_ticks > 0 ? std::optional(id) : std::nullopt;
}

Facts read_facts(const HostResponse& response, const plan::fs::path& dir) {
  Facts facts;
  facts.os = base::lower(response.value("os"));
  facts.arch = go_arch(response.value("arch"));
  facts.free_bytes = 1024 * number_or_zero<std::uint64_t>(response.value("free"));
  facts.may_write = !response.is_set("locked");
  facts.is_restarting = response.is_set("restarting");
  facts.active_release = response.value("active");
  facts.releases = response.values("release");

  std::set<int> all_ports;
  std::set<int> server_ports;
  const auto sockets = response.values("socket");
  for (const auto& line : response.values("listener")) {
    const auto listener = parse_listener(line);
    all_ports.insert(listener.port);
    if (std::ranges::contains(sockets, listener.inode)) server_ports.insert(listener.port);
  }
  facts.busy_ports.assign(all_ports.begin(), all_ports.end());

  const auto id = response.process();
  if (!id) return facts;
  RunningServer server;
  server.id = *id;
  server.binary = response.value("program");
  server.command = response.values("argument");
  server.listens.assign(server_ports.begin(), server_ports.end());
  server.release = recorded_release(response.value("record"), *id);
  if (server.release.empty()) server.release = release_of(server.binary, dir);
  facts.running = std::move(server);
  return facts;
}

Runner read_runner(const HostResponse& response, const std::string& pid) {
  return {.user = response.value("user." + pid),
          .unit = response.value("unit." + pid),
          .is_user_unit = response.is_set("user_unit." + pid),
          .other_user = response.value("other_user." + pid),
          .is_service = response.is_set("service." + pid),
          .temp_node_config = response.value("temporary." + pid)};
}

std::vector<DiscoveredProcess> read_servers(const HostResponse& response) {
  std::vector<DiscoveredProcess> servers;
  for (const auto& pid : response.values("server")) {
    DiscoveredProcess server{.binary = response.value("program." + pid),
                             .directory = response.value("directory." + pid),
                             .command = response.values("argument." + pid),
                             .runner = read_runner(response, pid),
                             .home = response.value("home"),
                             .is_unprivileged = response.is_set("unprivileged"),
                             .listens = {},
                             .busy_ports = {}};

    const auto sockets = response.values("socket." + pid);
    for (const auto& line : response.values("listener")) {
      const auto listener = parse_listener(line);
      server.busy_ports.insert(listener.port);
      if (!std::ranges::contains(sockets, listener.inode)) continue;
      server.listens.push_back(
          {net::parse_hex_address(line.substr(0, line.find(':'))), listener.port});
    }
    servers.push_back(std::move(server));
  }
  return servers;
}

std::string switch_to_writer(const HostResponse& response) {
  const auto ids = base::split(response.value("writer"), ':');
  if (ids.size() < 3) return {};
  return base::shell_line({"setpriv",
                           "--reset-env",
                           "--reuid=" + ids[0],
                           "--regid=" + ids[1],
                           ids[2].empty() ? "--clear-groups" : "--groups=" + ids[2]}) +
         " ";
}

std::string proc_net_address(const std::string& host) {
  in_addr address{};
  if (::inet_pton(AF_INET, host.c_str(), &address) != 1) return {};
  return fmt::format("{:08X}", address.s_addr);
}

}  // namespace platform
