// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checks/check.h"

// Preflight checks for JetStream. If the input has no poller, checks that need the JetStream API
// assume that every account is accessible.
namespace checks {

// The note for each stream or consumer that the run keeps online, moves or repairs.
extern const findings::Kind kStreamCopied;

// The risk that check_repair() reports for each peer to be removed.
extern const findings::Kind kPeerDataLost;

// The note for leftover references to a removed server, such as routes and client URLs.
extern const findings::Kind kStillReferenced;

// Checks that the remaining servers can take over from the server being replaced.
findings::Findings check_replacement(const Input& input);

// Checks that the meta group and every stream and consumer have a leader and all of their peers.
findings::Findings check_jetstream(const Input& input);

// Reports the streams whose replicas differ.
findings::Findings check_damage(const Input& input);

// Checks that damaged streams can be repaired and that dead peers can be removed.
findings::Findings check_repair(const Input& input);

// Reports each stream and consumer with too few replicas to stay available during a restart: as a
// note if the run will scale it up, otherwise as a risk. Also reports work queues that need a
// leader transfer that natsctl cannot perform.
findings::Findings check_streams(const Input& input);

// Reports the streams with messages that have reached max_deliver, if a restart would delete them.
findings::Findings check_dead_letters(const Input& input);

// Checks that the JetStream data of each node is stored outside its container or Pod.
findings::Findings check_store(const Input& input);

// Checks that the run can make the backup that the plan asks for.
findings::Findings check_backup(const Input& input);

// Checks that the run can read the streams selected by policy.jetstream.verify_content.
findings::Findings check_content_verification(const Input& input);

// Notes the accounts whose leaders natsctl cannot move before a server stops.
findings::Findings check_leaders(const Input& input);

}  // namespace checks
