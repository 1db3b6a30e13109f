// SPDX-License-Identifier: Apache-2.0
#include "rules/rule.h"

#include "base/text.h"

#include <algorithm>
#include <array>
#include <set>
#include <tuple>

namespace rules {

namespace {

std::tuple<int, int, int> version_tuple(const nats::Version& version) {
  return {version.major, version.minor, version.patch};
}

// "2.14" -> 2.14.0
base::Result<nats::Version> parse_partial_version(std::string_view text) {
  std::string whole(text);
  for (auto dots = std::count(whole.begin(), whole.end(), '.'); dots < 2; ++dots)
    whole += ".0";
  return nats::Version::parse(whole);
}

}  // namespace

base::Result<Range> Range::parse(std::string_view text) {
  static constexpr std::array<std::pair<std::string_view, Comparison>, 5> kSigns = {
      {{">=", Comparison::at_least},
       {"<=", Comparison::at_most},
       {">", Comparison::more},
       {"<", Comparison::less},
       {"=", Comparison::equal}}};

  Range range;
  range.sides_.emplace_back();
  for (const auto& piece : base::split(text, ' ')) {
    if (piece.empty()) continue;
    if (piece == "or") {
      range.sides_.emplace_back();
      continue;
    }

    const auto sign = std::find_if(kSigns.begin(), kSigns.end(), [&](const auto& candidate) {
      return piece.starts_with(candidate.first);
    });
    if (sign == kSigns.end()) {
      return base::Error(
          base::ErrorCode::invalid,
          "'" + piece + "' is not part of a version range; expected a range like '>=2.10 <2.14.7'");
    }
    range.sides_.back().push_back(
        {sign->second, TRY(parse_partial_version(piece.substr(sign->first.size())))});
  }
  return range;
}

bool Range::contains(const nats::Version& version) const {
  const auto holds = [&](const Part& part) {
    const auto order = version_tuple(version) <=> version_tuple(part.version);
    switch (part.comparison) {
      case Comparison::less:
        return order < 0;
      case Comparison::at_most:
        return order <= 0;
      case Comparison::equal:
        return order == 0;
      case Comparison::at_least:
        return order >= 0;
      case Comparison::more:
        return order > 0;
    }
    return false;
  };
  return sides_.empty() || std::any_of(sides_.begin(), sides_.end(), [&](const auto& side) {
           return std::all_of(side.begin(), side.end(), holds);
         });
}

const Incompatibility* Rules::find(std::string_view id) const {
  for (const auto& incompatibility : incompatibilities) {
    if (incompatibility.description.id == id) return &incompatibility;
  }
  return nullptr;
}

Rules Rules::only(Kind kind) const {
  auto selected = *this;
  selected.unknown.clear();
  for (auto& incompatibility : selected.incompatibilities)
    std::erase_if(incompatibility.rules, [&](const Rule& rule) { return rule.kind != kind; });
  return selected;
}

Milestone Rules::milestone_at(const nats::Version& version) const {
  Milestone last;
  for (const auto& milestone : milestones) {
    if (version_tuple(milestone.since) <= version_tuple(version)) last = milestone;
  }
  return last;
}

const Series* Rules::series_of(const nats::Version& version) const {
  const auto at = std::ranges::find(
      series, series_number(version), [](const Series& one) { return series_number(one.last); });
  return at == series.end() ? nullptr : &*at;
}

bool Rules::is_defective(const nats::Version& version) const {
  const auto* defects = find(kDefectiveRelease);
  return defects && std::ranges::any_of(defects->rules, [&](const Rule& rule) {
           return rule.unknown.empty() && rule.to.contains(version);
         });
}

bool Rules::has_reviewed(const nats::Version& version) const {
  const auto* own = series_of(version);
  return own != nullptr && version.patch <= own->last.patch;
}

std::vector<nats::Version> Rules::releases() const {
  auto last_patches = fixes;
  for (const auto& one : series)
    last_patches.push_back(one.last);
  std::set<nats::Version> all;
  for (const auto& last : last_patches) {
    if (series_number(last) < series_number(series.front().last)) continue;
    const auto* own = series_of(last);
    for (int patch = 0; patch <= last.patch; ++patch) {
      if (own == nullptr || !std::ranges::contains(own->untagged, patch))
        all.insert({last.major, last.minor, patch});
    }
  }
  return {all.begin(), all.end()};
}

std::vector<ReleaseSpan> Rules::spans_of(const Range& range) const {
  std::vector<ReleaseSpan> spans;
  for (const auto& release : releases()) {
    const bool is_in_span = !spans.empty() && !spans.back().next;
    if (!range.contains(release)) {
      if (is_in_span) spans.back().next = release;
    } else if (is_in_span) {
      spans.back().last = release;
    } else {
      spans.push_back({release, release});
    }
  }
  return spans;
}

std::string series_name(const nats::Version& version) {
  return std::to_string(version.major) + "." + std::to_string(version.minor);
}

}  // namespace rules
