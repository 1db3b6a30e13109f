// SPDX-License-Identifier: Apache-2.0
#include "base/yaml.h"

#include "base/limits.h"
#include "base/printable.h"
#include "base/text.h"
#include "base/values.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>
#include <yaml-cpp/yaml.h>

namespace base {

// A node, and the state shared by all Yaml values of a document.
struct YamlNode {
  std::string file;
  Problems* problems;
  YAML::Node node;
  YAML::Mark mark;  // position of the key, or of the value if there is no key
};

namespace {

std::string kind_name(Yaml::Kind kind) {
  switch (kind) {
    case Yaml::Kind::missing:
    case Yaml::Kind::null:
      return "nothing";
    case Yaml::Kind::scalar:
      return "a single value";
    case Yaml::Kind::list:
      return "a list";
    case Yaml::Kind::map:
      return "a map";
  }
  return "something else";
}

// Rejects control characters, because values are copied to unit files, command lines, logs and
// terminals.
std::string require_single_line(std::string text, const Yaml& at) {
  if (text.ends_with('\n')) text.pop_back();  // block scalars (`key: |`) end with a newline
  if (text.find_first_of("\n\t") != std::string::npos || printable(text) != text) {
    at.add_problem("values must not contain line breaks, tabs or other control characters",
                   "use a single line; put longer commands into a script");
  }
  return text;
}

// YAML allows tabs in an empty line and before a comment, but yaml-cpp rejects some of them. Keeps all
// positions.
std::string without_harmless_tabs(const std::string& text) {
  auto lines = split(text, '\n');
  for (auto& line : lines) {
    const auto content = std::min(line.find_first_not_of(" \t\r"), line.size());
    if (content == line.size() || line[content] == '#')
      std::replace(line.begin(), line.begin() + static_cast<std::ptrdiff_t>(content), '\t', ' ');
  }
  return join(lines, "\n");
}

}  // namespace

Yaml Yaml::read(const std::string& file,
                const std::string& text,
                Problems& problems,
                YamlRules rules) {
  const auto documents = read_all(file, text, problems, rules);
  // yaml-cpp also starts a document at a line that is indented less than the first one.
  if (documents.size() > 1) {
    documents[1].add_problem(
        "a second YAML document starts here, but the file must have only one",
        "remove the `---` above this line, or give all top-level keys the same indentation");
  }
  return documents.empty() ? Yaml() : documents.front();
}

std::vector<Yaml> Yaml::read_all(const std::string& file,
                                 const std::string& text,
                                 Problems& problems,
                                 YamlRules rules) {
  if (text.size() > limits::kYamlFile.value) {
    problems.push_back({file, 1, 1, "the file is larger than " + limits::kYamlFile.text()});
    return {};
  }
  const auto source = without_harmless_tabs(text);
  if (const auto found = check_yaml_syntax(file, source, rules); !found.empty()) {
    problems.insert(problems.end(), found.begin(), found.end());
    return {};
  }

  std::vector<Yaml> documents;
  try {
    for (const auto& node : YAML::LoadAll(source)) {
      if (node.IsNull()) continue;
      documents.emplace_back().node_ =
          std::make_shared<YamlNode>(YamlNode{file, &problems, node, node.Mark()});
    }
    if (documents.empty()) problems.push_back({file, 1, 1, "the file is empty"});
  } catch (const YAML::Exception& failure) {
    problems.push_back(
        {file, failure.mark.line + 1, failure.mark.column + 1, "invalid YAML: " + failure.msg});
  }
  return documents;
}

Yaml::Kind Yaml::kind() const {
  if (!node_) return Kind::missing;
  switch (node_->node.Type()) {
    case YAML::NodeType::Null:
      return Kind::null;
    case YAML::NodeType::Scalar:
      return Kind::scalar;
    case YAML::NodeType::Sequence:
      return Kind::list;
    case YAML::NodeType::Map:
      return Kind::map;
    case YAML::NodeType::Undefined:
      return Kind::missing;
  }
  return Kind::missing;
}

Place Yaml::place() const {
  if (!node_) return {};
  return {node_->mark.line + 1, node_->mark.column + 1};
}

void Yaml::add_problem(const std::string& what, const std::string& hint) const {
  if (!node_ || node_->problems->size() >= kMaxProblemsPerFile) return;
  const auto where = path_.empty() ? "" : path_ + ": ";
  const Problem problem{
      node_->file, node_->mark.line + 1, node_->mark.column + 1, where + what, hint};
  auto& known = *node_->problems;  // a value may be read more than once: report each problem once
  const bool is_known = std::any_of(known.begin(), known.end(), [&](const Problem& other) {
    return other.text() == problem.text();
  });
  if (!is_known) known.push_back(problem);
}

Yaml Yaml::with_text(const std::string& text) const {
  Yaml result = *this;
  if (node_) {
    result.node_ = std::make_shared<YamlNode>(
        YamlNode{node_->file, node_->problems, YAML::Node(text), node_->mark});
  }
  return result;
}

std::string Yaml::text() const {
  return require_single_line(unchecked_text(), *this);
}

std::string Yaml::unchecked_text() const {
  if (!node_) return "";
  if (kind() != Kind::scalar) {
    add_problem(fmt::format("expected a string, got {}", kind_name(kind())));
    return "";
  }
  return node_->node.Scalar();
}

std::int64_t Yaml::number() const {
  if (!node_) return 0;
  const auto value = parse_int(text());
  if (!value) add_problem(value.error().what);
  return value ? *value : 0;
}

std::int64_t Yaml::number_between(std::int64_t min, std::int64_t max) const {
  if (!node_) return min;
  const auto value = parse_int(text());
  if (!value) {
    add_problem(value.error().what);
    return min;
  }
  if (*value < min || *value > max) {
    add_problem(fmt::format("{} is out of range; expected {} to {}", *value, min, max));
    return min;
  }
  return *value;
}

double Yaml::fraction() const {
  if (!node_) return 0;
  const auto value = parse_float(text());
  if (!value) add_problem(value.error().what);
  return value ? *value : 0;
}

bool Yaml::flag() const {
  if (!node_) return false;
  const auto value = read_boolean(text());
  if (!value) add_problem(value.error().what);
  return value && *value;
}

nanoseconds Yaml::duration() const {
  if (!node_) return {};
  const auto value = read_duration(text());
  if (!value) add_problem(value.error().what);
  return value ? *value : nanoseconds(0);
}

std::vector<std::string> Yaml::texts() const {
  if (kind() == Kind::scalar) return {text()};
  std::vector<std::string> result;
  for (const auto& item : items())
    result.push_back(item.text());
  return result;
}

bool Yaml::has_entries(Kind expected) const {
  if (kind() == expected) return true;
  if (kind() != Kind::null)
    add_problem(fmt::format("expected {}, got {}", kind_name(expected), kind_name(kind())));
  return false;
}

std::vector<Yaml> Yaml::items() const {
  std::vector<Yaml> result;
  if (!has_entries(Kind::list)) return result;
  for (std::size_t i = 0; i < node_->node.size(); ++i) {
    Yaml item;
    const YAML::Node child = node_->node[i];
    item.node_ =
        std::make_shared<YamlNode>(YamlNode{node_->file, node_->problems, child, child.Mark()});
    item.path_ = fmt::format("{}[{}]", path_, i);
    result.push_back(std::move(item));
  }
  return result;
}

std::vector<std::pair<std::string, Yaml>> Yaml::fields() const {
  std::vector<std::pair<std::string, Yaml>> result;
  if (!has_entries(Kind::map)) return result;

  std::map<std::string, int> lines;
  std::vector<Yaml> merged;
  for (const auto& entry : node_->node) {
    Yaml field;
    auto key = entry.first.IsScalar() ? entry.first.Scalar() : std::string("?");
    field.node_ = std::make_shared<YamlNode>(
        YamlNode{node_->file, node_->problems, entry.second, entry.first.Mark()});
    field.path_ = path_.empty() ? key : path_ + "." + key;
    key = require_single_line(std::move(key), field);

    // yaml-cpp silently keeps the first of several equal keys, so duplicates are detected here.
    if (const auto [first, is_new] = lines.emplace(key, field.place().line); !is_new) {
      field.add_problem(fmt::format("duplicate key '{}'", key),
                        fmt::format("first defined on line {}", first->second));
    } else if (key == "<<") {
      merged = field.kind() == Kind::list ? field.items() : std::vector{field};
    } else {
      result.emplace_back(key, std::move(field));
    }
  }

  // The map's own keys take precedence, then the earlier maps. Source: yaml.org/type/merge.html
  for (auto& other : merged) {
    if (other.kind() == Kind::map) other.path_ = path_;
    for (auto& field : other.fields()) {
      if (lines.emplace(field.first, 0).second) result.push_back(std::move(field));
    }
  }
  return result;
}

YamlMap::YamlMap(const Yaml& yaml) : yaml_(yaml), fields_(yaml.fields()) {}

Yaml YamlMap::required(const std::string& key) {
  auto field = optional(key);
  if (!field && (yaml_.kind() == Yaml::Kind::map || yaml_.kind() == Yaml::Kind::null))
    yaml_.add_problem(fmt::format("missing key '{}'", key));
  return field;
}

Yaml YamlMap::optional(const std::string& key) {
  known_.push_back(key);
  for (const auto& [name, field] : fields_) {
    if (name == key) return field;
  }
  return {};
}

void YamlMap::finish() {
  for (const auto& [name, field] : fields_) {
    if (std::ranges::contains(known_, name) || (yaml_.path_.empty() && name.starts_with("x-")))
      continue;
    const auto dot = name.find('.');
    const auto first = name.substr(0, dot);
    if (dot != std::string::npos && std::ranges::contains(known_, first)) {
      Yaml at = field;
      at.path_ = yaml_.path_;
      at.add_problem(fmt::format("unknown key '{}'", name),
                     fmt::format("move it under `{}:`, as `{}`", first, name.substr(dot + 1)));
      continue;
    }

    const auto suggestion = nearest(name, known_);
    Yaml at = field;
    at.path_ = yaml_.path_;
    at.add_problem(fmt::format("unknown key '{}'", name),
                   suggestion.empty() ? "known keys: " + join(known_, ", ")
                                      : fmt::format("did you mean '{}'?", suggestion));
  }
}

}  // namespace base
