// SPDX-License-Identifier: Apache-2.0
#include "base/process.h"

#include "base/descriptor.h"
#include "base/log.h"
#include "base/piped_process.h"
#include "base/redact.h"
#include "base/surroundings.h"
#include "base/text.h"
#include "base/wait.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <fstream>
#include <system_error>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/optional.hpp>
#include <boost/type_traits.hpp>
// Boost.Process 1.81 needs the two headers above, but does not include them.
#include "base/injected.h"
#include "base/limits.h"

#include <boost/process/v2/environment.hpp>
#include <boost/process/v2/process.hpp>
#include <fcntl.h>
#include <fmt/core.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

namespace base {

namespace {

namespace asio = boost::asio;
namespace bp = boost::process::v2;
using boost::system::error_code;
using Strings = std::vector<std::string>;

constexpr std::size_t kMaxOutput = limits::kCommandOutput.value;

Error errno_error(const std::string& what) {
  return {ErrorCode::io, what + ": " + std::generic_category().message(errno)};
}

Strings environment_with(const std::vector<std::pair<std::string, std::string>>& variables) {
  Strings environment;
  for (char** entry = environ; *entry; ++entry)
    environment.emplace_back(*entry);
  const auto set = [&](const std::string& name, const std::optional<std::string>& value) {
    const auto assignment = name + "=";
    std::erase_if(environment, [&](const auto& entry) { return entry.starts_with(assignment); });
    if (value) environment.push_back(assignment + *value);
  };
  if (const auto surroundings = ScopedEntry<Surroundings>::newest()) {
    for (const auto& [name, value] : surroundings->variables)
      set(name, value);
  }
  for (const auto& [name, value] : variables)
    set(name, value);
  return environment;
}

// The exec functions take mutable strings, but do not modify them.
std::vector<char*> c_string_array(const Strings& texts) {
  std::vector<char*> result;
  for (const auto& text : texts)
    result.push_back(const_cast<char*>(text.c_str()));
  result.push_back(nullptr);
  return result;
}

// A process to start. It leads a process group, so Ctrl-C does not reach it, and natsctl can kill
// its descendants with it.
struct Launch {
  const Strings& argv;
  Strings environment;
  int input;
  int output;
  int errors;
  fs::path directory = {};
  bool has_own_session = false;
  bool is_interactive = false;  // stay in natsctl's process group, which owns the terminal
};

// Starts a process that the caller reaps, and returns its PID. Boost.Process would use fork(),
// which makes every page of natsctl's heap fault again after each command.
Result<int> spawn(const Launch& child) {
  if (child.argv.empty()) return Error(ErrorCode::invalid, "empty command line");
  const auto surroundings = ScopedEntry<Surroundings>::newest();
  const auto& directory =
      child.directory.empty() && surroundings ? surroundings->directory : child.directory;
  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  int failure = std::max(
      {::posix_spawn_file_actions_adddup2(&files, child.input, STDIN_FILENO),
       ::posix_spawn_file_actions_adddup2(&files, child.output, STDOUT_FILENO),
       ::posix_spawn_file_actions_adddup2(&files, child.errors, STDERR_FILENO),
       ::posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1),
       directory.empty() ? 0 : ::posix_spawn_file_actions_addchdir_np(&files, directory.c_str())});

  // Reset the signals that natsctl blocks or ignores; see base/interrupt.h.
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  sigset_t signals;
  sigemptyset(&signals);
  ::posix_spawnattr_setsigmask(&attributes, &signals);
  std::memset(&signals, 0xFF, sizeof signals);  // sigfillset() omits glibc's internal signals
  ::posix_spawnattr_setsigdefault(&attributes, &signals);
  int flags = POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF;
  if (!child.is_interactive)
    flags |= child.has_own_session ? POSIX_SPAWN_SETSID : POSIX_SPAWN_SETPGROUP;
  ::posix_spawnattr_setflags(&attributes, static_cast<short>(flags));

  const auto& name = child.argv.front();
  const auto program = name.contains('/') ? fs::path(name) : bp::environment::find_executable(name);
  int pid = 0;
  if (failure == 0)
    failure = ::posix_spawn(&pid,
                            program.c_str(),
                            &files,
                            &attributes,
                            c_string_array(child.argv).data(),
                            c_string_array(child.environment).data());
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&files);
  if (failure == 0) return pid;
  return Error(failure == ENOENT ? ErrorCode::not_found : ErrorCode::io,
               name + ": cannot be started: " + std::generic_category().message(failure));
}

