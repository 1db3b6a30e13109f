// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "tests/system/faults/verify/timeline.h"

// Compares what each natsctl process told the operator with what happened.
namespace verify {

// I25: a run that stops prints a command to continue, which works after the repair.
findings::Findings printed_commands_work(const Timeline& timeline);

// I38: only a server that had a fault is marked as failed.
findings::Findings only_faulty_servers_are_marked(const Timeline& timeline);

// I40: the summary has the offline streams and the outages that clients saw, and each logged
// response is the one that followed.
findings::Findings reports_are_true(const Timeline& timeline);

}  // namespace verify
