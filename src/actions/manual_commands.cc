// SPDX-License-Identifier: Apache-2.0
#include "actions/manual_commands.h"

#include "actions/server.h"
#include "base/shell.h"
#include "plan/secret_arguments.h"
#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/pod.h"

#include <fmt/core.h>

namespace actions {

const plan::Node* manual_node(const plan::Plan& plan, const playbook::Step& step) {
  return plan.find(step.node);
}

std::string quoted(const std::string& text) {
  return base::shell_word(text);
}

namespace {

// Wraps a command for the node's host: with ssh and sudo, as the node's executor does.
std::string on_host(const plan::Node& node, const std::string& command, bool as_root = false) {
  const auto& spec = node.executor;
  const auto line = (as_root && spec.sudo && !spec.user_unit ? "sudo " : "") + command;
  return spec.is_remote() ? "ssh " + quoted(spec.host) + " " + quoted(line) : line;
}

std::string systemctl(const plan::Node& node) {
  return node.executor.user_unit ? "systemctl --user" : "systemctl";
}

std::string kubectl(const plan::Node& node, const std::string& arguments) {
  return platform::Kubectl::command_prefix(node.executor) + " " + arguments;
}

// Finds the process that listens on this address; other processes may use the same port on other
// addresses.
std::string pid_command(const plan::Node& node) {
  if (!node.pid_file.empty()) return fmt::format("$(cat {})", quoted(node.pid_file.string()));
  return fmt::format(
      "$({}ss -Hltnp 'src {} or src 0.0.0.0:{} or src [::]:{}' | grep -o 'pid=[0-9]*' | head -1 | "
      "cut -d= -f2)",
      node.executor.sudo ? "sudo " : "",
      node.client.text(),
      node.client.port,
      node.client.port);
}

plan::fs::path saved_arguments(const plan::Node& node) {
  return node.executor.dir / "arguments";
}

// Returns the server's arguments for a shell, with variables for secrets. The shell refuses to run
// the line until they are set.
std::string quoted_arguments(const plan::Node& node) {
  std::string line;
  int secrets = 0;
  for (const auto& argument : plan::without_secrets(server_args(node))) {
    line += " ";
    std::size_t at = 0;
    for (auto mark = argument.find(plan::kSecret); mark != std::string::npos;
         mark = argument.find(plan::kSecret, at)) {
      if (mark > at) line += quoted(argument.substr(at, mark - at));
      line += fmt::format("\"${{SECRET_{}:?see {}}}\"", ++secrets, saved_arguments(node).string());
      at = mark + plan::kSecret.size();
    }
    if (at < argument.size() || argument.empty()) line += quoted(argument.substr(at));
  }
  return line;
}

// Returns the path of the release's binary. A plan without one needs none for a node that runs the
// release already: that of the running process is used.
std::string binary_path(const plan::Release& release, const plan::Node& node) {
  return release.binary.empty() ? fmt::format("/proc/{}/exe", pid_command(node))
                                : quoted(release.binary.string());
}

// Returns the name of the node's binary in natsctl's directory.
std::string binary_name(const plan::Release& release, const plan::Node& node) {
  const bool has_own_name = node.executor.is_plain_process() && !release.binary.empty();
  return has_own_name ? release.binary.filename().string() : "nats-server";
}

// Runs a command in a temporary Pod with the release's image.
std::string trial_command(const plan::Release& release,
                          const plan::Node& node,
                          const std::string& arguments) {
  return kubectl(node,
                 fmt::format("run natsctl-trial --rm -i --restart=Never --image={} -- {}",
                             quoted(release.image),
                             arguments));
}

}  // namespace

std::string engine_command(const plan::ExecutorSpec& spec) {
  if (!spec.is_remote()) return spec.type;
  return spec.type == "podman" ? fmt::format("ssh {} podman", quoted(spec.host))
                               : fmt::format("docker --host ssh://{}", spec.host);
}

std::string manual_template_change(const plan::Node& node, const std::string& image) {
  const auto set = quoted("statefulset/" + platform::stateful_set_of(node.executor.pod));
  return kubectl(node,
                 fmt::format("patch {} -p '{{\"spec\":{{\"updateStrategy\":{{\"type\":\"OnDelete\","
                             "\"rollingUpdate\":null}}}}}}' && ",
                             set)) +
         kubectl(node,
                 fmt::format("set image {} {}={}", set, node.executor.container, quoted(image)));
}

std::string manual_image_query(const plan::Node& node) {
  return kubectl(
      node,
      fmt::format("get pod {} -o jsonpath='{{.spec.containers[?(@.name==\"{}\")].image}}'",
                  quoted(node.executor.pod),
                  node.executor.container));
}

std::string manual_config_test(const plan::Release& release, const plan::Node& node) {
  const auto& spec = node.executor;
  const auto test_arguments = " -t -c " + quoted(node.config.string());
  if (spec.is_pod())
    return trial_command(release, node, test_arguments.substr(1)) +
           "   # with the config mounted there";
  if (!spec.is_container()) return binary_path(release, node) + test_arguments;
  return fmt::format("{} run --rm --network none --volumes-from {}:ro {}{}",
                     engine_command(spec),
                     quoted(spec.container),
                     quoted(release.image),
                     test_arguments);
}

std::string manual_signal(const plan::Node& node, const std::string& signal) {
  if (const auto& spec = node.executor; spec.is_pod()) {
    const auto pod = quoted(spec.pod);
    if (signal == "USR2")
      return kubectl(node,
                     fmt::format("delete pod {} --wait=false   # its preStop drains it", pod));
    return kubectl(node,
                   fmt::format("exec {} -c {} -- nats-server --signal quit={}",
                               pod,
                               spec.container,
                               node.pid_file.empty() ? "1" : quoted(node.pid_file.string())));
  }
  if (const auto& spec = node.executor; spec.is_container()) {
    const auto& name = quoted(spec.container);
    const auto kill = fmt::format("{} kill --signal SIG{} {}", engine_command(spec), signal, name);
    return spec.type == "podman" || !spec.service.empty()
               ? kill
               : fmt::format("{} update --restart no {} && {}", engine_command(spec), name, kill);
  }
  const auto& unit = node.executor.service;
  if (!unit.empty()) {
    return on_host(
        node,
        fmt::format("{} kill --kill-who=main --signal=SIG{} {}", systemctl(node), signal, unit),
        true);
  }
  return on_host(node, fmt::format("kill -{} {}", signal, pid_command(node)), true);
}

std::string manual_start(const plan::Plan& plan, const plan::Node& node) {
  const auto& dir = node.executor.dir;
  if (node.executor.is_pod()) {
    const auto pod = quoted("pod/" + node.executor.pod);
    return kubectl(node, fmt::format("wait --for=condition=Ready --timeout=5m {}", pod)) +
           "   # recreated by its StatefulSet";
  }
  if (const auto& spec = node.executor; spec.is_container() && spec.service.empty()) {
    return fmt::format(
        "{0} run --detach --name {1} … {2}   # other options as in `{0} inspect "
        "{1}.natsctl-previous`",
        engine_command(spec),
        quoted(spec.container),
        quoted(plan.release_of(node).image));
  }
  const auto& unit = node.executor.service;
  if (!unit.empty() && node.executor.is_container())
    return on_host(node, systemctl(node) + " start " + unit, true);
  if (!unit.empty()) {
    return on_host(node, systemctl(node) + " start " + unit, true) +
           "   # a drop-in must set ExecStart= to " + (dir / "current/nats-server").string();
  }
  if (!node.executor.start.empty()) {
    return on_host(node,
                   fmt::format("NATSCTL_PROGRAM={} sh -c {}",
                               quoted((dir / "current/nats-server").string()),
                               quoted(node.executor.start)));
  }
  const auto launcher =
      node.executor.launcher.empty()
          ? "env -C " + quoted((node.config.empty() ? dir : node.config.parent_path()).string())
          : node.executor.launcher;
  const auto binary = binary_name(plan.release_of(node), node);
  auto line = "setsid " + launcher + " " + quoted((dir / "current" / binary).string());
  line += quoted_arguments(node);
  const auto log = node.executor.log.empty() ? dir / "server.log" : node.executor.log;
  return on_host(node, line + fmt::format(" >> {} 2>&1 < /dev/null &", quoted(log.string())), true);
}

Lines manual_stage(const plan::Release& release, const plan::Node& node) {
  const auto& spec = node.executor;
  if (spec.is_pod()) return {trial_command(release, node, "-v   # " + release.version)};
  if (spec.is_container()) {
    const auto image = quoted(release.image);
    const auto get = release.image_archive.empty()
                         ? fmt::format("{} pull {}", engine_command(spec), image)
                         : fmt::format("{} load --input {}",
                                       engine_command(spec),
                                       quoted(release.image_archive.string()));
    return {get,
            fmt::format("{} run --rm {} -v   # {}", engine_command(spec), image, release.version)};
  }
  const auto to = (spec.dir / "releases" / release.version / binary_name(release, node)).string();
  const auto save = [&](Lines& lines, const std::string& what, const plan::fs::path& file) {
    lines.push_back(on_host(
        node,
        fmt::format(
            "install -m 600 /proc/{}/{} {}", pid_command(node), what, quoted(file.string())),
        true));
  };
  const auto keep_context = [&](Lines& lines) {
    if (spec.launcher.empty()) return;
    save(lines, "environ", spec.dir / "environ");
    if (plan::has_secret_marks(plan::without_secrets(node.args)))
      save(lines, "cmdline", saved_arguments(node));
  };
  if (spec.is_remote() && !release.binary.empty()) {
    Lines lines = {
        on_host(node, "mkdir -p " + quoted(plan::fs::path(to).parent_path().string())),
        fmt::format("scp -p {} {}", quoted(release.binary.string()), quoted(spec.host + ":" + to))};
    keep_context(lines);
    if (!release.sha256.empty())
      lines.push_back(
          on_host(node, fmt::format("echo '{}  {}' | sha256sum --check", release.sha256, to)));
    lines.push_back(on_host(node, quoted(to) + " -v") + "   # " + release.version);
    return lines;
  }
  Lines lines = {on_host(
      node, fmt::format("install -D -m 0755 {} {}", binary_path(release, node), quoted(to)))};
  keep_context(lines);
  if (!release.sha256.empty()) {
    lines.push_back(fmt::format("echo '{}  {}' | sha256sum --check", release.sha256, to));
  }
  lines.push_back(quoted(to) + " -v   # " + release.version);
  return lines;
}

Lines manual_temporary_pod(const plan::Release& release, const plan::Node& node) {
  const auto& spec = node.executor;
  const auto name = quoted(spec.pod);
  const auto overrides =
      fmt::format(R"({{"spec":{{"containers":[{{"name":"{0}","image":"{1}","args":["-c","{2}"],)"
                  R"("volumeMounts":[{{"name":"conf","mountPath":"{3}"}}]}}],)"
                  R"("volumes":[{{"name":"conf","secret":{{"secretName":"{4}"}}}}]}}}})",
                  spec.container,
                  release.image,
                  node.config.string(),
                  spec.dir.string(),
                  spec.pod);
  const auto file = node.config.filename().string();
  return {
      kubectl(node, fmt::format("create secret generic {} --from-file={}", name, quoted(file))) +
          " && rm " + quoted(file),
      kubectl(node, fmt::format("create service clusterip {} --clusterip=None", name)),
      kubectl(node,
              fmt::format("run {0} --restart=Never --labels=app={0} --image={1} --overrides={2}",
                          name,
                          quoted(release.image),
                          quoted(overrides))) +
          fmt::format("   # and the mounts of {}'s certificates, if any", spec.copy_from)};
}

Lines manual_temporary_pod_removal(const plan::Node& node) {
  const auto name = quoted(node.executor.pod);
  return {
      kubectl(node, fmt::format("exec {} -- nats-server --signal ldm=1", name)),
      kubectl(node,
              fmt::format("wait --for=jsonpath='{{.status.phase}}'=Succeeded --timeout=5m pod/{}",
                          name)),
      kubectl(node, fmt::format("delete pod/{0} service/{0} secret/{0}", name))};
}

std::string manual_activate(const std::string& version, const plan::Node& node) {
  if (const auto& spec = node.executor; spec.is_container() && !spec.service.empty()) {
    return on_host(node,
                   fmt::format(
                       "{} show -p SourcePath,FragmentPath {}", systemctl(node), spec.service)) +
           fmt::format(
               "   # in the first of these files, set the image of {}, then run {} daemon-reload",
               version,
               systemctl(node));
  }
  if (const auto& spec = node.executor; spec.is_container()) {
    const auto name = quoted(spec.container);
    return fmt::format(
        "{0} rename {1} {1}.natsctl-previous   # kept for a rollback; the next container runs {2}",
        engine_command(spec),
        name,
        version);
  }
  return on_host(
      node,
      fmt::format(
          "ln -sfnT releases/{} {}", version, quoted((node.executor.dir / "current").string())));
}

std::string own_directory_command(const plan::Node& node) {
  const auto command = "sudo install -d -o \"$(id -un)\" " + quoted(node.executor.dir.string());
  return node.executor.is_remote() ? on_host(node, command) : command;
}

// curl cannot resolve a container's name, and a loopback address must be requested on the node's
// own host.
std::string curl(const plan::Node& node, const std::string& path) {
  const auto& spec = node.executor;
  if (spec.is_container() && node.monitor.host == spec.container) {
    const auto inspect = fmt::format(
        "{} inspect --format '{{{{range .NetworkSettings.Networks}}}}{{{{.IPAddress}}}} "
        "{{{{end}}}}' {}",
        spec.type,
        quoted(spec.container));
    return on_host(
        node,
        fmt::format("curl -s http://$({} | cut -d' ' -f1):{}{}", inspect, node.monitor.port, path));
  }
  if (node.monitor) {
    const auto line = fmt::format("curl -s http://{}{}", node.monitor.text(), path);
    return node.monitor.is_loopback() ? on_host(node, line) : line;
  }
  std::string endpoint = path.substr(1);
  std::transform(endpoint.begin(), endpoint.end(), endpoint.begin(), [](char c) {
    return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  });
  return fmt::format("nats --context $SYSTEM request '$SYS.REQ.SERVER.PING.{}' {}",
                     endpoint,
                     quoted(fmt::format(R"({{"server_name":"{}"}})", node.name)));
}

}  // namespace actions
