// SPDX-License-Identifier: Apache-2.0
#include "discover/missing_peers.h"

#include "base/first_few.h"

namespace discover {

std::vector<MissingServer> merge_missing(const std::vector<std::string>& peers,
                                         std::vector<MissingServer> places,
                                         bool is_listed_elsewhere) {
  constexpr std::size_t kMaxPlaces = 3;
  if (places.size() > peers.size()) return places;

  std::vector<std::string> causes;
  bool is_down = places.size() == peers.size();
  for (const auto& place : places) {
    causes.push_back(place.name + ": " + place.cause);
    is_down &= place.is_down;
  }
  if (is_down && is_listed_elsewhere) return {};
  const auto cause =
      causes.empty() ? "natsctl knows no address of it" : base::first_few(causes, kMaxPlaces);
  std::vector<MissingServer> missing;
  for (const auto& name : peers)
    missing.push_back({name, cause, false, is_down});
  return missing;
}

}  // namespace discover
