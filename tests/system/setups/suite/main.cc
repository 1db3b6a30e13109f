// SPDX-License-Identifier: Apache-2.0

// `make test-long SUITE=setups`; see ../README.md. The program runs itself once for each setup, in
// new namespaces, with the command and the setup's options as arguments.
#define DOCTEST_CONFIG_IMPLEMENT  // for the shared test utilities
#include "base/environment.h"
#include "base/files.h"
#include "base/process.h"
#include "base/shell.h"
#include "base/text.h"
#include "base/workers.h"
#include "release/release_download.h"
#include "tests/project_paths.h"
#include "tests/support/environment.h"
#include "tests/support/server_process.h"
#include "tests/system/setups/shell.h"
#include "tests/system/setups/suite/trial.h"

#include <algorithm>
#include <thread>

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <unistd.h>

namespace setups {

namespace {

namespace fs = std::filesystem;
using base::environment_variable;

struct Job {
  std::string number;
  Setup setup;
  std::string command;
};

// Each setup gets the command that its platform has run least often, and that applies to it.
std::vector<Job> plan_jobs(unsigned seed, const std::string& platform) {
  auto commands = commands_in_rotation();
  std::map<std::string, Words> queues;
  std::vector<Job> jobs;
  for (const auto& setup : cover_pairs(seed, platform)) {
    std::rotate(commands.begin(), commands.begin() + seed % commands.size(), commands.end());
    auto& queue = queues.try_emplace(setup["platform"], commands).first->second;
    const auto next = std::ranges::find_if(
        queue, [&](const std::string& command) { return applies_to(command, setup); });
    jobs.push_back({std::to_string(jobs.size() + 1), setup, *next});
    std::rotate(next, next + 1, queue.end());
  }
  return jobs;
}

fs::path find_or_download(const std::string& version) {
  for (const auto& installed : support::Release::installed()) {
    if (installed.version == version) return installed.binary;
  }
  const auto downloaded = release::fetch_release(version, release::this_platform());
  if (!downloaded) throw std::runtime_error(downloaded.error().what);
  return downloaded->file;
}

// Copies the binaries to where the operator of each setup can read them.
void copy_binaries(const std::vector<Job>& jobs, const fs::path& directory) {
  const auto install = [&](const std::string& from, const std::string& name) {
    if (!fs::exists(directory / name))
      shell(base::shell_line({"install", "-D", from, directory / name}));
  };
  const auto natsctl = environment_variable("NATSCTL");
  install(natsctl.empty() ? support::in_build("natsctl") : natsctl, "natsctl");
  for (const auto& job : jobs) {
    for (const auto& version : {job.setup.old_version(), job.setup.new_version()})
      install(find_or_download(version), version + "/nats-server");
    if (!job.setup.has_containers()) continue;
    const auto script = support::in_project("tests/system/containers/get-compose");
    install(std::string(base::trim(shell(base::shell_word(script)))), "docker-compose");
  }
}

// Returns whether the setup has passed. Its processes end with its PID namespace, in which the
// shell reaps the servers that natsctl has stopped.
bool run_job(const Job& job, const fs::path& directory) {
  const auto home = directory / job.number;
  const auto log = home.string() + ".log";
  fs::create_directory(home);
  auto argv = base::split(
      "setpriv --pdeathsig KILL unshare --net --mount --pid --fork --kill-child --mount-proc", ' ');
  argv.insert(argv.end(), {"bash", "-c", R"(cd "$0" && "$@" >"$0.log"; exit $?)", home});
  argv.insert(argv.end(), {directory / "setups", job.command});
  std::ranges::copy(job.setup.options(), std::back_inserter(argv));

  const auto start = std::chrono::steady_clock::now();
  const auto result = base::run_command({argv, std::chrono::minutes(20), {{"TMPDIR", "/var/tmp"}}});
  const bool has_passed = result && result->ok();
  fmt::print("{:>2} {} {:>3}s  {}  {}\n{}",
             job.number,
             has_passed ? "passed" : "FAILED",
             (std::chrono::steady_clock::now() - start) / std::chrono::seconds(1),
             job.command,
             base::join(job.setup.options(), " "),
             has_passed ? ""
             : result   ? result->output
                        : result.error().what + "\n");
  std::fflush(stdout);
  fs::remove_all(home.string() + ".tmp");
  if (has_passed) fs::remove_all(home);
  return has_passed;
}

int run_suite() {
  const unsigned seed = support::number_from("SEED", 1);
  const auto platform = environment_variable("PLATFORM");
  auto jobs = plan_jobs(seed, platform);
  if (const auto only = environment_variable("ONLY"); !only.empty()) {
    std::erase_if(jobs, [&](const Job& job) {
      return std::ranges::count(base::split(only, ','), job.number) == 0;
    });
    if (jobs.empty()) throw std::runtime_error("ONLY=" + only + " selects no setup");
  }
  if (::geteuid() != 0) throw std::runtime_error("the suite needs root, to create namespaces");

  const fs::path directory = base::trim(shell("mktemp -d /tmp/natsctl-setups-XXXXXX"));
  fs::permissions(directory, fs::perms(0755));
  fs::copy_file("/proc/self/exe", directory / "setups");
  copy_binaries(jobs, directory);
  fmt::print("seed {}: {} setups in {}\n", seed, jobs.size(), directory.string());
  std::fflush(stdout);
  // Setups mostly wait.
  const auto at_once = support::number_from("JOBS", 3 * std::thread::hardware_concurrency());
  const auto passed = base::map_concurrently(
      jobs, at_once, [&](const Job& job) { return run_job(job, directory); });

  Words failed;
  for (std::size_t at = 0; at < jobs.size(); ++at) {
    if (!passed[at]) failed.push_back(jobs[at].number);
  }
  fmt::print("{} of {} setups passed\n", jobs.size() - failed.size(), jobs.size());
  for (const auto& number : failed)
    fmt::print("\n==== {}\n{}", number, base::read_or_empty(directory / (number + ".log")));
  if (failed.empty()) {
    if (environment_variable("KEEP").empty()) fs::remove_all(directory);
    return 0;
  }
  fmt::print(
      "{} of {} setups failed; their files are in {}. To repeat them:\n"
      "  make test-long SUITE=setups SEED={}{} ONLY={}\n",
      failed.size(),
      jobs.size(),
      directory.string(),
      seed,
      platform.empty() ? "" : " PLATFORM=" + platform,
      base::join(failed, ","));
  return 1;
}

int run_setup(const std::string& command, const Words& options) {
  Words failures;
  try {
    failures = try_setup(Setup(options), command);
  } catch (const std::exception& failure) {
    failures = {std::string("the setup did not start: ") + failure.what()};
  }
  for (const auto& failure : failures)
    fmt::print(stderr, "     {}\n", failure);
  return failures.empty() ? 0 : 1;
}

}  // namespace

}  // namespace setups

int main(int argc, char** argv) {
  try {
    // Outside of its namespaces, a setup would change the host's network and mounts.
    if (argc > 1 && ::getppid() == 1 && std::filesystem::exists("../setups"))
      return setups::run_setup(argv[1], {argv + 2, argv + argc});
    if (argc > 1) throw std::runtime_error("takes no arguments; see tests/system/setups/README.md");
    return setups::run_suite();
  } catch (const std::exception& failure) {
    fmt::print(stderr, "setups: {}\n", failure.what());
    return 2;
  }
}
