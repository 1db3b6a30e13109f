// SPDX-License-Identifier: Apache-2.0
#include "backup/restore.h"

#include "backup/restore_checks.h"
#include "backup/take_backup.h"
#include "base/first_few.h"
#include "base/text.h"
#include "commands/access_node.h"
#include "commands/backup.h"
#include "commands/review.h"
#include "commands/transfer_report.h"
#include "output/findings_text.h"
#include "output/overview.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

namespace commands {

namespace {

using backup::Treatment;
using base::Result;

constexpr std::size_t kMaxRestoredRows = 8;

std::string describe_backup_origin(const backup::OpenedBackup& opened) {
  const auto& manifest = opened.manifest;
  if (!manifest) return opened.root.string() + ", which has no manifest";
  std::set<std::string> versions;
  for (const auto& [server, version] : manifest->servers)
    versions.insert(version);
  return fmt::format("{}, taken {} from {} on {}",
                     opened.root.string(),
                     base::format_time(std::chrono::floor<std::chrono::seconds>(manifest->started)),
                     manifest->cluster.empty() ? "a cluster" : manifest->cluster,
                     base::join({versions.begin(), versions.end()}, " and "));
}

std::string describe_planned_stream(const backup::PlannedStream& stream) {
  const auto& saved = stream.source->saved;
  return fmt::format("{}: {}, {}, R{}, {}",
                     stream.target().path(),
                     base::count_of(saved.state.messages, "message"),
                     base::format_bytes(saved.state.bytes),
                     stream.replicas(),
                     base::count_of(saved.ack_floors.size(), "consumer"));
}

// A cluster that has just started elects its meta leader within seconds. The leader then places
// replicas only on the servers that it has heard from.
Result<bool> wait_for_meta_group(cluster::Poller& poller) {
  bool has_leader = false;
  const auto is_complete = [&] {
    const auto now = poller.fetch();
    has_leader = true;
    bool has_all_peers = true;
    for (const auto& [node, sample] : now.nodes) {
      if (!sample.jetstream || !sample.jetstream->jsz.meta_cluster) continue;
      has_leader = has_leader && !sample.jetstream->jsz.meta_cluster->leader.empty();
      const auto* led = cluster::led_meta_group(sample);
      if (led == nullptr) continue;
      const auto running = backup::servers_of_domain(now, cluster::domain_of(sample));
      const auto peers = std::ranges::count_if(led->replicas, [](const auto& peer) {
        return peer.has_name() && peer.current && !peer.offline;
      });
      has_all_peers = has_all_peers && peers + 1 >= std::ssize(running);
    }
    return has_leader && has_all_peers;
  };
  TRY(base::wait_until({"waiting for the meta group", std::chrono::seconds(20)}, is_complete));
  return has_leader;
}

class RestoreCommand {
 public:
  RestoreCommand(const Settings& settings, const RestoreOptions& options)
      : settings_(settings), options_(options) {}

  int execute() {
    const auto exit_code = restore();
    if (exit_code) return *exit_code;
    return fail_transfer(
        settings_,
        exit_code.error(),
        has_begun_ ? "run this command again to finish the restore" : "nothing was changed");
  }

 private:
  Session& session() { return access_.session(); }

  backup::RestoreMarks marks() { return {settings_.state_dir / "restores", session().plan}; }

  Result<int> restore() {
    backup_ = TRY(backup::open_backup(options_.directory, options_.selection));
    if (!output::ids_with(findings::Severity::error, backup_.findings).empty())
      return print_verdict(settings_, backup_.findings, settings_.accept);

    if (const int exit_code = access_.open(settings_, options_.source)) return exit_code;
    session().mention_missing();
    if (!TRY(wait_for_meta_group(*session().poller)))
      return output::fail(settings_.output,
                          run::Reason::not_ready,
                          "JetStream has no meta leader; start all servers");
    const auto planned = TRY(plan_restore());
    if (options_.is_dry_run) {
      if (settings_.output == output::Output::text) output::print(overview(planned) + "\n");
      return print_verdict(settings_, planned.findings, session().plan.policy.accept);
    }
    const bool has_work = std::ranges::any_of(planned.streams, &backup::PlannedStream::is_uploaded);
    if (const int exit_code = confirm(session(),
                                      {.overview = overview(planned),
                                       .findings = planned.findings,
                                       .action = "Restore",
                                       .is_confirmed = options_.yes || !has_work}))
      return exit_code;

    has_begun_ = true;
    const auto failures =
        TRY(backup::restore_streams(session().plan, *session().poller, planned.streams, marks()));
    return report(planned, failures);
  }

