// SPDX-License-Identifier: Apache-2.0
#include "gates/unhealthy_assets.h"

#include "base/text.h"

#include <fmt/core.h>

namespace gates {

std::vector<std::string> find_unhealthy_assets(const nats::Healthz& health) {
  std::vector<std::string> assets;
  if (!health.errors) {
    // "JetStream consumer 'APP > ORDERS > DUR' is not current"
    const auto begin = health.error.find('\'');
    const auto end = health.error.find('\'', begin + 1);
    if (!health.error.starts_with("JetStream") || end == std::string::npos) return {};
    std::vector<std::string> words;
    for (const auto& word : base::split(health.error.substr(begin + 1, end - begin - 1), '>'))
      words.emplace_back(base::trim(word));
    return {base::join(words, "/")};
  }
  for (const auto& error : health.errors->items()) {
    const auto& consumer = error["consumer"].text();
    if (error["stream"].text().empty()) return {};
    assets.push_back(error["account"].text() + "/" + error["stream"].text() +
                     (consumer.empty() ? "" : "/" + consumer));
  }
  return assets;
}

std::string repair_of(const std::string& asset) {
  const auto words = base::split(asset, '/');
  if (words.size() != 3) return {};
  return fmt::format(
      "If this persists, run `nats consumer rm {} {}` as a user of account {}. Its application "
      "must then recreate the consumer, and receives all messages again.",
      words[1],
      words[2],
      words[0]);
}

}  // namespace gates
