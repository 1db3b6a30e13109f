// SPDX-License-Identifier: Apache-2.0
#include "net/listeners.h"

#include "base/injected.h"
#include "base/proc.h"
#include "base/text.h"
#include "net/network.h"
#include "net/socket.h"

#include <algorithm>
#include <charconv>
#include <cstring>
#include <fstream>
#include <iterator>
#include <set>

#include <arpa/inet.h>
#include <dirent.h>
#include <fmt/core.h>
#include <ifaddrs.h>
#include <unistd.h>

namespace net {

namespace {

namespace fs = std::filesystem;

constexpr std::string_view kListening = ":0000 0A ";  // no remote port, and TCP_LISTEN

std::uint32_t parse_hex(std::string_view text) {
  std::uint32_t value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value, 16);
  return value;
}

std::vector<std::string> split_words(std::string_view line) {
  std::istringstream in{std::string(line)};
  return {std::istream_iterator<std::string>(in), std::istream_iterator<std::string>()};
}

std::optional<std::uint64_t> socket_at(const fs::path& descriptor) {
  std::error_code unreadable;
  const auto target = fs::read_symlink(descriptor, unreadable).string();
  if (!target.starts_with("socket:[")) return std::nullopt;
  const auto inode = base::parse_int(std::string_view(target).substr(8, target.size() - 9));
  return inode ? std::optional(static_cast<std::uint64_t>(*inode)) : std::nullopt;
}

// Tries the lowest descriptors of each process first, because a server opens its listeners early.
std::optional<int> find_socket_owner(std::uint64_t inode) {
  constexpr int kFirstDescriptors = 16;
  std::vector<int> pids;
  std::error_code failed;
  for (fs::directory_iterator at("/proc", failed), end; !failed && at != end;
       at.increment(failed)) {
    if (const auto pid = base::parse_int(at->path().filename().string()))
      pids.push_back(static_cast<int>(*pid));
  }
  const auto has_it_early = [&](int pid) {
    if (!base::read_binary_path(pid).filename().string().starts_with("nats-")) return false;
    for (int number = 0; number < kFirstDescriptors; ++number) {
      if (socket_at(fmt::format("/proc/{}/fd/{}", pid, number)) == inode) return true;
    }
    return false;
  };
  auto owner = std::ranges::find_if(pids, has_it_early);
  if (owner == pids.end())
    owner = std::ranges::find_if(pids, [&](int pid) { return read_sockets(pid).contains(inode); });
  return owner == pids.end() ? std::nullopt : std::optional(*owner);
}

// The kernel lists the listeners first, and takes long for the connections.
std::string read_listener_lines(const char* file) {
  std::ifstream table(file);
  std::string lines;
  std::string line;
  std::getline(table, line);  // the heading
  while (std::getline(table, line) && line.contains(kListening))
    lines += line + "\n";
  return lines;
}

// Returns an empty text for an address that is neither IPv4 nor IPv6.
std::string numeric_host(const sockaddr* address) {
  char text[INET6_ADDRSTRLEN] = {};
  if (address != nullptr && address->sa_family == AF_INET) {
    const auto* ipv4 = reinterpret_cast<const sockaddr_in*>(address);
    ::inet_ntop(AF_INET, &ipv4->sin_addr, text, sizeof text);
  } else if (address != nullptr && address->sa_family == AF_INET6) {
    const auto* ipv6 = reinterpret_cast<const sockaddr_in6*>(address);
    ::inet_ntop(AF_INET6, &ipv6->sin6_addr, text, sizeof text);
  }
  return text;
}

std::set<std::string> numeric_hosts(const std::string& host) {
  std::set<std::string> hosts;
  const auto addresses = socket_addresses({host, 0});
  for (const auto* at = addresses.get(); at != nullptr; at = at->ai_next)
    hosts.insert(numeric_host(at->ai_addr));
  return hosts;
}

std::set<std::string> interface_addresses() {
  std::set<std::string> hosts;
  ifaddrs* interfaces = nullptr;
  if (::getifaddrs(&interfaces) != 0) return hosts;
  for (const auto* at = interfaces; at != nullptr; at = at->ifa_next)
    hosts.insert(numeric_host(at->ifa_addr));
  ::freeifaddrs(interfaces);
  return hosts;
}

}  // namespace

