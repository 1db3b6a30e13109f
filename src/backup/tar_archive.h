// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "backup/archive.h"

// The snapshot format before 2.15, which later releases restore too: a tar archive of the store.
//
//   meta.inf, meta.sum                  the stream's config and its checksum
//   msgs/N.blk                          the message blocks, followed by their indexes
//   obs/NAME/{meta.inf,meta.sum,o.dat}  the config, its checksum and the state of each consumer
//   errors.txt                          why the server gave up
//
// The server unpacks the entries in order, so a later one overwrites an earlier one of the same name.
// Source: nats-server server/filestore.go, streamSnapshot; server/stream.go, RestoreStream
namespace backup {

base::Result<ArchiveContents> scan_tar_archive(ArchiveInput& input, const Scan& scan);

// Returns the entries for the config of a consumer. `info` is its CONSUMER.INFO.
std::string consumer_config_entries(const std::string& stream, const base::Json& info);

// Returns the entry for the state of a consumer that continues after `ack_floor`.
std::string consumer_state_entry(const std::string& consumer, const nats::SequencePair& ack_floor);

}  // namespace backup
