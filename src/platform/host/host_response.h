// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "platform/executor.h"

#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

// Parsers for the output of host_script.sh. No I/O.
namespace platform {

// A response from the host script: the marker line "natsctl-host", followed by "name value" lines.
// Output before the marker comes from shell startup files and is ignored.
class HostResponse {
 public:
  // Parses the output of host_script.sh. Returns ErrorCode::protocol if the "natsctl-host" marker
  // line is missing, which means that the script did not run.
  static base::Result<HostResponse> read(const std::string& output);

  // Parses the script output that follows the "natsctl-host" marker line.
  explicit HostResponse(std::string text = {});

  // Splits the output of the host script's `all` subcommand, which runs a batch of subcommands,
  // into `count` individual responses. Only the last response may contain free-form text.
  base::Result<std::vector<HostResponse>> split(std::size_t count) const;

  // Returns the raw script output that follows the "natsctl-host" marker line.
  const std::string& text() const { return text_; }

  std::string value(std::string_view name) const;  // empty if missing
  std::vector<std::string> values(std::string_view name) const;

  bool is_set(std::string_view name) const { return value(name) == "yes"; }

  std::optional<base::ProcessId> process() const;  // from "pid" and "start"

 private:
  std::string text_;
  std::vector<std::pair<std::string, std::string>> lines_;
};

// Parses the host and server state printed by the host script's `facts` subcommand. `dir` is the
// node's state directory on the host.
Facts read_facts(const HostResponse& response, const plan::fs::path& dir);

// The user and systemd unit that run a server. The server process cannot forge these values.
struct Runner {
  std::string user = {};      // empty for root and for natsctl's own user
  std::string unit = {};      // the systemd unit with the server as its main process, if any
  bool is_user_unit = false;  // belongs to the service manager of natsctl's user (systemctl --user)
  std::string other_user = {};  // set if the unit belongs to another user's service manager
  bool is_service = false;      // started as a NATS server by an administrator's systemd unit
  plan::fs::path temp_node_config = {};
};

Runner read_runner(const HostResponse& response, const std::string& pid);

// A NATS server running on a host, whether or not natsctl started it.
struct DiscoveredProcess {
  plan::fs::path binary;             // empty if the process cannot be inspected
  plan::fs::path directory;          // working directory
  std::vector<std::string> command;  // the complete command line
  Runner runner;
  plan::fs::path home;           // home directory of natsctl's user on the host
  bool is_unprivileged = false;  // natsctl's user cannot become root or write to /var/lib/natsctl
  std::vector<plan::Address> listens;  // IP addresses: "0.0.0.0" or "::" for all interfaces
  std::set<int> busy_ports;            // ports with a listener on the host
};

// Parses the list of running NATS servers printed by the host script's `servers` subcommand.
std::vector<DiscoveredProcess> read_servers(const HostResponse& response);

// Converts an IPv4 address to the format of /proc/net/tcp: "127.0.0.1" -> "0100007F". Assumes that
// the target host has the local byte order. Returns an empty string for host names and IPv6
// addresses.
std::string proc_net_address(const std::string& host);

// Returns the command prefix with which root becomes the user who writes a file, followed by a
// space. Empty if the response names no such user, because root may write the file itself.
std::string switch_to_writer(const HostResponse& response);

}  // namespace platform
