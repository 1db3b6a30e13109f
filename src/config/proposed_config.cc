// SPDX-License-Identifier: Apache-2.0
#include "config/proposed_config.h"

#include "base/text.h"
#include "config/config_editor.h"
#include "config/draft.h"
#include "config/key_paths.h"
#include "config/read_config.h"
#include "config/server_args.h"
#include "nats/config_parser.h"
#include "plan/secret_arguments.h"
#include "platform/platform.h"

#include <algorithm>
#include <array>
#include <functional>

namespace config {

namespace {

// The ends of the key paths whose values nats-server and natsctl treat as secret.
constexpr auto kCredentialPaths = std::to_array<std::string_view>({".authorization.password",
                                                                   ".authorization.token",
                                                                   ".users.password",
                                                                   ".jetstream.key",
                                                                   ".jetstream.prev_key"});

bool is_visible_below(const plan::fs::path& file, const plan::fs::path& directory) {
  const auto relative = file.lexically_relative(directory);
  return !relative.empty() && std::ranges::none_of(relative, [](const plan::fs::path& part) {
    return part.string().starts_with('.');
  });
}

base::Error symlink_refusal(const plan::fs::path& link) {
  return {base::ErrorCode::refused,
          link.string() +
              " is reached through a symlink that a rehearsal does not follow, because it could "
              "lead to a secret; use a copy, or pass the real path"};
}

// Returns `directory` without symlinks. Follows only those that a checkout cannot contain: the links
// of an absolute path outside the working directory.
base::Result<plan::fs::path> resolve_outer_links(const plan::fs::path& directory) {
  std::error_code failure;
  const auto checkout = plan::fs::current_path(failure);
  auto real = checkout;
  for (const auto& part : directory) {
    if (part.empty()) continue;
    const bool is_outside =
        directory.is_absolute() && !(real / "").string().starts_with((checkout / "").string());
    if (!is_outside && plan::fs::is_symlink(real / part, failure))
      return symlink_refusal(real / part);
    real = plan::fs::weakly_canonical(real / part, failure);
  }
  return real;
}

using LocatedTexts =
    std::set<std::pair<std::string, std::string>>;  // a location, and the text there

// Removes the secrets of `current` from the places in `next` where a message could quote them.
// `literals` has the values that the author has written, by position. They are exempt, or a refusal
// would confirm a guessed password.
base::Result<void> keep_secrets_in_place(nats::ConfigValue& next,
                                         ServerConfig current,
                                         const LocatedTexts& literals) {
  LocatedTexts present;
  std::set<std::string> secrets = {kRemovedSecret};
  auto tree = current.tree();
  for_each_scalar(tree, [&](const auto& value, const auto& path, bool) {
    present.emplace(path, text_at(value, ""));
    secrets.insert(text_at(value, ""));
  });
  ConfigEditor(current).remove_secrets();
  tree = current.tree();
  for_each_scalar(tree, [&](const auto& value, const auto&, bool) {
    if (value.as_text() != kRemovedSecret) secrets.erase(text_at(value, ""));
  });

  std::string misplaced;
  for_each_scalar(next, [&](nats::ConfigValue& value, const std::string& path, bool is_variable) {
    const auto text = text_at(value, "");
    if (!secrets.contains(text) || present.contains({path, text}) ||
        literals.contains({value.place().text(), text}) || is_credential_path(path))
      return;
    // The definition of a variable has already been expanded.
    if (!is_variable && misplaced.empty()) misplaced = value.place().text() + ": " + path.substr(1);
    value = nats::ConfigValue::text(kRemovedSecret);
  });
  if (misplaced.empty()) return {};
  return base::Error(base::ErrorCode::refused,
                     misplaced +
                         " is set from a secret, or from a variable that the current config does "
                         "not use; a rehearsal needs the value in the file");
}

// Returns the values that are written in those of `files` that `config` consists of.
LocatedTexts find_literals(const nats::ConfigValue& config, const SuppliedFiles& files) {
  const auto variable = [](const std::string&) { return std::optional<std::string>("false"); };
  const auto read = [&](const plan::fs::path& file) -> base::Result<std::string> {
    const auto supplied = files.find(file.lexically_normal());
    return supplied == files.end() ? "" : supplied->second.text;
  };
  LocatedTexts literals;
  for (const auto& file : config.files()) {
    auto tree = nats::parse_config(*read(file), file, variable, read);
    if (!tree) continue;
    for_each_scalar(*tree, [&](const auto& value, const auto&, bool) {
      literals.emplace(value.place().text(), text_at(value, ""));
    });
  }
  return literals;
}

// A server's config, and what it takes from its host.
struct CurrentConfig {
  ServerConfig config = {};
  platform::Files files = {};
  std::set<std::string> variables = {};
};

base::Result<CurrentConfig> read_current_config(const plan::Node& node,
                                                const plan::fs::path& file,
                                                const nats::Environment& environment) {
  CurrentConfig current;
  const auto read_from_host = platform::reader_for(node);
  const auto read = [&](const plan::fs::path& path) -> base::Result<std::string> {
    auto text = TRY(read_from_host(path));
    return current.files[path.lexically_normal()] = std::move(text);
  };
  const auto variable = [&](const std::string& name) {
    current.variables.insert(name);
    return environment(name);
  };
  auto tree = nats::parse_config(TRY(read(file)), file, variable, read);
  if (!tree) return base::Error(tree.error().code, explain_config_error(tree.error().what));
  current.config = ServerConfig(*std::move(tree));
  return current;
}

}  // namespace

void for_each_scalar(nats::ConfigValue& value,
                     const ScalarVisitor& visit,
                     const std::string& path,
                     bool is_variable) {
  for (auto& item : value.items())
    for_each_scalar(item, visit, path, is_variable);
  for (auto& field : value.fields()) {
    // A dot in a key must not imitate a nested block.
    const auto key = base::replace_all(field.key, ".", "/");
    for_each_scalar(field.value, visit, path + "." + key, is_variable || field.used_as_variable);
  }
  if (!text_at(value, "").empty()) visit(value, path, is_variable);
}

bool is_credential_path(const std::string& path) {
  return std::ranges::any_of(kCredentialPaths, [&](auto end) { return path.ends_with(end); });
}

base::Result<void> check_proposed_files(const plan::Node& node, const std::string& path) {
  if (is_draft(path))
    return base::Error(base::ErrorCode::refused,
                       path + " has the manifest of `reload --edit`, which can name any file");
  const plan::fs::path from = base::replace_all(path, "{node}", node.name);
  std::error_code failure;
  const bool is_whole = from == path && plan::fs::is_directory(from, failure);
  const auto named =
      is_whole ? from : plan::fs::path(path.substr(0, path.find("{node}"))).parent_path();
  const auto root = TRY(resolve_outer_links(named));
  const auto own = (root / from.lexically_relative(named)).lexically_normal();

  for (const auto& [destination, supplied] : TRY(read_supplied_files(node, path))) {
    const auto file = supplied.name.empty() ? from : from / supplied.name;
    const auto real = plan::fs::canonical(file, failure);
    if (real != own && !is_visible_below(real, own) &&
        !(is_visible_below(real, root) && real.extension() == ".conf"))
      return symlink_refusal(file);
  }
  return {};
}

base::Result<ServerConfig> read_proposed_config(const plan::Node& node, const std::string& path) {
  const auto supplied = TRY(read_supplied_files(node, path));
  const auto fetched = platform::make_executor(node)->context();
  const auto process = fetched ? *fetched : platform::ServerContext();
  const auto directory = process.directory.empty() ? node.config.parent_path() : process.directory;
  const auto absolute = [&](const plan::fs::path& file) {
    return file.is_absolute() ? file : (directory / file).lexically_normal();
  };
  const plan::fs::path argument = find_config_argument(node.args);
  const auto file = argument.empty() ? node.config : absolute(argument);
  const auto environment = process.variables();
  const auto current = TRY(read_current_config(node, file, environment));

  const auto read = [&](const plan::fs::path& included) -> base::Result<std::string> {
    const auto name = included.lexically_normal();
    if (supplied.contains(name)) return supplied.at(name).text;
    if (current.files.contains(name)) return current.files.at(name);
    return base::Error(
        base::ErrorCode::refused,
        "the current config does not include it; pass a directory that has this file");
  };
  const auto variable = [&](const std::string& name) -> std::optional<std::string> {
    const auto value = environment(name);
    return !value || current.variables.contains(name) ? value : kRemovedSecret;
  };
  const auto parsed = nats::parse_config(TRY(read(file)), file, variable, read);
  if (!parsed) return base::Error(parsed.error().code, explain_config_error(parsed.error().what));
  auto tree = ServerConfig(*parsed).tree();
  TRY(keep_secrets_in_place(tree, current.config, find_literals(*parsed, supplied)));

  auto arguments = node.args;
  if (plan::has_redacted_secrets(arguments))
    arguments = TRY(plan::with_secrets(arguments, process.arguments));
  ServerConfig config(std::move(tree), arguments);
  ConfigEditor editor(config);
  editor.replace_paths([&](const std::string& value) { return absolute(value).string(); });
  // Any file with a JWT could be named as the operator's, so only a supplied one is read.
  editor.replace_operators([&](const std::string& value) {
    const auto text = supplied.find(absolute(value).lexically_normal());
    if (text != supplied.end()) return extract_jwt(text->second.text);
    if (!value.empty() && value == extract_jwt(value)) return value;
    const auto present = read_server_config(node);
    return present && present->is_operator_mode() ? present->operator_jwt() : value;
  });
  return config;
}

}  // namespace config