Result<bp::process> launch(asio::io_context& io, const Launch& child) {
  const int pid = TRY(spawn(child));
  try {
    return bp::process(io.get_executor(), pid);
  } catch (const boost::system::system_error& error) {  // out of file descriptors
    ::kill(-pid, SIGKILL);
    ::waitpid(pid, nullptr, 0);
    return Error(ErrorCode::io,
                 child.argv.front() + ": cannot be started: " + error.code().message());
  }
}

Result<int> launch_and_release(const Launch& child) {
  log::debug("start {}", redacted_line(child.argv));
  return spawn(child);
}

struct Pipe {
  Descriptor reading;
  Descriptor writing;
};

Result<Pipe> open_pipe() {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return errno_error("cannot create a pipe");
  return Pipe{Descriptor(ends[0]), Descriptor(ends[1])};
}

// Collects what arrives at a pipe while `io` runs, up to kMaxOutput.
class PipeReader {
 public:
  PipeReader(asio::io_context& io, Descriptor pipe) : pipe_(io, pipe.release()) {
    pipe_.non_blocking(true);
    read_when_ready();
  }

  // Returns the output so far. Does not wait for EOF, because a grandchild may hold the pipe open.
  const std::string& text() {
    while (text_.size() < kMaxOutput && read_some()) {
    }
    return text_;
  }

  bool has_ended() const { return has_ended_; }

 private:
  bool read_some() {
    std::array<char, 16 * 1024> buffer{};
    error_code error;
    const auto count = pipe_.read_some(asio::buffer(buffer), error);
    text_.append(buffer.data(), std::min(count, kMaxOutput - text_.size()));
    has_ended_ = error && error != asio::error::would_block && error != asio::error::interrupted;
    return !error;
  }

  void read_when_ready() {
    pipe_.async_wait(asio::posix::stream_descriptor::wait_read, [this](const error_code& error) {
      if (error) return;
      read_some();
      if (!has_ended_) read_when_ready();
    });
  }

  asio::posix::stream_descriptor pipe_;
  std::string text_;
  bool has_ended_ = false;
};

// Like wait_until(), for a condition that is set by the handlers of `io`.
Result<bool> run_until(asio::io_context& io,
                       std::string progress,
                       nanoseconds timeout,
                       const std::function<bool()>& is_done) {
  constexpr milliseconds kMaxCancelDelay(50);
  return wait_until({std::move(progress), timeout, nanoseconds(0)}, [&] {
    io.run_one_for(kMaxCancelDelay);
    return is_done();
  });
}

// Returns the command's stdin. A text is passed in a memfd, so nothing blocks if it is not read.
Result<Descriptor> open_input(const Command& command) {
  if (!command.input_file.empty() || command.input.empty()) {
    const auto path = command.input_file.empty() ? "/dev/null" : command.input_file;
    Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!file || ::lseek(*file, static_cast<off_t>(command.input_at), SEEK_SET) < 0)
      return errno_error(path.string() + ": cannot be read");
    return file;
  }
  Descriptor memory(::memfd_create("input", MFD_CLOEXEC));
  const auto& text = command.input;
  if (!memory || ::pwrite(*memory, text.data(), text.size(), 0) != std::ssize(text))
    return errno_error("cannot buffer a command's input");
  return memory;
}

// The output is not quoted, because it may contain secrets, such as a server's environment.
Error timeout_error(const Command& command) {
  return {ErrorCode::timeout,
          command.argv.front() + ": timed out after " + format_duration(command.timeout)};
}

Result<CommandResult> launch_and_wait(const Command& command) {
  auto output_pipe = TRY(open_pipe());
  auto error_pipe = TRY(open_pipe());
  auto input = TRY(open_input(command));
  asio::io_context io;
  auto process =
      TRY(launch(io,
                 {.argv = command.argv,
                  .environment = environment_with(command.environment),
                  .input = *input,
                  .output = *output_pipe.writing,
                  .errors = *(command.separate_stderr ? error_pipe : output_pipe).writing}));
  for (auto* childs_end : {&input, &output_pipe.writing, &error_pipe.writing})
    childs_end->reset();

  PipeReader output(io, std::move(output_pipe.reading));
  PipeReader errors(io, std::move(error_pipe.reading));
  bool has_exited = false;
  process.async_wait([&](const error_code&, int) { has_exited = true; });
  const auto waited = run_until(io, command.progress, command.timeout, [&] { return has_exited; });
  if (!has_exited) {
    ::kill(-process.id(), SIGKILL);
    return waited ? timeout_error(command) : waited.error();
  }
  const int status = process.native_exit_code();
  return CommandResult{.status = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status),
                       .output = output.text(),
                       .errors = errors.text()};
}

}  // namespace

