// SPDX-License-Identifier: Apache-2.0
#include "config/read_config.h"

#include "base/digest.h"
#include "base/files.h"
#include "base/redact.h"
#include "base/text.h"
#include "base/text_file.h"
#include "config/config_editor.h"
#include "config/draft.h"
#include "config/server_args.h"
#include "nats/config_parser.h"
#include "nats/config_warnings.h"
#include "plan/secret_arguments.h"
#include "platform/for_each_node_parallel.h"
#include "platform/platform.h"

#include <mutex>
#include <regex>

namespace config {

namespace {

// The working directory and environment of the node's server. Fetched once, on first use.
class ServerProcessContext {
 public:
  explicit ServerProcessContext(const plan::Node& node) : node_(node) {}

  std::optional<std::string> variable(const std::string& name) {
    const auto& context = fetch();
    if (!context) return std::nullopt;
    const auto at = context->environment.find(name);
    return at == context->environment.end() ? std::optional<std::string>() : at->second;
  }

  // Resolves relative paths against the server's working directory, or, if that is unknown, against
  // the directory of its config.
  plan::fs::path absolute(const plan::fs::path& path) {
    if (path.is_absolute()) return path;
    const auto& context = fetch();
    const bool is_known = context && !context->directory.empty();
    const auto directory = is_known ? context->directory : node_.config.parent_path();
    return (directory / path).lexically_normal();
  }

  // Returns the node's arguments with their secrets.
  base::Result<std::vector<std::string>> arguments() {
    if (!plan::has_redacted_secrets(node_.args)) return node_.args;
    const auto& context = fetch();
    if (!context) return context.error();
    return plan::with_secrets(node_.args, context->arguments);
  }

  // Returns why the server's environment is unavailable, which may explain an undefined variable;
  // empty if it is available or was not needed.
  std::string fetch_error() const { return context_ && !*context_ ? context_->error().what : ""; }

 private:
  const base::Result<platform::ServerContext>& fetch() {
    if (!context_) context_ = platform::make_executor(node_)->context();
    return *context_;
  }

  const plan::Node& node_;
  std::optional<base::Result<platform::ServerContext>> context_;
};

constexpr std::string_view kJwtStart = "eyJ";  // the start of every JWT, in base64

base::Error describe_config_error(const base::Error& error, const ServerProcessContext& process) {
  auto what = explain_config_error(error.what);
  if (!process.fetch_error().empty())
    what += "; the server's environment is unavailable: " + process.fetch_error();
  return {error.code, what};
}

// Returns where a file in a --config directory belongs: at an absolute path if it is under rootfs/,
// and otherwise relative to the directory of the config.
std::string destination_of(const std::string& name) {
  return name.starts_with("rootfs/") ? name.substr(name.find('/')) : name;
}

}  // namespace

std::string extract_jwt(const std::string& text) {
  const auto begin = text.find(kJwtStart);
  return begin == std::string::npos
             ? ""
             : text.substr(begin, text.find_first_of(" \r\n", begin) - begin);
}

base::Result<SuppliedFiles> read_supplied_files(const plan::Node& node, const std::string& path) {
  namespace limits = base::limits;
  const auto mistake = [](std::string what) {
    return base::Error(base::ErrorCode::invalid, std::move(what));
  };

  if (path.empty()) return SuppliedFiles();
  if (is_draft(path)) return read_draft(path, node.name);
  if (node.config.empty()) return mistake(node.name + " is running without a config file");
  const plan::fs::path from = base::replace_all(path, "{node}", node.name);
  const auto config = node.config.lexically_normal();
  std::error_code failure;
  if (!plan::fs::is_directory(from, failure))
    return SuppliedFiles{{config, {.text = TRY(base::read_file_up_to(from, limits::kConfigText))}}};

  SuppliedFiles files;
  std::size_t bytes = 0;
  plan::fs::recursive_directory_iterator entry(from, failure);
  for (; !failure && entry != end(entry); entry.increment(failure)) {
    if (entry->path().filename().string().starts_with('.')) {
      entry.disable_recursion_pending();
    } else if (entry->is_regular_file(failure)) {
      const auto name = entry->path().lexically_relative(from);
      auto text = TRY(base::read_file_up_to(entry->path(), limits::kConfigText));
      bytes += text.size();
      files[config.parent_path() / destination_of(name)] = {std::move(text), name};
    }
    if (files.size() > limits::kConfigFiles.value)
      return mistake(from.string() + " contains too many files, past " +
                     limits::kConfigFiles.text());
    if (bytes > limits::kConfigText.value)
      return base::oversized_file_error(from, limits::kConfigText);
  }
  if (failure) return mistake(from.string() + ": " + failure.message());
  if (files.empty()) return mistake(from.string() + " contains no files");
  return files;
}

// A view of the files on a node's host, overlaid with the new files from a FileSource.
class NextFiles {
 public:
  NextFiles(const plan::Node& node, const playbook::FileSource& source, SuppliedFiles supplied)
      : node_(node),
        source_(source),
        supplied_(std::move(supplied)),
        read_(platform::reader_for(node)) {}

