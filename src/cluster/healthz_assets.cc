// SPDX-License-Identifier: Apache-2.0
#include "cluster/healthz_assets.h"

#include "base/text.h"

#include <algorithm>

namespace cluster {

namespace {

// Parses the asset path from the error text of a /healthz response without details. Source:
// nats-server server/monitor.go, healthz:
//   JetStream consumer 'APP > ORDERS > DUR' is not current
//   JetStream can not lookup account "APP": account expired
std::string parse_asset_path(const std::string& error) {
  const auto begin = error.find_first_of("'\"");
  if (!error.starts_with("JetStream") || begin == std::string::npos) return {};
  const auto end = error.find(error[begin], begin + 1);
  const auto noun = error.substr(0, begin);
  const bool is_asset =
      noun.ends_with("account ") || noun.ends_with("stream ") || noun.ends_with("consumer ");
  if (!is_asset || end == std::string::npos) return {};
  std::vector<std::string> words;
  for (const auto& word : base::split(error.substr(begin + 1, end - begin - 1), '>'))
    words.emplace_back(base::trim(word));
  return base::join(words, "/");
}

}  // namespace

std::string asset_path_of_entry(const base::Json& error) {
  std::vector<std::string> words;
  for (const auto* key : {"account", "stream", "consumer"}) {
    if (!error[key].text().empty()) words.push_back(error[key].text());
  }
  return base::join(words, "/");
}

std::vector<std::string> find_unhealthy_assets(const nats::Healthz& health) {
  std::vector<std::string> assets;
  if (health.errors) {
    for (const auto& error : health.errors->items())
      assets.push_back(asset_path_of_entry(error));
  } else {
    assets.push_back(parse_asset_path(health.error));
  }
  if (std::ranges::any_of(assets, &std::string::empty)) return {};
  return assets;
}

}  // namespace cluster
