// SPDX-License-Identifier: Apache-2.0
#include "tests/system/faults/inject/monitoring_proxy.h"

#include "base/text.h"

#include <array>
#include <cerrno>
#include <csignal>

#include <arpa/inet.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>

namespace faults {

namespace {

using base::Descriptor;

constexpr int kPollInterval = 50;  // milliseconds

sockaddr_in address_of(const char* host, int port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<std::uint16_t>(port));
  ::inet_pton(AF_INET, host, &address.sin_addr);
  return address;
}

Descriptor connect_to(int port) {
  Descriptor socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const auto address = address_of("127.0.0.1", port);
  if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    socket.reset();
  return socket;
}

bool send_all(int socket, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = ::send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent <= 0) return false;
    bytes.remove_prefix(static_cast<std::size_t>(sent));
  }
  return true;
}

// Returns the available bytes; none at the end of the connection.
std::string receive(int socket) {
  std::array<char, 64 * 1024> buffer{};
  const ssize_t size = ::recv(socket, buffer.data(), buffer.size(), 0);
  return size > 0 ? std::string(buffer.data(), static_cast<std::size_t>(size)) : std::string();
}

// Changes the last digit, so that the length of the response stays the same.
std::string another_version(std::string version) {
  version.back() = version.back() == '9' ? '8' : '9';
  return version;
}

}  // namespace

base::Result<std::unique_ptr<MonitoringProxy>> MonitoringProxy::start(int port,
                                                                      int other_port,
                                                                      std::string version) {
  Descriptor listener(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int yes = 1;
  ::setsockopt(listener.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  const auto address = address_of(kHost, port);
  if (::bind(listener.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      ::listen(listener.get(), SOMAXCONN) != 0) {
    return base::Error(
        base::ErrorCode::io,
        fmt::format("{}:{}: cannot listen: {}", kHost, port, base::reason_of(errno)));
  }
  return std::unique_ptr<MonitoringProxy>(
      new MonitoringProxy(std::move(listener), port, other_port, std::move(version)));
}

MonitoringProxy::MonitoringProxy(Descriptor listener, int port, int other_port, std::string version)
    : listener_(std::move(listener)),
      port_(port),
      other_port_(other_port),
      version_(std::move(version)),
      thread_([this](const std::stop_token& stop) { serve(stop); }) {}

MonitoringProxy::~MonitoringProxy() = default;

void MonitoringProxy::serve(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    std::vector<pollfd> watched = {{listener_.get(), POLLIN, 0}};
    for (const auto& connection : connections_) {
      // A late response is one that is not read from the server.
      const short wanted = connection.mode == Mode::late ? 0 : POLLIN;
      watched.push_back({connection.client.get(), POLLIN, 0});
      watched.push_back({connection.server.get(), wanted, 0});
    }
    if (::poll(watched.data(), watched.size(), kPollInterval) <= 0) continue;
    std::vector<Connection> open;
    for (std::size_t at = 0; at < connections_.size(); ++at) {
      auto& connection = connections_[at];
      const bool has_request = watched[2 * at + 1].revents != 0;
      const bool answers = (watched[2 * at + 2].revents & (POLLIN | POLLHUP)) != 0;
      if ((!has_request || forward_request(connection)) &&
          (!answers || forward_response(connection)))
        open.push_back(std::move(connection));
    }
    connections_ = std::move(open);
    if (watched.front().revents != 0) accept_client();
  }
}

// A server that is down looks as if nothing listened on its port, except that the connection is
// accepted first.
void MonitoringProxy::accept_client() {
  Descriptor client(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC));
  const auto mode = mode_.load();
  auto server = connect_to(mode == Mode::other_server ? other_port_ : port_);
  if (client && server)
    connections_.push_back(
        {.client = std::move(client), .server = std::move(server), .mode = mode});
}

bool MonitoringProxy::forward_request(Connection& connection) const {
  const auto request = receive(connection.client.get());
  // After a change of the mode, the client connects again.
  if (request.empty() || connection.mode != mode_) return false;
  if (connection.mode == Mode::empty)
    return send_all(connection.client.get(), "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
  return send_all(connection.server.get(), request);
}

bool MonitoringProxy::forward_response(Connection& connection) const {
  auto response = receive(connection.server.get());
  const auto at = response.find(version_);
  if (connection.mode == Mode::other_version && at != std::string::npos)
    response.replace(at, version_.size(), another_version(version_));
  return !response.empty() && send_all(connection.client.get(), response);
}

}  // namespace faults
