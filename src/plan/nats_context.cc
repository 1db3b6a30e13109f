// SPDX-License-Identifier: Apache-2.0
#include "plan/nats_context.h"

#include "base/json.h"
#include "base/json_file.h"
#include "base/shell.h"
#include "base/text.h"
#include "base/text_file.h"
#include "base/values.h"
#include "plan/tls_settings.h"
#include "plan/values.h"

#include <algorithm>
#include <array>
#include <regex>
#include <system_error>

#include <fmt/format.h>

namespace plan {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

// Context fields that change how to connect and that natsctl does not support.
constexpr auto kUnsupportedFields = std::to_array<std::pair<const char*, const char*>>(
    {{"nsc", "use creds, nkey or user instead"},
     {"socks_proxy", "use --ssh, which tunnels the connections"},
     {"windows_cert_store", "use cert and key instead"}});

std::string home_directory(const Environment& environment) {
  return environment("HOME").value_or("");
}

fs::path context_directory(const Environment& environment) {
  const auto config = environment("XDG_CONFIG_HOME");
  const auto base = config && !config->empty() ? fs::path(*config)
                                               : fs::path(home_directory(environment)) / ".config";
  return base / "nats" / "context";
}

std::vector<std::string> context_names(const fs::path& directory) {
  std::vector<std::string> names;
  std::error_code failure;
  for (const auto& entry : fs::directory_iterator(directory, failure)) {
    if (entry.path().extension() == ".json") names.push_back(entry.path().stem().string());
  }
  std::sort(names.begin(), names.end());
  return names;
}

// Expands "~", $NAME and ${NAME}. A relative path starts at the working directory, as in the nats CLI.
fs::path expand_path(const std::string& text, const Environment& environment) {
  static const std::regex variable(R"(\$(?:(\w+)|\{(\w+)\}))");
  std::string path;
  auto rest = text.begin();
  for (std::smatch match; std::regex_search(rest, text.end(), match, variable);
       rest = match.suffix().first)
    path += match.prefix().str() + environment(match.str(1) + match.str(2)).value_or("");
  path.append(rest, text.end());
  if (path.starts_with('~')) path.replace(0, 1, home_directory(environment));
  return path.empty() ? fs::path() : fs::absolute(path);
}

// Returns what follows `scheme`, such as "env://", or nullopt if the value has another scheme or none.
std::optional<std::string> after_scheme(const std::string& value, std::string_view scheme) {
  if (!base::equals_ignoring_case(value.substr(0, scheme.size()), scheme)) return std::nullopt;
  return value.substr(scheme.size());
}

// The fields of one context file.
class ContextFields {
 public:
  ContextFields(base::Json json, fs::path file, const Environment& environment)
      : json_(std::move(json)), file_(std::move(file)), environment_(environment) {}

  std::string text(std::string_view name) const { return json_[key_of(name)].text(); }

  Result<bool> flag(std::string_view name) const {
    const auto& value = json_[key_of(name)];
    if (value.is_null() || value.kind() == base::Json::Kind::boolean) return value.boolean();
    return Error(ErrorCode::invalid,
                 fmt::format("{}: `{}` must be true or false", file_.string(), name));
  }

  Result<void> require_text(std::string_view name) const {
    if (const auto& value = json_[key_of(name)]; value.is_text() || value.is_null()) return {};
    return Error(ErrorCode::invalid,
                 fmt::format("{}: `{}` must be a string in quotes", file_.string(), name));
  }

  Error unsupported(std::string_view what, std::string_view remedy) const {
    return {ErrorCode::invalid,
            fmt::format("{}: {} is not supported; {}", file_.string(), what, remedy)};
  }

  Result<fs::path> path(std::string_view name) const {
    const auto value = text(name);
    for (const auto* scheme : {"env://", "data:", "op://", "nsc://"}) {
      if (after_scheme(value, scheme))
        return unsupported(fmt::format("`{}` with {}", name, scheme), "name a file instead");
    }
    return expand_path(after_scheme(value, "file://").value_or(value), environment_);
  }

  // What a value without a scheme is.
  enum class Bare { secret, path };

  Result<Secret> secret(std::string_view name, Bare bare) const {
    const auto value = text(name);
    if (value.empty()) return Secret();
    if (auto variable = after_scheme(value, "env://"))
      return Secret{.variable = *std::move(variable)};
    if (const auto item = after_scheme(value, "op://"))
      return Secret{.command = "op read " + base::shell_word("op://" + *item)};
    if (after_scheme(value, "nsc://") || after_scheme(value, "file://") ||
        (bare == Bare::path && !after_scheme(value, "data:"))) {
      auto file = TRY(path(name));
      return Secret{.file = std::move(file)};
    }
    return Secret{.file = file_, .field = key_of(name)};
  }

