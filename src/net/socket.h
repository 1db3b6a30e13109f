// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/descriptor.h"
#include "base/result.h"
#include "base/units.h"
#include "plan/plan.h"

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include <netdb.h>

// Non-blocking stream sockets. Deadlines use base::current_clock(). To connect to a server, use
// dialer.h instead. Thread-safe.
namespace net {

using SocketAddresses = std::unique_ptr<addrinfo, void (*)(addrinfo*)>;

// Resolves a host name for TCP. Blocks. Returns null if the host has no address.
SocketAddresses socket_addresses(const plan::Address& address);

// Opens a TCP connection, trying each address in turn for up to `timeout`. Returns
// ErrorCode::refused only if every address refuses the connection.
base::Result<base::Descriptor> connect_tcp(const SocketAddresses& addresses,
                                           base::nanoseconds timeout);

// Connects to a Unix socket. Returns ErrorCode::refused for every failure.
base::Result<base::Descriptor> connect_local(const plan::fs::path& socket);

base::Time deadline_in(base::nanoseconds time);

// Waits for POLLIN or POLLOUT, or for the connection to close. Returns false on timeout.
bool wait_for_socket(int socket, short event, base::Time deadline);

// send_all() writes all of `data`, and receive_exactly() reads exactly `size` bytes. Both return
// ErrorCode::timeout if the deadline passes, and ErrorCode::io if the connection is closed.
base::Result<void> send_all(int socket, std::string_view data, base::Time deadline);
base::Result<std::string> receive_exactly(int socket, std::size_t size, base::Time deadline);

// Reads from the socket up to and including the delimiter `end`, leaving later data unread. Returns
// ErrorCode::protocol if the delimiter is not found within 64 KiB.
base::Result<std::string> receive_until(int socket, std::string_view end, base::Time deadline);

}  // namespace net
