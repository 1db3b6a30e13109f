// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cli/environment.h"
#include "tests/scenario/simulation/tester.h"
#include "tests/scenario/simulation/world.h"
#include "tests/support/environment.h"

#include <list>

namespace simulation {

// The environment of natsctl in a World. It is injected for as long as this object lives.
class Simulation final : base::Commands, net::Network, platform::Hosts, output::Console {
 public:
  World world;
  std::deque<std::string> replies;  // of the operator; none: there is no terminal
  std::function<net::HttpResponse(const net::HttpRequest&)> kubernetes;
  std::function<net::HttpResponse(const net::HttpRequest&)> scripted_server;  // at scripted.example
  std::function<base::CommandResult(const std::vector<std::string>& argv)> kubectl;
  std::function<int(const std::string& script)> shell = [](const std::string&) {
    return 127;
  };  // runs hooks

  Simulation();
  ~Simulation() override;

  // Returns stdout and stderr since the last call.
  std::string take_output();

 private:
  base::Result<base::CommandResult> run(const base::Command& command) override;

  base::Result<base::Descriptor> dial(const plan::Address& address,
                                      base::nanoseconds timeout) override;
  net::HttpResponse request(const plan::Address& server, const net::HttpRequest& request) override;
  base::Result<std::unique_ptr<net::NatsConnection>> connect(
      const net::ConnectSettings& settings) override;
  std::vector<net::Listener> listeners() override;

  std::unique_ptr<platform::Executor> make_executor(const plan::Node& node) override;

  platform::Installation inspect_local_server(const plan::Address& listens) override;

  net::HttpResponse kubernetes_request(const net::HttpRequest& request) override {
    return kubernetes(request);
  }

  std::FILE* out() override { return stream_; }

  std::FILE* errors() override { return stream_; }

  bool is_interactive() override { return !replies.empty(); }

  std::optional<std::string> read_reply() override;

  char* buffer_ = nullptr;
  std::size_t size_ = 0;
  std::size_t taken_ = 0;
  std::FILE* const stream_;
  Tester tester_;
  const cli::EnvironmentScope scope_;
};

// Puts temporary directories in memory, because a journal waits for the disk after each event.
std::list<support::ScopedVariable> prefer_memory();

// Runs `nats-server -v` or `-t`, or one of the few other programs that natsctl uses on a host.
base::CommandResult run_program(const base::Command& command, const platform::Files& overlay = {});

}  // namespace simulation
