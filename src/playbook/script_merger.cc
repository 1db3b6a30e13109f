// SPDX-License-Identifier: Apache-2.0
#include "playbook/script_merger.h"

#include "base/printable.h"
#include "base/shell.h"
#include "base/text.h"

#include <algorithm>
#include <cctype>
#include <optional>
#include <regex>
#include <string_view>

#include <fmt/format.h>

namespace playbook {

namespace {

using Variable = ScriptMerger::Variable;
using Group = std::vector<std::size_t>;       // server indexes
using Rests = std::vector<std::string_view>;  // the unconsumed part of each script in a group

// Markers that enclose a variable name until its quoting context is known.
constexpr char kNameStart = '\x01';
constexpr char kNameEnd = '\x02';

constexpr std::string_view kWordCharacters =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";

bool starts_with_alnum(std::string_view text) {
  return !text.empty() && std::isalnum(static_cast<unsigned char>(text.front())) != 0;
}

// Returns whether the variable can replace the start of every remaining script. Its values must not
// need quoting, so that they are valid both inside and outside quotes.
bool is_prefix_of_all(const Variable& variable, const Group& group, const Rests& rests) {
  bool differs = variable.is_parameter;
  for (std::size_t i = 0; i < group.size(); ++i) {
    const auto& value = variable.values[group[i]];
    if (!rests[i].starts_with(value) || base::shell_word(value) != value ||
        starts_with_alnum(rests[i].substr(value.size())))
      return false;
    differs = differs || value != variable.values[group.front()];
  }
  return differs;
}

// Returns the variable with the longest value that matches the start of all `rests`, or null.
Variable* find_variable(std::vector<Variable>& variables, const Group& group, const Rests& rests) {
  Variable* best = nullptr;
  const auto first = group.front();
  for (auto& variable : variables) {
    const bool is_longer =
        best == nullptr || variable.values[first].size() > best->values[first].size();
    if (is_longer && is_prefix_of_all(variable, group, rests)) best = &variable;
  }
  return best;
}

// Names a value after the last word before it: "--store_dir " -> STORE_DIR_ARG. The suffix keeps it
// apart from the shell's variables.
std::string name_after(const std::string& text, const std::vector<Variable>& variables) {
  static const std::regex name("\x01[^\x02]*\x02");
  static const std::regex last_word("([A-Za-z][A-Za-z_-]*[A-Za-z]|[A-Za-z])[^A-Za-z]*$");
  constexpr std::size_t kMaxContext = 200;
  const auto before =
      std::regex_replace(text.substr(text.size() - std::min(text.size(), kMaxContext)), name, "");
  std::smatch match;
  auto stem = (std::regex_search(before, match, last_word) ? match.str(1) + "_" : "") + "ARG";
  std::ranges::transform(stem, stem.begin(), [](unsigned char letter) {
    return static_cast<char>(letter == '-' ? '_' : std::toupper(letter));
  });
  auto unique = stem;
  for (int number = 2; std::ranges::count(variables, unique, &Variable::name) > 0; ++number)
    unique = fmt::format("{}{}", stem, number);
  return unique;
}

// Adds a variable for the next word of each script, which follows `text`. Returns null if any script
// has no next word.
Variable* add_variable(std::vector<Variable>& variables,
                       const Group& group,
                       const Rests& rests,
                       const std::string& text) {
  Variable added{name_after(text, variables),
                 std::vector<std::string>(variables.front().values.size())};
  for (std::size_t i = 0; i < group.size(); ++i) {
    added.values[group[i]] = rests[i].substr(0, rests[i].find_first_not_of(kWordCharacters));
    if (added.values[group[i]].empty()) return nullptr;
  }
  return &variables.emplace_back(std::move(added));
}

// Returns the next word, or else the next character.
std::string_view next_token(std::string_view text) {
  return text.substr(0, std::max<std::size_t>(text.find_first_not_of(kWordCharacters), 1));
}

// Merges the group's scripts into one, with variables where they differ. Returns nullopt if they
// cannot be merged.
std::optional<std::string> merge_scripts(const ScriptMerger::Scripts& scripts,
                                         const Group& group,
                                         std::vector<Variable>& variables) {
  Rests rests;
  for (const auto server : group)
    rests.emplace_back(scripts.at(server));

  std::string text;
  bool has_document = false;  // a here-document may disable expansion
  while (!std::ranges::all_of(rests, &std::string_view::empty)) {
    has_document = has_document || text.ends_with("<<");
    const bool can_expand =
        !has_document && !text.ends_with('$') && !text.ends_with("${") && !text.ends_with('\\');
    const auto token = next_token(rests.front());
    auto* variable = can_expand ? find_variable(variables, group, rests) : nullptr;
    const auto is_other = [&](std::string_view rest) { return next_token(rest) != token; };
    if (variable == nullptr && std::ranges::any_of(rests, is_other)) {
      variable = can_expand ? add_variable(variables, group, rests, text) : nullptr;
      if (variable == nullptr) return std::nullopt;
    }

    if (variable != nullptr) variable->is_used = true;
    text += variable != nullptr ? kNameStart + variable->name + kNameEnd : std::string(token);
    for (std::size_t i = 0; i < group.size(); ++i)
      rests[i].remove_prefix(variable != nullptr ? variable->values[group[i]].size()
                                                 : token.size());
  }
  return text;
}

// Requotes the content of a single-quoted string so that the shell expands the inserted variables.
std::string requote(const std::string& content) {
  if (!content.contains(kNameStart)) return "'" + content + "'";
  if (content.find_first_of("$`\\\"!") == std::string::npos) return '"' + content + '"';
  static const std::regex name("\x01[^\x02]*\x02");
  return "'" + std::regex_replace(content, name, "'\"$&\"'") + "'";
}

std::string expand_markers(const std::string& text) {
  std::string result;
  std::string open;  // stack of open double quotes and parentheses
  for (std::size_t at = 0, end = 0; at < text.size(); at = end) {
    const char c = text[at];
    const char before = at == 0 ? ' ' : text[at - 1];
    const bool is_quoted = open.ends_with('"');
    end = at + (c == '\\' ? 2 : 1);
    if (c == '\'' && !is_quoted) {
      end = std::min(text.find('\'', at + 1), text.size()) + 1;
      result += requote(text.substr(at + 1, end - at - 2));
      continue;
    }
    if (c == '#' && !is_quoted && (before == ' ' || before == '\n')) {
      end = std::min(text.find('\n', at), text.size());
    } else if ((c == '"' && is_quoted) || (c == ')' && open.ends_with('('))) {
      open.pop_back();
    } else if (c == '"' || (c == '(' && (!is_quoted || before == '$'))) {
      open += c;
    }
    result += text.substr(at, end - at);
  }

  static const std::regex plain("\x01(\\w+)\x02(?!\\w)");
  static const std::regex braced("\x01([^\x02]*)\x02");
  return std::regex_replace(std::regex_replace(result, plain, "$$$1"), braced, "$${$1}");
}

std::vector<Group> group_servers(const ScriptMerger::Scripts& scripts,
                                 const std::vector<Variable>& variables) {
  std::vector<Group> groups;
  for (const auto& entry : scripts) {
    if (entry.second.empty()) continue;
    const auto server = entry.first;
    const auto fitting = std::ranges::find_if(groups, [&](Group group) {
      group.push_back(server);
      auto scratch = variables;
      return merge_scripts(scripts, group, scratch).has_value();
    });
    (fitting == groups.end() ? groups.emplace_back() : *fitting).push_back(server);
  }
  return groups;
}

}  // namespace

std::string ScriptMerger::merge(const Scripts& raw_scripts) {
  Scripts scripts;
  for (const auto& [server, script] : raw_scripts)
    scripts[server] = base::printable(script);  // so that no value can contain kNameStart
  std::string branches;
  for (const auto& group : group_servers(scripts, variables_)) {
    auto script = expand_markers(*merge_scripts(scripts, group, variables_));
    if (group.size() == scripts.size()) return script;
    std::vector<std::string> names;
    for (const auto server : group)
      names.push_back(name_of(server));
    branches += fmt::format("{})\n{}\n;;\n", base::join(names, "|"), script);
  }
  return branches.empty() ? "" : "case $NODE in\n" + branches + "esac";
}

std::vector<std::vector<std::string>> ScriptMerger::table() const {
  std::vector<std::vector<std::string>> rows(variables_.front().values.size() + 1);
  for (const auto& variable : variables_) {
    if (!rows[0].empty() && (!variable.is_used || variable.is_parameter)) continue;
    rows[0].push_back(variable.name);
    // A value that needs quotes is never used.
    for (std::size_t server = 0; server < variable.values.size(); ++server) {
      const auto& value = variable.values[server];
      rows[server + 1].push_back(base::shell_word(value) == value ? value : "-");
    }
  }
  return rows;
}

}  // namespace playbook
