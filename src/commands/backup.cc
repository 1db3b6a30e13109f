// SPDX-License-Identifier: Apache-2.0
#include "commands/backup.h"

#include "backup/backup_layout.h"
#include "backup/take_backup.h"
#include "backup/trial_restore.h"
#include "base/files.h"
#include "base/shell.h"
#include "base/text.h"
#include "checks/jetstream_checks.h"
#include "commands/access_node.h"
#include "commands/review.h"
#include "commands/transfer_report.h"
#include "output/findings_text.h"
#include "output/overview.h"
#include "release/binary_version.h"
#include "rules/behavior.h"
#include "run/known_backups.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

namespace commands {

namespace {

using base::Result;

class BackupCommand {
 public:
  BackupCommand(const Settings& settings, const BackupOptions& options)
      : settings_(settings), options_(options) {}

  int execute() {
    if (const int exit_code = access_.open(settings_, options_.source)) return exit_code;
    parent_ = options_.directory.empty() ? session().plan.policy.jetstream.backup
                                         : plan::fs::path(options_.directory);
    if (parent_.empty())
      return output::fail(settings_.output,
                          run::Reason::usage_error,
                          "no directory for the backup; pass --dir DIR");
    const auto exit_code = back_up();
    if (exit_code) return *exit_code;
    return fail_transfer(settings_,
                         exit_code.error(),
                         root_.empty() ? "nothing was saved" : root_.string() + " is unfinished");
  }

 private:
  Session& session() { return access_.session(); }

  Result<backup::Inventory> take_inventory() {
    const auto now = session().poller->fetch();
    TRY(base::check_canceled());
    has_jetstream_ = std::ranges::any_of(
        now.nodes, [](const auto& entry) { return entry.second.jetstream != nullptr; });
    return backup::take_inventory(session().plan, *session().poller, now, options_.selection);
  }

  Result<int> back_up() {
    auto inventory = TRY(take_inventory());
    if (!has_jetstream_)
      return output::fail(
          settings_.output, run::Reason::not_ready, "no server that runs JetStream responds");
    if (inventory.lacks_access && access_.add_access_node()) inventory = TRY(take_inventory());
    TRY(base::check_canceled());
    session().mention_missing();
    if (settings_.output == output::Output::text) output::print(overview(inventory) + "\n");

    const auto& plan = session().plan;
    auto found = checks::check_backup_space(parent_, inventory.bytes());
    if (options_.is_dry_run || !found.empty()) {
      findings::append(found, inventory.left_out);
      findings::append(found, inventory.unsupported_consumers);
      return print_verdict(settings_, found, plan.policy.accept);
    }

    const auto binary = find_trial_binary(inventory);
    if (!binary) return output::fail(settings_.output, run::Reason::not_ready, binary.error().what);
    root_ = TRY(backup::create_backup_directory(
        parent_, plan.cluster.empty() ? "cluster" : plan.cluster, base::wall_now()));
    const backup::BackupRequest request{root_, std::move(inventory), options_.selection};
    const auto manifest = TRY(backup::take_backup(plan, *session().poller, request));
    run::remember_backup(settings_.state_dir, plan, root_);
    found = manifest.left_out;
    if (!binary->empty()) findings::append(found, TRY(try_restore(*binary)));
    return report(manifest, found);
  }

  std::string overview(const backup::Inventory& inventory) {
    std::set<std::string> accounts;
    rules::Versions versions;
    for (const auto& stream : inventory.streams) {
      accounts.insert(stream.id.account);
      versions.insert(stream.version);
    }
    const bool has_new_format = rules::Behavior("message-archives").is_in_any(versions);
    const auto free = base::free_space(parent_);
    const auto facts = fmt::format("{} in {}, {} before compression",
                                   base::count_of(inventory.streams.size(), "stream"),
                                   base::count_of(accounts.size(), "account"),
                                   base::format_bytes(inventory.bytes()));
    return transfer_headline(settings_, session().plan, facts) +
           output::overview_row(
               "into",
               parent_.string() + (free ? ", " + base::format_bytes(*free) + " free" : ""),
               settings_.terminal()) +
           output::overview_row("way back",
                                has_new_format ? "only 2.15 and later can restore this backup" : "",
                                settings_.terminal());
  }

