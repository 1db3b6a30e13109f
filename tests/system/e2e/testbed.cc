// SPDX-License-Identifier: Apache-2.0
#include "tests/system/e2e/testbed.h"

#include "base/environment.h"
#include "base/files.h"
#include "base/proc.h"
#include "base/text.h"
#include "base/yaml_writer.h"
#include "net/listeners.h"
#include "tests/project_paths.h"
#include "tests/support/eventually.h"
#include "tests/support/ports.h"
#include "tests/support/setup.h"
#include "tests/support/wire.h"

#include <algorithm>
#include <atomic>
#include <csignal>
#include <iterator>
#include <set>
#include <stdexcept>
#include <utility>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

namespace e2e {

namespace {

namespace fs = std::filesystem;

std::vector<char*> pointers(std::vector<std::string>& words) {
  std::vector<char*> result;
  for (auto& word : words)
    result.push_back(word.data());
  result.push_back(nullptr);
  return result;
}

double seconds_of(const timeval& time) {
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
}

int exit_code_of(int status) {
  return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

}  // namespace

NatsctlProcess::~NatsctlProcess() {
  if (exit_code_) return;
  ::kill(pid_, SIGKILL);
  ::waitpid(pid_, nullptr, 0);
}

void NatsctlProcess::signal(int number) const {
  if (!exit_code_) ::kill(pid_, number);
}

bool NatsctlProcess::ended() {
  int status = 0;
  rusage used{};
  if (!exit_code_ && ::wait4(pid_, &status, WNOHANG, &used) == pid_) {
    exit_code_ = exit_code_of(status);
    cost_ = {.cpu_seconds = seconds_of(used.ru_utime) + seconds_of(used.ru_stime),
             .peak_mib = static_cast<double>(used.ru_maxrss) / 1024};
  }
  return exit_code_.has_value();
}

void NatsctlProcess::wait_until_suspended() {
  int status = 0;
  ::waitpid(pid_, &status, WUNTRACED);
  if (WIFSTOPPED(status)) return;
  exit_code_ = exit_code_of(status);
  throw std::runtime_error("natsctl was not suspended: " + base::read_or_empty(log_));
}

CommandOutput NatsctlProcess::wait(std::chrono::seconds timeout) {
  support::eventually("natsctl ends", [&] { return ended(); }, timeout);
  const auto text = base::read_file(log_);
  return {*exit_code_, text ? *text : ""};
}

Testbed::Testbed(TestbedOptions options) : options_(std::move(options)) {
  auto nodes = options_.members;
  nodes.emplace_back("C");
  for (const auto& node : nodes)
    std::generate_n(std::back_inserter(ports_[node]), 5, support::free_port);
  write_configs();
  dir_.file("before.yaml", plan_text(options_.from));
  dir_.file("plan.yaml", plan_text(options_.to));
}

Testbed::~Testbed() {
  // A test may have broken either plan. Both identify the running servers by the same ports and
  // directories.
  if (natsctl({"down", before()}).exit_code == 0) return;
  std::fprintf(stderr, "%s\n", natsctl({"down", plan()}).text.c_str());
  // natsctl refuses to stop a server that it cannot identify. The config shows that it is ours.
  for (const auto& node : options_.members) {
    const auto pid = net::listener_on({"127.0.0.1", client_port(node)});
    if (pid && std::ranges::count(base::read_command_line(*pid), path(node + ".conf").string()) > 0)
      ::kill(*pid, SIGKILL);
  }
}

std::string two_accounts(const std::string& more) {
  return "accounts { SYS { users = [ { user: sys, password: sesame } ] }\n"
         "           APP { " +
         more +
         "users = [ { user: app, password: app } ] } }\n"
         "system_account: SYS\nno_auth_user: app\n";
}

bool Testbed::is_leaf(const std::string& node) const {
  return node != "C" && !options_.clusters.empty() && !options_.clusters.contains(node);
}

// Returns "nats://127.0.0.1:1, nats://127.0.0.1:2", each URL in quotes.
std::string Testbed::urls_of(const std::string& cluster,
                             const std::string& scheme,
                             std::size_t port) const {
  std::vector<std::string> urls;
  for (const auto& [member, its] : options_.clusters) {
    if (its == cluster)
      urls.push_back(fmt::format("\"{}127.0.0.1:{}\"", scheme, ports_.at(member)[port]));
  }
  return base::join(urls, ", ");
}

// Returns the config of gateways between the clusters, and of leaf nodes to the first one.
std::string Testbed::links_of(const std::string& node) const {
  const auto& first = options_.clusters.at(options_.members.front());
  if (is_leaf(node)) {
    return fmt::format("leafnodes {{ remotes: [ {{ urls: [ {} ], account: APP }} ] }}\n",
                       urls_of(first, "nats-leaf://app:app@", 4));
  }
  std::set<std::string> names;
  for (const auto& [member, cluster] : options_.clusters)
    names.insert(cluster);
  std::vector<std::string> gateways;
  for (const auto& name : names)
    gateways.push_back(
        fmt::format("{{ name: {}, urls: [ {} ] }}", name, urls_of(name, "nats://", 3)));
  return fmt::format(
      "gateway {{ name: {}, listen: \"127.0.0.1:{}\", gateways: [ {} ], {} }}\n"
      "leafnodes {{ listen: \"127.0.0.1:{}\" }}\n",
      options_.clusters.at(node),
      ports_.at(node)[3],
      base::join(gateways, ", "),
      options_.gateways,
      ports_.at(node)[4]);
}

std::string Testbed::config_of(const std::string& node) const {
  const auto& ports = ports_.at(node);
  const bool joined = !options_.clusters.empty();
  std::string routes;
  for (const auto& other : options_.members) {
    if (joined && (is_leaf(other) || is_leaf(node) ||
                   options_.clusters.at(other) != options_.clusters.at(node)))
      continue;
    const bool named =
        options_.routes == TestbedOptions::Routes::all_to_all || other == options_.members.front();
    if (named && (options_.routes == TestbedOptions::Routes::all_to_all || other != node)) {
      routes +=
          fmt::format("{}\"nats://127.0.0.1:{}\"", routes.empty() ? "" : ", ", ports_.at(other)[1]);
    }
  }
  const auto store = options_.jetstream ? fmt::format("jetstream {{ store_dir: \"{}\"{} }}\n",
                                                      (dir_ / ("jetstream/" + node)).string(),
                                                      is_leaf(node) ? ", domain: leaf" : "")
                                        : std::string();
  const auto monitor =
      options_.monitored ? fmt::format("http: \"127.0.0.1:{}\"\n", ports[2]) : std::string();
  const auto cluster =
      fmt::format("cluster {{ name: {}, listen: \"127.0.0.1:{}\", routes: [ {} ], {} }}\n",
                  joined && !is_leaf(node) ? options_.clusters.at(node) : "demo",
                  ports[1],
                  routes,
                  options_.cluster);
  return store + monitor +
         fmt::format(
             "server_name: {}\nlisten: \"127.0.0.1:{}\"\n"
             "lame_duck_duration: \"30s\"\nlame_duck_grace_period: \"{}\"\n{}\n",
             node,
             ports[0],
             options_.grace,
             options_.users) +
         (is_leaf(node) ? "" : cluster) + (joined ? links_of(node) : "");
}

void Testbed::write_configs() const {
  for (const auto& node : options_.members)
    dir_.file(node + ".conf", config_of(node));
}

std::string Testbed::plan_text(const support::Release& release) const {
  auto text = fmt::format(
      "apiVersion: natsctl/v1\nkind: ClusterPlan\ncluster: demo\n"
      "release: {{ version: {}, binary: {} }}\nnodes:\n",
      release.version,
      release.binary.string());
  const auto addresses = [&](const std::string& node) {
    const auto& ports = ports_.at(node);
    auto fields = fmt::format("name: {}, client: 127.0.0.1:{}", node, ports[0]);
    if (!is_leaf(node)) fields += fmt::format(", route: 127.0.0.1:{}", ports[1]);
    if (options_.monitored) fields += fmt::format(", monitor: 127.0.0.1:{}", ports[2]);
    return fields;
  };
  for (const auto& node : options_.members) {
    const auto cluster = options_.clusters.empty() ? ""
                         : is_leaf(node)           ? ", cluster: " + node
                                                   : ", cluster: " + options_.clusters.at(node);
    text += fmt::format("  - {{ {}, config: {}.conf{} }}\n", addresses(node), node, cluster);
  }
  const auto binary = options_.temp_binary.empty() ? "" : ", binary: " + options_.temp_binary;
  text += fmt::format("temp_node: {{ use: {}, {}, copy_from: {}{} }}\n",
                      options_.clusters.empty() ? "always" : "never",
                      addresses("C"),
                      options_.members.front(),
                      binary);
  text += fmt::format(
      "policy: {{ {}drain: {{ duration: 30s, grace: {} }}, "
      "gates: {{ stable_for: {}, timeout: {} }} }}\n",
      options_.accepted.empty() ? "" : "accept: " + base::yaml_list(options_.accepted) + ", ",
      options_.grace,
      options_.stable_for,
      options_.gate_timeout);
  return text + options_.plan;
}

std::unique_ptr<NatsctlProcess> Testbed::start_natsctl(const std::vector<std::string>& words,
                                                       int output) const {
  static std::atomic<int> number = 0;
  const auto log = dir_ / fmt::format("natsctl-{}.log", ++number);
  std::vector<std::string> command = {support::in_build("natsctl"), "--verbose"};
  if (const auto other = base::environment_variable("BENCH_NATSCTL"); !other.empty())
    command.front() = other;
  if (std::find(words.begin(), words.end(), "--state-dir") == words.end()) {
    command.insert(command.end(), {"--state-dir", dir_ / "natsctl-state"});
  }
  command.insert(command.end(), words.begin(), words.end());
  auto arguments = pointers(command);
  const int out = ::open(log.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  const int in = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
  const pid_t parent = ::getpid();
  const pid_t pid = ::fork();
  if (pid == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != parent) ::_exit(127);
    if (!kill_at_.empty()) {
      ::setenv("NATSCTL_TEST_KILL", kill_at_.c_str(), 1);
      ::setenv("LD_PRELOAD", support::in_build("tests/system/e2e/kill_at.so").c_str(), 1);
    }
    ::dup2(in, STDIN_FILENO);
    ::dup2(output < 0 ? out : output, STDOUT_FILENO);
    ::dup2(out, STDERR_FILENO);
    ::execv(arguments[0], arguments.data());
    ::_exit(127);
  }
  ::close(out);
  ::close(in);
  return std::make_unique<NatsctlProcess>(pid, log);
}

CommandOutput Testbed::natsctl(const std::vector<std::string>& words) const {
  return start_natsctl(words)->wait();
}

support::TerminalProcess Testbed::natsctl_on_terminal(std::vector<std::string> words) const {
  words.insert(words.begin(),
               {support::in_build("natsctl"), "--state-dir", dir_ / "natsctl-state"});
  return support::TerminalProcess(std::move(words));
}

void Testbed::up() const {
  std::optional<support::Setup> setup;
  if (!options_.from.bundled) setup.emplace();
  const auto output = natsctl({"up", before()});
  if (output.exit_code != 0) throw std::runtime_error("natsctl up: " + output.text);
}

void Testbed::wait_for_stable_meta_group() const {
  constexpr auto kStableFor = std::chrono::seconds(2);
  const auto agreed_leader = [&]() -> std::string {
    std::set<std::string> leaders;
    for (const auto& node : options_.members) {
      if (!answers(node)) return {};
      const auto jsz = support::http_get(monitor_port(node), "/jsz").json();
      const auto leader = jsz["meta_cluster"]["leader"].text();
      leaders.insert(leader);
      for (const auto& peer : jsz["meta_cluster"]["replicas"].items()) {
        if (node == leader && !peer["current"].boolean()) return {};
      }
    }
    return leaders.size() == 1 ? *leaders.begin() : "";
  };
  std::string leader;
  auto since = std::chrono::steady_clock::now();
  const auto is_stable = [&] {
    const auto previous = std::exchange(leader, agreed_leader());
    const auto now = std::chrono::steady_clock::now();
    if (leader.empty() || leader != previous) since = now;
    return now - since >= kStableFor;
  };
  support::eventually("the meta group is stable", is_stable, std::chrono::seconds(60));
}

void Testbed::change_plan(const std::string& from, const std::string& to) const {
  auto text = *base::read_file(plan());
  const auto at = text.find(from);
  if (at == std::string::npos) throw std::runtime_error("the plan does not say '" + from + "'");
  dir_.file("plan.yaml", text.replace(at, from.size(), to));
}

void Testbed::accept(const std::vector<std::string>& risks) const {
  if (base::read_file(plan())->find(" accept: [") == std::string::npos)
    return change_plan("policy: {", "policy: { accept: " + base::yaml_list(risks) + ",");
  for (const auto& risk : risks)
    change_plan(" accept: [", " accept: ['" + risk + "', ");
}

std::string Testbed::urls() const {
  std::vector<std::string> urls;
  for (const auto& node : options_.members)
    urls.push_back(fmt::format("nats://127.0.0.1:{}", client_port(node)));
  return base::join(urls, ",");
}

base::Json Testbed::varz(const std::string& node) const {
  try {
    return support::http_get(ports_.at(node)[2], "/varz").json();
  } catch (const std::exception&) {
    return {};
  }
}

pid_t Testbed::pid_of(const std::string& node) const {
  const pid_t pid = std::stoi(*base::read_file(path("state/" + node + "/server")));
  if (pid <= 1) throw std::runtime_error(node + ": its record names no process");
  return pid;
}

std::map<std::string, std::string> Testbed::server_ids() const {
  std::map<std::string, std::string> ids;
  for (const auto& node : options_.members)
    ids[node] = varz(node)["server_id"].text();
  return ids;
}

int Testbed::starts(const std::string& node, const std::string& version) const {
  int count = 0;
  // A server writes to the same file as its predecessor.
  for (const auto& file : {dir_ / ("state/" + node + "/server.log"), manual_log(node)}) {
    const auto log = base::read_file(file);
    for (const auto& line : base::split(log ? *log : "", '\n')) {
      if (line.find("Version:") != std::string::npos && line.find(version) != std::string::npos)
        ++count;
    }
  }
  // A start of 2.10 can hit a defect of the server, for which natsctl restarts it and says so (I13).
  if (!version.starts_with("2.10.")) return count;
  const auto journal = base::read_or_empty(newest_run() / "journal.jsonl");
  const auto note = "restarted " + node + " again because the JetStream meta leader";
  for (auto at = journal.find(note); at != std::string::npos; at = journal.find(note, at + 1))
    --count;
  return count;
}

void Testbed::manual_start(const std::string& node, const fs::path& program) const {
  const std::string config = path(node + ".conf");
  const std::string log = manual_log(node);
  const pid_t pid = ::fork();
  if (pid < 0) throw std::runtime_error("no further process");
  if (pid > 0) {
    ::waitpid(pid, nullptr, 0);
    return;
  }
  if (::fork() != 0) ::_exit(0);  // daemonized, like a real server
  const int out = ::open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600);
  ::dup2(out, STDOUT_FILENO);
  ::dup2(out, STDERR_FILENO);
  ::execl(program.c_str(), program.c_str(), "-c", config.c_str(), nullptr);
  ::_exit(127);
}

fs::path Testbed::newest_run() const {
  std::vector<fs::path> runs;
  std::error_code failure;
  for (const auto& run : fs::directory_iterator(dir_ / "natsctl-state/runs", failure))
    runs.push_back(run.path());
  return runs.empty() ? fs::path() : *std::max_element(runs.begin(), runs.end());
}

std::size_t Testbed::journal_lines() const {
  const auto run = newest_run();
  const auto text = base::read_file(run / "journal.jsonl");
  if (run.empty() || !text) return 0;
  const auto lines = base::split(*text, '\n');
  return static_cast<std::size_t>(std::ranges::count_if(lines, [](const std::string& line) {
    return !line.empty() && line.find(R"("event":"cluster_sampled")") == std::string::npos;
  }));
}

std::string Testbed::kept() const {
  const auto state = dir_ / "state";
  std::vector<std::string> lines;
  std::error_code failure;
  for (const auto& entry : fs::recursive_directory_iterator(state, failure)) {
    auto line = entry.path().lexically_relative(state).string();
    if (entry.is_symlink()) line += " -> " + fs::read_symlink(entry.path()).string();
    lines.push_back(std::move(line));
  }
  std::sort(lines.begin(), lines.end());
  return base::join(lines, "\n");
}

std::string fake_server_binary(const Testbed& testbed,
                               const std::string& version,
                               const std::string& instead) {
  const auto file = testbed.file(
      "false-server",
      fmt::format("#!/bin/sh\n"
                  "case \"$1\" in -v|--version|-version) echo nats-server: v{}; exit 0;; esac\n"
                  "for word; do [ \"$word\" = -t ] && exit 0; done\n{}\n",
                  version,
                  instead));
  ::chmod(file.c_str(), 0755);
  return file;
}

}  // namespace e2e
