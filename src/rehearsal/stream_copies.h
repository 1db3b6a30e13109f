// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "rehearsal/jetstream_contents.h"

#include <string>
#include <vector>

// Derives the configs of sandbox streams from the real ones. No I/O.
namespace rehearsal {

// Returns the config for recreating a stream or consumer in the sandbox. Drops settings, such as a
// start sequence, that only make sense with the real stream's message history.
base::Json stream_to_create(base::Json config);
base::Json consumer_to_create(base::Json config);

// The subject filters used by a stream's consumers and by the streams that mirror or source it.
struct StreamFilters {
  std::vector<std::string> filters = {};  // all filters, without duplicates
  std::vector<std::string> copied = {};   // mirror and source filters; ">" if unfiltered
};

StreamFilters find_stream_filters(const StreamModel& stream, const std::vector<StreamModel>& all);

}  // namespace rehearsal
