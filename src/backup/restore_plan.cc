// SPDX-License-Identifier: Apache-2.0
#include "backup/restore_plan.h"

#include "backup/inventory.h"
#include "backup/leftover.h"
#include "backup/restore_checks.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

namespace backup {

namespace {

const findings::Kind kAccountUnavailable(
    {.id = "account-unavailable",
     .severity = findings::Severity::error,
     .why = "The stream cannot be restored without its account.",
     .explanation =
         "A backup has streams and consumers, but no accounts, users or server configs. natsctl "
         "restores each stream into the account with the same name, or in operator mode with the "
         "same public key. --into-account chooses a different one."});

const findings::Kind kStreamExists(
    {.id = "stream-exists",
     .severity = findings::Severity::risk,
     .why = "Its messages in the backup will not be restored.",
     .explanation = "natsctl never overwrites or deletes a stream. This one is not the stream in "
                    "the backup, or is behind it. An application may have created it again when it "
                    "connected. If you accept the risk, natsctl restores the other streams."});

// Returns how the existing stream differs from a continuation of the saved one, or an empty string.
std::string describe_conflict(const ExistingStream& existing, const OpenedStream& source) {
  if (!existing.state) return "The stream exists, but has no leader.";
  const auto& state = *existing.state;
  const auto& saved = source.saved;
  if (state.last_seq < saved.state.last_seq)
    return fmt::format("The stream exists, and ends at sequence {} instead of {}.",
                       state.last_seq,
                       saved.state.last_seq);
  const auto last_saved = cluster::time_of_message(saved.state.last_ts);
  if (saved.messages > 0 && state.messages > 0 && state.first_seq <= saved.state.last_seq &&
      last_saved != base::WallTime() && cluster::time_of_message(state.first_ts) > last_saved)
    return "The stream exists, and has different messages under the same sequences.";
  if (state.messages < saved.messages && !may_remove_messages(source, base::wall_now()) &&
      source.config["retention"].text() == "limits")
    return fmt::format(
        "The stream exists, and has {} of the {} messages.", state.messages, saved.messages);
  return {};
}

void choose_treatment(PlannedStream& stream,
                      const std::optional<EarlierAttempt>& earlier,
                      const cluster::Snapshot& now,
                      findings::Findings& found) {
  const auto existing = stream.account->streams.find(stream.source->saved.id.name);
  if (existing == stream.account->streams.end()) return;
  auto conflict = describe_conflict(existing->second, *stream.source);
  if (earlier && earlier->upload_began) {
    if (is_unused_leftover(now, stream.target(), *stream.source, *earlier->upload_began)) {
      stream.treatment = Treatment::recreate;
      return;
    }
    // New messages may have filled the sequences that the upload did not reach.
    if (conflict.empty()) conflict = "The stream exists, and its restore was interrupted.";
  }
  stream.treatment = earlier && conflict.empty() ? Treatment::verify : Treatment::keep;
  if (!conflict.empty())
    found.push_back(kStreamExists.at(
        stream.target().path(),
        conflict,
        "Stop its applications, save what you need of it, and delete it with `nats stream rm`."));
}

findings::Finding describe_missing_account(const StreamId& stream, const base::Error& error) {
  const auto remedy =
      error.code == base::ErrorCode::refused
          ? std::string(kHowToGetAccess) + " For a different account, pass --into-account."
          : "Set up the account, or choose one with --into-account.";
  return kAccountUnavailable.at(
      stream.path(), "There is no account for it: " + error.what + ".", remedy);
}

}  // namespace

StreamId PlannedStream::target() const {
  const auto& id = source->saved.id;
  return account ? StreamId{account->domain, account->name, account->id, id.name} : id;
}

int PlannedStream::replicas() const {
  return std::max(1, static_cast<int>(config["num_replicas"].integer()));
}

// A consumer cannot have more replicas than its stream, and in a work queue no fewer either.
std::vector<Patch> PlannedStream::patches() const {
  const auto before = source->config["num_replicas"].integer();
  std::vector<Patch> all;
  for (const auto& [name, consumer] : source->contents.consumers) {
    if (consumer.replicas > replicas() || (consumer.replicas == before && before != replicas()))
      all.append_range(consumer.inherit_replicas);
  }
  return all;
}

base::Json apply_changes(base::Json config, const ConfigChanges& changes) {
  if (changes.replicas > 0) config.set("num_replicas", changes.replicas);
  auto fields = config.fields();
  if (changes.drops_placement)
    std::erase_if(fields, [](const auto& field) { return field.first == "placement"; });
  return base::Json(std::move(fields));
}

RestorePlan plan_restore(const OpenedBackup& backup,
                         const Destination& destination,
                         const ConfigChanges& changes,
                         const FindAttempt& find_attempt) {
  RestorePlan planned{.findings = backup.findings};
  std::set<StreamId> targets;
  for (const auto& source : backup.streams) {
    const auto& id = source.saved.id;
    const auto& account = destination.accounts.at(id);
    if (!account) {
      planned.findings.push_back(describe_missing_account(id, account.error()));
      continue;
    }
    PlannedStream stream{&source, *account, apply_changes(source.config, changes)};
    if (!targets.insert(stream.target()).second) {
      planned.findings.push_back(kAccountUnavailable.at(
          id.path(),
          "Another stream of the same name goes to account " + stream.account->name + ".",
          "Select one of them with --accounts."));
      continue;
    }
    choose_treatment(stream, find_attempt(stream), destination.now, planned.findings);
    planned.streams.push_back(std::move(stream));
  }
  findings::append(planned.findings, check_restore(planned.streams, destination.now));
  return planned;
}

}  // namespace backup
