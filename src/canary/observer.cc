// SPDX-License-Identifier: Apache-2.0
#include "canary/observer.h"

#include "cluster/io/leaders.h"
#include "cluster/temp_node_access.h"

#include <algorithm>

namespace canary {

namespace {

constexpr std::size_t kMaxAccounts = 64;  // each takes a connection
constexpr std::size_t kMaxQueuedCalls = 100'000;

}  // namespace

base::Result<void> Observer::subscribe_to_account(const cluster::RaftGroupView& stream,
                                                  const cluster::Snapshot& servers) {
  if (!apis_.contains(stream.domain))
    apis_.emplace(stream.domain, cluster::open_api(plan_, poller_, servers, stream.domain));
  auto& api = apis_.at(stream.domain);
  if (!api) return api.error();
  if (!TRY(api->has(stream)))
    return base::Error(base::ErrorCode::refused, "the stream is in a different account");
  return api->subscribe(stream.account,
                        kApiAdvisorySubject,
                        [inbox = inbox_, account = stream.account](const net::Message& message) {
                          auto call = parse_api_advisory(account, message.data);
                          const std::lock_guard lock(inbox->mutex);
                          if (call && inbox->calls.size() < kMaxQueuedCalls)
                            inbox->calls.push_back(*std::move(call));
                        });
}

void Observer::subscribe(const std::string& busy_node) {
  const auto now = poller_.latest();
  const auto* temp = plan_.temp_node ? now.find(plan_.temp_node->node.name) : nullptr;
  const bool has_temp_node = temp && cluster::gives_access(*temp);
  const auto route = has_temp_node ? temp->varz->server_id : busy_node;
  if (std::exchange(route_, route) == route) return;
  apis_.clear();
  unobserved_.clear();
  auto servers = now;
  // A server logs an error for each failed authentication.
  std::erase_if(servers.nodes, [&](const auto& entry) {
    const auto& [node, sample] = entry;
    if (has_temp_node)
      return !cluster::gives_access(sample) &&
             !cluster::is_domain_of_temp_node(plan_, now, cluster::domain_of(sample));
    return node == busy_node ||
           (sample.varz && (sample.varz->auth_required || sample.varz->tls_required) &&
            plan_.auth.empty());
  });
  std::set<std::pair<std::string, std::string>> accounts;
  for (const auto& [key, group] : cluster::raft_groups(now)) {
    if (!accounts.emplace(group.domain, group.account).second) continue;
    if (accounts.size() > kMaxAccounts || !subscribe_to_account(group, servers))
      unobserved_.insert(group.account);
  }
}

void Observer::unsubscribe() {
  apis_.clear();
  route_.reset();
}

void Observer::update(const cluster::Baseline& before, const std::string& release) {
  std::unique_lock lock(inbox_->mutex);
  auto calls = std::exchange(inbox_->calls, {});
  lock.unlock();
  for (auto& call : calls)
    analysis.add_call(std::move(call));
  analysis.observe(poller_.latest(), before, release);
  analysis.add_stalls(flows_.stalls());
}

}  // namespace canary
