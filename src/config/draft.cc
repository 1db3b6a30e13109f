// SPDX-License-Identifier: Apache-2.0
#include "config/draft.h"

#include "base/digest.h"
#include "base/files.h"
#include "base/json.h"

#include <set>

#include <fmt/core.h>

namespace config {

namespace {

constexpr const char* kManifest = ".manifest.json";  // {NODE: {PATH: {"copy": …, "sha256": …}}}

base::Json read_manifest(const plan::fs::path& directory) {
  const auto manifest = base::Json::parse(base::read_or_empty(directory / kManifest));
  return manifest ? *manifest : base::Json::object();
}

// Returns the file's name, or its whole path if the node has another file of that name.
plan::fs::path unique_name(const plan::fs::path& file, const platform::Files& all) {
  const bool is_ambiguous = std::ranges::any_of(all, [&](const auto& other) {
    return other.first != file && other.first.filename() == file.filename();
  });
  return is_ambiguous ? ("/" / file).lexically_normal().relative_path() : file.filename();
}

std::string name_copy(const plan::fs::path& name,
                      const std::string& text,
                      const FilesByNode& current) {
  std::vector<std::string> owners;
  for (const auto& [node, files] : current) {
    for (const auto& [path, content] : files) {
      if (content == text && unique_name(path, files) == name) owners.push_back(node);
    }
  }
  if (owners.size() == 1) return owners.front() / name;
  return (owners.size() == current.size()
              ? "all"
              : fmt::format("{}+{}", owners.front(), owners.size() - 1)) /
         name;
}

}  // namespace

bool SuppliedFile::conflicts_with(const std::string& current) const {
  return !original_digest.empty() && current != text && base::sha256(current) != original_digest;
}

bool is_draft(const plan::fs::path& directory) {
  std::error_code failure;
  return plan::fs::exists(directory / kManifest, failure);
}

base::Result<SuppliedFiles> read_draft(const plan::fs::path& directory, const std::string& node) {
  const auto manifest = read_manifest(directory);
  SuppliedFiles files;
  for (const auto& [path, entry] : manifest[node].fields()) {
    auto text = TRY(base::read_file(directory / entry["copy"].text()));
    files[path] = {.text = std::move(text), .original_digest = entry["sha256"].text()};
  }
  return files;
}

DraftState compare_draft(const plan::fs::path& directory, const FilesByNode& current) {
  bool is_edited = false;
  bool has_conflict = false;
  for (const auto& [node, files] : current) {
    const auto draft = read_draft(directory, node);
    if (!draft) return DraftState::conflict;
    for (const auto& [path, text] : files) {
      const auto found = draft->find(path);
      if (found == draft->end()) {
        has_conflict = true;
        continue;
      }
      const auto& copy = found->second;
      has_conflict |= copy.conflicts_with(text);
      is_edited |= copy.text != text && base::sha256(copy.text) != copy.original_digest;
    }
  }
  if (!is_edited) return DraftState::unchanged;
  return has_conflict ? DraftState::conflict : DraftState::edited;
}

base::Result<std::vector<std::string>> write_draft(const plan::fs::path& directory,
                                                   const FilesByNode& current) {
  TRY(base::create_directory(directory));
  std::error_code failure;
  plan::fs::permissions(directory, plan::fs::perms::owner_all, failure);
  if (failure) return base::Error(base::ErrorCode::io, failure.message()).in(directory.string());
  const auto previous = read_manifest(directory);
  auto manifest = base::Json::object();
  std::set<std::string> copies;
  for (const auto& [node, files] : current) {
    auto entries = base::Json::object();
    for (const auto& [path, text] : files) {
      auto copy = previous[node][path.string()]["copy"].text();
      if (copy.empty()) {
        copy = name_copy(unique_name(path, files), text, current);
        TRY(base::create_directory((directory / copy).parent_path()));
        TRY(base::write_file(directory / copy, text, base::FileMode::secret));
      }
      copies.insert(directory / copy);
      entries.set(path.string(),
                  base::Json::object({{"copy", copy}, {"sha256", base::sha256(text)}}));
    }
    manifest.set(node, std::move(entries));
  }
  TRY(base::write_file(directory / kManifest, manifest.dump(), base::FileMode::secret));
  return std::vector(copies.begin(), copies.end());
}

}  // namespace config
