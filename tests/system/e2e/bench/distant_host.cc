// SPDX-License-Identifier: Apache-2.0
#include "tests/system/e2e/bench/distant_host.h"

#include "base/files.h"
#include "base/process.h"
#include "net/listeners.h"
#include "tests/support/eventually.h"

#include <csignal>
#include <stdexcept>

#include <fmt/core.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

namespace e2e {

DistantHost::DistantHost(base::nanoseconds round_trip) : proxy_({"127.0.0.1", port_}, round_trip) {
  write_configs();
  if (::geteuid() == 0) base::fs::create_directories("/run/sshd");  // for its privilege separation
  const std::string config = dir_ / "sshd_config";
  const std::string log = dir_ / "sshd.log";
  sshd_ = ::fork();
  if (sshd_ < 0) throw std::runtime_error("cannot create a process");
  if (sshd_ == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGTERM);
    const char* program = "/usr/sbin/sshd";
    ::execl(program, program, "-D", "-f", config.c_str(), "-E", log.c_str(), nullptr);
    ::_exit(127);
  }
  support::eventually("sshd listens",
                      [&] { return net::listener_on({"127.0.0.1", port_}).has_value(); });
}

DistantHost::~DistantHost() {
  ::kill(sshd_, SIGTERM);
  ::waitpid(sshd_, nullptr, 0);
}

// The host and the user share one key. The empty home directory keeps the user's shell startup files
// out of the measurement.
void DistantHost::write_configs() const {
  const std::string key = dir_ / "key";
  const auto made =
      base::run_command({.argv = {"ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key}});
  if (!made || !made->ok()) throw std::runtime_error("ssh-keygen has failed");
  const auto known_hosts =
      dir_.file("known_hosts", fmt::format("{} {}", kName, base::read_or_empty(key + ".pub")));
  dir_.file("sshd_config",
            fmt::format("ListenAddress 127.0.0.1:{0}\nHostKey {1}\nAuthorizedKeysFile {1}.pub\n"
                        "AuthenticationMethods publickey\nStrictModes no\nPidFile none\n"
                        "MaxStartups 200\nSetEnv HOME={2}\n",
                        port_,
                        key,
                        base::fs::path(key).parent_path().string()));
  dir_.file("ssh_config",
            fmt::format("Host {0}*\n  HostName 127.0.0.1\n  Port {1}\n  HostKeyAlias {0}\n"
                        "  IdentityFile {2}\n  IdentitiesOnly yes\n  UserKnownHostsFile {3}\n",
                        kName,
                        proxy_.port(),
                        key,
                        std::string(known_hosts)));
}

}  // namespace e2e
