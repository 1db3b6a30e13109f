// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <vector>

// The ordinary choices that operators make, and the setups that combine them.
namespace setups {

using Words = std::vector<std::string>;

struct Choice {
  std::string name;
  Words values;
  std::string description;  // Markdown, for the manual
};

const std::vector<Choice>& choices();

// One value for each choice. Throws std::invalid_argument for an unknown choice or value, so that a
// misspelled condition cannot be silently false.
class Setup {
 public:
  // `options` are of the form "auth=token". Choices that are omitted get their first value.
  explicit Setup(const Words& options);

  void set(const std::string& option);
  bool has(const std::string& option) const;
  Words options() const;

  const std::string& operator[](const std::string& choice) const { return values_.at(choice); }

  int servers() const { return std::stoi((*this)["servers"]); }

  std::string old_version() const;
  std::string new_version() const;

  bool has_containers() const { return has("platform=compose") || has("platform=compose-host"); }

 private:
  std::map<std::string, std::string> values_;
};

// Returns a few setups in which every possible pair of options occurs. If `platform` is not empty,
// all of them are on that platform. The same arguments give the same setups.
std::vector<Setup> cover_pairs(unsigned seed, const std::string& platform = {});

}  // namespace setups