  Result<backup::RestorePlan> plan_restore() {
    const auto survey = [&] {
      return backup::survey_destination(
          session().plan, *session().poller, backup_, options_.into_account);
    };
    const auto attempt = [&](const backup::PlannedStream& stream) { return marks().find(stream); };
    auto destination = survey();
    if (destination.lacks_access && access_.add_access_node()) destination = survey();
    auto planned = backup::plan_restore(backup_, destination, options_.changes, attempt);

    // The servers may still be waiting for the rest of an interrupted upload.
    if (std::ranges::any_of(planned.streams, [&](const backup::PlannedStream& stream) {
          return attempt(stream).value_or(backup::EarlierAttempt()).upload_began.has_value();
        })) {
      TRY(base::wait_until({"waiting for an interrupted restore to end", backup::kUploadExpiry},
                           [] { return false; }));
      planned = backup::plan_restore(backup_, survey(), options_.changes, attempt);
    }
    TRY(base::check_canceled());
    return planned;
  }

  std::string names_row(std::string_view label,
                        const std::vector<std::string>& paths,
                        const std::string& remark) const {
    if (paths.empty()) return {};
    const auto shown = settings_.verbose ? paths.size() : kMaxRestoredRows;
    return output::overview_row(
        label, base::first_few(paths, shown) + remark, settings_.terminal());
  }

  std::string overview(const backup::RestorePlan& planned) {
    const auto terminal = settings_.terminal();
    std::map<Treatment, std::vector<std::string>> paths;
    std::string created;
    std::size_t count = 0;
    std::uint64_t bytes = 0;
    for (const auto& stream : planned.streams) {
      paths[stream.treatment].push_back(stream.target().path());
      if (!stream.is_uploaded()) continue;
      bytes += stream.source->saved.state.bytes;
      if (++count <= kMaxRestoredRows || settings_.verbose)
        created += output::overview_row(
            count == 1 ? "creates" : "", describe_planned_stream(stream), terminal);
    }
    if (count > kMaxRestoredRows && !settings_.verbose)
      created += output::overview_row(
          "", fmt::format("and {} more (-v shows them)", count - kMaxRestoredRows), terminal);
    std::vector<std::string> missing;
    for (const auto& finding : backup_.manifest ? backup_.manifest->left_out : findings::Findings())
      missing.push_back(finding.subject);

    const auto facts = fmt::format("{}, {}, into {}",
                                   base::count_of(count, "stream"),
                                   base::format_bytes(bytes),
                                   base::count_of(session().plan.nodes.size(), "server"));
    return transfer_headline(settings_, session().plan, facts) + overview_of_target(session()) +
           output::overview_row("backup", describe_backup_origin(backup_), terminal) + created +
           names_row("replaces",
                     paths[Treatment::recreate],
                     " (left by an interrupted restore, and unused)") +
           names_row("verifies", paths[Treatment::verify], " (restored before)") +
           names_row("keeps", paths[Treatment::keep], " (already there)") +
           names_row("missing", missing, " (left out of the backup)");
  }

  int report(const backup::RestorePlan& planned, const backup::Failures& failures) {
    std::vector<backup::SavedStream> restored;
    auto streams = base::Json::array();
    for (const auto& stream : planned.streams) {
      const auto target = stream.target();
      auto entry = base::Json::object({{"account", target.account}, {"name", target.name}});
      if (const auto failure = failures.find(target); failure != failures.end()) {
        output::print_error(target.path() + ": " + failure->second);
        entry.merge(base::Json::object({{"result", "failed"}, {"error", failure->second}}));
      } else {
        entry.set("result", stream.treatment == Treatment::keep ? "kept" : "restored");
        if (stream.treatment != Treatment::keep) restored.push_back(stream.source->saved);
      }
      streams.push(std::move(entry));
    }

    auto text = restored.empty() ? "nothing was restored"
                                 : "restored and verified " + backup::count_contents(restored);
    if (!failures.empty())
      text += fmt::format("; {} failed: fix the cause, and run this command again",
                          base::count_of(failures.size(), "stream"));
    return report_transfer(
        settings_,
        session().plan.policy.accept,
        {.reason = failures.empty() ? run::Reason::succeeded : run::Reason::step_failed,
         .text = text,
         .findings = planned.findings,
         .json = base::Json::object({{"streams", streams}})});
  }

  const Settings& settings_;
  const RestoreOptions& options_;
  backup::OpenedBackup backup_;
  AccountSession access_;
  bool has_begun_ = false;
};

}  // namespace

int restore_cluster(const Settings& settings, const RestoreOptions& options) {
  const auto progress = print_progress();
  return RestoreCommand(settings, options).execute();
}

}  // namespace commands
