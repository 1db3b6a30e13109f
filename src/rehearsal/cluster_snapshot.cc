// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/cluster_snapshot.h"

#include "base/build_info.h"
#include "base/files.h"
#include "base/json_file.h"
#include "base/text.h"
#include "cluster/io/take_sample.h"
#include "config/config_editor.h"
#include "config/read_config.h"
#include "manifests/live_cluster.h"
#include "nats/config_parser.h"
#include "nats/version.h"
#include "plan/executor_location.h"
#include "plan/plan_reader.h"
#include "plan/plan_writer.h"
#include "platform/platform.h"
#include "rehearsal/recorded_clients.h"

#include <algorithm>
#include <array>
#include <cmath>

#include <fmt/format.h>

namespace rehearsal {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;
using cluster::MonitoringEndpoint;

// Any change needs a new version. Files of v1 exist with and without `clients`; v2 adds `kubernetes`.
constexpr const char* kFormat = "natsctl/v2";
constexpr auto kReadableFormats = std::to_array<std::string_view>({"natsctl/v1", kFormat});
constexpr const char* kKind = "ClusterSnapshot";

struct Endpoint {
  const char* name;
  MonitoringEndpoint endpoint;
};

constexpr auto kEndpoints = std::to_array<Endpoint>({{"varz", MonitoringEndpoint::varz},
                                                     {"connz", MonitoringEndpoint::connz},
                                                     {"routez", MonitoringEndpoint::routez},
                                                     {"healthz", MonitoringEndpoint::healthz},
                                                     {"gatewayz", MonitoringEndpoint::gatewayz},
                                                     {"leafz", MonitoringEndpoint::leafz},
                                                     {"jsz", MonitoringEndpoint::jsz}});

// Fields that change with every request, or that describe single clients.
constexpr auto kVolatile = std::to_array<std::string_view>({"now",
                                                            "start",
                                                            "uptime",
                                                            "cpu",
                                                            "mem",
                                                            "rtt",
                                                            "idle",
                                                            "last_activity",
                                                            "last_active",
                                                            "first_ts",
                                                            "last_ts",
                                                            "ts",
                                                            "in_msgs",
                                                            "out_msgs",
                                                            "in_bytes",
                                                            "out_bytes",
                                                            "pending_size",
                                                            "slow_consumers",
                                                            "slow_consumer_stats",
                                                            "stale_connections",
                                                            "stale_connection_stats",
                                                            "total_connections",
                                                            "http_req_stats",
                                                            "trusted_operators_jwt",
                                                            "trusted_operators_claim"});

// Volatile fields qualified by their parent, because configs use some of the same names.
constexpr auto kVolatileIn = std::to_array<std::string_view>({"api.errors",
                                                              "api.inflight",
                                                              "api.total",
                                                              "consumer_detail.ack_floor",
                                                              "consumer_detail.delivered",
                                                              "consumer_detail.num_ack_pending",
                                                              "consumer_detail.num_pending",
                                                              "consumer_detail.num_redelivered",
                                                              "consumer_detail.num_waiting",
                                                              "meta.pending",
                                                              "meta_cluster.pending",
                                                              "mirror.active",
                                                              "mirror.lag",
                                                              "replicas.active",
                                                              "replicas.current",
                                                              "replicas.lag",
                                                              "routes.did_solicit",
                                                              "routes.port",
                                                              "routes.rid",
                                                              "routes.subscriptions",
                                                              "sources.active",
                                                              "sources.lag",
                                                              "state.first_seq",
                                                              "state.last_seq"});

// Counters that are rounded, so that small fluctuations do not change the snapshot file.
constexpr auto kRounded = std::to_array<std::string_view>({"messages",
                                                           "bytes",
                                                           "connections",
                                                           "subscriptions",
                                                           "num_subjects",
                                                           "num_deleted",
                                                           "memory",
                                                           "storage"});

// Rounds to one significant digit: 17,812 -> 20,000.
std::int64_t round_to_one_digit(std::int64_t value) {
  if (value < 10) return value;
  const auto unit = std::pow(10.0, std::floor(std::log10(static_cast<double>(value))));
  return static_cast<std::int64_t>(std::round(static_cast<double>(value) / unit) * unit);
}

// Removes volatile fields and rounds counters. `name` is the key of the value or of its list.
Json without_volatile_data(const Json& value, const std::string& name = {}) {
  if (value.is_array()) {
    auto list = Json::array();
    for (const auto& item : value.items())
      list.push(without_volatile_data(item, name));
    return list;
  }
  if (!value.is_object()) return value;
  auto map = Json::object();
  for (const auto& [key, field] : value.fields()) {
    if (std::ranges::contains(kVolatile, key) ||
        std::ranges::contains(kVolatileIn, fmt::format("{}.{}", name, key)))
      continue;
    const bool rounds = std::ranges::contains(kRounded, key) && field.is_number();
    map.set(key,
            rounds ? Json(round_to_one_digit(field.integer())) : without_volatile_data(field, key));
  }
  return map;
}

// Servers list routes, accounts, streams and consumers in a different order in each response.
Json with_sorted_lists(const Json& value) {
  if (value.is_array()) {
    std::multimap<std::string, Json> by_text;
    for (const auto& item : value.items()) {
      const auto sorted = with_sorted_lists(item);
      by_text.emplace(sorted.dump(), sorted);
    }
    auto list = Json::array();
    for (auto& [text, item] : by_text)
      list.push(std::move(item));
    return list;
  }
  auto copy = value;
  for (const auto& [key, field] : value.fields())
    copy.set(key, with_sorted_lists(field));
  return copy;
}

Json request_options(MonitoringEndpoint endpoint) {
  // The total counts all clients; names and addresses are not needed.
  if (endpoint == MonitoringEndpoint::connz) return Json::object({{"limit", 1}});
  if (endpoint != MonitoringEndpoint::jsz) return {};
  constexpr int kAllAccounts = 100'000;
  return Json::object({{"accounts", true},
                       {"streams", true},
                       {"consumer", true},
                       {"config", true},
                       {"raft", true},
                       {"limit", kAllAccounts}});
}

// Keeps only the certificates, since a PEM file may also contain a private key.
std::string only_certificates(const std::string& pem) {
  std::string kept;
  bool is_certificate = false;
  for (const auto& line : base::split(pem, '\n')) {
    if (line.starts_with("-----BEGIN "))
      is_certificate = line.starts_with("-----BEGIN CERTIFICATE-");
    if (is_certificate && !line.empty()) kept += line + "\n";
    if (line.starts_with("-----END ")) is_certificate = false;
  }
  return kept;
}

// In operator mode, preloads all account JWTs in the config, whichever resolver the server uses.
Result<void> preload_accounts(config::ServerConfig& config,
                              const plan::Node& node,
                              const cluster::Poller& poller) {
  for (const auto& account : TRY(poller.accounts(node.name))) {
    const auto answer = TRY(poller.request(
        node.name, MonitoringEndpoint::accountz, Json::object({{"account", account}})));
    const auto jwt = answer["account_detail"]["jwt"].text();
    if (!jwt.empty()) config::ConfigEditor(config).preload_account(account, jwt);
  }
  return {};
}

Result<NodeSnapshot> read_node(const plan::Node& node,
                               const cluster::Poller& poller,
                               platform::Executor& executor,
                               Result<config::ServerConfig> config) {
  NodeSnapshot snapshot{.name = node.name};
  snapshot.config = TRY(std::move(config));
  if (snapshot.config.is_operator_mode()) TRY(preload_accounts(snapshot.config, node, poller));
  const auto read = platform::reader_for(node);
  for (const auto& file : snapshot.config.certificate_files()) {
    if (auto pem = read(file)) snapshot.certificates[file] = *std::move(pem);
  }

  for (const auto& [name, endpoint] : kEndpoints) {
    auto answer = poller.request(node.name, endpoint, request_options(endpoint));
    if (answer)
      snapshot.monitoring[name] = *std::move(answer);
    else if (endpoint == MonitoringEndpoint::varz)
      return std::move(answer).error();
  }

  if (const auto facts = executor.facts()) {
    snapshot.os = facts->os;
    snapshot.arch = facts->arch;
    snapshot.free_bytes = facts->free_bytes;
  }
  return snapshot;
}

// The servers of a cluster have the same users, or check_users() reports it.
Result<void> record_clients(ClusterSnapshot& snapshot,
                            const plan::Plan& plan,
                            const cluster::Poller& poller,
                            const cluster::Snapshot& now) {
  using Subjects = cluster::Poller::Subjects;
  for (const auto& node : snapshot.nodes) {
    const auto* sample = now.find(node.name);
    const bool is_large = sample != nullptr && sample->varz &&
                          sample->varz->subscriptions > cluster::kMaxSubscriptions;
    const auto connected = poller.clients(node.name, is_large ? Subjects::omit : Subjects::detail);
    if (!connected) return Error(connected.error()).in(node.name);
    auto& known = snapshot.clients[plan.cluster_of(node.name)];
    known.insert(known.end(), connected->begin(), connected->end());
    known = summarize_clients(known, node.config);
  }
  return {};
}

// Returns the redacted config as an array of lines, so that snapshots have readable diffs.
Json redacted_config_lines(config::ServerConfig config) {
  config::ConfigEditor(config).remove_secrets();
  const auto text = config.text();
  return Json(base::split(base::trim(text), '\n'));
}

Json to_json(const NodeSnapshot& node) {
  auto monitoring = Json::object();
  for (const auto& [name, answer] : node.monitoring) {
    auto kept = with_sorted_lists(without_volatile_data(answer));
    if (name == "connz") {
      kept = Json::object({{"server_id", answer["server_id"]},
                           {"total", round_to_one_digit(answer["total"].integer())}});
    }
    monitoring.set(name, std::move(kept));
  }

  auto certificates = Json::object();
  for (const auto& [file, pem] : node.certificates)
    certificates.set(file, only_certificates(pem));

  return Json::object(
      {{"name", node.name},
       {"host",
        Json::object(
            {{"os", node.os},
             {"arch", node.arch},
             {"free_bytes", round_to_one_digit(static_cast<std::int64_t>(node.free_bytes))}})},
       {"config", redacted_config_lines(node.config)},
       {"certificates", std::move(certificates)},
       {"monitoring", std::move(monitoring)}});
}

Result<NodeSnapshot> node_from_json(const Json& json) {
  NodeSnapshot node{.name = json["name"].text()};
  const auto text = base::join(json["config"].texts(), "\n");
  // The config comes from another host, so it must not read local variables or files (I30).
  const auto no_variable = [](const std::string&) { return std::optional<std::string>(); };
  const auto no_file = [](const std::filesystem::path& file) -> Result<std::string> {
    return Error(ErrorCode::refused, file.string() + ": not in the snapshot");
  };
  node.config = config::ServerConfig(
      TRY(nats::parse_config(text, node.name + ".conf", no_variable, no_file)));

  for (const auto& [file, pem] : json["certificates"].fields())
    node.certificates[file] = pem.text();
  for (const auto& [name, answer] : json["monitoring"].fields())
    node.monitoring[name] = answer;
  node.os = json["host"]["os"].text();
  node.arch = json["host"]["arch"].text();
  node.free_bytes = static_cast<std::uint64_t>(json["host"]["free_bytes"].integer());
  return node;
}

// Keeps only what describes the servers. This also applies when reading, because a snapshot may come
// from an untrusted pull request (I30).
plan::Plan topology_of(const plan::Plan& whole) {
  const auto described = [](plan::Node node) {
    node.executor = plan::location_of(node.executor);
    node.release.reset();
    return node;
  };
  plan::Plan topology;
  topology.cluster = whole.cluster;
  topology.release.version = whole.release.version;
  topology.policy.drain = whole.policy.drain;
  for (const auto& node : whole.nodes)
    topology.nodes.push_back(described(node));
  if (const auto& temp = whole.temp_node)
    topology.temp_node = {
        .node = described(temp->node), .copy_from = temp->copy_from, .binary = {}};
  // A plan is valid only if its nodes can be monitored. The sandbox has its own users.
  if (whole.system_auth) topology.system_auth = {.user = "natsctl"};
  return topology;
}

Result<plan::Plan> plan_from_json(const Json& lines) {
  base::Problems problems;
  const auto no_variable = [](const std::string&) { return std::optional<std::string>(); };
  const auto plan =
      plan::parse_plan("/plan", base::join(lines.texts(), "\n"), problems, no_variable);
  if (!plan) return Error(ErrorCode::invalid, problems.front().what);
  return topology_of(*plan);
}

// Replays a server's recorded monitoring responses.
class RecordedServer final : public cluster::MonitoringClient {
 public:
  explicit RecordedServer(const NodeSnapshot& node) : node_(node) {}

