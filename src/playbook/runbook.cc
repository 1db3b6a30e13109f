// SPDX-License-Identifier: Apache-2.0
#include "playbook/runbook.h"

#include "base/first_few.h"
#include "base/json.h"
#include "base/printable.h"
#include "base/shell.h"
#include "base/text.h"
#include "nats/config_warnings.h"
#include "playbook/render.h"
#include "playbook/script_merger.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <regex>
#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace playbook {

namespace {

using Texts = std::vector<std::string>;

constexpr std::size_t kMaxNamedInRunbook = 9;
constexpr const char* kPreparationHeading = "Prepare each server";
constexpr const char* kRecoveryHeading = "Roll back a failed server";
constexpr const char* kEndpoint = "xendpointx";  // placeholder for the argument of `get`

// ---- The first page

std::string describe_purpose(const RunbookInput& input) {
  const auto servers = members_of(input.preview.steps);
  if (servers.empty()) return "No servers need to be changed.";

  Texts before;
  for (const auto& server : servers) {
    const auto& version = input.view.nodes.at(server).version;
    if (!version.empty() && !std::ranges::contains(before, version)) before.push_back(version);
  }
  const auto change = release_change_of(input.preview.steps) == ReleaseChange::none
                          ? input.playbook.summary
                          : fmt::format("Replace nats-server {} with {}.",
                                        base::first_few(before, kMaxNamedInRunbook),
                                        input.plan.release.version);
  auto text = fmt::format("{} Servers are changed one at a time, in this order: {}.",
                          change,
                          base::first_few(servers, kMaxNamedInRunbook));

  if (!input.preview.last.empty()) text += " " + input.preview.last + ".";
  if (!input.later_releases.empty()) {
    text += fmt::format(
        " The cluster must then be upgraded to {}. Generate each runbook after completing the "
        "previous upgrade.",
        base::join(input.later_releases, ", then "));
  }

  Texts skipped;
  for (const auto& server : input.preview.steps.skipped)
    skipped.push_back(server.reason);
  if (!skipped.empty()) text += " Skipped: " + base::first_few(skipped, kMaxNamedInRunbook) + ".";
  return text;
}

// A manual drain takes the full lame duck duration, whereas natsctl may finish sooner.
std::string describe_duration(const RunbookInput& input) {
  const auto& steps = input.preview.steps.list;
  const auto drains =
      std::ranges::count_if(steps, [](const Step& step) { return step.type().restarts_member(); });
  auto text = fmt::format("About {} with `natsctl upgrade`.",
                          format_estimate(input.preview.forecast.total));
  if (drains == 0) return text;
  return text + fmt::format(
                    " For a manual upgrade, allow up to {} more, because each server takes up to "
                    "{} to drain.",
                    format_estimate(drains * input.plan.policy.drain.duration),
                    format_estimate(input.plan.policy.drain.duration));
}

bool starts_temp_node(const RunbookInput& input) {
  return std::ranges::any_of(input.preview.steps.list, [&](const Step& step) {
    return step.type().adds_temp_node() && (input.needs_access || !is_access_only(step));
  });
}

std::string list_impact(const RunbookInput& input) {
  auto lines = input.impact;
  const auto& steps = input.preview.steps.list;
  if (starts_temp_node(input))
    lines.push_back(fmt::format("A temporary server joins the cluster from {}{}.",
                                input.plan.temp_node->node.route.text(),
                                input.needs_access ? ", with access to every account" : ""));
  if (std::ranges::any_of(steps, [](const Step& step) { return step.type().stops_server(); }))
    lines.insert(lines.begin(),
                 "Every client is disconnected at least once and must reconnect automatically.");
  return lines.empty() ? "No server stops." : base::markdown_text(base::join(lines, " "));
}

// Findings with one ID share a line.
std::string list_risks(const RunbookInput& input, const findings::Findings& found) {
  std::string text;
  Texts ids;
  for (const auto& finding : found) {
    if (finding.severity == findings::Severity::note || std::ranges::contains(ids, finding.id))
      continue;
    ids.push_back(finding.id);

    Texts subjects;
    for (const auto& same : findings::with_id(found, finding.id)) {
      if (!same.subject.empty() && same.subject != finding.subject &&
          !std::ranges::contains(subjects, same.subject))
        subjects.push_back(same.subject);
    }

    const auto* label = finding.severity == findings::Severity::error ? "Resolve this first"
                        : blocks(finding, input.plan.policy.accept)   ? "Risk"
                                                                      : "Accepted risk";
    auto line =
        fmt::format("- **{}** (`{}`): {}{} {} {}",
                    label,
                    finding.id,
                    finding.subject.empty() ? "" : base::markdown_text(finding.subject) + ": ",
                    base::markdown_text(finding.what),
                    finding.why,
                    finding.remedy);
    if (!subjects.empty())
      line += " This also affects " +
              base::markdown_text(base::first_few(subjects, kMaxNamedInRunbook)) + ".";
    std::replace(line.begin(), line.end(), '\n', ' ');
    text += line + "\n";
  }
  return text;
}

std::string describe_rollback_procedure(const RunbookInput& input) {
  if (!findings::with_id(input.findings, "no-rollback").empty())
    return "A server cannot be rolled back once it has run the new version: see the risk "
           "`no-rollback`.";
  if (release_change_of(input.preview.steps) == ReleaseChange::none)
    return "The version does not change. If a server fails, fix it before you move on to the next "
           "server.";
  const auto risks = list_risks(input, input.undo_findings);
  return fmt::format(
      "The previous release stays installed on each server. If a server does not come back, stop "
      "and follow \"{}\". To return the whole cluster to the previous release, at any point, "
      "follow the sections that begin with \"Undo\". {}",
      kRecoveryHeading,
      risks.empty() ? "The release catalog lists no risks for that."
                    : "That has these risks:\n\n" + std::string(base::trim(risks)));
}

std::string first_page(const RunbookInput& input) {
  const auto paragraph = [](const std::string& title, const std::string& text) {
    return text.empty() ? "" : fmt::format("**{}.** {}\n\n", title, text);
  };
  const bool is_upgrade = release_change_of(input.preview.steps) != ReleaseChange::none;
  const auto risks = list_risks(input, input.findings);
  return fmt::format(
             "# Runbook for {}: {} nats-server {}\n\n",
             input.plan.cluster.empty() ? "the cluster" : base::markdown_text(input.plan.cluster),
             is_upgrade ? "change to" : base::markdown_text(input.playbook.name),
             input.plan.release.version) +
         paragraph("Generated", input.origin) +
         paragraph("Purpose", base::markdown_text(describe_purpose(input))) +
         paragraph("Release", input.release_source) +
         paragraph("Duration", describe_duration(input)) + paragraph("Impact", list_impact(input)) +
         (risks.empty() ? paragraph("Risks", "The preflight checks found none for this cluster.")
                        : "**Risks.**\n\n" + risks + "\n") +
         paragraph("Rollback", describe_rollback_procedure(input));
}

// ---- The commands

constexpr std::string_view kSetup = R"sh(## Set up a shell

Run all commands in a single bash session on your own machine, which the steps call "this host". You need {programs}.{system}
Stop if any step reports an error. Paste this block first. The table holds the per-server values, and `use NAME` selects a server.

```sh
SERVERS='
{table}'
use() {{ read -r {variables} < <(awk -v name="$1" '$1 == name' <<<"$SERVERS") || {{ echo "no server $1"; false; }}; }}
each() {{ for name in {names}; do (use $name && "$@") || {{ WHO=$name; return 1; }}; done; }}
await() {{
  local end=$((SECONDS + {timeout})); WHO=${{NODE-}}
  until "$@"; do [ $SECONDS -lt $end ] || {{ echo "FAILED at $WHO: $*"; return 1; }}; sleep 1; done; echo "ok: $*"
}}
{ssh}get() {{
  {request}
}}
field() {{ get "$1" 2>/dev/null | jq -r "${{@:3}}" ".data // . | $2"; }}
is() {{ [ "$(field "$@")" = true ]; }}
runs() {{ is varz ".version == \"$1\""; }}
{restored}identify() {{ ID=$(field varz .server_id); [ -n "$ID" ]; }}; replaced() {{ is varz '.server_id != $id' --arg id "$ID"; }}
healthy() {{ {check}; }}
only_warnings() {{ local w={warning}; echo "$OUTPUT"; grep -qE "$w" <<<"$OUTPUT" && ! grep -qvE "$w|^$|^nats-server: v[0-9]" <<<"$OUTPUT"; }}
{functions}```

)sh";