Result<CommandResult> run_command(const Command& command) {
  TRY(check_canceled());
  if (auto* commands = Injected<Commands>::get()) return commands->run(command);
  const auto shown = command.logged_as.empty() ? redacted_line(command.argv) : command.logged_as;
  log::debug("run {}", shown);
  const auto started = current_clock().now();
  auto result = launch_and_wait(command);
  // The text of an error is not logged, because it may contain output.
  log::info("{} after {}: {}",
            result ? fmt::format("exit status {}", result->status) : "no exit status",
            format_duration(current_clock().now() - started),
            shown);
  return result;
}

Result<bool> run_interactively(const std::vector<std::string>& argv) {
  const int pid = TRY(launch_and_release({.argv = argv,
                                          .environment = environment_with({}),
                                          .input = STDIN_FILENO,
                                          .output = STDOUT_FILENO,
                                          .errors = STDERR_FILENO,
                                          .is_interactive = true}));
  int status = 0;
  while (::waitpid(pid, &status, 0) < 0) {
    if (errno != EINTR) return errno_error(argv.front());
  }
  return status == 0;
}

Result<int> start_detached(const Detached& server) {
  std::error_code failed;
  if (fs::is_symlink(server.log, failed))
    fs::remove(server.log, failed);  // do not write through a link of unknown origin
  const Descriptor output(
      ::open(server.log.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0644));
  if (!output) return errno_error(server.log.string() + ": cannot be written");
  const auto input = TRY(open_input({}));
  return launch_and_release({.argv = server.argv,
                             .environment = server.environment.value_or(environment_with({})),
                             .input = *input,
                             .output = *output,
                             .errors = *output,
                             .directory = server.directory,
                             .has_own_session = true});
}

Result<PipedProcess> start_piped(
    const std::vector<std::string>& argv,
    int errors,
    const std::vector<std::pair<std::string, std::string>>& environment) {
  auto input = TRY(open_pipe());
  auto output = TRY(open_pipe());
  ::fcntl(*output.reading, F_SETFL, O_NONBLOCK);
  const int pid = TRY(launch_and_release({.argv = argv,
                                          .environment = environment_with(environment),
                                          .input = *input.reading,
                                          .output = *output.writing,
                                          .errors = errors}));
  return PipedProcess{
      .pid = pid, .input = std::move(input.writing), .output = std::move(output.reading)};
}

Result<std::unique_ptr<ScopedProcess>> ScopedProcess::start(const std::vector<std::string>& argv,
                                                            const std::string& marker,
                                                            nanoseconds timeout) {
  // stderr goes to a memfd, because an unread pipe would block the command.
  const Descriptor errors(::memfd_create("errors", MFD_CLOEXEC));
  auto piped = TRY(start_piped(argv, *errors));
  std::unique_ptr<ScopedProcess> process(
      new ScopedProcess(piped.pid, piped.input.release(), piped.output.release()));

  asio::io_context io;
  PipeReader output(io, Descriptor(::fcntl(process->output_, F_DUPFD_CLOEXEC, 0)));
  std::optional<std::string> answer;
  const auto has_answered_or_ended = [&] {
    const auto& text = output.text();
    const auto at = text.find(marker);
    if (const auto end = text.find('\n', at); end != std::string::npos)
      answer = trim(text.substr(at + marker.size(), end - at - marker.size()));
    return answer || output.has_ended();
  };

  if (!TRY(run_until(io, "", timeout, has_answered_or_ended)))
    return Error(ErrorCode::timeout, "no response within " + format_duration(timeout));
  if (!answer) {
    std::string text(kMaxOutput, '\0');
    const auto count = ::pread(*errors, text.data(), text.size(), 0);
    text.resize(count > 0 ? static_cast<std::size_t>(count) : 0);
    return Error(ErrorCode::io, std::string(trim(text)));
  }
  process->answer_ = *std::move(answer);
  return process;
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
