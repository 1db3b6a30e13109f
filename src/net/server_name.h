// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "net/certificate.h"
#include "plan/plan.h"

#include <string>

// The name for which the certificate of a server must be valid, unless the plan has `tls_name`.
//
// At first it is the host of the address. But a certificate may name only a Service or a load
// balancer. A tunnel ends on the server's host or in its Pod, which ssh or Kubernetes has
// authenticated. So the certificate that it shows is the server's own, and its name is the right one.
// The signature is verified in either case.
//
// Thread-safe.
namespace net {

std::string server_name(const plan::Address& address);

// Call this after a certificate was rejected for its name. Returns whether server_name() now returns
// a name of the certificate that the address's tunnel shows.
bool learn_server_name(const plan::Address& address, Handshake handshake);

// Describes that rejection, with the remedy. Connects to the server for the names that it has.
std::string describe_wrong_name(const plan::Address& address,
                                Handshake handshake,
                                const plan::Auth& auth);

}  // namespace net
