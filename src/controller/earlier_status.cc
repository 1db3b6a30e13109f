// SPDX-License-Identifier: Apache-2.0
#include "controller/earlier_status.h"

#include "base/text.h"

#include <algorithm>
#include <set>

namespace controller {

namespace {

constexpr std::string_view kFilesSeparator = ";files=";

std::set<std::string> split_versions(const std::string& versions) {
  const auto list = base::split(versions, ',');
  std::set<std::string> unique(list.begin(), list.end());
  unique.erase("");
  return unique;
}

// Format 0 listed an object once for each of its volumes, even if it had no files.
bool are_current_files(const std::string& versions, const Workload& workload) {
  const auto earlier = split_versions(versions);
  return std::ranges::includes(earlier, split_versions(workload.files)) &&
         std::ranges::includes(split_versions(workload.versions), earlier);
}

bool is_still_desired(const std::string& desired, const Workload& workload) {
  const auto at = desired.rfind(kFilesSeparator);
  const auto files = at == std::string::npos ? "" : desired.substr(at + kFilesSeparator.size());
  return desired.substr(0, at) == platform::desired_state_of(workload.set) &&
         are_current_files(files, workload);
}

}  // namespace

void migrate_earlier_status(Workload& workload) {
  using enum platform::ControllerState;
  auto& status = workload.status;
  if (status.desired.empty() || !status.history.empty()) return;

  if (is_still_desired(status.desired, workload)) {
    status.desired = workload.desired();
    if (status.state == failed || status.state == refused)
      workload.history.stop = {status.state, status.reason, status.desired};
  }
  if (status.run_revision == workload.set.revision) status.run_revision = workload.revision();
  if (are_current_files(status.loaded_files, workload)) status.loaded_files = workload.files;
  workload.history.last_good_revision =
      workload.set.object["metadata"]["annotations"][kLastGoodAnnotation].text();
}

}  // namespace controller
