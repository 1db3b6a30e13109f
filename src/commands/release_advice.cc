// SPDX-License-Identifier: Apache-2.0
#include "commands/release_advice.h"

#include "base/text.h"
#include "commands/advisory_text.h"
#include "rules/catalog.h"
#include "run/recovery_options.h"

#include <algorithm>

#include <fmt/format.h>

namespace commands {

namespace {

std::string describe_support(const rules::Advice& advice) {
  const auto name = rules::series_name(advice.running);
  if (advice.series == nullptr)
    return "This version of natsctl has no information about nats-server " + name + ".";
  if (advice.series->is_supported) return name + " still receives fixes.";
  std::vector<std::string> supported;
  for (const auto& series : rules::catalog().series) {
    if (series.is_supported) supported.push_back(rules::series_name(series.last));
  }
  return fmt::format(
      "{} no longer receives fixes. Supported: {}.", name, base::join(supported, " and "));
}

std::vector<std::string> describe_advisories(const rules::Advice& advice, bool verbose) {
  std::vector<std::string> lines;
  for (const auto* advisory : advice.advisories)
    lines.push_back(describe_advisory(*advisory));
  if (verbose || lines.size() <= 1) return lines;
  return {fmt::format("{} advisories affect {} (-v shows them), such as {}",
                      lines.size(),
                      advice.running.text(),
                      lines.front())};
}

std::string upgrade_command(const std::string& target, const Settings& settings) {
  auto arguments = settings.arguments;
  if (const auto command = std::ranges::find(arguments, "check"); command != arguments.end()) {
    *command = "upgrade";
    arguments.insert(command + 1, {"--to", target});
  }
  return run::command_line(settings.state_dir_option(), arguments);
}

}  // namespace

std::string advice_text(const rules::Advice& advice, const Settings& settings) {
  const auto terminal = settings.terminal();
  const auto label = [&](std::string_view word) {
    return terminal.paint(output::Color::dim, fmt::format("{:<10}", word));
  };
  const auto row = [&](std::string_view word, const std::string& text) {
    return text.empty() ? "" : output::wrap_after(label(word), text, terminal.width);
  };

  auto text = row("support", describe_support(advice)) + row("defects", advice.defects);
  std::string_view word = "security";
  for (const auto& line : describe_advisories(advice, settings.verbose))
    text += row(std::exchange(word, ""), line);

  if (!advice.unfixed.empty())
    text += row("", "No known release fixes " + count_advisories(advice.unfixed) + ".");
  if (advice.smallest_fix && advice.smallest_fix != advice.recommended) {
    const auto fix = advice.smallest_fix->text();
    text +=
        row("",
            fmt::format("The smallest upgrade {} is {}:",
                        advice.unfixed.empty() ? "without advisories" : "that closes the others",
                        fix)) +
        label("") + upgrade_command(fix, settings) + "\n";
  }

  const auto& reviewed = rules::catalog().reviewed;
  if (!advice.recommended && advice.series == nullptr)
    return text + row("upgrade", "Unknown. Update natsctl to get a recommendation.");
  if (!advice.recommended && !advice.advisories.empty()) return text;
  if (!advice.recommended)
    return text + row("upgrade", "Not needed, according to natsctl's catalog (" + reviewed + ").");
  // A series selects its latest patch version, which may be newer than the catalog.
  return text +
         row("upgrade",
             fmt::format("natsctl's catalog ({}) recommends {} or a later patch:",
                         reviewed,
                         advice.recommended->text())) +
         label("") + upgrade_command(rules::series_name(*advice.recommended), settings) + "\n";
}

base::Json advice_json(const rules::Advice& advice) {
  using base::Json;
  return Json::object(
      {{"running", advice.running.text()},
       {"supported", advice.series ? Json(advice.series->is_supported) : Json()},
       {"defects", advice.defects},
       {"advisories", advisories_json(advice.advisories)},
       {"smallest_fix", advice.smallest_fix ? Json(advice.smallest_fix->text()) : Json()},
       {"recommended", advice.recommended ? Json(advice.recommended->text()) : Json()},
       {"catalog", rules::catalog().reviewed}});
}

}  // namespace commands
