// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "backup/manifest.h"
#include "backup/stream_client.h"
#include "cluster/io/stream_access.h"

namespace backup {

// Connects to the streams of any account that natsctl has access to. Thread-safe.
class ClusterAccess {
 public:
  ClusterAccess(const plan::Plan& plan, const cluster::Poller& poller) : streams_(plan, poller) {}

  base::Result<cluster::JetStreamApi*> api(const std::string& domain) {
    cluster::RaftGroupView any_group;
    any_group.domain = domain;
    return streams_.api(any_group);
  }

  // REQUIRES: natsctl has access to the stream's account. With a single user, the client would
  // otherwise be in that user's account.
  base::Result<StreamClient> client(const StreamId& stream) {
    auto connection = TRY(TRY(api(stream.domain))->connection_to(stream.account_id));
    return StreamClient(std::move(connection), inboxes_, stream.name);
  }

 private:
  InboxPool inboxes_;
  cluster::StreamAccess streams_;
};

}  // namespace backup
