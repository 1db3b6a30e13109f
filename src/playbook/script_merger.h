// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace playbook {

// Merges the shell scripts for several servers into one, replacing the differences with variables:
//
//   ssh h1 'cat /etc/a.conf'      ->  ssh $HOST "cat $CONFIG"
//   ssh h2 'cat /etc/b.conf'
//
// With the variables set for a server, the merged script runs exactly that server's commands.
// Scripts that differ by more than individual words become branches of a `case $NODE`.
class ScriptMerger {
 public:
  struct Variable {
    std::string name;
    std::vector<std::string> values;  // indexed by server; empty if not applicable
    bool is_used = false;
    bool is_parameter = false;  // a function parameter; substituted even if all values match
  };

  // Creates a merger that can substitute the given shell variables. The first variable must be
  // NODE, and its values must be unique and need no shell quoting. If no variable accounts for a
  // difference between the scripts, the merger generates one, named after the preceding word.
  explicit ScriptMerger(std::vector<Variable> variables) : variables_(std::move(variables)) {}

  // The scripts to merge, keyed by server index. A script may be empty.
  using Scripts = std::map<std::size_t, std::string>;

  // Returns the merged script, without a trailing newline.
  std::string merge(const Scripts& raw_scripts);

  const std::string& name_of(std::size_t server) const { return variables_.front().values[server]; }

  // Returns a header row containing NODE and the variables that merge() used, followed by one row
  // of values per server.
  std::vector<std::vector<std::string>> table() const;

 private:
  std::vector<Variable> variables_;
};

}  // namespace playbook
