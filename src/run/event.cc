// SPDX-License-Identifier: Apache-2.0
#include "run/event.h"

#include "run/baseline.h"
#include "run/control_request.h"

#include <algorithm>
#include <array>
#include <type_traits>
#include <utility>

#include <fmt/format.h>

namespace run {

namespace {

using base::Json;

constexpr auto names_of(platform::ExitCause) {
  return std::to_array<std::string_view>(
      {"unknown", "crash", "shutdown", "eviction", "host-reboot"});
}

using run::names_of;

template <class Enum>
concept NamedEnum = requires(Enum value) { names_of(value); };

// map_fields() names each field of a struct once, for JsonWriter and for JsonReader.

template <class Data>
void map_fields(Data&, auto&&)
  requires std::is_empty_v<Data>
{}

void map_fields(RunControls& data, auto&& field) {
  field("approve", data.approve);
  field("hold_while", data.hold_while);
  field("hold_directory", data.hold_directory);
  field("notify_file", data.notify_file);
  field("previous_node", data.previous_node);
}

void map_fields(RunStarted& data, auto&& field) {
  field("natsctl", data.natsctl);
  field("command", data.command);
  field("arguments", data.arguments);
  field("cluster_arguments", data.cluster_arguments);
  field("state_dir", data.state_dir);
  field("host", data.host);
  field("user", data.user);
  field("cluster", data.cluster);
  field("release", data.release);
  field("playbook", data.playbook);
  field("plan_file", data.plan_file);
  field("plan_sha256", data.plan_sha256);
  field("servers", data.servers);
  field("temp_node", data.temp_node);
  field("verified", data.verified);
  field("changes", data.changes);
  field("forecast", data.forecast);
  field("steps", data.steps);
  field("controls", data.controls);
  field("predecessor", data.predecessor);
  field("paused_run", data.paused_run);
  field("is_rollback", data.is_rollback);
  field("next_releases", data.next_releases);
}

void map_fields(HistoryExtended& data, auto&& field) {
  field("digests", data.digests);
  field("handover", data.handover);
}

void map_fields(RecordChanged& data, auto&& field) {
  field("exists", data.exists);
}

void map_fields(FindingsRecorded& data, auto&& field) {
  field("findings", data.findings);
  field("before_run", data.before_run);
}

void map_fields(RisksAccepted& data, auto&& field) {
  field("entries", data.entries);
}

void map_fields(BaselineRecorded& data, auto&& field) {
  field("baseline", data.baseline);
}

void map_fields(probe::Gaps& data, auto&& field) {
  field("handover", data.handover);
  field("plain", data.plain);
}

void map_fields(cluster::Outages& data, auto&& field) {
  field("longest_outage", data.longest);
  field("outage_ongoing", data.is_ongoing);
  field("outage_began_earlier", data.began_earlier);
  field("longest_leaderless", data.longest_leaderless);
  field("leaderless_stream", data.leaderless_stream);
  field("unobserved", data.unobserved);
  field("longest_silence", data.longest_silence);
  field("silent_server", data.silent_server);
  field("offline_for", data.offline_for);
}

void map_fields(Measurements& data, auto&& field) {
  map_fields(data.outages, field);
  field("paused_consumer", data.paused_consumer);
  field("longest_pause", data.longest_pause);
}

void map_fields(ClusterSampled& data, auto&& field) {
  field("servers", data.servers);
  field("gaps", data.gaps);
  field("broken_links", data.broken_links);
  field("measured", data.measured);
}

void map_fields(ServerProcess& data, auto&& field) {
  field("server_id", data.server_id);
  field("version", data.version);
  field("process", data.process);
}

void map_fields(ServersObserved& data, auto&& field) {
  field("servers", data.servers);
}

void map_fields(ServerExited& data, auto&& field) {
  map_fields(data.server, field);
  field("cause", data.exit.cause);
  field("status", data.exit.status);
  field("log", data.exit.log);
  field("was_changed", data.was_changed);
}

void map_fields(OrderChanged& data, auto&& field) {
  field("order", data.order);
}

void map_fields(ReplicasRecorded& data, auto&& field) {
  field("scaled", data.scaled);
}

void map_fields(LossRecorded& data, auto&& field) {
  field("lost", data.lost);
}

void map_fields(StepStarted& data, auto&& field) {
  field("changes", data.changes);
}

void map_fields(GateCondition& data, auto&& field) {
  field("condition", data.condition);
  field("node", data.node);
  field("met", data.met);
  field("actual", data.actual);
  field("expected", data.expected);
}

void map_fields(StepWaiting& data, auto&& field) {
  field("conditions", data.conditions);
}

void map_fields(EvictionSafetyChanged& data, auto&& field) {
  field("safe", data.is_safe);
}

void map_fields(DisruptionsCaused& data, auto&& field) {
  field("step_downs", data.counts.step_downs);
  field("meta_step_downs", data.counts.meta_step_downs);
  field("notifications", data.counts.notifications);
  field("disconnects", data.counts.disconnects);
}

void map_fields(actions::ReconnectVerdict& data, auto&& field) {
  field("result", data.result);
  field("detail", data.detail);
}

void map_fields(StepFinished& data, auto&& field) {
  field("verdict", data.verdict);
}

void map_fields(StepFailed& data, auto&& field) {
  field("evidence", data.evidence);
  field("server", data.server);
  field("progress", data.progress);
  field("risks", data.risks);
  field("response", data.response);
}

void map_fields(RecoveryStarted& data, auto&& field) {
  field("is_serving", data.is_serving);
}

void map_fields(RecoveryFinished& data, auto&& field) {
  field("recovered", data.recovered);
  field("restarted", data.restarted);
}

void map_fields(RequestReceived& data, auto&& field) {
  field("request", data.request);
  field("from_elsewhere", data.from_elsewhere);
  field("by", data.by);
}

void map_fields(ApprovalGiven& data, auto&& field) {
  field("by", data.by);
}

void map_fields(RunResumed& data, auto&& field) {
  field("by", data.by);
  field("controls", data.controls);
}

void map_fields(ApplicationCount& data, auto&& field) {
  field("expected", data.expected);
  field("reconnected", data.reconnected);
  field("instances", data.instances);
  field("instances_reconnected", data.instances_reconnected);
}

void map_fields(ConsumerReport& data, auto&& field) {
  field("paused_consumer", data.paused_consumer);
  field("longest_pause", data.longest_pause);
  field("disconnected", data.disconnected);
  field("stalled", data.stalled);
}

void map_fields(cluster::RemedyCommand& data, auto&& field) {
  field("purpose", data.purpose);
  field("arguments", data.arguments);
}

void map_fields(Ending& data, auto&& field) {
  field("reason", data.reason);
  std::int64_t exit_code = exit_code_of(data.reason);  // for scripts; natsctl reads only the reason
  field("exit_code", exit_code);
  field("traffic", data.traffic);
  field("jetstream", data.jetstream);
  field("applications", data.applications);
  field("risks", data.risks);
  field("follow_ups", data.follow_ups);
  field("impact", data.impact);
  field("remedies", data.remedies);
  field("faulty_servers", data.faulty_servers);
  field("consumers", data.consumers);
  map_fields(data.outages, field);
  field("rollback_blocked", data.rollback.is_blocked);
  field("rollback_needs_repair", data.rollback.needs_repair);
  field("rollback_risks", data.rollback.risks);
  field("canary", data.canary);
  field("jetstream_partial", data.is_jetstream_partial);
}

void map_fields(RunPaused& data, auto&& field) {
  map_fields(data.ending, field);
}

void map_fields(RunFinished& data, auto&& field) {
  map_fields(data.ending, field);
}

void map_fields(PathContinued& data, auto&& field) {
  field("by", data.by);
  field("controls", data.controls);
  field("releases", data.releases);
}

void map_fields(PathStopped& data, auto&& field) {
  field("reason", data.reason);
  std::int64_t exit_code = exit_code_of(data.reason);  // as in an Ending
  field("exit_code", exit_code);
  field("by", data.by);
  field("findings", data.findings);
  field("risks", data.risks);
}

struct JsonWriter {
  static Json write(bool value) { return value; }

