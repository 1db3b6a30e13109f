// SPDX-License-Identifier: Apache-2.0
#include "run/known_backups.h"

#include "backup/backup_layout.h"
#include "backup/way_back.h"
#include "base/digest.h"
#include "base/files.h"
#include "base/first_few.h"
#include "base/log.h"
#include "base/ownership.h"
#include "base/text.h"
#include "platform/place.h"
#include "platform/platform.h"
#include "run/recovery_options.h"

#include <algorithm>
#include <ranges>

#include <fmt/core.h>

namespace run {

namespace {

constexpr const char* kBackupIndexFile = "backups.json";
constexpr int kBackupIndexFormat = 1;
constexpr std::size_t kMaxIndexedBackups = 500;
constexpr std::size_t kMaxSearchedBackups = 50;

// Returns a digest for each member. Plans of one cluster share one even after a server was replaced.
// Staging and production can have the same names and addresses in different Kubernetes clusters.
std::vector<std::string> identify_members(const plan::Plan& plan) {
  std::string place;
  if (platform::uses_pod_template(plan)) {
    auto pod = plan.nodes.front();
    place = platform::locate(pod).name;
  }
  std::vector<std::string> members;
  for (const auto& node : plan.nodes)
    members.push_back(
        base::sha256(base::join({node.name, node.client.text(), node.executor.host, place}, "\n"))
            .substr(0, 16));
  return members;
}

base::Json read_backup_index(const std::filesystem::path& state_dir) {
  const auto index = base::Json::parse(base::read_or_empty(state_dir / kBackupIndexFile));
  return index ? *index : base::Json();
}

std::vector<std::filesystem::path> list_indexed_backups(const std::filesystem::path& state_dir,
                                                        const plan::Plan& plan) {
  const auto index = read_backup_index(state_dir);
  if (index["format"].integer() != kBackupIndexFormat) return {};
  const auto members = identify_members(plan);
  std::vector<std::filesystem::path> roots;
  for (const auto& entry : index["backups"].items()) {
    if (std::ranges::find_first_of(members, entry["members"].texts()) != members.end())
      roots.emplace_back(entry["directory"].text());
  }
  return roots;
}

}  // namespace

void remember_backup(const std::filesystem::path& state_dir,
                     const plan::Plan& plan,
                     const std::filesystem::path& root) {
  const auto index = read_backup_index(state_dir);
  if (index["format"].integer() > kBackupIndexFormat) return;
  std::error_code failure;
  const auto directory = std::filesystem::absolute(root, failure).lexically_normal().string();
  auto entries = base::Json::array();
  entries.push(base::Json::object({{"directory", directory}, {"members", identify_members(plan)}}));
  for (const auto& entry : index["backups"].items() | std::views::take(kMaxIndexedBackups - 1)) {
    if (entry["directory"].text() != directory) entries.push(entry);
  }
  const auto text =
      base::Json::object({{"format", kBackupIndexFormat}, {"backups", entries}}).dump();
  auto written = base::create_own_directory(state_dir);
  if (written)
    written = base::write_file(state_dir / kBackupIndexFile, text, base::FileMode::secret);
  if (!written) base::log::info("cannot note the backup: {}", written.error().what);
}

std::vector<KnownBackup> find_known_backups(const std::filesystem::path& state_dir,
                                            const plan::Plan& plan) {
  std::vector<KnownBackup> known;
  const auto add = [&](const std::vector<std::filesystem::path>& roots, bool may_be_foreign) {
    for (const auto& root : roots | std::views::take(kMaxSearchedBackups)) {
      if (std::ranges::contains(known, root, &KnownBackup::root)) continue;
      auto manifest = backup::read_manifest(root);
      if (manifest && (!may_be_foreign || manifest->cluster == plan.cluster))
        known.push_back({root, *std::move(manifest)});
    }
  };
  add(list_indexed_backups(state_dir, plan), false);
  if (const auto& parent = plan.policy.jetstream.backup; !parent.empty())
    add(backup::find_backups(parent), true);
  std::ranges::stable_sort(
      known, std::greater(), [](const KnownBackup& one) { return one.manifest.started; });
  return known;
}

std::vector<std::string> describe_restores(const std::vector<KnownBackup>& backups,
                                           std::set<std::string> lost,
                                           const std::vector<std::string>& cluster,
                                           const std::string& state_dir_option) {
  constexpr std::size_t kMaxNames = 3;
  std::vector<std::string> sentences;
  for (const auto& [root, manifest] : backups) {
    std::vector<std::string> streams;
    for (const auto& stream : manifest.streams) {
      auto count = lost.erase(stream.id.path());
      for (const auto& [consumer, floor] : stream.ack_floors)
        count += lost.erase(stream.id.path() + "/" + consumer);
      if (count > 0) streams.push_back(stream.id.path());
    }
    if (streams.empty()) continue;
    sentences.push_back(fmt::format(
        "The backup of {} has {}. To go back to it, save any newer messages, delete what is left "
        "of {}, and run `{}`.",
        base::format_time(std::chrono::floor<std::chrono::seconds>(manifest.started)),
        base::first_few(streams, kMaxNames),
        streams.size() == 1 ? "the stream" : "these streams",
        command_line(state_dir_option, backup::restore_arguments(cluster, root, streams))));
  }
  return sentences;
}

}  // namespace run
