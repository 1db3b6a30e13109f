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
  std::string name = {};             // path relative to the --config directory, if any
  std::string original_digest = {};  // drafts only: SHA-256 of the file when it was fetched

  // Returns whether someone else changed the file on the host after natsctl fetched a copy for
  // editing. `current` is the file's current content on the host.
  bool conflicts_with(const std::string& current) const;
};

using SuppliedFiles = std::map<plan::fs::path, SuppliedFile>;  // by path on the host

// Reads the files of a --config option. A single file replaces the node's config, and the files in a
// directory are placed relative to the config's directory. Follows symlinks.
base::Result<SuppliedFiles> read_supplied_files(const plan::Node& node, const std::string& path);

// Extracts the JWT from the lines that nsc writes around it. Returns an empty string if there is none.
std::string extract_jwt(const std::string& text);

// Returns whether `directory` is a draft: a private directory holding the working copies for
// `natsctl reload --edit`. A draft can be used as a playbook::FileSource path. Files with the same
// name and content on several servers share one copy:
//
//   1-n1-nats.conf   2-all-users.conf   3-n2+1-nats.conf   .manifest.json
//
// The names are flat and generated, because editors and their plugins act on files such as
// .git/config, and the server's user chooses the paths on the host (invariant I30).
// The manifest maps each node's files to their copies and records the original checksums.
bool is_draft(const plan::fs::path& directory);

// Reads the node's config files, including any edits, from the `natsctl reload --edit` working
// copies in `directory`.
base::Result<SuppliedFiles> read_draft(const plan::fs::path& directory, const std::string& node);

// Fetches the node's config and the files that it includes, either on the host or in the draft in
// `directory`, which need not exist. Certificates and keys are not fetched. The config may be
// invalid; includes after the first error are found once the draft has fixed that error.
base::Result<platform::Files> fetch_editable_files(const plan::fs::path& directory,
                                                   const plan::Node& node);

using FilesByNode = std::map<std::string, platform::Files>;

enum class DraftState {
  unchanged,  // the draft matches the files on the hosts, or does not exist
  edited,
  conflict,  // both the draft and the files on the hosts have changed since the fetch
};

DraftState compare_draft(const plan::fs::path& directory, const FilesByNode& current);

// Writes editable copies of the `current` config files to `directory`, and returns their paths.
// Copies left by an earlier editing session are kept, and `current` becomes the new baseline for
// detecting conflicts.
base::Result<std::vector<std::string>> write_draft(const plan::fs::path& directory,
                                                   const FilesByNode& current);

}  // namespace config
