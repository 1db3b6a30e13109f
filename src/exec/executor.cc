// SPDX-License-Identifier: Apache-2.0
#include "exec/executor.h"

#include "base/text.h"

#include <algorithm>

namespace exec {

namespace {

// Prints the times of the file, and of each symbolic link in its path. Uses the time of the last
// status change too, since mv, cp -p and rsync -t keep an older modification time.
constexpr const char* kChangeTimesScript = R"sh(at=$1
until [ -e "$at" ] || [ "$at" = . ]; do at=$(dirname -- "$at"); done
if [ "$at" != "$1" ]; then
  [ ! -d "$at" ] || [ -x "$at" ] || { echo "$at: permission denied"; exit 1; }
  exit 0
fi
stat -Lc %Y -- "$1" && stat -Lc %Z -- "$1" || exit
while [ -n "$at" ]; do
  [ ! -L "$at" ] || stat -c %Z -- "$at"
  case $at in */*) at=${at%/*} ;; *) at= ;; esac
done)sh";

}  // namespace

base::Result<base::WallTime> Executor::change_time(const plan::fs::path& file) {
  const auto result = TRY(run({{"sh", "-c", kChangeTimesScript, "sh", file.string()}}));
  if (!result.ok()) return base::Error(base::ErrorCode::io, std::string(base::trim(result.output)));
  std::int64_t latest = 0;
  for (const auto& line : base::split(result.output, '\n')) {
    if (const auto seconds = base::parse_int(line)) latest = std::max(latest, *seconds);
  }
  if (latest == 0) return base::Error(base::ErrorCode::not_found, file.string() + ": no such file");
  return base::WallTime(std::chrono::seconds(latest));
}

}  // namespace exec
