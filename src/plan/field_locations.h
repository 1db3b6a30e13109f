// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/problem.h"
#include "base/yaml.h"

#include <map>
#include <string>

namespace plan {

// Maps plan fields to their positions in the plan file, for error messages from later checks
// (plan_check.h). Fields are identified by path, such as "release.binary" or "nodes[1].client". An
// inherited value maps to its position in `defaults`.
class FieldLocations {
 public:
  explicit FieldLocations(std::string file) : file_(std::move(file)) {}

  const std::string& file() const { return file_; }

  void note(const std::string& path, base::Place place) { positions_[path] = place; }

  bool contains(const std::string& path) const { return positions_.contains(path); }

  // Returns the start of a message about the field: "plan.yaml:12:5: policy.accept".
  std::string origin(const std::string& path) const;

  // Creates a validation error that points to the field at `path`. If that field is not in the
  // file, the error points to the nearest enclosing element.
  base::Problem problem(const std::string& path,
                        const std::string& what,
                        std::string hint = "") const;

 private:
  std::string file_;
  std::map<std::string, base::Place> positions_;
};

}  // namespace plan
