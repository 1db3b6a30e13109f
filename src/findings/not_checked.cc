// SPDX-License-Identifier: Apache-2.0
#include "findings/not_checked.h"

namespace findings {

const Kind kNotChecked(
    {.id = "not-checked",
     .severity = Severity::note,
     .why = "Any problem this check would have caught will only show up during the run.",
     .explanation = "A check was skipped because its input is unavailable, such as a certificate "
                    "that natsctl cannot read or the subscriptions of a very large server. All "
                    "other checks ran. An image that has not been pulled yet is tested at the "
                    "start of the run, before any server is changed."});

}  // namespace findings
