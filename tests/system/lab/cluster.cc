// SPDX-License-Identifier: Apache-2.0
#include "tests/system/lab/cluster.h"

#include "base/files.h"
#include "base/process.h"
#include "base/text.h"
#include "cluster/io/http_monitoring_client.h"
#include "cluster/io/take_sample.h"
#include "cluster/snapshot_summary.h"
#include "run/journal.h"
#include "tests/project_paths.h"
#include "tests/support/eventually.h"

#include <algorithm>
#include <csignal>

#include <doctest/doctest.h>
#include <fmt/core.h>
#include <sys/wait.h>

namespace lab {

namespace {

namespace fs = std::filesystem;

using support::new_server;

const std::vector<std::string> kHosts = {"h1", "h2", "h3"};
const std::vector<std::string> kNames = {"A", "B", "C"};
constexpr const char* kPolicy =
    "policy: { drain: { duration: 30s, grace: 1s }, gates: { stable_for: 500ms, timeout: 90s } }\n";
constexpr const char* kProbe = "probe: { rate: 50, subscribers: 3, max_lost: 0, max_gap: 30s }\n";

std::string address(std::size_t at) {
  return fmt::format("10.78.0.{}", at + 1);
}

std::string config(std::size_t at) {
  std::vector<std::string> routes;
  for (std::size_t i = 0; i < kHosts.size(); ++i)
    routes.push_back(fmt::format("nats-route://{}:6222", address(i)));
  return fmt::format(
      "server_name: {0}\nlisten: {1}:4222\nhttp: {1}:8222\nlame_duck_duration: 30s\n"
      "lame_duck_grace_period: 1s\n"
      "cluster {{ name: hosts, listen: {1}:6222, routes: [ {2} ] }}\n",
      kNames[at],
      address(at),
      base::join(routes, ", "));
}

}  // namespace

Cluster::Cluster() : hosts_(static_cast<int>(kHosts.size())) {
  for (std::size_t i = 0; i < kHosts.size(); ++i) {
    on(i,
       fmt::format("cat >/etc/nats-server.conf <<'END'\n{}END\n"
                   "chown root:nats /etc/nats-server.conf && chmod 640 /etc/nats-server.conf && "
                   "rmdir /var/lib/natsctl && systemctl enable --now nats-server",
                   config(i)));
    owners_files_[i] = owners_files(i);
  }
  support::eventually("the mesh is full", [&] {
    for (std::size_t i = 0; i < kHosts.size(); ++i) {
      const auto sample = poll_now(i);
      if (cluster::route_peers(sample).size() + 1 < kHosts.size()) return false;
      ids_[i] = sample.varz ? sample.varz->server_id : "";
    }
    return true;
  });
}

pid_t Cluster::start(const std::vector<std::string>& argv) const {
  fs::remove(dir_ / "said.log");
  return *base::start_detached(
      {.argv = argv, .log = dir_ / "said.log", .directory = {}, .environment = {}});
}

CommandOutput Cluster::run(const std::vector<std::string>& argv) const {
  return end_of(start(argv));
}

pid_t Cluster::start_natsctl(const std::vector<std::string>& words) const {
  std::vector<std::string> argv = {
      support::in_build("natsctl"), "--verbose", "--state-dir", (dir_ / "state").string()};
  argv.insert(argv.end(), words.begin(), words.end());
  return start(argv);
}

CommandOutput Cluster::natsctl(const std::vector<std::string>& words) const {
  return end_of(start_natsctl(words));
}

pid_t Cluster::start_as_operator(const std::string& login,
                                 const std::vector<std::string>& words) const {
  std::vector<std::string> argv = {"natsctl"};
  argv.insert(argv.end(), words.begin(), words.end());
  return start_program_as_operator(login, argv);
}

pid_t Cluster::start_program_as_operator(const std::string& login,
                                         const std::vector<std::string>& words) const {
  return start(hosts_.as_operator(login, login, words));
}

std::vector<std::string> Cluster::over_ssh(const std::string& login) const {
  return {"--ssh", base::join(kHosts, ","), "--ssh-config", hosts_.dir() / login / "ssh_config"};
}

std::string Cluster::shared_binary() const {
  const auto copy = hosts_.dir() / "nats-server";
  fs::copy_file(new_server().binary, copy, fs::copy_options::skip_existing);
  return copy;
}

CommandOutput Cluster::end_of(pid_t program) const {
  int status = 0;
  ::waitpid(program, &status, 0);
  const auto text = base::read_file(dir_ / "said.log");
  return {WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status), text ? *text : ""};
}

CommandOutput Cluster::output() const {
  return {.text = base::read_or_empty(dir_ / "said.log")};
}

CommandOutput Cluster::discover(const std::vector<std::string>& where,
                                const std::string& file) const {
  std::vector<std::string> words = {"discover"};
  words.insert(words.end(), where.begin(), where.end());
  for (const auto& word : {std::string("--ssh-config"),
                           (hosts_.dir() / "ssh_config").string(),
                           std::string("--sudo"),
                           std::string("--to"),
                           new_server().version,
                           std::string("--binary"),
                           new_server().binary.string(),
                           std::string("-o"),
                           file})
    words.push_back(word);
  return natsctl(words);
}

