// SPDX-License-Identifier: Apache-2.0
#include "plan/values.h"

#include "base/text.h"
#include "base/values.h"
#include "nats/version.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

namespace plan {

namespace {

base::Error invalid_value(std::string what) {
  return {base::ErrorCode::invalid, std::move(what)};
}

std::string scheme_of(const std::string& url) {
  const auto end = url.find("://");
  return end == std::string::npos ? "" : url.substr(0, end);
}

// "http://ann@h1:8222/varz" -> "ann@h1:8222"
std::string authority_of(const std::string& url) {
  const auto start = scheme_of(url).empty() ? 0 : url.find("://") + 3;
  return url.substr(start, url.find('/', start) - start);
}

}  // namespace

bool starts_at_home(const std::filesystem::path& path) {
  return path.native().starts_with('~') || (!path.empty() && *path.begin() == "$HOME");
}

base::Result<std::filesystem::path> read_path(const std::string& text,
                                              PathOn host,
                                              const Environment& environment) {
  if (text.empty()) return invalid_value("expected a path, got an empty string");
  if (text.contains("://"))
    return invalid_value(
        "expected a path on this host, got a URL; download the file and specify its path");
  const std::filesystem::path path = text;
  if (!starts_at_home(path)) return path;
  const auto first = path.begin()->string();
  const auto home = environment ? environment("HOME").value_or("") : "";
  if (host == PathOn::this_machine && !home.empty() && (first == "~" || first == "$HOME"))
    return std::filesystem::path(home + text.substr(first.size()));
  return invalid_value(fmt::format(
      "cannot tell which directory '{0}' is; write the full path, or ./{0} for that name", first));
}

base::Result<std::string> read_version(std::string_view text) {
  std::string word(base::trim(text));
  if (base::equals_ignoring_case(word, "latest")) return std::string("latest");
  if (word.starts_with('v') || word.starts_with('V')) word.erase(0, 1);
  if (const auto version = nats::Version::parse(word)) return version->text();
  const auto series = nats::Version::parse(word + ".0");
  if (series && series->suffix.empty() && series->build.empty()) return word;
  return invalid_value(
      fmt::format("'{}' is not a version; expected a value such as 2.15.4, 2.15 or latest", text));
}

base::Result<std::vector<std::string>> read_versions(const std::vector<std::string>& texts) {
  std::vector<std::string> versions;
  if (texts.size() == 1 && base::equals_ignoring_case(texts.front(), "none")) return versions;
  for (const auto& text : texts)
    versions.push_back(TRY(read_version(text)));
  return versions;
}

std::vector<std::string> read_streams(std::string_view text) {
  if (base::trim(text) == "all") return {"*"};
  if (base::trim(text) == "none") return {};
  return base::read_list(text);
}

base::Result<std::string> read_argument(std::string_view text) {
  const auto word = base::trim(text);
  if (!word.starts_with('-')) return std::string(word);
  return invalid_value(
      fmt::format("'{}' must not start with '-', or it would be parsed as an option", word));
}

std::string with_lowercase_scheme(std::string_view url) {
  const std::string text(base::trim(url));
  const auto scheme = scheme_of(text);
  return base::lower(scheme) + text.substr(scheme.size());
}

base::Result<std::string> read_server_url(std::string_view text) {
  constexpr std::array<std::string_view, 5> kSchemes = {"", "http", "https", "nats", "tls"};
  auto url = with_lowercase_scheme(text);
  // A run's arguments appear in its journal and its summary (I21).
  if (authority_of(url).contains('@')) {
    return invalid_value(
        "a URL must not contain credentials, which other local users could see.\nUse --user with "
        "$NATS_PASSWORD, --system-user with $NATS_SYSTEM_PASSWORD, or $NATS_TOKEN.");
  }
  if (std::ranges::contains(kSchemes, scheme_of(url))) return url;
  return invalid_value(fmt::format(
      "natsctl does not connect with {}://; use http:// or https:// for a monitoring port, and "
      "nats:// or tls:// for a client port",
      scheme_of(url)));
}

base::Result<std::string> read_mirror_url(std::string_view text) {
  auto url = with_lowercase_scheme(text);
  const auto authority = authority_of(url);
  const bool is_http = scheme_of(url) == "https" || scheme_of(url) == "http";
  if (is_http && !authority.empty() && !authority.contains('@')) return url;
  return invalid_value(
      "expected an http or https URL without credentials; for example https://example.com/nats");
}

}  // namespace plan
