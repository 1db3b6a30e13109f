// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"

#include <string>

namespace net {

// Returns an error that explains why no server accepted the connection and suggests a fix. `status`
// is the natsStatus of the last call. The code is ErrorCode::refused if a server was reachable but
// rejected the credentials.
base::Error connect_error(int status, const plan::Auth& auth, const std::string& servers);

// Returns whether a server has rejected the credentials, given an error of connect_error().
bool is_login_rejected(const base::Error& error);
bool is_login_missing(const base::Error& error);  // it has rejected a client without credentials

// Returns whether the last libnats error on this thread was caused by the server's certificate.
bool has_rejected_certificate();
bool has_rejected_name();  // the certificate was rejected for a host name mismatch

}  // namespace net
