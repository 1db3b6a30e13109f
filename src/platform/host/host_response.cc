// SPDX-License-Identifier: Apache-2.0
#include "platform/host/host_response.h"

#include "base/contains.h"
#include "base/text.h"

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
Number number(std::string_view text, int base = 10) {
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
  return {number<int>(std::string_view(line).substr(colon + 1, space - colon - 1), 16),
          line.substr(space + 1)};
}

// "0100007F" -> "127.0.0.1". For IPv6, returns only whether it means all interfaces.
std::string parse_kernel_address(const std::string& digits) {
  if (digits.size() != 8)
    return digits.find_first_not_of('0') == std::string::npos ? "0.0.0.0" : std::string();
  const in_addr address{number<std::uint32_t>(digits, 16)};
  char text[INET_ADDRSTRLEN] = {};
  ::inet_ntop(AF_INET, &address, text, sizeof text);
  return text;
}

// DIR/releases/2.10.27/nats-server -> 2.10.27
std::string release_of(const plan::fs::path& program, const plan::fs::path& dir) {
  const auto directory = program.parent_path();
  return directory.parent_path() == dir / "releases" ? directory.filename().string()
                                                     : std::string();
}

// Returns the release in a record "PID START RELEASE" if it belongs to this process.
std::string recorded_release(const std::string& record, const base::ProcessId& id) {
  const auto begin = fmt::format("{} {} ", id.pid, id.start_ticks);
  return record.starts_with(begin) ? record.substr(begin.size()) : std::string();
}

// `value` has the form "nofile=256:1024".
AuditFinding explain_lost_limit(const std::string& value) {
  return {
      fmt::format("the server has the limit {}, which natsctl cannot set for the next one", value),
      fmt::format("run natsctl from a shell that has it: sudo prlimit --pid $$ --{}", value)};
}

AuditFinding explain_lost_user(const plan::Node& node, const std::string& value) {
  const auto user = value.substr(0, value.find(':'));
  return {fmt::format("the server runs as user {} with its own groups and capabilities, which "
                      "natsctl cannot set for the next one",
                      user),
          node.executor.is_remote() ? "set executor.sudo: true, with a sudoers file that allows env"
                                    : "run natsctl as root; this requires setpriv from util-linux"};
}

// `value` has the form "2 - pipe:[1234]" or "2 64:1234 /var/log/nats.log".
AuditFinding explain_lost_output(const plan::Node& node, const std::string& value) {
  const auto id = value.find(' ') + 1;
  const bool is_file = value[id] != '-';
  return {
      fmt::format(
          "the server's output goes to {}, which natsctl cannot {}; the next server writes to {}",
          value.substr(value.find(' ', id) + 1),
          is_file ? "write to" : "reopen",
          (node.executor.dir / "server.log").string()),
      "",
      false};
}

AuditFinding explain_lost_attribute(const plan::Node& node,
                                    const std::string& name,
                                    const std::string& value) {
  if (name == "output") return explain_lost_output(node, value);
  if (name == "environment") {
    return {
        fmt::format("the server has environment variables that a shell cannot export: {}", value),
        "install GNU coreutils 8.30 or later on its host, or rename them"};
  }
  // Without capabilities of its own, the server does not need it.
  if (name == "bounding")
    return {"the next server may get a different capability bounding set",
            "run natsctl as root, outside of containers",
            false};
  if (name == "limit") return explain_lost_limit(value);
  if (name == "user") return explain_lost_user(node, value);
  if (name == "unit") {
    return {fmt::format("the server is run by the systemd unit {}, which is missing in the plan",
                        value),
            fmt::format("executor: {{ service: {} }}", value)};
  }
  if (name == "namespace") {
    return {
        fmt::format("the server has its own namespace or root directory ({}), as in a container",
                    value),
        "start it through its engine: executor: { type: docker, container: NAME }, or podman; or "
        "run natsctl in that namespace"};
  }
  return {
      fmt::format("the server has {} {}, which natsctl cannot set for the next one", name, value),
      "run natsctl as root"};
}

}  // namespace

