// SPDX-License-Identifier: Apache-2.0
#include "gates/unhealthy_assets.h"

#include "base/text.h"
#include "cluster/healthz_assets.h"
#include "cluster/raft_groups.h"
#include "cluster/restart_risks.h"

#include <algorithm>
#include <map>

#include <fmt/core.h>

namespace gates {

const findings::Kind kAccountUnhealthy(
    {.id = "account-unhealthy",
     .severity = findings::Severity::risk,
     .why = "The account's streams are not verified and may be offline after a restart.",
     .explanation = "The account has streams, but the servers cannot look it up, usually because "
                    "its JWT has expired or was deleted. This makes /healthz fail even though all "
                    "other accounts work. If you accept this risk, natsctl treats the account's "
                    "streams as unhealthy (stream-unhealthy). This applies only to accounts that "
                    "were unhealthy before the run. Any other failure still stops the run.",
     .source = "https://github.com/nats-io/nats-server/issues/8084"});

std::string name_of_account(const std::string& account, const cluster::Snapshot& now) {
  for (const auto& [node, sample] : now.nodes) {
    if (!sample.jetstream) continue;
    const auto& listed = sample.jetstream->jsz.account_details;
    const auto at = std::ranges::find(listed, account, &nats::AccountDetail::id);
    if (at != listed.end()) return at->name;
  }
  return account;
}

bool serves_clients(const nats::Healthz& health) {
  return health.ok() || !cluster::find_unhealthy_assets(health).empty();
}

nats::Healthz without_accepted(nats::Healthz health, const findings::Acceptances& accepted) {
  const auto is_accepted = [&](const std::string& asset) {
    return accepted.covers(cluster::kStreamUnhealthy.id, asset);
  };
  const auto assets = cluster::find_unhealthy_assets(health);
  if (std::ranges::none_of(assets, is_accepted)) return health;
  if (std::ranges::all_of(assets, is_accepted)) return {.status = "ok"};
  auto others = base::Json::array();
  for (const auto& error : health.errors->items()) {
    if (!is_accepted(cluster::asset_path_of_entry(error))) others.push(error);
  }
  health.error = others.items().front()["error"].text();
  health.errors = std::move(others);
  return health;
}

bool can_ignore_unready_peers(const std::map<std::string, bool>& is_peer_ready,
                              const cluster::Snapshot& now,
                              const findings::Acceptances& accepted) {
  std::size_t ready = 0;
  for (const auto& [peer, is_ready] : is_peer_ready) {
    const auto* sample = now.find(peer);
    const bool is_explained = sample != nullptr && sample->healthz && !sample->healthz->ok() &&
                              without_accepted(*sample->healthz, accepted).ok();
    if (!is_ready && !is_explained) return false;
    if (is_ready) ++ready;
  }
  return ready > 0 && ready < is_peer_ready.size();
}

bool is_about_stream_health(const findings::Finding& finding) {
  return finding.id == cluster::kStreamUnhealthy.id || finding.id == cluster::kStreamDamaged.id ||
         finding.id == kAccountUnhealthy.id;
}

void tolerate_unhealthy_streams(findings::Acceptances& accepted,
                                const findings::Findings& found,
                                const cluster::Snapshot& now) {
  for (const auto& note : found) {
    if (note.severity == findings::Severity::note && is_about_stream_health(note))
      accepted.add(findings::entry_for(note));
  }
  for (const auto& risk : findings::with_id(found, kAccountUnhealthy.id)) {
    if (findings::blocks(risk, accepted)) continue;
    for (const auto& account : {risk.subject, name_of_account(risk.subject, now) + "/*"})
      accepted.add(findings::entry_for(cluster::kStreamUnhealthy.at(account, {})));
  }
}

bool are_forming(const std::vector<std::string>& assets, const cluster::Sample& sample) {
  if (assets.empty() || !sample.jetstream) return false;
  const cluster::Snapshot alone{{{sample.node, sample}}};
  std::map<std::string, bool> is_forming;  // by path
  for (const auto& [key, group] : cluster::raft_groups(alone))
    is_forming[group.path()] = group.is_forming();
  // /jsz is polled less often. An asset missing from it is new, unless it was already unhealthy at
  // that poll.
  const auto& earlier = sample.jetstream->healthz;
  auto missed = earlier ? cluster::find_unhealthy_assets(*earlier) : std::vector<std::string>();
  std::ranges::sort(missed);
  return std::ranges::all_of(assets, [&](const std::string& asset) {
    if (const auto at = is_forming.find(asset); at != is_forming.end()) return at->second;
    return earlier && !std::ranges::binary_search(missed, asset);
  });
}

}  // namespace gates
