// SPDX-License-Identifier: Apache-2.0
#include "tests/system/faults/inject/route_cut.h"

#include "base/descriptor.h"
#include "base/text.h"

#include <cerrno>
#include <filesystem>

#include <arpa/inet.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/syscall.h>

namespace faults {

namespace {

using base::Descriptor;
using AddressOf = int (*)(int, sockaddr*, socklen_t*);

// Returns the local or remote port of a TCP socket; 0 if it is not connected.
int port_of(int socket, AddressOf address_of) {
  sockaddr_storage address{};
  socklen_t size = sizeof address;
  if (address_of(socket, reinterpret_cast<sockaddr*>(&address), &size) != 0) return 0;
  if (address.ss_family == AF_INET)
    return ntohs(reinterpret_cast<const sockaddr_in&>(address).sin_port);
  if (address.ss_family == AF_INET6)
    return ntohs(reinterpret_cast<const sockaddr_in6&>(address).sin6_port);
  return 0;
}

}  // namespace

base::Result<int> close_connections(int pid, int port) {
  const Descriptor process(static_cast<int>(::syscall(SYS_pidfd_open, pid, 0)));
  int closed = 0;
  std::error_code failed;
  const auto directory = fmt::format("/proc/{}/fd", pid);
  for (const auto& entry : std::filesystem::directory_iterator(directory, failed)) {
    const auto target = std::filesystem::read_symlink(entry.path(), failed).string();
    const auto number = base::parse_int(entry.path().filename().string());
    if (!target.starts_with("socket:") || !number) continue;
    const Descriptor socket(
        static_cast<int>(::syscall(SYS_pidfd_getfd, process.get(), static_cast<int>(*number), 0)));
    if (!socket && errno == EPERM) {
      return base::Error(base::ErrorCode::refused,
                         fmt::format("process {}: no access to its sockets: {}; run the test as "
                                     "root, or set kernel.yama.ptrace_scope=0",
                                     pid,
                                     base::reason_of(EPERM)));
    }
    const bool connected = socket && port_of(socket.get(), &::getpeername) != 0;
    if (!connected || (port_of(socket.get(), &::getpeername) != port &&
                       port_of(socket.get(), &::getsockname) != port))
      continue;
    ::shutdown(socket.get(), SHUT_RDWR);
    ++closed;
  }
  return closed;
}

}  // namespace faults
