// SPDX-License-Identifier: Apache-2.0
#include "platform/discovery.h"

#include "platform/platform_table.h"

#include <algorithm>

namespace platform {

bool is_empty(const Search& search) {
  return std::ranges::none_of(platforms(),
                              [&](const Platform& one) { return one.is_searched(search); });
}

base::Result<std::vector<Candidate>> find_candidates(const Search& search) {
  for (const auto& one : platforms()) {
    if (one.is_searched(search)) return one.find_candidates(search);
  }
  return std::vector<Candidate>();
}

plan::ExecutorSpec ssh_access(const Search& search, const std::string& host) {
  plan::ExecutorSpec spec{.type = "ssh", .host = host, .sudo = search.sudo};
  if (!search.ssh_config.empty()) spec.ssh_config = plan::fs::absolute(search.ssh_config);
  return spec;
}

plan::fs::path default_state_directory(const plan::ExecutorSpec& spec,
                                       const plan::fs::path& plan_directory) {
  if (!spec.dir.empty()) return spec.dir;
  // A system unit may have no access to home directories, where plans are often kept.
  const bool has_system_unit = !spec.service.empty() && !spec.user_unit;
  return spec.is_remote() || has_system_unit ? "/var/lib/natsctl" : plan_directory / "state";
}

}  // namespace platform
