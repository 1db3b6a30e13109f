// SPDX-License-Identifier: Apache-2.0
#include "net/ssh_tunnel.h"

#include "base/shell.h"
#include "base/text.h"
#include "net/socket.h"
#include "net/ssh_command.h"
#include "net/ssh_timeouts.h"
#include "net/transport.h"
#include "net/tunnel_process.h"

#include <algorithm>
#include <map>
#include <mutex>
#include <string>

#include <fmt/format.h>

namespace net {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr const char* kTunnelMarker = "natsctl-tunnel";
constexpr base::nanoseconds kChannelTimeout = std::chrono::seconds(3);

TunnelProcess::Program ssh_program(const plan::ExecutorSpec& spec) {
  const auto command = [spec](const plan::fs::path& socket) {
    const auto script = fmt::format("echo {}; exec cat >/dev/null", kTunnelMarker);
    // ssh logs why a connection failed only at INFO level.
    return ssh_command(spec,
                       Connection::tunnel,
                       base::shell_line({"sh", "-c", script}),
                       {"-o", "LogLevel=INFO", "-D", socket.string()});
  };
  const auto explain = [host = spec.host](const std::string& errors) {
    record_ssh_failure(host, errors);
    auto error = ssh_error(host, errors);
    if (error.code == ErrorCode::refused) error.code = ErrorCode::invalid;
    return error;
  };
  return {"ssh to " + spec.host, command, kTunnelMarker, explain};
}

// ssh replies to a SOCKS request only if the remote connection succeeds. Otherwise it closes the
// socket.
Result<void> request_socks_connection(int socket, const plan::Address& address) {
  using namespace std::string_literals;
  constexpr std::size_t kMethodBytes = 2;
  constexpr std::size_t kReplyBytes = 10;
  const auto deadline = deadline_in(kChannelTimeout);
  TRY(send_all(socket, "\5\1\0"s, deadline));  // without authentication
  TRY(receive_exactly(socket, kMethodBytes, deadline));
  const auto request = "\5\1\0\3"s + static_cast<char>(address.host.size()) + address.host +
                       static_cast<char>(address.port / 256) +
                       static_cast<char>(address.port % 256);
  TRY(send_all(socket, request, deadline));
  TRY(receive_exactly(socket, kReplyBytes, deadline));
  return {};
}

class SshTunnel final : public Tunnel {
 public:
  explicit SshTunnel(const plan::ExecutorSpec& spec) : host_(spec.host), ssh_(ssh_program(spec)) {}

  Result<base::Descriptor> connect(const plan::Address& address) override {
    auto socket = connect_local(TRY(ssh_.open()));
    if (!socket) return lost();
    const auto errors = ssh_.error_size();
    const auto connected = request_socks_connection(**socket, address);
    if (connected || connected.error().code == ErrorCode::io) record_ssh_response(host_);
    if (connected) return socket;
    if (connected.error().code == ErrorCode::io) return explain(address, ssh_.errors_since(errors));
    return Error(ErrorCode::timeout,
                 fmt::format("{}: no response from {} through ssh", host_, address.text()));
  }

  int interruptions() const override { return ssh_.interruptions(); }

 private:
  Error lost() const { return {ErrorCode::io, host_ + ": ssh connection lost"}; }

  // "channel 3: open failed: connect failed: Connection refused". Some lines may be about other
  // threads' connections, so the port counts as closed only if all of them say so.
  Error explain(const plan::Address& address, const std::string& errors) const {
    auto lines = base::split(base::lower(errors), '\n');
    std::erase_if(lines, [](auto& line) { return !line.contains("open failed"); });
    if (lines.empty()) return lost();
    const auto other = std::ranges::find_if(
        lines, [](auto& line) { return !line.contains("connection refused"); });
    if (other == lines.end()) return {ErrorCode::refused, "connection refused"};
    if (other->contains("prohibited")) {
      return {ErrorCode::invalid,
              host_ +
                  ": sshd does not allow tunnels; set AllowTcpForwarding to `local` on that host, "
                  "or open the server's ports to this host"};
    }
    return {ErrorCode::io,
            fmt::format("{} cannot connect to {}: {}",
                        host_,
                        address.text(),
                        base::trim(other->substr(other->rfind(':') + 1)))};
  }

  const std::string host_;
  TunnelProcess ssh_;
};

}  // namespace

Route ssh_route(const plan::ExecutorSpec& spec) {
  static std::mutex mutex;
  static std::map<std::string, std::shared_ptr<Tunnel>> tunnels;
  const auto id = base::shell_line({"ssh", spec.host, spec.ssh_config.string()});
  const std::lock_guard guard(mutex);
  auto& tunnel = tunnels[id];
  if (!tunnel) tunnel = std::make_shared<SshTunnel>(spec);
  return {.id = id, .tunnel = tunnel};
}

}  // namespace net
