// SPDX-License-Identifier: Apache-2.0

// `natsctl reload`: applies changed configs and certificates, by a reload or a restart of each server.
#include "actions/common/reload_observer.h"
#include "base/first_few.h"
#include "base/text.h"
#include "checks/config_checks.h"
#include "checks/jetstream_checks.h"
#include "checks/later_changes.h"
#include "cluster/cluster_diagnosis.h"
#include "commands/operations/operation.h"
#include "commands/rollback_review.h"
#include "commands/unfinished_run.h"
#include "config/config_files.h"
#include "net/certificate.h"
#include "output/overview.h"
#include "platform/for_each_node_parallel.h"
#include "rules/catalog.h"
#include "run/change_of_run.h"

#include <algorithm>
#include <mutex>

#include <fmt/format.h>

namespace commands {

namespace {

using Texts = std::vector<std::string>;

base::Result<void> check_backups(const Session& session) {
  if (!session.source.undoes) return {};
  Texts missing;
  for (const auto& name : session.source.undoes->servers) {
    if (!session.plan.is_member(name)) continue;
    const auto marker = session.executors.at(name)->read_file(
        platform::backup_marker(*session.plan.find(name), session.source.files.restores));
    if (!marker && marker.error().code != base::ErrorCode::not_found) return marker.error();
    if (!marker) missing.push_back(name);
  }
  if (missing.empty()) return {};
  return base::Error(
      base::ErrorCode::not_found,
      "cannot roll back: there is no backup from that run for " + base::first_few(missing, 3) +
          ".\nHosts keep backups of the last two reloads only. Use `natsctl reload --edit`.");
}

// Compares against monitoring data, which shows the running settings even if the files have
// changed.
void add_changed_settings(ConfigChange& change,
                          const Session& session,
                          const plan::Node& node,
                          const cluster::Sample& sample,
                          const config::ServerConfig& next) {
  const auto accounts = session.poller->accounts(node.name);
  for (const auto& setting :
       config::changed_settings(node, sample, accounts ? *accounts : next.accounts(), next)) {
    auto difference = setting.to_difference();
    if (std::ranges::count(change.differences, difference.key, &config::Difference::key) == 0)
      change.differences.push_back(std::move(difference));
  }
}

std::string describe_pem(const std::string& pem) {
  const auto count = net::subjects_in(pem).size();
  const auto first = net::certificate_in(pem);
  if (!first) return "a key";
  return fmt::format("{} valid until {}", base::count_of(count, "certificate"), first->expires_at);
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
        {"file " + file.filename().string(), from == to ? "changed" : from + " → " + to});
  }
}

rules::ReloadPrediction predict_reload(const Session& session,
                                       const plan::Node& node,
                                       const cluster::Sample& sample,
                                       const config::ServerConfig& next,
                                       const ConfigChange& change) {
  const auto version = nats::Version::parse(sample.varz->version);
  auto facts = config::reload_facts(version ? *version : nats::Version(),
                                    cluster::has_jetstream(sample),
                                    next,
                                    change.differences);

  for (const auto listener : config::kListeners) {
    const auto tls = next.tls(listener);
    const auto is_new = [&](const std::string& file) {
      return next.new_text_of(file) || std::ranges::contains(change.edited, file);
    };
    const auto block = config::block_of(listener);
    if (tls && std::ranges::any_of(tls->certificates, is_new))
      facts.changes.push_back({(block.empty() ? "" : block + ".") + "tls.cert_file"});
  }

  // A leaf node may move to this server before its reload.
  facts.has_leaf_nodes = std::ranges::any_of(session.poller->cached().nodes, [](const auto& one) {
    return one.second.varz && one.second.varz->leafnodes.value_or(0) > 0;
  });
  facts.has_discovered_gateways =
      sample.gatewayz && std::ranges::any_of(sample.gatewayz->outbound, [&](const auto& gateway) {
        return !std::ranges::contains(next.gateways(), gateway.first);
      });
  if (const auto clients = session.poller->clients(node.name)) {
    for (const auto& client : *clients)
      facts.clients.push_back(client.lang);
  }
  // After an edit in place, the files on the host are not what the server has loaded.
  if (change.edited.empty())
    facts.can_reload =
        config::can_reload(*session.executors.at(node.name), sample.varz->version, next);
  return rules::predict_reload(rules::catalog(), facts);
}

