// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

// Lists this host's TCP listeners, from /proc/net/tcp and /proc/net/tcp6.
namespace net {

struct Listener {
  // The IP address that the socket is bound to, such as "127.0.0.1" or "::". IPv4-mapped IPv6
  // addresses are converted to IPv4.
  std::string host;
  int port = 0;
  std::uint64_t inode = 0;  // socket inode, shown as "socket:[inode]" in /proc/PID/fd

  bool is_wildcard() const { return host == "0.0.0.0" || host == "::"; }
};

// Parses the listening sockets in the format of /proc/net/tcp:
//   sl  local_address rem_address   st ... inode
//    0: 0100007F:107E 00000000:0000 0A ... 12345
std::vector<Listener> parse_listeners(const std::string& text);

// Converts an IPv4 or IPv6 address from that format: "0100007F" -> "127.0.0.1".
std::string parse_hex_address(std::string_view digits);

std::vector<Listener> all_listeners();

// Returns whether an address or name refers to this host: loopback, 0.0.0.0, or a local interface
// address. Blocks during name resolution.
bool is_own_host(const std::string& host);

// Returns whether two addresses or names have an IP address in common. Blocks during name resolution.
bool is_same_host(const std::string& one, const std::string& other);

// Returns the PID of the local process that is listening on a TCP address. Prefers a listener bound
// to that exact address over a wildcard listener.
std::optional<int> listener_on(const plan::Address& address);

// Returns the inodes of the process's open sockets.
std::set<std::uint64_t> read_sockets(int pid);

}  // namespace net