  Result<Json> request(MonitoringEndpoint endpoint,
                       const Json& options,
                       base::nanoseconds) override {
    for (const auto& [name, known] : kEndpoints) {
      const auto answer = node_.monitoring.find(name);
      const bool closed = options["state"].integer() == cluster::kClosedConnections;
      if (known == endpoint && answer != node_.monitoring.end() && !closed) return answer->second;
    }
    return Error(ErrorCode::protocol, "the snapshot has no response for this monitoring request");
  }

 private:
  const NodeSnapshot& node_;
};

}  // namespace

std::string NodeSnapshot::version() const {
  const auto varz = monitoring.find("varz");
  return varz == monitoring.end() ? std::string() : varz->second["version"].text();
}

const NodeSnapshot* ClusterSnapshot::find(const std::string& node) const {
  const auto at = std::find_if(
      nodes.begin(), nodes.end(), [&](const NodeSnapshot& each) { return each.name == node; });
  return at == nodes.end() ? nullptr : &*at;
}

Result<ClusterSnapshot> read_cluster(const plan::Plan& plan,
                                     const cluster::Poller& poller,
                                     const cluster::Snapshot& now,
                                     platform::Executors& executors) {
  ClusterSnapshot snapshot{.natsctl = std::string(base::kNatsctlVersion),
                           .taken = std::chrono::system_clock::now()};
  auto configs = config::read_server_configs(plan);
  for (const auto& node : plan.nodes) {
    auto read = read_node(node, poller, *executors.at(node.name), std::move(configs.at(node.name)));
    if (!read) return std::move(read).error().in(node.name);
    snapshot.nodes.push_back(*std::move(read));
  }
  snapshot.streams = TRY(read_streams(poller, now));
  snapshot.active_streams = checks::find_active_streams(now);
  TRY(record_clients(snapshot, plan, poller, now));
  if (platform::uses_pod_template(plan)) snapshot.workload = TRY(manifests::fetch_workload(plan));
  snapshot.plan = topology_of(plan);
  snapshot.plan->release.version = snapshot.nodes.front().version();
  return snapshot;
}

