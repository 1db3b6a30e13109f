// SPDX-License-Identifier: Apache-2.0
#include "commands/edit_configs.h"

#include "base/digest.h"
#include "base/process.h"
#include "base/text.h"
#include "config/draft.h"
#include "config/read_config.h"
#include "output/console.h"
#include "platform/fact_cache.h"
#include "platform/for_each_node_parallel.h"
#include "platform/platform.h"
#include "run/journal.h"

#include <mutex>

namespace commands {

namespace {

// Returns a directory that is the same for all commands that select the same servers.
plan::fs::path draft_directory(const Session& session) {
  std::set<std::string> configs;
  for (const auto& node : session.plan.nodes)
    configs.insert(node.name + node.executor.host + node.config.string());
  return session.settings.state_dir / "edits" /
         base::sha256(base::join({configs.begin(), configs.end()}, "\n")).substr(0, 8);
}

// Returns where a draft is moved when it conflicts with the files on the hosts.
std::string conflict_directory(const plan::fs::path& draft) {
  return draft.string() + ".old";
}

// Returns whether `natsctl resume` would read the draft.
bool is_draft_in_use(const run::RunStore& store, const plan::fs::path& directory) {
  return std::ranges::any_of(store.runs(), [&](const std::string& id) {
    const auto events = run::load_journal(store.journal_of(id));
    if (!events) return false;
    const auto state = run::fold(*events);
    return state.phase != run::Phase::finished &&
           playbook::file_source_of(state.steps).path == directory;
  });
}

base::Result<config::FilesByNode> fetch_config_files(const Session& session) {
  std::vector<const plan::Node*> nodes;
  for (const auto& node : session.plan.nodes) {
    if (platform::uses_pod_template(node))
      return base::Error(base::ErrorCode::invalid,
                         "a Pod's config is managed by its ConfigMap; edit the ConfigMap, then "
                         "reload without --edit");
    if (node.config.empty())
      return base::Error(base::ErrorCode::invalid, node.name + " is running without a config file");
    nodes.push_back(&node);
  }

  const platform::FactCacheScope cached_facts;
  config::FilesByNode files;
  std::mutex mutex;
  const auto errors = platform::collect_sentences(nodes, [&](const plan::Node& node) {
    auto fetched = config::fetch_editable_files(draft_directory(session), node);
    if (!fetched) return platform::Sentences{node.name + ": " + fetched.error().what};
    const std::lock_guard guard(mutex);
    files[node.name] = *std::move(fetched);
    return platform::Sentences();
  });
  if (!errors.empty()) return base::Error(base::ErrorCode::io, base::join(errors, "\n"));
  return files;
}

base::Result<std::vector<std::string>> open_draft(const plan::fs::path& directory,
                                                  const config::FilesByNode& current) {
  std::error_code failure;
  switch (config::compare_draft(directory, current)) {
    case config::DraftState::unchanged:
      plan::fs::remove_all(directory, failure);
      break;
    case config::DraftState::edited:
      output::print_error("reopening your last edit, which was not applied");
      break;
    case config::DraftState::conflict: {
      const auto aside = conflict_directory(directory);
      plan::fs::remove_all(aside, failure);
      plan::fs::rename(directory, aside, failure);
      output::print_error(
          "the files on the hosts have changed, so your last edit was moved to\n  " + aside);
    }
  }
  if (failure) return base::Error(base::ErrorCode::io, failure.message()).in(directory.string());
  return config::write_draft(directory, current);
}

// $VISUAL and $EDITOR may contain options, as in "code --wait".
base::Result<void> run_editor(const std::vector<std::string>& files) {
  std::vector<std::string> argv = {
      "sh", "-c", R"(eval "${VISUAL:-${EDITOR:-vi}}" '"$@"')", "editor"};
  argv.insert(argv.end(), files.begin(), files.end());
  if (TRY(base::run_interactively(argv))) return {};
  return base::Error(base::ErrorCode::invalid,
                     "the editor failed, so nothing was changed; check $VISUAL and $EDITOR");
}

}  // namespace

int with_edited_configs(Session& session, const std::function<int()>& apply) {
  const auto fail = [&](const base::Error& error) {
    return output::fail(session.settings.output, run::Reason::usage_error, "--edit: " + error.what);
  };

  const auto directory = draft_directory(session);
  const auto current = fetch_config_files(session);
  const auto copies = current ? open_draft(directory, *current) : current.error();
  if (!copies) return fail(copies.error());

  const auto edited = run_editor(*copies);
  int exit_code = edited ? run::kSuccess : fail(edited.error());
  const bool has_edit = config::compare_draft(directory, *current) != config::DraftState::unchanged;
  if (edited && !has_edit) output::print_error("edit canceled: no file was changed");
  if (edited && has_edit) {
    session.source.files.path = directory;
    exit_code = apply();
  }

  if (!config::is_draft(directory)) return exit_code;
  if (is_draft_in_use(session.settings.store(), directory)) {
    output::print_error("your edit is kept until the run completes or is rolled back");
  } else if (has_edit && exit_code != run::kSuccess &&
             !session.settings.graceful().stop_requested()) {
    output::print_error("run the same command to reopen your edit; to discard it, delete\n  " +
                        directory.string());
  } else {
    std::error_code ignored;
    plan::fs::remove_all(directory, ignored);
  }
  return exit_code;
}

void remove_finished_draft(const Session& session, const run::RunState& state) {
  const auto directory = draft_directory(session);
  if (state.phase != run::Phase::finished || !config::is_draft(directory)) return;
  // After a failure or an abort, repeating the command reopens the edit.
  if (state.reason != run::Reason::rolled_back && !state.remaining_steps().empty()) return;
  const auto source = playbook::file_source_of(state.steps);
  const auto change = config::identify_change(session.plan, {.path = directory});
  if (!change || (*change != source.change && *change != source.restores)) return;
  std::error_code ignored;
  plan::fs::remove_all(directory, ignored);
  plan::fs::remove_all(conflict_directory(directory), ignored);
}

}  // namespace commands
