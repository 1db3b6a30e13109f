// SPDX-License-Identifier: Apache-2.0
#include "plan/nats_context.h"

#include "base/files.h"
#include "base/json.h"
#include "base/text.h"

#include <algorithm>
#include <array>
#include <system_error>

#include <fmt/format.h>

namespace plan {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

// Context fields that change how to connect and that natsctl does not support.
constexpr std::array<const char*, 3> kUnsupportedFields = {"nsc", "socks_proxy", "user_jwt"};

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

// Reads a path and expands "~" and "$HOME". A relative path starts at the working directory, as in
// the nats CLI.
fs::path read_path_field(const base::Json& json, const char* key, const Environment& environment) {
  auto text = json[key].text();
  const auto home = home_directory(environment);
  for (const std::string start : {"~/", "$HOME/", "${HOME}/"}) {
    if (text.starts_with(start)) text = home + "/" + text.substr(start.size());
  }
  return text.empty() ? fs::path() : fs::absolute(text);
}

Secret read_secret_field(const base::Json& json, const char* key, const fs::path& file) {
  if (json[key].text().empty()) return {};
  return {.file = file, .field = key};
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

  const auto text = TRY(base::read_file(file));
  auto json = base::Json::parse(text);
  if (!json) return std::move(json).error().in(file.string());
  for (const auto* key : kUnsupportedFields) {
    const auto& value = (*json)[key];
    if (value.text().empty() && !value.boolean()) continue;
    return Error(
        ErrorCode::invalid,
        fmt::format(
            "{}: `{}` is not supported; use creds, nkey or user instead", file.string(), key));
  }

  NatsContext context;
  const auto url = (*json)["url"].text();
  for (const auto& piece : base::split(url, ',')) {
    if (!base::trim(piece).empty()) context.urls.emplace_back(base::trim(piece));
  }
  context.auth = {.user = (*json)["user"].text(),
                  .password = read_secret_field(*json, "password", file),
                  .token = read_secret_field(*json, "token", file),
                  .nkey = {.file = read_path_field(*json, "nkey", environment)},
                  .creds = read_path_field(*json, "creds", environment),
                  .ca = read_path_field(*json, "ca", environment),
                  .cert = read_path_field(*json, "cert", environment),
                  .key = read_path_field(*json, "key", environment)};
  return context;
}

std::string selected_nats_context(const Environment& environment) {
  if (auto name = environment("NATS_CONTEXT").value_or(""); !name.empty()) return name;
  const auto file = context_directory(environment).parent_path() / "context.txt";
  return std::string(base::trim(base::read_or_empty(file)));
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