  static Json write(std::int64_t value) { return value; }

  static Json write(const std::string& value) { return value; }

  template <class Rep, class Period>
  static Json write(std::chrono::duration<Rep, Period> value) {
    return std::int64_t{std::chrono::ceil<base::milliseconds>(value).count()};
  }

  static Json write(Reason value) { return id_of(value); }

  static Json write(ControlRequest value) { return name_of(value); }

  static Json write(Approve value) { return name_of(value); }

  template <NamedEnum Enum>
  static Json write(const Enum& value) {
    return names_of(value).at(static_cast<std::size_t>(value));
  }

  static Json write(const base::ProcessId& value) {
    return Json::Array{value.pid, value.start_ticks};
  }

  static Json write(const playbook::Steps& value) { return playbook::to_json(value); }

  static Json write(const findings::Finding& value) { return findings::to_json(value); }

  static Json write(const cluster::Baseline& value) { return run::to_json(value); }

  static Json write(const RunRecord& value) { return run::to_json(value); }

  static Json write(const HistoryEntry& value) { return run::to_json(value); }

  static Json write(const probe::ProbeResult& value) { return value.to_json(); }

  static Json write(const actions::ScaledGroups& value) {
    return actions::scaled_groups_to_json(value);
  }

  // Uses a compact array, because the journal stores each server's status every few seconds.
  static Json write(const cluster::ServerStatus& value) {
    Json json = Json::Array{value.state(),
                            value.version,
                            value.clients,
                            value.routes,
                            value.in_msgs,
                            value.out_msgs,
                            value.error,
                            write(value.uptime)};
    if (const auto& leads = value.leadership)
      json.push(Json::Array{leads->of_meta_group, leads->groups, leads->lag});
    return json;
  }

