// SPDX-License-Identifier: Apache-2.0
#include "tests/rehearsal/recipes.h"

#include "base/text.h"
#include "exec/proc.h"
#include "monitor/traffic_probe.h"
#include "tests/support/eventually.h"
#include "tests/support/wire.h"

#include <algorithm>
#include <csignal>
#include <stdexcept>

#include <fmt/format.h>

namespace rehearsal {

namespace {

// Lame duck mode with all clients takes twenty seconds.
constexpr auto kWaitTimeout = std::chrono::seconds(90);

plan::Address client_of(const Testbed& testbed, const std::string& node) {
  return {"127.0.0.1", testbed.client_port(node)};
}

void wait_until(const std::string& what, const std::function<bool()>& is_so) {
  support::eventually(what, is_so, kWaitTimeout);
}

bool is_healthy(const Testbed& testbed, const std::string& node) {
  try {
    return support::http_get(testbed.monitor_port(node), "/healthz").status == 200;
  } catch (const std::exception&) {
    return false;
  }
}

// The manual actions of an operator.
class Hands {
 public:
  explicit Hands(const Testbed& testbed) : testbed_(testbed) {}

  void signal_and_wait(const std::string& node, int number) const {
    const auto pid = exec::listener_on(client_of(testbed_, node));
    if (!pid) throw std::runtime_error(node + " does not run");
    ::kill(*pid, number);
    wait_until(node + " ends", [&] { return ::kill(*pid, 0) != 0; });
  }

  void start_and_wait(const std::string& node, const std::filesystem::path& program) const {
    testbed_.manual_start(node, program);
    wait_until(node + " is healthy", [&] { return is_healthy(testbed_, node); });
  }

