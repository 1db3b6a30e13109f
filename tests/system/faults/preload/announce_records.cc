// SPDX-License-Identifier: Apache-2.0

// Preloaded into natsctl (LD_PRELOAD): holds it after each journal record, so that a fault can begin
// at exactly that record. It intercepts the system calls on the file journal.jsonl, so natsctl itself
// needs no test code. inject/natsctl_process.h is the other end.
//
// The library takes over stdin and stdout of the process, and natsctl's own output goes to stderr.
// It writes "synced RECORD" to stdout when a record is on disk, and then waits for one byte on stdin.
// If natsctl goes on to the next record without a sync, the line is "unsynced RECORD".
// Samples of the cluster announce no effect, so they pass unnoticed.
#include <array>
#include <cstdlib>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

#include <dlfcn.h>
#include <fcntl.h>
#include <unistd.h>

namespace {

struct Channel {
  int records = -1;
  int acknowledgments = -1;
};

Channel take_over_standard_streams() {
  // Servers and commands started by natsctl must not inherit the library.
  ::unsetenv("LD_PRELOAD");  // NOLINT(concurrency-mt-unsafe)
  constexpr int kFirstFree = 3;
  const Channel taken{.records = ::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, kFirstFree),
                      .acknowledgments = ::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, kFirstFree)};
  const int nothing = ::open("/dev/null", O_RDONLY);
  ::dup2(nothing, STDIN_FILENO);
  ::close(nothing);
  ::dup2(STDERR_FILENO, STDOUT_FILENO);
  return taken;
}

const Channel channel = take_over_standard_streams();  // before main() and any other thread
std::mutex channel_mutex;
thread_local std::string written;  // the record that is not announced yet

template <typename Function>
Function* next(const char* name) {
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name));
}

ssize_t real_write(int descriptor, const void* bytes, size_t count) {
  static auto* const real = next<ssize_t(int, const void*, size_t)>("write");
  return real(descriptor, bytes, count);
}

bool is_journal(int descriptor) {
  std::array<char, 4096> name{};
  const auto link = "/proc/self/fd/" + std::to_string(descriptor);
  const auto size = ::readlink(link.c_str(), name.data(), name.size());
  return size > 0 &&
         std::string_view(name.data(), static_cast<std::size_t>(size)).ends_with("/journal.jsonl");
}

void announce(const char* state) {
  if (written.empty()) return;
  const auto line = state + std::exchange(written, {});
  const std::lock_guard lock(channel_mutex);
  for (std::string_view rest = line; !rest.empty();) {
    const auto sent = real_write(channel.records, rest.data(), rest.size());
    if (sent < 0) return;
    rest.remove_prefix(static_cast<std::size_t>(sent));
  }
  char acknowledgment = 0;
  [[maybe_unused]] const auto received = ::read(channel.acknowledgments, &acknowledgment, 1);
}

}  // namespace

extern "C" {

ssize_t write(int descriptor, const void* bytes, size_t count) {
  const std::string_view text(static_cast<const char*>(bytes), count);
  const bool is_sample = text.find(R"("event":"cluster_sampled")") != std::string_view::npos;
  if (!text.starts_with('{') || is_sample || !is_journal(descriptor))
    return real_write(descriptor, bytes, count);
  announce("unsynced ");
  const auto result = real_write(descriptor, bytes, count);
  if (std::cmp_equal(result, count)) written = text;
  return result;
}

int fdatasync(int descriptor) {
  static auto* const real = next<int(int)>("fdatasync");
  const int result = real(descriptor);
  if (result == 0 && is_journal(descriptor)) announce("synced ");
  return result;
}
}
