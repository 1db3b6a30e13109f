// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"

#include <string_view>

// Decides whether natsctl's connections to client ports must use TLS. All credentials of a plan go to
// the same servers, so TLS that one of them asks for is required for all.
namespace plan {

bool is_tls_url(std::string_view url);  // "tls://h1:4222"

// Returns whether `auth` has any TLS setting. Ignores its context; see with_context().
bool requires_tls(const Auth& auth);

// Returns `auth` with the CA and the certificate name of `other` where it has none, and requiring TLS
// if `other` does. A client certificate is not copied, because it may identify a user. Reads the
// contexts of both; an unreadable one is ignored, and reported by the first connection that uses it.
Auth with_tls_of(Auth auth, const Auth& other);

// The same for all credentials of a plan. Every connection to a plan's server uses the result.
Auth with_tls_of(Auth auth, const Plan& plan);

}  // namespace plan
