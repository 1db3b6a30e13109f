// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/host_capacity.h"

#include "base/files.h"
#include "base/text.h"
#include "platform/go_arch.h"
#include "platform/resources.h"

#include <algorithm>
#include <fstream>
#include <limits>

#include <elf.h>
#include <fmt/format.h>
#include <sys/resource.h>
#include <sys/utsname.h>
#include <unistd.h>

namespace rehearsal {

namespace {

namespace fs = std::filesystem;
using base::Error;
using base::ErrorCode;
using base::Result;

// The least that they need: a nats-server with JetStream; both ends of a connection; natsctl.
constexpr std::uint64_t kServerMemory = 24ULL << 20U;
constexpr std::uint64_t kClientMemory = 128ULL << 10U;
constexpr std::uint64_t kOwnMemory = 64ULL << 20U;
constexpr std::uint64_t kFilesPerServer = 16;  // monitoring, probe clients, reserved ports
constexpr std::uint64_t kReplicas = 3;
constexpr std::uint64_t kSpare = 64ULL << 20U;  // Raft logs, journal, server logs

std::uint64_t available_memory() {
  std::ifstream file("/proc/meminfo");
  std::string name;
  std::uint64_t kibibytes = 0;
  for (std::string unit; file >> name >> kibibytes && std::getline(file, unit);) {
    if (name == "MemAvailable:") return kibibytes << 10U;
  }
  return std::numeric_limits<std::uint64_t>::max();
}

// The names of releases; empty for others.
std::string architecture_name(std::uint16_t machine) {
  switch (machine) {
    case EM_X86_64:
      return "amd64";
    case EM_AARCH64:
      return "arm64";
    case EM_ARM:
      return "arm";
    case EM_386:
      return "386";
    default:
      return {};
  }
}

}  // namespace

SandboxSize sandbox_size(const Releases& releases,
                         std::uint64_t clients,
                         std::uint64_t data_bytes) {
  SandboxSize size{.servers = releases.before.size(), .clients = clients, .data_bytes = data_bytes};
  std::error_code failure;
  for (const auto& [node, release] : releases.before)
    size.binary_bytes +=
        fs::file_size(release.binary, failure) + fs::file_size(releases.after.binary, failure);
  return size;
}

Result<HostCapacity> read_host_capacity(const fs::path& directory) {
  HostCapacity host{.directory = directory, .memory_bytes = available_memory()};
  host.free_bytes = TRY(base::free_space(directory));
  // The command searches the directory that it is given; only the control group matters here.
  const auto own =
      TRY(base::run_command(platform::resources_command(::getpid(), "/dev/null", "/")));
  if (const auto limit = platform::read_resources(own.output).max_memory)
    host.memory_bytes = std::min(host.memory_bytes, *limit);
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  const rlimit raised{.rlim_cur = files.rlim_max, .rlim_max = files.rlim_max};
  host.open_files = ::setrlimit(RLIMIT_NOFILE, &raised) == 0 ? raised.rlim_cur : files.rlim_cur;
  return host;
}

Result<std::uint64_t> sandboxes_that_fit(const SandboxSize& size, const HostCapacity& host) {
  const auto disk = kSpare + size.binary_bytes + size.data_bytes * kReplicas;
  if (host.free_bytes < disk) {
    return Error(
        ErrorCode::refused,
        fmt::format("{}: {} free, the sandbox needs {}; free disk space, set TMPDIR, or limit the "
                    "data with --data",
                    host.directory.string(),
                    base::format_bytes(host.free_bytes),
                    base::format_bytes(disk)));
  }
  const auto memory = kOwnMemory + size.servers * kServerMemory + size.clients * kClientMemory;
  if (host.memory_bytes < memory) {
    return Error(ErrorCode::refused,
                 fmt::format("memory: {} available, the sandbox needs {}; use a larger host, or "
                             "limit the clients with --clients",
                             base::format_bytes(host.memory_bytes),
                             base::format_bytes(memory)));
  }
  const auto files = size.clients + (size.servers + 1) * kFilesPerServer;
  if (host.open_files < files) {
    return Error(ErrorCode::refused,
                 fmt::format("open files: the limit is {}, the sandbox needs {}; raise it (ulimit "
                             "-n), or limit the clients with --clients",
                             host.open_files,
                             files));
  }
  return std::min({host.free_bytes / disk, host.memory_bytes / memory, host.open_files / files});
}

Result<void> check_architecture(const fs::path& binary) {
  std::ifstream file(binary, std::ios::binary);
  Elf64_Ehdr header{};
  file.read(reinterpret_cast<char*>(&header), sizeof header);
  if (!file || std::string_view(reinterpret_cast<char*>(header.e_ident), SELFMAG) != ELFMAG)
    return {};  // a script, or unreadable, which its start reports
  utsname host{};
  ::uname(&host);
  const auto own = platform::go_arch(host.machine);
  const auto built_for = architecture_name(header.e_machine);
  if (built_for.empty() || own.starts_with(built_for)) return {};
  return Error(ErrorCode::invalid,
               fmt::format("{}: built for {}, but this host is {}; use a binary for this host",
                           binary.string(),
                           built_for,
                           own));
}

}  // namespace rehearsal
