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

std::optional<EarlierAttempt> RestoreMarks::find(const PlannedStream& stream) const {
  const auto text = base::read_file(file_of(stream));
  if (!text) return std::nullopt;
  const auto began = base::parse_time(*text);
  if (!began) return EarlierAttempt();
  return EarlierAttempt{base::current_clock().now() - (base::wall_now() - *began)};
}

base::Result<void> RestoreMarks::begin_upload(const PlannedStream& stream) const {
  return base::write_file(
      file_of(stream), base::format_time(base::wall_now()), base::FileMode::secret);
}

void RestoreMarks::end_upload(const PlannedStream& stream) const {
  std::error_code failure;
  fs::resize_file(file_of(stream), 0, failure);
}

void RestoreMarks::remove(const PlannedStream& stream) const {
  std::error_code failure;
  fs::remove(file_of(stream), failure);
}

}  // namespace backup
