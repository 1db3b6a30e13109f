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

// TLS certificates of servers. A running server presents the certificate that it loaded, which may
// differ from the one in its file.
namespace net {

struct Certificate {
  std::string sha256;       // SHA-256 of the whole certificate, lowercase hex
  std::string expires_at;   // "Nov 23 08:22:24 2027 GMT"
  bool is_current = false;  // valid now, and so are the intermediate ones
  // The authority that peers must trust: name and key ID of the issuer of the last intermediate
  // certificate, or else of this one. Only for comparisons.
  std::string issuer = {};
  std::set<std::string> purposes = {};  // "serverAuth", "clientAuth"; both if it names none
  std::set<std::string> hosts = {};  // alternative names: "DNS:nats.example", "IP Address:10.0.0.1"

  bool operator==(const Certificate&) const = default;
};

// Returns the first certificate of a PEM text, which is the server's own. The others are its chain.
base::Result<Certificate> certificate_in(const std::string& pem);

// Returns whether one of the authorities has signed the first certificate of a PEM text, directly or
// through the following ones. Without `authorities`, uses those of this host. Ignores the
// validity period of the first certificate.
bool is_signed_by(const std::string& pem, const std::optional<std::string>& authorities);

// Returns the name of each certificate in a PEM text. Only for comparisons.
std::multiset<std::string> subjects_in(const std::string& pem);

// What a listener reveals in a TLS handshake.
struct ServedTls {
  Certificate certificate;
  // The names of those that it trusts for the certificates of its peers; empty: it asks for none.
  std::multiset<std::string> authorities = {};
};

// Listeners for clients and leaf nodes send an INFO line before the handshake, unless they have
// `handshake_first`. The others do not.
enum class Handshake { after_info, first };

inline constexpr base::nanoseconds kHandshakeTimeout = std::chrono::seconds(3);

// Starts a handshake, without verifying the certificate. ErrorCode::refused if the INFO line does not
// offer TLS.
base::Result<ServedTls> served_tls(const plan::Address& listener,
                                   Handshake handshake = Handshake::after_info,
                                   base::nanoseconds timeout = kHandshakeTimeout);
base::Result<ServedTls> served_tls(const base::Descriptor& socket,
                                   Handshake handshake,
                                   base::nanoseconds timeout = kHandshakeTimeout);

// Talks to a listener that begins with a handshake, without verifying its certificate. `identity` has the
// client's certificate and private key, as PEM. Returns the line with which the server responds to what
// `respond` makes of its first line; nothing if that is empty, or after any failure.
std::optional<std::string> ask_over_tls(
    const base::Descriptor& socket,
    const std::string& identity,
    const std::function<std::string(const std::string&)>& respond,
    base::nanoseconds timeout);

}  // namespace net
