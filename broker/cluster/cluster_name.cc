// SPDX-License-Identifier: Apache-2.0
#include "broker/cluster/cluster_name.h"

#include "broker/accounts/pending_responses.h"

namespace broker {

ClusterName::ClusterName(std::string configured)
    : dynamic_(configured.empty()),
      name_(dynamic_ ? random_token(kNuidLength) : std::move(configured)) {}

ClusterName::Verdict ClusterName::reconcile(std::string_view remote_name, bool remote_is_dynamic) {
  const std::lock_guard lock(mutex_);
  if (remote_name == name_) return Verdict::same;
  if (!dynamic_ || remote_name.empty() || (remote_is_dynamic && remote_name < name_))
    return Verdict::conflict;
  name_ = remote_name;
  return Verdict::adopted;
}

bool ClusterName::configure(const std::string& configured) {
  const std::lock_guard lock(mutex_);
  dynamic_ = configured.empty();
  if (dynamic_ || configured == name_) return false;
  name_ = configured;
  return true;
}

std::string ClusterName::text() const {
  const std::lock_guard lock(mutex_);
  return name_;
}

bool ClusterName::is_dynamic() const {
  const std::lock_guard lock(mutex_);
  return dynamic_;
}

}  // namespace broker
