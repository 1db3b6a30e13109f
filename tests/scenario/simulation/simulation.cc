// SPDX-License-Identifier: Apache-2.0
#include "tests/scenario/simulation/simulation.h"

#include "base/digest.h"
#include "base/files.h"
#include "base/text.h"
#include "nats/arguments.h"

#include <unistd.h>

namespace simulation {

namespace {

// The only verb of the host script that natsctl sends without an executor.
base::CommandResult copy_running_binary(const World& world,
                                        const std::string& pid,
                                        const std::string& target) {
  for (const auto& [name, host] : world.hosts) {
    if (!host.server || std::to_string(host.server->process.id.pid) != pid) continue;
    host.server->binary.write(target);
    return {0, "natsctl-host\n"};
  }
  return {1, "no such process"};
}

}  // namespace

Simulation::Simulation()
    : stream_(::open_memstream(&buffer_, &size_)),
      scope_({world.clock, *this, *this, *this, tester_, *this}) {}

Simulation::~Simulation() {
  std::fclose(stream_);
  std::free(buffer_);
}

std::string Simulation::take_output() {
  std::fflush(stream_);
  return {buffer_ + std::exchange(taken_, size_), buffer_ + size_};
}

std::optional<std::string> Simulation::read_reply() {
  if (replies.empty()) return std::nullopt;
  auto reply = replies.front();
  replies.pop_front();
  std::fprintf(stream_, "%s\n", reply.c_str());
  return reply;
}

base::Result<base::CommandResult> Simulation::run(const base::Command& command) {
  if (!world.reaches(nullptr)) return base::Error(base::ErrorCode::canceled, "killed");
  if (command.argv.front() == "/bin/sh") return base::CommandResult{shell(command.argv.back()), {}};
  if (command.argv.front() == "kubectl" && kubectl) return kubectl(command.argv);
  if (const auto& argv = command.argv; argv.size() > 6 && argv.end()[-6] == "keep")
    return copy_running_binary(world, argv.end()[-5], argv.end()[-3]);
  return run_program(command);
}

std::list<support::ScopedVariable> prefer_memory() {
  std::list<support::ScopedVariable> variables;
  if (::access("/dev/shm", W_OK) == 0) variables.emplace_back("TMPDIR", "/dev/shm");
  return variables;
}

base::CommandResult run_program(const base::Command& command, const platform::Files& overlay) {
  const auto& argv = command.argv;
  if (argv[0] == "test") return {argv[1] == argv[3] ? 0 : 1, {}};
  if (argv[0] == "sh" && argv[2].starts_with("sha256sum"))
    return {0, base::sha256(base::read_or_empty(argv[3]))};
  const auto binary = Binary::read(argv[0]);
  if (binary.version.empty()) return {127, argv[0] + ": not found"};
  if (argv[1] == "-v") return {0, "nats-server: v" + binary.version + "\n"};
  const auto file = nats::find_flag_value({argv.begin() + 1, argv.end()}, {"c"});
  const auto config = load_config(binary, file, overlay);
  if (!config) return {1, "nats-server: " + config.error().what + "\n"};
  const auto digest = digest_of(binary, *config);
  return {0,
          fmt::format("nats-server: configuration file {} is valid{}\n",
                      file,
                      digest ? " (" + *digest + ")" : "")};
}

}  // namespace simulation
