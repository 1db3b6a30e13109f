// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/kubernetes_lease.h"

#include "platform/node_lease.h"

namespace platform {

namespace {

using base::ErrorCode;
using base::Json;
using base::Result;

constexpr int kMaxLeaseAttempts = 10;  // conflicts with concurrent natsctl processes
constexpr const char* kLeaseAnnotation = "natsctl/lock";

Json make_lease_object(const std::string& name, const Executor::Lease& lease) {
  const auto meta = Json::object(
      {{"name", name}, {"annotations", Json::object({{kLeaseAnnotation, format_lease(lease)}})}});
  return Json::object({{"apiVersion", "coordination.k8s.io/v1"},
                       {"kind", "Lease"},
                       {"metadata", meta},
                       {"spec", Json::object({{"holderIdentity", lease.owner}})}});
}

}  // namespace

Result<std::optional<Executor::Lease>> read_lease_object(Kubectl& kubectl,
                                                         const std::string& name) {
  const auto existing = kubectl.get("lease", name);
  if (!existing && existing.error().code == ErrorCode::not_found)
    return std::optional<Executor::Lease>();
  if (!existing) return existing.error();
  const auto text = (*existing)["metadata"]["annotations"][kLeaseAnnotation].text();
  if (text.empty()) return std::optional<Executor::Lease>();
  return std::optional(TRY(parse_lease(text, "Lease " + name)));
}

Result<void> take_lease_object(Kubectl& kubectl,
                               const std::string& name,
                               const Executor::Lease& lease,
                               base::WallTime now) {
  for (int attempts_left = kMaxLeaseAttempts;; --attempts_left) {
    auto updated = make_lease_object(name, lease);
    const auto existing = kubectl.get("lease", name);
    if (!existing && existing.error().code != ErrorCode::not_found) return existing.error();
    if (existing) {
      const auto text = (*existing)["metadata"]["annotations"][kLeaseAnnotation].text();
      if (!text.empty()) {
        const auto held = TRY(parse_lease(text, "Lease " + name));
        TRY(check_lease_available(held, lease, now, "Lease " + name));
      }
      auto meta = updated["metadata"];
      meta.set("resourceVersion", (*existing)["metadata"]["resourceVersion"]);
      updated.set("metadata", meta);
    }
    const auto taken = existing ? kubectl.replace(updated) : kubectl.create(updated);
    if (taken) return {};
    const bool has_conflict =
        taken.error().code == ErrorCode::protocol || taken.error().code == ErrorCode::not_found;
    if (!has_conflict || attempts_left == 0) return taken.error();
  }
}

Result<void> remove_lease_object(Kubectl& kubectl, const std::string& name) {
  const auto existing = kubectl.get("lease", name);
  if (!existing)
    return existing.error().code == ErrorCode::not_found ? Result<void>() : existing.error();
  return kubectl.remove(*existing);
}

}  // namespace platform
