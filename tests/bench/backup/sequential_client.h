// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/system/backup/account_client.h"

#include <filesystem>

// The baseline: backs up and restores an account as the nats CLI does. It handles one stream at a time,
// waits for the response to each 64 KiB chunk of a restore, and verifies nothing.
// Source: nats-io/jsm.go snapshots.go
namespace bench {

void back_up_sequentially(backup_test::AccountClient& client, const std::filesystem::path& root);
void restore_sequentially(backup_test::AccountClient& client, const std::filesystem::path& root);

}  // namespace bench