std::string to_text(const ClusterSnapshot& snapshot) {
  auto nodes = Json::array();
  for (const auto& node : snapshot.nodes)
    nodes.push(to_json(node));
  auto streams = Json::array();
  for (const auto& stream : snapshot.streams)
    streams.push(without_volatile_data(stream.to_json()));
  auto clients = Json::object();
  for (const auto& [name, connected] : snapshot.clients)
    clients.set(name, clients_to_json(connected));
  auto active = Json::object();
  for (const auto& [account, subjects] : snapshot.active_streams)
    active.set(account, Json(Json::Object(subjects.begin(), subjects.end())));
  const auto plan = snapshot.plan ? base::split(base::trim(plan::write_plan(*snapshot.plan)), '\n')
                                  : std::vector<std::string>();
  const auto taken = std::chrono::floor<std::chrono::seconds>(snapshot.taken);
  return Json::object({{"apiVersion", kFormat},
                       {"kind", kKind},
                       {"natsctl", snapshot.natsctl},
                       {"taken", base::format_time(taken)},
                       {"plan", Json(plan)},
                       {"nodes", std::move(nodes)},
                       {"streams", std::move(streams)},
                       {"active_streams", std::move(active)},
                       {"clients", std::move(clients)},
                       {"kubernetes", snapshot.workload ? to_record(*snapshot.workload) : Json()}})
             .dump_pretty() +
         "\n";
}

