// SPDX-License-Identifier: Apache-2.0
#include "actions/jetstream/meta_peers.h"

#include "actions/jetstream/replicas.h"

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

}  // namespace actions