// Monitoring does not report credentials or certificates, so any edit in place may have changed them.
bool may_change_routes(const ConfigChange& change, const config::ServerConfig& next) {
  const auto tls = next.tls(config::Listener::cluster);
  const auto is_new = [&](const std::string& file) { return next.new_text_of(file) != nullptr; };
  return std::ranges::any_of(change.differences,
                             [](const auto& one) { return one.key.starts_with("cluster"); }) ||
         (!change.edited.empty() && (tls || !next.route_credentials().empty())) ||
         (tls && std::ranges::any_of(next.tls_files(), is_new));
}

struct ReloadAssessment {
  ConfigChange change;
  bool is_known = false;  // if false, the checks report the reason
  bool may_change_route_credentials = false;
  bool may_change_routes = false;
  bool toggles_jetstream = false;
};

ReloadAssessment examine_server(const Session& session,
                                const plan::Node& node,
                                const cluster::Sample* sample) {
  const auto next = config::read_server_config(node, session.source.files);
  if (!next || sample == nullptr || !sample->varz) return {};
  auto& executor = *session.executors.at(node.name);
  const config::ServerOnHost server{node, *sample->varz, executor};
  ReloadAssessment result{.change = {}, .is_known = true};
  auto& change = result.change;

  for (const auto& [file, text] : next->new_files())
    change.replaced.push_back(file.string());
  const auto* present = change.replaced.empty() ? &*next : next->replaced();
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

  change.prediction = predict_reload(session, node, *sample, *next, change);
  // If unsure, assume a change: a split cluster is worse than not being able to stop after one
  // server.
  result.may_change_route_credentials =
      (edit || !change.differences.empty()) &&
      checks::changes_route_credentials(session.plan, server, *next).value_or(true);
  result.may_change_routes = may_change_routes(change, *next);
  result.toggles_jetstream = next->jetstream().enabled != cluster::has_jetstream(*sample);
  add_replaced_certificates(change, executor, *next);
  return result;
}

// Returns the distinct results of `texts_of` for all servers. With `names_nodes`, a text that
// applies to only some servers lists them.
Texts collect_distinct_texts(const Review& review,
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
  for (const auto& [key, text, edit] : change.differences)
    lines.push_back(fmt::format("{}: {}", key, text));
  return lines;
}

bool may_have_streams(const cluster::Snapshot& now) {
  return std::ranges::any_of(now.nodes, [](const auto& node) {
    const auto& sample = node.second;
    return cluster::has_jetstream(sample) &&
           (!sample.jetstream || sample.jetstream->jsz.streams > 0);
  });
}

Texts keys_of_change(const ConfigChange& change) {
  Texts keys;
  for (const auto& difference : change.differences)
    keys.push_back(difference.key);
  return keys;
}

// Returns the names of the changed files that the listed config keys do not cover.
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

// Returns whether a rollback has anything to undo on the server. It must not load the edits of others.
bool has_files_to_restore(const Session& session,
                          const plan::Node& node,
                          const ConfigChange& change) {
  return !change.replaced.empty() || std::ranges::any_of(change.edited, [&](const auto& file) {
    return checks::has_backup(
        *session.executors.at(node.name), node, session.source.files.restores, file);
  });
}

class Reload final : public Operation {
 public:
  OtherRun other_run() const override { return OtherRun::refuses; }

  base::Result<void> prepare_playbook(playbook::Playbook& playbook,
                                      const Session& session) const override {
    TRY(check_backups(session));
    auto files = session.source.files;
    auto change = config::identify_change(session.plan, files);
    if (!change) return std::move(change).error().in("--config");
    files.change = *change;
    playbook::add_file_source(playbook, files);
    return {};
  }

  int settle(Session& session,
             const run::RunRecord& record,
             bool yes,
             const RunOptions& options) const override {
    return complete_last_restart(session, record, yes, options);
  }