std::vector<ScriptMerger::Variable> server_variables(const RunbookInput& input) {
  std::vector<ScriptMerger::Variable> variables;
  for (const auto& node : input.plan.nodes) {
    const auto& spec = node.executor;
    const auto peers = input.plan.nodes_of_cluster(input.plan.cluster_of(node.name)).size() - 1;
    const bool is_plain = base::shell_word(node.name) == node.name;
    const std::vector<std::pair<std::string, std::string>> values = {
        {"NODE",
         is_plain ? node.name : fmt::format("server-{}", &node - input.plan.nodes.data() + 1)},
        {"HOST", spec.host},
        {"MONITOR", node.monitor.text()},
        {"CLIENT", node.client.text()},
        {"PORT", std::to_string(node.client.port)},
        {"MONITOR_PORT", std::to_string(node.monitor.port)},
        {"ROUTE", node.route.text()},
        {"ROUTE_PORT", std::to_string(node.route.port)},
        {"SERVICE", input.service_name(node)},
        {"CLUSTER", input.plan.cluster_of(node)},
        {"CONFIG", node.config.string()},
        {"PID_FILE", node.pid_file.string()},
        {"LOG", spec.log.string()},
        {"DIR", spec.dir.string()},
        {"OLD", input.view.nodes.at(node.name).version},
        {"PEERS", std::to_string(peers)},
        {"1", kEndpoint},
        {"1^^", "XENDPOINTX"}};

    variables.resize(values.size());
    for (std::size_t i = 0; i < values.size(); ++i) {
      variables[i].name = values[i].first;
      variables[i].values.push_back(values[i].second);
      variables[i].is_parameter = values[i].first.starts_with('1');
    }
  }
  return variables;
}