  base::Result<std::string> read(const plan::fs::path& file) {
    const auto next = TRY(find_new(file));
    if (!next) return read_(file);
    return *next;
  }

  // Looks up the config's TLS files, and records in `config` which files the source replaces.
  base::Result<void> complete(ServerConfig& config) {
    std::set<plan::fs::path> tls_files;
    for (const plan::fs::path file : config.tls_files())
      tls_files.insert(file.lexically_normal());
    TRY(match_by_name(tls_files));
    for (const auto& file : tls_files)
      TRY(find_new(file));
    for (const auto& [path, file] : supplied_) {
      if (!file.name.empty()) config.supplied_files_[file.name] |= used_.contains(path);
    }
    config.new_files_ = differing_;
    if (differing_.empty()) return {};
    if (auto current = read_server_config(node_))
      config.replaced_ = std::make_shared<const ServerConfig>(*std::move(current));
    return {};
  }

 private:
  // Matches TLS files by path suffix, since they are often stored outside the config directory.
  base::Result<void> match_by_name(const std::set<plan::fs::path>& tls_files) {
    for (const auto& [path, file] : SuppliedFiles(supplied_)) {
      if (file.name.empty() || destination_of(file.name) != file.name || used_.contains(path) ||
          tls_files.contains(path))
        continue;
      std::vector<std::string> matches;
      for (const auto& candidate : tls_files) {
        if (!supplied_.contains(candidate) && candidate.string().ends_with("/" + file.name))
          matches.push_back(candidate);
      }
      if (matches.size() > 1)
        return base::Error(base::ErrorCode::invalid,
                           file.name + " is ambiguous: it could replace " +
                               base::join(matches, " or ") +
                               "; put it in a subdirectory that matches its path on the host");
      if (!matches.empty()) supplied_[matches.front()] = file;
    }
    return {};
  }

  // Returns nothing if the source does not have the file.
  base::Result<std::optional<std::string>> find_new(const plan::fs::path& path) {
    const auto file = path.lexically_normal();
    used_.insert(file);
    const auto supplied = supplied_.find(file);
    std::optional<std::string> next;
    if (supplied != supplied_.end()) next = supplied->second.text;
    if (!source_.restores.empty())
      next = TRY(read_if_present(platform::backup_path(node_, source_.restores, file)));
    if (!next) return next;

    const auto current = TRY(read_if_present(file));
    if (next == current) return next;
    if (supplied != supplied_.end() && supplied->second.conflicts_with(current.value_or("")))
      return base::Error(
          base::ErrorCode::refused,
          "conflict: " + file.string() + " changed on the host while you were editing it");
    differing_[file] = *next;
    return next;
  }

  base::Result<std::optional<std::string>> read_if_present(const plan::fs::path& file) const {
    auto text = read_(file);
    if (text) return std::optional(*std::move(text));
    if (text.error().code != base::ErrorCode::not_found) return text.error();
    return std::optional<std::string>();
  }