void Cluster::write_discovered_plan() {
  const auto found = discover({"--ssh", base::join(kHosts, ",")}, plan());
  REQUIRE_MESSAGE(found.exit_code == 0, found.text);
  const auto text = *base::read_file(plan());
  dir_.file("plan.yaml", text.substr(0, text.find("\npolicy:")) + "\n" + kPolicy);
}

void Cluster::write_plan(Traffic traffic) {
  write_discovered_plan();
  auto text = *base::read_file(plan());
  text = text.substr(0, text.find("\ntemp_node:"));
  text = text.substr(0, text.find("\npolicy:"));
  const bool probed = traffic == Traffic::of_natsctl;
  text += fmt::format(
      "\ntemp_node: {{ use: {}, name: temp, copy_from: A, client: '10.78.0.254:4222', route: "
      "'10.78.0.254:6222', executor: {{ type: process, dir: {}/temp }} }}\n{}{}",
      probed ? "always" : "auto",
      dir_.path().string(),
      kPolicy,
      probed ? kProbe : "");
  dir_.file("plan.yaml", text);
}

std::size_t Cluster::wait_for_step(const std::string& action,
                                   std::size_t after,
                                   pid_t natsctl) const {
  std::size_t place = 0;
  support::eventually(
      action + " begins",
      [&] {
        if (::waitpid(natsctl, nullptr, WNOHANG) != 0)
          throw std::runtime_error("natsctl ended: " + output().text);
        std::vector<std::size_t> started;
        std::error_code none_yet;
        for (const auto& run : fs::directory_iterator(dir_ / "state/runs", none_yet)) {
          const auto events = run::load_journal(run.path() / "journal.jsonl");
          if (!events) continue;
          for (const auto& event : *events) {
            for (std::size_t i = 0; i < kNames.size(); ++i) {
              if (event.is<run::StepStarted>() && event.step == kNames[i] + "/" + action)
                started.push_back(i);
            }
          }
        }
        if (started.size() <= after) return false;
        place = started[after];
        return true;
      },
      std::chrono::minutes(3));
  return place;
}

void Cluster::lose_state() const {
  fs::remove_all(dir_ / "state");
}

std::size_t Cluster::size() const {
  return kHosts.size();
}

plan::Address Cluster::client(std::size_t at) const {
  return {address(at), 4222};
}

std::string Cluster::version(std::size_t at) const {
  const auto sample = poll_now(at);
  return sample.varz ? sample.varz->version : "";
}

bool Cluster::restarted(std::size_t at) const {
  const auto sample = poll_now(at);
  return sample.varz && sample.varz->server_id != ids_.at(at);
}

int Cluster::starts(std::size_t at) const {
  return std::stoi(on(at,
                      "journalctl -u nats-server -o cat | grep -c 'Version:  *" +
                          new_server().version + "' || true"));
}

std::string Cluster::on(std::size_t at, const std::string& line) const {
  return hosts_.on(kHosts[at], line);
}

void Cluster::cut_power(std::size_t at) const {
  hosts_.cut_power(kHosts[at]);
}

void Cluster::boot(std::size_t at) const {
  hosts_.boot(kHosts[at]);
}

void Cluster::check_upgraded() const {
  for (std::size_t i = 0; i < kHosts.size(); ++i) {
    CAPTURE(kHosts[i]);
    CHECK(version(i) == new_server().version);
    CHECK(restarted(i));
    CHECK(on(i, "systemctl is-active nats-server") == "active\n");
    CHECK(on(i, "pgrep -l ^restart/ || true") == "");
    CHECK(on(i, "ls -d /var/tmp/natsctl-* 2>/dev/null || true") == "");
  }
}

std::string Cluster::owners_files(std::size_t at) const {
  return on(at,
            "systemctl cat nats-server; cat /etc/nats-server.conf; ls -l /etc/nats-server.conf");
}

void Cluster::check_consistent(const std::string& version) const {
  for (std::size_t i = 0; i < kHosts.size(); ++i) {
    CAPTURE(kHosts[i]);
    CHECK(owners_files(i) == owners_files_.at(i));
    CHECK(on(i, "/usr/sbin/nats-server --version") == "nats-server: v" + version + "\n");
    CHECK(on(i, "find /usr/sbin/nats-server* /var/lib/natsctl ! -user root") == "");
    on(i, "systemctl restart nats-server");
    support::eventually("the server is back", [&] { return !this->version(i).empty(); });
    CHECK(this->version(i) == version);
  }
}

cluster::Sample Cluster::poll_now(std::size_t at) const {
  base::Clock* const clock = &base::current_clock();
  cluster::HttpMonitoringClient server({address(at), 8222});
  cluster::SampleHistory memory;
  return cluster::take_sample(server, kNames[at], memory, *clock);
}

}  // namespace lab
