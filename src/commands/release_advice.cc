// SPDX-License-Identifier: Apache-2.0
#include "commands/release_advice.h"

#include "base/text.h"
#include "commands/advisory_text.h"
#include "release/release_download.h"
#include "rules/catalog.h"
#include "run/recovery_options.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>

namespace commands {

namespace {

bool has_unknown_series(const rules::Advice& advice) {
  return advice.newest && rules::series_number(*advice.newest) >
                              rules::series_number(rules::catalog().series.back().last);
}

std::string describe_support(const rules::Advice& advice) {
  const auto name = rules::series_name(advice.running);
  if (advice.series == nullptr)
    return "This version of natsctl has no information about nats-server " + name + ".";
  if (advice.series->is_supported && has_unknown_series(advice))
    return fmt::format(
        "{} receives fixes only for 30 days after the next series appears, and {} is out.",
        name,
        rules::series_name(*advice.newest));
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

// Returns the sentence before the command that installs the recommended release.
std::string describe_recommendation(const nats::Version& release) {
  const auto& catalog = rules::catalog();
  return catalog.has_reviewed(release)
             ? fmt::format("natsctl's catalog ({}) recommends {} or a later patch:",
                           catalog.reviewed,
                           release.text())
             : fmt::format("{} is out, and is newer than natsctl's catalog ({}):",
                           release.text(),
                           catalog.reviewed);
}

// The catalog alone cannot show that a version is current (invariant I45).
std::string describe_lack_of_upgrade(const rules::Advice& advice) {
  const auto& reviewed = rules::catalog().reviewed;
  if (advice.newest == advice.running)
    return fmt::format("Not needed: the list of releases ends at {}.", advice.newest->text());
  if (advice.newest < advice.running && advice.series != nullptr)
    return fmt::format(
        "Unknown. natsctl's catalog ({}) has no newer release, but there may be one.", reviewed);
  if (advice.series != nullptr && !has_unknown_series(advice))
    return fmt::format("None for the oldest server. The list of releases ends at {}.",
                       advice.newest->text());
  return "Unknown. To get a recommendation, update natsctl or pass a newer --catalog.";
}

std::string describe_list(const rules::Advice& advice) {
  if (!advice.newest) return "Not checked: " + advice.list_error + ".";
  if (const auto wanted = advice.recommended.value_or(advice.running); *advice.newest < wanted)
    return fmt::format(
        "The list of releases lacks {}, and ends at {}. A mirror may be out of date.",
        wanted.text(),
        advice.newest->text());
  if (!has_unknown_series(advice) || *advice.newest <= advice.running) return {};
  return fmt::format("{} is out, but natsctl's catalog does not cover it.", advice.newest->text());
}

}  // namespace

std::optional<rules::Advice> find_advice(const rules::Facts& facts, const std::string& mirror) {
  constexpr std::chrono::seconds kListTimeout(2);
  return rules::advise(
      rules::catalog(), facts, release::list_releases({.mirror = mirror}, kListTimeout));
}

std::optional<nats::Version> find_unreviewed(const std::vector<std::string>& versions) {
  for (const auto& text : versions | std::views::reverse) {
    auto version = nats::Version::parse(text);
    if (version && !rules::catalog().has_reviewed(*version)) return *std::move(version);
  }
  return std::nullopt;
}

std::string describe_unreviewed(const std::vector<std::string>& versions) {
  const auto version = find_unreviewed(versions);
  if (!version) return {};
  const auto& catalog = rules::catalog();
  const auto* series = catalog.series_of(*version);
  return fmt::format("{} is unreviewed; the review of {} ends at {}",
                     version->text(),
                     catalog.reviewed,
                     (series ? *series : catalog.series.back()).last.text());
}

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

  if (advice.recommended) {
    // A series selects its latest patch version, which may be newer than the catalog.
    text += row("upgrade", describe_recommendation(*advice.recommended)) + label("") +
            upgrade_command(rules::series_name(*advice.recommended), settings) + "\n";
  } else if (advice.advisories.empty()) {
    text += row("upgrade", describe_lack_of_upgrade(advice));
  }
  return text + row("releases", describe_list(advice));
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
       {"newest", advice.newest ? Json(advice.newest->text()) : Json()},
       {"catalog", rules::catalog().reviewed}});
}

}  // namespace commands
