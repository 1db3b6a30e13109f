// SPDX-License-Identifier: Apache-2.0
#include "config/read_config.h"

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

constexpr std::string_view kJwtStart = "eyJ";  // the start of every JWT, in base64

// Extracts the JWT from the lines that nsc writes around it.
std::string extract_jwt(const std::string& text) {
  const auto begin = text.find(kJwtStart);
  return begin == std::string::npos
             ? ""
             : text.substr(begin, text.find_first_of(" \r\n", begin) - begin);
}

base::Error describe_config_error(const base::Error& error, const ServerProcessContext& process) {
  auto what = redact_variables(error.what);
  if (!process.fetch_error().empty()) {
    what += "; the server's environment is unavailable: " + process.fetch_error();
  } else if (what.find("variable reference") != std::string::npos &&
             what.ends_with("can not be found")) {
    what += "; set it in the server's environment";
  }
  return {error.code, what};
}

}  // namespace

plan::fs::path absolute_path(const plan::Node& node, const plan::fs::path& path) {
  return ServerProcessContext(node).absolute(path);
}

base::Result<ServerConfig> read_server_config(const plan::Node& node) {
  ServerProcessContext process(node);
  const auto read = platform::reader_for(node);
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
  return config;
}

std::string redact_variables(std::string_view error) {
  constexpr std::string_view kParseError = "could not be parsed";
  const auto at = error.find(kParseError);
  if (at == std::string_view::npos) return std::string(base::trim(error));
  return std::string(base::trim(error.substr(0, at + kParseError.size()))) +
         "; quote the value within the variable: NAME='\"value\"'";
}

ServerConfigs read_server_configs(const std::vector<const plan::Node*>& nodes) {
  ServerConfigs configs;
  std::mutex mutex;
  platform::for_each_node_parallel(nodes, [&](const plan::Node& node) {
    auto config = read_server_config(node);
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
