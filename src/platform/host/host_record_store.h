// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"
#include "platform/record_store.h"

#include <memory>

// Stores a server's run record on its host, in /var/tmp/natsctl-PORT@ADDRESS.RANDOM/record.
// /var/tmp is the only location that is durable, shared by all users, and writable without root.
// Implemented by record.sh. The history is in /var/tmp/natsctl.history-PORT@ADDRESS.RANDOM/record.
//
// Anyone can create files in /var/tmp, so the directory name has a random suffix, and a directory
// is trusted only if it is owned by root or by whoever controls the server:
//
//   a process     its user; while it is down, its last user or the owner of its config
//   a user unit   its user
//   a container   the owner and group of the Docker or Podman socket
//
// Root accesses the record as that user. The user can therefore take over a run that root started,
// but cannot redirect root's writes.
namespace platform {

// Returns the run record store for a server that runs as a plain process or systemd unit. The store
// has its own connection to the host. No I/O.
std::unique_ptr<RecordStore> make_process_record_store(const plan::Node& node,
                                                       Document document = Document::run);

// Returns the run record store for a containerized server. `socket` is the path of the Docker or
// Podman socket on the container's host.
std::unique_ptr<RecordStore> make_container_record_store(const plan::ExecutorSpec& spec,
                                                         const plan::fs::path& socket,
                                                         Document document = Document::run);

}  // namespace platform
