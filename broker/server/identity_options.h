// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/server/config_report.h"
#include "broker/server/options.h"

#include <string>
#include <string_view>

// Readers for the server's metadata, apart from its name; used by apply_config().
namespace broker {

// Normalizes a tag for comparison: lower case, without surrounding white space.
std::string normalize_tag(std::string_view tag);

void read_tags(const nats::ConfigField& field, Options& options, ConfigReport& report);
void read_metadata(const nats::ConfigField& field, Options& options, ConfigReport& report);

}  // namespace broker
