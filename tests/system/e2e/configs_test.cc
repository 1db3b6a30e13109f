// SPDX-License-Identifier: Apache-2.0

// Typical configurations from the NATS documentation, the Helm chart, nsc, Compose projects and
// Debian's package. Each runs as a cluster of two real servers, whose environment has variables
// that natsctl's lacks.
#include "base/files.h"
#include "base/proc.h"
#include "base/process.h"
#include "base/text.h"
#include "nats/config_parser.h"
#include "nats/config_writer.h"
#include "tests/project_paths.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/support/jwt_issuer.h"
#include "tests/support/ports.h"
#include "tests/support/server_process.h"
#include "tests/support/wire.h"
#include "tests/system/e2e/deployments.h"

#include <csignal>
#include <future>
#include <map>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

namespace fs = std::filesystem;
using e2e::Deployment;
using e2e::kCluster;
using e2e::kListen;

struct Ports {
  int client = support::free_port();
  int route = support::free_port();
  int monitor = support::free_port();
};

std::string replaced(std::string text, const std::map<std::string, std::string>& words) {
  for (const auto& [word, value] : words) {
    for (auto at = text.find(word); at != std::string::npos;
         at = text.find(word, at + value.size()))
      text.replace(at, word.size(), value);
  }
  return text;
}

class Cluster {
 public:
  Cluster(const Deployment& deployment, const support::Release& release)
      : deployment_(deployment), release_(release) {
    start("A", a_, b_);
    start("B", b_, a_);
    dir_.file("plan.yaml", plan());
  }

  // Waits until both servers have read their configs and have a route to each other.
  void wait() const {
    support::eventually("routes", [&] {
      try {
        return support::http_get(a_.monitor, "/routez").json()["num_routes"].integer() > 0 &&
               support::http_get(b_.monitor, "/routez").json()["num_routes"].integer() > 0;
      } catch (const std::exception&) {
        return false;
      }
    });
  }

  ~Cluster() {
    if (has_temp_node_) natsctl({"down", dir_ / "plan.yaml"});
    for (const int pid : pids_) {
      ::kill(pid, SIGKILL);
      base::reap(pid);
    }
  }

  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;

  // Appends a line to the config of a running member, without a reload.
  void change(const std::string& line, const std::string& name) const {
    const auto file = name + "/nats.conf";
    dir_.file(file, *base::read_file(dir_ / file) + line);
  }

  base::CommandResult check() const {
    return natsctl({"check", "--playbook", "restart", dir_ / "plan.yaml"});
  }

  // Returns the first error; empty if there is none.
  std::string error() {
    wait();
    if (const auto changed = rewritten_config_error(); !changed.empty()) return changed;
    if (const auto result = check(); !result.ok()) return "check: " + result.output;
    has_temp_node_ = true;
    if (const auto result = natsctl({"add-temp-node", dir_ / "plan.yaml"}); !result.ok())
      return "add-temp-node: " + result.output;
    if (const auto refused = login_error(); !refused.empty()) return refused;
    const auto others = fs::perms::group_all | fs::perms::others_all;
    if ((fs::status(dir_ / "state/C").permissions() & others) != fs::perms::none)
      return "others may look for its secrets";
    const auto result = natsctl({"remove-temp-node", dir_ / "plan.yaml"});
    if (!result.ok()) return "remove-temp-node: " + result.output;
    has_temp_node_ = false;
    for (const auto* secret : {"C.conf", "accounts"}) {
      if (fs::exists(dir_ / "state/C" / secret)) return std::string(secret) + " is left";
    }
    return {};
  }

 private:
  std::string filled(const std::string& text,
                     const std::string& name,
                     const Ports& own,
                     const Ports& other) const {
    return jwt_issuer_.filled(replaced(text,
                                       {{"@name@", name},
                                        {"@client@", std::to_string(own.client)},
                                        {"@route@", std::to_string(own.route)},
                                        {"@monitor@", std::to_string(own.monitor)},
                                        {"@other@", std::to_string(other.route)}}));
  }

  std::vector<std::string> arguments(const std::string& name,
                                     const Ports& own,
                                     const Ports& other) const {
    std::vector<std::string> args;
    for (const auto& argument : deployment_.args)
      args.push_back(filled(argument, name, own, other));
    return args;
  }

  void start(const std::string& name, const Ports& own, const Ports& other) {
    const auto fill = [&](const std::string& text) { return filled(text, name, own, other); };
    for (const auto& [file, text] : deployment_.files)
      dir_.file(name + "/" + fill(file), fill(text));
    base::Detached server{.argv = {release_.binary.string()},
                          .log = dir_ / (name + ".log"),
                          .directory = dir_ / name,
                          .environment = std::vector<std::string>()};
    dir_.file(name + "/nats.conf", fill(deployment_.config));
    if (!deployment_.config.empty()) server.argv.emplace_back("--config=nats.conf");
    for (const auto& argument : arguments(name, own, other))
      server.argv.push_back(argument);
    for (const auto& [variable, value] : deployment_.environment)
      server.environment->push_back(variable + "=" + fill(value));
    const auto pid = base::start_detached(server);
    if (!pid) throw std::runtime_error(pid.error().what);
    pids_.push_back(*pid);
  }

  std::string node(const std::string& name, const Ports& own) const {
    return fmt::format("name: {}, client: 127.0.0.1:{}, route: 127.0.0.1:{}, monitor: 127.0.0.1:{}",
                       name,
                       own.client,
                       own.route,
                       own.monitor);
  }

