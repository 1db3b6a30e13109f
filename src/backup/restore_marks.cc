// SPDX-License-Identifier: Apache-2.0
#include "backup/restore_marks.h"

#include "base/digest.h"
#include "base/files.h"
#include "base/ownership.h"
#include "base/text.h"

namespace backup {

RestoreMarks::RestoreMarks(fs::path directory, const plan::Plan& plan)
    : directory_(std::move(directory)) {
  for (const auto& node : plan.nodes)
    servers_ += node.client.text() + " ";
}

fs::path RestoreMarks::file_of(const PlannedStream& stream) const {
  const auto target = stream.target();
  const auto& archive = stream.source->saved.archive_sha256;
  return directory_ /
         base::sha256(
             base::join({servers_, target.domain, target.account_id, target.name, archive}, "\n"));
}

base::Result<base::FileLock> RestoreMarks::lock() const {
  TRY(base::create_own_directory(directory_));
  auto taken = base::FileLock::take(directory_ / (base::sha256(servers_) + ".lock"));
  if (taken || taken.error().code != base::ErrorCode::refused) return taken;
  return base::Error(base::ErrorCode::refused,
                     "another natsctl restore is working on this cluster; wait for it");
}

bool RestoreMarks::has(const PlannedStream& stream) const {
  std::error_code failure;
  return fs::exists(file_of(stream), failure);
}

base::Result<void> RestoreMarks::add(const PlannedStream& stream) const {
  TRY(base::AppendFile::open(file_of(stream)));
  return {};
}

void RestoreMarks::remove(const PlannedStream& stream) const {
  std::error_code failure;
  fs::remove(file_of(stream), failure);
}

}  // namespace backup
