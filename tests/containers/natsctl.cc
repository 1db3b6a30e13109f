// SPDX-License-Identifier: Apache-2.0
#include "tests/containers/natsctl.h"

#include "base/files.h"
#include "base/process.h"
#include "tests/project_paths.h"

#include <csignal>

#include <sys/wait.h>

namespace containers {

Natsctl::~Natsctl() {
  if (pid_ != 0) kill();
}

void Natsctl::start(const std::vector<std::string>& words) {
  std::vector<std::string> argv = {
      support::in_build("natsctl"), "--verbose", "--state-dir", (dir_ / "state").string()};
  argv.insert(argv.end(), words.begin(), words.end());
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
  const auto text = base::read_file(dir_ / "natsctl.log");
  return {WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status), text ? *text : ""};
}

Natsctl::CommandOutput Natsctl::run(const std::vector<std::string>& words) {
  start(words);
  return wait();
}

}  // namespace containers
