// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace nats {

// Matches a line for which `nats-server -t` exits with 1, although a starting server only prints it. Valid
// for both std::regex and `grep -E`.
// Source: nats-server server/errors.go (configWarningErr), and each use of `warnings` in server/opts.go.
inline constexpr const char* kConfigWarning =
    R"((:[0-9]+:[0-9]+: (invalid use of field "|[A-Za-z]+ .ping_interval. will reset to |)"
    R"(Trace destination sampling ignored |proxy configuration will (be ignored|only be used))|)"
    R"(: config has no values or is empty$))";

}  // namespace nats
