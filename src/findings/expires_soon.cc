// SPDX-License-Identifier: Apache-2.0
#include "findings/expires_soon.h"

namespace findings {

const Kind kExpiresSoon(
    {.id = "expires-soon",
     .severity = Severity::note,
     .why = "New connections will fail once it has expired.",
     .explanation =
         "A certificate, one of its issuers, or an operator or account JWT has expired, or will do "
         "so within 30 days, or within a third of its lifetime if that is shorter. Open "
         "connections outlive a certificate, so the failure may only show at the next restart."});

}  // namespace findings
