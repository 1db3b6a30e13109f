// SPDX-License-Identifier: Apache-2.0
#include "run/run_record.h"

#include "cluster/scaling_budget.h"
#include "nats/version.h"
#include "run/baseline.h"
#include "run/path.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

namespace run {

namespace {

using base::Json;

// In the order of Direction.
constexpr auto kDirections = std::to_array<std::string_view>({"unknown", "forward", "rollback"});

base::Result<Direction> parse_direction(const Json& json) {
  const auto* name = std::ranges::find(kDirections, json.text("unknown"));
  if (name == kDirections.end())
    return base::Error(base::ErrorCode::invalid, "the record has an invalid direction");
  return static_cast<Direction>(name - kDirections.begin());
}

std::string describe_goal(const RunRecord& record) {
  if (!record.is_rolling_back())
    return "target " + record.release +
           (record.final_release.empty() ? "" : " on the way to " + record.final_release);
  return "rollback to " +
         (record.previous_release.empty() ? "the previous config" : record.previous_release);
}

actions::ScaledGroups groups_that_fit(const actions::ScaledGroups& all) {
  actions::ScaledGroups some;
  std::size_t bytes = 0;
  for (const bool streams : {true, false}) {
    for (const auto& entry : all) {
      if (entry.second.group.consumer.empty() != streams) continue;
      bytes += actions::scaled_groups_to_json({entry}).dump().size();
      if (bytes > cluster::kMaxBytesOfRecordedGroups) return some;
      some.insert(entry);
    }
  }
  return some;
}

}  // namespace

Json to_json(const RunRecord& record) {
  const auto scaled = groups_that_fit(record.scaled);
  const std::uint64_t unlisted = record.unlisted_groups + record.scaled.size() - scaled.size();
  auto json = Json::object(
      {{"run", record.run},
       {"user", record.user},
       {"started", base::format_time(record.started)},
       {"playbook", record.playbook},
       {"release", record.release},
       {"direction", kDirections.at(static_cast<std::size_t>(record.direction))},
       {"previous_release", record.previous_release},
       {"server_ids", Json(Json::Object(record.server_ids.begin(), record.server_ids.end()))},
       {"node_in_progress", record.node_in_progress},
       {"failed_step", record.failed_step},
       {"undo", record.undo},
       {"scaled", actions::scaled_groups_to_json(scaled)},
       {"unlisted_groups", unlisted}});
  if (!record.final_release.empty()) json.set("final_release", record.final_release);
  if (record.paused_run) json.set("paused_run", to_json(*record.paused_run));
  if (record.at_stop)
    json.set("at_stop",
             to_record_json(*record.at_stop, record.node_in_progress, json.dump().size()));
  return json;
}

base::Result<RunRecord> record_from_json(const Json& json) {
  const auto started = TRY(base::parse_time(json["started"].text()));
  const auto direction = TRY(parse_direction(json["direction"]));
  RunRecord record{.run = json["run"].text(),
                   .user = json["user"].text(),
                   .started = started,
                   .playbook = json["playbook"].text(),
                   .release = json["release"].text(),
                   .final_release = json["final_release"].text(),
                   .direction = direction,
                   .previous_release = json["previous_release"].text(),
                   .node_in_progress = json["node_in_progress"].text(),
                   .failed_step = json["failed_step"].text(),
                   .undo = json["undo"].texts(),
                   .scaled = actions::scaled_groups_from_json(json["scaled"]),
                   .unlisted_groups = json["unlisted_groups"].unsigned_integer()};
  for (const auto& [node, id] : json["server_ids"].fields())
    record.server_ids[node] = id.text();
  if (json["at_stop"].is_object()) record.at_stop = jetstream_from_json(json["at_stop"]);
  // The version becomes part of a command that natsctl suggests.
  if (!record.previous_release.empty() && !nats::Version::parse(record.previous_release))
    return base::Error(base::ErrorCode::invalid, "the record has an invalid previous version");
  if (!record.final_release.empty() && !nats::Version::parse(record.final_release))
    return base::Error(base::ErrorCode::invalid, "the record has an invalid final version");

  for (const auto& [key, original] : record.scaled) {
    constexpr int kMaxReplicas = 5;
    const auto [fewer, more] = std::minmax(original.replicas, original.scaled_to);
    if (fewer >= 1 && more <= kMaxReplicas && (original.has_grown() || original.scaled_to == 1))
      continue;
    return base::Error(
        base::ErrorCode::invalid,
        fmt::format("the record has an invalid replica count change for {1} (original count: {0})",
                    original.replicas,
                    key));
  }

  if (const auto& paused = json["paused_run"]; !paused.is_null()) {
    if (!paused["paused_run"].is_null())
      return base::Error(base::ErrorCode::invalid, "the record contains more than one paused run");
    record.paused_run = std::make_shared<const RunRecord>(TRY(record_from_json(paused)));
  }
  return record;
}

base::Result<void> check_record_format(const Json& format) {
  if (format.integer() >= 1 && format.integer() <= kRecordFormat) return {};
  return base::Error(base::ErrorCode::invalid,
                     format.integer() > kRecordFormat
                         ? "it was written by a newer natsctl, which can finish that run"
                         : "it has no format number");
}

std::string describe_run(const RunRecord& record) {
  const auto time = base::format_time(record.started);
  return fmt::format("run {} (user {}, {}, started {} {} UTC)",
                     path_id_of(record.run),
                     record.user,
                     describe_goal(record),
                     time.substr(0, 10),
                     time.substr(11, 5));
}

}  // namespace run
