// SPDX-License-Identifier: Apache-2.0
#include "platform/host/host_runbook.h"

#include "base/shell.h"
#include "base/text.h"
#include "net/transport.h"
#include "plan/secret_arguments.h"
#include "platform/config_test_arguments.h"
#include "platform/host/script_call.h"
#include "platform/host/unit_binary.h"
#include "platform/platform.h"

#include <fmt/core.h>

namespace platform {

namespace {

using base::shell_word;

class HostRunbook final : public Runbook {
 public:
  using Runbook::Runbook;

  // The commands follow the same rules as natsctl: root replaces only a binary whose path no other
  // user controls, and neither a process nor a file changes its owner or its capabilities.
  base::Result<void> read_deployment(const plan::Policy::Drain& /*drain*/) override {
    const auto refusal = [](const std::string& what) {
      return base::Error(base::ErrorCode::refused, what);
    };
    const auto server = TRY(make_executor(node())->context());
    if (server.attribute("user").empty())
      return refusal(
          "the server is not running, so natsctl cannot tell which OS user the commands must run "
          "it "
          "as; start it, and write the runbook again");
    if (!has_unit()) {
      const bool has_capabilities =
          server.attribute("capabilities").find_first_not_of('0') != std::string::npos;
      if (!has_capabilities || has_other_user() || server.attribute("user") == "0" ||
          !spec().start.empty())
        return {};
      return refusal("the server has capabilities that only root can give it again; use sudo");
    }

    if (spec().program.empty())
      return refusal("natsctl cannot tell which binary " + spec().service +
                     " runs; start the unit, and write the runbook again");
    const auto transport = spec().is_remote() ? net::ssh_transport(spec()) : net::local_transport();
    const auto response = TRY(
        run_host_script(*transport, spec(), {"program", spec().dir.string(), spec().service, ""}));
    as_writer_ = switch_to_writer(response);
    const auto binary = UnitBinary::read(response);
    if (binary.loses_attributes && binary.installed_version != release().version)
      return refusal("a new " + binary.path +
                     " would lose its group or capabilities, because another user controls its "
                     "directory; move it to a directory that only root can modify");
    return {};
  }

  Lines stage() const override {
    const auto to = staged_binary().string();
    Lines lines = {copy_release()};
    if (has_unit()) lines.push_back(keep_unit_binary());
    if (!spec().launcher.empty() && !has_unit() && spec().start.empty()) {
      lines.push_back(copy_proc_file("environ", spec().dir / "environ"));
      if (plan::has_redacted_secrets(plan::without_secrets(node().args)))
        lines.push_back(copy_proc_file("cmdline", saved_arguments()));
    }
    if (spec().service.empty()) lines.push_back(keep_running_release());

    if (!release().sha256.empty())
      lines.push_back(on_host(
          fmt::format("echo {} | sha256sum --check", shell_word(release().sha256 + "  " + to))));
    lines.push_back(on_host(shell_word(to) + " -v") + "   # " + release().version);
    if (!is_binary_here() && !node().config.empty()) lines.push_back(test_with(shell_word(to)));
    return lines;
  }

  // Uses the running binary if the new one is not on the node's host yet. stage() then tests the
  // config with the new binary.
  std::string test_config() const override {
    if (is_binary_here() && !release().binary.empty()) return test_with(binary_path());
    return test_with(fmt::format("/proc/{}/exe", pid()));
  }

  Lines activate() const override {
    if (!has_unit()) return and_install(link_to(release().version));
    if (release().package.empty()) return replace_binary(shell_word(staged_binary().string()));
    auto lines = install_package(release().package);
    if (spec().is_diverted) lines.push_back(undivert());
    // dpkg resets the attributes, and may have moved the program.
    lines.push_back(on_host(fmt::format("[ ! -e {} ] || [ ! -e {} ] || {}",
                                        previous_binary(),
                                        program(),
                                        sudo(copy_attributes(previous_binary(), program())))));
    return lines;
  }

  Lines revert() const override {
    if (!has_unit()) return and_install(link_to(fmt::format("$({})", previous_release())));
    const bool has_binary_of_package = !spec().package.empty() && !spec().is_diverted;
    if (has_binary_of_package && release().package.empty()) return {undivert()};
    Lines lines;
    if (!release().package.empty()) lines.push_back(divert());
    lines.push_back(
        install_binary(previous_binary(), as_writer_.empty() ? previous_binary() : program()));
    return lines;
  }

