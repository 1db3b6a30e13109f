// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/bench/goals.h"

#include <string>
#include <vector>

namespace bench {

// Names of the releases, the broker first: "nats-broker", "nats-server 2.9.10".
using Names = std::vector<std::string>;

// For a terminal, during the measurement.
std::string plain_text(const Outcome& outcome, const Names& names);

// Return Markdown tables: ratios and goals with one row per scenario, and all values.
std::string ratio_table(const std::vector<Outcome>& outcomes);
std::string figure_table(const std::vector<Outcome>& outcomes, const Names& names);

// Describes the host: "2 cores of AMD EPYC, 23 GiB, Linux 6.1.0; load average 3.2 when it began."
std::string host();

}  // namespace bench
