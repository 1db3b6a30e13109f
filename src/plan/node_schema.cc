// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "plan/plan_schema.h"
#include "plan/temp_node.h"

#include <algorithm>

#include <fmt/format.h>

namespace plan {

namespace {

// The name of a systemd unit. Like systemctl, appends ".service" if there is no suffix.
Codec<std::string> unit_value() {
  auto codec = argument_value();
  const auto read = codec.read;
  codec.read = [read](std::string& value, const base::Yaml& yaml, Source& source) {
    read(value, yaml, source);
    const bool plain = std::all_of(value.begin(), value.end(), [](char c) {
      return std::isalnum(static_cast<unsigned char>(c)) || std::string_view(":-_.@").contains(c);
    });
    if (!plain || value.empty()) {
      yaml.add_problem(fmt::format("invalid systemd unit name '{}'", value),
                       "expected a name like nats-server");
    } else if (!value.contains('.')) {
      value += ".service";
    }
  };
  return codec;
}

// NOLINTNEXTLINE(readability-function-size): one entry per key
const MapSchema<ExecutorSpec>& executor_map() {
  using Spec = ExecutorSpec;
  static const MapSchema<Spec> shape{
      key<Spec>("type", &Spec::type, text_value(), "How natsctl accesses the node's host"),
      key<Spec>("dir",
                &Spec::dir,
                path_value(PathOn::node),
                "Directory on the node's host where natsctl keeps releases, the PID record and the "
                "log; default state/{node}, or /var/lib/natsctl/{node} with ssh"),
      key<Spec>("host",
                &Spec::host,
                argument_value(),
                "ssh destination: a name from ~/.ssh/config, or user@host; for docker and podman, "
                "the remote host that runs the containers"),
      key<Spec>(
          "ssh_config", &Spec::ssh_config, path_value(), "ssh config file; default ~/.ssh/config"),
      key<Spec>(
          "sudo",
          &Spec::sudo,
          flag_value(),
          "Run privileged commands through sudo; natsctl prompts for the password if required"),
      key<Spec>("service", &Spec::service, unit_value(), "systemd unit that runs the server"),
      key<Spec>(
          "user_unit", &Spec::user_unit, flag_value(), "The unit is managed by systemctl --user"),
      key<Spec>("start",
                &Spec::start,
                text_value(),
                "Command that starts the server if systemd is not used; it must run "
                "$NATSCTL_BINARY (current/nats-server under executor.dir)"),
      key<Spec>(
          "stop", &Spec::stop, text_value(), "Command that stops the server; default: SIGINT"),
      key<Spec>("install",
                &Spec::install,
                text_value(),
                "Command that installs $NATSCTL_BINARY where the process supervisor expects it; "
                "runs before the restart"),
      key<Spec>("container",
                &Spec::container,
                argument_value(),
                "For docker and podman: name of the server's container; for kubernetes: name of "
                "the container in the Pod, default nats"),
      key<Spec>(
          "socket",
          &Spec::socket,
          path_value(PathOn::node),
          "Container runtime socket; default /var/run/docker.sock or /run/podman/podman.sock"),
      key<Spec>("pod",
                &Spec::pod,
                argument_value(),
                "For kubernetes: Pod of a StatefulSet, such as nats-0; default: the node's name"),
      key<Spec>("namespace",
                &Spec::name_space,
                argument_value(),
                "Namespace of the Pod; default: the context's namespace"),
      key<Spec>("context",
                &Spec::context,
                argument_value(),
                "kubeconfig context; default: the current one"),
      key<Spec>("kubeconfig",
                &Spec::kubeconfig,
                path_value(),
                "kubeconfig file; default: the file that kubectl uses"),
      key<Spec>(
          "kubectl", &Spec::kubectl, argument_value(), "kubectl binary; default: kubectl in $PATH"),
  };
  return shape;
}

base::Yaml find_field(const base::Yaml& yaml, const std::string& name) {
  if (yaml.kind() != base::Yaml::Kind::map) return {};
  for (const auto& [key, field] : yaml.fields()) {
    if (key == name) return field;
  }
  return {};
}

const std::vector<std::string> kTypes = {"process", "ssh", "docker", "podman", "kubernetes"};
constexpr const char* kDefaultContainer = "nats";  // Source: k8s/helm/charts/nats, stateful-set

Codec<ExecutorSpec> executor_value() {
  auto codec = map_value(executor_map());
  codec.schema.set("properties", [&] {
    auto properties = codec.schema["properties"];
    auto type = with_other_forms(base::Json::object({{"enum", base::Json(kTypes)}}));
    type.set("description", properties["type"]["description"]);
    properties.set("type", type);
    return properties;
  }());

  const auto read = codec.read;
  codec.read = [read](ExecutorSpec& spec, const base::Yaml& yaml, Source& source) {
    const auto type = find_field(yaml, "type");
    const auto word = type ? source.text(type) : spec.type;
    if (std::ranges::contains(kTypes, word)) return read(spec, yaml, source);
    type.add_problem(
        fmt::format("unknown executor '{}'", word),
        word == "systemd"
            ? "for systemd, use type 'process' or 'ssh' and set executor.service to the unit name"
            : "expected process (servers on this host), ssh (on other hosts), docker or "
              "podman (in containers) or kubernetes (in Pods of a StatefulSet)");
  };
  return codec;
}

// Returns whether the name has the form of a StatefulSet's Pod, "nats-0".
bool is_stateful_set_pod(const std::string& pod) {
  const auto dash = pod.rfind('-');
  return dash != std::string::npos && dash > 0 &&
         static_cast<bool>(base::parse_int(pod.substr(dash + 1)));
}

void check_pod(const Node& node, const base::Yaml& at) {
  const auto& spec = node.executor;
  const bool has_pod_fields = !spec.pod.empty() || !spec.name_space.empty() ||
                              !spec.context.empty() || !spec.kubeconfig.empty() ||
                              !spec.kubectl.empty();
  if (has_pod_fields && !spec.is_pod()) {
    at.add_problem(
        "executor.pod, namespace, context, kubeconfig and kubectl require type: kubernetes",
        "add type: kubernetes");
  }
  const auto& pod = spec.pod.empty() ? node.name : spec.pod;
  if (spec.is_pod() && !is_stateful_set_pod(pod)) {
    at.add_problem(fmt::format("'{}' is not a Pod of a StatefulSet", pod),
                   "expected a name like nats-0; set executor.pod to the Pod's name");
  }
}

// Returns a valid name for a Pod and its Service, "natsctl-c", that does not match the Pods of a
// StatefulSet.
std::string temporary_pod_name(const std::string& node) {
  std::string name = "natsctl-";
  for (const auto letter : base::lower(node))
    name += std::isalnum(static_cast<unsigned char>(letter)) ? letter : '-';
  return is_stateful_set_pod(name) ? name + "-temp" : name;
}

// Completes a temporary node that runs in its own Pod, with its config in the directory `dir`.
void complete_temporary_pod(Node& node, const base::Yaml& executor) {
  auto& spec = node.executor;
  if (!find_field(executor, "dir")) spec.dir = kTemporaryPodDirectory;
  if (spec.pod.empty()) spec.pod = temporary_pod_name(node.name);
  if (is_stateful_set_pod(spec.pod))
    executor.add_problem(fmt::format("'{}' looks like the name of a StatefulSet Pod", spec.pod),
                         "choose a name for the temporary node that does not end with a number");
}

// Reports contradictory fields after `defaults` are merged in.
void check_executor(const Node& node, const base::Yaml& yaml) {
  const auto& spec = node.executor;
  const auto own = find_field(yaml, "executor");
  const auto& at = own ? own : yaml;

  if (spec.is_remote() && spec.host.empty()) {
    at.add_problem("executor 'ssh' requires `host`", "add host: user@h1 to executor");
  }
  if (!spec.is_remote() && !spec.host.empty()) {
    at.add_problem("executor.host requires type: ssh, docker or podman", "add type: ssh");
  }
  if (!spec.service.empty() &&
      (!spec.start.empty() || !spec.stop.empty() || !spec.install.empty())) {
    at.add_problem("executor.service cannot be combined with start, stop or install",
                   "use either a systemd unit or custom commands");
  }

  if (!spec.is_pod() && spec.is_container() == spec.container.empty()) {
    at.add_problem(spec.is_container()
                       ? fmt::format("executor '{}' requires `container`", spec.type)
                       : "executor.container requires type: docker, podman or kubernetes",
                   spec.is_container() ? "add container: NAME to executor" : "add type: docker");
  }
  const bool may_have_unit = spec.type == "podman" || !spec.runs_image();
  if ((!spec.service.empty() && !may_have_unit) || (!spec.start.empty() && spec.runs_image())) {
    at.add_problem(
        "executor.service and start are not supported for containers, which are started by the "
        "container runtime",
        "remove them");
  }

  check_pod(node, at);
  if (spec.start.empty() && (!spec.stop.empty() || !spec.install.empty())) {
    at.add_problem("executor.stop and executor.install require executor.start");
  }
}

// Derives omitted fields from other fields of the node: hosts, and natsctl's directory.
void fill_derived_fields(Node& node, const Source& source) {
  if (node.route && node.route.host.empty()) node.route.host = node.client.host;
  if (node.executor.is_pod()) {
    if (node.executor.pod.empty()) node.executor.pod = node.name;
    if (node.executor.container.empty()) node.executor.container = kDefaultContainer;
  }
  if (!node.executor.dir.empty()) return;
  node.executor.dir =
      (node.executor.is_remote() ? fs::path("/var/lib/natsctl") : source.directory / "state") /
      node.name;
}

// Sets the variable {node}, which `defaults` may use.
void set_node_variable(const base::Yaml& yaml, Source& source) {
  const auto name = find_field(yaml, "name");
  source.variables.values["node"] =
      name.kind() == base::Yaml::Kind::scalar ? source.text(name) : "";
}

void require_host(const Node& node, const base::Yaml& yaml) {
  if (!node.client || !node.client.host.empty()) return;
  find_field(yaml, "client")
      .add_problem("expected HOST:PORT, got only a port", "for example 127.0.0.1:4222");
}

void read_node(Node& node, const base::Yaml& yaml, Source& source) {
  set_node_variable(yaml, source);
  if (source.defaults) read_map(defaults_map(), node, source.defaults, source);
  read_map(node_map(), node, yaml, source);
  node.line = yaml.place().line;

  if (yaml.kind() == base::Yaml::Kind::map && !source.is_past_limit()) {
    for (const auto& row : node_map()) {
      if (row.need == Need::here_or_in_defaults &&
          !source.locations.contains(source.where + "." + row.name)) {
        yaml.add_problem(fmt::format("missing key '{}'", row.name));
      }
    }
  }

  require_host(node, yaml);
  check_executor(node, yaml);

  if (node.monitor && node.monitor.host.empty()) node.monitor.host = node.client.host;
  fill_derived_fields(node, source);
  source.variables.values.erase("node");
}

void read_temp_node(TempNode& temp, const base::Yaml& yaml, Source& source) {
  set_node_variable(yaml, source);
  // A node without addresses gets its name when it is placed next to a member.
  if (!find_field(yaml, "name") && (find_field(yaml, "client") || find_field(yaml, "route")))
    source.variables.values["node"] = temp.node.name = kTempNodeName;

  // A temporary node inherits only the host access from `defaults`. It has no config, args or PID
  // file of its own, and the members' monitoring port is often in use on its host.
  if (source.defaults) {
    Node fallback;
    read_map(defaults_map(), fallback, source.defaults, source);
    temp.node.executor = fallback.executor;
    // The members' systemd unit and container do not apply: the temporary node is a plain process.
    for (auto* part : {&temp.node.executor.service,
                       &temp.node.executor.start,
                       &temp.node.executor.stop,
                       &temp.node.executor.install,
                       &temp.node.executor.container,
                       &temp.node.executor.pod,
                       &temp.node.executor.name_space,
                       &temp.node.executor.context,
                       &temp.node.executor.kubectl})
      part->clear();
    temp.node.executor.kubeconfig.clear();
    if (temp.node.executor.runs_image()) {
      temp.node.executor.type = ExecutorSpec().type;
      temp.node.executor.host.clear();
    }
  }

  read_map(temp_node_map(), temp, yaml, source);
  temp.node.line = yaml.place().line;

  const auto executor = find_field(yaml, "executor");
  if (temp.node.executor.is_container()) {
    executor.add_problem("the temporary node must be a process or a Pod, not a container",
                         "use type: process, on a host that can reach the containers' networks");
  }
  require_host(temp.node, yaml);
  if (temp.node.executor.is_pod()) {
    complete_temporary_pod(temp.node, executor);
  } else {
    check_executor(temp.node, yaml);
  }

  fill_derived_fields(temp.node, source);
  source.variables.values.erase("node");
}

}  // namespace

const MapSchema<Node>& node_map() {
  static const MapSchema<Node> shape{
      key<Node>("name",
                &Node::name,
                name_value(),
                "Name of the server (server_name), unique in the plan",
                Need::required),
      key<Node>("cluster",
                &Node::cluster,
                text_value(),
                "Cluster that the node belongs to, if the plan covers several clusters; default: "
                "the top-level `cluster`. For a standalone leaf node server, use any unique name"),
      key<Node>("client",
                &Node::client,
                address_value(),
                "Address for clients. Required, here or in `defaults`",
                Need::here_or_in_defaults),
      key<Node>("route",
                &Node::route,
                address_value(),
                "Address on which the server accepts route connections. Required, here or in "
                "`defaults`, unless the server is standalone"),
      key<Node>("monitor",
                &Node::monitor,
                address_value(),
                "Monitoring address; the host defaults to the `client` host. Without this key, the "
                "node is monitored through the system account"),
      key<Node>("monitor_tls",
                &Node::monitor_tls,
                flag_value(),
                "Whether the `monitor` address uses HTTPS; the certificate is verified against "
                "`auth.ca`"),
      key<Node>("monitor_path", &Node::monitor_path, text_value(), "The server's `http_base_path`"),
      key<Node>("tls_name",
                &Node::tls_name,
                text_value(),
                "Host name to expect in this server's certificate, unless `auth.tls_name` is set"),
      key<Node>("config", &Node::config, path_value(PathOn::node), "Server config file"),
      key<Node>("args",
                &Node::args,
                texts_value(),
                "Server command-line arguments, in addition to or instead of a config file"),
      key<Node>("pid_file",
                &Node::pid_file,
                path_value(PathOn::node),
                "Server PID file; if omitted, natsctl finds the process by its port"),
      key<Node>(
          "executor", &Node::executor, executor_value(), "How natsctl accesses the node's host"),
  };
  return shape;
}

const MapSchema<Node>& defaults_map() {
  static const MapSchema<Node> shape = [] {
    MapSchema<Node> result;
    for (auto row : node_map()) {
      row.need = Need::optional;
      if (row.name != "name") result.push_back(row);
    }
    return result;
  }();
  return shape;
}

const MapSchema<TempNode>& temp_node_map() {
  static const MapSchema<TempNode> shape = [] {
    using Use = TempNode::Use;
    MapSchema<TempNode> result{
        key<TempNode>(
            "use",
            &TempNode::use,
            choice_value<Use>(
                {{"auto", Use::automatic}, {"always", Use::always}, {"never", Use::never}}),
            "When to start the temporary node. auto: try to start it if it is needed to serve "
            "clients or to let natsctl query the servers; always: start it and let it serve "
            "clients; never: do not start it"),
    };

    for (auto& row : lifted<TempNode>(node_map(), &TempNode::node)) {
      if (row.name == "cluster" || row.name == "config" || row.name == "args" ||
          row.name == "pid_file" || row.name == "tls_name" || row.name.starts_with("monitor_"))
        continue;
      row.need = Need::optional;
      if (row.name == "name") row.description = "Name of the server; default temp";
      if (row.name == "route")
        row.description = "Route address. Required if `client` or `executor` is set";
      if (row.name == "client")
        row.description =
            "Client address. If `client`, `route` and `executor` are all omitted, the temporary "
            "node runs on the same host as the `copy_from` node with ports offset by 100, or as a "
            "Pod in the same namespace";
      if (row.name == "monitor")
        row.description =
            "Monitoring address, used if the temporary node serves clients. TLS is inherited from "
            "the `copy_from` node, and so is the interface unless you set a host; default: the "
            "client port + 4000, or "
            "none if that node has no monitoring port";
      result.push_back(std::move(row));
    }

    result.push_back(key<TempNode>("copy_from",
                                   &TempNode::copy_from,
                                   name_value(),
                                   "Node whose accounts, users, permissions and TLS settings are "
                                   "copied; default: the first node"));
    result.push_back(
        key<TempNode>("binary",
                      &TempNode::binary,
                      path_value(),
                      "Binary that the temporary node runs; default: the target release"));
    result.push_back(key<TempNode>(
        "ttl",
        &TempNode::ttl,
        duration_value(),
        "The temporary node exits if it has not heard from natsctl for this long; default 4h"));
    return result;
  }();
  return shape;
}

Codec<Node> node_value() {
  auto codec = map_value(node_map());
  codec.read = read_node;
  return codec;
}

Codec<TempNode> temp_node_value() {
  auto codec = map_value(temp_node_map());
  codec.read = read_temp_node;
  return codec;
}

}  // namespace plan
