// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"

#include <string>
#include <vector>

namespace platform {

// Returns the arguments with which nats-server tests the node's config and exits. No I/O.
//
// They include the server's own flags, because from 2.15.3 the test validates like a start: clustered
// JetStream fails without `-n`, and MQTT without `-js`. Passwords and tokens are replaced with a
// placeholder, so the result may be printed (I21). Flags that send signals or name output files are
// left out, and so are the words of a wrapper around the server.
//
//   -P nats.pid -n n1 --pass s3cret   ->   -t -c /etc/nats.conf -n n1 --pass placeholder
//
// Source: nats-server server/opts.go, ConfigureOptions
std::vector<std::string> config_test_arguments(const plan::Node& node);

}  // namespace platform
