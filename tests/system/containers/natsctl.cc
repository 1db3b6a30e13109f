// SPDX-License-Identifier: Apache-2.0
#include "tests/system/containers/natsctl.h"

#include "base/files.h"
#include "base/process.h"

#include <csignal>
#include <utility>

#include <doctest/doctest.h>
#include <sys/wait.h>

namespace containers {

Natsctl::~Natsctl() {
  if (pid_ != 0) kill();
}

void Natsctl::become_ordinary_user(const std::filesystem::path& socket) {
  const auto home = (dir_ / "").string();
  // The user may have no access to the build directory.
  std::filesystem::copy_file(program_, dir_ / "natsctl");
  program_ = dir_ / "natsctl";
  std::filesystem::permissions(socket, std::filesystem::perms::all);
  const auto given = base::run_command({{"chown", "-R", "nobody:", home}});
  REQUIRE((given && given->ok()));
  as_user_ = {
      "/usr/bin/setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups", "env", "-i"};
  as_user_.insert(as_user_.end(),
                  {"--chdir=" + home,
                   "HOME=" + home,
                   "PATH=/usr/bin:/bin",
                   "LANG=C.UTF-8",
                   "DOCKER_HOST=unix://" + socket.string()});
}

std::vector<std::string> Natsctl::command(const std::vector<std::string>& words) const {
  std::vector<std::string> argv = {program_, "--verbose", "--state-dir", (dir_ / "state").string()};
  argv.insert(argv.end(), words.begin(), words.end());
  return argv;
}

void Natsctl::start(const std::vector<std::string>& words) {
  start_program(command(words));
}

void Natsctl::run_until(const std::string& record, const std::vector<std::string>& words) {
  const auto library = dir_ / "kill_at.so";
  std::filesystem::copy_file(support::in_build("tests/system/e2e/kill_at.so"),
                             library,
                             std::filesystem::copy_options::skip_existing);
  auto argv = command(words);
  argv.insert(argv.begin(),
              {"/usr/bin/env", "LD_PRELOAD=" + library.string(), "NATSCTL_TEST_KILL=" + record});
  const auto killed = run_other(argv);
  REQUIRE_MESSAGE(killed.exit_code == 128 + SIGKILL, killed.text);
}

void Natsctl::start_program(std::vector<std::string> argv) {
  argv.insert(argv.begin(), as_user_.begin(), as_user_.end());
  const auto log = dir_ / "natsctl.log";
  std::filesystem::remove(log);
  pid_ = *base::start_detached({.argv = argv, .log = log, .directory = {}, .environment = {}});
}

void Natsctl::kill() {
  ::kill(pid_, SIGKILL);
  ::waitpid(pid_, nullptr, 0);
  pid_ = 0;
}

Natsctl::CommandOutput Natsctl::wait() {
  int status = 0;
  ::waitpid(pid_, &status, 0);
  pid_ = 0;
  return {WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status), output()};
}

std::string Natsctl::output() const {
  const auto text = base::read_file(dir_ / "natsctl.log");
  return text ? *text : "";
}

Natsctl::CommandOutput Natsctl::run_other(std::vector<std::string> argv) {
  start_program(std::move(argv));
  return wait();
}

void Natsctl::run_script(const std::string& script) {
  const auto path = "PATH=" + std::filesystem::path(program_).parent_path().string() + ":$PATH\n";
  const auto result = run_other({"/bin/bash", "-e", dir_.file("script.sh", path + script)});
  REQUIRE_MESSAGE(result.exit_code == 0, result.text);
}

Natsctl::CommandOutput Natsctl::run(const std::vector<std::string>& words) {
  start(words);
  return wait();
}

}  // namespace containers
