// SPDX-License-Identifier: Apache-2.0
#include "upgrade/edit_configs.h"

#include "base/digest.h"
#include "base/process.h"
#include "base/text.h"
#include "config/draft.h"
#include "config/read_config.h"
#include "output/console.h"
#include "platform/fact_cache.h"
#include "platform/platform.h"

namespace upgrade {

namespace {

// The same for every command that names the same servers.
plan::fs::path draft_directory(const Session& session) {
  std::set<std::string> configs;
  for (const auto& node : session.plan.nodes)
    configs.insert(node.name + node.executor.host + node.config.string());
  return session.settings.state_dir / "edits" /
         base::sha256(base::join({configs.begin(), configs.end()}, "\n")).substr(0, 8);
}

// Reads only what the config parser reads, so certificates and keys stay on the hosts.
base::Result<config::FilesByNode> fetch_config_files(const Session& session) {
  for (const auto& node : session.plan.nodes) {
    if (platform::traits_of(node.executor).starts_from_template)
      return base::Error(base::ErrorCode::invalid,
                         "a Pod's config is managed by its ConfigMap; edit the ConfigMap, then "
                         "reload without --edit");
    if (node.config.empty())
      return base::Error(base::ErrorCode::invalid, node.name + " is running without a config file");
  }
  const platform::FactCacheScope look;
  config::FilesByNode files;
  for (const auto& [node, config] : config::read_server_configs(session.plan)) {
    if (!config) return base::Error(config.error()).in(node);
    for (const plan::fs::path file : config->files())
      files[node][file.lexically_normal()] = TRY(session.executors.at(node)->read_file(file));
  }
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
      const auto aside = directory.string() + ".old";
      plan::fs::remove_all(aside, failure);
      plan::fs::rename(directory, aside, failure);
      output::print_error(
          "the files on the hosts have changed, so your last edit was moved to\n  " + aside);
    }
  }
  if (failure) return base::Error(base::ErrorCode::io, failure.message()).in(directory.string());
  return config::write_draft(directory, current);
}

// The variables may contain options, as in "code --wait".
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
  if (has_edit && exit_code != run::kSuccess) {
    output::print_error("run the same command to reopen your edit; to discard it, delete\n  " +
                        directory.string());
  } else {
    std::error_code ignored;
    plan::fs::remove_all(directory, ignored);
  }
  return exit_code;
}

}  // namespace upgrade
