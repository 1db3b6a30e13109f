// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/executor.h"
#include "tests/support/server_process.h"

#include <functional>
#include <memory>
#include <string>
#include <vector>

// The contract of platform/executor.h as tests, shared by all executors: local, ssh, systemd over ssh,
// and container.
namespace support {

// A node on a host, and the executor for it. The destructor stops everything that runs for it.
struct TestHost {
  plan::Node node;
  std::unique_ptr<platform::Executor> executor;

  virtual ~TestHost() = default;

  // Start and stop a server of the old release on the node's client port, not managed by natsctl.
  virtual void start_foreign() = 0;
  virtual void stop_foreign() = 0;

  // A release in the form that this kind of host requires, and one that does not match its expected
  // content.
  virtual plan::Release to_stage(const Release& release) const;
  virtual plan::Release with_wrong_digest(plan::Release release) const;

  // Recreates the executor like a new natsctl process: only state on the host remains.
  void again();

  platform::Facts facts();
  std::vector<std::string> args() const;  // arguments of a server on the node's client port
  void until_listening();
  void until_gone(const base::ProcessId& id);
  void end_server();  // for destructors: stops the server started by natsctl
};

const Release& old_server();  // nats-server 2.9
const Release& new_server();  // nats-server 2.10
plan::Release to_stage(const Release& release);

struct ContractTest {
  const char* sentence;
  void (*holds)(TestHost& host);  // checks with doctest's macros
};

const std::vector<ContractTest>& executor_contract();

// Something after which the owner of a server, such as systemd, has to start it again.
struct OwnerEvent {
  std::string name;
  std::function<void(const base::ProcessId& server)> happen;
};

// The part of the contract for platforms with an owner (I26): after an upgrade, and after a reload,
// each event brings back the new release, once.
void check_owner_still_works(TestHost& host, const std::vector<OwnerEvent>& events);

}  // namespace support
