// SPDX-License-Identifier: Apache-2.0
#include "findings/acceptances.h"

#include "base/text.h"

#include <algorithm>
#include <map>
#include <set>

#include <fnmatch.h>

namespace findings {

namespace {

constexpr std::size_t kMaxRefusalLines = 10;

bool matches_glob(std::string_view pattern, std::string_view subject) {
  // A plan can accept thousands of streams by name, so most mismatches must be cheap.
  const auto differs =
      std::mismatch(pattern.begin(), pattern.end(), subject.begin(), subject.end()).first;
  const auto is_special = [](char c) { return c == '*' || c == '?' || c == '[' || c == '\\'; };
  if (differs != pattern.end() && std::none_of(pattern.begin(), differs + 1, is_special))
    return false;
  // FNM_LEADING_DIR lets "APP/ORDERS" match "APP/ORDERS/worker".
  return pattern == subject ||
         ::fnmatch(std::string(pattern).c_str(), std::string(subject).c_str(), FNM_LEADING_DIR) ==
             0;
}

bool matches_with_or_without_account(std::string_view pattern, std::string_view subject) {
  const auto slash = subject.find('/');
  return matches_glob(pattern, subject) ||
         (slash != std::string::npos && matches_glob(pattern, subject.substr(slash + 1)));
}

}  // namespace

bool Acceptances::covers(std::string_view id, std::string_view subject) const {
  return std::ranges::any_of(entries, [&](std::string_view entry) {
    if (!entry.starts_with(id)) return false;
    return entry.size() == id.size() ||
           (entry[id.size()] == ':' &&
            matches_with_or_without_account(entry.substr(id.size() + 1), subject));
  });
}

bool Acceptances::mentions(std::string_view id) const {
  return std::ranges::any_of(entries, [&](const auto& entry) { return id_of(entry) == id; });
}

void Acceptances::revoke(std::string_view id) {
  std::erase_if(entries, [&](const auto& entry) { return id_of(entry) == id; });
}

void Acceptances::add(const std::string& entry) {
  if (!std::ranges::contains(entries, entry)) entries.push_back(entry);
}

void Acceptances::add_all(const std::vector<std::string>& more) {
  std::set<std::string> known(entries.begin(), entries.end());
  for (const auto& entry : more) {
    if (known.insert(entry).second) entries.push_back(entry);
  }
}

std::string entry_for(const Finding& finding) {
  return finding.subject.empty() ? finding.id : finding.id + ":" + finding.subject;
}

std::string value_that_accepts(const std::vector<std::string>& entries, std::size_t max_subjects) {
  std::map<std::string, std::size_t> counts;
  for (const auto& entry : entries)
    ++counts[id_of(entry)];
  for (const auto& kind : all_kinds()) {
    if (kind.turns_off_check) counts.erase(kind.id);
  }
  Acceptances needed;
  for (const auto& entry : entries)
    needed.add(counts[id_of(entry)] > max_subjects ? id_of(entry) : entry);
  return base::join(needed.entries, ",");
}

std::string id_of(std::string_view entry) {
  return std::string(entry.substr(0, entry.find(':')));
}

bool blocks(const Finding& finding, const Acceptances& accepted) {
  return finding.severity == Severity::error ||
         (finding.severity == Severity::risk && !accepted.covers(finding.id, finding.subject));
}

Findings blocking(const Findings& found, const Acceptances& accepted) {
  Findings selected;
  for (const auto& finding : found) {
    if (blocks(finding, accepted)) selected.push_back(finding);
  }
  return selected;
}

base::Result<void> refusal(const Findings& found, const Acceptances& accepted) {
  std::vector<std::string> lines;
  std::vector<std::string> risks;
  for (const auto& finding : blocking(found, accepted)) {
    lines.push_back(to_line(finding));
    if (finding.severity == Severity::risk) risks.push_back(entry_for(finding));
  }
  if (lines.empty()) return {};

  const auto count = lines.size();
  if (count > kMaxRefusalLines) {
    lines.resize(kMaxRefusalLines);
    lines.push_back("and " + std::to_string(count - kMaxRefusalLines) + " more");
  }
  base::Error error(base::ErrorCode::refused, base::join(lines, "\n"));
  if (risks.size() == count) error.risks = std::move(risks);
  return error;
}

}  // namespace findings
