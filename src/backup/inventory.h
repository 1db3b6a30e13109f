// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "backup/manifest.h"
#include "cluster/io/stream_access.h"
#include "findings/finding.h"

#include <cstdint>
#include <vector>

// Decides what a backup will contain.
namespace backup {

extern const findings::Kind kNotBackedUp;   // the servers cannot do it
extern const findings::Kind kBackupFailed;  // it is possible, but has not worked

inline constexpr const char* kHowToGetAccess =
    "Pass a user of that account with --user, or in operator mode a directory with a credentials "
    "file for each account with --creds.";

struct SourceStream {
  StreamId id = {};
  std::string version = {};  // of its leader's server
  std::uint64_t bytes = 0;
  bool replaces_messages = false;  // see comparison.h
  bool has_origin = false;         // it is a mirror, or has sources
};

SourceStream describe_source(const cluster::RaftGroupView& stream, const cluster::Snapshot& now);

struct Inventory {
  std::vector<SourceStream> streams = {};
  findings::Findings left_out = {};
  // The consumers of `streams` that their snapshots will leave out.
  findings::Findings unsupported_consumers = {};
  bool lacks_access = false;  // access to every account would shorten `left_out`

  std::uint64_t bytes() const;
};

// Returns a kNotBackedUp for the stream, or for each of its consumers, that a snapshot cannot hold.
findings::Findings find_unsupported(const cluster::RaftGroupView& stream,
                                    const cluster::Snapshot& now);

findings::Finding memory_consumer_finding(const std::string& path);

// Finds the selected streams, including those whose servers are down. Returns ErrorCode::invalid if
// an entry of `selection` matches none.
base::Result<Inventory> take_inventory(const plan::Plan& plan,
                                       const cluster::Poller& poller,
                                       const cluster::Snapshot& now,
                                       const Selection& selection = {});

}  // namespace backup
