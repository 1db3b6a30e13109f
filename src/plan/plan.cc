// SPDX-License-Identifier: Apache-2.0
#include "plan/plan.h"

#include "base/text.h"
#include "base/yaml_writer.h"

#include <algorithm>
#include <cctype>

#include <fmt/format.h>

namespace plan {

std::string Address::text() const {
  if (host.contains(':')) return fmt::format("[{}]:{}", host, port);
  return fmt::format("{}:{}", host, port);
}

bool Address::is_loopback() const {
  return base::lower(host) == "localhost" || host == "::1" || host.starts_with("127.");
}

bool Address::is_wildcard() const {
  return host.empty() || host == "0.0.0.0" || host == "::";
}

bool Address::has_host_name() const {
  return host.find_first_not_of("0123456789.") != std::string::npos && !host.contains(':');
}

base::Result<Address> parse_address(std::string_view text) {
  const auto bad = [&] {
    return base::Error(
        base::ErrorCode::invalid,
        fmt::format("invalid address '{}'; expected HOST:PORT, for example 127.0.0.1:4222", text));
  };

  const auto colon = text.rfind(':');
  auto host = colon == std::string_view::npos ? std::string_view() : text.substr(0, colon);
  const auto port =
      base::parse_int(colon == std::string_view::npos ? text : text.substr(colon + 1));
  if (!port || *port < 1 || *port > 65535) return bad();

  const bool bracketed = host.starts_with('[') && host.ends_with(']');
  if (bracketed) host = host.substr(1, host.size() - 2);
  if (!bracketed && host.contains(':')) return bad();

  // Restrict the characters: addresses reported by servers end up in ssh and shell commands.
  const auto is_allowed = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '.' || c == '-' || c == '_' || c == ':' || c == '%';
  };
  if (host.starts_with('-') || !std::ranges::all_of(host, is_allowed)) return bad();
  return Address{std::string(host), static_cast<int>(*port)};
}

fs::path TempNode::config_file() const {
  return node.executor.dir / (node.name + ".conf");
}

std::string resolve_playbook(const std::string& name_or_file, const fs::path& directory) {
  const bool is_file = name_or_file.contains('/') || name_or_file.ends_with(".yaml") ||
                       name_or_file.ends_with(".yml");
  return is_file ? (directory / name_or_file).lexically_normal().string() : name_or_file;
}

bool Policy::accepts_config_change(const std::string& key) const {
  return accept.covers(kConfigChangeRisk, key);
}

const std::string& Plan::cluster_of(const std::string& node) const {
  const auto* at = find(node);
  return at ? cluster_of(*at) : cluster;
}

const std::string& Plan::cluster_of(const Node& node) const {
  const auto* at = temp_node && &node == &temp_node->node ? find(temp_node->copy_from) : &node;
  return at && !at->cluster.empty() ? at->cluster : cluster;
}

std::vector<std::string> Plan::clusters() const {
  std::vector<std::string> names;
  for (const auto& node : nodes) {
    const auto& name = cluster_of(node);
    if (!std::ranges::contains(names, name)) names.push_back(name);
  }
  return names;
}

std::vector<const Node*> Plan::nodes_of_cluster(const std::string& name) const {
  std::vector<const Node*> members;
  for (const auto& node : nodes) {
    if (cluster_of(node) == name) members.push_back(&node);
  }
  return members;
}

std::string Node::monitor_url() const {
  auto url = (monitor_tls ? "https://" : "http://") + monitor.text();
  for (const auto& segment : base::split(monitor_path, '/')) {
    if (!segment.empty()) url += "/" + segment;
  }
  return url;
}

const Node* Plan::find(const std::string& name) const {
  for (const auto* list : {&nodes, &excluded_nodes}) {
    for (const auto& node : *list) {
      if (node.name == name) return &node;
    }
  }
  if (temp_node && temp_node->node.name == name) return &temp_node->node;
  return nullptr;
}

bool Plan::is_member(const std::string& name) const {
  return std::any_of(
      nodes.begin(), nodes.end(), [&](const Node& node) { return node.name == name; });
}

bool Plan::is_selected(const std::string& name) const {
  return is_member(name) && (only.empty() || std::ranges::contains(only, name));
}

bool Plan::excludes(const std::string& server) const {
  return std::ranges::contains(excluded_servers, server);
}

std::string Plan::line_excluding(const std::vector<std::string>& servers) const {
  auto names = excluded_servers;
  names.insert(names.end(), servers.begin(), servers.end());
  return "excluded_servers: " + base::yaml_list(names);
}

bool Plan::has_unmonitored_servers() const {
  return std::any_of(excluded_servers.begin(), excluded_servers.end(), [&](const auto& server) {
    return !server.ends_with("/*") && find(server) == nullptr;
  });
}

bool matches_asset(const std::vector<std::string>& patterns,
                   const std::string& account,
                   const std::string& stream,
                   const std::string& consumer) {
  const auto matches = [](const std::string& word, const std::string& name) {
    return word == "*" || word == name;
  };
  return std::any_of(patterns.begin(), patterns.end(), [&](const std::string& pattern) {
    const auto words = base::split(pattern, '/');
    if (words.size() == 1) return matches(words[0], stream);
    if (words.size() == 2 && !consumer.empty() && words[0] == stream && words[1] == consumer)
      return true;
    const bool names_the_stream = matches(words[0], account) && matches(words[1], stream);
    return names_the_stream &&
           (words.size() == 2 || (!consumer.empty() && matches(words[2], consumer)));
  });
}

}  // namespace plan
