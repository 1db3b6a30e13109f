// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "cluster/sample.h"
#include "plan/plan.h"

#include <string>

// Access through the temporary node. It has a user of the system account and one of every other account,
// which no other server knows. Requests that it sends reach all servers, because routes connect accounts
// and not users. Verified with 2.9.10, 2.10.27 and 2.15.1.
//
// A node that takes no clients has no other users and no monitoring port. If the members use TLS for their
// clients, it has a certificate of an authority that natsctl has created for it, and asks for no client
// certificate.
namespace cluster {

// A temporary node has one of these two tags (`server_tags`, also in /varz).
inline constexpr const char* kAccessOnlyTag = "natsctl:access-only";
inline constexpr const char* kTakesClientsTag = "natsctl:temporary";

// One that takes clients has this tag as well if it gives access.
inline constexpr const char* kGivesAccessTag = "natsctl:access";

// User of the system account.
inline constexpr const char* kAccessUser = "natsctl";

// Returns the user of another account: "natsctl@ORDERS".
std::string access_user_of(const std::string& account);

// Returns whether the server accepts no clients but natsctl.
bool is_access_only(const Sample& sample);

// Returns whether the server has the users of natsctl, with or without others.
bool gives_access(const Sample& sample);

// Returns the file on the node's host with its certificate, that of its authority, and its key.
plan::fs::path access_certificate_file(const plan::TempNode& temp);

}  // namespace cluster
