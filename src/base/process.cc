// SPDX-License-Identifier: Apache-2.0
#include "base/process.h"

#include "base/descriptor.h"
#include "base/piped_process.h"
#include "base/text.h"

#include <cerrno>
#include <csignal>
#include <fstream>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <fmt/core.h>
#include <poll.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

namespace base {

namespace {

constexpr std::size_t kMaxOutput = 1024 * 1024;  // more than any expected output

std::vector<char*> pointers(const std::vector<std::string>& texts) {
  std::vector<char*> result;
  for (const auto& text : texts)
    result.push_back(const_cast<char*>(text.c_str()));
  result.push_back(nullptr);
  return result;
}

std::vector<std::string> inherited_environment() {
  std::vector<std::string> result;
  for (char** entry = environ; *entry; ++entry)
    result.emplace_back(*entry);
  return result;
}

std::vector<std::string> environment_with(
    const std::vector<std::pair<std::string, std::string>>& variables) {
  auto environment = inherited_environment();
  for (const auto& [name, value] : variables) {
    const auto assignment = name + "=";
    std::erase_if(environment, [&](const auto& entry) { return entry.starts_with(assignment); });
    environment.push_back(assignment + value);
  }
  return environment;
}

// Settings for posix_spawn: default signals, empty stdin, and no inherited descriptors above
// stderr.
class Spawn {
 public:
  explicit Spawn(short flags) {
    posix_spawn_file_actions_init(&files_);
    posix_spawnattr_init(&attributes_);
    sigset_t none;
    sigset_t all;
    sigemptyset(&none);
    sigfillset(&all);
    posix_spawnattr_setsigmask(&attributes_, &none);
    posix_spawnattr_setsigdefault(&attributes_, &all);
    posix_spawnattr_setpgroup(&attributes_, 0);
    posix_spawnattr_setflags(
        &attributes_, static_cast<short>(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | flags));
    posix_spawn_file_actions_addopen(&files_, 0, "/dev/null", O_RDONLY, 0);
  }

  ~Spawn() {
    posix_spawn_file_actions_destroy(&files_);
    posix_spawnattr_destroy(&attributes_);
  }

  Spawn(const Spawn&) = delete;
  Spawn& operator=(const Spawn&) = delete;

  void set_output(int descriptor, int errors) {
    posix_spawn_file_actions_adddup2(&files_, descriptor, 1);
    posix_spawn_file_actions_adddup2(&files_, errors, 2);
  }

  void set_input(int descriptor) { posix_spawn_file_actions_adddup2(&files_, descriptor, 0); }

  void set_directory(const fs::path& directory) {
    posix_spawn_file_actions_addchdir_np(&files_, directory.c_str());
  }

  Result<int> start(const std::vector<std::string>& argv,
                    const std::vector<std::string>& environment) {
    posix_spawn_file_actions_addclosefrom_np(&files_, 3);
    pid_t pid = 0;
    const int failed = posix_spawnp(&pid,
                                    argv.front().c_str(),
                                    &files_,
                                    &attributes_,
                                    pointers(argv).data(),
                                    pointers(environment).data());
    if (failed) {
      return Error(
          failed == ENOENT ? ErrorCode::not_found : ErrorCode::io,
          argv.front() + ": cannot be started: " + std::generic_category().message(failed));
    }
    return pid;
  }

 private:
  posix_spawn_file_actions_t files_{};
  posix_spawnattr_t attributes_{};
};

// Reads the available data. Returns false at the end of the stream.
bool drain(int descriptor, std::string& output) {
  char buffer[16 * 1024];
  for (;;) {
    const ssize_t count = ::read(descriptor, buffer, sizeof buffer);
    if (count == 0) return false;
    if (count < 0) return errno == EAGAIN || errno == EINTR;
    const auto available = kMaxOutput - std::min(kMaxOutput, output.size());
    output.append(buffer, std::min(static_cast<std::size_t>(count), available));
  }
}

struct OutputReader {
  int pipe = -1;
  std::string& text;
  bool open = true;

