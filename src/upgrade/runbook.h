// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "upgrade/review.h"

namespace upgrade {

// `natsctl runbook`: prints the steps with the commands that an operator would type. Returns the
// exit code.
int show_runbook(const Settings& settings, const PlanSource& source);

// Input for `natsctl request --plan`, which runbook commands call. send_stream_request() sends a
// JetStream API request about a stream or consumer, using the same tunnels and credentials as an
// upgrade, and prints the response. It returns a nonzero exit code for an error response.
struct StreamRequest {
  std::string plan;  // path of the plan file
  std::string account;
  std::string subject;  // "$JS.API.STREAM.INFO.ORDERS"
  std::string data;     // JSON, or empty
};

int send_stream_request(const Settings& settings, const StreamRequest& request);

}  // namespace upgrade
