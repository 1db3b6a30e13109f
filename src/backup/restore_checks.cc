// SPDX-License-Identifier: Apache-2.0
#include "backup/restore_checks.h"

#include "backup/capacity.h"
#include "base/text.h"
#include "cluster/raft_groups.h"
#include "nats/subject.h"
#include "nats/version.h"
#include "rules/behavior.h"

#include <algorithm>
#include <map>

#include <fmt/core.h>

namespace backup {

namespace {

const findings::Kind kBackupIncompatible(
    {.id = "backup-incompatible",
     .severity = findings::Severity::error,
     .why = "These servers cannot restore the stream.",
     .explanation = "Only {message-archives} can read the archives that those releases write, so "
                    "such a backup cannot serve a downgrade. A stream can also use features that "
                    "older servers do not have."});

const findings::Kind kBackupNewer(
    {.id = "backup-newer",
     .severity = findings::Severity::risk,
     .why = "An older server may drop settings or misread the stream's files.",
     .explanation = "The archive is a copy of the files of a newer minor version. nats-server does "
                    "not check their version, and has no guarantee for restoring them."});

const findings::Kind kSubjectsOverlap(
    {.id = "subjects-overlap",
     .severity = findings::Severity::error,
     .why = "The servers would refuse the stream.",
     .explanation = "Within an account, only one stream can store a subject."});

const findings::Kind kRestoreExceedsLimit(
    {.id = "restore-exceeds-limit",
     .severity = findings::Severity::error,
     .why = "The servers would refuse the stream.",
     .explanation = "The restored streams must fit the JetStream limits of their account. The "
                    "messages in a backup of {message-archives} must also fit max_payload."});

const findings::Kind kCannotBePlaced(
    {.id = "restore-unplaceable",
     .severity = findings::Severity::error,
     .why = "The servers would refuse the stream.",
     .explanation = "Each replica needs a server with enough storage, in the cluster and with the "
                    "tags that the stream's placement names. A server without a cluster has only "
                    "streams with one replica."});

const findings::Kind kMessagesExpired(
    {.id = "messages-expired",
     .severity = findings::Severity::note,
     .why = "The servers delete those messages as soon as they are restored.",
     .explanation = "Restored messages keep their timestamps, and the stream keeps its max_age. "
                    "The backup itself is not changed."});

bool has_expired_messages(const OpenedStream& stream, base::WallTime time) {
  const base::nanoseconds max_age(stream.config["max_age"].integer());
  return stream.saved.messages > 0 && max_age > base::nanoseconds() &&
         time - cluster::time_of_message(stream.saved.state.first_ts) > max_age;
}

findings::Findings check_server(const PlannedStream& stream, const cluster::Sample& server) {
  const auto& saved = stream.source->saved;
  const auto path = stream.target().path();
  const auto& version = server.varz->version;
  const auto wrote = nats::Version::parse(saved.version);
  const auto runs = nats::Version::parse(version);
  const auto written_by = fmt::format("The archive was written by {}, and a server runs {}.",
                                      wrote ? wrote->text() : "a newer release",
                                      version);
  const auto* upgrade = "Upgrade the servers, or use a backup of their version.";
  const auto level = server.jetstream->jsz.api.level.value_or(0);
  if ((saved.format == ArchiveFormat::messages &&
       rules::Behavior("message-archives").is_missing_in(version)) ||
      nats::required_level(stream.config["metadata"]) > level)
    return {kBackupIncompatible.at(path, written_by, upgrade)};
  const auto largest = stream.source->contents.largest_message;
  if (const auto limit = server.varz->max_payload; std::cmp_greater(largest, limit))
    return {kRestoreExceedsLimit.at(
        path,
        fmt::format("A message has {} bytes, and max_payload is {}.", largest, limit),
        "Raise max_payload.")};
  if (wrote && runs && std::pair(wrote->major, wrote->minor) > std::pair(runs->major, runs->minor))
    return {kBackupNewer.at(path, written_by, upgrade)};
  return {};
}

// The subjects of one account's streams.
class SubjectOwners {
 public:
  explicit SubjectOwners(const TargetAccount& account) {
    for (const auto& [name, stream] : account.streams)
      add(name, stream.subjects);
  }

