// SPDX-License-Identifier: Apache-2.0
#include "platform/container/added_files.h"

#include "base/files.h"
#include "base/text.h"
#include "nats/arguments.h"
#include "nats/config_parser.h"
#include "platform/container/container_files.h"

#include <algorithm>
#include <array>
#include <map>

#include <elf.h>

namespace platform {

namespace {

using base::ErrorCode;
using base::Result;
using ContainerPaths = std::set<plan::fs::path>;

// Source: Docker Engine API, "Get changes on a container's filesystem".
enum class LayerChange { modified = 0, added = 1, deleted = 2 };
using LayerChanges = std::map<plan::fs::path, LayerChange>;

// The flags and config keys that name files which the server writes.
// Source: nats-server server/opts.go.
constexpr auto kOutputSettings = std::to_array<std::string_view>(
    {"l", "log", "P", "pid", "log_file", "logfile", "pid_file", "pidfile"});

// The CAs of a TLS block without ca_file. Source: Go, crypto/x509/root_linux.go.
constexpr const char* kSystemCertificates = "/etc/ssl/certs/ca-certificates.crt";

Result<LayerChanges> fetch_layer_changes(Engine& engine, const Container& container) {
  const auto listed = TRY(engine.get(container_path(container.id) + "/changes"));
  LayerChanges changes;
  for (const auto& change : listed.items()) {
    const auto kind = static_cast<LayerChange>(change["Kind"].integer());
    if (kind != LayerChange::deleted) changes.emplace(change["Path"].text(), kind);
  }
  return changes;
}

// Omits mount points and the directories of other changes.
LayerChanges leaves_of(const LayerChanges& changes, const Container& container) {
  auto leaves = changes;
  for (const auto& [path, kind] : changes) {
    leaves.erase(path.parent_path());
    if (is_mounted(container, path)) leaves.erase(path);
  }
  return leaves;
}

void add_config_texts(const nats::ConfigValue& value, std::vector<std::string>& texts) {
  if (value.is(nats::ConfigValue::Kind::text)) texts.push_back(value.as_text());
  for (const auto& item : value.items())
    add_config_texts(item, texts);
  for (const auto& field : value.fields()) {
    if (!std::ranges::contains(kOutputSettings, base::lower(field.key)))
      add_config_texts(field.value, texts);
  }
}

// A shell gets the server's command line as one word, so this adds the parts of each word.
std::vector<nats::Argument> arguments_of(const Container& container) {
  auto line = base::join(container.command, " ");
  const auto is_separator = [](char c) { return std::string_view("\n\t\"'`();<").contains(c); };
  std::ranges::replace_if(line, is_separator, ' ');
  auto parts = base::split(line, ' ');
  std::erase(parts, "");
  auto arguments = nats::parse_arguments(container.command);
  if (parts != container.command) arguments.append_range(nats::parse_arguments(parts));
  return arguments;
}

// Takes every text for a path, so it also covers settings that natsctl does not know.
ContainerPaths find_named_paths(Engine& engine,
                                const Container& container,
                                const plan::fs::path& planned_config) {
  auto config = planned_config;
  const auto directory = working_directory_of(container);
  std::vector<std::string> texts = {kSystemCertificates};
  for (const auto& argument : arguments_of(container)) {
    if (std::ranges::contains(kOutputSettings, argument.name)) continue;
    texts.push_back(argument.value);
    texts.insert(texts.end(), argument.words.begin(), argument.words.end());
    if (planned_config.empty() && argument.is_config()) config = argument.value;
  }
  const auto environment = environment_of(container);
  for (const auto& [name, value] : environment)
    texts.push_back(value);

  const auto read = [&](const plan::fs::path& file) -> Result<std::string> {
    texts.push_back(file.string());
    auto found = TRY(read_container_file(engine, container, file));
    texts.push_back(found.name);
    return std::move(found.text);
  };
  const auto variable = [&](const std::string& name) {
    const auto at = environment.find(name);
    return at == environment.end() ? std::optional<std::string>() : at->second;
  };
  // The checks of the config report one that cannot be read.
  if (const auto text = config.empty() ? std::string() : read(directory / config)) {
    if (const auto tree = nats::parse_config(*text, directory / config, variable, read))
      add_config_texts(*tree, texts);
  }

  ContainerPaths paths;
  for (const auto& text : texts)
    paths.insert((directory / text).lexically_normal());
  return paths;
}

// The engine lists a change under its real path, while `named` may lead there through a symlink to
// a directory.
bool leads_to_change(Engine& engine,
                     const Container& container,
                     const plan::fs::path& named,
                     const LayerChanges::value_type& change) {
  const auto& [changed, kind] = change;
  if (named == changed || (kind == LayerChange::added && base::is_below(named, changed)))
    return true;
  if (named.filename() != changed.filename() || is_mounted(container, named)) return false;
  const auto one = fetch_container_file(engine, container, named);
  const auto other = fetch_container_file(engine, container, changed);
  return one && other && one->text == other->text && one->modified == other->modified;
}

}  // namespace

Result<AddedFiles> find_added_files(Engine& engine,
                                    const Container& container,
                                    const plan::fs::path& config) {
  auto leaves = leaves_of(TRY(fetch_layer_changes(engine, container)), container);
  AddedFiles files;
  if (leaves.empty()) return files;

  auto named = find_named_paths(engine, container, config);
  // A script in the image may read the secrets of a Compose service.
  for (const auto& [path, kind] : leaves) {
    if (compose_of(container) && base::is_below(path, "/run/secrets")) named.insert(path);
  }
  while (!named.empty()) {
    const auto path = named.extract(named.begin()).value();
    for (const auto& change : LayerChanges(leaves)) {
      if (!leads_to_change(engine, container, path, change)) continue;
      leaves.erase(change.first);
      auto file = fetch_container_file(engine, container, change.first);
      if (!file && file.error().code == ErrorCode::protocol) continue;  // an empty directory
      if (!file) return std::move(file).error().in(container.name);
      if (file->text.starts_with(ELFMAG)) continue;
      if (!file->link.empty()) {
        auto target = change.first.parent_path() / file->link;
        if (path != change.first) target /= path.lexically_relative(change.first);
        named.insert(target.lexically_normal());
      }
      files.push_back(*std::move(file));
    }
  }
  return files;
}

bool is_generated_at_start(const Container& container, const base::TarFile& file) {
  constexpr std::chrono::seconds kScriptDuration(10);
  const auto program = plan::fs::path(container.command.front()).filename();
  const auto started = base::parse_time(container.started_text);
  if (!started || program == "nats-server" || program == "nats-broker") return false;
  // The engine records the start once the process runs, and an archive has only whole seconds.
  const auto age = base::WallTime(std::chrono::seconds(file.modified)) - *started;
  return age > std::chrono::seconds(-2) && age < kScriptDuration;
}

Result<ContainerPaths> fetch_changed_paths(Engine& engine, const Container& container) {
  ContainerPaths paths;
  for (const auto& [path, kind] : TRY(fetch_layer_changes(engine, container)))
    paths.insert(path);
  return paths;
}

Result<base::TarFile> fetch_container_file(Engine& engine,
                                           const Container& container,
                                           const plan::fs::path& file) {
  const auto archive = TRY(engine.request(
      {.path = container_path(container.id) + "/archive?path=" + base::url_encode(file.string())}));
  auto found = base::read_tar(archive);
  if (!found) return std::move(found).error().in(file.string());
  found->name = file.string();
  return found;
}

Result<void> put_container_files(Engine& engine,
                                 const std::string& container,
                                 const AddedFiles& files) {
  if (files.empty()) return {};
  std::string archive;
  for (auto file : files) {
    file.name = plan::fs::path(file.name).relative_path().string();
    archive += base::tar_entry(file);
  }
  TRY(engine.request({.method = "PUT",
                      .path = container_path(container) + "/archive?path=/",
                      .body = archive + base::end_of_tar(),
                      .type = "application/x-tar"}));
  return {};
}

}  // namespace platform
