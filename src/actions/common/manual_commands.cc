// SPDX-License-Identifier: Apache-2.0
#include "actions/common/manual_commands.h"

#include "base/shell.h"

#include <string_view>

#include <fmt/core.h>

namespace actions {

namespace {

// Servers before 2.11 reject a preferred leader and elect any replica, so `lead` falls back to a
// plain step-down. `copied` detects a new replica that counts as current although it starts at the
// latest message. Any client in the account could answer an INFO request, so `scale` verifies the
// response against /jsz.
constexpr std::string_view kStreamFunctions =
    R"sh(# The first two arguments of these are an account, and a STREAM or a STREAM.CONSUMER.
api() {{
  local kind=STREAM; [[ $2 != *.* ]] || kind=CONSUMER
  {request} --account="$1" "\$JS.API.$kind.$3.$2" "${{4-}}"
}}
has() {{ [ "$(api "$1" "$2" INFO | jq "${{@:3}}")" = true ]; }}
current() {{ has "$1" "$2" ".cluster | .leader and all(.replicas[]?; .current) and (.replicas | length) + 1 == $3"; }}
shown() {{
  field 'jsz?consumers=true&config=true' '.account_details[]? | select(.name == $a or .id == $a) | .stream_detail[]? |
    select(.name == $s[0]) | if $s[1] then .consumer_detail[]? | select(.name == $s[1]) else . end' \
    --arg a "$1" --argjson s "$(jq -n --arg s "$2" '$s / "."')" || true
}}
scale() {{
  local info verb=UPDATE; [[ $2 != *.* ]] || verb=DURABLE.CREATE
  info=$(api "$1" "$2" INFO) && each shown "$1" "$2" | jq -es --argjson info "$info" '
    def settings: .config | .metadata |= (. // {{}} | with_entries(select(.key | startswith("_nats.") | not)));
    length == 0 or any(settings == ($info | settings))' >/dev/null && api "$1" "$2" $verb "$(jq ".config.num_replicas = $3 |
    if .stream_name then {{stream_name, config}} else .config end" <<<"$info")" >/dev/null
}}
copied() {{
  local first=$(field 'jsz?streams=true' '[.account_details[]? | select(.name == $a or .id == $a) | .stream_detail[]? |
    select(.name == $s) | .state | select(.last_seq > 0) | .first_seq] | max // 0' --arg a "$1" --arg s "$2")
  has "$1" "$2" --argjson first "${{first:-0}}" '.state.first_seq >= $first'
}}
lead() {{
  has "$1" "$2" --arg to "$3" '.cluster | .leader and all(.replicas[]?; .name != $to)' && return
  has "$1" "$2" 'all(.cluster.replicas[]; .current)' && {{
    api "$1" "$2" LEADER.STEPDOWN "$(jq -n --arg to "$3" '{{placement: {{preferred: $to}}}}')" || api "$1" "$2" LEADER.STEPDOWN
  }} >/dev/null 2>&1
  false
}}
)sh";

}  // namespace

const platform::Runbook* Manual::runbook_of(const playbook::Step& step) const {
  const auto at = runbooks.find(step.node);
  return at == runbooks.end() ? nullptr : at->second.get();
}

std::string Manual::natsctl(std::vector<std::string> words) const {
  words.push_back(plan_file);
  words.insert(words.begin(), "natsctl");
  return base::printed_command(std::move(words));
}

std::vector<cluster::RaftGroupView> Manual::with_consumers(
    const cluster::RaftGroupView& stream) const {
  std::vector<cluster::RaftGroupView> found = {stream};
  for (const auto* consumer : cluster::consumers_of(groups, stream)) {
    if (!consumer->is_ephemeral() && !consumer->may_be_recreated()) found.push_back(*consumer);
  }
  return found;
}

std::string stream_functions(const Manual& manual) {
  if (manual.scaled.empty() && manual.queues.empty()) return {};
  return fmt::format(kStreamFunctions, fmt::arg("request", manual.natsctl({"request", "--plan"})));
}

std::string await_group(const std::string& function,
                        const cluster::RaftGroupView& group,
                        const std::string& argument) {
  std::vector<std::string> words = {
      "await",
      function,
      group.account,
      group.consumer.empty() ? group.stream : group.stream + "." + group.consumer};
  if (!argument.empty()) words.push_back(argument);
  return base::printed_command(std::move(words));
}

}  // namespace actions
