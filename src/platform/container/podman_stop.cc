// SPDX-License-Identifier: Apache-2.0
#include "platform/container/podman_stop.h"

#include "base/descriptor.h"
#include "base/wait.h"
#include "net/dialer.h"
#include "net/socket.h"
#include "platform/container/container_names.h"

#include <utility>

#include <fmt/core.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr std::chrono::seconds kDrainTimeout{3600};  // longer than any lame duck mode
constexpr base::nanoseconds kStopStartTimeout = std::chrono::seconds(1);
constexpr base::nanoseconds kLameDuckStartTimeout = std::chrono::seconds(5);
constexpr base::nanoseconds kLameDuckPollInterval = std::chrono::milliseconds(20);
constexpr base::nanoseconds kIdleClientTimeout = std::chrono::seconds(2);

// An idle client connection. Without clients, a server in lame duck mode exits immediately; with
// one, it waits at least for the grace period. An unauthenticated client counts too, until the
// authentication timeout of two seconds.
// Source: nats-server server/server.go lameDuckMode, auth_timeout.
class IdleClient {
 public:
  // Connects to the server. Returns whether the server has sent its greeting.
  bool connect(const plan::Address& server) {
    auto socket = net::dial(server, kIdleClientTimeout);
    if (!socket) return false;
    socket_ = *std::move(socket);
    return static_cast<bool>(
        net::receive_exactly(*socket_, 1, net::deadline_in(kIdleClientTimeout)));
  }

 private:
  base::Descriptor socket_;
};

}  // namespace

PodmanStop::PodmanStop(Engine& engine, Container container, plan::Address client)
    : engine_(engine), container_(std::move(container)), client_(std::move(client)) {}

// Sends the signal, and stops the container through Podman once lame duck mode has started, because
// the server then ignores the SIGTERM.
// Source: nats-server server/signal.go, "unless graceful shutdown already in progress"; observed on
// 2.9.10 and 2.10.27.
Result<void> PodmanStop::start_lame_duck() {
  IdleClient client;
  if (!client.connect(client_)) {
    return Error(ErrorCode::refused,
                 fmt::format("{} accepts no clients at {}: without clients, the server exits "
                             "before Podman can be kept from restarting the container",
                             container_.name,
                             client_.text()));
  }
  TRY(engine_.post("/containers/" + container_.id + "/kill?signal=SIGUSR2"));
  const Error failed(ErrorCode::timeout, container_.name + " did not enter lame duck mode");
  const auto has_closed_port = [&] { return !IdleClient().connect(client_); };
  const base::Wait wait{container_.name + ": waiting for lame duck mode",
                        kLameDuckStartTimeout,
                        kLameDuckPollInterval};
  if (!TRY(base::wait_until(wait, has_closed_port))) return failed;
  return stop(kDrainTimeout);
}

Result<void> PodmanStop::stop(std::chrono::seconds timeout) {
  const auto found = TRY(inspect_container(engine_, container_.id));
  if (!found || !found->running) return {};
  // The engine responds only after the container has exited, so the start of the stop is detected
  // by polling.
  const auto requested =
      engine_.request({.method = "POST",
                       .path = fmt::format("/containers/{}/stop?t={}", found->id, timeout.count()),
                       .timeout = kStopStartTimeout});
  if (!requested && requested.error().code != ErrorCode::timeout) return requested.error();
  const auto after = TRY(inspect_container(engine_, found->id));
  if (!after || !after->running || after->stopping) return {};
  return Error(ErrorCode::io, "Podman does not stop " + found->name);
}

Result<void> PodmanStop::send(Signal signal) {
  const auto stop_signal = stop_signal_of(container_);
  const bool is_drain = signal == Signal::lame_duck;
  if (!container_.stopping) {
    if (is_drain && stop_signal == "SIGTERM") return start_lame_duck();
    if (is_drain && stop_signal != "SIGUSR2") {
      return Error(ErrorCode::refused,
                   fmt::format("Podman would restart {} during the drain: its stop signal is {}",
                               container_.name,
                               stop_signal));
    }
    TRY(stop(signal == Signal::kill ? std::chrono::seconds(0) : kDrainTimeout));
  }
  const auto after = TRY(inspect_container(engine_, container_.id));
  if (is_drain || !after || !after->running) return {};
  TRY(engine_.post(
      fmt::format("/containers/{}/kill?signal=SIG{}", container_.id, shell_signal_name(signal))));
  return {};
}

}  // namespace platform
