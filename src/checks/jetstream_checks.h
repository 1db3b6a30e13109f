// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checks/check.h"

// Preflight checks for JetStream. When checking a recorded snapshot (Input::poller is null), the
// checks cannot query the JetStream API, so they assume that every account is accessible.
namespace checks {

// The note reported for each stream or consumer whose data will be copied to other servers, whether
// to avoid downtime or as part of a move or repair.
extern const findings::Kind kStorageLimit;
extern const findings::Kind kWrongStoreKey;
extern const findings::Kind kStreamCopied;

// The note reported for each stream or consumer that is briefly offline instead of being scaled.
extern const findings::Kind kShortOutage;

// The risk of losing data that is stored only on a JetStream peer that is about to be removed.
// check_repair() reports it once per such peer.
extern const findings::Kind kOnlyReplicaOnPeer;

// The note reported when routes, client URLs or other settings still refer to a removed server.
extern const findings::Kind kStillReferenced;

// Checks that the remaining servers can take over from the server being replaced.
findings::Findings check_replacement(const Input& input);

// Checks that the meta group and every stream and consumer have a leader and all of their peers.
findings::Findings check_jetstream(const Input& input);

// Reports the streams whose replicas differ.
findings::Findings check_damage(const Input& input);

// Checks that damaged streams can be repaired and that dead peers can be removed.
findings::Findings check_repair(const Input& input);

// Reports each stream and consumer with too few replicas to stay available during a restart. The
// finding is a note if natsctl will add replicas or the outage is short, and a risk otherwise. Also
// reports work queue streams that need a leader transfer that natsctl cannot perform.
findings::Findings check_streams(const Input& input);

// Reports streams in which a restart would delete messages that have reached a consumer's
// max_deliver limit.
findings::Findings check_dead_letters(const Input& input);

// Reports the accounts that would exceed a limit if these meta group peers were removed.
findings::Findings check_account_limits(const Input& input, const std::vector<std::string>& peers);

// Reports consumers that a restart would move past messages that they have not delivered.
findings::Findings check_consumers_ahead(const Input& input);

// Checks that the JetStream data of each node is stored outside its container or Pod.
findings::Findings check_store(const Input& input);

// Returns whether the node's server would restart with an empty JetStream store.
bool restarts_without_store(const plan::Node& node,
                            const cluster::Snapshot& now,
                            const config::ServerConfig& config,
                            const platform::Facts& host);

// Checks that the run can make the backup that the plan asks for.
findings::Findings check_backup(const Input& input);

// Checks that a directory on this host has room for streams of this size.
findings::Findings check_backup_space(const std::filesystem::path& directory, std::uint64_t bytes);

// Checks that the run can read the streams selected by policy.jetstream.verify_content.
findings::Findings check_content_verification(const Input& input);

// Reports a note for each account whose stream and consumer leaders natsctl cannot move off a
// server before stopping that server.
findings::Findings check_leaders(const Input& input);

// Reports the streams and consumers that the meta group has assigned, but that no server lists.
// Covers the accounts that natsctl can access.
findings::Findings check_assignments(const Input& input);

// Returns whether the config names a different store than the running server uses.
bool changes_store_dir(const plan::Node& node,
                       const cluster::Snapshot& now,
                       const config::ServerConfig& config);

// Reports servers that use the same store, now or after their restart.
findings::Findings check_shared_stores(const Input& input);

}  // namespace checks
