// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/yaml.h"
#include "plan/discovery.h"
#include "plan/field_locations.h"
#include "plan/plan.h"
#include "plan/variables.h"

#include <optional>
#include <string>

namespace plan {

// Parser state that is shared by all codecs while a plan file is being read.
struct Source {
  fs::path directory;  // relative paths are resolved against this
  FieldLocations locations;
  Variables variables;
  base::Yaml defaults;  // defaults that apply to every node
  std::string where;    // path of the current field: "nodes[1].executor"
  std::optional<Discovery> discovery = {};
  std::size_t expanded_values = 0;
  std::size_t expanded_bytes = 0;

  // Returns the string value of `yaml`, with variables expanded. After an error, returns it as it is
  // written, so that later checks do not report it as missing.
  std::string text(const base::Yaml& yaml);

  // Returns a scalar with its variables expanded, or a missing value after an error. Returns any other
  // value unchanged.
  base::Yaml expanded(const base::Yaml& yaml);

  // Returns the items of a list, or of a scalar with commas, each with its variables expanded.
  std::vector<base::Yaml> list(const base::Yaml& yaml);

  // Returns whether variables and `defaults` have expanded the plan past a limit, which is reported.
  bool is_past_limit() const;

  // Records where the current field appears in the file, for use in later error messages.
  void note(const base::Yaml& yaml) { locations.note(where, yaml.place()); }
};

// Appends `key` to the current field path for the lifetime of this object.
class FieldScope {
 public:
  FieldScope(Source& source, const std::string& key) : source_(source), before_(source.where) {
    source_.where = before_.empty() || key.starts_with('[') ? before_ + key : before_ + "." + key;
  }

  FieldScope(const FieldScope&) = delete;
  FieldScope& operator=(const FieldScope&) = delete;

  ~FieldScope() { source_.where = before_; }

 private:
  Source& source_;
  std::string before_;
};

}  // namespace plan
