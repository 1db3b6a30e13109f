// SPDX-License-Identifier: Apache-2.0
#include "controller/leader_election.h"

#include "base/text.h"
#include "base/units.h"

namespace controller {

base::Result<void> LeaderElection::write(const std::string& holder) {
  using base::Json;
  // The API server requires timestamps with exactly six decimal places.
  const auto time = base::replace_all(
      base::format_time(std::chrono::floor<std::chrono::seconds>(base::wall_now())),
      "Z",
      ".000000Z");
  const auto next = Json::object(
      {{"apiVersion", "coordination.k8s.io/v1"},
       {"kind", "Lease"},
       {"metadata", lease_.is_null() ? Json::object({{"name", name_}}) : lease_["metadata"]},
       {"spec",
        Json::object({{"holderIdentity", holder},
                      {"leaseDurationSeconds", kDuration.count()},
                      {"renewTime", time}})}});
  const auto sent = base::current_clock().now();
  lease_ = TRY(lease_.is_null() ? kubectl_.create(next) : kubectl_.replace(next));
  changed_ = sent;
  return {};
}

base::Result<bool> LeaderElection::update() {
  const auto now = base::current_clock().now();
  if (is_holder() && (now - changed_ < kDuration / 3 || write(identity_))) return true;
  const auto stored = kubectl_.get("lease", name_);
  if (!stored && stored.error().code != base::ErrorCode::not_found) return stored.error();
  const auto previous = std::exchange(lease_, stored ? *stored : base::Json());
  if (previous != lease_) changed_ = now;
  if (!is_holder() && !lease_["spec"]["holderIdentity"].text().empty() &&
      now - changed_ < kDuration)
    return false;
  const auto written = write(identity_);
  if (!written && written.error().code != base::ErrorCode::protocol) return written.error();
  return static_cast<bool>(written);
}

void LeaderElection::resign() {
  if (is_holder()) static_cast<void>(write({}));
}

}  // namespace controller