std::string step_title(const Step& step) {
  static const std::map<std::string, std::string> kTitles = {
      {"preflight", "Test the config"},
      {"stage-release", "Stage the new release alongside the current release"},
      {"add-temp-node", "Add a temporary node to serve clients during the upgrade"},
      {"remove-temp-node", "Remove the temporary node"},
      {"backup-streams", "Back up the streams"},
      {"add-replicas", "Add replicas to keep streams online"},
      {"restore-replicas", "Restore the original replica counts and stream placement"},
      {"lead-work-queues", "Move work queue and interest stream leaders to an upgraded server"},
      {"wait", "Wait until all servers are healthy"},
      {"activate-release", "Switch to the new release"},
      {"revert-release", "Switch to the previous release"},
      {"restart-node", "Restart the server using lame duck mode, and wait until it is healthy"},
      {"reload-config", "Reload the config"},
      {"run-command", "Run the custom command from the plan"},
      {"soak", "Monitor the cluster before continuing"},
      {"verify", "Verify the result"}};

  if (step.type().adds_temp_node() && is_access_only(step))
    return "Add a temporary node so that you can manage streams in all accounts";
  const auto title = kTitles.find(step.action);
  return title != kTitles.end() ? title->second : "This step " + step.type().meaning;
}

// Returns where the commands take effect: "on `$HOST`", "on this host". Ignores read-only checks
// and indented continuation lines.
std::string describe_hosts(const std::string& script) {
  static const std::regex remote(R"(^(?:OUTPUT=\$\()?(?:ssh (?:-n )?|\w+ --host ssh://)([^ ]+))");
  static const std::regex neutral(R"(^(await |ID=|sleep |case |esac|;;|[^ ]+\)$|#| |fi$))");
  Texts hosts;
  for (const auto& line : base::split(script, '\n')) {
    std::smatch match;
    const auto host =
        std::regex_search(line, match, remote) ? "`" + match.str(1) + "`" : "this host";
    if (!std::regex_search(line, neutral) && !std::ranges::contains(hosts, host))
      hosts.push_back(host);
  }
  return "on " + (hosts.empty() ? "this host" : base::join(hosts, " and "));
}

// Wraps the script in a Markdown code fence that is longer than any run of backticks inside it.
std::string code_block(const std::string& script) {
  std::string fence = "```";
  while (script.contains(fence))
    fence += '`';
  return fmt::format("{0}sh\n{1}\n{0}\n", fence, script);
}