  // Uses a single command so that a lost connection cannot leave the server stopped. Waits until a
  // supervised process has been reaped; a plain process may remain a zombie.
  Lines restart() const override {
    const bool is_supervised = has_unit() || !spec().start.empty();
    const auto line =
        fmt::format("pid={}; [ ${{pid:-0}} != 0 ] && {} && while {}; do sleep 0.1; done; {}",
                    pid(),
                    as_admin("kill -USR2 $pid"),
                    is_supervised ? "[ -e /proc/$pid ]" : "grep -qs . /proc/$pid/cmdline",
                    start_command());
    const auto [print, read] = secret_handover();
    if (print.empty()) return {on_host(line)};
    return {
        fmt::format("{} < <({})",
                    reading_input(fmt::format(
                        "{{ {} && {{ {} }}; }}", read, line + (line.ends_with('&') ? "" : ";"))),
                    print)};
  }

  std::string signal(Signal signal) const override {
    const auto* name = shell_signal_name(signal);
    if (spec().service.empty()) return as_root(fmt::format("kill -{} {}", name, pid()));
    return as_root(fmt::format(
        "{} kill --kill-who=main --signal=SIG{} {}", systemctl(), name, spec().service));
  }

 private:
  bool has_unit() const { return !spec().service.empty(); }

  bool is_binary_here() const {
    return !spec().is_remote() && release().package.empty() && !has_other_user();
  }

  // If the server runs as a different user, root must not trust its files, such as the config and
  // the PID file.
  bool has_other_user() const { return spec().launcher.contains("setpriv"); }

  // Unlike as_root(), also uses sudo for a user unit.
  std::string sudo(const std::string& command) const {
    return spec().sudo ? "sudo " + command : command;
  }

  // The running binary may belong to the server's user, so it must not run as root.
  std::string as_server(const std::string& binary) const {
    return spec().launcher.empty() ? binary : spec().launcher + " </dev/null " + binary;
  }

  std::string as_admin(const std::string& command) const {
    return spec().user_unit ? command : sudo(command);
  }

  std::string start_command() const {
    const auto& dir = spec().dir;
    const auto binary = (dir / "current/nats-server").string();
    // A unit that has crashed repeatedly may have hit its start limit. Resetting fails if the unit
    // is not enabled, because systemd has then unloaded it.
    if (has_unit())
      return as_admin(systemctl() + " reset-failed " + spec().service) + " 2>/dev/null; " +
             as_admin(systemctl() + " start " + spec().service);
    if (!spec().start.empty())
      return fmt::format(
          "NATSCTL_BINARY={} sh -c {}", shell_word(binary), shell_word(spec().start));

    const auto directory = node().config.empty() ? dir : node().config.parent_path();
    const auto launcher =
        spec().launcher.empty() ? "env -C " + shell_word(directory.string()) : spec().launcher;
    const auto log = shell_word(spec().log.empty() ? dir / "server.log" : spec().log);
    const auto server = shell_word(binary) + arguments();
    const auto environment = spec().launcher.empty() ? "/dev/null" : shell_word(dir / "environ");
    // Root opens no file for the server of another user.
    auto line =
        has_other_user()
            ? fmt::format(
                  "[ -e {0} ] || install -m 600 -o {1} /dev/null {0}; cat {2} | setsid {3} "
                  "bash -c 'exec \"$@\" >>\"$0\" 2>&1' {0} {4} >/dev/null 2>&1 &",
                  log,
                  server_user(),
                  environment,
                  launcher,
                  server)
            : fmt::format("setsid {} {} >> {} 2>&1 < {} &", launcher, server, log, environment);
    if (!spec().sudo) return line;
    const auto [print, read] = secret_handover();
    if (print.empty()) return "sudo sh -c " + shell_word(line);
    return fmt::format("{} | sudo sh -c {}", print, shell_word(read + "; " + line));
  }

  struct SecretHandover {
    std::string print;  // fails if a variable is not set; empty if there are no secrets
    std::string read;
  };

  // Returns the commands that pass the variables of arguments() through a pipe. Neither ssh nor sudo-rs
  // passes on the environment, and sudo logs the variables that it is asked for by name.
  SecretHandover secret_handover() const {
    if (has_unit() || !spec().start.empty()) return {};
    const auto line = arguments();
    Lines values;
    Lines reads;
    for (int number = 1; line.contains(secret_variable(number)); ++number) {
      values.push_back(secret_variable(number));
      reads.push_back(fmt::format("IFS= read -r SECRET_{}", number));
    }
    if (values.empty()) return {};
    return {"printf '%s\\n' " + base::join(values, " "), base::join(reads, " && ")};
  }

