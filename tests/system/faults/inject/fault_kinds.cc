// SPDX-License-Identifier: Apache-2.0
#include "tests/system/faults/inject/fault_kinds.h"

#include "actions/common/server.h"
#include "base/files.h"
#include "base/log.h"
#include "base/proc.h"
#include "net/listeners.h"
#include "platform/platform.h"
#include "tests/system/faults/inject/route_cut.h"

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <fstream>

namespace faults {

namespace {

using namespace std::chrono_literals;
using base::Result;
using verify::Disturbance;
using Clock = std::chrono::steady_clock;
using BeginResult = Result<std::unique_ptr<ActiveFault>>;

// Longer than a gate's stable_for in a rehearsal, shorter than its timeout.
constexpr auto kDuration = 6s;
constexpr auto kStartTimeout = 20s;
constexpr auto kSupervisorDelay = 1s;

void send_signal(const std::optional<ProcessRecord>& server, int signal) {
  if (server && base::is_alive(server->id)) ::kill(server->id.pid, signal);
}

// A fault of one node's server.
class NodeFault : public ActiveFault {
 public:
  NodeFault(Sandbox& sandbox, const Fault& fault)
      : sandbox_(sandbox), node_(*sandbox.plan.find(fault.node)) {}

 protected:
  std::optional<ProcessRecord> server() const { return sandbox_.server(node_.name); }

  Sandbox& sandbox_;
  const plan::Node& node_;
};

class Killed final : public NodeFault {
 public:
  Killed(Sandbox& sandbox, const Fault& fault) : NodeFault(sandbox, fault) {
    send_signal(server(), SIGKILL);
  }

  ~Killed() override {
    const auto executor = platform::make_executor(node_);
    const auto facts = executor->facts();
    if (!facts || facts->running) return;
    if (const auto started = executor->start(platform::start_spec(node_)); !started)
      base::log::warn("{}", started.error().what);
    const auto until = Clock::now() + kStartTimeout;
    while (!net::listener_on(node_.client) && Clock::now() < until)
      std::this_thread::sleep_for(20ms);
  }
};

// The loss of such data is no fault that the cluster tolerates.
Result<void> check_data_survives(Sandbox& sandbox, const Fault& fault) {
  const auto data = sandbox.only_in_memory.find(fault.node);
  if (data == sandbox.only_in_memory.end()) return {};
  return base::Error(base::ErrorCode::refused,
                     data->second + " exists only in the memory of " + fault.node);
}

class Frozen final : public NodeFault {
 public:
  Frozen(Sandbox& sandbox, const Fault& fault) : NodeFault(sandbox, fault), frozen_(server()) {
    send_signal(frozen_, SIGSTOP);
  }

  ~Frozen() override { send_signal(frozen_, SIGCONT); }

 private:
  std::optional<ProcessRecord> frozen_;
};

// The server runs for a tenth of the time.
class Slow final : public NodeFault {
 public:
  Slow(Sandbox& sandbox, const Fault& fault) : NodeFault(sandbox, fault), slowed_(server()) {}

  ~Slow() override { send_signal(slowed_, SIGCONT); }

  void tick() override {
    constexpr auto kPeriod = 200ms;
    const bool runs = (Clock::now() - started_at_) % kPeriod < kPeriod / 10;
    if (runs != std::exchange(runs_, runs)) send_signal(slowed_, runs ? SIGCONT : SIGSTOP);
  }

 private:
  std::optional<ProcessRecord> slowed_;
  Clock::time_point started_at_ = Clock::now();
  bool runs_ = true;
};

// Closes the routes to the next `peers` members as soon as they are established.
class RouteCut final : public NodeFault {
 public:
  RouteCut(Sandbox& sandbox, const Fault& fault, std::size_t peers)
      : NodeFault(sandbox, fault),
        others_(sandbox.plan.nodes_of_cluster(sandbox.plan.cluster_of(fault.node))) {
    std::rotate(others_.begin(), std::ranges::find(others_, &node_) + 1, others_.end());
    others_.resize(std::min(peers, others_.size() - 1));
  }

