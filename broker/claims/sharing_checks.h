// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/claims/account_claims.h"

namespace broker {

// Validates the exports and imports of an account, including activation tokens.
void check_exports(const AccountClaims& account, Issues& issues);
void check_imports(const AccountClaims& account, Issues& issues);

// Validates the activation token for one of `importer`'s imports, ignoring the token's validity
// period.
void check_activation(const ClaimedImport& import, const Claims& importer, Issues& issues);

// Returns true if `subject` is contained in `other`, by the literal comparison of the NATS JWT
// library.
bool is_contained(std::string_view subject, std::string_view other);

}  // namespace broker