  template <class Value>
  static Json write(const std::optional<Value>& value) {
    return value ? write(*value) : Json();
  }

  template <class Value>
  static Json write(const std::vector<Value>& values) {
    auto json = Json::array();
    for (const auto& value : values)
      json.push(write(value));
    return json;
  }

  template <class Value>
  static Json write(const std::map<std::string, Value>& values) {
    auto json = Json::object();
    for (const auto& [key, value] : values)
      json.set(key, write(value));
    return json;
  }

  template <class Struct>
  static Json write(const Struct& value) {
    auto json = Json::object();
    auto copy = value;
    map_fields(copy,
               [&](std::string_view name, const auto& field) { json.set(name, write(field)); });
    return json;
  }
};

struct JsonReader {
  std::string error;  // empty: all values were valid

  static void read(const Json& json, bool& value) { value = json.boolean(); }

  static void read(const Json& json, std::int64_t& value) { value = json.integer(); }

  static void read(const Json& json, std::string& value) { value = json.text(); }

  template <class Rep, class Period>
  static void read(const Json& json, std::chrono::duration<Rep, Period>& value) {
    value = base::milliseconds(json.integer());
  }

  void read(const Json& json, Reason& value) {
    const auto reason = parse_reason(json.text());
    if (!reason) error = fmt::format("unknown reason '{}'", json.text());
    value = reason.value_or(value);
  }

  void read(const Json& json, ControlRequest& value) {
    const auto request = parse_control_request(json.text());
    if (!request) error = fmt::format("unknown request '{}'", json.text());
    value = request.value_or(value);
  }

  static void read(const Json& json, Approve& value) {
    value = parse_approve(json.text()).value_or(Approve::never);
  }

  template <NamedEnum Enum>
  void read(const Json& json, Enum& value) {
    const auto names = names_of(value);
    const auto* name = std::ranges::find(names, json.text());
    if (name == names.end())
      error = fmt::format("unknown value '{}'", json.text());
    else
      value = static_cast<Enum>(name - names.begin());
  }

  static void read(const Json& json, base::ProcessId& value) {
    auto items = json.items();
    items.resize(2);
    value = {static_cast<int>(items[0].integer()), items[1].unsigned_integer()};
  }

  template <class Value>
  void assign_or_record_error(base::Result<Value> parsed, Value& value) {
    if (parsed) {
      value = *std::move(parsed);
    } else {
      error = parsed.error().what;
    }
  }

  void read(const Json& json, playbook::Steps& value) {
    assign_or_record_error(playbook::steps_from_json(json), value);
  }