  // Returns an empty path if there is nothing to try. A binary from a server never runs here (I30).
  Result<plan::fs::path> find_trial_binary(const backup::Inventory& inventory) {
    if (!options_.tries_restore || inventory.streams.empty()) return plan::fs::path();
    if (!options_.source.binary.empty()) {
      const auto supplied = TRY(release::open_supplied_binary(options_.source.binary));
      TRY(release::version_of(supplied.file));
      return supplied.file;
    }
    nats::Version newest;
    for (const auto& stream : inventory.streams) {
      if (const auto version = nats::Version::parse(stream.version))
        newest = std::max(newest, *version);
    }
    const auto& plan = session().plan;
    const auto downloaded = release::with_download(
        {.version = newest.text(), .binary = {}, .sha256 = {}, .mirror = plan.release.mirror},
        release::this_platform(),
        plan.policy.accept,
        download_options());
    if (downloaded) return downloaded->binary;
    return base::Error(downloaded.error().code,
                       fmt::format("no nats-server {} for the trial restore: {}; pass --binary",
                                   newest.text(),
                                   downloaded.error().what));
  }

  Result<findings::Findings> try_restore(const plan::fs::path& binary) const {
    const auto opened = TRY(backup::open_backup(root_));
    auto found = findings::blocking(opened.findings, {});
    findings::append(found, TRY(backup::try_restore(opened, binary)));
    return found;
  }

  void print_findings(const findings::Findings& found) {
    constexpr std::size_t kMaxAcceptedNames = 3;
    const auto& accepted = session().plan.policy.accept;
    output::print(output::findings_text(found, accepted, settings_.terminal()) + "\n");
    const auto refusal = findings::refusal(found, accepted);
    if (refusal || refusal.error().risks.empty()) return;
    const auto value = findings::value_that_accepts(refusal.error().risks, kMaxAcceptedNames);
    output::print_line("To accept this in later backups, pass --accept " + base::shell_word(value));
  }

  int report(const backup::Manifest& manifest, const findings::Findings& found) {
    const auto& accepted = session().plan.policy.accept;
    const bool is_complete = findings::blocking(found, accepted).empty();
    std::uint64_t bytes = 0;
    for (const auto& stream : manifest.streams)
      bytes += stream.archive_bytes;
    auto text = fmt::format("backed up and verified {} in {} ({})",
                            backup::count_contents(manifest.streams),
                            root_.string(),
                            base::format_bytes(bytes));
    if (options_.tries_restore && !manifest.streams.empty())
      text += found.size() == manifest.left_out.size() ? "; the trial restore passed"
                                                       : "; the trial restore failed";
    if (!findings::blocking(manifest.left_out, accepted).empty())
      text += "; the backup is incomplete";

    if (settings_.output == output::Output::text && !found.empty()) print_findings(found);
    return report_transfer(settings_,
                           accepted,
                           {.reason = is_complete ? run::Reason::succeeded : run::Reason::findings,
                            .text = text,
                            .findings = found,
                            .json = base::Json::object({{"directory", root_.string()},
                                                        {"manifest", backup::to_json(manifest)}})});
  }

  const Settings& settings_;
  const BackupOptions& options_;
  AccountSession access_;
  bool has_jetstream_ = false;
  plan::fs::path parent_;
  plan::fs::path root_;  // empty until it exists
};

}  // namespace

int back_up_cluster(const Settings& settings, const BackupOptions& options) {
  const auto progress = print_progress();
  return BackupCommand(settings, options).execute();
}

}  // namespace commands
