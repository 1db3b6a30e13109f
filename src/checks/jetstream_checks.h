// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checks/check.h"

// The checks of JetStream and its streams. Those that need the JetStream API assume access to every
// account if the input has no poller.
namespace checks {

// The note for each stream or consumer that the run keeps online, moves or repairs.
extern const findings::Kind kStreamCopied;

// The risk of check_repair() about each peer that the run removes.
extern const findings::Kind kPeerDataLost;

// The note for what still names a server that has left.
extern const findings::Kind kStillReferenced;

// Checks that the other servers can take over from the one that leaves.
findings::Findings check_replacement(const Input& input);

// Checks that the meta group and the groups of all streams and consumers are complete.
findings::Findings check_jetstream(const Input& input);

// Reports the streams whose replicas differ.
findings::Findings check_damage(const Input& input);

// Checks that the damaged streams can be repaired, and that the peers which are gone can be removed.
findings::Findings check_repair(const Input& input);

// Reports each stream and consumer that has too few replicas for a restart: as a note if the run
// keeps it online, and otherwise as a risk. Also reports the work queues whose leader the run would
// have to move, and cannot.
findings::Findings check_streams(const Input& input);

// Reports the streams with messages that have reached max_deliver, if a restart would delete them.
findings::Findings check_dead_letters(const Input& input);

// Checks that the JetStream data of each node is stored outside its container or Pod.
findings::Findings check_store(const Input& input);

// Checks that the run can make the backup that the plan asks for.
findings::Findings check_backup(const Input& input);

// Checks that the run can read the streams of policy.jetstream.verify_content.
findings::Findings check_content_verification(const Input& input);

// Notes the accounts whose leaders natsctl cannot move before a server stops.
findings::Findings check_leaders(const Input& input);

}  // namespace checks