 private:
  // Go's JSON reader ignores the case of keys, and the last one wins.
  std::string key_of(std::string_view name) const {
    std::string found(name);
    for (const auto& [key, value] : json_.fields()) {
      if (base::equals_ignoring_case(key, name)) found = key;
    }
    return found;
  }

  base::Json json_;
  fs::path file_;
  const Environment& environment_;
};

// The nats CLI uses the NKey or the JWT only if there is no user and no credentials file, and a
// certificate only with its key.
Result<Auth> read_auth(const ContextFields& fields) {
  using Bare = ContextFields::Bare;
  Auth auth{.user = fields.text("user")};
  auth.password = TRY(fields.secret("password", Bare::secret));
  auth.token = TRY(fields.secret("token", Bare::secret));
  auth.creds = TRY(fields.path("creds"));
  if (auth.user.empty() && auth.creds.empty()) {
    auth.nkey = TRY(fields.secret("nkey", Bare::path));
    if (auth.nkey.empty() && !fields.text("user_jwt").empty())
      return fields.unsupported("`user_jwt`", "use creds, nkey or user instead");
  }
  auth.ca = TRY(fields.path("ca"));
  if (fields.text("cert").empty() || fields.text("key").empty()) return auth;
  auth.cert = TRY(fields.path("cert"));
  auth.key = TRY(fields.path("key"));
  return auth;
}

template <class T>
void set_if_empty(T& target, const T& fallback) {
  if (target.empty()) target = fallback;
}

}  // namespace

Result<NatsContext> read_nats_context(const std::string& name, const Environment& environment) {
  const auto directory = context_directory(environment);
  const auto file = directory / (name + ".json");
  std::error_code failure;
  if (!fs::exists(file, failure)) {
    const auto names = context_names(directory);
    return Error(ErrorCode::not_found,
                 fmt::format("nats CLI context '{}' not found in {}; {}",
                             name,
                             directory.string(),
                             names.empty() ? "the directory has no contexts"
                                           : "known contexts: " + base::join(names, ", ")));
  }

  const ContextFields fields(
      TRY(base::read_json_file(file, base::limits::kCredentials)), file, environment);
  for (const auto* key : {"url", "user", "password", "token", "creds", "nkey", "ca", "cert", "key"})
    TRY(fields.require_text(key));
  for (const auto& [name_of_field, remedy] : kUnsupportedFields) {
    if (!fields.text(name_of_field).empty())
      return fields.unsupported(fmt::format("`{}`", name_of_field), remedy);
  }

  NatsContext context;
  for (const auto& url : base::read_list(fields.text("url")))
    context.urls.push_back(with_lowercase_scheme(url));
  context.auth = TRY(read_auth(fields));
  const bool is_tls_first = TRY(fields.flag("tls_first"));
  context.auth.tls_required = is_tls_first || std::ranges::any_of(context.urls, is_tls_url);
  context.inbox_prefix = fields.text("inbox_prefix");
  return context;
}

std::string selected_nats_context(const Environment& environment) {
  if (auto name = environment("NATS_CONTEXT").value_or(""); !name.empty()) return name;
  const auto file = context_directory(environment).parent_path() / "context.txt";
  const auto text = base::read_text_file(file, base::limits::kCredentials);
  return text ? std::string(base::trim(*text)) : "";
}

bool has_credentials(const Auth& auth) {
  return !auth.user.empty() || !auth.token.empty() || !auth.nkey.empty() || !auth.creds.empty();
}

Result<Auth> with_context(const Auth& auth, const Environment& environment) {
  if (auth.context.empty()) return auth;
  const auto context = TRY(read_nats_context(auth.context, environment)).auth;
  Auth result = auth;
  result.context.clear();

  // An authentication method in `auth` overrides the context's; the two are never combined.
  if (!has_credentials(auth)) {
    result.user = context.user;
    set_if_empty(result.password, context.password);
    result.token = context.token;
    result.nkey = context.nkey;
    result.creds = context.creds;
  } else if (auth.user == context.user) {
    set_if_empty(result.password, context.password);
  }

  result.tls_required |= context.tls_required;
  set_if_empty(result.ca, context.ca);
  if (result.cert.empty()) {
    result.cert = context.cert;
    result.key = context.key;
  }
  return result;
}

std::vector<fs::path> creds_files(const Auth& auth) {
  std::vector<fs::path> files;
  std::error_code failure;
  for (fs::recursive_directory_iterator at(auth.creds, failure), end; !failure && at != end;
       at.increment(failure)) {
    if (at->path().extension() == ".creds") files.push_back(at->path());
  }
  std::ranges::sort(files);
  if (files.empty() && !auth.creds.empty()) files.push_back(auth.creds);
  return files;
}

}  // namespace plan
