// SPDX-License-Identifier: Apache-2.0
#include "net/listening_sockets.h"

#include "base/descriptor.h"
#include "base/files.h"

#include <array>
#include <cerrno>
#include <cstring>

#include <arpa/inet.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace net {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr std::size_t kResponseBytes = 32 * 1024;  // the kernel fills half of it per message

Error system_error(const char* what) {
  return {ErrorCode::io, std::string(what) + ": " + std::generic_category().message(errno)};
}

Result<void> send_request(const base::Descriptor& socket, int family) {
  struct {
    nlmsghdr head;
    inet_diag_req_v2 body;
  } request{};

  request.head.nlmsg_len = sizeof request;
  request.head.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.head.nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
  request.body.sdiag_family = static_cast<unsigned char>(family);
  request.body.sdiag_protocol = IPPROTO_TCP;
  request.body.idiag_states = 1U << TCP_LISTEN;
  if (::send(*socket, &request, sizeof request, 0) != static_cast<ssize_t>(sizeof request))
    return system_error("sock_diag");
  return {};
}

Listener listener_in(const inet_diag_msg& message) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  ::inet_ntop(message.idiag_family, message.id.idiag_src, text.data(), text.size());
  std::string host = text.data();
  constexpr std::string_view kMapped = "::ffff:";
  if (host.starts_with(kMapped)) host.erase(0, kMapped.size());
  return {host, ntohs(message.id.idiag_sport), message.idiag_inode};
}

// Reads responses up to the end of the kernel's dump.
Result<void> read_responses(const base::Descriptor& socket, std::vector<Listener>& listeners) {
  alignas(nlmsghdr) std::array<char, kResponseBytes> buffer{};
  for (;;) {
    const auto received = ::recv(*socket, buffer.data(), buffer.size(), 0);
    if (received < 0 && errno == EINTR) continue;
    if (received <= 0) return system_error("sock_diag");
    auto left = static_cast<std::size_t>(received);
    for (const auto* head = reinterpret_cast<const nlmsghdr*>(buffer.data()); NLMSG_OK(head, left);
         head = NLMSG_NEXT(head, left)) {
      if (head->nlmsg_type == NLMSG_DONE) return {};
      if (head->nlmsg_type == NLMSG_ERROR)
        return Error(ErrorCode::io, "sock_diag: no data from the kernel");
      if (head->nlmsg_len < NLMSG_LENGTH(sizeof(inet_diag_msg))) continue;
      inet_diag_msg message{};
      std::memcpy(&message, NLMSG_DATA(head), sizeof message);
      listeners.push_back(listener_in(message));
    }
  }
}

}  // namespace

Result<std::vector<Listener>> listening_sockets() {
  const base::Descriptor socket(::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
  if (!socket) return system_error("sock_diag");
  std::vector<Listener> listeners;
  for (const int family : {AF_INET, AF_INET6}) {
    TRY(send_request(socket, family));
    TRY(read_responses(socket, listeners));
  }
  return listeners;
}

}  // namespace net
