// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "run/run_state.h"

#include <optional>
#include <string>
#include <string_view>

// Builds the webhook payloads for a run.
namespace output {

// Applies the event to `state` and returns its webhook payload, or nullopt if none should be sent.
//
//   {"text":"The upgrade of prod to 2.10.29 was started by alice@laptop.","event":"run_started",
//    "run":"20261123-082216-prod-5c0f1e","seq":1,"time":"2026-11-23T08:22:16Z","cluster":"prod", ...}
std::optional<base::Json> notification_of(const run::Event& event, run::RunState& state);

// Escapes untrusted text as a single line, so that Slack and Mattermost do not render mentions,
// links or code.
//
// Source: api.slack.com/reference/surfaces/formatting, "Escaping text".
std::string for_chat(std::string_view untrusted);

}  // namespace output
