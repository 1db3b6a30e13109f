// SPDX-License-Identifier: Apache-2.0
#include "tests/support/ports.h"

#include "base/files.h"
#include "plan/temp_node.h"
#include "platform/local_records.h"

#include <algorithm>
#include <mutex>
#include <random>
#include <ranges>
#include <stdexcept>

#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

namespace support {

namespace {

// Outside the range of `natsctl rehearse` (src/rehearsal/port_block.cc), which detects listening
// servers only.
constexpr int kFirst = 10240;
constexpr int kLast = 24999;

// natsctl derives the temporary node's ports from a member's, without taking a lock here. Only every
// third block of ports is handed out, so that the derived ones fall between the blocks.
constexpr bool is_handed_out(int port) {
  return port / plan::kTempPortOffset % 3 == 0;
}

static_assert(std::ranges::none_of(std::views::iota(kFirst, kLast + 1), [](int port) {
  return is_handed_out(port) && (is_handed_out(port + plan::kTempPortOffset) ||
                                 is_handed_out(port + plan::kMonitorPortOffset));
}));

// Binds without SO_REUSEADDR, which also rejects a port with connections in TIME_WAIT. Tests can
// therefore use the port whether or not they set that option.
bool can_listen(int port) {
  const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<std::uint16_t>(port));
  address.sin_addr.s_addr = htonl(INADDR_ANY);  // a port in use on any address counts as used
  const bool free = ::bind(socket, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0;
  ::close(socket);
  return free;
}

// Ports of this process: one lock file per port, held until the process exits for any reason. The
// records that killed natsctl processes left behind are removed at its end.
struct HeldPorts {
  std::vector<std::pair<int, base::FileLock>> list;

  ~HeldPorts() {
    for (const auto& [port, lock] : list)
      platform::remove_local_records(port);
  }
};

}  // namespace

int free_port() {
  static std::mutex mutex;
  static HeldPorts held;
  static int next =
      std::uniform_int_distribution(kFirst, kLast)(*std::make_unique<std::random_device>());

  const std::lock_guard guard(mutex);
  const auto dir =
      std::filesystem::temp_directory_path() / ("natsctl-test-ports." + std::to_string(::getuid()));
  std::filesystem::create_directories(dir);
  for (int tries = kFirst; tries < kLast; ++tries) {
    const int port = next++;
    if (next > kLast) next = kFirst;
    if (!is_handed_out(port)) continue;
    auto lock = base::FileLock::take(dir / std::to_string(port));
    if (lock && can_listen(port)) {
      platform::remove_local_records(port);
      held.list.emplace_back(port, *std::move(lock));
      return port;
    }
  }
  throw std::runtime_error("no free port below 32768");
}

}  // namespace support