  std::string member(const std::string& name, const Ports& own, const Ports& other) const {
    const auto config =
        deployment_.config.empty() ? "" : fmt::format(", config: {}/nats.conf", name);
    return fmt::format("  - {{ {}{}, args: {} }}\n",
                       node(name, own),
                       config,
                       base::Json(arguments(name, own, other)).dump());
  }

  std::string plan() const {
    return fmt::format(
        "apiVersion: natsctl/v1\nkind: ClusterPlan\ncluster: demo\n"
        "release: {{ version: {}, binary: {} }}\nnodes:\n{}{}"
        "temp_node: {{ use: always, {}, copy_from: A }}\n"
        "policy: {{ gates: {{ stable_for: 0s, timeout: 30s }} }}\n",
        release_.version,
        release_.binary.string(),
        member("A", a_, b_),
        member("B", b_, a_),
        node("C", c_));
  }

  base::CommandResult natsctl(const std::vector<std::string>& words) const {
    base::Command command{
        .argv = {support::in_build("natsctl"), "--verbose", "--state-dir", dir_ / "natsctl"},
        .timeout = std::chrono::minutes(1)};
    command.argv.insert(command.argv.end(), words.begin(), words.end());
    const auto outcome = base::run_command(command);
    return outcome ? *outcome : base::CommandResult{.status = -1, .output = outcome.error().what};
  }

  // Returns the newest server's digest of a config, or its error message.
  std::string digest(const std::string& file) const {
    base::Command command{.argv = {"/usr/bin/env",
                                   "-C",
                                   dir_ / "A",
                                   support::Release::real("newest").binary.string(),
                                   "-t",
                                   "-c",
                                   file}};
    for (const auto& [name, value] : deployment_.environment)
      command.environment.emplace_back(name, filled(value, "A", a_, b_));
    const auto outcome = base::run_command(command);
    if (!outcome) return outcome.error().what;
    const auto at = outcome->output.find("(sha256");
    return at == std::string::npos ? outcome->output : outcome->output.substr(at);
  }

  // Parses and rewrites the config, and checks that it has the same meaning for nats-server.
  std::string rewritten_config_error() const {
    if (deployment_.config.empty()) return {};
    const auto variable = [&](const std::string& name) {
      const auto at = deployment_.environment.find(name);
      return at == deployment_.environment.end() ? std::optional<std::string>()
                                                 : filled(at->second, "A", a_, b_);
    };
    const auto config = nats::read_config(dir_ / "A/nats.conf", variable);
    if (!config) return config.error().what;
    dir_.file("A/again.conf", nats::write_config(*config));
    const auto first = digest("nats.conf");
    const auto again = digest("again.conf");
    return first == again ? "" : fmt::format("{}, and written again {}", first, again);
  }

  std::string login_error() const {
    try {
      support::Wire client(c_.client);
      const auto nonce = client.info()["nonce"].text();
      client.send("CONNECT " + jwt_issuer_.filled(deployment_.connect, nonce));
      client.send("PING");
      const auto answer = client.line();
      return answer == "PONG" ? "" : "the temporary server says " + answer;
    } catch (const std::exception& failure) {
      return failure.what();
    }
  }

  const Deployment& deployment_;
  const support::Release& release_;
  support::JwtIssuer jwt_issuer_ = e2e::operator_and_accounts();
  support::TempDir dir_;
  Ports a_;
  Ports b_;
  Ports c_;
  std::vector<int> pids_;
  bool has_temp_node_ = false;
};

}  // namespace

TEST_SUITE_BEGIN("e2e: typical configurations");

TEST_CASE(
    "slow: a restart passes check, and the temporary node admits the same clients as the members") {
  const auto release = support::Release::real("2.10");
  const auto all = e2e::deployments();
  std::vector<std::unique_ptr<Cluster>> clusters;
  for (const auto& deployment : all)
    clusters.push_back(std::make_unique<Cluster>(deployment, release));
  constexpr std::size_t kAtOnce = 3;  // more would starve each other, and other tests
  std::vector<std::future<std::string>> errors;
  for (std::size_t i = 0; i < all.size(); ++i) {
    while (errors.size() < std::min(i + kAtOnce, all.size()))
      errors.push_back(
          std::async(std::launch::async, &Cluster::error, clusters[errors.size()].get()));
    CAPTURE(all[i].title);
    CHECK(errors[i].get() == "");
  }
}

TEST_CASE("a missing or invalid environment variable is reported without leaking values") {
  const auto release = support::Release::real("2.10");
  const Deployment deployment{
      .title = {},
      .config = kListen + kCluster + "authorization { user: app, password: $APP_PASSWORD }\n",
      .environment = {{"APP_PASSWORD", "s3cret"}, {"UNQUOTED", "blue giraffe"}}};
  const Cluster cluster(deployment, release);
  cluster.wait();
  cluster.change("server_name: $PATH_OF_NOBODY\n", "A");
  cluster.change("server_name: $UNQUOTED\n", "B");
  const auto result = cluster.check();
  CAPTURE(result.output);
  CHECK(result.status == 3);
  CHECK(support::problem_ids(result.output) == support::Ids{"config-unreadable"});
  CHECK(result.output.find("PATH_OF_NOBODY") != std::string::npos);
  CHECK(result.output.find("UNQUOTED") != std::string::npos);
  for (const auto* secret : {"s3cret", "blue", "giraffe", "got 'g'"})
    CHECK(result.output.find(secret) == std::string::npos);
}

TEST_SUITE_END();
