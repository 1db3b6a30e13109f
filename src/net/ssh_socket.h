// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/process.h"
#include "plan/plan.h"

#include <memory>
#include <mutex>

// Forwards the Unix socket of a remote container runtime to a local socket, using the user's ssh
// client. The remote host needs only a shell, cat, and an sshd with AllowStreamLocalForwarding
// enabled (the default).
//
// The local socket is closed when the SshSocket is destroyed or natsctl exits, even if it is
// killed. Thread-safe.
// Source: ssh(1), -L local_socket:remote_socket.
namespace net {

class SshSocket {
 public:
  // Returns the SshSocket that forwards to the socket path `destination` on spec.host. Does not
  // connect; call open() to do so. Callers with the same destination share one object and its
  // connection.
  static std::shared_ptr<SshSocket> to(const plan::ExecutorSpec& spec,
                                       const std::string& destination);

  SshSocket(plan::ExecutorSpec spec, std::string destination);
  ~SshSocket();
  SshSocket(const SshSocket&) = delete;
  SshSocket& operator=(const SshSocket&) = delete;

  const plan::fs::path& local_path() const { return local_path_; }

  // Connects, or reconnects after a lost connection. Idempotent. Returns ErrorCode::refused if the
  // host or the socket denies access, and ErrorCode::timeout for temporary failures.
  base::Result<void> open();

 private:
  plan::ExecutorSpec spec_;
  std::string destination_;
  plan::fs::path local_path_;
  std::mutex mutex_;
  std::unique_ptr<base::ScopedProcess> ssh_;
};

}  // namespace net