// Only a response with a new server ID proves a restart, because a running server may just be
// unreachable. A failed server may not respond before its restart.
Texts step_script(const Step& step, const RunbookInput& input) {
  const auto& type = step.type();
  if (is_access_only(step) && !input.needs_access) return {};

  auto lines = input.commands(step);
  if (type.restarts_member()) {
    const bool answers = !step.is_undo() && input.view.nodes.at(step.node).reachable;
    lines.insert(lines.begin(), answers ? "await identify" : "ID=$(field varz .server_id)");
    lines.emplace_back("await replaced");
  }

  const auto version = base::shell_word(input.plan.release.version);
  if (step.action == kVerify && release_change_of(input.preview.steps) != ReleaseChange::none)
    lines.push_back(step.is_undo() ? "await each restored" : "await each runs " + version);

  if (!step.gate && step.action != kVerify) return lines;
  const auto has = [&](const std::string& condition) {
    return step.gate && input.plan.is_member(step.node) &&
           std::ranges::contains(step.gate->conditions, condition);
  };
  if (has("on-target-version") && !step.is_undo()) lines.push_back("await runs " + version);
  if (has("on-previous-version")) lines.emplace_back("await restored");
  if (step.gate && step.gate->stable_for > input.plan.policy.gates.stable_for)
    lines.push_back(fmt::format(
        "sleep {}", std::chrono::ceil<std::chrono::seconds>(step.gate->stable_for).count()));
  lines.emplace_back(type.restarts_member() ? "await healthy" : "await each healthy");
  return lines;
}

// Consecutive steps that are done either for each server or once.
struct Part {
  std::string heading;
  std::vector<std::pair<std::string, std::vector<Step>>> turns =
      {};  // a server, or "", and its steps
  // Precedes the steps. {} stands for the commands that select the servers.
  std::string introduction =
      "Repeat these steps for each server. Before each pass, select the server: {}.";
};

// Splits the steps into parts, one for each pass over the servers. A cluster step between two
// servers, such as the canary soak, is grouped with the preceding server.
std::vector<Part> split_into_parts(const RunbookInput& input) {
  const auto& steps = input.preview.steps;
  const auto is_of_member = [&](const Step& step) { return input.plan.is_member(step.node); };
  std::vector<Part> parts = {{kPreparationHeading}, {"Before the first server", {{"", {}}}}};
  for (const auto& server : members_of(steps))
    parts[0].turns.emplace_back(server, std::vector<Step>());

  for (auto step = steps.list.begin(); step != steps.list.end(); ++step) {
    const bool is_preparation =
        step->action == kPreflight || step->type().effect == Effect::stages_release;
    if (is_preparation && step->node.empty()) {
      for (auto& [server, own] : parts[0].turns)
        own.insert(own.begin(), *step)->node = server;  // staging must precede the config test
      continue;
    }

    const auto next = std::find_if(step, steps.list.end(), is_of_member);
    const auto& turns = parts.back().turns;
    const bool is_in_pass = !turns.back().first.empty();
    const bool had_turn =
        next != steps.list.end() && next->node != turns.back().first &&
        std::ranges::any_of(turns, [&](const auto& turn) { return turn.first == next->node; });
    if (next == step && (!is_in_pass || had_turn)) {
      parts.push_back({"Change one server at a time", {{step->node, {}}}});
    } else if (next == step && step->node != turns.back().first) {
      parts.back().turns.emplace_back(step->node, std::vector<Step>());
    } else if (is_in_pass && (next == steps.list.end() || had_turn)) {
      parts.push_back({"After the last server", {{"", {}}}});
    }
    parts.back().turns.back().second.push_back(*step);
  }
  return parts;
}

// Returns the steps of one server in a rollback. As in `natsctl rollback`, the recovery steps replace
// the change, and custom commands do not run. `last` is the server that is rolled back last.
std::vector<Step> rollback_steps_of_turn(const std::vector<Step>& turn,
                                         const Steps& steps,
                                         const std::string& last) {
  std::vector<Step> undo;
  for (auto step : turn) {
    const auto& type = step.type();
    step.id = kUndoPrefix + step.id;
    if (type.restarts_member() && steps.recovery.contains(step.node)) {
      const auto& recovery = steps.recovery.at(step.node);
      undo.insert(undo.end(), recovery.begin(), recovery.end());
    } else if (step.action == "lead-work-queues") {
      undo.emplace_back(std::move(step)).node = last;
    } else if (type.concerns_temp_node() || type.changes_replicas() || step.action == kVerify ||
               (step.action == kWait && step.is_of_member())) {
      undo.push_back(std::move(step));
    }
  }
  return undo;
}

