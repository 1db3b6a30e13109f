// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/problem.h"
#include "base/result.h"
#include "base/units.h"
#include "base/yaml_syntax.h"

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

// YAML reader that reports every error with file, line and column. This and yaml_syntax.h
// are the only modules that use yaml-cpp.
namespace base {

struct YamlNode;  // wraps yaml-cpp's node; defined in yaml.cc

// A 1-based position in a file; 0 if there is none.
struct Place {
  int line = 0;
  int column = 0;

  bool operator==(const Place&) const = default;
};

// A value in a YAML document, with its position. Cheap to copy; keeps the document alive.
//
// If the value has the wrong type, accessors such as text() and number() record a Problem and
// return a default, so that the caller can continue and find further errors. Checking kind() never
// records a Problem.
class Yaml {
 public:
  enum class Kind { missing, null, scalar, list, map };

  // Parses a file that must have one document, and reports any further ones in `problems`. On a
  // syntax error or past a limit, also returns a value of Kind::missing.
  static Yaml read(const std::string& file,
                   const std::string& text,
                   Problems& problems,
                   YamlRules rules = YamlRules::saved);

  // Parses all documents of a file, and skips the empty ones. On a syntax error, or if all are
  // empty, appends to `problems` and returns none.
  static std::vector<Yaml> read_all(const std::string& file,
                                    const std::string& text,
                                    Problems& problems,
                                    YamlRules rules = YamlRules::foreign);

  Yaml() = default;

  Kind kind() const;

  explicit operator bool() const { return kind() != Kind::missing; }

  // Returns this value's key path for use in error messages, e.g. "nodes[1].client".
  const std::string& path() const { return path_; }

  // Returns the line and column of this value's key, or of the value itself if there is no key.
  Place place() const;

  // Records an error at this value's position in the file.
  void add_problem(const std::string& what, const std::string& hint = "") const;

  // Returns a scalar with this text, at the position of this value.
  Yaml with_text(const std::string& text) const;

  std::string unchecked_text() const;  // scalar value, for names that other programs have chosen
  std::string text() const;            // scalar value; control characters are an error
  std::int64_t number() const;
  std::int64_t number_between(std::int64_t min, std::int64_t max) const;
  double fraction() const;
  bool flag() const;  // see values.h
  nanoseconds duration() const;
  // Returns a list of scalars. A single scalar is treated as a one-element list.
  std::vector<std::string> texts() const;

  // A key without a value, as when its entries are commented out, has no items and no fields.
  std::vector<Yaml> items() const;

  // Returns the entries of a map in file order, followed by those that `<<` merges into it. Reports
  // duplicate keys.
  std::vector<std::pair<std::string, Yaml>> fields() const;

 private:
  friend class YamlMap;

  bool has_entries(Kind expected) const;

  std::shared_ptr<const YamlNode> node_;
  std::string path_;
};

// Reads the keys of one map. Reports duplicate keys, and in finish() all keys that were not read.
// Top-level keys that start with "x-" are exempt, because they hold anchors:
//
//   YamlMap map(yaml);
//   node.name = map.required("name").text();
//   if (auto client = map.optional("client")) node.client = read_address(client);
//   map.finish();  // reports unknown keys and suggests the nearest known one
class YamlMap {
 public:
  explicit YamlMap(const Yaml& yaml);

  Yaml required(const std::string& key);  // records an error if the key is missing
  Yaml optional(const std::string& key);  // a missing key yields a Yaml that converts to false
  void finish();

 private:
  Yaml yaml_;
  std::vector<std::pair<std::string, Yaml>> fields_;
  std::vector<std::string> known_;
};

}  // namespace base
