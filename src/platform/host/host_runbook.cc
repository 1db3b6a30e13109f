// SPDX-License-Identifier: Apache-2.0
#include "platform/host/host_runbook.h"

#include "base/shell.h"
#include "plan/secret_arguments.h"
#include "platform/platform.h"

#include <fmt/core.h>

namespace platform {

namespace {

using base::shell_word;

class HostRunbook final : public Runbook {
 public:
  using Runbook::Runbook;

  Lines stage() const override {
    const auto directory = spec().dir / "releases" / release().version;
    const auto to = (directory / binary_name()).string();
    Lines lines;
    if (spec().is_remote() && !release().binary.empty()) {
      lines = {on_host("mkdir -p " + shell_word(directory.string())),
               fmt::format("scp -p {} {}", binary_path(), shell_word(spec().host + ":" + to))};
    } else {
      lines = {on_host(fmt::format("install -D -m 0755 {} {}", binary_path(), shell_word(to)))};
    }
    if (!spec().launcher.empty()) {
      lines.push_back(save("environ", spec().dir / "environ"));
      if (plan::has_secret_marks(plan::without_secrets(node().args)))
        lines.push_back(save("cmdline", saved_arguments()));
    }
    if (!release().sha256.empty())
      lines.push_back(
          on_host(fmt::format("echo '{}  {}' | sha256sum --check", release().sha256, to)));
    lines.push_back(on_host(shell_word(to) + " -v") + "   # " + release().version);
    return lines;
  }

  std::string test_config() const override {
    return fmt::format("{} -t -c {}", binary_path(), shell_word(node().config.string()));
  }

  Lines activate() const override { return {link_to(release().version)}; }

  Lines revert() const override {
    const auto previous = shell_word((spec().dir / "previous").string());
    return {link_to(fmt::format("$(basename $(readlink {}))", previous))};
  }

  Lines start() const override {
    const auto& dir = spec().dir;
    const auto program = (dir / "current" / binary_name()).string();
    if (!spec().service.empty())
      return {as_root(systemctl() + " start " + spec().service) +
              "   # a drop-in must set ExecStart= to " + program};
    if (!spec().start.empty())
      return {on_host(fmt::format(
          "NATSCTL_PROGRAM={} sh -c {}", shell_word(program), shell_word(spec().start)))};
    const auto directory = node().config.empty() ? dir : node().config.parent_path();
    const auto launcher =
        spec().launcher.empty() ? "env -C " + shell_word(directory.string()) : spec().launcher;
    const auto log = spec().log.empty() ? dir / "server.log" : spec().log;
    return {as_root(fmt::format("setsid {} {}{} >> {} 2>&1 < /dev/null &",
                                launcher,
                                shell_word(program),
                                arguments(),
                                shell_word(log.string())))};
  }

  std::string signal(Signal signal) const override {
    const auto* name = shell_signal_name(signal);
    if (spec().service.empty()) return as_root(fmt::format("kill -{} {}", name, pid()));
    return as_root(fmt::format(
        "{} kill --kill-who=main --signal=SIG{} {}", systemctl(), name, spec().service));
  }

 private:
  // Finds the process by its whole address, because others may use the same port on other addresses.
  std::string pid() const {
    if (!node().pid_file.empty())
      return fmt::format("$(cat {})", shell_word(node().pid_file.string()));
    return fmt::format(
        "$({0}ss -Hltnp 'src {1} or src 0.0.0.0:{2} or src [::]:{2}' | grep -o 'pid=[0-9]*' | head "
        "-1 | cut -d= -f2)",
        spec().sudo ? "sudo " : "",
        node().client.text(),
        node().client.port);
  }

  // A node that runs the release already needs no binary in the plan: that of its process is used.
  std::string binary_path() const {
    return release().binary.empty() ? fmt::format("/proc/{}/exe", pid())
                                    : shell_word(release().binary.string());
  }

  // The name of the binary in natsctl's directory.
  std::string binary_name() const {
    const bool has_own_name = spec().is_plain_process() && !release().binary.empty();
    return has_own_name ? release().binary.filename().string() : "nats-server";
  }

  plan::fs::path saved_arguments() const { return spec().dir / "arguments"; }

  // Copies a file of the server's directory in /proc.
  std::string save(const std::string& name, const plan::fs::path& to) const {
    return as_root(
        fmt::format("install -m 600 /proc/{}/{} {}", pid(), name, shell_word(to.string())));
  }

  std::string link_to(const std::string& version) const {
    return on_host(fmt::format(
        "ln -sfnT releases/{} {}", version, shell_word((spec().dir / "current").string())));
  }

  // Returns the server's arguments with variables for secrets. The shell refuses to run the line until
  // they are set.
  std::string arguments() const {
    std::string line;
    int secrets = 0;
    for (const auto& argument : plan::without_secrets(start_spec(node()).args)) {
      line += " ";
      std::size_t at = 0;
      for (auto mark = argument.find(plan::kSecret); mark != std::string::npos;
           mark = argument.find(plan::kSecret, at)) {
        if (mark > at) line += shell_word(argument.substr(at, mark - at));
        line += fmt::format("\"${{SECRET_{}:?see {}}}\"", ++secrets, saved_arguments().string());
        at = mark + plan::kSecret.size();
      }
      if (at < argument.size() || argument.empty()) line += shell_word(argument.substr(at));
    }
    return line;
  }
};

}  // namespace

std::unique_ptr<Runbook> make_host_runbook(const plan::Node& node, const plan::Release& release) {
  return std::make_unique<HostRunbook>(node, release);
}

}  // namespace platform
