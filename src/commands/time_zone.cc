// SPDX-License-Identifier: Apache-2.0
#include "commands/time_zone.h"

#include "base/environment.h"
#include "base/text.h"

#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <regex>
#include <string>
#include <string_view>

#include <fmt/core.h>

// std::chrono::locate_zone() cannot answer this: it has its own copy of the zone data, and does not
// read POSIX rules.
namespace commands {

namespace {

constexpr const char* kSystemZone = "/etc/localtime";

bool has_zone_file(const std::string& zone) {
  const auto directory = base::environment_variable("TZDIR");
  std::ifstream file(std::filesystem::path(directory.empty() ? "/usr/share/zoneinfo" : directory) /
                     zone);
  std::array<char, 4> magic{};
  return file.read(magic.data(), magic.size()) && std::string_view(magic) == "TZif";
}

bool needs_no_zone_file(const std::string& zone) {
  constexpr std::size_t kMaxLength = 256;  // std::regex recurses for each character
  static const std::regex pattern(fmt::format(
      "(.*zoneinfo/)?(Etc/"
      ")?(UTC|UCT|GMT|Universal|Zulu)|{name}{offset}({name}({offset})?({day}{day})?)?",
      fmt::arg("name", "([A-Za-z]{3,}|<[A-Za-z0-9+-]{3,}>)"),
      fmt::arg("offset", "[+-]?([01]?[0-9]|2[0-4])(:[0-5]?[0-9]){0,2}"),
      fmt::arg("day", R"(,(J?\d{1,3}|M\d{1,2}\.[1-5]\.[0-6])(/[+-]?\d{1,3}(:\d{1,2}){0,2})?)")));
  return zone.size() <= kMaxLength && std::regex_match(zone, pattern);
}

base::Error unknown_zone(const std::string& zone, const std::string& source) {
  return {
      base::ErrorCode::invalid,
      fmt::format(
          "unknown time zone {} in {}; correct it or install tzdata", base::quoted(zone), source)};
}

}  // namespace

base::Result<void> check_time_zone() {
  // An empty TZ means UTC, unlike one that is not set.
  const char* variable = std::getenv("TZ");  // NOLINT(concurrency-mt-unsafe): never changed
  if (variable == nullptr) {
    std::error_code is_no_link;
    const auto zone = std::filesystem::read_symlink(kSystemZone, is_no_link).string();
    if (is_no_link || has_zone_file(kSystemZone) || needs_no_zone_file(zone)) return {};
    return unknown_zone(zone, kSystemZone);
  }
  const std::string zone = variable + (*variable == ':' ? 1 : 0);
  if (zone.empty() || has_zone_file(zone) || needs_no_zone_file(zone)) return {};
  return unknown_zone(zone, "TZ");
}

}  // namespace commands
