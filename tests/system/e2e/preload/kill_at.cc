// SPDX-License-Identifier: Apache-2.0

// Preloaded into natsctl (LD_PRELOAD): kills it with SIGKILL at a given journal record. Intercepts
// the system calls on the file journal.jsonl, so natsctl itself needs no test code.
//
//   NATSCTL_TEST_KILL="before step_started A/move-clients"   the line is not written
//                     "amid step_started A/move-clients"     half of the line is written
//                     "after step_started A/move-clients"    the line is written and synced
//                     "after run_resumed"                 a record without a step
//                     "after recovery_started A"          a record of a node
//                     "after step_started */wait"           that step of any node
//                     "suspend step_started A/wait"         like "after", but with SIGSTOP
//                     "suspend-each step_started"           the same at every such record
#include <array>
#include <atomic>
#include <csignal>
#include <cstdlib>
#include <string>
#include <string_view>

#include <dlfcn.h>
#include <fcntl.h>
#include <unistd.h>

namespace {

struct KillPoint {
  std::string moment;
  std::string event;  // value of "event" in the line: "step_started"
  std::string where;  // "A/move-clients"; empty: any

  bool is(std::string_view line) const {
    const auto has = [&](const std::string& key, const std::string& value) {
      return line.find("\"" + key + "\":\"" + value + "\"") != std::string_view::npos;
    };
    if (event.empty() || !has("event", event)) return false;
    if (where.starts_with("*/")) return line.find(where.substr(1) + "\"") != std::string_view::npos;
    return where.empty() || has("step", where) || (has("step", "") && has("node", where));
  }
};

KillPoint read_kill_point() {
  KillPoint place;
  const char* expected = std::getenv("NATSCTL_TEST_KILL");  // NOLINT(concurrency-mt-unsafe)
  if (expected == nullptr) return place;
  const std::string text = expected;
  const auto first = text.find(' ');
  const auto second = text.find(' ', first + 1);
  place.moment = text.substr(0, first);
  place.event = text.substr(first + 1, second == std::string::npos ? second : second - first - 1);
  if (second != std::string::npos) place.where = text.substr(second + 1);
  // Servers and commands started by natsctl must not inherit these.
  ::unsetenv("LD_PRELOAD");         // NOLINT(concurrency-mt-unsafe)
  ::unsetenv("NATSCTL_TEST_KILL");  // NOLINT(concurrency-mt-unsafe)
  return place;
}

const KillPoint place =
    read_kill_point();          // initialized before main and before any other thread starts
thread_local bool due = false;  // the line is written but not synced yet

std::atomic<bool> has_suspended = false;  // with "suspend", only the first record does that

bool is_journal(int descriptor) {
  std::array<char, 4096> name{};
  const auto link = "/proc/self/fd/" + std::to_string(descriptor);
  const auto size = ::readlink(link.c_str(), name.data(), name.size());
  return size > 0 &&
         std::string_view(name.data(), static_cast<std::size_t>(size)).ends_with("/journal.jsonl");
}

[[noreturn]] void die() {
  ::kill(::getpid(), SIGKILL);
  for (;;)
    ::pause();
}

template <typename Function>
Function* next(const char* name) {
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name));
}

}  // namespace

extern "C" {

ssize_t write(int descriptor, const void* bytes, size_t count) {
  static auto* const real = next<ssize_t(int, const void*, size_t)>("write");
  const std::string_view line(static_cast<const char*>(bytes), count);
  if (!has_suspended && place.is(line) && is_journal(descriptor)) {
    if (place.moment == "amid") static_cast<void>(real(descriptor, bytes, count / 2));
    if (place.moment == "before" || place.moment == "amid") die();
    due = true;
  }
  return real(descriptor, bytes, count);
}

int fdatasync(int descriptor) {
  static auto* const real = next<int(int)>("fdatasync");
  const int result = real(descriptor);
  if (!due || result != 0) return result;
  if (place.moment == "after") die();
  due = false;
  has_suspended = place.moment == "suspend";
  ::raise(SIGSTOP);
  return result;
}
}
