// SPDX-License-Identifier: Apache-2.0
#include "output/findings_text.h"

#include "base/first_few.h"
#include "base/text.h"
#include "findings/expires_soon.h"
#include "nats/protocol.h"

#include <algorithm>
#include <map>
#include <span>
#include <utility>

#include <fmt/format.h>

namespace output {

namespace {

using findings::Finding;
using findings::Severity;

constexpr int kFindingIndent = 6;
constexpr std::size_t kMaxSubjects = 5;
constexpr std::size_t kMaxVariants = 4;
constexpr std::size_t kMaxExpiries = 15;  // each needs its own renewal

// In the order in which they are printed.
enum class Standing { note, accepted, risk, error };

Standing standing_of(const Finding& finding, const findings::Acceptances& accepted) {
  if (finding.severity == Severity::note) return Standing::note;
  if (finding.severity == Severity::error) return Standing::error;
  return blocks(finding, accepted) ? Standing::risk : Standing::accepted;
}

// Findings that differ only in their subject.
struct Merged {
  Finding finding;
  std::vector<std::string> subjects;
};

// All findings with one ID and one standing.
struct Block {
  Standing standing;
  std::vector<Merged> variants;
};

bool is_about_expiry(const Block& block) {
  return block.variants.front().finding.id == findings::kExpiresSoon.id;
}

std::vector<Block> merge_findings(const findings::Findings& found,
                                  const findings::Acceptances& accepted) {
  std::map<std::pair<Standing, std::string>, std::vector<Merged>> by_id;
  for (auto finding : found) {
    auto& variants = by_id[{standing_of(finding, accepted), finding.id}];
    auto subject = std::exchange(finding.subject, "");
    auto same = std::ranges::find(variants, finding, &Merged::finding);
    if (same == variants.end()) same = variants.insert(same, {std::move(finding), {}});
    if (!subject.empty()) same->subjects.push_back(std::move(subject));
  }
  std::vector<Block> merged;
  for (auto& [key, variants] : by_id)
    merged.push_back({key.first, std::move(variants)});
  return merged;
}

std::string heading_of(const Block& block, const Terminal& terminal) {
  static const std::map<Standing, std::pair<const char*, Color>> kLabels = {
      {Standing::note, {"note ", Color::dim}},
      {Standing::accepted, {"accepted", Color::dim}},
      {Standing::risk, {"risk ", Color::yellow}},
      {Standing::error, {"error", Color::red}}};

  std::vector<std::string> subjects;
  for (const auto& variant : block.variants) {
    for (const auto& subject : variant.subjects) {
      if (!std::ranges::contains(subjects, subject)) subjects.push_back(subject);
    }
  }

  const auto& [label, color] = kLabels.at(block.standing);
  auto heading = terminal.paint(color, label) + " " +
                 terminal.paint(Color::bold, block.variants.front().finding.id);
  if (subjects.empty()) return heading + "\n";

  const auto with_subjects = [&](std::size_t count) {
    return heading + "  " + base::first_few(subjects, count);
  };
  auto count = kMaxSubjects;
  while (count > 1 && std::cmp_greater(columns(with_subjects(count)), terminal.width))
    --count;
  return with_subjects(count) + "\n";
}

// Lists the sentences specific to each subject first, then the shared ones once.
std::vector<std::string> sentences_of(const Block& block) {
  std::vector<std::string> sentences;
  const auto add = [&](const std::string& sentence) {
    if (!sentence.empty() && !std::ranges::contains(sentences, sentence))
      sentences.push_back(sentence);
  };

  const auto limit = is_about_expiry(block) ? kMaxExpiries : kMaxVariants;
  const std::span shown(block.variants.data(), std::min(block.variants.size(), limit));
  for (const auto& [finding, subjects] : shown) {
    const bool names_subjects = block.variants.size() > 1 && !subjects.empty();
    add(names_subjects ? base::first_few(subjects, kMaxSubjects) + ": " + finding.what
                       : finding.what);
  }
  if (shown.size() < block.variants.size())
    add(fmt::format("Use --output json to see {} more.", block.variants.size() - shown.size()));
  if (block.standing == Standing::accepted) return sentences;

  if (block.standing != Standing::note) add(shown.front().finding.why);
  for (const auto& variant : shown)
    add(variant.finding.remedy);
  return sentences;
}

}  // namespace

std::string findings_text(const findings::Findings& found,
                          const findings::Acceptances& accepted,
                          const Terminal& terminal) {
  std::string text;
  std::vector<std::string> accepted_ids;
  for (const auto& block : merge_findings(found, accepted)) {
    if (terminal.verbose || block.standing >= Standing::risk || is_about_expiry(block)) {
      text += heading_of(block, terminal);
      for (const auto& sentence : sentences_of(block))
        text += wrap(sentence, terminal.width, kFindingIndent);
    } else if (block.standing == Standing::accepted) {
      accepted_ids.push_back(block.variants.front().finding.id);
    }
  }

  if (accepted_ids.empty()) return text;
  return wrap_after(terminal.paint(Color::dim, "accepted "),
                    base::join(accepted_ids, ", "),
                    terminal.width) +
         text;
}

std::string explain_accounts(std::string_view text) {
  const std::string account = nats::kGlobalAccount;
  const bool is_named = text.contains(account + "/");
  return is_named ? account + " is the default account." : "";
}

std::vector<std::string> ids_with(Severity severity, const findings::Findings& found) {
  std::vector<std::string> ids;
  for (const auto& finding : found) {
    if (finding.severity == severity && !std::ranges::contains(ids, finding.id))
      ids.push_back(finding.id);
  }
  return ids;
}

std::size_t count_hidden_notes(const findings::Findings& found) {
  auto ids = ids_with(Severity::note, found);
  std::erase(ids, findings::kExpiresSoon.id);
  return ids.size();
}

base::Json findings_json(const findings::Findings& found, const findings::Acceptances& accepted) {
  auto list = base::Json::array();
  for (const auto& block : merge_findings(found, accepted)) {
    for (const auto& [finding, subjects] : block.variants) {
      auto json = findings::to_json(finding);
      json.set("subject", base::join(subjects, ", "));
      json.set("subjects", base::Json(subjects));
      json.set("accepted", block.standing == Standing::accepted);
      list.push(std::move(json));
    }
  }
  return list;
}

std::string explanation_text(const findings::Description& kind, const Terminal& terminal) {
  auto text = fmt::format("{} ({})\n\n{}\n{}",
                          terminal.paint(Color::bold, kind.id),
                          name_of(kind.severity),
                          wrap(std::string(base::trim(kind.explanation)), terminal.width),
                          wrap("Why it matters: " + kind.why, terminal.width));
  if (kind.severity == Severity::risk) {
    text += "\n" +
            wrap(fmt::format(
                     "To accept this risk, use --accept {0}. If the finding lists subjects after "
                     "its ID, use --accept {0}:SUBJECT to accept the risk for a single subject.",
                     kind.id),
                 terminal.width);
  }
  if (!kind.source.empty()) text += "\n" + wrap("Source: " + kind.source, terminal.width);
  return text;
}

}  // namespace output