  void tick() override { static_cast<void>(cut()); }

  std::string peer() const override { return others_.size() == 1 ? others_.front()->name : ""; }

  Result<void> cut() const {
    for (const auto* other : others_) {
      TRY(close(node_, *other));
      TRY(close(*other, node_));
    }
    return {};
  }

 private:
  Result<void> close(const plan::Node& from, const plan::Node& to) const {
    const auto server = sandbox_.server(from.name);
    if (server) TRY(close_connections(server->id.pid, to.route.port));
    return {};
  }

  std::vector<const plan::Node*> others_;
};

auto cut_routes(std::size_t peers) {
  return [peers](Sandbox& sandbox, const Fault& fault) -> BeginResult {
    auto cut = std::make_unique<RouteCut>(sandbox, fault, peers);
    TRY(cut->cut());
    return std::unique_ptr<ActiveFault>(std::move(cut));
  };
}

// Closes all gateway connections as soon as they are established.
class GatewayCut final : public ActiveFault {
 public:
  explicit GatewayCut(const Sandbox& sandbox) : sandbox_(sandbox) {}

  void tick() override { static_cast<void>(cut()); }

  Result<void> cut() const {
    for (const auto& node : sandbox_.plan.nodes)
      TRY(close_inbound(node));
    if (sandbox_.plan.temp_node) TRY(close_inbound(sandbox_.plan.temp_node->node));
    return {};
  }

 private:
  Result<void> close_inbound(const plan::Node& node) const {
    constexpr int kGatewayOffset = 3;  // see place_server() in src/rehearsal/sandbox_plan.cc
    const auto server = sandbox_.server(node.name);
    if (server) TRY(close_connections(server->id.pid, node.client.port + kGatewayOffset));
    return {};
  }

  const Sandbox& sandbox_;
};

BeginResult cut_gateways(Sandbox& sandbox, const Fault&) {
  auto cut = std::make_unique<GatewayCut>(sandbox);
  TRY(cut->cut());
  return std::unique_ptr<ActiveFault>(std::move(cut));
}

// Stands for a release that passes the checks of its version and config, but cannot start.
constexpr std::string_view kFailingServer = R"(#!/bin/sh
for word; do
  case $word in -t | -v | --version | --signal | -sl) exec "$0.intact" "$@" ;; esac
done
echo "nats-server: cannot start" >&2
exit 1
)";

// Replaces the binary of the new release once it is activated, when its checksum has been verified.
class FailedStart final : public NodeFault {
 public:
  using NodeFault::NodeFault;

  ~FailedStart() override {
    std::error_code failed;
    if (is_replaced_) fs::rename(intact(), binary(), failed);
  }

  void tick() override {
    std::error_code failed;
    if (is_replaced_ || !fs::equivalent(node_.executor.dir / "current", release(), failed)) return;
    fs::rename(binary(), intact(), failed);
    is_replaced_ = !failed;
    if (is_replaced_)
      static_cast<void>(base::write_file(binary(), kFailingServer, base::FileMode::executable));
  }

 private:
  fs::path release() const {
    return node_.executor.dir / "releases" / sandbox_.plan.release.version;
  }

  fs::path binary() const { return release() / "nats-server"; }

  fs::path intact() const { return release() / "nats-server.intact"; }

  bool is_replaced_ = false;
};

// Kills the new release some seconds after each start, and starts it again like a supervisor.
class CrashLoop final : public NodeFault {
 public:
  CrashLoop(Sandbox& sandbox, const Fault& fault) : NodeFault(sandbox, fault), fault_(fault) {}

  ~CrashLoop() override { restart(); }

  void tick() override {
    constexpr auto kTimeToCrash = 5s;  // usually enough to pass the server's own gate
    if (killed_) {
      if (Clock::now() - since_ >= kSupervisorDelay) restart();
      return;
    }
    const auto now = server();
    if (!now || now->release != sandbox_.plan.release.version) {
      since_ = Clock::now();
    } else if (Clock::now() - since_ >= kTimeToCrash) {
      since_ = Clock::now();
      killed_at_ = base::wall_now();
      killed_.emplace(sandbox_, fault_);
    }
  }