  static std::string secret_variable(int number) {
    return fmt::format("\"${{SECRET_{}:?see the saved arguments}}\"", number);
  }

  std::string server_user() const {
    constexpr std::string_view kOption = "--reuid=";
    const auto begin = spec().launcher.find(kOption) + kOption.size();
    return spec().launcher.substr(begin, spec().launcher.find(' ', begin) - begin);
  }

  // Returns `selection`, followed by the operator's install command if there is one.
  Lines and_install(const std::string& selection) const {
    if (spec().install.empty()) return {selection};
    return {selection,
            on_host(fmt::format("NATSCTL_BINARY={} sh -c {}",
                                shell_word((spec().dir / "current/nats-server").string()),
                                shell_word(spec().install)))};
  }

  plan::fs::path staged_binary() const {
    return spec().dir / "releases" / release().version / "nats-server";
  }

  // The binary that the unit ran before.
  std::string previous_binary() const {
    return shell_word((staged_binary().parent_path() / "previous").string());
  }

  std::string program() const {
    return spec().program.empty() ? "$(command -v nats-server)"
                                  : shell_word(spec().program.string());
  }

  std::string copy_release() const {
    const auto install = [&](const std::string& from) {
      return sudo(
          fmt::format("install -D -m 0755 {} {}", from, shell_word(staged_binary().string())));
    };
    if (const auto& package = release().package; !package.empty()) {
      return on_host(fmt::format(
          "apt-get download {} && dpkg-deb --fsys-tarfile {}_*{}*.deb | tar -xO --wildcards "
          "\"*bin/nats-server\" | {}",
          shell_word(package),
          shell_word(package.substr(0, package.find('='))),
          release().version,
          install("/dev/stdin")));
    }
    if (!spec().is_remote() || release().binary.empty()) return on_host(install(binary_path()));
    return reading_input(install("/dev/stdin")) + " < " + binary_path();
  }

  // Like as_server(), but with the server's environment, which the config may use.
  std::string test_with(const std::string& binary) const {
    const auto test = binary + " " + base::shell_line(config_test_arguments(node()));
    if (spec().launcher.empty()) return ignoring_warnings(on_host(sudo(test)));
    return ignoring_warnings(on_host(fmt::format("{} | {}",
                                                 sudo(fmt::format("cat /proc/{}/environ", pid())),
                                                 sudo(spec().launcher + " " + test))));
  }

  std::string divert() const { return on_host(sudo("dpkg-divert --rename " + program())); }

  std::string undivert() const {
    return on_host(fmt::format("[ ! -e {}.distrib ] || {{ {} && {}; }}",
                               program(),
                               sudo("dpkg-divert --no-rename --remove " + program()),
                               sudo(fmt::format("mv {0}.distrib {0}", program()))));
  }

  static std::string copy_attributes(const std::string& from, const std::string& to) {
    return fmt::format(
        "cp --attributes-only --preserve=all --no-preserve=timestamps {} {}", from, to);
  }

  // Replaces the program in one rename. It gets the owner, mode and capabilities of `model`.
  std::string install_binary(const std::string& binary, const std::string& model) const {
    const auto next = program() + ".new";
    return on_host(fmt::format("{} && {} && {}",
                               sudo(fmt::format("{}install -T {} {}", as_writer_, binary, next)),
                               sudo(as_writer_ + copy_attributes(model, next)),
                               sudo(fmt::format("{}mv -fT {} {}", as_writer_, next, program()))));
  }

  // Copies the unit's file rather than the binary of the process, which its user could have chosen.
  // If the step is repeated after the switch, the copy stays. It keeps the file's attributes,
  // unless another user could swap that file for one of root's.
  std::string keep_unit_binary() const {
    const auto read = sudo(as_writer_ + "cat " + program());
    const auto keep =
        as_writer_.empty()
            ? sudo(fmt::format(
                  "cp --preserve=all --remove-destination {} {}", program(), previous_binary()))
            : read + " | " + sudo("install /dev/stdin " + previous_binary());
    return on_host(fmt::format("{0} | cmp -s - {3} || {{ {0} | {1} && {2}; }}",
                               read,
                               sudo(fmt::format("cmp - /proc/{}/exe", pid())),
                               keep,
                               shell_word(staged_binary().string()))) +
           "   # for rollback; if the two differ, restart the unit first";
  }