// /proc prints each 32-bit word of an address as a number in host byte order, so its bytes in
// memory are the address.
std::string parse_hex_address(std::string_view digits) {
  std::array<unsigned char, 16> bytes{};
  for (std::size_t word = 0; word * 8 < digits.size() && word < 4; ++word) {
    const auto value = parse_hex(digits.substr(word * 8, 8));
    std::memcpy(bytes.data() + word * 4, &value, 4);
  }
  char text[INET6_ADDRSTRLEN] = {};
  ::inet_ntop(digits.size() == 8 ? AF_INET : AF_INET6, bytes.data(), text, sizeof text);
  std::string host = text;
  constexpr std::string_view kMapped = "::ffff:";
  return host.starts_with(kMapped) ? host.substr(kMapped.size()) : host;
}

std::vector<Listener> parse_listeners(const std::string& text) {
  std::vector<Listener> result;
  for (const auto& line : base::split(text, '\n')) {
    if (!line.contains(kListening)) continue;
    const auto fields = split_words(line);
    if (fields.size() < 10) continue;
    const auto colon = fields[1].find(':');
    const auto inode = base::parse_int(fields[9]);
    if (colon == std::string::npos || !inode) continue;
    result.push_back({parse_hex_address(std::string_view(fields[1]).substr(0, colon)),
                      static_cast<int>(parse_hex(std::string_view(fields[1]).substr(colon + 1))),
                      static_cast<std::uint64_t>(*inode)});
  }
  return result;
}

std::vector<Listener> all_listeners() {
  if (auto* network = base::Injected<Network>::get()) return network->listeners();
  std::vector<Listener> result;
  for (const auto* file : {"/proc/thread-self/net/tcp", "/proc/thread-self/net/tcp6"}) {
    for (auto& listener : parse_listeners(read_listener_lines(file)))
      result.push_back(std::move(listener));
  }
  return result;
}

bool is_own_host(const std::string& host) {
  if (host.empty()) return false;
  return std::ranges::any_of(numeric_hosts(host), [](const std::string& address) {
    return address.starts_with("127.") || address == "0.0.0.0" || address == "::" ||
           interface_addresses().contains(address);
  });
}

bool is_same_host(const std::string& one, const std::string& other) {
  if (one.empty() || other.empty()) return false;
  if (base::lower(one) == base::lower(other)) return true;
  const auto addresses = numeric_hosts(one);
  return !addresses.empty() && std::ranges::any_of(numeric_hosts(other), [&](const auto& address) {
    return addresses.contains(address);
  });
}

std::optional<int> listener_on(const plan::Address& address) {
  const auto hosts = numeric_hosts(address.host);
  std::optional<std::uint64_t> exact;
  std::optional<std::uint64_t> wildcard;
  for (const auto& listener : all_listeners()) {
    if (listener.port != address.port) continue;
    if (hosts.contains(listener.host)) exact = listener.inode;
    if (listener.is_wildcard()) wildcard = listener.inode;
  }
  if (!exact) exact = wildcard;
  return exact ? find_socket_owner(*exact) : std::nullopt;
}

std::set<std::uint64_t> read_sockets(int pid) {
  std::set<std::uint64_t> result;
  const auto directory = "/proc/" + std::to_string(pid) + "/fd";
  std::error_code failed;
  for (fs::directory_iterator at(directory, failed), end; !failed && at != end;
       at.increment(failed)) {
    if (const auto inode = socket_at(at->path())) result.insert(*inode);
  }
  return result;
}

}  // namespace net