  void examine(const Session& session, Review& review, plan::ClusterView& view) const override {
    using plan::ConfigLoad;
    std::vector<const plan::Node*> nodes;
    const bool restores = session.source.undoes.has_value();
    const auto restored = restores ? servers_to_restore(session) : Texts();
    for (const auto& node : session.plan.nodes) {
      if (restores && !std::ranges::contains(restored, node.name))
        view.nodes.at(node.name).config_load = ConfigLoad::none;
      else
        nodes.push_back(&node);
    }

    const bool must_restart = session.plan.policy.accept.mentions(actions::kRestartRequired.id);
    // The mesh may only be complete after the last server, so no gate can follow the first (I39).
    const bool lacks_routes = cluster::has_missing_route(session.plan, review.now);
    std::mutex mutex;
    bool has_restarts = false;
    platform::for_each_node_parallel(nodes, [&](const plan::Node& node) {
      const auto result = examine_server(session, node, review.now.find(node.name));
      const auto& change = result.change;
      const bool has_work = restores ? has_files_to_restore(session, node, change)
                                     : !change.replaced.empty() || !change.edited.empty();
      const std::lock_guard guard(mutex);
      auto& load = view.nodes.at(node.name).config_load;
      if (result.is_known && !has_work) {
        load = ConfigLoad::none;
        return;
      }
      if (must_restart || !change.prediction.restart_reasons.empty()) load = ConfigLoad::restart;
      has_restarts = has_restarts || load == ConfigLoad::restart;
      view.reloads_together = view.reloads_together || result.may_change_route_credentials ||
                              (lacks_routes && result.may_change_routes);
      view.toggles_jetstream = view.toggles_jetstream || result.toggles_jetstream;
      review.config_changes[node.name] = change;
    });

    view.reloads_together = view.reloads_together && !has_restarts;
    view.toggles_jetstream = view.toggles_jetstream && !may_have_streams(review.now);
    // An earlier run may have stopped halfway, with a meta group that has no quorum.
    if (view.toggles_jetstream && review.config_changes.size() < session.plan.nodes.size()) {
      session.poller->ignore_jetstream(true);
      review.now = session.poller->fetch();
    }
    review.change_lines = collect_distinct_texts(review, lines_of_change, true);
    view.left_over.restarted.clear();  // only the loaded config counts, not earlier restarts
  }

  std::optional<std::string> describe_idle(const Session&, const Review& review) const override {
    if (!review.config_changes.empty() || review.predecessor) return std::nullopt;
    if (is_rollback(review))
      return "Nothing to do: every server is already using its previous config files.";
    return "Nothing to do: every server has already loaded these files.";
  }

  std::string overview(const Session& session, const Review& review) const override {
    return output::overview_of_reload(
        review.plan,
        review.preview,
        review.now,
        {.changes = review.change_lines,
         .edited = collect_distinct_texts(review,
                                          [](const ConfigChange& change) { return change.edited; }),
         .restart_reasons = collect_distinct_texts(
             review,
             [](const ConfigChange& change) { return change.prediction.restart_reasons; },
             true),
         .caveats = collect_distinct_texts(
             review, [](const ConfigChange& change) { return change.prediction.caveats; }),
         .replaced = collect_distinct_texts(
             review, [](const ConfigChange& change) { return change.replaced; }),
         .kept_online = review.subjects_of(checks::kStreamCopied),
         .offline = review.subjects_of(checks::kShortOutage),
         .predecessor = review.predecessor},
        session.settings.terminal());
  }

  std::string question(const Review& review) const override {
    const bool restarts =
        playbook::has_effect(review.preview.steps, playbook::Effect::restarts_server);
    return fmt::format("{} {}{}",
                       is_rollback(review) ? "Roll back" : "Reload",
                       name_of_cluster(review.plan),
                       restarts ? " with restarts" : "");
  }

  std::string result(const Review& review) const override {
    constexpr std::size_t kMaxNames = 4;
    Texts parts;
    if (const auto keys = collect_distinct_texts(review, keys_of_change); !keys.empty())
      parts.push_back((is_rollback(review) ? "the previous " : "the new ") +
                      base::first_few(keys, kMaxNames));
    if (const auto files = collect_distinct_texts(review, other_files_of); !files.empty())
      parts.push_back("the current " + base::first_few(files, kMaxNames));
    return name_of_cluster(review.plan) + " has loaded " +
           (parts.empty() ? "its config" : base::join(parts, " and "));
  }

  // A repeated rollback restores the same files.
  base::Result<PlanSource> undo(const run::RunState& run) const override {
    const auto files = playbook::file_source_of(run.steps);
    if (files.empty())
      return base::Error(base::ErrorCode::invalid,
                         "cannot roll back: the reload ran without --config, so natsctl did not "
                         "back up the old files.\nRestore them manually, then reload again.");
    // The journal of a run that was killed knows which servers it has reached.
    auto change = run::change_of(run, run.reason.value_or(run::Reason::interrupted));
    return PlanSource{.playbook = playbook::kReload,
                      .files = {.restores = files.path.empty() ? files.restores : files.change},
                      .undoes = std::move(change)};
  }
};

}  // namespace

const Operation& reload_operation() {
  static const Reload operation;
  return operation;
}

}  // namespace commands
