// SPDX-License-Identifier: Apache-2.0
#include "base/yaml.h"

#include "base/contains.h"
#include "base/printable.h"
#include "base/text.h"

#include <algorithm>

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

}  // namespace

Yaml Yaml::read(const std::string& file, const std::string& text, Problems& problems) {
  const auto documents = read_all(file, text, problems);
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
                                 Problems& problems) {
  std::vector<Yaml> documents;
  try {
    for (const auto& node : YAML::LoadAll(text)) {
      if (node.IsNull()) continue;
      documents.emplace_back().node_ =
          std::make_shared<YamlNode>(YamlNode{file, &problems, node, node.Mark()});
    }
    if (documents.empty()) problems.push_back({file, 1, 1, "the file is empty"});
  } catch (const YAML::Exception& failure) {
    problems.push_back({file,
                        failure.mark.line + 1,
                        failure.mark.column + 1,
                        "invalid YAML: " + failure.msg,
                        "check the indentation and quotes; inside {…} and […], text with braces or "
                        "commas must be quoted"});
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
  if (!node_) return;
  const auto where = path_.empty() ? "" : path_ + ": ";
  const Problem problem{
      node_->file, node_->mark.line + 1, node_->mark.column + 1, where + what, hint};
  auto& known = *node_->problems;  // a value may be read more than once: report each problem once
  const bool is_known = std::any_of(known.begin(), known.end(), [&](const Problem& other) {
    return other.text() == problem.text();
  });
  if (!is_known) known.push_back(problem);
}

std::string Yaml::text() const {
  if (!node_) return "";
  if (kind() != Kind::scalar) {
    add_problem(fmt::format("expected a string, got {}", kind_name(kind())));
    return "";
  }
  return require_single_line(node_->node.Scalar(), *this);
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
  const auto word = lower(text());
  if (word != "true" && word != "false")
    add_problem(fmt::format("invalid boolean '{}'; expected true or false", word));
  return word == "true";
}

nanoseconds Yaml::duration() const {
  if (!node_) return {};
  const auto value = parse_duration(text());
  if (!value) add_problem(value.error().what);
  if (value && *value < nanoseconds(0)) add_problem("duration must not be negative");
  return value ? *value : nanoseconds(0);
}

std::vector<std::string> Yaml::texts() const {
  if (kind() == Kind::scalar) return {text()};
  std::vector<std::string> result;
  for (const auto& item : items())
    result.push_back(item.text());
  return result;
}

std::vector<Yaml> Yaml::items() const {
  std::vector<Yaml> result;
  if (!node_) return result;
  if (kind() != Kind::list) {
    add_problem(fmt::format("expected a list, got {}", kind_name(kind())));
    return result;
  }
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
  if (!node_) return result;
  if (kind() != Kind::map) {
    add_problem(fmt::format("expected a map, got {}", kind_name(kind())));
    return result;
  }

  for (const auto& entry : node_->node) {
    Yaml field;
    auto key = entry.first.IsScalar() ? entry.first.Scalar() : std::string("?");
    field.node_ = std::make_shared<YamlNode>(
        YamlNode{node_->file, node_->problems, entry.second, entry.first.Mark()});
    field.path_ = path_.empty() ? key : path_ + "." + key;
    key = require_single_line(std::move(key), field);

    // yaml-cpp silently keeps the first of several equal keys, so duplicates are detected here.
    const auto duplicate =
        std::find_if(result.begin(), result.end(), [&](const auto& f) { return f.first == key; });
    if (duplicate != result.end()) {
      field.add_problem(
          fmt::format("duplicate key '{}'", key),
          fmt::format("first defined on line {}", duplicate->second.node_->mark.line + 1));
    } else {
      result.emplace_back(key, std::move(field));
    }
  }
  return result;
}

YamlMap::YamlMap(const Yaml& yaml) : yaml_(yaml), fields_(yaml.fields()) {}

Yaml YamlMap::required(const std::string& key) {
  auto field = optional(key);
  if (!field && yaml_.kind() == Yaml::Kind::map)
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
    if (base::contains(known_, name)) continue;
    const auto dot = name.find('.');
    const auto first = name.substr(0, dot);
    if (dot != std::string::npos && base::contains(known_, first)) {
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
