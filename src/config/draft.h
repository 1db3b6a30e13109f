// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "platform/config_files.h"

#include <map>
#include <string>
#include <vector>

namespace config {

// A file that the operator supplies for a reload.
struct SuppliedFile {
  std::string text;
  std::string name = {};             // its path within the directory of --config; otherwise empty
  std::string original_digest = {};  // in a draft: the SHA-256 of the file that was fetched

  // Returns whether someone else has changed the file on the host, which now has this content.
  bool conflicts_with(const std::string& current) const;
};

using SuppliedFiles = std::map<plan::fs::path, SuppliedFile>;  // by path on the host

// A draft is a private directory with the copies of `natsctl reload --edit`. It is a valid path for a
// playbook::FileSource. Servers share one copy of the files that have the same name and content:
//
//   all/users.conf   n1/nats.conf   n2+1/nats.conf   .manifest.json
//
// The manifest maps each file of each node to its copy, and has the digest of what was fetched.
bool is_draft(const plan::fs::path& directory);

// Returns the node's files as they were edited.
base::Result<SuppliedFiles> read_draft(const plan::fs::path& directory, const std::string& node);

using FilesByNode = std::map<std::string, platform::Files>;

enum class DraftState {
  unchanged,  // it equals the files on the hosts, or does not exist
  edited,
  conflict,  // it was edited, and the files on the hosts have changed since they were fetched
};

DraftState compare_draft(const plan::fs::path& directory, const FilesByNode& current);

// Bases the draft on the current files, and returns the paths of its copies. Keeps existing copies.
base::Result<std::vector<std::string>> write_draft(const plan::fs::path& directory,
                                                   const FilesByNode& current);

}  // namespace config
