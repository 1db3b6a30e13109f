// SPDX-License-Identifier: Apache-2.0
#include "platform/resources.h"

#include "base/text.h"

#include <algorithm>

namespace platform {

namespace {

// Arguments: PID DIRECTORY OTHER. Uses the server's root directory, /proc/PID/root, if it is
// accessible. For a missing directory, uses its nearest existing parent. The search for an
// encryption key skips the Raft logs of consumers, of which there may be thousands.
constexpr const char* kResourcesScript = R"sh(
existing() { at=$1; while [ ! -e "$at" ]; do at=$(dirname "$at"); done; echo "$at"; }
case $2 in
  /*) root=/proc/$1/root; [ -e "$root/" ] || root=; directory=$root$2 ;;
  *) directory=/proc/$1/cwd/$2 ;;
esac
[ -d "$directory" ] && find "$directory/" -maxdepth 5 -path '*/_js_/C-*' -prune -o -name meta.key -print 2>/dev/null |
  head -n 1 | sed 's/.*/encrypted 1/'
directory=$(existing "$directory")
df -Pk "$directory/." 2>/dev/null | awk 'NR == 2 {print "free", $4}'
[ "$(stat -c %d "$directory/.")" = "$(stat -c %d "$(existing "$3")/.")" ] && echo shared 1
awk '/^Max open files/ {print "max-files", $5}' "/proc/$1/limits" 2>/dev/null
files=$(ls "/proc/$1/fd" 2>/dev/null | wc -l)
[ "$files" -gt 0 ] && echo "files $files"
while IFS=: read -r id names group; do
  case $id:$names in
    0:) base=/sys/fs/cgroup file=memory.max ;;
    *:memory) base=/sys/fs/cgroup/memory file=memory.limit_in_bytes ;;
    *) continue ;;
  esac
  while :; do
    [ -r "$base$group/$file" ] && echo "memory $(cat "$base$group/$file")"
    case $group in /?*) group=${group%/*} ;; *) break ;; esac
  done
done 2>/dev/null <"/proc/$1/cgroup"
:
)sh";

// cgroups v1 reports a value above this instead of "max".
constexpr std::uint64_t kUnlimited = std::uint64_t{1} << 60U;

}  // namespace

base::Command resources_command(int pid,
                                const std::filesystem::path& directory,
                                const std::filesystem::path& other) {
  base::Command command;
  command.argv = {"sh",
                  "-c",
                  kResourcesScript,
                  "natsctl",
                  std::to_string(pid),
                  directory.string(),
                  other.string()};
  return command;
}

Resources read_resources(const std::string& output) {
  Resources resources;
  for (const auto& line : base::split(output, '\n')) {
    const auto space = line.find(' ');
    if (space == std::string::npos) continue;
    const auto name = line.substr(0, space);
    const auto number = base::parse_int(line.substr(space + 1));
    if (!number || *number < 0) continue;  // "max", "unlimited"
    const auto value = static_cast<std::uint64_t>(*number);
    if (name == "free") resources.free_bytes = 1024 * value;
    if (name == "shared") resources.shares_disk = true;
    if (name == "encrypted") resources.has_encrypted_streams = true;
    if (name == "files") resources.open_files = value;
    if (name == "max-files") resources.max_open_files = value;
    if (name == "memory" && value < kUnlimited)
      resources.max_memory = std::min(value, resources.max_memory.value_or(value));
  }
  return resources;
}

}  // namespace platform
