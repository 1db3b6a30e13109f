// SPDX-License-Identifier: Apache-2.0
#include "net/nats_connection_error.h"

#include "base/printable.h"
#include "net/port_check.h"
#include "plan/nats_context.h"

#include <fmt/core.h>
#include <nats/nats.h>

namespace net {

using base::Error;
using base::ErrorCode;

namespace {

// Returns the last libnats error without its source location prefix, such as "(conn.c:733): ".
std::string last_libnats_error() {
  const char* message = nats_GetLastError(nullptr);
  const std::string text = message == nullptr ? "" : message;
  const auto position = text.find("): ");
  return position == std::string::npos ? text : text.substr(position + 3);
}

}  // namespace

bool has_rejected_certificate() {
  return last_libnats_error().contains(":cert=");
}

// Source: OpenSSL crypto/x509/x509_txt.c
bool has_rejected_name() {
  const auto error = last_libnats_error();
  return error.contains(":hostname mismatch:") || error.contains(":IP address mismatch:");
}

bool is_login_rejected(const Error& error) {
  return error.what.contains("(Authentication Violation)");
}

bool is_login_missing(const Error& error) {
  return error.what.contains("authentication required;");
}

Error connect_error(int status, const plan::Auth& auth, const std::string& servers) {
  const auto error = [&](ErrorCode code, const std::string& what) {
    return Error(code, servers + ": " + what);
  };
  switch (status) {
    case NATS_CONNECTION_AUTH_FAILED:
      if (auth.context.empty() && !plan::has_credentials(auth)) {
        return error(ErrorCode::refused,
                     "authentication required; add `auth: { user: NAME, password_file: FILE }` to "
                     "the plan, or use --user NAME and $NATS_PASSWORD, or $NATS_TOKEN");
      }
      if (auth.user.empty() && !auth.token.variable.empty()) {
        return error(ErrorCode::refused,
                     fmt::format("the token in ${} was rejected (Authentication Violation); "
                                 "correct it, or use other credentials",
                                 auth.token.variable));
      }
      return error(ErrorCode::refused,
                   "credentials" + (auth.user.empty() ? std::string() : " for user " + auth.user) +
                       " were rejected (Authentication Violation); check the user name and secret");
    case NATS_SSL_ERROR:
      return error(ErrorCode::refused,
                   fmt::format("TLS handshake failed: {}; specify the CA that signed the server's "
                               "certificate: `auth: {{ ca: FILE }}` in the plan, or --tlsca FILE",
                               last_libnats_error()));
    case NATS_SECURE_CONNECTION_WANTED:
      return error(ErrorCode::refused, kTlsNotEnabled);
    case NATS_NO_SERVER:
      return error(ErrorCode::io, "cannot connect; start the server, or check its address");
    case NATS_ERR:  // any other -ERR, such as "maximum connections exceeded"
      return error(ErrorCode::io, "cannot connect: " + base::printable_line(last_libnats_error()));
    default:
      return error(status == NATS_TIMEOUT ? ErrorCode::timeout : ErrorCode::io,
                   natsStatus_GetText(static_cast<natsStatus>(status)));
  }
}

}  // namespace net
