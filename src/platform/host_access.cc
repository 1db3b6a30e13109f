// SPDX-License-Identifier: Apache-2.0
#include "platform/host_access.h"

#include "base/text.h"

#include <algorithm>
#include <optional>

namespace platform {

namespace {

// Prints the timestamps of the file and of each symlink in its path. Includes the ctime, because
// mv, cp -p and rsync -t preserve the mtime. A parent directory counts if its ctime differs from
// its mtime, as when it was moved into place.
constexpr const char* kChangeTimesScript = R"sh(export TZ=UTC0; at=$1
until [ -e "$at" ] || [ "$at" = . ]; do at=$(dirname -- "$at"); done
if [ "$at" != "$1" ]; then
  [ ! -d "$at" ] || [ -x "$at" ] || { echo "$at: permission denied"; exit 1; }
  exit 0
fi
stat -Lc %y -- "$1" && stat -Lc %z -- "$1" || exit
while [ -n "$at" ]; do
  [ ! -L "$at" ] || stat -c %z -- "$at"
  times=$(stat -Lc '%y|%z' -- "$at") && [ "${times%|*}" != "${times#*|}" ] && echo "${times#*|}"
  case $at in */*) at=${at%/*} ;; *) at= ;; esac
done)sh";

// Parses "2026-12-26 02:27:30.123456789 +0000". If the file system or `stat` has only whole
// seconds, returns the end of that second.
std::optional<base::WallTime> parse_stat_time(const std::string& line) {
  const auto words = base::split(line, ' ');
  if (words.size() < 2) return std::nullopt;
  const auto time = base::parse_time(words[0] + "T" + words[1] + "Z");
  if (!time) return std::nullopt;
  const bool is_whole_second = std::chrono::floor<std::chrono::seconds>(*time) == *time;
  return is_whole_second ? *time + std::chrono::seconds(1) : *time;
}

}  // namespace

base::Result<base::WallTime> HostAccess::change_time(const plan::fs::path& file) {
  const auto result = TRY(run({{"sh", "-c", kChangeTimesScript, "sh", file.string()}}));
  if (!result.ok()) return base::Error(base::ErrorCode::io, std::string(base::trim(result.output)));
  if (base::trim(result.output).empty())
    return base::Error(base::ErrorCode::not_found, file.string() + ": no such file");
  std::optional<base::WallTime> latest;
  for (const auto& line : base::split(result.output, '\n'))
    latest = std::max(latest, parse_stat_time(line));
  if (!latest)
    return base::Error(base::ErrorCode::io, "unexpected output from stat: " + result.output);
  return *latest;
}

}  // namespace platform
