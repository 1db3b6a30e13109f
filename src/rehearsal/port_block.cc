// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/port_block.h"

#include "net/listeners.h"
#include "platform/local_records.h"

#include <set>

#include <fmt/format.h>
#include <netinet/in.h>
#include <sys/socket.h>

namespace rehearsal {

namespace {

// Below the kernel's ephemeral port range, and above the ports that tests use (support/ports.cc).
constexpr int kFirstPort = 25000;
constexpr int kLastPort = 32767;

// Locks a TCP port by binding the UDP port with the same number. Servers do not use UDP, no lock
// file is needed, and the lock is released even if the process crashes.
base::Descriptor lock_port(int port) {
  base::Descriptor socket(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<std::uint16_t>(port));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  if (socket && ::bind(socket.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) != 0)
    socket.reset();
  return socket;
}

}  // namespace

base::Result<std::vector<PortBlock>> PortBlock::reserve(std::size_t count) {
  std::set<int> used;
  for (const auto& listener : net::all_listeners())
    used.insert(listener.port);

  std::vector<PortBlock> blocks;
  for (int first = kFirstPort; first + kSize <= kLastPort && blocks.size() < count;
       first += kSize) {
    // Skip leased ports too, since they may belong to a real server that is restarting.
    if (used.lower_bound(first) != used.lower_bound(first + kSize) ||
        !platform::local_record_directories(first).empty())
      continue;
    if (auto lock = lock_port(first)) blocks.push_back(PortBlock(first, std::move(lock)));
  }

  if (blocks.size() == count) return blocks;
  return base::Error(
      base::ErrorCode::refused,
      fmt::format("ports {} to {}: only enough free ports for {} of the {} sandbox servers; stop "
                  "the processes using these ports, or rehearse in a container",
                  kFirstPort,
                  kLastPort,
                  blocks.size(),
                  count));
}

PortBlock::~PortBlock() {
  if (reservation_) platform::remove_local_records(first_);
}

}  // namespace rehearsal
