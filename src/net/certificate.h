// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/descriptor.h"
#include "base/result.h"
#include "base/units.h"
#include "plan/plan.h"

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

// Inspects server TLS certificates. A running server presents the certificate that it loaded, which
// may differ from the one on disk.
namespace net {

// The period in which one certificate is valid.
struct Validity {
  std::string common_name;  // of its subject; may be empty
  base::WallTime not_before;
  base::WallTime not_after;

  bool operator==(const Validity&) const = default;
};

struct Certificate {
  std::string sha256;       // SHA-256 of the whole certificate, lowercase hex
  std::string expires_at;   // expiry time, such as "Nov 23 08:22:24 2027 GMT"
  bool is_current = false;  // the certificate and its intermediates are currently valid
  // Identifies the CA that peers must trust: the issuer name and key ID of the last intermediate
  // certificate, or of this certificate if there are no intermediates. Use only for comparisons.
  std::string issuer = {};
  std::set<std::string> purposes = {};  // "serverAuth" and/or "clientAuth"; defaults to both
  std::set<std::string> hosts = {};     // SANs, e.g. "DNS:nats.example", "IP Address:10.0.0.1"
  std::vector<Validity> chain = {};     // of the certificate, then of its intermediates

  // Returns whether one of the SANs matches a host name or IP address. Source: RFC 9525, section 6.
  bool covers(const std::string& host) const;

  bool operator==(const Certificate&) const = default;
};

// Returns the first (leaf) certificate in a PEM bundle. The remaining certificates are treated as
// its chain.
base::Result<Certificate> certificate_in(const std::string& pem);

// Returns the validity of the first certificate in `pem`, and then of each issuer, up to one of
// `authorities` if there is one. Empty if `pem` has no certificate.
std::vector<Validity> chain_in(const std::string& pem, const std::string& authorities);

// Returns whether the first certificate in `pem` was signed by one of the given CAs, either
// directly or through the intermediates that follow it. Uses the system trust store if no CAs are
// given. Ignores the first certificate's validity period.
bool is_signed_by(const std::string& pem, const std::optional<std::string>& authorities);

// Returns the subject of each certificate in a PEM bundle. The strings are meant for comparison,
// not for display.
std::multiset<std::string> subjects_in(const std::string& pem);

// The information that a listener presents during a TLS handshake.
struct ServedTls {
  Certificate certificate;
  // Names of the CAs accepted for client certificates. Empty if the listener does not request a
  // client certificate.
  std::multiset<std::string> authorities = {};
};

// Specifies whether a listener performs the TLS handshake before or after sending its INFO line.
// Client and leaf node listeners send INFO first, unless `handshake_first` is set. All other
// listeners start with the handshake.
enum class Handshake { after_info, first };

inline constexpr base::nanoseconds kHandshakeTimeout = std::chrono::seconds(3);

// Starts a TLS handshake and returns the listener's certificate, unverified, and the client CAs
// that the listener accepts. Returns ErrorCode::refused if the INFO line does not offer TLS.
base::Result<ServedTls> served_tls(const plan::Address& listener,
                                   Handshake handshake = Handshake::after_info,
                                   base::nanoseconds timeout = kHandshakeTimeout);
base::Result<ServedTls> served_tls(const base::Descriptor& socket,
                                   Handshake handshake,
                                   base::nanoseconds timeout = kHandshakeTimeout);

// Calls served_tls() for a client port that uses TLS, with either order of INFO and handshake.
base::Result<ServedTls> served_client_tls(const plan::Address& listener);

// Performs one exchange with a TLS-first listener, without verifying its certificate. Reads the
// server's first line, sends `respond(line)`, and returns the server's reply. Returns nullopt if
// `respond` returns an empty string or anything fails. `identity` holds the client certificate and
// private key in PEM format.
std::optional<std::string> exchange_over_tls(
    const base::Descriptor& socket,
    const std::string& identity,
    const std::function<std::string(const std::string&)>& respond,
    base::nanoseconds timeout);

}  // namespace net
