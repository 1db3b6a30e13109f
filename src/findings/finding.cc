// SPDX-License-Identifier: Apache-2.0
#include "findings/finding.h"

#include <algorithm>

namespace findings {

namespace {

std::vector<Description>& defined_kinds() {
  static std::vector<Description> kinds;
  return kinds;
}

}  // namespace

std::string name_of(Severity severity) {
  switch (severity) {
    case Severity::error:
      return "error";
    case Severity::risk:
      return "risk";
    case Severity::note:
      return "note";
  }
  return "";
}

Kind::Kind(Description description) : Description(std::move(description)) {
  defined_kinds().push_back(*this);
}

Finding Kind::at(std::string subject, std::string what, std::string remedy) const {
  return {id, severity, std::move(subject), std::move(what), why, std::move(remedy)};
}

std::vector<Description> all_kinds() {
  auto kinds = defined_kinds();
  std::ranges::sort(kinds, {}, &Description::id);
  return kinds;
}

std::string to_line(const Finding& finding) {
  auto line = finding.subject.empty() ? finding.what : finding.subject + ": " + finding.what;
  if (!finding.remedy.empty()) line += " " + finding.remedy;
  return line + " [" + finding.id + "]";
}

base::Json to_json(const Finding& finding) {
  return base::Json::object({{"id", finding.id},
                             {"severity", name_of(finding.severity)},
                             {"subject", finding.subject},
                             {"what", finding.what},
                             {"why", finding.why},
                             {"remedy", finding.remedy}});
}

Finding finding_from_json(const base::Json& json) {
  Finding finding{.id = json["id"].text(),
                  .subject = json["subject"].text(),
                  .what = json["what"].text(),
                  .why = json["why"].text(),
                  .remedy = json["remedy"].text()};
  for (const auto severity : {Severity::risk, Severity::note}) {
    if (json["severity"].text() == name_of(severity)) finding.severity = severity;
  }
  return finding;
}

void append(Findings& found, Findings more) {
  std::ranges::move(more, std::back_inserter(found));
}

Findings with_id(const Findings& found, std::string_view id) {
  Findings selected;
  for (const auto& finding : found) {
    if (finding.id == id) selected.push_back(finding);
  }
  return selected;
}

}  // namespace findings