 private:
  void restart() {
    if (!killed_) return;
    killed_.reset();
    since_ = Clock::now();
    sandbox_.crashes.push_back(
        {Disturbance::Effect::server_down, node_.name, killed_at_, base::wall_now()});
  }

  Fault fault_;
  std::optional<Killed> killed_;
  base::WallTime killed_at_;
  Clock::time_point since_ = Clock::now();
};

// Sends a signal to each server that starts with the new release, and SIGCONT after a while.
class DefectiveRelease final : public NodeFault {
 public:
  DefectiveRelease(Sandbox& sandbox, const Fault& fault, int signal, base::nanoseconds pause)
      : NodeFault(sandbox, fault), signal_(signal), pause_(pause) {}

  ~DefectiveRelease() override { send_signal(last_, SIGCONT); }

  void tick() override {
    if (last_ && Clock::now() - since_ >= pause_) send_signal(last_, SIGCONT);
    const auto now = server();
    if (!now || now->release != sandbox_.plan.release.version || (last_ && last_->id == now->id))
      return;
    last_ = now;
    since_ = Clock::now();
    send_signal(now, signal_);
  }

 private:
  int signal_;
  base::nanoseconds pause_;
  std::optional<ProcessRecord> last_;
  Clock::time_point since_;
};

auto defective_release(int signal, base::nanoseconds pause) {
  return [signal, pause](Sandbox& sandbox, const Fault& fault) -> BeginResult {
    return std::unique_ptr<ActiveFault>(
        std::make_unique<DefectiveRelease>(sandbox, fault, signal, pause));
  };
}

class DisturbedMonitoring final : public ActiveFault {
 public:
  DisturbedMonitoring(MonitoringProxy& proxy, MonitoringProxy::Mode mode) : proxy_(proxy) {
    proxy_.set(mode);
  }

  ~DisturbedMonitoring() override { proxy_.set(MonitoringProxy::Mode::forward); }

 private:
  MonitoringProxy& proxy_;
};

Result<void> insert_proxy(Sandbox& sandbox, const Fault& fault) {
  const auto& nodes = sandbox.plan.nodes;
  const auto at = std::find_if(
      nodes.begin(), nodes.end(), [&](const auto& node) { return node.name == fault.node; });
  const auto& other = at + 1 == nodes.end() ? nodes.front() : *(at + 1);
  auto& proxy = sandbox.proxies[fault.node];
  if (proxy) return {};
  proxy = TRY(
      MonitoringProxy::start(at->monitor.port, other.monitor.port, sandbox.plan.release.version));
  sandbox.plan.nodes[static_cast<std::size_t>(at - nodes.begin())].monitor.host =
      MonitoringProxy::kHost;
  return {};
}

auto disturbed_monitoring(MonitoringProxy::Mode mode) {
  return [mode](Sandbox& sandbox, const Fault& fault) -> BeginResult {
    return std::unique_ptr<ActiveFault>(
        std::make_unique<DisturbedMonitoring>(*sandbox.proxies.at(fault.node), mode));
  };
}

// Stands for ssh in the sandbox: runs the command on this host. Without a connection, ssh exits
// with 255 before or during the command, whose effect then is unknown to natsctl.
constexpr std::string_view kSsh = R"(#!/bin/sh
here=$(dirname "$0")
while [ "$1" != -- ]; do shift; done
[ ! -e "$here/disconnected" ] || exit 255
exec 3<&0
sh -c "$3" <&3 &
session=$!
(while [ -e /proc/$session ]; do [ ! -e "$here/disconnected" ] || kill $session; sleep 0.1; done) >&- 2>&- &
wait $session
status=$?
[ ! -e "$here/disconnected" ] || exit 255
exit $status
)";