Result<ClusterSnapshot> read_snapshot(const std::filesystem::path& file) {
  const auto json = base::read_json_file(file, base::limits::kSnapshot);
  if (!json) return json.error();
  if ((*json)["kind"].text() != kKind) {
    return Error(ErrorCode::invalid,
                 fmt::format("{}: not a snapshot; create one with natsctl discover --snapshot",
                             file.string()));
  }

  ClusterSnapshot snapshot{.natsctl = (*json)["natsctl"].text()};
  const auto writer = nats::Version::parse(snapshot.natsctl);
  if (!std::ranges::contains(kReadableFormats, (*json)["apiVersion"].text()) ||
      (writer && *nats::Version::parse(base::kNatsctlVersion) < *writer)) {
    return Error(ErrorCode::invalid,
                 fmt::format("{}: written by natsctl {}, which is newer than this version ({}); "
                             "update natsctl, or retake the snapshot with this version",
                             file.string(),
                             snapshot.natsctl,
                             base::kNatsctlVersion));
  }

  if (const auto taken = base::parse_time((*json)["taken"].text())) snapshot.taken = *taken;
  for (const auto& node : (*json)["nodes"].items()) {
    auto read = node_from_json(node);
    if (!read) return std::move(read).error().in(file.string());
    snapshot.nodes.push_back(*std::move(read));
  }
  for (const auto& stream : (*json)["streams"].items())
    snapshot.streams.push_back(StreamModel::from_json(stream));
  for (const auto& [account, streams] : (*json)["active_streams"].fields()) {
    for (const auto& [stream, subjects] : streams.fields())
      snapshot.active_streams[account][stream] = subjects.texts();
  }
  snapshot.are_clients_known = json->find("clients") != nullptr;
  for (const auto& [name, clients] : (*json)["clients"].fields())
    snapshot.clients[name] = clients_from_json(clients);
  if (const auto& record = (*json)["kubernetes"]; record.is_object())
    snapshot.workload = manifests::workload_from_record(record);
  if ((*json)["plan"].items().empty()) return snapshot;
  auto plan = plan_from_json((*json)["plan"]);
  if (!plan) return std::move(plan).error().in(file.string());
  snapshot.plan = *std::move(plan);
  return snapshot;
}

cluster::Snapshot monitoring_of(const ClusterSnapshot& snapshot) {
  base::Clock* const clock = &base::current_clock();
  cluster::Snapshot now;
  const auto names = std::make_shared<cluster::AccountNames>();
  for (std::optional<std::uint64_t> revision; revision != names->revision();) {
    revision = names->revision();
    for (const auto& node : snapshot.nodes) {
      RecordedServer server(node);
      cluster::SampleHistory history;
      history.account_names = names;
      now.nodes[node.name] = cluster::take_sample(server, node.name, history, *clock);
    }
  }
  return now;
}

}  // namespace rehearsal
