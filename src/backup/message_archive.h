// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "backup/archive.h"

// The snapshot format of 2.15 and later. After the magic bytes, each entry has five varints (name
// size, time, sequence, header size, payload size), the name, the headers and the payload:
//
//   state.json       the stream's state
//   consumers/NAME   the config and state of each consumer
//   SUBJECT          each message
//   (no name)        the end
//
// Source: nats-server server/stream_backup.go, server/archive/archive.go
namespace backup {

inline constexpr std::string_view kMessageArchiveMagic = "NATSARC1";

base::Result<ArchiveContents> scan_message_archive(ArchiveInput& input, const Scan& scan);

}  // namespace backup
