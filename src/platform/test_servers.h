// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/descriptor.h"
#include "base/result.h"
#include "plan/plan.h"
#include "platform/executor.h"

#include <chrono>
#include <memory>
#include <string>
#include <vector>

// Test servers are short-lived servers of two releases that run beside a member, and are not part of
// its cluster. They listen on the loopback interface only, and have a private working directory,
// which is removed with them. If natsctl is killed, they expire by themselves (invariant I16).
namespace platform {

inline constexpr std::chrono::seconds kTestServerLifetime(120);

// Two releases that are staged on a member.
struct TestReleases {
  std::string running;
  std::string target;
};

struct TestServer {
  std::string name;  // lower-case letters, digits and hyphens
  bool runs_target = false;
  std::string config;  // may contain secrets; paths are relative to the working directory
};

struct TestServerExit {
  std::string name;
  int status = 0;      // exit code, or 128 + the number of the signal
  std::string output;  // its end, or the beginning of a stack trace
};

// A group of test servers. The destructor does not stop them.
class TestServers {
 public:
  virtual ~TestServers() = default;

  // The loopback address that the servers must listen on.
  virtual std::string host() const = 0;

  // Starts the servers without waiting for their ports. Call stop() afterwards, even on failure.
  virtual base::Result<void> start(const std::vector<TestServer>& servers) = 0;

  // Connects to a port of the servers, and returns a non-blocking socket. Thread-safe.
  virtual base::Result<base::Descriptor> dial(int port) = 0;

  // Kills the servers and removes their files. Returns those that had already exited.
  virtual base::Result<std::vector<TestServerExit>> stop() = 0;
};

// Returns test servers for the host or namespace of `member`. The result does not use `executor`, so
// it can work on another thread.
base::Result<std::unique_ptr<TestServers>> make_test_servers(Executor& executor,
                                                             const plan::Node& member,
                                                             const TestReleases& releases);

}  // namespace platform
