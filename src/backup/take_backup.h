// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "backup/inventory.h"
#include "backup/manifest.h"

namespace backup {

struct BackupRequest {
  fs::path root;  // the backup's own directory
  Inventory inventory;
  Selection selection = {};  // for the manifest
};

// Saves and verifies the streams of the inventory, and returns the manifest. A stream that fails is
// listed in Manifest::left_out. The result is an error only after a cancellation, or if the manifest
// cannot be written.
//
// If `root` has a manifest, its intact streams are kept. An interrupted backup thus continues, and a
// repair can add one stream at a time.
base::Result<Manifest> take_backup(const plan::Plan& plan,
                                   const cluster::Poller& poller,
                                   const BackupRequest& request);

// Returns "3 streams and 5 consumers".
std::string count_contents(const std::vector<SavedStream>& streams);

}  // namespace backup
