// SPDX-License-Identifier: Apache-2.0
#include "rules/osv.h"

#include "base/printable.h"
#include "base/text.h"
#include "rules/advisories.h"

#include <algorithm>
#include <optional>

#include <fmt/core.h>

namespace rules {

namespace {

using base::Json;
using base::Result;

constexpr const char* kGoModule = "github.com/nats-io/nats-server/v2";
constexpr const char* kFirstGoModule = "github.com/nats-io/nats-server";  // of version 1
constexpr std::size_t kMaxSummaryBytes = 200;
constexpr int kMaxPatch = 999;  // the releases before a fix are enumerated

base::Error invalid_osv(std::string what) {
  return {base::ErrorCode::invalid, std::move(what)};
}

// The events of a range, in the order in which they apply to one version.
enum class Bound { fixed, introduced, last_affected };

using RangeEvent = std::pair<nats::Version, Bound>;

// "0" precedes every version, even a pseudo-version.
Result<nats::Version> read_osv_version(const Json& json) {
  auto version = nats::Version::parse(json.text() == "0" ? "0.0.0-0" : json.text());
  if (version && version->patch <= kMaxPatch) return version;
  return invalid_osv(base::shortened(json.dump(), kMaxSummaryBytes) + " is not a version");
}

// The format does not require sorted events. A `limit` only matters for ranges of commits.
Result<std::vector<RangeEvent>> read_range_events(const Json& range) {
  std::vector<RangeEvent> events;
  for (const auto& event : range["events"].items()) {
    for (const auto& [key, bound] : {std::pair("introduced", Bound::introduced),
                                     std::pair("fixed", Bound::fixed),
                                     std::pair("last_affected", Bound::last_affected)}) {
      if (const auto* version = event.find(key))
        events.emplace_back(TRY(read_osv_version(*version)), bound);
    }
  }
  std::ranges::sort(events);
  return events;
}

// The versions that one entry affects.
struct AffectedVersions {
  std::vector<std::string> alternatives = {};  // in the syntax of Range
  std::vector<nats::Version> fixes = {};
};

// Go names a commit without an earlier tag like 0.0.0-20260102150405-abcdef123456, which says nothing
// about releases. If it is newer than the catalog, no reviewed release has it.
bool is_commit_after(const nats::Version& version, const std::string& date) {
  constexpr std::size_t kTimeDigits = 14;
  return version.suffix.find_first_not_of("0123456789") == kTimeDigits &&
         version.suffix > base::replace_all(date, "-", "");
}

// A range without an end in the module of version 1 says nothing about version 2. Some entries list
// the ranges of version 2 under that module, though.
Result<void> add_osv_range(AffectedVersions& affected,
                           const Json& range,
                           bool is_first_module,
                           const std::string& reviewed) {
  std::optional<nats::Version> first;
  for (const auto& [version, bound] : TRY(read_range_events(range))) {
    if (bound == Bound::introduced && !first) first = version;
    if (bound == Bound::introduced || !first || is_commit_after(version, reviewed)) continue;
    affected.alternatives.push_back(fmt::format(
        ">={} {}{}", first->text(), bound == Bound::fixed ? "<" : "<=", version.text()));
    if (bound == Bound::fixed && version.suffix.empty()) affected.fixes.push_back(version);
    first.reset();
  }
  if (first && (!is_first_module || first->major >= 2))
    affected.alternatives.push_back(">=" + first->text());
  return {};
}

bool is_nats_server(const Json& affected) {
  const auto name = affected["package"]["name"].text();
  return name == kGoModule || name == kFirstGoModule;
}

Result<AffectedVersions> read_affected_versions(const Json& entry, const std::string& reviewed) {
  AffectedVersions affected;
  for (const auto& package : entry["affected"].items()) {
    if (!is_nats_server(package)) continue;
    const bool is_first_module = package["package"]["name"].text() == kFirstGoModule;
    bool has_versions = false;
    for (const auto& range : package["ranges"].items()) {
      if (range["type"].text() == "GIT") continue;
      has_versions |= !range["events"].items().empty();
      TRY(add_osv_range(affected, range, is_first_module, reviewed));
    }
    for (const auto& version : package["versions"].items()) {
      has_versions = true;
      affected.alternatives.push_back("=" + TRY(read_osv_version(version)).text());
    }
    if (!has_versions) return invalid_osv("it names no affected version");
  }
  return affected;
}

// Only the entries from the GitHub Advisory Database have a rating.
std::string read_osv_severity(const Json& entry) {
  const auto word = base::lower(base::trim(entry["database_specific"]["severity"].text()));
  if (word == "moderate") return "medium";
  return word == "critical" || word == "high" || word == "medium" || word == "low" ? word
                                                                                   : "unrated";
}

std::string read_osv_summary(const Json& entry) {
  const auto text = entry["summary"].text(entry["details"].text("no description"));
  auto line = base::printable_line(
      base::shortened(base::split(base::trim(text), '\n').front(), kMaxSummaryBytes));
  if (line.ends_with('.')) line.pop_back();
  return line;
}

// Operators know an advisory by its CVE number.
Advisory make_advisory(const Json& entry, Range affects) {
  auto names = entry["aliases"].texts();
  names.insert(names.begin(), entry["id"].text());
  for (auto& name : names)
    name = base::printable_line(name);
  std::stable_partition(
      names.begin(), names.end(), [](const auto& name) { return name.starts_with("CVE-"); });
  return {.id = names.front(),
          .severity = read_osv_severity(entry),
          .affects = std::move(affects),
          .what = read_osv_summary(entry),
          .aliases = {names.begin() + 1, names.end()}};
}

bool is_same_advisory(const Advisory& one, const Advisory& other) {
  const auto is_name_of_one = [&](const std::string& name) { return has_name(one, name); };
  return is_name_of_one(other.id) || std::ranges::any_of(other.aliases, is_name_of_one);
}

void absorb_advisory(Advisory& kept, const Advisory& other) {
  kept.affects.add(other.affects);
  if (kept.severity == "unrated") kept.severity = other.severity;
  if (!has_name(kept, other.id)) kept.aliases.push_back(other.id);
  for (const auto& alias : other.aliases) {
    if (!has_name(kept, alias)) kept.aliases.push_back(alias);
  }
}

// An entry may link two advisories that had no name in common. The oldest one keeps its ID.
void merge_advisory(std::vector<Advisory>& advisories, Advisory added) {
  for (auto at = advisories.size(); at-- > 0;) {
    if (!is_same_advisory(advisories[at], added)) continue;
    absorb_advisory(advisories[at], added);
    added = std::move(advisories[at]);
    advisories.erase(advisories.begin() + static_cast<std::ptrdiff_t>(at));
  }
  advisories.push_back(std::move(added));
}

Result<void> add_osv_entry(Rules& rules, const Json& entry) {
  if (entry.find("withdrawn") != nullptr) return {};
  const auto affected = TRY(read_affected_versions(entry, rules.reviewed));
  if (affected.alternatives.empty()) return {};
  merge_advisory(
      rules.advisories,
      make_advisory(entry, TRY(Range::parse(base::join(affected.alternatives, " or ")))));
  for (const auto& fix : affected.fixes) {
    if (!std::ranges::contains(rules.fixes, fix)) rules.fixes.push_back(fix);
  }
  return {};
}

// The API replies with {} if nothing matches.
Result<Json::Array> list_osv_entries(const Json& document) {
  if (!document["next_page_token"].text().empty())
    return invalid_osv(
        "it is only one page of a reply; put the entries of all pages into one array");
  if (document.is_array()) return document.items();
  if (document["vulns"].is_array() || document == Json::object()) return document["vulns"].items();
  return Json::Array{document};
}

}  // namespace

Result<Rules> with_osv_advisories(Rules rules, std::string_view text) {
  const auto document = Json::parse(text);
  if (!document) return invalid_osv("it is not JSON: " + document.error().what);
  const auto entries = TRY(list_osv_entries(*document));
  bool has_server = false;
  for (const auto& entry : entries) {
    const auto id = entry["id"].text();
    if (id.empty())
      return invalid_osv(
          "it is not in the OSV format; expected entries with `id` and `affected`, or a reply "
          "with `vulns`");
    has_server |= std::ranges::any_of(entry["affected"].items(), is_nats_server);
    if (auto added = add_osv_entry(rules, entry); !added)
      return invalid_osv(fmt::format(
          "{}: {}; correct or remove this entry", base::printable_line(id), added.error().what));
  }
  if (!has_server && !entries.empty())
    return invalid_osv(
        fmt::format("no entry is about {}; download those of that package", kGoModule));
  return rules;
}

}  // namespace rules
