// SPDX-License-Identifier: Apache-2.0
#include "actions/jetstream/scaled_group.h"

#include "base/files.h"
#include "base/first_few.h"
#include "base/printable.h"
#include "base/shell.h"
#include "base/text.h"

#include <algorithm>

#include <fmt/core.h>

namespace actions {

bool has_shrunk(const ScaledGroups& scaled) {
  return std::ranges::any_of(
      scaled, [](const auto& one) { return one.second.scaled_to < one.second.replicas; });
}

base::Json scaled_groups_to_json(const ScaledGroups& scaled) {
  auto json = base::Json::array();
  for (const auto& [key, original] : scaled) {
    const auto& group = original.group;
    json.push(base::Json::Array{group.domain,
                                group.account,
                                group.stream,
                                group.consumer,
                                base::format_time(original.recorded),
                                original.replicas,
                                original.leader,
                                original.scaled_to,
                                original.last_sequence});
  }
  return json;
}

ScaledGroups scaled_groups_from_json(const base::Json& json) {
  ScaledGroups scaled;
  for (const auto& entry : json.items()) {
    auto items = entry.items();
    items.resize(9);
    const auto time = base::parse_time(items[4].text());
    const ScaledGroup original{
        .group = {items[0].text(), items[1].text(), items[2].text(), items[3].text(), {}},
        .recorded = time ? *time : base::WallTime(),
        .replicas = static_cast<int>(items[5].integer()),
        .leader = items[6].text(),
        .scaled_to = static_cast<int>(items[7].integer()),
        .last_sequence = items[8].unsigned_integer()};
    scaled[original.group.key()] = original;
  }
  return scaled;
}

std::string restore_commands(const ScaledGroups& scaled,
                             const std::filesystem::path& run_directory) {
  constexpr std::size_t kMaxInLine = 5;
  std::vector<std::string> commands;
  std::string lines;
  for (const auto& [key, original] : scaled) {
    const auto& group = original.group;
    std::vector names = {group.stream};
    if (!group.consumer.empty()) names.push_back(group.consumer);
    const auto command =
        base::printed_command({"nats", group.consumer.empty() ? "stream" : "consumer", "edit"},
                              names,
                              {"--replicas", std::to_string(original.replicas)});
    commands.push_back(fmt::format("`{}` in account {}", command, group.account));
    lines += base::printable_line(command + "   # in account " + group.account) + "\n";
  }

  const auto file = run_directory / "restore-replicas.txt";
  if (commands.size() > kMaxInLine && base::write_file(file, lines))
    return fmt::format("the {} commands in {}", commands.size(), file.string());
  return base::first_few(commands, kMaxInLine);
}

}  // namespace actions
