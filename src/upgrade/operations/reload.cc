// SPDX-License-Identifier: Apache-2.0

// `natsctl reload`: applies changed configs and certificates, by a reload or a restart of each server.
#include "actions/reload_config.h"
#include "base/contains.h"
#include "base/first_few.h"
#include "base/text.h"
#include "checks/config_checks.h"
#include "checks/jetstream_checks.h"
#include "config/config_files.h"
#include "net/certificate.h"
#include "output/overview.h"
#include "platform/for_each_node_parallel.h"
#include "upgrade/operations/operation.h"
#include "upgrade/unfinished_run.h"

#include <algorithm>
#include <mutex>

#include <fmt/format.h>

namespace upgrade {

namespace {

using Texts = std::vector<std::string>;

constexpr const char* kFilePrefix = "file ";  // of a config::Difference::key

base::Result<void> name_files(playbook::Playbook& playbook, const Session& session) {
  auto files = session.source.files;
  auto change = config::identify_change(session.plan, files);
  if (!change) return std::move(change).error().in("--config");
  files.change = *change;
  playbook::add_file_source(playbook, files);
  return {};
}

// Monitoring shows what the server runs with, whatever has happened to its files.
void add_changed_settings(ConfigChange& change,
                          const Session& session,
                          const plan::Node& node,
                          const cluster::Sample& sample,
                          const config::ServerConfig& next) {
  const auto accounts = session.poller->accounts(node.name);
  for (const auto& setting :
       config::changed_settings(node, sample, accounts ? *accounts : next.accounts(), next)) {
    if (std::ranges::count(change.differences, setting.key, &config::Difference::key) == 0)
      change.differences.push_back({setting.key,
                                    fmt::format("{} → {}",
                                                setting.present.empty() ? "none" : setting.present,
                                                setting.next.empty() ? "none" : setting.next)});
  }
}

std::string describe_pem(const std::string& pem) {
  const auto count = net::subjects_in(pem).size();
  const auto first = net::certificate_in(pem);
  if (!first) return "a key";
  return fmt::format("{} until {}", base::count_of(count, "certificate"), first->expires_at);
}

void add_replaced_certificates(ConfigChange& change,
                               platform::Executor& executor,
                               const config::ServerConfig& next) {
  for (const plan::fs::path file : next.tls_files()) {
    const auto* text = next.new_text_of(file);
    if (!text) continue;
    const auto present = executor.read_file(file);
    const auto from = present ? describe_pem(*present) : "none";
    const auto to = describe_pem(*text);
    change.differences.push_back(
        {kFilePrefix + file.filename().string(), from == to ? "changed" : from + " → " + to});
  }
}

struct Examination {
  ConfigChange change;
  bool is_known = false;  // otherwise the checks say why not
  std::optional<bool> changes_route_login = false;
};

Examination examine_server(const Session& session,
                           const plan::Node& node,
                           const cluster::Sample* sample) {
  const auto next = config::read_server_config(node, session.source.files);
  if (!next || sample == nullptr || !sample->varz) return {};
  auto& executor = *session.executors.at(node.name);
  const config::ServerOnHost server{node, *sample->varz, executor};
  Examination result{.change = {}, .is_known = true};
  auto& change = result.change;
  for (const auto& [file, text] : next->new_files())
    change.replaced.push_back(file.string());
  const auto present = change.replaced.empty() ? next : config::read_server_config(node);
  if (present) change.differences = config::differences_between(*present, *next);
  const auto edit = present ? config::find_pending_edit(server, *present)
                            : config::PendingEdit{{node.config.string()}};
  if (edit) {
    change.edited = edit->files;
    add_changed_settings(change, session, node, *sample, *next);
  }
  for (const auto& file : next->tls_files()) {
    if (!next->new_text_of(file) && config::may_have_changed(server, *next, file))
      change.edited.push_back(file);
  }
  if (edit || !change.differences.empty())
    result.changes_route_login = checks::changes_route_login(session.plan, node, executor, *next);
  add_replaced_certificates(change, executor, *next);
  return result;
}

Texts restart_keys_of(const ConfigChange& change) {
  Texts keys;
  for (const auto& difference : change.differences) {
    if (!difference.key.starts_with(kFilePrefix) && config::needs_restart(difference.key))
      keys.push_back(difference.key);
  }
  return keys;
}

void examine_configs(const Session& session, Review& review, plan::ClusterView& view) {
  using plan::ConfigLoad;
  std::vector<const plan::Node*> nodes;
  for (const auto& node : session.plan.nodes)
    nodes.push_back(&node);
  std::mutex mutex;
  bool has_restarts = false;
  platform::for_each_node_parallel(nodes, [&](const plan::Node& node) {
    const auto result = examine_server(session, node, review.now.find(node.name));
    const auto& change = result.change;
    const std::lock_guard guard(mutex);
    auto& load = view.nodes.at(node.name).config_load;
    if (result.is_known && change.replaced.empty() && change.edited.empty()) {
      load = ConfigLoad::none;
      return;
    }
    if (session.source.must_restart || !restart_keys_of(change).empty()) load = ConfigLoad::restart;
    has_restarts = has_restarts || load == ConfigLoad::restart;
    // In doubt, a split of the cluster weighs more than the chance to stop after the first server.
    view.reloads_together = view.reloads_together || result.changes_route_login.value_or(true);
    review.config_changes[node.name] = change;
  });
  view.reloads_together = view.reloads_together && !has_restarts;
  view.left_over.restarted.clear();  // what a server has loaded decides
}

// Returns each text that `texts_of` has for any server once. With `names_nodes`, one that only some have names them.
Texts collect(const Review& review,
              Texts (*texts_of)(const ConfigChange&),
              bool names_nodes = false) {
  Texts all;
  std::map<std::string, Texts> nodes;
  for (const auto& [node, change] : review.config_changes) {
    for (const auto& text : texts_of(change)) {
      if (!nodes.contains(text)) all.push_back(text);
      nodes[text].push_back(node);
    }
  }
  for (auto& text : all) {
    if (names_nodes && nodes.at(text).size() < review.config_changes.size())
      text += " (" + base::first_few(nodes.at(text), 3) + ")";
  }
  return all;
}

Texts lines_of_change(const ConfigChange& change) {
  Texts lines;
  for (const auto& [key, text] : change.differences)
    lines.push_back(fmt::format("{}: {}", key, text));
  return lines;
}

Texts keys_of_change(const ConfigChange& change) {
  Texts keys;
  for (const auto& difference : change.differences)
    keys.push_back(difference.key);
  return keys;
}

// Returns the names of the files that the keys do not account for.
Texts other_files_of(const ConfigChange& change) {
  Texts names;
  for (const plan::fs::path file :
       change.differences.empty() && change.edited.empty() ? change.replaced : change.edited)
    names.push_back(file.filename().string());
  return names;
}

bool is_rollback(const Review& review) {
  return !playbook::file_source_of(review.preview.steps).restores.empty();
}

std::optional<std::string> describe_loaded_configs(const Review& review) {
  if (!review.config_changes.empty() || review.predecessor) return std::nullopt;
  if (is_rollback(review))
    return "Nothing to do: the hosts have no other files from before that run.";
  return "Nothing to do: every server has loaded these files.";
}

std::string screen_of_reload(const Session& session, const Review& review) {
  return output::overview_of_reload(
      review.plan,
      review.preview,
      review.now,
      {.changes = collect(review, lines_of_change, true),
       .edited = collect(review, [](const ConfigChange& change) { return change.edited; }),
       .restart_keys = collect(review, restart_keys_of),
       .replaced = collect(review, [](const ConfigChange& change) { return change.replaced; }),
       .kept_online = review.subjects_of(checks::kStreamCopied),
       .predecessor = review.predecessor},
      session.settings.terminal());
}

std::string question_of_reload(const Review& review) {
  const bool restarts =
      playbook::has_effect(review.preview.steps, playbook::Effect::restarts_server);
  return fmt::format("{} {}{}",
                     is_rollback(review) ? "Roll back" : "Reload",
                     name_of_cluster(review.plan),
                     restarts ? " with restarts" : "");
}

std::string result_of_reload(const Review& review) {
  constexpr std::size_t kMaxNames = 4;
  Texts parts;
  if (const auto keys = collect(review, keys_of_change); !keys.empty())
    parts.push_back((is_rollback(review) ? "the previous " : "the new ") +
                    base::first_few(keys, kMaxNames));
  if (const auto files = collect(review, other_files_of); !files.empty())
    parts.push_back("the present " + base::first_few(files, kMaxNames));
  return name_of_cluster(review.plan) + " has loaded " +
         (parts.empty() ? "its config" : base::join(parts, " and "));
}

std::string restart_instead(PlanSource& source, const run::RunState& failed) {
  if (source.must_restart ||
      findings::with_id(failed.findings, actions::kRestartRequired.id).empty())
    return {};
  source.must_restart = true;
  return "continuing with restarts";
}

// A repeated rollback restores the same files.
base::Result<PlanSource> restore_files(const run::RunState& run) {
  const auto files = playbook::file_source_of(run.steps);
  if (files.empty())
    return base::Error(base::ErrorCode::invalid,
                       "cannot roll back: without --config, natsctl has not kept the old "
                       "files.\nRestore them, and reload again.");
  return PlanSource{.playbook = playbook::kReload,
                    .files = {.restores = files.path.empty() ? files.restores : files.change}};
}

}  // namespace

Operation reload_operation() {
  return {.playbook = playbook::kReload,
          .other_run = Operation::OtherRun::refuses,
          .prepare_playbook = name_files,
          .settle = complete_last_restart,
          .examine = examine_configs,
          .describe_idle = describe_loaded_configs,
          .adapt = restart_instead,
          .undo = restore_files,
          .screen = screen_of_reload,
          .question = question_of_reload,
          .result = result_of_reload};
}

}  // namespace upgrade
