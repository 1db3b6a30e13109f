// SPDX-License-Identifier: Apache-2.0
#include "platform/container/compose_start.h"

#include "base/text.h"

#include <regex>

namespace platform {

namespace {

using base::Json;

struct ComposeFileReference {
  plan::fs::path target;
  Json definition;
};

std::vector<ComposeFileReference> file_references_of(const Json& config,
                                                     const std::string& service) {
  std::vector<ComposeFileReference> references;
  for (const auto& [key, directory] :
       {std::pair("configs", "/"), std::pair("secrets", "/run/secrets")}) {
    for (const auto& reference : config["services"][service][key].items()) {
      const auto source = reference["source"].text();
      const auto target = plan::fs::path(directory) / reference["target"].text(source);
      references.push_back({target.lexically_normal(), config[key][source]});
    }
  }
  return references;
}

}  // namespace

std::vector<InlineFile> inline_files_of(const Json& config, const std::string& service) {
  std::vector<InlineFile> files;
  for (const auto& [target, definition] : file_references_of(config, service)) {
    InlineFile file{target,
                    without_compose_escapes(definition["content"].text()),
                    definition["environment"].text()};
    if (!file.content.empty() || !file.variable.empty()) files.push_back(std::move(file));
  }
  return files;
}

std::vector<plan::fs::path> mount_targets_of(const Json& config, const std::string& service) {
  std::vector<plan::fs::path> targets;
  for (const auto& volume : config["services"][service]["volumes"].items()) {
    if (volume["type"].text() != "tmpfs") targets.emplace_back(volume["target"].text());
  }
  for (const auto& [target, definition] : file_references_of(config, service)) {
    if (!definition["file"].text().empty()) targets.push_back(target);
  }
  return targets;
}

bool has_start_hooks(const Json& config, const std::string& service) {
  const auto& definition = config["services"][service];
  return !definition["pre_start"].items().empty() || !definition["post_start"].items().empty() ||
         definition["use_api_socket"].boolean();
}

// The `environment` of a service is a list or a map, so a name is never its whole value.
std::set<std::string> inline_variables_in(const std::string& file) {
  static const std::regex setting(R"(\benvironment["']? *: *["']?(\w+)["']? *([,}#\r]|$))");
  constexpr std::size_t kMaxSearched = 4096;  // std::regex recurses for each character
  std::set<std::string> names;
  for (auto line : base::split(file, '\n')) {
    line = line.substr(0, kMaxSearched);
    for (std::sregex_iterator at(line.begin(), line.end(), setting), end; at != end; ++at)
      names.insert(at->str(1));
  }
  return names;
}

std::string without_compose_escapes(const std::string& text) {
  return base::replace_all(text, "$$", "$");
}

}  // namespace platform
