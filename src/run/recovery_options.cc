// SPDX-License-Identifier: Apache-2.0
#include "run/recovery_options.h"

#include "base/first_few.h"
#include "base/shell.h"
#include "base/text.h"
#include "cluster/restart_risks.h"
#include "findings/acceptances.h"
#include "playbook/operation_type.h"
#include "playbook/reload.h"
#include "playbook/repair.h"
#include "run/control_request.h"
#include "run/next_steps.h"
#include "run/status.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

namespace run {

namespace {

constexpr std::size_t kMaxSubjectsToAccept = 10;  // per risk

using Arguments = std::vector<std::string>;

constexpr std::size_t kMaxNamedServers = 4;

Arguments append_arguments(Arguments arguments, const Arguments& more) {
  arguments.insert(arguments.end(), more.begin(), more.end());
  return arguments;
}

Arguments accepting(Arguments arguments, const Arguments& risks) {
  if (risks.empty()) return arguments;
  return append_arguments(std::move(arguments),
                          {"--accept", findings::value_that_accepts(risks, kMaxSubjectsToAccept)});
}

// The run's plan stores all credential sources except the sudo password file.
Arguments with_sudo_password(const RunState& state, Arguments arguments) {
  const auto option = std::ranges::find(state.arguments, "--sudo-password-file");
  if (state.arguments.end() - option < 2 || std::ranges::contains(arguments, *option))
    return arguments;
  return append_arguments(std::move(arguments), {option, option + 2});
}

// An abort undoes the change of a server that has not been restarted yet.
bool is_rollback_worth_offering(const RunState& state) {
  const auto is_restarted = [&](const auto& node) {
    const auto phase = state.phase_of(node);
    return is_changed(phase) ||
           (phase == NodePhase::restarting &&
            (state.reason == Reason::no_progress || state.reason == Reason::step_failed));
  };
  return !playbook::file_source_of(state.steps).path.empty() ||
         (state.command == "upgrade" && state.request != ControlRequest::rollback &&
          state.reason != Reason::drift && state.reason != Reason::findings &&
          std::ranges::any_of(nodes_to_roll_back(state), is_restarted));
}

// `natsctl abort CLUSTER` without the journal starts such a run, which only cleans up.
bool only_aborts_predecessor(const RunState& state) {
  return state.predecessor && state.reason == Reason::aborted && state.ever_touched.empty();
}

// A finished run cannot be resumed, but its command can be repeated.
bool is_worth_repeating(const RunState& state) {
  // A repeated command verifies these results again. Steps remain only if they were rolled back.
  const bool are_steps_done = state.remaining_steps().empty();
  if (state.reason == Reason::clients_missing || state.reason == Reason::drill_failed)
    return are_steps_done;
  if (state.reason == Reason::replicas_kept) return true;
  if (only_aborts_predecessor(state)) return false;
  return !are_steps_done && state.reason != Reason::rolled_back &&
         state.reason != Reason::superseded;
}

// An unfinished run only allows the restart of a faulty server, and a repair.
std::vector<cluster::RemedyCommand> allowed_remedies(const RunState& state) {
  auto commands = state.ending.remedies;
  std::erase_if(commands, [&](const auto& command) {
    // The command that repeats a reload is offered separately.
    return state.phase == Phase::running ||
           (playbook::operation_of(state.steps).applies_config_edits &&
            command == cluster::reload_command()) ||
           (state.phase != Phase::finished && !std::ranges::contains(command.arguments, "--only"));
  });
  const bool has_damage = std::ranges::any_of(state.ending.risks, [](const auto& risk) {
    return findings::id_of(risk) == cluster::kStreamDamaged.id;
  });
  if (has_damage) commands.push_back(repair_command());
  return commands;
}

std::string continue_label(const RunState& state) {
  // A risk has an option that accepts it, but a refused request must be fixed.
  const bool needs_repair =
      (state.reason == Reason::findings ? state.failed && state.ending.risks.empty()
                                        : status_of(state, false) == Status::failed) ||
      state.reason == Reason::not_ready || state.reason == Reason::connection_lost;
  if (state.phase == Phase::finished)
    return needs_repair ? "To retry once fixed" : "To start again";
  const auto label = "To continue" + (state.request ? " the " + name_of(*state.request) : "");
  if (needs_repair) return label + " once fixed";
  if (state.reason == Reason::no_progress && !state.request) return "To keep waiting";
  return state.unanswered ? "To approve and continue" : label;
}

// An abort first completes or reverts the change in progress, which may fail again.
std::string abort_label(const RunState& state) {
  const auto node = state.node_in_progress();
  const bool is_stuck = state.reason == Reason::recovery_failed ||
                        state.reason == Reason::connection_lost ||
                        state.reason == Reason::no_progress ||
                        (state.reason == Reason::step_failed &&
                         std::ranges::contains(playbook::reloaded_nodes(state.steps), node));
  return is_stuck && !node.empty() && !is_changed(state.phase_of(node)) ? "To abort once fixed"
                                                                        : "To abort the run";
}

std::string describe_unchanged_servers(const playbook::Footprint& footprint) {
  if (!footprint.maintained.empty())
    return "Host maintenance started only on " + footprint.maintained +
           ". No other server was touched.";
  std::string text = "No server was restarted.";
  if (footprint.has_staged_files) text += " The staged files remain on the hosts, unused.";
  if (footprint.has_moved_clients) text += " Clients may have moved to other servers.";
  if (footprint.has_moved_leaders) text += " JetStream leaders may have moved.";
  return text;
}

std::string describe_node_state(const RunState& state, const std::string& node) {
  const auto phase = state.phase_of(node);
  if (phase == NodePhase::restarting && state.reason == Reason::no_progress)
    return "starting " + state.release;
  if (phase >= NodePhase::activated && !is_changed(phase)) return "partly changed";
  if (keeps_release(state.steps)) return is_changed(phase) ? "done" : "not changed";
  if (const auto server = state.servers.find(node); server != state.servers.end())
    return "on " + server->second.version;
  if (is_changed(phase)) return "on " + state.release;
  const auto version = state.version_before(node);
  return "on " + (version.empty() ? "the previous version" : version);
}

// The arguments of each command, after its purpose.
using Choices = std::vector<std::pair<std::string, Arguments>>;

void offer_acceptance(Choices& choices, const Arguments& command, const Arguments& risks) {
  if (risks.empty()) return;
  choices.emplace_back(risks.size() == 1 ? "To accept the risk" : "To accept the risks",
                       accepting(command, risks));
}

void offer_rollback(Choices& choices, const RunState& hop, const std::string& purpose) {
  const auto verdict = assess_rollback(hop, hop.ending.rollback);
  if (verdict < Rollback::after_repair || !is_rollback_worth_offering(hop)) return;
  const auto& risks = hop.ending.rollback.risks;
  choices.emplace_back(fmt::format("{}{}{}",
                                   purpose,
                                   risks.empty() ? "" : " anyway",
                                   verdict == Rollback::after_repair ? " once fixed" : ""),
                       accepting({"rollback", path_id_of(hop.run)}, risks));
}

Choices choices_between_hops(const RunState& state) {
  const auto result = result_of(state);
  if (result == Reason::succeeded || result == Reason::superseded) return {};
  const auto run = path_id_of(state.run);
  Choices choices;
  if (can_resume(state)) {
    choices.emplace_back(result == Reason::hop_refused ? "To continue once fixed" : "To continue",
                         Arguments{"resume", run});
    if (state.path.stop) offer_acceptance(choices, {"resume", run}, state.path.stop->risks);
    choices.emplace_back("To abort the run", Arguments{"abort", run});
  } else {
    choices.emplace_back("To start again", state.arguments);
  }
  if (const auto* reached = last_reached_hop(state))
    offer_rollback(choices, *reached, "To roll back the last hop");
  return choices;
}

Choices choices_in_hop(const RunState& state) {
  if (state.succeeded()) return {};
  const auto run = path_id_of(state.run);
  const bool is_finished = state.phase == Phase::finished;
  const auto continue_args = is_finished ? state.arguments : Arguments{"resume", run};
  const bool is_locked = state.reason == Reason::locked || state.reason == Reason::lease_lost;
  Choices choices;
  if (!is_finished || is_worth_repeating(state)) {
    choices.emplace_back(continue_label(state), continue_args);
    // A run pauses with Reason::findings only if a rollback was refused.
    const bool is_of_rollback = !is_finished && state.reason == Reason::findings;
    offer_acceptance(
        choices, is_of_rollback ? Arguments{"rollback", run} : continue_args, state.ending.risks);
    if (is_locked)
      choices.emplace_back("If the other run has died",
                           append_arguments(continue_args, {"--take-over"}));
  }
  if (is_locked) return choices;

  if (!is_finished && state.request != ControlRequest::abort)
    choices.emplace_back(abort_label(state), Arguments{"abort", run});
  offer_rollback(
      choices, state, is_later_hop(state.run) ? "To roll back this hop" : "To roll back");
  return choices;
}

}  // namespace

std::string command_line(const std::string& state_dir, Arguments arguments) {
  if (!state_dir.empty()) arguments = append_arguments(arguments, {"--state-dir", state_dir});
  return base::printed_command(append_arguments({"natsctl"}, arguments));
}

Arguments without_options(Arguments arguments, const Arguments& flags, const Arguments& valued) {
  for (auto at = arguments.begin(); at != arguments.end();) {
    const auto name = at->substr(0, at->find('='));
    const bool has_value =
        name == *at && std::ranges::contains(valued, name) && at + 1 != arguments.end();
    const bool is_omitted =
        std::ranges::contains(flags, name) || std::ranges::contains(valued, name);
    at = is_omitted ? arguments.erase(at, at + (has_value ? 2 : 1)) : at + 1;
  }
  return arguments;
}

std::vector<RecoveryOption> remedy_options(const std::vector<cluster::RemedyCommand>& commands,
                                           const Arguments& cluster_arguments,
                                           const std::string& state_dir) {
  std::vector<RecoveryOption> options;
  if (cluster_arguments.empty()) return options;
  for (const auto& [purpose, arguments] : commands)
    options.push_back(
        {purpose, command_line(state_dir, append_arguments(arguments, cluster_arguments))});
  return options;
}

cluster::RemedyCommand repair_command() {
  return {"To repair", {playbook::kRepair}};
}

Rollback assess_rollback(const RunState& state, const RollbackObstacles& obstacles) {
  if (!playbook::file_source_of(state.steps).path.empty()) {
    if (playbook::nodes_with_new_config(state.steps, state.done).empty())
      return Rollback::nothing_to_undo;
  } else if (keeps_release(state.steps) || state.reason == Reason::superseded) {
    return Rollback::not_applicable;
  } else if (nodes_to_roll_back(state).empty()) {
    return Rollback::nothing_to_undo;
  } else if (obstacles.is_blocked || !findings::with_id(state.findings, "no-rollback").empty()) {
    return Rollback::blocked;
  }
  return obstacles.needs_repair ? Rollback::after_repair : Rollback::possible;
}

std::vector<RecoveryOption> recovery_options(const RunState& state) {
  if (state.run.empty()) return {};
  auto options = remedy_options(allowed_remedies(state), state.cluster_arguments, state.state_dir);
  for (auto& [purpose, arguments] :
       state.path.is_between_hops ? choices_between_hops(state) : choices_in_hop(state))
    options.push_back(
        {std::move(purpose),
         command_line(state.state_dir, with_sudo_password(state, std::move(arguments)))});
  return options;
}

std::string describe_wait(const RunState& state) {
  if (state.hold) return "On hold because " + *state.hold;
  if (!state.question) return {};
  return fmt::format("{} To approve: {}",
                     state.question->text,
                     command_line(state.state_dir, {"resume", path_id_of(state.run)}));
}

std::string describe_servers(const RunState& state) {
  if (result_of(state) == Reason::superseded) return "This run will make no further changes.";
  if (only_aborts_predecessor(state)) return "Each server keeps the version that it runs.";
  // An earlier hop has restarted the servers, even if this one has not.
  const bool is_first_hop = !is_later_hop(state.run);
  if (is_first_hop && state.ever_touched.empty()) return "Nothing was changed.";
  if (auto progress = playbook::describe_progress(state.steps, state.done, state.undo))
    return *std::move(progress);

  if (const auto footprint = state.footprint(); is_first_hop && !footprint.has_applied_change)
    return describe_unchanged_servers(footprint);

  std::map<std::string, std::vector<std::string>> nodes_by_state;
  for (const auto& node : playbook::members_of(state.steps))
    nodes_by_state[describe_node_state(state, node)].push_back(node);
  std::vector<std::string> sentences;
  for (const auto& [text, nodes] : nodes_by_state) {
    sentences.push_back(fmt::format("{} {} {}.",
                                    base::first_few(nodes, kMaxNamedServers),
                                    nodes.size() == 1 ? "is" : "are",
                                    text));
  }
  return base::join(sentences, " ");
}

std::string describe_servers_not_rolled_back(const RunState& state) {
  if (keeps_release(state.steps)) return {};
  auto nodes = playbook::members_of(state.steps);
  for (const auto& skipped : state.steps.skipped) {
    if (!std::ranges::contains(nodes, skipped.node)) nodes.push_back(skipped.node);
  }

  std::vector<std::string> staying;
  std::set<std::string> restored_versions;
  for (const auto& node : nodes) {
    const auto version = state.version_before(node);
    if (version == state.release) {
      staying.push_back(node);
    } else if (!version.empty()) {
      restored_versions.insert(version);
    }
  }
  if (staying.empty() || restored_versions.empty()) return {};

  const bool is_one = staying.size() == 1;
  return fmt::format(
      "The cluster runs mixed versions: {} already ran {} before this run, and {} not rolled back. "
      "To revert {} too, run natsctl {} --to {} for this cluster.",
      base::first_few(staying, kMaxNamedServers),
      state.release,
      is_one ? "was" : "were",
      is_one ? "it" : "them",
      playbook::release_change_of(state.steps) == playbook::ReleaseChange::downgrade ? "upgrade"
                                                                                     : "rollback",
      restored_versions.size() == 1 ? *restored_versions.begin() : "VERSION");
}

}  // namespace run
