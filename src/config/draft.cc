// SPDX-License-Identifier: Apache-2.0
#include "config/draft.h"

#include "base/digest.h"
#include "base/files.h"
#include "base/json.h"
#include "base/ownership.h"
#include "config/read_config.h"
#include "config/server_args.h"
#include "nats/config_parser.h"
#include "platform/platform.h"

#include <algorithm>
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

// Returns a label that tells the operator which servers use the file, such as "n2+1-nats".
std::string describe_copy(const plan::fs::path& name,
                          const std::string& text,
                          const FilesByNode& current) {
  std::vector<std::string> owners;
  for (const auto& [node, files] : current) {
    for (const auto& [path, content] : files) {
      if (content == text && unique_name(path, files) == name) owners.push_back(node);
    }
  }
  const auto servers = owners.size() == 1 ? owners.front()
                       : owners.size() == current.size()
                           ? "all"
                           : fmt::format("{}+{}", owners.front(), owners.size() - 1);
  return servers + "-" + (name.parent_path() / name.stem()).string();
}

// Writes a new working copy, and returns its name.
base::Result<std::string> add_copy(const plan::fs::path& directory,
                                   std::string label,
                                   const std::string& text) {
  constexpr std::size_t kMaxLabelLength = 100;
  label = label.substr(0, kMaxLabelLength);
  std::ranges::replace_if(
      label, [](unsigned char c) { return std::isalnum(c) == 0 && c != '+'; }, '-');
  std::error_code failure;
  auto number = std::distance(plan::fs::directory_iterator(directory, failure), {});
  std::string name;
  do {
    name = fmt::format("{}-{}.conf", ++number, label);
  } while (plan::fs::exists(directory / name, failure));
  TRY(base::write_file(directory / name, text, base::FileMode::secret));
  return name;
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

base::Result<platform::Files> fetch_editable_files(const plan::fs::path& directory,
                                                   const plan::Node& node) {
  const plan::fs::path argument = find_config_argument(node.args);
  const auto config = argument.empty() ? node.config : absolute_path(node, argument);
  const auto read_from_host = platform::reader_for(node);
  // Variables cannot affect which files are included.
  const auto any_variable = [](const std::string&) { return std::optional<std::string>("0"); };

  const auto draft = read_draft(directory, node.name);
  platform::Files files;
  for (const auto& edits : {SuppliedFiles(), draft ? *draft : SuppliedFiles()}) {
    const auto read = [&](const plan::fs::path& path) -> base::Result<std::string> {
      const auto file = path.lexically_normal();
      if (!files.contains(file)) files.emplace(file, TRY(read_from_host(path)));
      return edits.contains(file) ? edits.at(file).text : files.at(file);
    };
    // The preflight checks report any error that remains after the edit.
    static_cast<void>(nats::parse_config(TRY(read(config)), config, any_variable, read));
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
      if (found == draft->end()) continue;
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
  TRY(base::create_own_directory(directory));
  std::error_code failure;
  plan::fs::permissions(directory, plan::fs::perms::owner_all, failure);
  if (failure) return base::Error(base::ErrorCode::io, failure.message()).in(directory.string());

  const auto previous = read_manifest(directory);
  auto manifest = base::Json::object();
  std::set<std::string> copies;
  std::map<std::pair<plan::fs::path, std::string>, std::string> new_copies;  // by name and content
  for (const auto& [node, files] : current) {
    auto entries = base::Json::object();
    for (const auto& [path, text] : files) {
      auto copy = previous[node][path.string()]["copy"].text();
      if (copy.empty()) {
        const auto name = unique_name(path, files);
        auto& shared = new_copies[{name, text}];
        if (shared.empty())
          shared = TRY(add_copy(directory, describe_copy(name, text, current), text));
        copy = shared;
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
