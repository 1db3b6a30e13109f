// SPDX-License-Identifier: Apache-2.0
#include "platform/server_binary.h"

#include "base/base64.h"
#include "base/files.h"
#include "base/proc.h"
#include "base/text.h"
#include "platform/kubernetes/kubectl.h"

#include <functional>

#include <elf.h>
#include <fmt/format.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

// A part in base64 fits into CommandResult::output.
constexpr std::size_t kPart = 512 * 1024;
constexpr std::string_view kMarker = "natsctl-part\n";  // after the output of a login shell

// Runs a shell script where the server's files are, and returns its standard output.
using RunScript = std::function<Result<std::string>(const std::string&)>;

// `cat`: a command that prints the file. It is the one that the documented sudoers file permits.
Result<std::string> read_in_parts(const RunScript& run, const std::string& cat) {
  std::string binary;
  for (std::size_t offset = 0; binary.size() == offset; offset += kPart) {
    const auto output =
        TRY(run(fmt::format("echo {}{} | tail -c +{} | head -c {} | base64 | tr -d '\\n'; echo",
                            kMarker,
                            cat,
                            offset + 1,
                            kPart)));
    const auto at = output.find(kMarker);
    if (at == std::string::npos) return Error(ErrorCode::io, fmt::format("{}: {}", cat, output));
    const auto rest = std::string_view(output).substr(at + kMarker.size());
    binary += TRY(base::from_base64(rest.substr(0, rest.find('\n'))));
  }
  if (binary.empty())
    return Error(ErrorCode::refused, cat + ": the file is missing or not readable");
  return binary;
}

Result<std::string> read_from_host(Executor& executor, const plan::ExecutorSpec& spec, int pid) {
  const auto run = [&](const std::string& script) -> Result<std::string> {
    auto result = TRY(executor.run({.argv = {"sh", "-c", script}, .separate_stderr = true}));
    if (!result.ok()) return Error(ErrorCode::io, result.errors);
    return std::move(result.output);
  };
  return read_in_parts(run, fmt::format("{}cat /proc/{}/exe", spec.sudo ? "sudo -n " : "", pid));
}

// Not by its process ID: the containers of the official Helm chart share their processes.
Result<std::string> read_from_pod(const plan::ExecutorSpec& spec) {
  Kubectl kubectl(spec);
  const auto run = [&](const std::string& script) {
    return kubectl.run({"exec", spec.pod, "-c", spec.container, "--", "sh", "-c", script});
  };
  return read_in_parts(run, "cat \"$(command -v nats-server || echo /nats-server)\"");
}

// The command line of a container names the binary, but not always with its directory, and may name
// files such as /etc/nats/nats-server.conf.
Result<std::string> read_from_container(Executor& executor,
                                        const std::vector<std::string>& command) {
  std::vector<std::string> files;
  for (const auto& word : command) {
    if (word.starts_with('/') && word.find("nats-") != std::string::npos) files.push_back(word);
  }
  // Official images: from scratch, and with Alpine Linux.
  files.insert(files.end(), {"/nats-server", "/usr/local/bin/nats-server", "/usr/bin/nats-server"});
  for (const auto& file : files) {
    auto content = executor.read_file(file);
    if (content ? content->starts_with(ELFMAG) : content.error().code != ErrorCode::not_found)
      return content;
  }
  return Error(ErrorCode::refused, "the container has no binary at " + base::join(files, ", "));
}

}  // namespace

Result<void> copy_server_binary(Executor& executor,
                                const plan::Node& node,
                                const plan::fs::path& to) {
  const auto& spec = node.executor;
  const auto facts = TRY(executor.facts());
  if (!facts.running) return Error(ErrorCode::not_found, "no server is running");
  const auto& server = *facts.running;
  if (spec.is_plain_process()) return base::copy_binary(server.id.pid, to);
  const auto binary = TRY(spec.is_pod()         ? read_from_pod(spec)
                          : spec.is_container() ? read_from_container(executor, server.command)
                                                : read_from_host(executor, spec, server.id.pid));
  return base::write_file(to, binary, base::FileMode::executable);
}

}  // namespace platform
