// SPDX-License-Identifier: Apache-2.0
#include "cluster/temp_node_access.h"

#include <algorithm>

namespace cluster {

std::string access_user_of(const std::string& account) {
  return std::string(kAccessUser) + "@" + account;
}

bool is_access_only(const Sample& sample) {
  if (!sample.varz) return false;
  const auto& tags = sample.varz->tags;
  return std::ranges::contains(tags, kAccessOnlyTag);
}

bool gives_access(const Sample& sample) {
  return is_access_only(sample) ||
         (sample.varz && std::ranges::contains(sample.varz->tags, kGivesAccessTag));
}

plan::fs::path access_certificate_file(const plan::TempNode& temp) {
  return temp.config_file().replace_extension("pem");
}

}  // namespace cluster