  void read(const Json& json, RunRecord& value) {
    assign_or_record_error(record_from_json(json), value);
  }

  void read(const Json& json, HistoryEntry& value) {
    assign_or_record_error(history_entry_from_json(json), value);
  }

  static void read(const Json& json, findings::Finding& value) {
    value = findings::finding_from_json(json);
  }

  static void read(const Json& json, cluster::Baseline& value) { value = baseline_from_json(json); }

  static void read(const Json& json, probe::ProbeResult& value) {
    value = probe::ProbeResult::from_json(json);
  }

  static void read(const Json& json, actions::ScaledGroups& value) {
    value = actions::scaled_groups_from_json(json);
  }

  static void read(const Json& json, cluster::ServerStatus& value) {
    auto items = json.items();
    items.resize(9);
    value = {cluster::parse_health(items[0].text()),
             items[1].text(),
             items[2].integer(),
             items[3].integer(),
             items[4].integer(),
             items[5].integer(),
             items[6].text(),
             base::milliseconds(items[7].integer())};
    if (const auto& leads = items[8].items(); leads.size() == 3)
      value.leadership = {leads[0].boolean(), leads[1].integer(), leads[2].integer()};
  }

  template <class Value>
  void read(const Json& json, std::optional<Value>& value) {
    if (!json.is_null()) read(json, value.emplace(Value()));
  }

  template <class Value>
  void read(const Json& json, std::vector<Value>& values) {
    for (const auto& item : json.items())
      read(item, values.emplace_back());
  }

  template <class Value>
  void read(const Json& json, std::map<std::string, Value>& values) {
    for (const auto& [key, item] : json.fields())
      read(item, values[key]);
  }

  template <class Struct>
  void read(const Json& json, Struct& value) {
    map_fields(value, [&](std::string_view name, auto& field) { this->read(json[name], field); });
  }
};

// Returns the alternative of EventData that has this name, with default values.
template <std::size_t kIndex = 0>
base::Result<EventData> make_event_data(std::string_view name) {
  if constexpr (kIndex == std::variant_size_v<EventData>) {
    return base::Error(base::ErrorCode::invalid, fmt::format("unknown event '{}'", name));
  } else {
    using Data = std::variant_alternative_t<kIndex, EventData>;
    if (Data::kName == name) return EventData(Data());
    return make_event_data<kIndex + 1>(name);
  }
}

}  // namespace

std::string describe_exit(const std::string& node, const ServerExited& exited) {
  using enum platform::ExitCause;
  auto text = node + " " + describe(exited.exit);
  const auto cause = exited.exit.cause;
  if (cause == shutdown) return text + " outside of this run";
  if (cause != crash && cause != unknown) return text;
  if (!exited.server.version.empty()) text += " on " + exited.server.version;
  return cause == unknown ? text + " for an unknown reason" : text;
}

const Ending* Event::ending() const {
  if (const auto* paused = as<RunPaused>()) return &paused->ending;
  if (const auto* finished = as<RunFinished>()) return &finished->ending;
  return nullptr;
}

std::string_view Event::name() const {
  return std::visit([]<class Data>(const Data&) { return Data::kName; }, data);
}

base::Json to_json(const Event& event) {
  auto json = Json::object({{"seq", event.seq},
                            {"time", base::format_time(event.time)},
                            {"run", event.run},
                            {"event", event.name()},
                            {"step", event.step},
                            {"node", event.node},
                            {"text", event.text}});
  json.set("data",
           std::visit([](const auto& data) { return JsonWriter::write(data); }, event.data));
  return json;
}

base::Result<Event> event_from_json(const base::Json& json) {
  Event event{.seq = json["seq"].unsigned_integer(),
              .run = json["run"].text(),
              .step = json["step"].text(),
              .node = json["node"].text(),
              .text = json["text"].text()};
  event.data = TRY(make_event_data(json["event"].text()));
  event.time = TRY(base::parse_time(json["time"].text()));
  JsonReader reader;
  std::visit([&](auto& data) { reader.read(json["data"], data); }, event.data);
  if (!reader.error.empty()) return base::Error(base::ErrorCode::invalid, reader.error);
  return event;
}

}  // namespace run
