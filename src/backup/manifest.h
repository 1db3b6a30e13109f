// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "backup/archive.h"
#include "findings/finding.h"

#include <filesystem>
#include <map>
#include <string>
#include <vector>

// The layout of a backup, and its table of contents:
//
//   manifest.json
//   [DOMAIN/]ACCOUNT/STREAM/backup.json    the config and state, as the nats CLI writes them
//   [DOMAIN/]ACCOUNT/STREAM/stream.tar.s2  the archive, in either format
//
// Source: nats-io/jsm.go snapshots.go
namespace backup {

namespace fs = std::filesystem;

inline constexpr int kManifestFormat = 1;
inline constexpr const char* kManifestFile = "manifest.json";
inline constexpr const char* kDescriptionFile = "backup.json";
inline constexpr const char* kArchiveFile = "stream.tar.s2";

struct StreamId {
  std::string domain = {};
  std::string account = {};     // its name; see cluster::AccountNames
  std::string account_id = {};  // the public key in operator mode, otherwise the name
  std::string name = {};

  std::string path() const { return account.empty() ? name : account + "/" + name; }

  // Returns the stream's directory in the backup `root`. No name can lead outside of it.
  fs::path directory_in(const fs::path& root) const;

  auto operator<=>(const StreamId&) const = default;
};

// The streams that the operator has selected. An empty list selects everything.
struct Selection {
  std::vector<std::string> accounts = {};  // names or IDs
  std::vector<std::string> streams = {};   // as for plan::matches_asset()

  bool covers(const StreamId& stream) const;

  // Returns an error for the first entry that matches none of `all`. `place` is "the cluster" or "the
  // backup".
  base::Result<void> check(const std::vector<StreamId>& all, const std::string& place) const;
};

struct SavedStream {
  StreamId id = {};
  ArchiveFormat format = ArchiveFormat::tar;
  std::string version = {};      // of the server that wrote the archive
  nats::StreamState state = {};  // at the start of the snapshot
  // The least that a restore brings back. It is below `state.messages` if the stream has removed
  // messages during the snapshot.
  std::uint64_t messages = 0;
  std::map<std::string, nats::SequencePair> ack_floors = {};  // of the durable consumers
  std::uint64_t archive_bytes = 0;
  std::string archive_sha256 = {};
  std::string description_sha256 = {};

  bool operator==(const SavedStream&) const = default;
};

struct Manifest {
  std::string natsctl = {};  // its version
  std::string cluster = {};
  base::WallTime started = {};
  bool is_finished = false;                         // false after an interruption
  std::map<std::string, std::string> servers = {};  // their versions, by name
  Selection selection = {};
  std::vector<SavedStream> streams = {};
  findings::Findings left_out = {};  // only `id`, `subject` and `what` are stored
};

base::Json to_json(const Manifest& manifest);

// Fails if the text is not a manifest, has a newer format, or names an impossible stream.
base::Result<Manifest> parse_manifest(std::string_view text);

// Returns ErrorCode::not_found if the directory has no manifest.
base::Result<Manifest> read_manifest(const fs::path& root);
base::Result<void> write_manifest(const fs::path& root, const Manifest& manifest);

// Reads a manifest.json or backup.json.
base::Result<std::string> read_json_text(const fs::path& file);

std::map<std::string, nats::SequencePair> durable_ack_floors(const ArchiveContents& contents);

}  // namespace backup
