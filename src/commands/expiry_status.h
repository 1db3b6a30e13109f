// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/diagnosis.h"
#include "commands/session.h"

namespace commands {

// Returns the findings of `natsctl status` about certificates and JWTs (checks/expiry.h). Omits the
// expired certificates that `inspections` has, since they are a server's diagnosis. Reads the config
// only of a responding server that uses TLS or has an operator.
findings::Findings fetch_expiry_findings(const Session& session,
                                         const cluster::Snapshot& now,
                                         const cluster::Inspections& inspections);

}  // namespace commands
