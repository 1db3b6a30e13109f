// SPDX-License-Identifier: Apache-2.0
#include "plan/plan_schema.h"

#include "base/limits.h"
#include "base/text.h"
#include "nats/version.h"

#include <fmt/format.h>

namespace plan {

namespace {

// Defines the variable {release.version}, unless natsctl has yet to look up the version.
Codec<std::string> version_value() {
  auto codec = text_value(read_version);
  codec.schema.set("type", base::Json::Array{"string", "number"});
  codec.read = [read = codec.read](std::string& value, const base::Yaml& yaml, Source& source) {
    read(value, yaml, source);
    if (!read_version(value) || nats::Version::parse(value))
      source.variables.values["release.version"] = value;
  };
  return codec;
}

Codec<std::vector<std::string>> versions_value() {
  auto codec = list_value();
  codec.schema.set("items", version_value().schema);
  codec.read = [read = codec.read](
                   std::vector<std::string>& value, const base::Yaml& yaml, Source& source) {
    read(value, yaml, source);
    const auto versions = read_versions(value);
    if (!versions) return yaml.add_problem(versions.error().what);
    if (value.empty() && yaml.kind() == base::Yaml::Kind::scalar)
      yaml.add_problem("the list is empty", "write none to upgrade directly");
    value = *versions;
  };
  return codec;
}

base::Result<std::string> read_optional_mirror(std::string_view text) {
  return text.empty() ? std::string() : read_mirror_url(text);
}

Codec<std::string> digest_value() {
  auto codec = text_value();
  codec.schema.set("pattern", "^[0-9a-fA-F]{64}$");
  codec.read = [](std::string& value, const base::Yaml& written, Source& source) {
    const auto yaml = source.expanded(written);
    value = base::lower(yaml.text());
    const bool is_hex = value.find_first_not_of("0123456789abcdef") == std::string::npos;
    if (yaml.kind() == base::Yaml::Kind::scalar && (value.size() != 64 || !is_hex)) {
      yaml.add_problem(fmt::format("expected a SHA-256 checksum (64 hex digits), got {}",
                                   base::count_of(value.size(), "character")),
                       "compute the checksum with `sha256sum FILE`");
    }
  };
  return codec;
}

// A key with a constant value.
Key<Plan> constant_key(const std::string& name,
                       const std::string& value,
                       const std::string& description) {
  return {name,
          description,
          Need::required,
          base::Json::object({{"const", value}}),
          [value](Plan&, const base::Yaml& yaml, Source&) {
            const auto text = yaml.text();
            if (text != value && yaml.kind() == base::Yaml::Kind::scalar) {
              yaml.add_problem(fmt::format("expected '{}', got '{}'", value, text));
            }
          },
          [value](const Plan&, const fs::path&) { return base::Json(value); }};
}

Key<Plan> defaults_row() {
  return {"defaults",
          "Default settings for all nodes",
          Need::optional,
          map_schema(defaults_map()),
          [](Plan&, const base::Yaml& yaml, Source& source) { source.defaults = yaml; },
          [](const Plan&, const fs::path&) { return base::Json(); }};
}

const MapSchema<Discovery>& discovery_map() {
  using D = Discovery;
  static const MapSchema<D> shape{
      key<D>("urls",
             &D::urls,
             list_value(read_server_url),
             "Monitoring or client URLs of one or more servers"),
      key<D>(
          "ssh", &D::hosts, list_value(read_argument), "Hosts that run the servers or containers"),
      key<D>("ssh_config", &D::ssh_config, path_value(), "ssh config file; default ~/.ssh/config"),
      key<D>("sudo", &D::sudo, flag_value(), "Use sudo on the hosts"),
      key<D>("compose", &D::project, argument_value(), "Compose project that runs the servers"),
      key<D>("containers",
             &D::containers,
             list_value(read_argument),
             "Containers that run the servers"),
      key<D>("podman", &D::podman, flag_value(), "Use Podman instead of Docker"),
      key<D>("socket", &D::socket, path_value(PathOn::node), "Container runtime socket"),
      key<D>(
          "statefulset", &D::stateful_set, argument_value(), "StatefulSet that runs the servers"),
      key<D>("namespace", &D::name_space, argument_value(), "Namespace of the StatefulSet"),
      key<D>("kube_context", &D::kube_context, argument_value(), "kubeconfig context to use"),
      key<D>("kubeconfig", &D::kubeconfig, path_value(), "kubeconfig file"),
  };
  return shape;
}

// A Plan holds the discovered nodes instead, so this key is never written.
Key<Plan> discovery_row() {
  return {"discover",
          "Where the servers are; natsctl discovers them for each command. A plan needs either "
          "this key or `nodes`",
          Need::optional,
          map_schema(discovery_map()),
          [](Plan&, const base::Yaml& yaml, Source& source) {
            read_map(discovery_map(), source.discovery.emplace(), yaml, source);
          },
          [](const Plan&, const fs::path&) { return base::Json(); }};
}

Codec<std::vector<Node>> nodes_value() {
  const auto codec = node_value();
  return {base::Json::object({{"type", "array"}, {"minItems", 1}, {"items", codec.schema}}),
          [codec](std::vector<Node>& nodes, const base::Yaml& yaml, Source& source) {
            const auto items = yaml.items();
            if (items.size() > base::limits::kNodes.value)
              return yaml.add_problem("the list exceeds " + base::limits::kNodes.text());
            for (const auto& item : items) {
              if (source.is_past_limit()) return;
              const FieldScope inside(source, fmt::format("[{}]", nodes.size()));
              source.note(item);
              codec.read(nodes.emplace_back(), item, source);
            }
          },
          [codec](const std::vector<Node>& nodes, const fs::path& directory) {
            auto list = base::Json::array();
            for (const auto& node : nodes) {
              // Paths on a remote host do not depend on the location of the plan.
              const bool has_own_files = node.executor.has_own_files();
              list.push(codec.write(node, has_own_files ? fs::path() : directory));
            }
            return list;
          }};
}

}  // namespace

const MapSchema<Release>& release_map() {
  static const MapSchema<Release> shape{
      key<Release>("version",
                   &Release::version,
                   version_value(),
                   "Version that every node runs after the upgrade: 2.15.4, 2.15 or latest; "
                   "default: that of --to, `binary` or `image`, or else the running version"),
      key<Release>("binary",
                   &Release::binary,
                   path_value(),
                   "Server binary or official .tar.gz archive, for nodes that are not containers; "
                   "default: the official binary of this version, which natsctl downloads"),
      key<Release>("sha256",
                   &Release::sha256,
                   digest_value(),
                   "SHA-256 of the binary; default: not checked"),
      key<Release>("image",
                   &Release::image,
                   argument_value(),
                   "Image for containerized nodes, by tag (nats:2.10.27) or digest; default: the "
                   "current image at the target version"),
      key<Release>("image_id",
                   &Release::image_id,
                   digest_value(),
                   "Registry digest or ID of the image, without the prefix sha256:; default: not "
                   "checked"),
      key<Release>(
          "image_archive",
          &Release::image_archive,
          path_value(),
          "Image archive created by `docker save`, for hosts without access to a registry"),
      key<Release>("mirror",
                   &Release::mirror,
                   text_value(read_optional_mirror),
                   "Mirror of https://github.com/nats-io/nats-server/releases/download for "
                   "downloads; default: $NATSCTL_RELEASE_MIRROR"),
      key<Release>("via",
                   &Release::via,
                   optional_value(versions_value()),
                   "Intermediate versions to upgrade through; none upgrades directly; default: a "
                   "path that avoids known incompatibilities"),
  };
  return shape;
}

const MapSchema<Plan>& plan_map() {
  // In reading order: definitions used by later rows ({release.version}, defaults) come first.
  static const MapSchema<Plan> shape{
      constant_key("apiVersion", "natsctl/v1", "Version of the file format"),
      constant_key("kind", "ClusterPlan", "Type of this file"),
      key<Plan>("cluster",
                &Plan::cluster,
                text_value(),
                "Name of the cluster; omit it if the servers generate a cluster name at startup"),
      key<Plan>(
          "release", &Plan::release, map_value(release_map()), "Target release for all nodes"),
      discovery_row(),
      defaults_row(),
      key<Plan>(
          "nodes", &Plan::nodes, nodes_value(), "Servers in the cluster, instead of `discover`"),
      key<Plan>("excluded_servers",
                &Plan::excluded_servers,
                list_value(),
                "Names of servers that are not upgraded; CLUSTER/* excludes another cluster "
                "entirely. Excluded servers listed in `nodes` are still monitored"),
      key<Plan>("temp_node",
                &Plan::temp_node,
                optional_value(temp_node_value()),
                "Extra server that joins the cluster during the upgrade; by default it runs "
                "alongside the first node, unless that node is a container"),
      key<Plan>(
          "policy", &Plan::policy, map_value(policy_map()), "Safety settings for the upgrade"),
      key<Plan>(
          "probe",
          &Plan::probe,
          optional_value(map_value(probe_map())),
          "Synthetic traffic sent during the upgrade to measure message loss and delivery gaps"),
      key<Plan>("auth",
                &Plan::auth,
                map_value(auth_map()),
                "Credentials for natsctl's own NATS connections"),
      key<Plan>("system_auth",
                &Plan::system_auth,
                optional_value(map_value(auth_map())),
                "System account credentials, with the same keys as `auth`; if omitted, natsctl "
                "tries to reach the system account through the temporary node"),
      key<Plan>("hooks", &Plan::hooks, map_value(hooks_map()), "Custom commands, run on this host"),
  };
  return shape;
}

}  // namespace plan
