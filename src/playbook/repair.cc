// SPDX-License-Identifier: Apache-2.0
#include "playbook/repair.h"

#include "base/text.h"

#include <algorithm>

namespace playbook {

namespace {

constexpr const char* kGoodArgument = "good";
constexpr const char* kPeersArgument = "peers";

bool is_for_stream(const std::string& entry, const std::string& path) {
  const auto end = entry.rfind('=');
  if (end == std::string::npos) return false;
  const auto stream = entry.substr(0, end);
  return path == stream || path.ends_with("/" + stream);
}

}  // namespace

std::string RepairOptions::good_server(const std::string& stream_path) const {
  std::string for_all;
  for (const auto& entry : good) {
    if (is_for_stream(entry, stream_path)) return entry.substr(entry.rfind('=') + 1);
    if (!entry.contains('=')) for_all = entry;
  }
  return for_all;
}

bool RepairOptions::names_stream(const std::string& stream_path) const {
  return std::ranges::any_of(good,
                             [&](const auto& one) { return is_for_stream(one, stream_path); });
}

// Lists are space-separated, since stream and server names cannot contain spaces.
void add_arguments(Playbook& playbook, const RepairOptions& options) {
  for (auto& phase : playbook.phases) {
    for (auto& step : phase.steps) {
      const auto effect = step.type().effect;
      if (effect == Effect::rebuilds_replicas && !options.good.empty())
        step.args[kGoodArgument] = base::join(options.good, " ");
      if (effect == Effect::removes_peers && !options.peers.empty())
        step.args[kPeersArgument] = base::join(options.peers, " ");
    }
  }
}

RepairOptions repair_options_of(const Steps& steps) {
  RepairOptions options;
  for (const auto& step : steps.list) {
    if (const auto at = step.args.find(kGoodArgument); at != step.args.end())
      options.good = base::split(at->second, ' ');
    if (const auto at = step.args.find(kPeersArgument); at != step.args.end())
      options.peers = base::split(at->second, ' ');
  }
  return options;
}

}  // namespace playbook
