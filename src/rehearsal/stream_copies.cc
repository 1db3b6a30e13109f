// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/stream_copies.h"

#include <algorithm>

namespace rehearsal {

namespace {

using base::Json;

Json without_keys(const Json& config, std::initializer_list<std::string_view> keys) {
  auto kept = Json::object();
  for (const auto& [key, value] : config.fields()) {
    if (std::find(keys.begin(), keys.end(), key) == keys.end()) kept.set(key, value);
  }
  return kept;
}

// Returns the subject filters of a consumer, mirror or source. Empty if it is unfiltered.
std::vector<std::string> subject_filters(const Json& reader) {
  auto filters = reader["filter_subjects"].texts();
  filters.push_back(reader["filter_subject"].text());
  for (const auto& transform : reader["subject_transforms"].items())
    filters.push_back(transform["src"].text(">"));
  std::erase(filters, "");
  return filters;
}

}  // namespace

StreamFilters find_stream_filters(const StreamModel& stream, const std::vector<StreamModel>& all) {
  StreamFilters readers;
  for (const auto& other : all) {
    auto origins = other.config["sources"].items();
    origins.push_back(other.config["mirror"]);
    for (const auto& origin : origins) {
      if (origin["name"].text() != stream.name() ||
          (other.account != stream.account && origin["external"].is_null()))
        continue;
      const auto filters = subject_filters(origin);
      readers.filters.insert(readers.filters.end(), filters.begin(), filters.end());
      if (filters.empty()) readers.copied.emplace_back(">");
    }
  }
  readers.copied.insert(readers.copied.end(), readers.filters.begin(), readers.filters.end());

  for (const auto& consumer : stream.consumers) {
    for (const auto& filter : subject_filters(consumer)) {
      if (!std::ranges::contains(readers.filters, filter)) readers.filters.push_back(filter);
    }
  }
  return readers;
}

Json stream_to_create(Json config) {
  config = without_keys(config, {"sealed", "first_seq"});
  if (const auto* mirror = config.find("mirror"))
    config.set("mirror", without_keys(*mirror, {"opt_start_seq"}));
  if (const auto* sources = config.find("sources")) {
    std::vector<Json> all;
    for (const auto& source : sources->items())
      all.push_back(without_keys(source, {"opt_start_seq"}));
    config.set("sources", Json(all));
  }
  return config;
}

Json consumer_to_create(Json config) {
  const bool from_sequence = config["deliver_policy"].text() == "by_start_sequence";
  config = without_keys(config, {"opt_start_seq", "pause_until"});
  if (from_sequence) config.set("deliver_policy", "all");
  return config;
}

}  // namespace rehearsal
