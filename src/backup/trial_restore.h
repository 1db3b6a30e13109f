// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "backup/open_backup.h"
#include "findings/finding.h"

namespace backup {

// Restores each stream into a throwaway server on this host, compares it with the backup, and deletes
// it again. Returns a finding for each stream that fails.
//
// The server runs `binary`, and listens on the loopback interface with a random password. Its store
// is inside the backup's directory, and needs room for the largest stream. Both go away even if natsctl
// is killed.
base::Result<findings::Findings> try_restore(const OpenedBackup& backup, const fs::path& binary);

}  // namespace backup
