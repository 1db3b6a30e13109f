// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/kubernetes/stateful_set_client.h"

#include <string>

namespace controller {

// Prints a line of the controller's log.
void log_line(const std::string& stateful_set, const std::string& text);

// Logs an Event, records it on the StatefulSet, and posts it to `notify_url` unless that is empty.
// Best effort. Thread-safe.
void announce_event(platform::Kubectl& kubectl,
                    const std::string& notify_url,
                    const platform::StatefulSet& set,
                    const platform::Event& event);

}  // namespace controller
