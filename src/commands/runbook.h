// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/review.h"

namespace commands {

// Implements `natsctl runbook`: prints each upgrade step with the commands for performing it by
// hand. Returns the exit code.
int show_runbook(const Settings& settings, const PlanSource& source);

// The arguments of `natsctl request --plan`, which generated runbooks use to call the JetStream API
// for a stream or consumer.
struct StreamRequest {
  std::string plan;  // path of the plan file
  std::string account;
  std::string subject;  // API subject, such as "$JS.API.STREAM.INFO.ORDERS"
  std::string data;     // JSON request body; may be empty
};

// Sends a JetStream API request using the plan's connection settings and credentials, and prints
// the response. Returns the exit code, which is nonzero if the server responds with an error.
int send_stream_request(const Settings& settings, const StreamRequest& request);

}  // namespace commands
