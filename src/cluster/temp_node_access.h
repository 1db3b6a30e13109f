// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "cluster/sample.h"
#include "plan/plan.h"

#include <string>

// Lets natsctl connect to any account through the temporary node. The node defines a natsctl user
// in every account, including the system account. These users do not exist on the other servers,
// but their requests still reach those servers, because routes forward messages by account.
// Verified with 2.9.10, 2.10.27 and 2.15.1.
//
// A node started solely for this purpose ("access-only") has no other users and no monitoring port.
// If the cluster uses TLS for clients, the node presents a certificate from a CA that natsctl
// generates, and does not require client certificates.
namespace cluster {

// Server tags (`server_tags`, also shown in /varz) that identify a temporary node. The node has the
// first tag if it only gives natsctl access to accounts, and the second if it accepts application
// clients.
inline constexpr const char* kAccessOnlyTag = "natsctl:access-only";
inline constexpr const char* kTakesClientsTag = "natsctl:temporary";

// Additional server tag for a temporary node that accepts application clients and also defines a
// natsctl user in every account.
inline constexpr const char* kGivesAccessTag = "natsctl:access";

// Name of natsctl's user in the system account.
inline constexpr const char* kAccessUser = "natsctl";

// Returns the name of natsctl's user in a regular account, e.g. "natsctl@ORDERS".
std::string access_user_of(const std::string& account);

// Returns whether natsctl is the only client that the server accepts.
bool is_access_only(const Sample& sample);

// Returns whether the server is a temporary node that gives natsctl a user in each account, whether
// or not it also accepts other clients.
bool gives_access(const Sample& sample);

// Returns the path of the file that holds the temporary node's certificate, CA certificate and
// private key. The path refers to the host where that node runs.
plan::fs::path access_certificate_file(const plan::TempNode& temp);

}  // namespace cluster
