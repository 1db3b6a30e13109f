// SPDX-License-Identifier: Apache-2.0
#include "base/yaml_syntax.h"

#include "base/limits.h"
#include "base/printable.h"
#include "base/text.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <sstream>

#include <fmt/format.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/yaml.h>

namespace base {

namespace {

struct Mistake {
  std::string what;
  std::string hint;
};

// Returns the first character that a web page or a word processor puts in place of a plain one.
std::optional<Mistake> find_pasted_character(std::string_view text) {
  constexpr auto kSpaces = std::to_array<std::pair<std::string_view, std::string_view>>(
      {{"\u00a0", "a no-break space (U+00A0)"},
       {"\u202f", "a no-break space (U+202F)"},
       {"\u3000", "a wide space (U+3000)"},
       {"\u200b", "a zero-width space (U+200B)"},
       {"\ufeff", "a byte order mark (U+FEFF)"}});
  for (const auto& [character, name] : kSpaces) {
    if (text.contains(character))
      return Mistake{fmt::format("this line contains {}", name),
                     "type it again, or quote the text"};
  }
  for (const std::string_view quote : {"“", "”", "„", "‘", "’"}) {
    if (text.starts_with(quote))
      return Mistake{fmt::format("{} is a typographic quote", quote), "use \" or '"};
  }
  return std::nullopt;
}

std::optional<Mistake> find_mistake_in_line(std::string_view line) {
  const auto content = trim(line);
  if (content.empty() || content.starts_with('#')) return std::nullopt;
  if (content.starts_with("```"))
    return Mistake{"this line is a Markdown code fence", "remove the lines with ```"};
  if (line.substr(0, line.find_first_not_of(" \t-")).contains('\t'))
    return Mistake{"this line is indented with a tab", "indent with spaces"};
  return find_pasted_character(line);
}

// Follows the parser's events. Throws a Refusal to stop it.
class Survey : public YAML::EventHandler {
 public:
  struct Refusal : std::exception {};

  Survey(std::string file, std::string text, YamlRules rules)
      : file_(std::move(file)), text_(std::move(text)), rules_(rules) {}

  // Returns the parser's error, if any.
  std::optional<YAML::Exception> run() {
    try {
      std::istringstream input(text_);
      for (YAML::Parser parser(input); parser.HandleNextDocument(*this);)
        anchors_.clear();
    } catch (const YAML::Exception& failure) {
      return failure;
    } catch (const Refusal&) {
      return std::nullopt;
    }
    return std::nullopt;
  }

  const Problems& problems() const { return problems_; }

  const YAML::Mark& last_scalar() const { return last_scalar_; }

  void OnDocumentStart(const YAML::Mark& mark) override {
    // At a stray comma, yaml-cpp would return empty documents forever.
    if (mark.pos == document_start_) throw YAML::ParserException(mark, "unexpected character");
    document_start_ = mark.pos;
  }

  void OnDocumentEnd() override {}

  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    add_value(mark, anchor, {.values = 1});
  }

  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    const auto named = anchors_.find(anchor);
    if (named == anchors_.end())
      refuse(mark, {"this alias refers to a value that contains it", ""});
    add_value(mark, YAML::NullAnchor, named->second);
  }

  void OnScalar(const YAML::Mark& mark,
                const std::string& tag,
                YAML::anchor_t anchor,
                const std::string& value) override {
    last_scalar_ = mark;
    check_tag(mark, tag);
    if (rules_ == YamlRules::typed && tag == "?") check_unquoted(mark, value);
    add_value(mark, anchor, {.values = 1, .bytes = value.size()});
  }

  void OnSequenceStart(const YAML::Mark& mark,
                       const std::string& tag,
                       YAML::anchor_t anchor,
                       YAML::EmitterStyle::value /*style*/) override {
    open(mark, tag, anchor);
  }

  void OnMapStart(const YAML::Mark& mark,
                  const std::string& tag,
                  YAML::anchor_t anchor,
                  YAML::EmitterStyle::value /*style*/) override {
    open(mark, tag, anchor);
  }

  void OnSequenceEnd() override { close(); }

  void OnMapEnd() override { close(); }

 private:
  // The extent of a value, with its aliases expanded.
  struct Extent {
    std::size_t values = 0;
    std::size_t bytes = 0;
    std::size_t depth = 0;
  };

  struct Collection {
    YAML::anchor_t anchor;
    Extent before;               // of the file, up to this collection
    std::size_t item_depth = 0;  // of its deepest item
  };

  void report(const YAML::Mark& mark, const Mistake& mistake) {
    if (problems_.size() < kMaxProblemsPerFile)
      problems_.push_back({file_, mark.line + 1, mark.column + 1, mistake.what, mistake.hint});
  }

  [[noreturn]] void refuse(const YAML::Mark& mark, const Mistake& mistake) {
    report(mark, mistake);
    throw Refusal();
  }

  void add_value(const YAML::Mark& mark, YAML::anchor_t anchor, Extent extent) {
    total_.values += extent.values;
    total_.bytes += extent.bytes;
    for (const auto& [amount, limit] : {std::pair(open_.size() + extent.depth, limits::kYamlDepth),
                                        std::pair(total_.values, limits::kYamlValues),
                                        std::pair(total_.bytes, limits::kYamlText)}) {
      if (amount > limit.value) refuse(mark, {"the file exceeds " + limit.text(), ""});
    }
    note_complete(anchor, extent);
  }

