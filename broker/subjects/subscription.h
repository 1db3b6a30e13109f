// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/subjects/subject_set.h"

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

namespace broker {

class ConnectionHandle;      // dispatch/connection_handle.h
struct ActiveServiceImport;  // accounts/active_service_import.h
struct ImportedStream;       // accounts/account_rules.h

// Interest in a subject, and the destination of matching messages. Owned by the session that
// created it, by the sublist of its account, and by match caches until the generation changes.
//
// Threads: the plain members, except `list_index`, are immutable after insertion; the atomics may
// be modified by any thread.
struct Subscription {
  enum class Kind : std::uint8_t {
    local,    // a local client
    routed,   // interest of a route: one per subject and queue
    leaf,     // interest of a leaf connection: one per subject and queue
    service,  // a service import that is propagated to leaf nodes only
    hidden,   // local, and not propagated to other servers
  };

  std::string subject = {};  // may contain wildcards
  std::string queue = {};    // empty: not a queue subscription
  std::string sid = {};      // the client's subscription ID; empty for routes
  Kind kind = Kind::local;
  std::shared_ptr<ConnectionHandle> to = {};

  // If set, matching messages are forwarded to another account instead of a connection, and `to` is
  // null.
  std::shared_ptr<const ActiveServiceImport> service_import = {};

  // For shadow subscriptions, which are in the sublist of the exporting account: translates the
  // subjects of the stream for the client's account.
  std::shared_ptr<const ImportedStream> imported = {};

  // Subjects that match a wildcard subscription but that the client may not receive; null: none.
  std::shared_ptr<const SubjectSet> except = {};

  // For subscriptions from other servers: the leaf node cluster they originated in, if any.
  std::string origin = {};

  // The number of queue group members behind this route or leaf connection. When a client
  // disconnects, holds the number of members removed together with this subscription. Changing it
  // does not increment the sublist's generation.
  std::atomic<std::int32_t> weight{1};

  std::uint32_t list_index = 0;  // index in the sublist's list; guarded by the sublist's lock

  std::atomic<std::int64_t> delivered{0};
  std::atomic<std::int64_t> max{0};  // max number of messages since the start; 0: no limit
  std::atomic<bool> closed{false};   // unsubscribed; may still be in match caches
};

using SubscriptionPtr = std::shared_ptr<Subscription>;

}  // namespace broker
