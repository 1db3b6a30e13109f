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

const Kind kPartNotRehearsed(
    {.id = "part-not-rehearsed",
     .severity = Severity::note,
     .why = "The rehearsal cannot detect problems with features that it does not test.",
     .explanation =
         "Only natsctl's own clients connect to the sandbox, and they only use the NATS protocol "
         "over TCP. The sandbox also omits anything that would reach beyond this host: hooks, leaf "
         "nodes that are not in the plan, config keys that refer to other files or services, and "
         "unknown config keys. The target version tests the complete config, but with placeholders "
         "for files and secrets. Use `natsctl drill` to test whether your applications "
         "reconnect."});

bool is_skipped(const Finding& finding) {
  return finding.id == kNotChecked.id || finding.id == kPartNotRehearsed.id;
}

}  // namespace findings