  Lines replace_binary(const std::string& binary) const {
    if (spec().package.empty() || spec().is_diverted) return {install_binary(binary, program())};
    return {divert(), install_binary(binary, program() + ".distrib")};
  }

  // SYSTEMD_OFFLINE keeps the package from restarting a server. apt refuses to change a held package or to
  // downgrade one unless that is allowed, and then drops the hold. Source: apt-get(8)
  Lines install_package(const std::string& package) const {
    const auto name = shell_word(package.substr(0, package.find('=')));
    const auto install = sudo(
        "env SYSTEMD_OFFLINE=1 apt-get install -y --no-install-recommends --allow-downgrades "
        "--allow-change-held-packages -o Dpkg::Options::=--force-confold " +
        shell_word(package));
    return {on_host(fmt::format(
                "held=$(apt-mark showhold {}); {} </dev/null && {{ [ -z \"$held\" ] || {}; }}",
                name,
                install,
                sudo("apt-mark hold " + name))),
            on_host(sudo("systemctl daemon-reload"))};
  }

  std::string previous_release() const {
    return fmt::format("basename $(readlink {})", shell_word((spec().dir / "previous").string()));
  }

  // Finds the process by its whole address, because others may use the same port on other
  // addresses.
  std::string pid() const {
    if (has_unit())
      return fmt::format("$({} show -p MainPID --value {})", systemctl(), spec().service);
    if (!node().pid_file.empty() && !has_other_user())
      return fmt::format("$(cat {})", shell_word(node().pid_file.string()));
    return fmt::format(
        "$({0}ss -Hltnp 'src {1} or src 0.0.0.0:{2} or src [::]:{2}' | grep -o 'pid=[0-9]*' | head "
        "-1 | cut -d= -f2)",
        spec().sudo ? "sudo " : "",
        node().client.text(),
        node().client.port);
  }

  // Falls back to the running binary: the plan has none if the node already runs the target
  // version.
  std::string binary_path() const {
    return release().binary.empty() ? fmt::format("/proc/{}/exe", pid())
                                    : shell_word(release().binary.string());
  }

  // Stores the binary of the process as the release that revert() selects, unless the server has
  // already been upgraded. The server's user reads the binary, and owns the copy.
  std::string keep_running_release() const {
    const auto line = fmt::format(
        "(cd {0} && exe=/proc/{1}/exe && running() {{ {4} $exe; }} && old=releases/$({2} -v | sed "
        "'s/.*: v//' | tr -cd "
        "'[:alnum:].+_-') && {{ [ $old = releases/{3} ] || {{ running | cmp -s - $old/nats-server "
        "|| "
        "running | install -D{5} /dev/stdin $old/nats-server && ln -sfnT $old previous; }}; }})",
        shell_word(spec().dir.string()),
        pid(),
        as_server("$exe"),
        shell_word(release().version),
        as_server("cat"),
        has_other_user() ? " -o " + server_user() : "");
    return on_host(spec().sudo ? "sudo sh -c " + shell_word(line) : line) + "   # for rollback";
  }

  plan::fs::path saved_arguments() const { return spec().dir / "arguments"; }

  // Returns a command that copies /proc/PID/`name`.
  std::string copy_proc_file(const std::string& name, const plan::fs::path& to) const {
    return as_root(
        fmt::format("install -m 600 /proc/{}/{} {}", pid(), name, shell_word(to.string())));
  }

  std::string link_to(const std::string& version) const {
    return on_host(sudo(fmt::format(
        "ln -sfnT releases/{} {}", version, shell_word((spec().dir / "current").string()))));
  }

  // Returns the server's arguments with variables for secrets.
  std::string arguments() const {
    std::string line;
    int secrets = 0;
    for (const auto& argument : plan::without_secrets(start_spec(node()).args)) {
      line += " ";
      std::size_t at = 0;
      for (auto mark = argument.find(plan::kSecret); mark != std::string::npos;
           mark = argument.find(plan::kSecret, at)) {
        if (mark > at) line += shell_word(argument.substr(at, mark - at));
        line += secret_variable(++secrets);
        at = mark + plan::kSecret.size();
      }
      if (at < argument.size() || argument.empty()) line += shell_word(argument.substr(at));
    }
    return line;
  }

  std::string as_writer_;  // see switch_to_writer()
};

}  // namespace

std::unique_ptr<Runbook> make_host_runbook(const plan::Node& node, const plan::Release& release) {
  return std::make_unique<HostRunbook>(node, release);
}

}  // namespace platform
