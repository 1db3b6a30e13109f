// SPDX-License-Identifier: Apache-2.0
#include "platform/config_test_arguments.h"

#include "base/text.h"
#include "nats/arguments.h"
#include "plan/secret_arguments.h"

#include <algorithm>
#include <string_view>

namespace platform {

namespace {

// The flags that set something that a start validates.
constexpr std::string_view kValidatedFlags =
    "a addr net p port n name server_name client_advertise m http_port ms https_port "
    "user pass auth tls tlsverify tlscert tlskey tlscacert js jetstream sd store_dir "
    "cluster cluster_listen cluster_name cluster_advertise connect_retries no_advertise routes";

// Unlike plan::kSecret, it is valid in a URL.
constexpr std::string_view kSecretPlaceholder = "placeholder";

}  // namespace

std::vector<std::string> config_test_arguments(const plan::Node& node) {
  const auto validated = base::split(kValidatedFlags, ' ');
  std::vector<std::string> words = {"-t", "-c", node.config.string()};
  for (const auto& argument : nats::parse_arguments(plan::without_secrets(node.args))) {
    if (!std::ranges::contains(validated, argument.name)) continue;
    for (const auto& word : argument.words)
      words.push_back(base::replace_all(word, plan::kSecret, kSecretPlaceholder));
  }
  return words;
}

}  // namespace platform
