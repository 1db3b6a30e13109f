// SPDX-License-Identifier: Apache-2.0
#include "controller/child_run.h"

#include <array>
#include <csignal>
#include <filesystem>

#include <sys/wait.h>
#include <unistd.h>

namespace controller {

class ChildProcess final : public ChildRun {
 public:
  explicit ChildProcess(base::PipedProcess process) : process_(std::move(process)) {}

  ~ChildProcess() override;

  bool read(const std::function<void(const std::string& line)>& log) override;

  const RunOutput& output() const override { return output_; }

 private:
  base::PipedProcess process_;
  std::string unread_;
  RunOutput output_;
};

base::Result<std::unique_ptr<ChildRun>> ChildRun::start(std::vector<std::string> arguments) {
  std::error_code failure;
  arguments.insert(arguments.begin(),
                   {std::filesystem::read_symlink("/proc/self/exe", failure), "--output", "jsonl"});
  // Only the controller sends notifications, because it knows which failures will be retried.
  return std::unique_ptr<ChildRun>(std::make_unique<ChildProcess>(
      TRY(base::start_piped(arguments, STDERR_FILENO, {{"NATSCTL_NOTIFY", ""}}))));
}

ChildProcess::~ChildProcess() {
  ::kill(-process_.pid, SIGKILL);
  ::waitpid(process_.pid, nullptr, 0);
  // As PID 1 in a container, reap the orphans of a killed run.
  while (::getpid() == 1 && ::waitpid(-1, nullptr, WNOHANG) > 0) {
  }
}

bool ChildProcess::read(const std::function<void(const std::string& line)>& log) {
  std::array<char, 4096> piece{};
  ssize_t count = 0;
  while ((count = ::read(*process_.output, piece.data(), piece.size())) > 0)
    unread_.append(piece.data(), static_cast<std::size_t>(count));
  for (auto end = unread_.find('\n'); end != std::string::npos; end = unread_.find('\n')) {
    if (const auto text = output_.add(unread_.substr(0, end)); !text.empty()) log(text);
    unread_.erase(0, end + 1);
  }
  return count == 0;
}

}  // namespace controller
