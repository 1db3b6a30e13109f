// SPDX-License-Identifier: Apache-2.0

// Compares what a run has said and journaled with what has happened in the simulation.
#include "base/text.h"
#include "output/notification.h"
#include "output/reports.h"
#include "output/run_view.h"
#include "tests/scenario/simulation/scenario.h"

#include <regex>

#include <doctest/doctest.h>

namespace simulation {

namespace {

constexpr base::nanoseconds kLongOutage = 5s;
constexpr base::nanoseconds kSamplingError = 3s;  // a poll at each end

// Returns the first group of each match.
std::vector<std::string> find_all(const std::string& text, const std::regex& pattern) {
  std::vector<std::string> found;
  for (std::sregex_iterator at(text.begin(), text.end(), pattern), end; at != end; ++at)
    found.push_back(at->str(1));
  return found;
}

std::string without_spaces(std::string text) {
  std::erase_if(text, [](char c) { return c == ' ' || c == '\n'; });
  return text;
}

std::string join_statements(const base::Json& document) {
  std::string text;
  for (const auto& statement : document["summary"].items())
    text += statement["text"].text();
  return text;
}

base::Json data_of_page(const std::string& html) {
  const std::string tag = R"(id="data">)";
  const auto begin = html.find(tag) + tag.size();
  return *base::Json::parse(html.substr(begin, html.find("</script>", begin) - begin));
}

}  // namespace

void Scenario::check_outages() {
  const auto last = std::find_if(
      events_.rbegin(), events_.rend(), [](const auto& event) { return event.ending(); });
  if (last == events_.rend() || !holds({"output", "report  "})) return;
  const auto begin = events_.front().time;
  const auto end = last->time;

  static const std::regex durations(
      R"((?:offline\sfor\sup\sto|no\sleader\sfor\sat\sleast|see\sthe\scluster\sfor)\s(\w+))");
  base::nanoseconds stated{};
  for (const auto& duration : find_all(last_.output, durations))
    stated += *base::parse_duration(duration);

  static const std::regex lists(R"(Streams (?:that are offline|without a leader): (.*))");
  const auto listed = base::join(find_all(last_.output, lists), ", ") + ",";
  const auto is_named = [&](const std::string& stream) {
    return listed.find("/" + stream + ",") != std::string::npos ||
           listed.find("/" + stream + " ") != std::string::npos;
  };

  std::set<std::string> offline;
  for (const auto& [stream, from, until] : world().outages) {
    INFO("I40: stream ", stream);
    if (until >= end - kSamplingError) offline.insert(stream);
    const auto duration = std::min(until, end) - std::max(from, begin);
    if (duration <= kLongOutage + kSamplingError) continue;
    CHECK_MESSAGE(stated >= duration - kSamplingError,
                  "the summary omits an outage of ",
                  base::format_duration(duration));
    if (until > end)
      CHECK_MESSAGE((is_named(stream) || listed.find(" more") != std::string::npos ||
                     holds({"output", "could not see"})),
                    "the summary omits an offline stream");
  }
  base::nanoseconds longest{};  // of any command, because a summary covers the whole run
  for (const auto& [stream, from, until] : world().outages)
    longest = std::max<base::nanoseconds>(longest, std::min(until, end) - from);
  static const std::regex claims(
      R"((?:streams\s\w+\s(?:been\s)?offline\sfor\sup\sto|no\sleader\sfor\sat\sleast)\s(\w+))");
  for (const auto& claim : find_all(last_.output, claims))
    CHECK_MESSAGE(*base::parse_duration(claim) <= longest + kLongOutage,
                  "I40: the summary overstates an outage of ",
                  base::format_duration(longest));

  CHECK_MESSAGE((!offline.empty() || !holds({"output", "and still are"})),
                "I40: no stream is offline");
  for (const auto& stream : world().jetstream.streams)
    CHECK_MESSAGE((offline.contains(stream.name) || !is_named(stream.name)),
                  "I40: the summary calls a usable stream offline: ",
                  stream.name);
}

// The other checks read the terminal, so every other output must have its warnings.
void Scenario::check_other_outputs() {
  const auto last = std::find_if(events_.rbegin(), events_.rend(), [](const auto& event) {
    return event.ending() && event.ending()->reason != run::Reason::superseded;
  });
  if (last == events_.rend() || !holds({"output", "report  "})) return;
  const auto journal = std::ranges::find_if(journals_, [&](const auto& one) {
    return one.first.parent_path().filename() == run::path_id_of(last->run);
  });
  REQUIRE(journal != journals_.end());
  const auto events = run::load_path(journal->first);
  if (!events) return;  // the scenario has damaged it

  run::RunState state;
  std::string chat;
  for (const auto& event : *events) {
    if (const auto posted = output::notification_of(event, state)) chat = (*posted)["text"].text();
  }
  const std::map<std::string, std::string> outputs = {
      {"the terminal", last_.output},
      {"the text report", output::text_report(*events)},
      {"JSON", join_statements(output::events_to_json(*events))},
      {"the page",
       join_statements(
           data_of_page(base::read_or_empty(journal->first.parent_path() / "report.html")))}};
  for (const auto& statement : summarize(state).statements) {
    if (statement.tone != run::Tone::warning) continue;
    INFO(statement.text);
    CHECK(chat.find(output::for_chat(statement.text)) != std::string::npos);
    for (const auto& output : outputs)
      CHECK_MESSAGE(
          without_spaces(output.second).find(without_spaces(statement.text)) != std::string::npos,
          output.first);
  }
}

void Scenario::check_responses() {
  for (auto at = events_.begin(); at != events_.end(); ++at) {
    const auto* failed = at->as<run::StepFailed>();
    const auto end = std::find_if(at, events_.end(), [](auto& event) { return event.ending(); });
    if (failed == nullptr || end == events_.end()) continue;
    const auto reason = end->ending()->reason;
    // Every pause may remove what the run has lent to the cluster.
    const bool has_step = std::any_of(at, end, [](const run::Event& event) {
      return event.is<run::StepStarted>() && event.step != "recover/cluster/restore-replicas" &&
             event.step != "recover/T/remove-temp-node";
    });
    const bool has_recovery =
        std::any_of(at, end, std::mem_fn(&run::Event::is<run::RecoveryStarted>));
    const bool is_prevented = reason == run::Reason::interrupted ||
                              end->text.find(" was not r") != std::string::npos ||
                              end->text.find("cannot be reached") != std::string::npos;
    INFO("the response to ", at->step, " has not followed: ", to_json(*at).dump());
    switch (failed->response) {
      case run::Response::pause:
        CHECK_FALSE(has_step);
        break;
      case run::Response::revert:
        CHECK((has_recovery || is_prevented));
        break;
      case run::Response::roll_back:
        CHECK((reason == run::Reason::failed_and_rolled_back || has_recovery || is_prevented));
        break;
      case run::Response::abort:
        CHECK(end->is<run::RunFinished>());
        break;
      default:
        break;
    }
  }
}

}  // namespace simulation
