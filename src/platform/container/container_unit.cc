// SPDX-License-Identifier: Apache-2.0
#include "platform/container/container_unit.h"

#include "base/shell.h"
#include "base/text.h"
#include "platform/container/container.h"
#include "platform/host/host_executor.h"

#include <algorithm>

#include <fmt/core.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr std::string_view kExecStart = "ExecStart=";
constexpr std::string_view kBlanks = " \t";

// Returns the last start command of the unit, with continuation lines joined.
std::string start_command(const std::string& unit) {
  std::string text;
  for (const auto& line : base::split(unit, '\n')) {
    text += line;
    if (text.ends_with('\\')) {
      text.back() = ' ';
    } else {
      text += '\n';
    }
  }
  std::string found;
  for (const auto& line : base::split(text, '\n')) {
    if (line.starts_with(kExecStart)) found = line.substr(kExecStart.size());
  }
  return found;
}

}  // namespace

Result<std::string> drop_in_for(const std::string& unit,
                                const std::vector<std::string>& known_images,
                                const std::string& image) {
  const auto command = start_command(unit);
  for (std::size_t at = 0; at < command.size();) {
    const auto begin = command.find_first_not_of(kBlanks, at);
    if (begin == std::string::npos) break;
    at = std::min(command.find_first_of(kBlanks, begin), command.size());
    auto word = command.substr(begin, at - begin);
    std::erase(word, '"');
    std::erase(word, '\'');
    const bool is_image =
        std::any_of(known_images.begin(), known_images.end(), [&](const std::string& name) {
          return is_same_image(name, word);
        });
    if (!is_image) continue;

    if (is_same_image(word, image)) return std::string();
    return fmt::format(
        "# Written by natsctl: overrides the image in the unit file.\n# To revert: remove this "
        "file, run systemctl daemon-reload, restart the "
        "unit.\n[Service]\nExecStart=\nExecStart={}{}{}\n",
        command.substr(0, begin),
        image,
        command.substr(at));
  }
  return Error(ErrorCode::not_found,
               fmt::format("the unit's ExecStart= contains none of the expected images: {}",
                           base::join(known_images, ", ")));
}

ContainerUnit::ContainerUnit(const plan::ExecutorSpec& spec)
    : spec_(spec),
      transport_(spec.is_remote() ? net::ssh_transport(spec) : net::local_transport()) {}

Result<void> ContainerUnit::select(const std::vector<std::string>& known_images,
                                   const std::string& image) {
  const auto unit = TRY(run_host_script(*transport_, spec_, {"unit-file", spec_.service}));
  auto text = drop_in_for(unit.text(), known_images, image);
  if (!text) return std::move(text).error().in(spec_.service);
  base::Command command;
  command.input = *std::move(text);
  TRY(run_host_script(*transport_, spec_, {"drop-in", spec_.service}, command));
  return {};
}

std::string ContainerUnit::manual_follow_ups(const std::string& image) {
  const auto unit = run_host_script(*transport_, spec_, {"unit-files", spec_.service});
  if (!unit || unit->value("drop-in").empty()) return {};
  return fmt::format(
      "{0}: change the image to {1} in {2}, then run {3}rm {4} && {5} daemon-reload; until then, "
      "the drop-in overrides the image",
      spec_.service,
      image,
      unit->value("file"),
      spec_.user_unit ? "" : "sudo ",
      base::shell_word(unit->value("drop-in")),
      spec_.user_unit ? "systemctl --user" : "sudo systemctl");
}

Result<std::optional<ServerExit>> ContainerUnit::find_exit(const base::ProcessId& id) {
  return find_unit_exit(
      *transport_, spec_, "short-unix", id.pid, base::nanoseconds(id.start_ticks));
}

std::string ContainerUnit::last_output(int lines) {
  const auto response =
      run_host_script(*transport_, spec_, {"log-unit", spec_.service, std::to_string(lines)});
  return response ? std::string(base::trim(response->text())) : std::string();
}

}  // namespace platform
