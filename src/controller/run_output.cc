// SPDX-License-Identifier: Apache-2.0
#include "controller/run_output.h"

#include "base/json.h"
#include "base/text.h"
#include "findings/acceptances.h"
#include "run/summary.h"

#include <algorithm>

namespace controller {

namespace {

void read_findings(RunOutput& output, const base::Json& list) {
  std::vector<std::string> errors;
  std::vector<std::string> risks;
  for (const auto& json : list.items()) {
    const auto finding = findings::finding_from_json(json);
    if (finding.severity == findings::Severity::note || json["accepted"].boolean()) continue;
    (finding.severity == findings::Severity::error ? errors : risks)
        .push_back(findings::to_line(finding));
    if (finding.severity != findings::Severity::risk) continue;
    // Equal findings are merged, and each of their subjects needs its own entry.
    auto subjects = json["subjects"].texts();
    if (subjects.empty()) subjects = {finding.subject};
    for (const auto& subject : subjects)
      output.risks.push_back(findings::entry_for({.id = finding.id, .subject = subject}));
  }
  if (!errors.empty()) output.risks.clear();
  if (!errors.empty() || !risks.empty())
    output.text = base::join(errors.empty() ? risks : errors, " ");
}

void read_status(RunOutput& output, const base::Json& json) {
  // The problems come first, because they explain the state of the other servers.
  for (const auto* list : {"problems", "servers"}) {
    for (const auto& one : json[list].items()) {
      const auto health = cluster::parse_health(one["state"].text());
      const auto is_same = [&](const cluster::Diagnosis& known) {
        return known.node == one["name"].text() && known.health == health &&
               known.is_about_server();
      };
      if (!health || std::ranges::any_of(output.servers, is_same)) continue;
      output.servers.push_back(
          {one["name"].text(), *health, one["cause"].text(), one["remedy"].text()});
      if (const auto* arguments = one.find("arguments"))
        output.servers.back().command = {.arguments = arguments->texts()};
    }
  }
  for (const auto& [server, one] : json["logins"].fields())
    output.logins[server] = cluster::Logins::from_json(one);
}

std::string one_line(std::string text) {
  std::ranges::replace(text, '\n', ' ');
  return text;
}

}  // namespace

std::string RunOutput::add(const std::string& line) {
  const auto json = base::Json::parse(line);
  if (!json) return line;

  if (const auto named = run::parse_reason((*json)["reason"].text())) {
    reason = *named;
    text = one_line((*json)["text"].text());
    risks.clear();
    read_findings(*this, (*json)["findings"]);
    return text;
  }

  read_status(*this, *json);

  const auto event = run::event_from_json(*json);
  if (!event) return {};
  run::apply(state, *event);
  if (const auto* ending = event->ending()) {
    is_ready_for_eviction = false;
    reason = ending->reason;
    risks = ending->risks;
    std::vector<std::string> sentences;
    for (const auto& [topic, tone, said] : summarize(state).statements) {
      if (tone == run::Tone::warning) sentences.push_back(said.ends_with('.') ? said : said + ".");
    }
    // Keep only the first line of a refusal, which has a similar line for each Pod.
    const bool is_refusal = exit_code_of(reason) == run::kRefused;
    const auto cause =
        event->text.substr(0, is_refusal ? event->text.find('\n') : std::string::npos);
    sentences.insert(sentences.begin(), cause.ends_with('.') ? cause : cause + ".");
    text = one_line(base::join(sentences, " "));
    return text;
  }

  run = event->run;
  if (const auto* recovery = event->as<run::RecoveryFinished>())
    has_recovered_server |= recovery->restarted;
  if (event->is<run::ServerExited>()) return one_line(event->text);
  if (const auto* safety = event->as<run::EvictionSafetyChanged>()) {
    is_ready_for_eviction = safety->is_safe;
    return one_line(event->text);
  }

  if (const auto* waiting = event->as<run::StepWaiting>()) {
    const auto& conditions = waiting->conditions;
    if (!conditions.empty() &&
        std::ranges::all_of(conditions, [](const auto& one) { return one.met; }))
      return {};
    return event->step + (!event->text.contains("waiting ") ? " is waiting: " : ": ") +
           one_line(event->text);
  }

  if (event->is<run::StepStarted>()) {
    is_ready_for_eviction = false;
    member = event->node;
    awaits_next_eviction = event->step == "cluster/soak";
    return event->step;
  }
  if (!event->is<run::StepFinished>() && !event->is<run::StepFailed>()) return {};
  is_ready_for_eviction = false;
  return event->text.empty() ? "" : event->step + ": " + one_line(event->text);
}

}  // namespace controller