 private:
  const Testbed& testbed_;
};

void kill_and_restart(const Testbed& testbed, const TestbedOptions& options) {
  const Hands hands(testbed);
  for (const auto& node : options.members) {
    hands.signal_and_wait(node, SIGKILL);
    testbed.manual_start(node, options.to.binary);
    wait_until(node + " listens",
               [&] { return exec::listener_on(client_of(testbed, node)).has_value(); });
  }
}

// Source: docs.nats.io/running-a-nats-service/nats_admin/upgrading_cluster, current version.
void documented(const Testbed& testbed, const TestbedOptions& options) {
  const Hands hands(testbed);
  for (const auto& node : options.members) {
    hands.signal_and_wait(node, SIGUSR2);
    hands.start_and_wait(node, options.to.binary);
  }
}

// Source: the same page until July 2025, with its temporary server C.
void tutorial(const Testbed& testbed, const TestbedOptions& options) {
  const Hands hands(testbed);
  hands.start_and_wait("C", options.to.binary);
  documented(testbed, options);
  hands.signal_and_wait("C", SIGUSR2);
}

void natsctl(const Testbed& testbed, const TestbedOptions&) {
  testbed.change_plan("use: always", "use: auto");
  const auto result = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
  if (result.exit_code != 0) throw std::runtime_error("natsctl upgrade: " + result.text);
}

TestbedOptions options_for() {
  TestbedOptions options;
  options.members = {"A", "B", "D"};
  options.from = support::Release::real("2.10");
  options.to = support::Release::real("newest");
  options.users = rehearsal::two_accounts();
  options.plan = "system_auth: { user: sys, password_file: sys.password }\n";
  options.gate_timeout = "60s";
  return options;
}

}  // namespace

const std::vector<UpgradeRecipe>& recipes() {
  static const std::vector<UpgradeRecipe> table = {
      {"kill and restart", "kill -9, start the new one, the next", kill_and_restart},
      {"documented", "SIGUSR2, wait, start the new one, wait for /healthz, the next", documented},
      {"tutorial by hand", "a temporary server first and last, between them the same", tutorial},
      {"natsctl", "natsctl upgrade with a user of the system account", natsctl}};
  return table;
}

int RecipeOutcome::connected() const {
  int all = 0;
  for (const auto& [member, count] : clients)
    all += count;
  return all;
}

double RecipeOutcome::max_over_mean() const {
  int most = 0;
  for (const auto& [member, count] : clients)
    most = std::max(most, count);
  return most * static_cast<double>(clients.size()) / std::max(connected(), 1);
}

RecipeGround::RecipeGround(const UpgradeRecipe& recipe, int clients)
    : recipe_(recipe), options_(options_for()), testbed_(std::make_unique<Testbed>(options_)) {
  testbed_->file("sys.password", "sesame\n");
  testbed_->file("C.conf", testbed_->config_of("C"));
  testbed_->up();
  const auto urls = base::split(testbed_->urls(), ',');
  for (int i = 0; i < clients; ++i) {
    monitor::ConnectSettings settings;
    // Evenly distributed at first.
    settings.servers = {urls[static_cast<std::size_t>(i) % urls.size()]};
    settings.name = fmt::format("app-{}", i);
    settings.reconnect = monitor::ConnectSettings::Reconnect::forever;
    auto opened = monitor::NatsConnection::open(settings);
    if (!opened) throw std::runtime_error(opened.error().what);
    clients_.push_back(*std::move(opened));
  }
}

RecipeGround::~RecipeGround() {
  for (auto& client : clients_)
    client->close();
}

std::map<std::string, int> RecipeGround::clients_by_member() const {
  std::map<std::string, int> counts;
  for (const auto& member : options_.members) {
    const auto url = fmt::format("nats://127.0.0.1:{}", testbed_->client_port(member));
    counts[member] =
        static_cast<int>(std::count_if(clients_.begin(), clients_.end(), [&](const auto& client) {
          return client->server() == url;
        }));
  }
  return counts;
}

RecipeOutcome RecipeGround::play() {
  RecipeOutcome outcome;
  outcome.recipe = recipe_.name;
  outcome.meaning = recipe_.meaning;
  const auto clock = base::system_clock();
  monitor::ProbeSettings settings;
  for (const auto& node : {"A", "B", "D", "C"})
    settings.servers.push_back(client_of(*testbed_, node));
  settings.rate = 100;
  settings.requests = 20;
  auto probe = monitor::TrafficProbe::start(settings, *clock);
  if (!probe) throw std::runtime_error(probe.error().what);
  const auto begin = std::chrono::steady_clock::now();
  recipe_.carry_out(*testbed_, options_);
  outcome.took = std::chrono::steady_clock::now() - begin;
  wait_until("every client is connected", [&] {
    outcome.clients = clients_by_member();
    return outcome.connected() == static_cast<int>(clients_.size());
  });
  outcome.traffic = (*probe)->finish();
  return outcome;
}

std::string table_of(const std::vector<RecipeOutcome>& outcomes) {
  std::string text =
      "| recipe | took | messages lost by ordinary clients, by careful ones | requests that "
      "failed, "
      "ordinary and careful | clients at the end, max/mean |\n|---|--:|--:|--:|---|\n";
  for (const auto& outcome : outcomes) {
    std::vector<std::string> counts;
    for (const auto& [member, count] : outcome.clients)
      counts.push_back(std::to_string(count));
    const auto& traffic = outcome.traffic;
    text += fmt::format("| {}: {} | {:.1f} s | {} and {} of {} | {} and {} of {} | {}: {:.2f} |\n",
                        outcome.recipe,
                        outcome.meaning,
                        outcome.took.count(),
                        traffic.plain.lost,
                        traffic.handover.lost,
                        traffic.confirmed,
                        traffic.plain_requests.failed,
                        traffic.handover_requests.failed,
                        traffic.plain_requests.sent + traffic.handover_requests.sent,
                        base::join(counts, "/"),
                        outcome.max_over_mean());
  }
  return text;
}

}  // namespace rehearsal