  void note_complete(YAML::anchor_t anchor, Extent extent) {
    if (anchor != YAML::NullAnchor) anchors_[anchor] = extent;
    if (!open_.empty()) open_.back().item_depth = std::max(open_.back().item_depth, extent.depth);
  }

  void open(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor) {
    check_tag(mark, tag);
    open_.push_back({anchor, total_});
    add_value(mark, YAML::NullAnchor, {.values = 1});
  }

  void close() {
    const auto collection = open_.back();
    open_.pop_back();
    note_complete(collection.anchor,
                  {.values = total_.values - collection.before.values,
                   .bytes = total_.bytes - collection.before.bytes,
                   .depth = collection.item_depth + 1});
  }

  std::string_view text_at(const YAML::Mark& mark) const {
    // yaml-cpp does not count a byte order mark.
    const std::size_t start = text_.starts_with("\ufeff") ? 3 : 0;
    return std::string_view(text_).substr(
        std::min(text_.size(), start + static_cast<std::size_t>(mark.pos)));
  }

  // yaml-cpp reports "?" for no tag, and "!" both for quoted text and for the tag "!".
  void check_tag(const YAML::Mark& mark, const std::string& tag) {
    constexpr std::string_view kStandard = "tag:yaml.org,2002:";
    constexpr std::array<std::string_view, 7> kHarmless = {
        "str", "int", "float", "bool", "seq", "map", "merge"};
    if (rules_ == YamlRules::foreign || tag == "?") return;
    const bool is_standard = tag.starts_with(kStandard);
    if (is_standard && std::ranges::contains(kHarmless, tag.substr(kStandard.size()))) return;
    auto written = text_at(mark);
    if (written.starts_with('&'))
      written = trim(written.substr(std::min(written.size(), written.find_first_of(" \t\n"))));
    if (tag == "!" && !written.starts_with('!')) return;
    report(mark,
           {fmt::format("'{}' is a YAML tag, which natsctl does not support",
                        is_standard ? "!!" + tag.substr(kStandard.size()) : tag),
            "quote text that starts with !, and write an environment variable as ${NAME}"});
  }

  void check_unquoted(const YAML::Mark& mark, const std::string& value) {
    if (const auto mistake = find_pasted_character(value)) return report(mark, *mistake);
    // YAML appends a line that is indented further to the text above it.
    const auto written = text_at(mark);
    const auto end = written.substr(0, value.size()).find('\n');
    if (end != std::string_view::npos && trim(written.substr(end)).starts_with("- ")) {
      report(mark,
             {"the list item on the next line would become part of this value",
              "give all items of a list the same indentation"});
    }
  }

  const std::string file_;
  const std::string text_;
  const YamlRules rules_;
  Problems problems_;
  Extent total_;
  std::vector<Collection> open_;
  std::map<YAML::anchor_t, Extent> anchors_;
  int document_start_ = -1;
  YAML::Mark last_scalar_;
};

// The parser reports the end of the file. Closing the quote reveals where it was opened.
YAML::Mark find_unclosed_quote(const std::string& text) {
  for (const char quote : {'"', '\''}) {
    Survey survey({}, text + quote, YamlRules::foreign);
    const auto failure = survey.run();
    if (!failure || failure->msg != YAML::ErrorMsg::EOF_IN_SCALAR) return survey.last_scalar();
  }
  return {};
}

Problem explain_syntax_error(const std::string& file,
                             const std::string& text,
                             const YAML::Exception& failure) {
  if (failure.msg == YAML::ErrorMsg::EOF_IN_SCALAR) {
    const auto mark = find_unclosed_quote(text);
    return {file,
            mark.line + 1,
            mark.column + 1,
            "invalid YAML: this quote is never closed",
            "add the closing quote"};
  }

  // The parser may notice a mistake only on the next line. The last line is the added comment.
  const auto lines = split(text, '\n');
  const int line = std::clamp(failure.mark.line, 0, static_cast<int>(lines.size()) - 2);
  for (const int suspect : {line, std::max(line - 1, 0)}) {
    if (const auto mistake = find_mistake_in_line(lines[static_cast<std::size_t>(suspect)]))
      return {file, suspect + 1, 1, "invalid YAML: " + mistake->what, mistake->hint};
  }
  return {file,
          line + 1,
          failure.mark.column + 1,
          "invalid YAML: " + printable_line(failure.msg),
          "check the indentation and quotes; inside {…} and […], text with braces or commas must "
          "be quoted"};
}

}  // namespace

Problems check_yaml_syntax(const std::string& file, const std::string& text, YamlRules rules) {
  // yaml-cpp overlooks an unclosed quote if the text ends with a line break.
  const auto terminated = text + (text.ends_with('\n') ? "#" : "\n#");
  Survey survey(file, terminated, rules);
  if (const auto failure = survey.run()) return {explain_syntax_error(file, terminated, *failure)};
  return survey.problems();
}

}  // namespace base
