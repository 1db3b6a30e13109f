// SPDX-License-Identifier: Apache-2.0
#include "platform/store_identity.h"

#include "base/text.h"
#include "platform/mounts.h"

#include <fmt/core.h>

namespace platform {

namespace {

using base::Json;
using Path = std::filesystem::path;

// Arguments: PID DIRECTORY IN_USE. An inode is unique only within one kernel. Across hosts, the time
// of the last change tells a shared directory from a cloned disk, because each server that starts
// creates a test file in its store. Source: nats-server server/jetstream.go, enableJetStream.
constexpr const char* kIdentityScript = R"sh(
case $2 in /*) root=/proc/$1/root/ ;; *) root=/proc/$1/cwd/ ;; esac
[ -e "$root" ] || exit 0
at=$root${2#/} rest=
while [ ! -e "$at/." ]; do rest=/${at##*/}$rest; at=${at%/*}; done
[ "$3" = true ] && [ -n "$rest" ] && exit 0
inode=$(stat -c %d:%i "$at/.") && boot=$(cat /proc/sys/kernel/random/boot_id) || exit 0
echo "store $boot $inode$rest"
[ "$3" = true ] || exit 0
changed=$(TZ=UTC stat -c %y "$at/.") || exit 0
case $(stat -f -c %T "$at/."):$changed in
  nfs*|smb*|cifs*|ceph*|gfs*|ocfs*|lustre*|gpfs*|v9fs*|fuse*|virtiofs*) echo "store ${inode#*:} $changed" ;;
  *.000000000*) ;;
  *) echo "store $inode $changed" ;;
esac
)sh";

std::string identity_of(const std::string& volume, const Path& path) {
  return fmt::format("{} {}", volume, (Path("/") / path / "").lexically_normal().string());
}

}  // namespace

base::Command store_identity_command(int pid, const Store& store) {
  base::Command command;
  command.argv = {"sh",
                  "-c",
                  kIdentityScript,
                  "natsctl",
                  std::to_string(pid),
                  store.directory.string(),
                  store.is_in_use ? "true" : "false"};
  return command;
}

Identities read_store_identities(const std::string& output) {
  auto lines = base::split(output, '\n');
  std::erase_if(lines, [](const std::string& line) { return !line.starts_with("store "); });
  return lines;
}

Identities identify_in_container(const Json& mounts,
                                 const std::string& engine,
                                 const Path& directory) {
  const auto found = find_innermost_mount(mounts, "Destination", directory);
  if (!found) return {};
  const auto source = (*found->mount)["Source"].text();
  if (source.empty() || (*found->mount)["Type"].text() == "tmpfs") return {};
  return {identity_of("engine " + engine, source / found->below)};
}

Identities identify_in_pod(const Json& pod, const Json& container, const Path& directory) {
  const auto found = find_innermost_mount(container["volumeMounts"], "mountPath", directory);
  // subPathExpr exists to give each Pod its own directory.
  if (!found || found->mount->find("subPathExpr") != nullptr) return {};
  const auto path = (*found->mount)["subPath"].text() / found->below;
  for (const auto& volume : pod["spec"]["volumes"].items()) {
    if (volume["name"] != (*found->mount)["name"]) continue;
    if (const auto* claim = volume.find("persistentVolumeClaim")) {
      const auto name = pod["metadata"]["namespace"].text() + "/" + (*claim)["claimName"].text();
      return {identity_of("claim " + name, path)};
    }
    if (const auto* host = volume.find("hostPath"))
      return {identity_of("node " + pod["spec"]["nodeName"].text(), (*host)["path"].text() / path)};
    if (const auto* nfs = volume.find("nfs"))
      return {identity_of("nfs " + (*nfs)["server"].text(), (*nfs)["path"].text() / path)};
  }
  return {};
}

}  // namespace platform