  const plan::Node& node_;
  const playbook::FileSource& source_;
  SuppliedFiles supplied_;
  const nats::ReadText read_;
  std::set<plan::fs::path> used_;
  platform::Files differing_;  // the used files that differ from those on the host
};

plan::fs::path absolute_path(const plan::Node& node, const plan::fs::path& path) {
  return ServerProcessContext(node).absolute(path);
}

base::Result<std::string> identify_change(const plan::Plan& plan,
                                          const playbook::FileSource& source) {
  constexpr std::size_t kDigits = 16;
  std::set<std::string> digests = {source.restores};
  std::set<std::string> errors;
  for (const auto& node : plan.nodes) {
    const auto files = read_supplied_files(node, source.path);
    if (!files) errors.insert(files.error().what);
    for (const auto& [path, file] : files ? *files : SuppliedFiles())
      digests.insert(node.name + path.string() + base::sha256(file.text));
  }
  if (!errors.empty())
    return base::Error(base::ErrorCode::invalid, base::join({errors.begin(), errors.end()}, "\n"));
  return (source.restores.empty() ? "" : "undo-") +
         base::sha256(base::join({digests.begin(), digests.end()}, "\n")).substr(0, kDigits);
}

platform::FileChange make_file_change(const std::string& id,
                                      const ServerConfig& config,
                                      const playbook::FileSource& source) {
  platform::FileChange change{.id = id, .files = config.new_files(), .restores = source.restores};
  for (const auto& [name, is_used] : config.supplied_files()) {
    if (is_used) change.destinations.push_back(destination_of(name));
  }
  return change;
}

base::Result<ServerConfig> read_server_config(const plan::Node& node,
                                              const playbook::FileSource& source) {
  ServerProcessContext process(node);
  NextFiles files(node, source, TRY(read_supplied_files(node, source.path)));
  const auto read = [&](const plan::fs::path& file) { return files.read(file); };

  const plan::fs::path argument = find_config_argument(node.args);
  const auto file = argument.empty() ? node.config : process.absolute(argument);
  auto tree = nats::ConfigValue::map();
  if (!file.empty()) {
    const auto variable = [&](const std::string& name) { return process.variable(name); };
    auto parsed = nats::parse_config(TRY(read(file)), file, variable, read);
    if (!parsed) return describe_config_error(parsed.error(), process);
    tree = *std::move(parsed);
  }

  const auto arguments = TRY(process.arguments());
  ServerConfig config(std::move(tree), arguments);
  if (config.has_temporary_store()) {
    if (const auto directory = process.variable("TMPDIR").value_or(""); !directory.empty())
      config.set_temporary_directory(process.absolute(directory));
  }
  ConfigEditor editor(config);
  editor.replace_paths([&](const std::string& path) { return process.absolute(path).string(); });
  // Inline the operator JWT, since its path may differ between servers.
  editor.replace_operators([&](const std::string& value) {
    if (value.starts_with(kJwtStart)) return value;
    const auto text = read(process.absolute(value));
    const auto jwt = text ? extract_jwt(*text) : "";
    return jwt.empty() ? value : jwt;
  });
  TRY(files.complete(config));
  return config;
}

base::Result<ServerConfig> read_offline_config(const plan::Node& node,
                                               const std::string& path,
                                               const ServerConfig& recorded) {
  constexpr const char* kVariable = "natsctl-variable";
  const auto files = TRY(read_supplied_files(node, path));
  std::optional<base::Error> missing;  // the parser reports it in the server's words
  const auto read = [&](const plan::fs::path& file) -> base::Result<std::string> {
    const auto supplied = files.find((node.config.parent_path() / file).lexically_normal());
    if (supplied != files.end()) return supplied->second.text;
    return missing.emplace(base::ErrorCode::not_found,
                           file.lexically_proximate(node.config.parent_path()).string() +
                               " is missing; with a snapshot, pass the directory that has "
                               "the config and all its includes");
  };
  const auto variable = [&](const std::string&) { return std::optional<std::string>(kVariable); };
  auto tree = nats::parse_config(TRY(read(node.config)), node.config, variable, read);
  if (!tree && missing) return *missing;
  if (!tree) return base::Error(tree.error().code, explain_config_error(tree.error().what));

  ServerConfig config(*std::move(tree), node.args);
  ConfigEditor editor(config);
  editor.replace_operators([&](const std::string& value) {
    if (value.starts_with(kJwtStart)) return value;
    const auto text = read(value);
    return text ? extract_jwt(*text) : recorded.operator_jwt();
  });
  editor.remove_secrets();
  const auto unknown = editor.fill_in(kVariable, recorded);
  if (unknown.empty()) return config;
  return base::Error(base::ErrorCode::not_found,
                     *unknown.begin() +
                         " is set from an environment variable, whose value is not "
                         "in the snapshot; rehearse with access to the cluster");
}

std::string explain_config_error(std::string_view error) {
  auto text = base::redacted_output(error);
  if (text.contains("could not be parsed"))
    return text + "; include quotes in the variable's value: NAME='\"value\"'";
  if (text.contains("variable reference") && text.ends_with("can not be found"))
    return text +
           "; set it in the server's environment or, if the $ is literal, put the value in quotes";
  return text;
}

std::string rejection_in(const base::CommandResult& test) {
  static const std::regex warning(nats::kConfigWarning);
  constexpr std::size_t kMaxSearched = 4096;  // std::regex recurses for each character
  if (test.ok()) return {};
  auto lines = base::split(base::trim(test.output), '\n');
  const auto warnings = std::erase_if(lines, [](const std::string& line) {
    return std::regex_search(line.substr(0, kMaxSearched), warning);
  });
  auto reason = explain_config_error(base::join(lines, "\n"));
  if (!reason.empty() || (warnings > 0 && test.status == 1)) return reason;
  return "exit status " + std::to_string(test.status);
}

ServerConfigs read_server_configs(const std::vector<const plan::Node*>& nodes,
                                  const playbook::FileSource& source) {
  ServerConfigs configs;
  std::mutex mutex;
  platform::for_each_node_parallel(nodes, [&](const plan::Node& node) {
    auto config = read_server_config(node, source);
    const std::lock_guard guard(mutex);
    configs.emplace(node.name, std::move(config));
  });
  return configs;
}

ServerConfigs read_server_configs(const plan::Plan& plan) {
  std::vector<const plan::Node*> nodes;
  for (const auto& node : plan.nodes)
    nodes.push_back(&node);
  return read_server_configs(nodes);
}

}  // namespace config
