// SPDX-License-Identifier: Apache-2.0
#include "actions/common/reload_observer.h"

#include "actions/clients/reconnects.h"
#include "actions/common/server.h"
#include "base/first_few.h"
#include "base/redact.h"
#include "base/text.h"
#include "checks/config_checks.h"
#include "cluster/client_library.h"
#include "config/config_files.h"
#include "platform/last_output.h"
#include "platform/platform.h"

#include <fmt/core.h>

namespace actions {

using base::Error;
using base::ErrorCode;
using base::Result;

const findings::Kind kRestartRequired(
    {.id = "restart-required",
     .severity = findings::Severity::risk,
     .why = "A restart disconnects each server's clients.",
     .explanation = "A server rejected the reload because one of the changed settings requires a "
                    "restart. The server keeps running with its previous config. natsctl cannot "
                    "always predict this, for example if it does not have the previous config "
                    "files.\n\nIf you accept this risk, `natsctl reload` restarts every server "
                    "whose config has changed, with the same checks as an upgrade."});

namespace {

constexpr std::size_t kMaxClientNames = 5;

std::optional<nats::Varz> poll_varz(const Context& context, const plan::Node& node) {
  const auto snapshot = context.poller.fetch(cluster::Freshness::health(node.name));
  const auto* sample = snapshot.find(node.name);
  return sample ? sample->varz : std::nullopt;
}

}  // namespace

Result<nats::Varz> wait_for_varz(const Context& context, const plan::Node& node) {
  std::optional<nats::Varz> varz;
  const auto responds = [&] { return (varz = poll_varz(context, node)).has_value(); };
  if (TRY(context.wait_until(
          {"waiting for " + node.name + " to respond", context.plan.policy.gates.timeout},
          responds)))
    return *varz;
  return Error(ErrorCode::inconclusive, node.name + " is not responding");
}

Result<ReloadObserver> ReloadObserver::start(Context& context,
                                             const plan::Node& node,
                                             std::string log_file) {
  ReloadObserver observer(context, node);
  observer.log_file_ = std::move(log_file);
  observer.server_ = TRY(verified_server(context, node));
  observer.varz_ = TRY(wait_for_varz(context, node));
  observer.clients_ = TRY(context.poller.clients(node.name, cluster::Poller::Subjects::detail));
  const auto lines = observer.read_log();
  observer.log_.insert(lines.begin(), lines.end());
  return observer;
}

// Reads both the process output and `log_file_`. If the config was edited in place, the server may
// not be using `log_file_` yet.
std::vector<std::string> ReloadObserver::read_log() const {
  constexpr int kLines = 1000;
  auto text = executor().last_output(kLines);
  if (!log_file_.empty() && !platform::traits_of(node_->executor).uses_images) {
    const auto tail = executor().run(
        {.argv = {"/usr/bin/env", "tail", "-n", std::to_string(kLines), "--", log_file_},
         .as_server = true});
    if (tail && tail->ok()) text += "\n" + base::redacted_output(tail->output);
  }
  auto lines = base::split(text, '\n');
  std::erase(lines, "");
  return lines;
}

std::vector<std::string> ReloadObserver::read_new_log() const {
  auto lines = read_log();
  auto old = log_;
  std::erase_if(lines, [&](const std::string& line) { return !old.extract(line).empty(); });
  return lines;
}

Error ReloadObserver::crash_error() const {
  constexpr std::ptrdiff_t kLines = 3;
  const auto lines = read_new_log();
  // Find the first fatal line. The last lines may be a stack trace or output from the next start.
  auto first = std::ranges::find_if(lines, [](const std::string& line) {
    return !line.starts_with('[') || line.contains("[FTL]");
  });
  if (first == lines.end()) first -= std::min(kLines, std::ssize(lines));
  const auto cause = base::join({first, first + std::min(kLines, lines.end() - first)}, "\n");
  return {ErrorCode::io,
          node_->name + " crashed during the reload" + platform::format_last_lines(cause)};
}

Result<void> ReloadObserver::check_for_failure() const {
  constexpr std::string_view kRejection = "[ERR] Failed to reload server configuration: ";
  if (const auto runs = executor().runs(server_.id); runs && !*runs) return crash_error();
  for (const auto& line : read_new_log()) {
    const auto at = line.find(kRejection);
    // Ignore matches after a quote, which may be client-controlled text such as a client name.
    if (at == std::string::npos || line.find('"') < at) continue;
    auto reason = line.substr(at + kRejection.size());
    reason = reason.substr(0, reason.find(": old="));
    Error error(ErrorCode::refused,
                node_->name + " rejected the reload and kept its previous config: " + reason);
    if (reason.starts_with("config reload ")) error.risks = {kRestartRequired.id};
    return error;
  }
  return {};
}

Result<void> ReloadObserver::wait_until_applied() {
  constexpr auto kUsualDuration = std::chrono::milliseconds(300);
  const auto started = context_->clock.now();
  base::Wait wait{"waiting for " + node_->name + " to finish the reload",
                  context_->plan.policy.gates.timeout,
                  kUsualDuration / 10};
  if (log_.empty())
    wait.progress += "; natsctl cannot read the server log to check for a rejection";

  const auto is_applied = [&]() -> Result<bool> {
    const auto varz = poll_varz(*context_, *node_);
    if (varz && varz->server_id != varz_.server_id) return crash_error();
    if (varz && varz->config_load_time != varz_.config_load_time) return true;
    // Checking the host is far more expensive than polling /varz, so do it only for a slow reload.
    if (context_->clock.now() - started < kUsualDuration) return false;
    wait.interval = std::chrono::seconds(1);
    TRY(check_for_failure());
    return false;
  };
  if (TRY(context_->wait_until(wait, is_applied))) return {};

  if (const auto rejection = config::find_rejection(executor(), *node_, server_.binary);
      rejection && !rejection->empty())
    return Error(ErrorCode::refused, node_->name + " rejected the new config: " + *rejection);
  return Error(
      ErrorCode::inconclusive,
      fmt::format(
          "{} neither applied nor rejected the reload within {}. Check the server log. If it "
          "contains `config reload not supported`, abort this run and reload with --accept {}",
          node_->name,
          base::format_duration(wait.timeout),
          kRestartRequired.id));
}

// Fails if the reload locked out clients. They reconnect to servers with the old config, which
// would hide the problem until the last reload. Leaf nodes stay connected, so only the preflight
// checks can report them.
StepResult ReloadObserver::check_connections() const {
  std::set<std::uint64_t> was_open;
  for (const auto& client : clients_)
    was_open.insert(client.cid);
  std::set<std::string> rejected;
  for (const auto& client : TRY(context_->poller.closed_clients(node_->name))) {
    if (was_open.contains(client.cid) && cluster::is_rejected(client))
      rejected.insert(cluster::instance_name(client));
  }
  if (rejected.empty() || context_->plan.policy.accepts_config_change("authorization")) return {};
  Error error(ErrorCode::refused,
              "the new config rejects the credentials of previously connected clients: " +
                  base::first_few({rejected.begin(), rejected.end()}, kMaxClientNames));
  error.risks = {kLockoutRisk};
  return Failure(error, Evidence::change_rejected, node_->name);
}

// Clients also unsubscribe by themselves, so a missing subscription counts only if the server has
// logged its removal. Source: nats-server server/client.go, processSubsOnConfigReload.
StepResult ReloadObserver::check_subscriptions() const {
  std::map<std::uint64_t, std::set<std::string>> remaining;
  for (const auto& client :
       TRY(context_->poller.clients(node_->name, cluster::Poller::Subjects::detail))) {
    auto& sids = remaining[client.cid];
    for (const auto& subscription : client.subscriptions_list_detail)
      sids.insert(subscription.sid);
  }

  const auto& risk = checks::kPermissionRevoked.id;
  std::optional<std::string> log;
  std::set<std::string> lost;
  for (const auto& client : clients_) {
    if (!remaining.contains(client.cid) ||
        context_->plan.policy.accept.covers(risk, client.authorized_user))
      continue;
    for (const auto& subscription : client.subscriptions_list_detail) {
      if (remaining.at(client.cid).contains(subscription.sid)) continue;
      if (!log) log = base::join(read_new_log(), "\n");
      if (log->contains("Removed sub " + base::quoted(subscription.subject)))
        lost.insert(cluster::instance_name(client) + " to " + subscription.subject);
    }
  }

  if (lost.empty()) return {};
  Error error(ErrorCode::refused,
              fmt::format("{} removed subscriptions that the new config denies: {}. These clients "
                          "must reconnect to subscribe again",
                          node_->name,
                          base::first_few({lost.begin(), lost.end()}, kMaxClientNames)));
  error.risks = {risk};
  return Failure(error, Evidence::change_rejected, node_->name);
}

StepResult ReloadObserver::check_clients() const {
  TRY(check_connections());
  return check_subscriptions();
}

}  // namespace actions