class Disconnected final : public ActiveFault {
 public:
  explicit Disconnected(fs::path file) : file_(std::move(file)) {
    static_cast<void>(base::write_file(file_, ""));
  }

  ~Disconnected() override {
    std::error_code failed;
    fs::remove(file_, failed);
  }

 private:
  fs::path file_;
};

Result<void> manage_over_ssh(Sandbox& sandbox, const Fault& fault) {
  TRY(base::write_file(sandbox.bin_directory() / "ssh", kSsh, base::FileMode::executable));
  for (auto& node : sandbox.plan.nodes) {
    if (node.name != fault.node) continue;
    node.executor.type = "ssh";
    node.executor.host = "sandbox";
    // This host, but not by a loopback address: those of a remote host need a tunnel.
    node.client.host = node.monitor.host = "0.0.0.0";
  }
  return {};
}

class FullDisk final : public ActiveFault {
 public:
  explicit FullDisk(const SmallDisk& disk) : disk_(disk) {}

  ~FullDisk() override { disk_.free_space(); }

 private:
  const SmallDisk& disk_;
};

Result<void> mount_small_disk(Sandbox& sandbox, const Fault&) {
  constexpr std::uint64_t kSize = 4 * 1024 * 1024;  // more than a run needs
  sandbox.disk = TRY(SmallDisk::mount(sandbox.state_directory(), kSize));
  return {};
}

template <class Kind>
BeginResult begin(Sandbox& sandbox, const Fault& fault) {
  return std::unique_ptr<ActiveFault>(std::make_unique<Kind>(sandbox, fault));
}

}  // namespace

