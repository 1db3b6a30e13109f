// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "broker/net/tls_context.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

// OCSP requests and responses. No I/O, except for reading the files of a tls block.
// Source: RFC 6960; nats-server server/ocsp.go, server/certidp
namespace broker {

// A certificate to check and its OCSP responders.
struct OcspSubject {
  std::string certificate = {};              // DER
  std::string issuer = {};                   // DER
  std::vector<std::string> responders = {};  // "http://...", from the certificate
  std::string name = {};                     // the subject, "CN=ann"
  bool must_staple = false;                  // the certificate requires a stapled status
};

// The first certificate of a tls block; `issuer` is empty if not found.
base::Result<OcspSubject> ocsp_subject(const TlsSettings& settings);

// Returns the certificates to check in a peer's chain (PEM, leaf first). The last certificate is
// skipped because its issuer is not in the chain.
std::vector<OcspSubject> ocsp_subjects(const std::vector<std::string>& chain);

enum class OcspStatus : std::uint8_t { good, revoked, unknown };

const char* to_string(OcspStatus status);

struct OcspResponse {
  OcspStatus status = OcspStatus::unknown;
  base::WallTime this_update = {};
  std::optional<base::WallTime> next_update = {};
  std::string bytes = {};  // the unparsed response, for stapling
};

// Returns the request in DER format.
std::string ocsp_request(const OcspSubject& subject);

// Returns an Error if the response is malformed, is for another certificate, or has no valid
// signature.
base::Result<OcspResponse> parse_ocsp_response(const OcspSubject& subject, std::string_view bytes);

// Whether the response is valid at `now`.
bool is_current(const OcspResponse& response, const PeerStatusRules& rules, base::WallTime now);

}  // namespace broker
