// SPDX-License-Identifier: Apache-2.0
#include "cluster/client_library.h"

#include "cluster/system_account.h"
#include "nats/version.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

namespace cluster {

namespace {

// First version of each library that reports lame duck mode to the application. Empty: every
// version; "-": no version. Sources, by row: nats.go v1.11.0; nats.c v2.2.0; nats.java 2.8.0
// (#334); nats.js, nats.ws and nats.deno have the status "ldm"; nats.py #869; nats-pure.rb #85,
// open. .NET (v1 in 2020, v2 in January 2025) and Rust (async-nats, May 2022) support it too, but
// the first versions are unknown.
struct Row {
  const char* lang;
  const char* from;
};

constexpr std::array<Row, 9> kLibraries = {{{"go", "1.11.0"},
                                            {"C", "2.2.0"},
                                            {"java", "2.8.0"},
                                            {"nats.js", ""},
                                            {"nats.ws", ""},
                                            {"nats.deno", ""},
                                            {"nats.transport-node", ""},
                                            {"python3", "2.15.0"},
                                            {"ruby", "-"}}};

}  // namespace

LameDuckSupport lame_duck_support(const std::string& lang, const std::string& version) {
  const auto* const row = std::find_if(
      kLibraries.begin(), kLibraries.end(), [&](const Row& at) { return lang == at.lang; });
  if (row == kLibraries.end()) return LameDuckSupport::unknown;
  const std::string from = row->from;
  if (from == "-") return LameDuckSupport::unsupported;
  if (from.empty()) return LameDuckSupport::supported;
  const auto current = nats::Version::parse(version);
  const auto first_supported = nats::Version::parse(from);
  if (!current || !first_supported) return LameDuckSupport::unknown;
  return *current < *first_supported ? LameDuckSupport::unsupported : LameDuckSupport::supported;
}

bool follows_gossip(const nats::ConnInfo& client) {
  constexpr std::array<std::string_view, 4> kOtherLibraries = {
      ".NET", "csharp", "rust", "nats.transport-ws"};
  const auto is_lang = [&](const auto& lang) { return client.lang == lang; };
  return client.type != "mqtt" &&
         (std::any_of(kOtherLibraries.begin(), kOtherLibraries.end(), is_lang) ||
          std::any_of(kLibraries.begin(), kLibraries.end(), [&](const Row& row) {
            return is_lang(row.lang);
          }));
}

std::string LibraryCount::name() const {
  if (lang.empty()) return "unnamed library";
  return version.empty() ? lang : fmt::format("{} {}", lang, version);
}

std::vector<LibraryCount> count_libraries(const std::vector<nats::ConnInfo>& clients) {
  std::map<std::pair<std::string, std::string>, int> counts;
  for (const auto& client : clients) {
    if (!is_handover_client(client)) ++counts[{client.lang, client.version}];
  }
  std::vector<LibraryCount> libraries;
  for (const auto& [key, count] : counts)
    libraries.push_back({key.first, key.second, count, lame_duck_support(key.first, key.second)});
  std::stable_sort(libraries.begin(), libraries.end(), [](const auto& a, const auto& b) {
    return a.clients > b.clients;
  });
  return libraries;
}

bool is_handover_client(const nats::ConnInfo& client) {
  return client.name == kSystemClientName ||
         (client.name.starts_with(kProbeName) && client.name != kPlainProbeName);
}

bool is_natsctl_client(const nats::ConnInfo& client) {
  return client.name == kSystemClientName || client.name.starts_with(kProbeName);
}

}  // namespace cluster
