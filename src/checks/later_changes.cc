// SPDX-License-Identifier: Apache-2.0
#include "checks/later_changes.h"

#include "base/digest.h"
#include "base/first_few.h"
#include "base/json.h"
#include "playbook/reload.h"

#include <fmt/format.h>

namespace checks {

const findings::Kind kChangedSince(
    {.id = "changed-since",
     .severity = findings::Severity::risk,
     .why = "The rollback would also undo this later change.",
     .explanation =
         "A rollback restores whole files, or the previous version. Another run or a person has "
         "changed the same file or the version of this server since, for example to revoke a user "
         "or to fix a vulnerability. `natsctl runs CLUSTER` lists the runs.\n\nTo keep a later "
         "change of the config, take back your own with `natsctl reload --edit`. If you accept the "
         "risk, both changes are undone."});

namespace {

constexpr std::size_t kMaxEditedFiles = 3;

plan::fs::path list_of_installed_files(const plan::Node& node, const std::string& change) {
  return platform::backup_path(node, change, ".installed");
}

}  // namespace

base::Result<void> record_installed_files(platform::Executor& executor,
                                          const plan::Node& node,
                                          const std::string& change,
                                          const platform::Files& files) {
  if (files.empty()) return {};
  // An earlier attempt may have installed some of the files.
  auto installed = TRY(read_installed_files(executor, node, change));
  for (const auto& [file, text] : files)
    installed[file] = base::sha256(text);
  auto json = base::Json::object();
  for (const auto& [file, checksum] : installed)
    json.set(file.string(), checksum);
  return executor.write_file(list_of_installed_files(node, change), json.dump() + "\n", false);
}

base::Result<FileChecksums> read_installed_files(platform::Executor& executor,
                                                 const plan::Node& node,
                                                 const std::string& change) {
  const auto text = executor.read_file(list_of_installed_files(node, change));
  if (!text && text.error().code != base::ErrorCode::not_found) return text.error();
  FileChecksums installed;
  if (const auto json = base::Json::parse(text ? *text : "{}")) {
    for (const auto& [file, checksum] : json->fields())
      installed[file] = checksum.text();
  }
  return installed;
}

std::optional<bool> is_as_installed(platform::Executor& executor,
                                    const FileChecksums& installed,
                                    const plan::fs::path& file) {
  const auto listed = installed.find(file);
  if (listed == installed.end()) return std::nullopt;
  const auto text = executor.read_file(file);
  return text && base::sha256(*text) == listed->second;
}

bool has_backup(platform::Executor& executor,
                const plan::Node& node,
                const std::string& change,
                const plan::fs::path& file) {
  const auto backup =
      executor.read_file(platform::backup_path(node, change, file.lexically_normal()));
  return backup || backup.error().code != base::ErrorCode::not_found;
}

findings::Finding edited_since_finding(const std::string& node,
                                       const std::vector<plan::fs::path>& files) {
  std::vector<std::string> names;
  for (const auto& file : files)
    names.push_back(file.filename().string());
  return kChangedSince.at(node,
                          fmt::format("{} {} been edited outside natsctl since.",
                                      base::first_few(names, kMaxEditedFiles),
                                      names.size() == 1 ? "has" : "have"),
                          "To keep that edit, use `natsctl reload --edit` instead.");
}

findings::Findings check_restored_files(const Input& input) {
  const auto change = playbook::file_source_of(input.steps).restores;
  if (change.empty()) return {};
  findings::Findings found;
  for (const auto* node : input.nodes) {
    const auto& config = input.configs.at(node->name);
    auto& executor = *input.executors.at(node->name);
    const auto installed = read_installed_files(executor, *node, change);
    if (!config || !installed) continue;
    std::vector<plan::fs::path> edited;
    for (const auto& [file, text] : config->new_files()) {
      if (is_as_installed(executor, *installed, file) == false) edited.push_back(file);
    }
    if (!edited.empty()) found.push_back(edited_since_finding(node->name, edited));
  }
  return found;
}

}  // namespace checks
