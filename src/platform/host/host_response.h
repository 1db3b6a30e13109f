// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "platform/executor.h"

#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

// Parsers for the output of host_script.sh. Pure.
namespace platform {

// Lines "name value" after the line "natsctl-host". Preceding output comes from the login shell and
// is ignored.
class HostResponse {
 public:
  // Returns ErrorCode::protocol if that line is missing, which means that the script did not run.
  static base::Result<HostResponse> read(const std::string& output);

  // Parses the text after that line.
  explicit HostResponse(std::string text = {});

  // Returns the responses to the `count` verbs of the verb `all`. Only the last one may have free text.
  base::Result<std::vector<HostResponse>> split(std::size_t count) const;

  // The unparsed text after that line.
  const std::string& text() const { return text_; }

  std::string value(std::string_view name) const;  // empty if missing
  std::vector<std::string> values(std::string_view name) const;

  bool is_set(std::string_view name) const { return value(name) == "yes"; }

  std::optional<base::ProcessId> process() const;  // from "pid" and "start"

 private:
  std::string text_;
  std::vector<std::pair<std::string, std::string>> lines_;
};

// Parses the response to `facts`. `dir` is the node's directory on the host.
Facts read_facts(const HostResponse& response, const plan::fs::path& dir);

// Who runs a server. The process has no influence on any of this.
struct Runner {
  std::string user = {};      // empty for root and for natsctl's own
  std::string unit = {};      // the systemd unit whose main process it is; empty if there is none
  bool is_user_unit = false;  // belongs to the service manager of natsctl's user (systemctl --user)
  std::string other_user = {};  // set if it belongs to another user's service manager
  bool is_service = false;      // this and the next as in Installation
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
  bool is_unprivileged = false;  // that user can neither become root nor write /var/lib/natsctl
  std::vector<plan::Address> listens;  // hosts as in /proc: "0.0.0.0" for all interfaces
  std::set<int> busy_ports;            // ports with a listener on the host
};

// Parses the response to `servers`.
std::vector<DiscoveredProcess> read_servers(const HostResponse& response);

// Returns an IPv4 address in the format of /proc/net/tcp, which the script compares: "0100007F" for
// 127.0.0.1. Assumes that the host has the byte order of this one. Empty for names and IPv6
// addresses.
std::string proc_net_address(const std::string& host);

}  // namespace platform
