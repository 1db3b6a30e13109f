// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"
#include "rehearsal/sandbox_config.h"

#include <filesystem>
#include <vector>

namespace rehearsal {

// Replaces the server certificates in the configs, and natsctl's client certificates in the plan,
// with certificates issued by a sandbox CA. The replacements keep the original subject and SANs, so
// that user mapping still works, and are also valid for 127.0.0.1. The original private keys are
// never read. Pinned certificates are removed.
//
// If an original certificate is not in SandboxServer::certificates, its replacement is issued for
// the node name. Returns the TLS options that other clients need to connect to the sandbox, or
// empty options if clients do not use TLS.
base::Result<plan::Auth> replace_certificates(std::vector<SandboxServer>& servers,
                                              plan::Plan& plan,
                                              const std::filesystem::path& directory);

}  // namespace rehearsal
