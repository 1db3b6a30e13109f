// SPDX-License-Identifier: Apache-2.0
#include "platform/host/process_record.h"

#include "base/files.h"
#include "base/json.h"
#include "platform/host/release_store.h"

namespace platform {

namespace {

fs::path record_file(const fs::path& dir) {
  return dir / kRecord;
}

}  // namespace

base::Result<std::optional<ProcessRecord>> read_record(const fs::path& dir) {
  std::error_code failed;
  if (!fs::exists(record_file(dir), failed)) return std::optional<ProcessRecord>();
  const auto text = TRY(base::read_file(record_file(dir)));
  auto parsed = base::Json::parse(text);
  if (!parsed) return std::move(parsed).error().in(record_file(dir).string());
  const auto& json = *parsed;
  ProcessRecord record;
  record.id.pid = static_cast<int>(json["pid"].integer());
  record.id.start_ticks = json["start_ticks"].unsigned_integer();
  record.release = json["release"].text();
  return std::optional(std::move(record));
}

base::Result<void> write_record(const fs::path& dir, const ProcessRecord& record) {
  const auto json = base::Json::object({{"pid", record.id.pid},
                                        {"start_ticks", record.id.start_ticks},
                                        {"release", record.release}});
  TRY(create_shared_directory(dir));
  return base::write_file(record_file(dir), json.dump_pretty() + "\n");
}

}  // namespace platform
