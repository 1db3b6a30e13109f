// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"

#include <string>

namespace net {

// Describes why no server accepted the connection, with a hint. `status`: the natsStatus of the
// latest call. ErrorCode::refused if a server is reachable but rejects the credentials.
base::Error not_connected(int status, const plan::Auth& auth, const std::string& servers);

// Returns whether the last error of libnats in this thread is about the server's certificate.
bool has_rejected_certificate();
bool has_rejected_name();  // only for its name

}  // namespace net
