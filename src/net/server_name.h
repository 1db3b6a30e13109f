// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "net/certificate.h"
#include "plan/plan.h"

#include <string>

// Keeps the name to verify each server's certificate against when the plan does not set
// `auth.tls_name`.
//
// A name that was given for the server (plan::Node::tls_name) always applies. Otherwise, the default is the host part of the address, but a certificate may list only a Service or load
// balancer name. A tunnel terminates on the server's host or in its Pod, and is authenticated by
// ssh or Kubernetes. The certificate seen through a tunnel is therefore the server's own, and its
// name can be trusted. The signature is verified in either case.
//
// Thread-safe.
namespace net {

std::string server_name(const plan::Address& address);

// Sets the name for this address. learn_server_name() does not replace it.
void expect_server_name(const plan::Address& address, const std::string& name);

// Fetches the server's certificate through the authenticated ssh or Kubernetes tunnel, and
// remembers its host name for later TLS verification. Call this after a host name mismatch. Returns
// whether server_name() now matches the certificate.
bool learn_server_name(const plan::Address& address, Handshake handshake);

// Describes a host name mismatch and how to fix it. Connects to the server to read the names in its
// certificate.
std::string describe_wrong_name(const plan::Address& address,
                                Handshake handshake,
                                const plan::Auth& auth);

}  // namespace net
