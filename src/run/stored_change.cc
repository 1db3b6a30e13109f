// SPDX-License-Identifier: Apache-2.0
#include "run/stored_change.h"

#include "base/printable.h"

#include <regex>

namespace run {

namespace {

constexpr std::int64_t kMaxChangeNumber = 999'999;
constexpr std::size_t kMaxBytesOfLocation = 500;

// A shortened or escaped location would name something else.
std::string valid_location(std::string text) {
  const bool is_valid = text.size() <= kMaxBytesOfLocation && base::printable_line(text) == text;
  return is_valid ? std::move(text) : std::string();
}

std::string matching_text(const base::Json& json, const std::regex& pattern) {
  auto text = valid_location(json.text());
  return std::regex_match(text, pattern) ? std::move(text) : std::string();
}

PreviousBuild previous_build_from_json(const base::Json& json) {
  static const std::regex digest("sha256:[0-9a-f]{64}");
  static const std::regex image("[A-Za-z0-9][A-Za-z0-9._/:@-]*");
  auto directory = valid_location(json["directory"].text());
  return {.version = valid_location(json["version"].text()),
          .digest = matching_text(json["digest"], digest),
          .directory = directory.starts_with('/') ? std::move(directory) : std::string(),
          .image = matching_text(json["image"], image)};
}

}  // namespace

base::Json to_json(const StoredChange& change) {
  const auto& [number, previous, planned] = change.annotations;
  auto json = to_json(change.entry);
  json.set("format", kStoredChangeFormat);
  json.set("number", number);
  json.set("planned", planned);
  if (previous.version.empty()) return json;
  json.set("previous",
           base::Json::object({{"version", valid_location(previous.version)},
                               {"digest", previous.digest},
                               {"directory", valid_location(previous.directory)},
                               {"image", valid_location(previous.image)}}));
  return json;
}

base::Result<StoredChange> stored_change_from_json(base::Json json) {
  static_assert(kHistoryFormat == 1, "a new format of the entry needs a new kStoredChangeFormat");
  if (json["format"].integer() == kStoredChangeFormat) json.set("format", kHistoryFormat);
  auto entry = TRY(history_entry_from_json(json));
  const auto number = json["number"].integer();
  return StoredChange{
      .entry = std::move(entry),
      .annotations = {.number = number > 0 && number <= kMaxChangeNumber ? number : 0,
                      .previous = previous_build_from_json(json["previous"]),
                      .planned = json["planned"].texts()}};
}

}  // namespace run
