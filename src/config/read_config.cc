// SPDX-License-Identifier: Apache-2.0
#include "config/read_config.h"

#include "base/digest.h"
#include "base/files.h"
#include "base/redact.h"
#include "base/text.h"
#include "config/config_editor.h"
#include "config/server_args.h"
#include "nats/config_parser.h"
#include "plan/secret_arguments.h"
#include "platform/for_each_node_parallel.h"
#include "platform/platform.h"

#include <mutex>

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
    if (!plan::has_secret_marks(node_.args)) return node_.args;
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

// The files of a node's host as they will be when those of a source are in place.
class NextFiles {
 public:
  NextFiles(const plan::Node& node, const playbook::FileSource& source, platform::Files of_operator)
      : node_(node),
        source_(source),
        of_operator_(std::move(of_operator)),
        read_(platform::reader_for(node)) {}

  base::Result<std::string> read(const plan::fs::path& file) {
    const auto next = TRY(find_new(file));
    if (!next) return read_(file);
    return *next;
  }

  // Returns nothing if the source lacks the file.
  base::Result<std::optional<std::string>> find_new(const plan::fs::path& path) {
    const auto file = path.lexically_normal();
    std::optional<std::string> next;
    if (of_operator_.contains(file)) next = of_operator_.at(file);
    if (!source_.restores.empty())
      next = TRY(read_if_present(platform::copy_of(node_, source_.restores, file)));
    if (next && next != TRY(read_if_present(file))) differing[file] = *next;
    return next;
  }

  platform::Files differing;  // from the present ones, of those that were asked for

 private:
  base::Result<std::optional<std::string>> read_if_present(const plan::fs::path& file) const {
    auto text = read_(file);
    if (text) return std::optional(*std::move(text));
    if (text.error().code != base::ErrorCode::not_found) return text.error();
    return std::optional<std::string>();
  }

  const plan::Node& node_;
  const playbook::FileSource& source_;
  const platform::Files of_operator_;
  const nats::ReadText read_;
};

constexpr std::string_view kJwtStart = "eyJ";  // the start of every JWT, in base64

// Extracts the JWT from the lines that nsc writes around it.
std::string extract_jwt(const std::string& text) {
  const auto begin = text.find(kJwtStart);
  return begin == std::string::npos
             ? ""
             : text.substr(begin, text.find_first_of(" \r\n", begin) - begin);
}

base::Error describe_config_error(const base::Error& error, const ServerProcessContext& process) {
  auto what = explain_config_error(error.what);
  if (!process.fetch_error().empty())
    what += "; the server's environment is unavailable: " + process.fetch_error();
  return {error.code, what};
}

}  // namespace

plan::fs::path absolute_path(const plan::Node& node, const plan::fs::path& path) {
  return ServerProcessContext(node).absolute(path);
}

base::Result<platform::Files> read_operators_files(const plan::Node& node,
                                                   const std::string& path) {
  constexpr std::size_t kMaxFiles = 1000;
  const auto mistake = [](std::string what) {
    return base::Error(base::ErrorCode::invalid, std::move(what));
  };
  if (node.config.empty()) return mistake(node.name + " runs without a config file");
  const plan::fs::path from = base::replace_all(path, "{node}", node.name);
  const auto config = node.config.lexically_normal();
  std::error_code failure;
  if (!plan::fs::is_directory(from, failure))
    return platform::Files{{config, TRY(base::read_file(from))}};
  platform::Files files;
  plan::fs::recursive_directory_iterator entry(from, failure);
  for (; !failure && entry != end(entry); entry.increment(failure)) {
    if (entry->path().filename().string().starts_with('.')) {
      entry.disable_recursion_pending();
    } else if (entry->is_regular_file(failure)) {
      files[config.parent_path() / entry->path().lexically_relative(from)] =
          TRY(base::read_file(entry->path()));
    }
    if (files.size() > kMaxFiles)
      return mistake(from.string() + " has too many files for a config");
  }
  if (failure) return mistake(from.string() + ": " + failure.message());
  if (files.empty()) return mistake(from.string() + " has no files");
  return files;
}

base::Result<std::string> identify_change(const plan::Plan& plan,
                                          const playbook::FileSource& source) {
  constexpr std::size_t kDigits = 16;
  std::set<std::string> digests = {source.restores};
  std::set<std::string> errors;
  for (const auto& node : plan.nodes) {
    const auto files =
        source.path.empty() ? platform::Files() : read_operators_files(node, source.path);
    if (!files) errors.insert(files.error().what);
    for (const auto& [file, text] : files ? *files : platform::Files())
      digests.insert(node.name + file.string() + base::sha256(text));
  }
  if (!errors.empty())
    return base::Error(base::ErrorCode::invalid, base::join({errors.begin(), errors.end()}, "\n"));
  return (source.restores.empty() ? "" : "undo-") +
         base::sha256(base::join({digests.begin(), digests.end()}, "\n")).substr(0, kDigits);
}

base::Result<ServerConfig> read_server_config(const plan::Node& node,
                                              const playbook::FileSource& source) {
  ServerProcessContext process(node);
  NextFiles files(
      node,
      source,
      source.path.empty() ? platform::Files() : TRY(read_operators_files(node, source.path)));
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
  ConfigEditor editor(config);
  editor.replace_paths([&](const std::string& path) { return process.absolute(path).string(); });
  // Other servers may store the operator's file elsewhere.
  editor.replace_operators([&](const std::string& value) {
    if (value.starts_with(kJwtStart)) return value;
    const auto text = read(process.absolute(value));
    const auto jwt = text ? extract_jwt(*text) : "";
    return jwt.empty() ? value : jwt;
  });
  for (const auto& tls_file : config.tls_files())
    TRY(files.find_new(tls_file));
  config.set_new_files(std::move(files.differing));
  return config;
}

std::string explain_config_error(std::string_view error) {
  auto text = base::redacted_output(error);
  if (text.find("could not be parsed") != std::string::npos)
    return text + "; quote the value within the variable: NAME='\"value\"'";
  if (text.find("variable reference") != std::string::npos && text.ends_with("can not be found"))
    return text + "; set it in the server's environment, or quote a value that begins with $";
  return text;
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
