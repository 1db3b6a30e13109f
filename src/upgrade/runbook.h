// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "upgrade/review.h"

namespace upgrade {

// `natsctl runbook`: prints the steps with the commands that an operator would type. Returns the
// exit code.
int show_runbook(const Settings& settings, const PlanSource& source);

// `natsctl request --plan`, which the commands of a runbook call. Sends a request of the JetStream API
// about a stream or consumer of the account, with the tunnels and the access that an upgrade has. Prints
// the response. Returns the exit code, which is not success if the response is an error.
struct StreamRequest {
  std::string plan;  // the file
  std::string account;
  std::string subject;  // "$JS.API.STREAM.INFO.ORDERS"
  std::string data;     // JSON, or empty
};

int send_stream_request(const Settings& settings, const StreamRequest& request);

}  // namespace upgrade