// Returns the parts that roll back one failed server, and those that undo the whole upgrade. The undo
// has the structure of the upgrade, with the servers in reverse order.
std::vector<Part> rollback_parts(const std::vector<Part>& upgrade, const Steps& steps) {
  const auto members = members_of(steps);
  if (release_change_of(steps) == ReleaseChange::none || members.empty() ||
      !steps.recovery.contains(members.front()) || steps.recovery.at(members.front()).empty())
    return {};

  std::vector<Part> parts = {
      {kRecoveryHeading, {}, "Select the server with `use`, then follow these steps."}};
  for (const auto& server : members) {
    if (steps.recovery.contains(server))
      parts.front().turns.emplace_back(server, steps.recovery.at(server));
  }
  for (const auto& [heading, turns, introduction] : upgrade) {
    auto& part = parts.emplace_back(Part{"Undo: " + base::lower(heading),
                                         {},
                                         "Repeat these steps for each server that you have "
                                         "changed. Before each pass, select the server: {}."});
    for (auto turn = turns.rbegin(); turn != turns.rend(); ++turn)
      part.turns.emplace_back(turn->first,
                              rollback_steps_of_turn(turn->second, steps, members.front()));
  }
  return parts;
}

class Procedure {
 public:
  explicit Procedure(const RunbookInput& input) : input_(input), merger_(server_variables(input)) {}

  std::string text() {
    std::string steps;
    if (!input_.save_plan.empty()) {
      steps = fmt::format(
          "## Save the plan\n\n{}. On this host, write the plan file that later steps need:\n{}\n",
          ++number_,
          code_block(base::printable(input_.save_plan)));
    }
    const auto upgrade = split_into_parts(input_);
    for (const auto& part : upgrade)
      steps += section(part);
    const auto rollback = rollback_parts(upgrade, input_.preview.steps);
    for (const auto& part : rollback)
      steps += section(part);
    if (!omitted_.empty()) {
      steps += fmt::format(
          "`natsctl upgrade` checks more conditions than these commands do, and runs these "
          "additional steps: {}.\n",
          base::join(omitted_, ", "));
    }
    // The setup is built last, once the variables in use are known.
    const auto text = input_.files.expand(setup(!rollback.empty()) + steps);
    const auto files = input_.files.definitions(text);
    const auto* note =
        " If you have the files in its first lines at other paths, set those variables "
        "beforehand.";
    const auto at = text.find("\n\n```sh\n");
    return text.substr(0, at) + (files.empty() ? "" : note) + "\n\n```sh\n" +
           base::printable(files) + text.substr(text.find("SERVERS=", at));
  }

 private:
  // One step with its script for each server that has it.
  struct MergedStep {
    Step step;
    ScriptMerger::Scripts scripts;
  };

  std::size_t index_of(const std::string& server) const {
    const auto& nodes = input_.plan.nodes;
    const auto node = std::ranges::find(nodes, server, &plan::Node::name);
    return node == nodes.end() ? 0 : static_cast<std::size_t>(node - nodes.begin());
  }

  std::vector<MergedStep> merge_turns(const Part& part) const {
    const auto name_of = [](const Step& step) {
      return std::pair(step.id.starts_with("cluster/"), step.id.substr(step.id.rfind('/')));
    };
    ScriptMerger::Scripts none;
    for (const auto& turn : part.turns)
      none[index_of(turn.first)];

    std::vector<MergedStep> merged;
    for (const auto& [server, steps] : part.turns) {
      auto at = merged.begin();
      for (const auto& step : steps) {
        const auto same = std::find_if(at, merged.end(), [&](const MergedStep& known) {
          return name_of(known.step) == name_of(step);
        });
        at = same != merged.end() ? same : merged.insert(at, {step, none});
        at->scripts[index_of(server)] = base::join(step_script(step, input_), "\n");
        ++at;
      }
    }
    return merged;
  }

