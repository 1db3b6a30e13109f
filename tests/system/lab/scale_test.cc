// SPDX-License-Identifier: Apache-2.0

// Compares the cost of many ssh hosts with that of four. NATSCTL_TEST_HOSTS=200 tests the supported
// maximum, which uses two processors for a minute.
#include "base/files.h"
#include "base/process.h"
#include "tests/project_paths.h"
#include "tests/support/environment.h"
#include "tests/support/server_process.h"

#include <stdexcept>

#include <doctest/doctest.h>
#include <fmt/core.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

namespace {

constexpr int kFew = 4;
constexpr int kMany = 50;
constexpr double kLate = 0.5;  // seconds that a host takes for each command

struct Cost {
  double seconds = 0;
  double peak_mib = 0;
  int exit_code = -1;
  std::string result;
};

// Hosts of the script tests/system/lab/fleet; the destructor removes them.
class Fleet {
 public:
  explicit Fleet(int count) : id_(fmt::format("natsctl-fleet-{}", ::getpid())) {
    try {
      script({"up",
              std::to_string(count),
              support::Release::broker().binary.string(),
              std::to_string(kLate)});
    } catch (...) {
      script({"down"});
      throw;
    }
  }

  ~Fleet() {
    try {
      script({"down"});
    } catch (const std::exception& failed) {
      std::fprintf(stderr, "%s\n", failed.what());
    }
  }

  Fleet(const Fleet&) = delete;
  Fleet& operator=(const Fleet&) = delete;

  // Checks the first `count` hosts from their network. `ip netns exec` and `env` exec natsctl, so
  // the kernel reports natsctl's memory, not that of ssh.
  Cost measure_check(int count) const {
    const auto started = std::chrono::steady_clock::now();
    const int pid = *base::start_detached({.argv = {"ip",
                                                    "netns",
                                                    "exec",
                                                    id_,
                                                    "env",
                                                    "XDG_RUNTIME_DIR=" + dir().string(),
                                                    support::in_build("natsctl"),
                                                    "check",
                                                    plan_of(count).string()},
                                           .log = dir() / "said",
                                           .directory = {},
                                           .environment = {}});
    int status = 0;
    rusage used{};
    ::wait4(pid, &status, 0, &used);
    const std::chrono::duration<double> took = std::chrono::steady_clock::now() - started;
    return {took.count(),
            static_cast<double>(used.ru_maxrss) / 1024,
            WEXITSTATUS(status),
            *base::read_file(dir() / "said")};
  }

 private:
  std::filesystem::path dir() const { return "/tmp/" + id_; }

  std::filesystem::path plan_of(int count) const {
    const auto release = support::Release::broker_next();
    const auto nodes = *base::read_file(dir() / "nodes");
    std::size_t end = 0;
    for (int i = 0; i < count; ++i)
      end = nodes.find('\n', end) + 1;
    const auto text = fmt::format(
        "apiVersion: natsctl/v1\nkind: ClusterPlan\ncluster: N1\n"
        "release: {{ version: {}, binary: {} }}\n"
        "defaults: {{ executor: {{ type: ssh, ssh_config: {}/ssh_config }} }}\n"
        "policy: {{ accept: [single-server] }}\nnodes:\n{}",
        release.version,
        release.binary.string(),
        dir().string(),
        nodes.substr(0, end));
    auto plan = dir() / fmt::format("plan-{}.yaml", count);
    if (!base::write_file(plan, text)) throw std::runtime_error(plan.string() + " is not written");
    return plan;
  }

  void script(const std::vector<std::string>& words) const {
    base::Command command{{support::in_project("tests/system/lab/fleet")}, std::chrono::minutes(2)};
    command.argv.insert(command.argv.end(), words.begin(), words.end());
    command.environment = {{"FLEET_ID", id_}, {"FLEET_DIR", dir().string()}};
    const auto outcome = base::run_command(command);
    if (!outcome) throw std::runtime_error(outcome.error().what);
    if (!outcome->ok()) throw std::runtime_error("fleet " + words.front() + ": " + outcome->output);
  }

  std::string id_;
};

}  // namespace

TEST_SUITE("rehearsal: hosts behind ssh") {
  TEST_CASE("many hosts are checked in parallel, within 100 MiB of memory") {
    const int max_hosts = static_cast<int>(support::number_from("NATSCTL_TEST_HOSTS", kMany));
    const Fleet fleet(max_hosts);
    const auto few = fleet.measure_check(kFew);
    const auto many = fleet.measure_check(max_hosts);
    MESSAGE(fmt::format("{} hosts: {:.1f} s, {:.0f} MiB; {} hosts: {:.1f} s, {:.0f} MiB",
                        kFew,
                        few.seconds,
                        few.peak_mib,
                        max_hosts,
                        many.seconds,
                        many.peak_mib));
    CHECK_MESSAGE(few.exit_code == 0, few.result);
    CHECK_MESSAGE(many.exit_code == 0, many.result.substr(0, 3000));
    CHECK(many.peak_mib < 100);
    // A few hosts in parallel take as long as one; all hosts in sequence would take `max_hosts` times as
    // long. The limit is only a fifth of that, because both ends share the local processors.
    CHECK(many.seconds < few.seconds * max_hosts / 5);
  }
}
