// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "backup/archive_input.h"
#include "base/json.h"
#include "nats/jetstream.h"

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

// Finds out what the snapshot of a stream contains. The input is untrusted. No I/O.
namespace backup {

enum class ArchiveFormat {
  tar,       // the files of the store; see tar_archive.h
  messages,  // message by message, from 2.15 on; see message_archive.h
};

// Replaces decompressed bytes of an archive with as many others.
struct Patch {
  std::uint64_t offset = 0;
  std::string bytes = {};
};

struct ArchivedConsumer {
  bool is_durable = false;
  bool expires = false;  // the server deletes it when it is idle
  int replicas = 0;      // 0: those of the stream
  std::string deliver_subject = {};
  nats::SequencePair ack_floor = {};
  nats::SequencePair delivered = {};
  std::vector<Patch> inherit_replicas = {};  // these set `replicas` to 0
};

struct ArchiveContents {
  ArchiveFormat format = ArchiveFormat::tar;
  // The messages within the sequences of Scan::state. A tar archive may still have deleted ones.
  std::uint64_t messages = 0;
  // A tar archive may reach beyond Scan::state, because its last block is read last.
  std::uint64_t last_seq = 0;
  std::uint64_t largest_message = 0;  // headers and payload; 0 for a tar archive
  std::map<std::string, ArchivedConsumer> consumers = {};
  CutPoint end_of_entries = {};  // only for a tar archive
  Checksum checksum = {};
};

struct Scan {
  std::string stream;
  nats::StreamState state;  // as the server reported it at the start of the snapshot
  // Whether to verify the checksum of each message. The server does that for a message archive.
  bool checks_messages = true;
  std::function<void(std::string_view)> on_subject = nullptr;  // called for each message
};

// Reads the whole archive. Fails if it is damaged or incomplete, belongs to a different stream, or has
// an entry that no server writes.
base::Result<ArchiveContents> scan_archive(ArchiveInput& input, const Scan& scan);

// Returns the archive with `patches` applied, without compression. `input` must outlive the result.
ReadChunk read_with_patches(ArchiveInput& input, std::vector<Patch> patches);

// Returns whether a stream or consumer can have this name. Such a name is safe as a token of a subject.
// Source: nats-server server/jetstream.go, isValidName
bool is_valid_name(std::string_view name);

// Read the JSON objects of the JetStream API.
nats::StreamState parse_state(const base::Json& state);
nats::SequencePair parse_sequences(const base::Json& pair);

// The rest is shared by the two formats.

base::Error invalid_archive(const std::string& cause);

// Reads an entry that is no message, and so must be small.
base::Result<std::string> read_small_entry(ArchiveInput& input, std::uint64_t size);

// Reads one of Go's unsigned varints, byte by byte.
template <class ReadByte>
base::Result<std::uint64_t> read_varint(const ReadByte& read_byte) {
  std::uint64_t value = 0;
  for (unsigned shift = 0; shift < 64; shift += 7) {
    const auto byte = static_cast<unsigned char>(TRY(read_byte()));
    value |= std::uint64_t{byte & 0x7FU} << shift;
    if (byte < 0x80) return value;
  }
  return invalid_archive("a number is too large");
}

// Returns whether each key is lower-case ASCII, and so are those of the nested objects that natsctl
// checks. The server ignores the case of keys, and could otherwise read a setting that natsctl has not.
bool has_plain_keys(const base::Json& config);

// Records a consumer's `config`. `text` is the entry that contains it, and starts at `offset`.
base::Result<void> read_consumer_config(ArchivedConsumer& consumer,
                                        const base::Json& config,
                                        std::string_view text,
                                        std::uint64_t offset);

}  // namespace backup
