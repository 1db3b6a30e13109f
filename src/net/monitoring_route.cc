// SPDX-License-Identifier: Apache-2.0
#include "net/monitoring_route.h"

#include "base/wait.h"
#include "net/host_names.h"
#include "net/listeners.h"
#include "net/transport.h"

#include <algorithm>

#include <fmt/core.h>

namespace net {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr base::nanoseconds kFirstTimeout = std::chrono::seconds(15);  // ssh times out after 10 s
// other nodes are sampled concurrently
constexpr base::nanoseconds kReopenTimeout = std::chrono::seconds(1);

}  // namespace

MonitoringRoute::MonitoringRoute(plan::Address address, plan::ExecutorSpec executor)
    : address_(std::move(address)), executor_(std::move(executor)) {}

Result<Endpoint> MonitoringRoute::open() {
  const auto resolved_host = TRY(resolve_host(address_.host));
  pid_ = resolved_host.pid;
  if (executor_.host.empty() || (pid_ == 0 && !address_.is_loopback()))
    return Endpoint{resolved_host.host, address_.port};
  TRY(open_ssh(plan::Address{resolved_host.host, address_.port}.text()));
  return Endpoint{ssh_->local_path().string()};
}

Result<void> MonitoringRoute::open_ssh(const std::string& destination) {
  if (destination != destination_) {
    if (pending_open_.valid()) pending_open_.wait();
    pending_open_ = {};
    destination_ = destination;
    ssh_ = SshSocket::to(executor_, destination);
  }
  if (!pending_open_.valid() && ssh_->is_open()) return {};
  if (!pending_open_.valid()) {
    pending_open_ = std::async(std::launch::async, [ssh = ssh_, stop = base::wait_context().stop] {
      const base::WaitScope scope({.stop = stop});
      return ssh->open();
    });
  }
  const auto timeout = was_connected_ ? kReopenTimeout : kFirstTimeout;
  if (pending_open_.wait_for(timeout) != std::future_status::ready)
    return Error(ErrorCode::timeout, executor_.host + ": no ssh connection yet");
  auto opened = pending_open_.get();
  was_connected_ = was_connected_ || opened;
  // A host that denies access does not indicate the state of its server.
  if (!opened) return Error(ErrorCode::timeout, std::move(opened).error().what);
  return {};
}

bool MonitoringRoute::is_refused(bool was_closed) {
  if (const auto resolved_host = resolve_host(address_.host); !resolved_host)
    return resolved_host.error().code == ErrorCode::refused;
  if (!ssh_ || !was_closed) return false;
  const auto network = fmt::format("/proc/{}/net/", pid_ == 0 ? "self" : std::to_string(pid_));
  const auto result = ssh_transport(executor_)->run({{"cat", network + "tcp", network + "tcp6"}});
  if (!result || result->output.find("local_address") == std::string::npos) return false;
  const auto listeners = parse_listeners(result->output);
  return std::none_of(listeners.begin(), listeners.end(), [this](const Listener& listener) {
    return listener.port == address_.port;
  });
}

}  // namespace net
