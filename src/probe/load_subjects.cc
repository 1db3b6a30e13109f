// SPDX-License-Identifier: Apache-2.0
#include "probe/load_subjects.h"

#include "base/text.h"
#include "cluster/interest.h"
#include "nats/subject.h"

#include <algorithm>

namespace probe {

namespace {

using base::Json;

constexpr std::uint64_t kSubjectCount = 100;

}  // namespace

LoadSubjects::LoadSubjects(const Json& stream_config, const std::vector<std::string>& filters) {
  if (stream_config["mirror"].is_object() || stream_config["no_ack"].boolean()) return;
  patterns_ = stream_config["subjects"].texts();
  // Reuse subjects only if that does not remove earlier messages.
  if (stream_config["max_msgs_per_subject"].integer() <= 0 &&
      !stream_config["allow_msg_schedules"].boolean())
    variety_ = kSubjectCount;
  is_transformed_ = stream_config["subject_transform"].is_object();
  for (const auto& filter : filters) {
    const auto covers = [&](const auto& pattern) { return nats::covers_subject(pattern, filter); };
    if (!is_transformed_ && !std::ranges::contains(patterns_, filter) &&
        std::ranges::any_of(patterns_, covers))
      filters_.push_back(filter);
  }
}

const std::string& LoadSubjects::pattern_of(std::uint64_t number) const {
  constexpr std::uint64_t kPeriod = 8;
  constexpr std::uint64_t kTurnOfFilters =
      6;  // a slot in which LoadWrites sends a plain message and no duplicate
  if (filters_.empty() || number % kPeriod != kTurnOfFilters)
    return patterns_[number % patterns_.size()];
  return filters_[number / kPeriod % filters_.size()];
}

bool LoadSubjects::is_unique(std::uint64_t number) const {
  return variety_ == 0 && !is_transformed_ && subject(number) != pattern_of(number);
}

std::string LoadSubjects::subject(std::uint64_t number) const {
  const auto word = std::to_string(variety_ == 0 ? number : number % variety_);
  auto words = base::split(pattern_of(number), '.');
  for (auto& each : words) {
    if (each == "*" || each == ">") each = word;
  }
  return base::join(words, ".");
}

}  // namespace probe
