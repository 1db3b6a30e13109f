// SPDX-License-Identifier: Apache-2.0
#include "playbook/playbook.h"

#include <algorithm>

namespace playbook {

const std::map<std::string, ReleaseChange>& release_change_names() {
  static const std::map<std::string, ReleaseChange> words = {
      {"any", ReleaseChange::any},
      {"downgrade", ReleaseChange::downgrade},
      {"none", ReleaseChange::none}};
  return words;
}

std::string release_change_name(ReleaseChange release) {
  const auto& words = release_change_names();
  return std::find_if(
             words.begin(), words.end(), [&](const auto& row) { return row.second == release; })
      ->first;
}

void make_access_only(Step& step) {
  step.args[kOnlyFor] = kSystemAccount;
  // Nothing depends on a server without clients, so a single sample suffices.
  if (step.gate) step.gate->stable_for = {};
}

bool is_access_only(const Step& step) {
  return step.args.contains(kOnlyFor);
}

bool outdates_samples(const Step& step) {
  // Most servers need no provision of their own, which must not prolong their gates. Neither must
  // one on which no application depends.
  if (step.is_provision() && step.is_of_member()) return false;
  if (step.provides() && is_access_only(step)) return false;
  return step.type().needs_leases() && !step.type().changes_only_files();
}

bool has_effect(const Steps& steps, Effect effect) {
  return std::any_of(steps.list.begin(), steps.list.end(), [&](const Step& step) {
    return step.type().effect == effect;
  });
}

ReleaseChange release_change_of(const Steps& steps) {
  const auto preflight = std::ranges::find(steps.list, kPreflight, &Step::action);
  if (preflight == steps.list.end()) return ReleaseChange::any;
  const auto given = preflight->args.find("release");
  if (given == preflight->args.end()) return ReleaseChange::any;
  const auto word = release_change_names().find(given->second);
  return word == release_change_names().end() ? ReleaseChange::any : word->second;
}

}  // namespace playbook
