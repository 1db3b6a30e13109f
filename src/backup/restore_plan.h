// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "backup/destination.h"
#include "backup/open_backup.h"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

// Decides what a restore does with each stream of a backup. No I/O.
namespace backup {

struct ConfigChanges {
  int replicas = 0;              // 0: as in the backup
  bool drops_placement = false;  // ignores the cluster and tags in the streams' configs
};

enum class Treatment {
  create,
  recreate,  // an interrupted upload has left something that blocks the next; see leftover.h
  verify,    // an interrupted restore has created the stream, but not verified it
  keep,      // the stream exists, and is not touched
};

struct PlannedStream {
  const OpenedStream* source = nullptr;
  std::shared_ptr<const TargetAccount> account = {};  // null in a trial restore
  base::Json config = {};                             // with the changes applied
  Treatment treatment = Treatment::create;

  StreamId target() const;
  int replicas() const;

  bool is_uploaded() const {
    return treatment == Treatment::create || treatment == Treatment::recreate;
  }

  // Returns the changes to the archive that let its consumers follow a new replica count.
  std::vector<Patch> patches() const;
};

// A restore of one stream that this machine has begun, and not finished.
struct EarlierAttempt {
  std::optional<base::Time> upload_began = {};  // unset once the servers have confirmed the upload
};

using FindAttempt = std::function<std::optional<EarlierAttempt>(const PlannedStream&)>;

struct RestorePlan {
  std::vector<PlannedStream> streams = {};  // they point into the backup
  findings::Findings findings = {};
};

base::Json apply_changes(base::Json config, const ConfigChanges& changes);

RestorePlan plan_restore(const OpenedBackup& backup,
                         const Destination& destination,
                         const ConfigChanges& changes,
                         const FindAttempt& find_attempt);

}  // namespace backup
