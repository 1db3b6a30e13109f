// SPDX-License-Identifier: Apache-2.0
#include "actions/jetstream/meta_peers.h"

#include "actions/jetstream/replicas.h"

#include <fmt/format.h>

namespace actions {

base::Result<void> remove_meta_peer(Context& context, const cluster::MetaPeer& gone) {
  using base::Error;
  using base::ErrorCode;
  using base::Result;
  auto* system = TRY(context.system());
  const auto request = base::Json::object({{"peer", gone.peer.name}, {"peer_id", gone.peer.peer}});
  // Retry until the peer is gone: responses can be lost, and requests fail during an election.
  TRY(retry(context, std::chrono::seconds(30), [&]() -> Result<void> {
    const auto later = context.poller.fetch();
    if (cluster::has_left_meta_group(later, gone.label()) &&
        cluster::has_meta_leader(later, gone.domain))
      return {};
    TRY(system->request("$JS.API.SERVER.REMOVE", request));
    return Error(ErrorCode::timeout, "the server is still a meta group peer");
  }));
  context.add_note("removed " + gone.label());
  return {};
}

base::Result<void> rescue_meta_group(Context& context, const cluster::LostQuorum& group) {
  constexpr int kMaxRequests = 4;
  auto* system = TRY(context.system());
  const std::uint64_t quorum = group.survivors.size();
  // Each request restarts the election, so it is repeated only after that has had its time.
  const base::Wait wait{"waiting for a meta leader to be elected", std::chrono::seconds(15)};
  const auto has_leader = [&] {
    return cluster::has_meta_leader(context.poller.fetch(), group.domain);
  };
  std::string cause;
  for (int request = 0; request < kMaxRequests; ++request) {
    // Every server responds, and one with an empty store refuses, so only the election counts.
    const auto response =
        system->request("$JS.API.META.RESCUE", base::Json::object({{"quorum_needed", quorum}}));
    cause = response ? "no leader was elected" : response.error().what;
    if (!TRY(context.wait_until(wait, has_leader))) continue;
    context.add_note(fmt::format("lowered the meta quorum to {}", quorum));
    return {};
  }
  return base::Error(base::ErrorCode::timeout, "cannot lower the meta quorum: " + cause);
}

}  // namespace actions
