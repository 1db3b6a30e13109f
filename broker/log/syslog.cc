// SPDX-License-Identifier: Apache-2.0
#include "broker/log/syslog.h"

#include "base/host_name.h"
#include "base/text.h"

#include <cerrno>
#include <ctime>

#include <fmt/core.h>
#include <netdb.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

// The line format is that of nats-server 2.10.27: facility 0, a full date and the host name for
// remote daemons; facility `daemon` and a short date for the local one.
namespace broker {

namespace {

constexpr int kDaemonFacility = 3 << 3;
constexpr const char* kLocalSocket = "/dev/log";
// limits how long a write may block the server
constexpr timeval kSendTimeout = {.tv_sec = 1, .tv_usec = 0};
constexpr auto kReconnectDelay =
    std::chrono::seconds(10);  // before reconnecting to an unavailable daemon

int open_socket(int family, int type, const sockaddr* address, socklen_t size) {
  const int fd = ::socket(family, type | SOCK_CLOEXEC, 0);
  if (fd < 0) return -1;
  ::setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &kSendTimeout, sizeof kSendTimeout);
  if (::connect(fd, address, size) == 0) return fd;
  const int error = errno;
  ::close(fd);
  errno = error;
  return -1;
}

int connect_to_unix_socket(const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  for (const int type : {SOCK_DGRAM, SOCK_STREAM}) {
    const int fd =
        open_socket(AF_UNIX, type, reinterpret_cast<const sockaddr*>(&address), sizeof address);
    if (fd >= 0) return fd;
  }
  return -1;
}

int connect_to_host(int type, const std::string& host_and_port) {
  const auto colon = host_and_port.rfind(':');
  auto host = host_and_port.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  const auto port = colon == std::string::npos ? "" : host_and_port.substr(colon + 1);

  addrinfo hints{};
  hints.ai_socktype = type;
  addrinfo* addresses = nullptr;
  if (::getaddrinfo(host.c_str(), port.c_str(), &hints, &addresses) != 0) {
    errno = EHOSTUNREACH;
    return -1;
  }

  int fd = -1;
  for (const auto* at = addresses; at != nullptr && fd < 0; at = at->ai_next)
    fd = open_socket(at->ai_family, type, at->ai_addr, at->ai_addrlen);
  ::freeaddrinfo(addresses);
  return fd;
}

std::string format_now(const char* pattern) {
  const std::time_t now = std::time(nullptr);
  std::tm parts{};
  ::localtime_r(&now, &parts);
  char text[64];
  return {text, std::strftime(text, sizeof text, pattern, &parts)};
}

// "2026-12-22T00:31:07Z", "2026-12-22T01:31:07+01:00"
std::string rfc3339_now() {
  const auto zone = format_now("%z");
  return format_now("%Y-%m-%dT%H:%M:%S") +
         (zone == "+0000" ? "Z" : zone.substr(0, 3) + ":" + zone.substr(3));
}

}  // namespace

base::Result<Syslog> Syslog::open(const std::string& target) {
  Syslog result(target);
  TRY(result.connect());
  return result;
}

base::Result<void> Syslog::connect() {
  socket_.reset();
  if (target_.empty()) {
    socket_.reset(connect_to_unix_socket(kLocalSocket));
    if (socket_) return {};
    return base::Error(base::ErrorCode::io,
                       "error connecting to syslog: \"Unix syslog delivery error\"");
  }

  const auto scheme_end = target_.find("://");
  const auto scheme = target_.substr(0, scheme_end);
  if (scheme_end == std::string::npos || (scheme != "udp" && scheme != "tcp" && scheme != "unix"))
    return base::Error(base::ErrorCode::invalid,
                       fmt::format("error invalid network type: \"{}\"",
                                   scheme_end == std::string::npos ? "" : scheme));

  const auto address = target_.substr(scheme_end + 3);
  socket_.reset(scheme == "unix"
                    ? connect_to_unix_socket(address)
                    : connect_to_host(scheme == "udp" ? SOCK_DGRAM : SOCK_STREAM, address));
  if (socket_) return {};
  return base::Error(base::ErrorCode::io,
                     fmt::format("error connecting to syslog: \"dial {} {}: {}\"",
                                 scheme,
                                 address,
                                 base::reason_of(errno)));
}

std::string Syslog::line(Severity severity, std::string_view text) const {
  const auto tag = fmt::format("{}[{}]", program_invocation_short_name, ::getpid());
  const auto number = static_cast<int>(severity);
  return target_.empty()
             ? fmt::format("<{}>{} {}: {}\n",
                           kDaemonFacility + number,
                           format_now("%b %e %H:%M:%S"),
                           tag,
                           text)
             : fmt::format(
                   "<{}>{} {} {}: {}\n", number, rfc3339_now(), base::host_name(), tag, text);
}

void Syslog::write(Severity severity, std::string_view text) {
  const auto now = std::chrono::steady_clock::now();
  if (!socket_ && now < next_try_) return;
  next_try_ = now + kReconnectDelay;
  const auto message = line(severity, text);
  for (int tries = 0; tries < 2; ++tries) {
    const auto sent =
        !socket_ ? -1 : ::send(*socket_, message.data(), message.size(), MSG_NOSIGNAL);
    if (sent == static_cast<ssize_t>(message.size()) || !connect()) return;
  }
}

}  // namespace broker
