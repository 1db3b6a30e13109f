// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "backup/open_backup.h"
#include "cluster/io/poller.h"
#include "plan/plan.h"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

// Finds out what a cluster has in the accounts that a backup is restored into.
namespace backup {

struct ExistingStream {
  std::optional<nats::StreamState> state = {};  // unset if it has no leader
  std::vector<std::string> subjects = {};
};

struct TargetAccount {
  std::string domain = {};
  std::string name = {};
  std::string id = {};
  base::Json info = {};  // its usage and limits, from $JS.API.INFO
  std::map<std::string, ExistingStream> streams = {};
};

using FoundAccount = base::Result<std::shared_ptr<const TargetAccount>>;

struct Destination {
  cluster::Snapshot now = {};
  std::map<StreamId, FoundAccount> accounts = {};  // for each stream of the backup
  bool lacks_access = false;  // an account might be found with access to all of them
};

// A stream goes to the account with the same ID, or to `into_account` if that is set. A name is enough
// only if the backup has no public key for the account.
Destination survey_destination(const plan::Plan& plan,
                               cluster::Poller& poller,
                               const OpenedBackup& backup,
                               const std::string& into_account);

}  // namespace backup
