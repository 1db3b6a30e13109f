// SPDX-License-Identifier: Apache-2.0
#include "backup/manifest.h"

#include "base/file_name.h"
#include "base/files.h"
#include "base/first_few.h"
#include "plan/plan.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

namespace backup {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

Json stream_to_json(const SavedStream& stream) {
  auto consumers = Json::array();
  for (const auto& [name, floor] : stream.ack_floors) {
    const auto pair =
        Json::object({{"consumer_seq", floor.consumer_seq}, {"stream_seq", floor.stream_seq}});
    consumers.push(Json::object({{"name", name}, {"ack_floor", pair}}));
  }
  const auto& state = stream.state;
  return Json::object(
      {{"domain", stream.id.domain},
       {"account", stream.id.account},
       {"account_id", stream.id.account_id},
       {"name", stream.id.name},
       {"version", stream.version},
       {"state",
        Json::object({{"messages", state.messages},
                      {"bytes", state.bytes},
                      {"first_seq", state.first_seq},
                      {"first_ts", state.first_ts},
                      {"last_seq", state.last_seq},
                      {"last_ts", state.last_ts},
                      {"num_subjects", state.num_subjects}})},
       {"verified_messages", stream.messages},
       {"consumers", consumers},
       {"archive",
        Json::object({{"format", stream.format == ArchiveFormat::tar ? "tar" : "messages"},
                      {"bytes", stream.archive_bytes},
                      {"sha256", stream.archive_sha256}})},
       {"backup_json_sha256", stream.description_sha256}});
}

Result<SavedStream> stream_from_json(const Json& json) {
  const auto& archive = json["archive"];
  SavedStream stream{
      .id = {.domain = json["domain"].text(),
             .account = json["account"].text(),
             .account_id = json["account_id"].text(),
             .name = json["name"].text()},
      .format = archive["format"].text() == "tar" ? ArchiveFormat::tar : ArchiveFormat::messages,
      .version = json["version"].text(),
      .state = parse_state(json["state"]),
      .messages = json["verified_messages"].unsigned_integer(),
      .archive_bytes = archive["bytes"].unsigned_integer(),
      .archive_sha256 = archive["sha256"].text(),
      .description_sha256 = json["backup_json_sha256"].text()};
  for (const auto& consumer : json["consumers"].items())
    stream.ack_floors[consumer["name"].text()] = parse_sequences(consumer["ack_floor"]);
  if (!is_valid_name(stream.id.name) || stream.id.account.empty())
    return Error(ErrorCode::invalid, base::quoted(stream.id.path()) + " is not a valid stream");
  if (stream.archive_sha256.empty() || stream.description_sha256.empty())
    return Error(ErrorCode::invalid, "stream " + stream.id.path() + " has no checksum");
  return stream;
}

}  // namespace

fs::path StreamId::directory_in(const fs::path& root) const {
  auto directory = root;
  for (const auto& part : {domain, account, name}) {
    if (!part.empty()) directory /= base::to_file_name(part);
  }
  return directory;
}

bool Selection::covers(const StreamId& stream) const {
  return (accounts.empty() || std::ranges::contains(accounts, stream.account) ||
          std::ranges::contains(accounts, stream.account_id)) &&
         (streams.empty() || plan::matches_asset(streams, stream.account, stream.name));
}

Result<void> Selection::check(const std::vector<StreamId>& all, const std::string& place) const {
  constexpr std::size_t kMaxNames = 5;
  const auto require = [&](const Selection& part, const std::string& option) -> Result<void> {
    if (std::ranges::any_of(all, [&](const auto& stream) { return part.covers(stream); }))
      return {};
    std::vector<std::string> paths;
    for (const auto& stream : all)
      paths.push_back(stream.path());
    return Error(ErrorCode::invalid,
                 fmt::format("{} matches no stream; {} has {}",
                             option,
                             place,
                             all.empty() ? "none" : base::first_few(paths, kMaxNames)));
  };
  for (const auto& account : accounts)
    TRY(require({.accounts = {account}}, "--accounts: " + base::quoted(account)));
  for (const auto& stream : streams)
    TRY(require({.accounts = accounts, .streams = {stream}}, "--streams: " + base::quoted(stream)));
  return {};
}

