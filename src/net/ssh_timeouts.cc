// SPDX-License-Identifier: Apache-2.0
#include "net/ssh_timeouts.h"

#include "base/clock.h"
#include "base/process.h"
#include "base/shell.h"
#include "net/ssh_command.h"
#include "net/transport.h"

#include <map>
#include <mutex>
#include <optional>
#include <set>

namespace net {

namespace {

// Longer than the interval at which the tunnel to a polled host times out.
constexpr base::nanoseconds kMaxTimeoutAge = std::chrono::seconds(20);

struct Outage {
  base::Time first_timeout;
  base::Time last_timeout;
};

struct Timeouts {
  std::mutex mutex;
  std::map<std::string, Outage> by_host;
  std::set<std::string> disconnected;  // hosts that have not responded since a session was lost
  int reconnections = 0;
};

Timeouts& all_timeouts() {
  static Timeouts all;
  return all;
}

std::optional<Outage> find_outage(const std::string& host) {
  auto& all = all_timeouts();
  const std::lock_guard guard(all.mutex);
  const auto at = all.by_host.find(host);
  if (at == all.by_host.end() ||
      base::current_clock().now() - at->second.last_timeout >= kMaxTimeoutAge)
    return std::nullopt;
  return at->second;
}

// On the local network, the kernel gives up after three seconds with "No route to host".
bool reports_no_response(const std::string& errors) {
  return errors.contains("timed out") || errors.contains("No route to host");
}

}  // namespace

void record_ssh_failure(const std::string& host, const std::string& errors) {
  if (!reports_no_response(errors)) return record_ssh_response(host);
  auto& all = all_timeouts();
  const std::lock_guard guard(all.mutex);
  const auto now = base::current_clock().now();
  all.by_host.try_emplace(host, Outage{now, now}).first->second.last_timeout = now;
}

void record_ssh_response(const std::string& host) {
  auto& all = all_timeouts();
  const std::lock_guard guard(all.mutex);
  all.by_host.erase(host);
}

void record_ssh_session(const std::string& host, SshSession session) {
  auto& all = all_timeouts();
  const std::lock_guard guard(all.mutex);
  if (session == SshSession::lost) all.disconnected.insert(host);
  if (session == SshSession::completed && all.disconnected.erase(host) > 0) ++all.reconnections;
}

int count_ssh_reconnections() {
  auto& all = all_timeouts();
  const std::lock_guard guard(all.mutex);
  return all.reconnections;
}

base::Result<void> probe_after_ssh_timeout(const plan::ExecutorSpec& spec) {
  if (!has_ssh_timed_out(spec.host)) return {};
  base::Command probe;
  probe.argv = ssh_command(spec, Connection::probe, "true");
  probe.logged_as = base::printed_command({"ssh", spec.host, "true"});
  probe.separate_stderr = true;
  const auto result = TRY(base::run_command(probe));
  if (!result.ok() && reports_no_response(result.errors))
    return ssh_error(spec.host, result.errors);
  record_ssh_response(spec.host);
  return {};
}

bool has_ssh_timed_out(const std::string& host) {
  return find_outage(host).has_value();
}

base::nanoseconds ssh_outage_duration(const std::string& host) {
  const auto outage = find_outage(host);
  return outage ? base::current_clock().now() - outage->first_timeout : base::nanoseconds();
}

}  // namespace net
