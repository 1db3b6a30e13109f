// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "cluster/sample.h"
#include "plan/plan.h"

#include <string>

// Account access through the temporary node. The node defines a natsctl user in every account,
// including the system account. No other server knows these users, but their requests reach all
// servers, because routes connect accounts rather than users. Verified with 2.9.10, 2.10.27 and
// 2.15.1.
//
// An access-only node has no other users and no monitoring port. If the cluster uses TLS for
// clients, the node presents a certificate from a CA that natsctl generates, and does not require
// client certificates.
namespace cluster {

// A temporary node has one of these two tags (`server_tags`, also in /varz).
inline constexpr const char* kAccessOnlyTag = "natsctl:access-only";
inline constexpr const char* kTakesClientsTag = "natsctl:temporary";

// Additional tag for a temporary node that both accepts clients and provides account access.
inline constexpr const char* kGivesAccessTag = "natsctl:access";

// Name of natsctl's user in the system account.
inline constexpr const char* kAccessUser = "natsctl";

// Returns the name of natsctl's user in a regular account, e.g. "natsctl@ORDERS".
std::string access_user_of(const std::string& account);

// Returns whether natsctl is the only client that the server accepts.
bool is_access_only(const Sample& sample);

// Returns whether the server defines natsctl's users, whether or not it also accepts other clients.
bool gives_access(const Sample& sample);

// Returns the path, on the node's host, of the file that holds its certificate, CA certificate and
// private key.
plan::fs::path access_certificate_file(const plan::TempNode& temp);

}  // namespace cluster