Json to_json(const Manifest& manifest) {
  auto servers = Json::array();
  for (const auto& [name, version] : manifest.servers)
    servers.push(Json::object({{"name", name}, {"version", version}}));
  auto streams = Json::array();
  for (const auto& stream : manifest.streams)
    streams.push(stream_to_json(stream));
  auto left_out = Json::array();
  for (const auto& finding : manifest.left_out)
    left_out.push(
        Json::object({{"id", finding.id}, {"subject", finding.subject}, {"reason", finding.what}}));
  const auto& selection = manifest.selection;
  return Json::object(
      {{"format", kManifestFormat},
       {"natsctl", manifest.natsctl},
       {"cluster", manifest.cluster},
       {"started", base::format_time(manifest.started)},
       {"finished", manifest.is_finished},
       {"servers", servers},
       {"selection",
        Json::object({{"accounts", selection.accounts}, {"streams", selection.streams}})},
       {"streams", streams},
       {"left_out", left_out}});
}

Result<Manifest> parse_manifest(std::string_view text) {
  const auto json = TRY(Json::parse(text));
  const auto format = json["format"].integer();
  if (format > kManifestFormat) {
    return Error(ErrorCode::invalid,
                 fmt::format("it has format {}, and this natsctl reads up to {}; upgrade natsctl",
                             format,
                             kManifestFormat));
  }
  const auto started = base::parse_time(json["started"].text());
  if (format < 1 || !started || !json["streams"].is_array())
    return Error(ErrorCode::invalid, "it is not the manifest of a natsctl backup");

  Manifest manifest{.natsctl = json["natsctl"].text(),
                    .cluster = json["cluster"].text(),
                    .started = *started,
                    .is_finished = json["finished"].boolean(),
                    .selection = {.accounts = json["selection"]["accounts"].texts(),
                                  .streams = json["selection"]["streams"].texts()}};
  for (const auto& server : json["servers"].items())
    manifest.servers[server["name"].text()] = server["version"].text();
  std::set<fs::path> directories;
  for (const auto& entry : json["streams"].items()) {
    auto stream = TRY(stream_from_json(entry));
    if (!directories.insert(stream.id.directory_in({})).second)
      return Error(ErrorCode::invalid, "it lists stream " + stream.id.path() + " twice");
    manifest.streams.push_back(std::move(stream));
  }
  for (const auto& entry : json["left_out"].items())
    manifest.left_out.push_back({.id = entry["id"].text(),
                                 .subject = entry["subject"].text(),
                                 .what = entry["reason"].text()});
  return manifest;
}

// A link to a device, such as a terminal, would block.
Result<std::string> read_json_text(const fs::path& file) {
  if (std::error_code failure; fs::is_other(file, failure))
    return Error(ErrorCode::invalid, file.string() + ": not a regular file");
  return base::read_file(file);
}

Result<Manifest> read_manifest(const fs::path& root) {
  const auto file = root / kManifestFile;
  auto manifest = parse_manifest(TRY(read_json_text(file)));
  if (manifest) return manifest;
  return Error(ErrorCode::invalid, manifest.error().what).in(file.string());
}

Result<void> write_manifest(const fs::path& root, const Manifest& manifest) {
  return base::write_file(
      root / kManifestFile, to_json(manifest).dump_pretty() + "\n", base::FileMode::secret);
}

std::map<std::string, nats::SequencePair> durable_ack_floors(const ArchiveContents& contents) {
  std::map<std::string, nats::SequencePair> floors;
  for (const auto& [name, consumer] : contents.consumers) {
    if (consumer.is_durable) floors[name] = consumer.ack_floor;
  }
  return floors;
}

}  // namespace backup