  void read_available() { open = open && drain(pipe, text); }
};

// Reads output until the process exits or the timeout expires. Returns whether it has exited.
bool read_until_exit(int pid, nanoseconds timeout, OutputReader output, OutputReader errors) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  const Descriptor process(static_cast<int>(::syscall(SYS_pidfd_open, pid, 0)));
  for (;;) {
    const auto left = std::chrono::ceil<milliseconds>(deadline - std::chrono::steady_clock::now());
    if (left.count() <= 0) return false;
    pollfd descriptors[3] = {{process.get(), POLLIN, 0},
                             {output.open ? output.pipe : -1, POLLIN, 0},
                             {errors.open ? errors.pipe : -1, POLLIN, 0}};
    ::poll(descriptors, 3, static_cast<int>(std::min<long>(left.count(), 60'000)));
    if (descriptors[1].revents) output.read_available();
    if (descriptors[2].revents) errors.read_available();
    if (descriptors[0].revents) {
      output.read_available();  // read only the available data: a grandchild may keep the pipe open
      errors.read_available();
      return true;
    }
  }
}

int status_of(int wait_status) {
  return WIFSIGNALED(wait_status) ? 128 + WTERMSIG(wait_status) : WEXITSTATUS(wait_status);
}

std::string truncate_output(const std::string& output) {
  const auto text = std::string(trim(output));
  return text.size() <= 300 ? text : "..." + text.substr(text.size() - 300);
}

struct Pipe {
  Descriptor reading;
  Descriptor writing;

  Result<void> open() {
    int descriptors[2];
    if (::pipe2(descriptors, O_CLOEXEC) != 0) {
      return Error(ErrorCode::io,
                   std::string("cannot create a pipe: ") + std::generic_category().message(errno));
    }
    reading.reset(descriptors[0]);
    writing.reset(descriptors[1]);
    ::fcntl(reading.get(), F_SETFL, O_NONBLOCK);
    return {};
  }
};

// Returns a descriptor for the command's stdin, or -1 if it has none. Text is passed in a memfd,
// because a pipe would have to be written while the output is read.
Result<int> open_input(const Command& command) {
  if (!command.input_file.empty()) {
    const int file = ::open(command.input_file.c_str(), O_RDONLY | O_CLOEXEC);
    if (file < 0 || ::lseek(file, static_cast<off_t>(command.input_at), SEEK_SET) < 0) {
      return Error(ErrorCode::io,
                   command.input_file.string() +
                       ": cannot be read: " + std::generic_category().message(errno));
    }
    return file;
  }
  if (command.input.empty()) return -1;
  const int memory = ::memfd_create("input", MFD_CLOEXEC);
  std::string_view left = command.input;
  while (memory >= 0 && !left.empty()) {
    const ssize_t written = ::write(memory, left.data(), left.size());
    if (written < 0) break;
    left.remove_prefix(static_cast<std::size_t>(written));
  }
  if (memory < 0 || !left.empty() || ::lseek(memory, 0, SEEK_SET) < 0) {
    if (memory >= 0) ::close(memory);
    return Error(
        ErrorCode::io,
        std::string("cannot buffer a command's input: ") + std::generic_category().message(errno));
  }
  return memory;
}

}  // namespace

Result<CommandResult> run_command(const Command& command) {
  if (command.argv.empty()) return Error(ErrorCode::invalid, "empty command line");
  Pipe output;
  Pipe errors;
  TRY(output.open());
  if (command.separate_stderr) TRY(errors.open());
  const Descriptor input(TRY(open_input(command)));

  // own process group, so that a timeout kills its descendants too
  Spawn spawn(POSIX_SPAWN_SETPGROUP);
  const auto& stderr_pipe = command.separate_stderr ? errors : output;
  spawn.set_output(output.writing.get(), stderr_pipe.writing.get());
  if (input.get() >= 0) spawn.set_input(input.get());
  const int pid = TRY(spawn.start(command.argv, environment_with(command.environment)));
  output.writing.reset();
  errors.writing.reset();

  CommandResult result;
  const bool has_exited =
      read_until_exit(pid,
                      command.timeout,
                      {output.reading.get(), result.output},
                      {errors.reading.get(), result.errors, command.separate_stderr});
  if (!has_exited) ::kill(-pid, SIGKILL);
  int wait_status = 0;
  while (::waitpid(pid, &wait_status, 0) < 0 && errno == EINTR) {
  }
  if (!has_exited) {
    auto what = command.argv.front() + ": timed out after " + format_duration(command.timeout);
    if (!result.output.empty()) what += "; last output: " + truncate_output(result.output);
    return Error(ErrorCode::timeout, std::move(what));
  }
  result.status = status_of(wait_status);
  return result;
}

Result<int> start_detached(const Detached& server) {
  if (server.argv.empty()) return Error(ErrorCode::invalid, "empty server command line");
  std::error_code failed;
  if (fs::is_symlink(server.log, failed))
    fs::remove(server.log, failed);  // do not write through a link of unknown origin
  const Descriptor log(
      ::open(server.log.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0644));
  if (log.get() < 0) {
    return Error(
        ErrorCode::io,
        server.log.string() + ": cannot be written: " + std::generic_category().message(errno));
  }
  Spawn spawn(POSIX_SPAWN_SETSID);
  spawn.set_output(log.get(), log.get());
  if (!server.directory.empty()) spawn.set_directory(server.directory);
  return spawn.start(server.argv,
                     server.environment ? *server.environment : inherited_environment());
}

Result<PipedProcess> start_piped(
    const std::vector<std::string>& argv,
    int errors,
    const std::vector<std::pair<std::string, std::string>>& environment) {
  Pipe input;
  Pipe output;
  TRY(input.open());
  TRY(output.open());
  ::fcntl(input.reading.get(), F_SETFL, 0);
  Spawn spawn(POSIX_SPAWN_SETPGROUP);
  spawn.set_output(output.writing.get(), errors);
  spawn.set_input(input.reading.get());
  const int pid = TRY(spawn.start(argv, environment_with(environment)));
  return PipedProcess{
      .pid = pid, .input = std::move(input.writing), .output = std::move(output.reading)};
}

Result<std::unique_ptr<ScopedProcess>> ScopedProcess::start(const std::vector<std::string>& argv,
                                                            const std::string& marker,
                                                            nanoseconds timeout) {
  // never blocks the command, even if nothing reads it
  const Descriptor errors(::memfd_create("errors", MFD_CLOEXEC));
  auto piped = TRY(start_piped(argv, errors.get()));
  std::unique_ptr<ScopedProcess> process(
      new ScopedProcess(piped.pid, piped.input.release(), piped.output.release()));
  TRY(process->wait_for_line(marker, errors.get(), timeout));
  return process;
}

Result<void> ScopedProcess::wait_for_line(const std::string& marker,
                                          int errors,
                                          nanoseconds timeout) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  std::string received;
  for (bool open = true;;) {
    const auto at = received.find(marker);
    const auto end = at == std::string::npos ? at : received.find('\n', at);
    if (end != std::string::npos) {
      answer_ =
          trim(std::string_view(received).substr(at + marker.size(), end - at - marker.size()));
      return {};
    }
    if (!open) break;
    const auto left = std::chrono::ceil<milliseconds>(deadline - std::chrono::steady_clock::now());
    if (left.count() <= 0) {
      return Error(ErrorCode::timeout,
                   fmt::format("no response within {}", format_duration(timeout)));
    }
    pollfd descriptors{output_, POLLIN, 0};
    ::poll(&descriptors, 1, static_cast<int>(left.count()));
    if (descriptors.revents) open = drain(output_, received);
  }
  std::string error_output(kMaxOutput, '\0');
  const ssize_t count = ::pread(errors, error_output.data(), error_output.size(), 0);
  error_output.resize(count > 0 ? static_cast<std::size_t>(count) : 0);
  return Error(ErrorCode::io, std::string(trim(error_output)));
}

bool ScopedProcess::is_alive() {
  if (pid_ != 0 && reap(pid_)) pid_ = 0;
  return pid_ != 0;
}

ScopedProcess::~ScopedProcess() {
  ::close(input_);
  ::close(output_);
  if (!is_alive()) return;
  ::kill(pid_, SIGTERM);
  while (::waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) {
  }
}

bool reap(int pid) {
  return ::waitpid(pid, nullptr, WNOHANG) == pid;
}

void reap_detached() {
  std::error_code failed;
  for (const auto& thread : fs::directory_iterator("/proc/self/task", failed)) {
    std::ifstream children(thread.path() / "children");
    for (int pid = 0; children >> pid;) {
      if (::getsid(pid) == pid) reap(pid);
    }
  }
}

}  // namespace base
