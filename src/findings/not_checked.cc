// SPDX-License-Identifier: Apache-2.0
#include "findings/not_checked.h"

namespace findings {

const Kind kNotChecked(
    {.id = "not-checked",
     .severity = Severity::note,
     .why = "A problem there would show only during the run.",
     .explanation =
         "One of the checks lacks its input, for example a certificate that natsctl cannot read, "
         "or the subscriptions of a very large server. All other checks have run. An image that is "
         "not pulled yet is tested at the start of the run, before a server is changed."});

}  // namespace findings
