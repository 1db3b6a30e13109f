// SPDX-License-Identifier: Apache-2.0
#include "output/notification.h"

#include "base/printable.h"
#include "run/status.h"
#include "run/summary.h"

#include <cctype>

#include <fmt/format.h>

namespace output {

namespace {

constexpr std::size_t kMaxChatBytes = 600;              // per value inserted into a message
constexpr std::string_view kZeroWidthSpace = "\u200b";  // breaks up mentions and links

std::string escape_markup(std::string_view text) {
  std::string result;
  for (const char c : text) {
    if (c == '&') {
      result += "&amp;";
    } else if (c == '<') {
      result += "&lt;";
    } else if (c == '>') {
      result += "&gt;";
    } else if (c == '`') {
      result += '\'';
    } else {
      result += std::iscntrl(static_cast<unsigned char>(c)) != 0 ? ' ' : c;
    }
  }
  return base::printable(result);
}

// Returns whether `c` forms a mention or a link, as in "@all", "](url)", "a://b" or "a.com".
bool is_active_markup(unsigned char before, char c, unsigned char after) {
  constexpr unsigned char kFirstNonAscii = 0x80;
  if (c == '@') return std::isalnum(before) == 0;
  if (c == '.') return std::isalpha(after) != 0 || after >= kFirstNonAscii;
  return (c == ']' && after == '(') || (c == ':' && (after == '/' || std::isalpha(after) != 0));
}

std::string with_command(const std::string& purpose, const std::string& command) {
  return fmt::format("\n{}: `{}`", purpose, escape_markup(command));
}

std::string describe_ending(const run::RunState& state) {
  constexpr std::size_t kMaxLines = 20;
  const auto summary = summarize(state);
  const auto result = *run::result_of(state);
  auto text = predicate_for(status_of(result));
  if (result != run::Reason::succeeded) text += fmt::format(" ({})", id_of(result));
  text += ": " + for_chat(summary.about(run::Topic::result).front());
  std::size_t lines = 0;
  for (const auto& [topic, tone, line] : summary.statements) {
    if (topic == run::Topic::follow_up) {
      text += "\nLeft to do: " + for_chat(line);
    } else if (topic != run::Topic::result && tone != run::Tone::detail && ++lines <= kMaxLines) {
      text += "\n" + for_chat(line);
    }
  }
  if (run::can_resume(state) && !summary.next.empty())
    text += with_command(summary.next.front().purpose, summary.next.front().command);
  return text;
}

// Returns the rest of a sentence that begins with subject_of(). Empty: the event is not posted.
std::string predicate_of(const run::Event& event, const run::RunState& state) {
  if (event.is<run::RunStarted>() && !run::is_later_hop(event.run))
    return "was started by " + for_chat(state.user) + ".";
  if (const auto* continued = event.as<run::PathContinued>(); continued && !continued->by.empty())
    return "was resumed by " + for_chat(continued->by) + ".";
  if (const auto* resumed = event.as<run::RunResumed>())
    return "was resumed by " + for_chat(resumed->by) + ".";
  if (event.is<run::ApprovalRequested>()) {
    return predicate_for(run::Status::waiting) + ". " + for_chat(event.text) +
           with_command("To approve",
                        run::command_line(state.state_dir, {"resume", run::path_id_of(state.run)}));
  }
  if (const auto* given = event.as<run::ApprovalGiven>())
    return "was approved by " + for_chat(given->by) + ".";
  if (event.is<run::HoldStarted>())
    return predicate_for(run::Status::held) + " because " + for_chat(event.text);
  if (event.is<run::ServerExited>() || (event.is<run::ClusterSampled>() && !event.text.empty()))
    return "reports: " + for_chat(event.text);
  if (run::stops_run(event, state)) return describe_ending(state);
  if (event.ending() == nullptr || !state.succeeded()) return {};
  return "has reached " + for_chat(state.release) + ".";
}

// To a webhook, a path is one run, wherever it stops.
std::string_view name_for_webhook(const run::Event& event, const run::RunState& state) {
  if (event.is<run::PathContinued>()) return run::RunResumed::kName;
  if (run::stops_run(event, state))
    return run::can_resume(state) ? run::RunPaused::kName : run::RunFinished::kName;
  return event.ending() != nullptr ? "hop_finished" : event.name();
}

std::uint64_t count_events_of_path(const run::RunState& state) {
  std::uint64_t count = 0;
  for (const auto* hop : run::attempts_of(state))
    count += hop->path.events;
  return count;
}

}  // namespace

std::string for_chat(std::string_view untrusted) {
  const auto text = " " + base::shortened(untrusted, kMaxChatBytes) + " ";
  std::string result;
  for (std::size_t at = 1; at + 1 < text.size(); ++at) {
    result += text[at];
    if (is_active_markup(static_cast<unsigned char>(text[at - 1]),
                         text[at],
                         static_cast<unsigned char>(text[at + 1])))
      result += kZeroWidthSpace;
  }
  return escape_markup(result);
}

std::optional<base::Json> notification_of(const run::Event& event, run::RunState& state) {
  const bool was_held = state.hold.has_value();
  run::apply(state, event);
  if (event.is<run::HoldStarted>() && was_held) return std::nullopt;  // only the reason has changed
  const auto predicate = predicate_of(event, state);
  if (predicate.empty()) return std::nullopt;

  auto json = base::Json::object({{"text", for_chat(subject_of(state)) + " " + predicate},
                                  {"event", name_for_webhook(event, state)},
                                  {"run", run::path_id_of(event.run)},
                                  {"seq", count_events_of_path(state)},
                                  {"time", base::format_time(event.time)},
                                  {"cluster", state.cluster},
                                  {"release", run::target_of(state)},
                                  {"node", event.node}});
  if (run::stops_run(event, state)) {
    json.set("reason", id_of(*run::result_of(state)));
    json.set("exit_code", exit_code_of(*run::result_of(state)));
  }
  return json;
}

}  // namespace output