  void add(const std::string& stream, const std::vector<std::string>& subjects) {
    for (const auto& subject : subjects)
      by_first_token_[first_token(subject)].emplace_back(subject, stream);
  }

  // Returns a different stream that has one of the subjects, or an empty string.
  std::string find_overlap(const std::string& stream,
                           const std::vector<std::string>& subjects) const {
    for (const auto& subject : subjects) {
      const auto token = first_token(subject);
      for (const auto& [other_token, owners] : by_first_token_) {
        if (token != other_token && token != "*" && other_token != "*") continue;
        for (const auto& [other, owner] : owners) {
          if (owner != stream && nats::intersect_subjects(subject, other)) return owner;
        }
      }
    }
    return {};
  }

 private:
  static std::string first_token(const std::string& subject) {
    return subject == ">" ? "*" : subject.substr(0, subject.find('.'));
  }

  std::map<std::string, std::vector<std::pair<std::string, std::string>>> by_first_token_;
};

// Adds the streams to the cluster one by one, so that they cannot claim the same room.
class RestoreChecker {
 public:
  explicit RestoreChecker(const cluster::Snapshot& now) : now_(now), capacity_(now) {}

  findings::Findings add(const PlannedStream& stream) {
    const auto target = stream.target();
    findings::Findings found;
    for (const auto* server : servers_of_domain(now_, target.domain)) {
      for (auto& finding : check_server(stream, *server)) {
        if (findings::with_id(found, finding.id).empty()) found.push_back(std::move(finding));
      }
    }

    auto& owners = subjects_.try_emplace(stream.account.get(), *stream.account).first->second;
    const auto subjects = stream.config["subjects"].texts();
    if (const auto owner = owners.find_overlap(target.name, subjects); !owner.empty())
      found.push_back(
          kSubjectsOverlap.at(target.path(),
                              "Its subjects overlap with those of stream " + owner + ".",
                              "Change the subjects of that stream."));
    owners.add(target.name, subjects);

    if (const auto obstacle = capacity_.reserve_in_account(stream); !obstacle.empty())
      found.push_back(kRestoreExceedsLimit.at(
          target.path(), obstacle, "Raise the limit, or select fewer streams with --streams."));
    if (const auto obstacle = capacity_.reserve_on_servers(stream))
      found.push_back(kCannotBePlaced.at(target.path(), obstacle->what, obstacle->remedy));
    if (has_expired_messages(*stream.source, base::wall_now()))
      found.push_back(kMessagesExpired.at(
          target.path(), "It has messages that are older than its max_age by now."));
    return found;
  }

 private:
  const cluster::Snapshot& now_;
  Capacity capacity_;
  std::map<const TargetAccount*, SubjectOwners> subjects_;
};

}  // namespace

bool may_remove_messages(const OpenedStream& stream, base::WallTime now) {
  constexpr auto kClockSkew = std::chrono::minutes(1);
  const bool has_acks = std::ranges::any_of(stream.contents.consumers, [](const auto& entry) {
    return !entry.second.is_durable || entry.second.delivered.stream_seq > 0;
  });
  return has_expired_messages(stream, now + kClockSkew) ||
         stream.config["allow_msg_ttl"].boolean() ||
         (stream.config["retention"].text() != "limits" && has_acks);
}

std::vector<const cluster::Sample*> servers_of_domain(const cluster::Snapshot& now,
                                                      const std::string& domain) {
  std::vector<const cluster::Sample*> servers;
  for (const auto& [node, sample] : now.nodes) {
    if (sample.varz && sample.jetstream && cluster::has_jetstream(sample) &&
        cluster::domain_of(sample) == domain)
      servers.push_back(&sample);
  }
  return servers;
}

findings::Findings check_restore(const std::vector<PlannedStream>& streams,
                                 const cluster::Snapshot& now) {
  RestoreChecker checker(now);
  findings::Findings found;
  for (const auto& stream : streams) {
    if (stream.is_uploaded()) findings::append(found, checker.add(stream));
  }
  return found;
}

}  // namespace backup
