// SPDX-License-Identifier: Apache-2.0
#include "broker/ocsp/peer_status.h"

#include "base/digest.h"
#include "broker/log/log.h"
#include "broker/ocsp/responder.h"

#include <algorithm>

namespace broker {

namespace {

// Whether the rules accept a certificate that failed the check; logs a warning if so.
bool pass_with_warning(const OcspSubject& subject, const PeerStatusRules& rules) {
  if (!rules.warn_only) return false;
  log::warn("OCSP verify fail for [{}] but WarnOnly is true so allowing", subject.name);
  return true;
}

}  // namespace

bool PeerStatus::is_good(const std::vector<std::string>& chain, const PeerStatusRules& rules) {
  if (chain.empty()) {
    log::error("Peer certificate is nil, rejecting OCSP peer");
    return false;
  }
  const auto subjects = ocsp_subjects(chain);
  return std::all_of(subjects.begin(), subjects.end(), [&](const OcspSubject& subject) {
    return subject.responders.empty() || is_certificate_good(subject, rules);
  });
}

// Returns the cached response, even if it has expired. An expired response is evicted, unless it is
// a revocation and preserve_revoked_ is set.
std::optional<OcspResponse> PeerStatus::find_cached(const OcspSubject& subject,
                                                    const PeerStatusRules& rules) {
  const std::lock_guard lock(mutex_);
  const auto found = responses_.find(base::sha256(subject.certificate));
  if (found == responses_.end()) return std::nullopt;
  OcspResponse response = found->second;
  const bool is_kept = preserve_revoked_ && response.status == OcspStatus::revoked;
  if (!is_current(response, rules, base::wall_now()) && !is_kept) responses_.erase(found);
  return response;
}

bool PeerStatus::is_certificate_good(const OcspSubject& subject, const PeerStatusRules& rules) {
  auto response = find_cached(subject, rules);
  const bool was_revoked = response && response->status == OcspStatus::revoked;
  if (!response || !is_current(*response, rules, base::wall_now())) {
    const auto bytes = query_responders(subject.responders, subject, rules.timeout);
    if (!bytes) {
      log::warn("Attempt to obtain OCSP response from CA responder for [{}] failed: {}",
                subject.name,
                bytes.error().what);
      if (pass_with_warning(subject, rules)) return true;
      if (!rules.allow_when_unreachable) return false;
      log::warn("Failed to obtain OCSP CA response for [{}] but AllowWhenCAUnreachable set; {}",
                subject.name,
                was_revoked ? "cached revocation exists so rejecting"
                            : "no cached revocation so allowing");
      return !was_revoked;
    }

    const auto new_response = parse_ocsp_response(subject, *bytes);
    if (!new_response) {
      log::error(
          "Could not parse OCSP CA response for [{}]: {}", subject.name, new_response.error().what);
      return pass_with_warning(subject, rules);
    }
    if (!is_current(*new_response, rules, base::wall_now())) {
      log::warn("New OCSP CA response obtained for [{}] but not current", subject.name);
      return pass_with_warning(subject, rules);
    }

    response = *new_response;
    const std::lock_guard lock(mutex_);
    responses_[base::sha256(subject.certificate)] = *new_response;
  }

  const bool good = response->status == OcspStatus::good ||
                    (response->status == OcspStatus::unknown && rules.unknown_is_good);
  if (good) return true;
  log::warn(
      "OCSP verify fail for [{}] with CA status [{}]", subject.name, to_string(response->status));
  return pass_with_warning(subject, rules);
}

}  // namespace broker