// NOLINTNEXTLINE(readability-function-size): one row per kind
const std::vector<FaultKind>& fault_kinds() {
  using Effect = Disturbance::Effect;
  using Mode = MonitoringProxy::Mode;
  static const std::vector<FaultKind> table = {
      {.name = "server-killed",
       .meaning = "a server is killed, and started again after natsctl has paused",
       .group = Group::server,
       .effect = Effect::server_down,
       .prepare = check_data_survives,
       .begin = begin<Killed>},
      {.name = "server-crashes",
       .meaning = "a server is killed, and its supervisor starts it again",
       .group = Group::server,
       .effect = Effect::server_down,
       .duration = kSupervisorDelay,
       .prepare = check_data_survives,
       .begin = begin<Killed>},
      {.name = "server-frozen",
       .meaning = "a server does not run for a while",
       .group = Group::server,
       .effect = Effect::server_unresponsive,
       .duration = kDuration,
       .begin = begin<Frozen>},
      {.name = "server-slow",
       .meaning = "a server runs for a tenth of the time",
       .group = Group::server,
       .effect = Effect::server_impaired,
       .duration = kDuration,
       .begin = begin<Slow>},
      {.name = "route-cut",
       .meaning = "the routes between two servers close as soon as they are established",
       .group = Group::server,
       .effect = Effect::server_impaired,
       .duration = kDuration,
       .begin = cut_routes(1)},
      {.name = "route-stays-cut",
       .meaning = "two servers have no route to each other until natsctl has paused",
       .group = Group::server,
       .effect = Effect::server_impaired,
       .begin = cut_routes(1)},
      {.name = "gateways-stay-cut",
       .meaning = "the clusters have no gateways to each other until natsctl has paused",
       .group = Group::server,
       .effect = Effect::gateways_cut,
       .begin = cut_gateways},
      {.name = "server-isolated",
       .meaning = "a server loses its routes to all other members",
       .group = Group::server,
       .effect = Effect::server_impaired,
       .duration = kDuration,
       .begin = cut_routes(SIZE_MAX)},
      {.name = "monitoring-empty",
       .meaning = "the monitoring of a server sends responses without content",
       .group = Group::server,
       .effect = Effect::monitoring_unusable,
       .duration = kDuration,
       .prepare = insert_proxy,
       .begin = disturbed_monitoring(Mode::empty)},
      {.name = "monitoring-late",
       .meaning = "the monitoring of a server does not respond in time",
       .group = Group::server,
       .effect = Effect::monitoring_unusable,
       .duration = kDuration,
       .prepare = insert_proxy,
       .begin = disturbed_monitoring(Mode::late)},
      {.name = "monitoring-wrong",
       .meaning = "the monitoring of a server sends the responses of another one",
       .group = Group::server,
       .effect = Effect::monitoring_unusable,
       .duration = kDuration,
       .prepare = insert_proxy,
       .begin = disturbed_monitoring(Mode::other_server)},
      {.name = "release-crashes",
       .meaning = "the new release exits after each start",
       .group = Group::release,
       .effect = Effect::start_fails,
       .begin = defective_release(SIGKILL, 0s)},
      {.name = "release-fails-to-start",
       .meaning = "the new release exits with an error before it listens on any port",
       .group = Group::release,
       .effect = Effect::start_fails,
       .begin = begin<FailedStart>},
      {.name = "release-crash-loops",
       .meaning = "the new release crashes some seconds after each start, under a supervisor",
       .group = Group::release,
       .prepare = check_data_survives,
       .begin = begin<CrashLoop>},
      {.name = "release-starts-slowly",
       .meaning = "the new release needs three more seconds to start",
       .group = Group::release,
       .effect = Effect::start_fails,
       .begin = defective_release(SIGSTOP, 3s)},
      {.name = "release-hangs",
       .meaning = "the new release starts, but does nothing",
       .group = Group::release,
       .effect = Effect::start_fails,
       .begin = defective_release(SIGSTOP, 1h)},
      {.name = "release-has-another-version",
       .meaning = "the new release reports another version than the plan's",
       .group = Group::release,
       .effect = Effect::start_fails,
       .prepare = insert_proxy,
       .begin = disturbed_monitoring(Mode::other_version)},
      {.name = "natsctl-killed",
       .meaning = "natsctl is killed, and the run resumed",
       .group = Group::natsctl,
       .begins_at_any_record = true,
       .begin = [](Sandbox& sandbox, const Fault&) -> BeginResult {
         sandbox.kill_natsctl = true;
         return std::unique_ptr<ActiveFault>();
       }},
      {.name = "second-natsctl",
       .meaning = "another natsctl begins to upgrade the same cluster",
       .group = Group::natsctl,
       .begin = [](Sandbox& sandbox, const Fault&) -> BeginResult {
         sandbox.start_second = true;
         return std::unique_ptr<ActiveFault>();
       }},
      {.name = "disk-full",
       .meaning = "there is no space left for natsctl's journal until natsctl has paused",
       .group = Group::natsctl,
       .prepare = mount_small_disk,
       .begin = [](Sandbox& sandbox, const Fault&) -> BeginResult {
         TRY(sandbox.disk->fill());
         return std::unique_ptr<ActiveFault>(std::make_unique<FullDisk>(*sandbox.disk));
       }},
      {.name = "connection-lost",
       .meaning = "natsctl has no connection to the host of a server for a while",
       .group = Group::natsctl,
       .effect = Effect::host_unreachable,
       .duration = kDuration,
       .prepare = manage_over_ssh,
       .begin = [](Sandbox& sandbox, const Fault&) -> BeginResult {
         return std::unique_ptr<ActiveFault>(
             std::make_unique<Disconnected>(sandbox.bin_directory() / "disconnected"));
       }},
  };
  return table;
}

const FaultKind& find_kind(const std::string& name) {
  const auto& kinds = fault_kinds();
  return *std::find_if(
      kinds.begin(), kinds.end(), [&](const FaultKind& kind) { return kind.name == name; });
}

std::optional<ProcessRecord> Sandbox::server(const std::string& node) const {
  std::ifstream file(plan.find(node)->executor.dir / "server");
  ProcessRecord record;
  file >> record.id.pid >> record.id.start_ticks >> record.release;
  if (!file || !base::is_alive(record.id)) return std::nullopt;
  return record;
}

}  // namespace faults
