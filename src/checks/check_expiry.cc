// SPDX-License-Identifier: Apache-2.0
#include "base/printable.h"
#include "base/text.h"
#include "base/workers.h"
#include "checks/config_checks.h"
#include "checks/expiry.h"
#include "checks/stream_plan.h"
#include "cluster/snapshot_summary.h"
#include "findings/expires_soon.h"
#include "rules/behavior.h"

#include <algorithm>
#include <format>

#include <fmt/core.h>

namespace checks {

namespace {

using Use = Credential::Use;

const findings::Kind kCredentialExpired(
    {.id = "credential-expired",
     .severity = findings::Severity::error,
     .why = "A server that restarts would not start, or could not rejoin the cluster.",
     .explanation =
         "Routes and gateways stay open when their certificates expire, but no new one can be "
         "opened. A server does not start with an expired system account JWT, unless its resolver "
         "has a directory, nor from 2.15.4 on with an expired operator JWT. A credential also "
         "counts as expired in its last ten minutes, since a restart takes time.\n\nRenew it, and "
         "apply it with `natsctl reload`, which restarts no server."});

std::string format_span(base::nanoseconds span) {
  using namespace std::chrono_literals;
  const auto count = [&](base::nanoseconds unit, const char* name) {
    return base::count_of(static_cast<std::size_t>((span + unit / 2) / unit), name);
  };
  if (span < 1min) return "less than a minute";
  if (span >= 48h) return count(24h, "day");
  return span >= 2h ? count(1h, "hour") : count(1min, "minute");
}

std::string describe_expiry(const Credential& credential, base::WallTime now) {
  const auto day_of = [](base::WallTime time) { return std::format("{:%F}", time); };
  const auto name = "The " + base::printable_line(credential.name);
  if (now < credential.not_before)
    return fmt::format(
        "{} is not valid before {}.", name, base::format_time(credential.not_before));
  const auto day = day_of(credential.not_after);
  if (now >= credential.not_after)
    return fmt::format(
        "{} expired on {}, {} ago.", name, day, format_span(now - credential.not_after));
  return fmt::format(
      "{} expires on {}, in {}.", name, day, format_span(credential.not_after - now));
}

// A restart needs the server's own next credentials, and the certificates that its peers have loaded.
bool is_needed_for(const Restarts& restarts,
                   const Credential& credential,
                   const cluster::Snapshot& now) {
  const auto& sample = now.nodes.at(credential.node);
  const auto own = restarts.find(credential.node);
  const bool starts_with_it = credential.is_next && own != restarts.end();
  const auto is_shown_to_peer = [&](bool is_in_same_cluster) {
    return credential.is_loaded && std::ranges::any_of(restarts, [&](const auto& restart) {
             const auto* peer = now.find(restart.first);
             return peer != nullptr && peer != &sample && peer->varz &&
                    (peer->varz->cluster.name == sample.varz->cluster.name) == is_in_same_cluster;
           });
  };
  switch (credential.use) {
    case Use::routes:
      return !cluster::route_peers(sample).empty() && (starts_with_it || is_shown_to_peer(true));
    case Use::gateways:
      return sample.gatewayz && !sample.gatewayz->outbound.empty() &&
             (starts_with_it || is_shown_to_peer(false));
    case Use::system_account:
      return starts_with_it;
    case Use::operator_jwt:
      return starts_with_it && rules::Behavior("rejects-expired-operator").is_in(own->second);
    case Use::clients:
    case Use::account:
      break;
  }
  return false;
}

Credentials read_credentials_offline(const std::vector<CredentialSource>& servers) {
  Credentials found;
  for (const auto& server : servers)
    found.all.append_range(read_next_certificates(server).all);
  return found;
}

std::string remedy_for(const Credential& credential) {
  if (credential.use == Use::account) return "Renew the account JWT, and push it to the servers.";
  return "Renew the file unless that is done, and run `natsctl reload`.";
}

std::optional<findings::Finding> report_credential(const Credential& credential,
                                                   const cluster::Snapshot& servers,
                                                   const Restarts& restarts) {
  constexpr base::nanoseconds kTimeToRestart = std::chrono::minutes(10);
  constexpr int kShareForRestart = 10;  // of a short lifetime
  const auto now = servers.nodes.at(credential.node).varz->now;
  const auto left = credential.not_after - now;
  const auto lifetime = credential.not_after - credential.not_before;
  const bool is_certificate = credential.use <= Use::gateways;
  const bool is_invalid =
      left <= base::nanoseconds() || (is_certificate && now < credential.not_before);
  const auto at = [&](const findings::Kind& kind) {
    return kind.at(credential.node, describe_expiry(credential, now), remedy_for(credential));
  };

  if ((is_invalid || left < std::min(kTimeToRestart, lifetime / kShareForRestart)) &&
      is_needed_for(restarts, credential, servers))
    return at(kCredentialExpired);
  if (is_invalid && is_certificate && credential.is_next) return at(kCertificateInvalid);
  if (is_invalid || left <= std::min(kExpiryNotice, lifetime / 3))
    return at(findings::kExpiresSoon);
  return std::nullopt;
}

}  // namespace

Credentials fetch_credentials(const std::vector<CredentialSource>& servers,
                              const cluster::Poller& poller,
                              Accounts accounts) {
  constexpr std::size_t kMaxParallelServers = 8;
  auto found = fetch_jwts(servers, poller, accounts);
  const auto fetch = [&](const auto& server) { return fetch_certificates(server, poller); };
  for (const auto& more : base::map_concurrently(servers, kMaxParallelServers, fetch)) {
    found.all.append_range(more.all);
    found.unknown.append_range(more.unknown);
  }
  return found;
}

findings::Findings report_expiry(std::vector<Credential> credentials,
                                 const cluster::Snapshot& now,
                                 const Restarts& restarts) {
  std::ranges::stable_sort(credentials, {}, &Credential::not_after);  // the text shows only a few
  findings::Findings found;
  for (const auto& credential : credentials) {
    if (auto finding = report_credential(credential, now, restarts))
      found.push_back(*std::move(finding));
  }
  return found;
}

findings::Findings check_expiry(const Input& input) {
  const bool is_first_check =
      input.phase == CheckPhase::before_run || input.phase == CheckPhase::before_reload;
  std::vector<CredentialSource> servers;
  Restarts restarts;
  for (const auto& node : input.plan.nodes) {
    const bool is_checked = std::ranges::contains(input.nodes, node.name, &plan::Node::name);
    if (is_checked &&
        (input.phase == CheckPhase::before_rollback || is_restarted(input, node.name)))
      restarts[node.name] =
          input.phase == CheckPhase::before_rollback ? "" : input.plan.release.version;
    const auto* sample = input.now.find(node.name);
    if (!is_checked || sample == nullptr || !sample->varz) continue;
    const auto& config = input.configs.at(node.name);
    servers.push_back({&node,
                       &*sample->varz,
                       config && input.host(node.name) ? &*config : nullptr,
                       input.executors.at(node.name).get()});
  }

  const auto accounts = is_first_check ? Accounts::all : Accounts::system;
  auto [credentials, found] = input.poller != nullptr
                                  ? fetch_credentials(servers, *input.poller, accounts)
                                  : read_credentials_offline(servers);
  // A reload replaces what the servers have loaded, and is the cure (I39). Only a restart that comes
  // with it needs the old route certificates.
  std::erase_if(credentials, [&](const Credential& one) {
    return playbook::operation_of(input.steps).applies_config_edits && !one.is_next &&
           (restarts.empty() || one.use != Use::routes);
  });
  findings::append(found, report_expiry(std::move(credentials), input.now, restarts));
  return found;
}

}  // namespace checks
