// SPDX-License-Identifier: Apache-2.0
#include "rules/behavior.h"

#include "base/text.h"
#include "rules/catalog.h"

#include <algorithm>

namespace rules {

namespace {

std::string describe_span(const ReleaseSpan& span, const nats::Version& oldest) {
  const auto& [first, last, next] = span;
  if (!next) return (first.patch == 0 ? series_name(first) : first.text()) + " and later";
  if (first == oldest)
    return "versions before " + (next->patch == 0 ? series_name(*next) : next->text());
  return first == last ? first.text() : first.text() + " to " + last.text();
}

}  // namespace

Behavior::Behavior(std::string_view name) : range_(catalog().behaviors.at(std::string(name))) {}

bool Behavior::is_in(std::string_view version) const {
  const auto parsed = nats::Version::parse(version);
  return parsed && range_.contains(*parsed);
}

bool Behavior::is_missing_in(std::string_view version) const {
  const auto parsed = nats::Version::parse(version);
  return parsed && !range_.contains(*parsed);
}

bool Behavior::is_in_any(const Versions& versions) const {
  return std::ranges::any_of(versions, [&](const auto& one) { return is_in(one); });
}

bool Behavior::is_missing_in_any(const Versions& versions) const {
  return std::ranges::any_of(versions, [&](const auto& one) { return is_missing_in(one); });
}

std::string Behavior::releases() const {
  const auto& rules = catalog();
  const auto oldest = rules.releases().front();
  std::vector<std::string> parts;
  for (const auto& span : rules.spans_of(range_))
    parts.push_back(describe_span(span, oldest));
  return parts.empty() ? "unreviewed versions" : base::join(parts, " and ");
}

std::string with_releases(std::string text) {
  for (const auto& [name, range] : catalog().behaviors) {
    if (const auto word = "{" + name + "}"; text.contains(word))
      text = base::replace_all(std::move(text), word, Behavior(name).releases());
  }
  return text;
}

}  // namespace rules
