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
  auto text = predicate_for(status_of(*state.reason));
  if (!state.succeeded()) text += fmt::format(" ({})", id_of(*state.reason));
  text += ": " + for_chat(summary.about(run::Topic::result).front());
  std::size_t lines = 0;
  for (const auto& [topic, tone, line] : summary.statements) {
    if (topic == run::Topic::follow_up) {
      text += "\nLeft to do: " + for_chat(line);
    } else if (topic != run::Topic::result && tone != run::Tone::detail && ++lines <= kMaxLines) {
      text += "\n" + for_chat(line);
    }
  }
  if (state.phase == run::Phase::paused && !summary.next.empty())
    text += with_command(summary.next.front().purpose, summary.next.front().command);
  return text;
}

// Returns the rest of a sentence that begins with subject_of(). Empty: the event is not posted.
std::string predicate_of(const run::Event& event, const run::RunState& state) {
  if (event.is<run::RunStarted>()) return "was started by " + for_chat(state.user) + ".";
  if (const auto* resumed = event.as<run::RunResumed>())
    return "was resumed by " + for_chat(resumed->by) + ".";
  if (event.is<run::ApprovalRequested>()) {
    return predicate_for(run::Status::waiting) + ". " + for_chat(event.text) +
           with_command("To approve", run::command_line(state.state_dir, {"resume", state.run}));
  }
  if (const auto* given = event.as<run::ApprovalGiven>())
    return "was approved by " + for_chat(given->by) + ".";
  if (event.is<run::HoldStarted>())
    return predicate_for(run::Status::held) + " because " + for_chat(event.text);
  if (event.is<run::ServerExited>() || (event.is<run::ClusterSampled>() && !event.text.empty()))
    return "reports: " + for_chat(event.text);
  return event.ending() != nullptr ? describe_ending(state) : std::string();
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
                                  {"event", event.name()},
                                  {"run", event.run},
                                  {"seq", event.seq},
                                  {"time", base::format_time(event.time)},
                                  {"cluster", state.cluster},
                                  {"release", state.release},
                                  {"node", event.node}});
  if (const auto* ending = event.ending()) {
    json.set("reason", id_of(ending->reason));
    json.set("exit_code", exit_code_of(ending->reason));
  }
  return json;
}

}  // namespace output