  std::string section(const Part& part) {
    std::string text;
    if (part.heading == kPreparationHeading && !input_.get_release.empty())
      text =
          fmt::format("{}. Get the release unless you have it, and verify it, on this host:\n{}\n",
                      ++number_,
                      code_block(base::printable(base::join(input_.get_release, "\n"))));
    for (const auto& [step, scripts] : merge_turns(part)) {
      const auto script = merger_.merge(scripts);
      if (!script.empty()) {
        text += fmt::format("{}. {}, {}:\n{}\n",
                            ++number_,
                            step_title(step),
                            describe_hosts(script),
                            code_block(script));
      } else if (!step.type().changes() && step.action != kPreflight &&
                 !std::ranges::contains(omitted_, step.action)) {
        omitted_.push_back(step.action);
      }
    }
    if (text.empty()) return {};

    Texts selections;
    for (const auto& turn : part.turns) {
      if (!turn.first.empty())
        selections.push_back("`use " + merger_.name_of(index_of(turn.first)) + "`");
    }
    const auto introduction =
        selections.empty()
            ? ""
            : base::replace_all(part.introduction, "{}", base::join(selections, ", ")) + "\n\n";
    return fmt::format("## {}\n\n{}{}", part.heading, introduction, text);
  }

  // Each server must have a route to every other member, not counting the temporary node.
  std::string health_check(const plan::Node& node) const {
    const auto& plan = input_.plan;
    const auto members = starts_temp_node(input_)
                             ? fmt::format(" | select(.remote_name != {})",
                                           base::Json(plan.temp_node->node.name).dump())
                             : "";
    const auto mesh = fmt::format("[.routes[]?{} | .remote_id] | unique | length >= {}",
                                  members,
                                  plan.nodes_of_cluster(plan.cluster_of(node.name)).size() - 1);
    auto check = R"(is healthz '.status == "ok"' && is routez )" + base::shell_word(mesh);

    if (!input_.view.nodes.at(node.name).jetstream) return check;
    // Followers of 2.15 list the peers, but do not know whether these are current.
    const auto peers =
        fmt::format(".meta_cluster | .leader != {} or ([.replicas[]?] | all(.current))",
                    base::Json(node.name).dump());
    return check + " &&\n  is jsz " + base::shell_word(peers);
  }

  std::string setup(bool has_rollback) {
    const auto& plan = input_.plan;
    ScriptMerger::Scripts requests;
    ScriptMerger::Scripts checks;
    ScriptMerger::Scripts versions;
    Texts names;
    std::string ssh;
    for (std::size_t i = 0; i < plan.nodes.size(); ++i) {
      requests[i] = input_.request(plan.nodes[i], std::string("/") + kEndpoint);
      checks[i] = health_check(plan.nodes[i]);
      versions[i] = "runs " + base::shell_word(input_.view.nodes.at(plan.nodes[i].name).version);
      names.push_back(merger_.name_of(i));
      if (const auto& file = plan.nodes[i].executor.ssh_config; !file.empty())
        ssh =
            fmt::format("ssh() {{ command ssh -F {} \"$@\"; }}\n", base::shell_word(file.string()));
    }

    const auto request = merger_.merge(requests);
    const auto check = merger_.merge(checks);
    const auto restored = has_rollback ? "restored() { " + merger_.merge(versions) + "; }\n" : "";
    const auto table = merger_.table();
    const auto timeout = std::max(plan.policy.gates.timeout, 2 * plan.policy.drain.duration);

    return fmt::format(
        kSetup,
        fmt::arg("system",
                 !request.contains("$SYSTEM")
                     ? ""
                     : " Set `SYSTEM` to a nats CLI context for the system account."),
        fmt::arg("programs", input_.save_plan.empty() ? "curl and jq" : "curl, jq and natsctl"),
        fmt::arg("functions", base::printable(input_.functions + input_.prompt)),
        fmt::arg("table", to_columns(table)),
        fmt::arg("variables", base::join(table.front(), " ")),
        fmt::arg("names", base::join(names, " ")),
        fmt::arg("ssh", ssh),
        fmt::arg("request", request),
        fmt::arg("warning", base::shell_word(nats::kConfigWarning)),
        fmt::arg("check", check),
        fmt::arg("restored", restored),
        fmt::arg("timeout", std::chrono::ceil<std::chrono::seconds>(timeout).count()));
  }

  const RunbookInput& input_;
  ScriptMerger merger_;
  Texts omitted_;  // actions without commands
  int number_ = 0;
};

}  // namespace

std::string to_runbook(const RunbookInput& input) {
  return first_page(input) + Procedure(input).text();
}

}  // namespace playbook