base::Result<HostResponse> HostResponse::read(const std::string& output) {
  const auto begin = output.find(kResponseMarker);
  if (begin == std::string::npos) {
    return base::Error(
        base::ErrorCode::protocol,
        "expected the response of a POSIX shell, received: " + output.substr(0, 200));
  }
  HostResponse response;
  response.text_ = output.substr(begin + kResponseMarker.size());
  for (const auto& line : base::split(response.text_, '\n')) {
    const auto space = line.find(' ');
    if (space != std::string::npos)
      response.lines_.emplace_back(line.substr(0, space), line.substr(space + 1));
  }
  return response;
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
  const base::ProcessId id{number<int>(value("pid")), number<std::uint64_t>(value("start"))};
  return id.pid > 0 && id.start_ticks > 0 ? std::optional(id) : std::nullopt;
}

Facts read_facts(const HostResponse& response, const plan::fs::path& dir) {
  Facts facts;
  facts.os = base::lower(response.value("os"));
  facts.arch = go_arch(response.value("arch"));
  facts.free_bytes = 1024 * number<std::uint64_t>(response.value("free"));
  facts.may_write = !response.is_set("locked");
  facts.active_release = response.value("active");
  facts.releases = response.values("release");
  std::set<int> all_ports;
  std::set<int> server_ports;
  const auto sockets = response.values("socket");
  for (const auto& line : response.values("listener")) {
    const auto listener = parse_listener(line);
    all_ports.insert(listener.port);
    if (base::contains(sockets, listener.inode)) server_ports.insert(listener.port);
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

FoundUnit read_unit(const HostResponse& response, const std::string& pid) {
  return {.name = response.value("unit." + pid),
          .is_user_unit = response.is_set("user_unit." + pid),
          .other_user = response.value("other_user." + pid)};
}

std::vector<AuditFinding> parse_lost_attributes(const HostResponse& response,
                                                const plan::Node& node,
                                                const ServerContext& running_context) {
  std::vector<AuditFinding> findings;
  for (const auto& line : response.values("lost")) {
    const auto space = line.find(' ');
    if (line == "directory") {
      findings.push_back(
          {fmt::format("the server's working directory {} was removed or is not accessible to it",
                       running_context.directory.string()),
           "recreate the directory, or restart the server in another one first"});
    } else {
      findings.push_back(explain_lost_attribute(
          node, line.substr(0, space), space == line.npos ? "" : line.substr(space + 1)));
    }
  }
  // stdout and stderr usually go to the same place.
  const auto duplicates =
      std::unique(findings.begin(), findings.end(), [](const auto& a, const auto& b) {
        return a.what == b.what;
      });
  findings.erase(duplicates, findings.end());
  // The script did not run and reported no reason: sudo denied it.
  if (findings.empty() && response.value("status") != "0")
    findings.push_back(explain_lost_user(node, running_context.attribute("user")));
  for (const auto& directory : response.values("closed")) {
    findings.push_back({fmt::format("the server runs as user {}, which has no access to {}, the "
                                    "directory of the new binary",
                                    running_context.attribute("user"),
                                    directory),
                        "set executor.dir to a directory that every user can access, such as "
                        "/var/lib/natsctl/{node}; or chmod o+x " +
                            directory});
  }
  return findings;
}

std::vector<DiscoveredProcess> read_servers(const HostResponse& response) {
  std::vector<DiscoveredProcess> servers;
  for (const auto& pid : response.values("server")) {
    DiscoveredProcess server{.binary = response.value("program." + pid),
                             .directory = response.value("directory." + pid),
                             .command = response.values("argument." + pid),
                             .unit = read_unit(response, pid),
                             .home = response.value("home"),
                             .listens = {},
                             .busy_ports = {}};
    const auto sockets = response.values("socket." + pid);
    for (const auto& line : response.values("listener")) {
      const auto listener = parse_listener(line);
      server.busy_ports.insert(listener.port);
      if (!base::contains(sockets, listener.inode)) continue;
      server.listens.push_back(
          {parse_kernel_address(line.substr(0, line.find(':'))), listener.port});
    }
    servers.push_back(std::move(server));
  }
  return servers;
}

std::string proc_net_address(const std::string& host) {
  in_addr address{};
  if (::inet_pton(AF_INET, host.c_str(), &address) != 1) return {};
  return fmt::format("{:08X}", address.s_addr);
}

std::string go_arch(const std::string& architecture) {
  static const std::map<std::string, std::string> names{{"x86_64", "amd64"},
                                                        {"aarch64", "arm64"},
                                                        {"armv7l", "arm7"},
                                                        {"armv6l", "arm6"},
                                                        {"i386", "386"},
                                                        {"i686", "386"},
                                                        {"loongarch64", "loong64"}};
  const auto name = names.find(architecture);
  return name == names.end() ? architecture : name->second;
}

}  // namespace platform
