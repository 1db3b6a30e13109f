// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/process.h"
#include "plan/plan.h"

#include <memory>
#include <mutex>

// Forwards the Unix socket of a remote container engine to a local socket through the user's ssh.
// The remote host needs only a shell, cat, and sshd's AllowStreamLocalForwarding, its default.
//
// The local socket exists as long as this object, and is closed even if natsctl is killed.
// Thread-safe.
// Source: ssh(1), -L local_socket:remote_socket.
namespace net {

class SshSocket {
 public:
  // `destination` is the path of a socket on spec.host. Does no I/O. Concurrent users of the same
  // destination share one object and its connection.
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
