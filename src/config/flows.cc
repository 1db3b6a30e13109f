// SPDX-License-Identifier: Apache-2.0
#include "config/flows.h"

#include "base/text.h"
#include "config/key_paths.h"
#include "nats/protocol.h"

#include <cstdint>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include <fmt/core.h>

namespace config {

using nats::ConfigValue;

namespace {

// Servers report references to wildcards ($1, {{wildcard(1)}}) differently, some as "*".
std::string without_references(const std::string& subject) {
  auto tokens = base::split(subject, '.');
  for (auto& token : tokens) {
    const bool is_number = token.starts_with('$') && base::parse_int(token.substr(1));
    if (is_number || token.starts_with("{{")) token = "*";
  }
  return base::join(tokens, ".");
}

std::string import_text(const std::string& account,
                        const std::string& type,
                        const std::string& exporter,
                        const std::string& exported,
                        const std::string& local) {
  return fmt::format("{} imports {} {} from {} as {}",
                     account,
                     type,
                     without_references(exported),
                     exporter,
                     without_references(local.empty() ? exported : local));
}

// Servers add imports and mappings of these subjects by themselves.
bool is_internal(const std::string& subject) {
  return subject.starts_with("$SYS.") || subject.starts_with("$JS.") ||
         subject.starts_with("$JSC.");
}

// "a.*.*" -> "a.$1.$2"
std::string with_references(const std::string& subject) {
  auto tokens = base::split(subject, '.');
  int count = 0;
  for (auto& token : tokens) {
    if (token == "*") token = fmt::format("${}", ++count);
  }
  return base::join(tokens, ".");
}

// One destination of a mapped subject.
struct Destination {
  std::string subject;
  std::string cluster;  // empty: all
  std::int64_t weight;  // percent
};

// If the weights total less than 100%, the remainder goes to the source subject. If that subject is
// itself a destination, the remainder is dropped. Source: nats-server server/accounts.go,
// AddWeightedMappings
void add_mapping(Flows& flows,
                 const std::string& account,
                 const std::string& from,
                 const std::vector<Destination>& destinations) {
  if (is_internal(from)) return;
  const auto add = [&](const std::string& to, const std::string& cluster, std::int64_t weight) {
    if (weight <= 0) return;
    flows.mappings.insert(fmt::format("{} maps {} to {}{}{}",
                                      account,
                                      from,
                                      to,
                                      weight == 100 ? "" : fmt::format(" ({} %)", weight),
                                      cluster.empty() ? "" : " in cluster " + cluster));
  };

  std::map<std::string, std::int64_t> total;  // by cluster
  bool keeps_some = false;
  for (const auto& [subject, cluster, weight] : destinations) {
    total[cluster] += weight;
    keeps_some = keeps_some || subject == from;
    if (subject != from && subject != with_references(from)) add(subject, cluster, weight);
  }
  for (const auto& [cluster, weight] : total)
    add("nothing", cluster, keeps_some ? 100 - weight : 0);
}

bool is_internal_import(const std::string& exported, const std::string& local) {
  return is_internal(exported) && (local.empty() || is_internal(local));
}

void add_imports(Flows& flows, const std::string& account, const ConfigValue& block) {
  for (const auto& import : value_at(block, "imports").items()) {
    const auto* type = has_key(import, "stream") ? "stream" : "service";
    const auto& source = value_at(import, type);
    const auto subject = text_at(source, "subject");
    const auto prefix = text_at(import, "prefix");
    const auto local = prefix.empty()          ? text_at(import, "to")
                       : prefix.ends_with('.') ? prefix + subject
                                               : prefix + "." + subject;
    if (is_internal_import(subject, local)) continue;
    flows.imports.insert(import_text(account, type, text_at(source, "account"), subject, local));
  }
}

void add_mappings(Flows& flows, const std::string& account, const ConfigValue& block) {
  for (const auto& mapping : value_at(block, "mappings").fields()) {
    const auto& value = mapping.value;
    std::vector<Destination> destinations;
    const bool is_list = value.is(ConfigValue::Kind::list);
    for (const auto& to : is_list ? std::span(value.items()) : std::span(&value, 1)) {
      const auto percent = text_at(to, "weight");
      const auto weight = base::parse_int(percent.substr(0, percent.find('%')));
      destinations.push_back({text_at(to, "destination", to.as_text()),
                              text_at(to, "cluster"),
                              weight ? *weight : 100});
    }
    add_mapping(flows, account, mapping.key, destinations);
  }
}

}  // namespace

std::optional<Flows> flows_in(const ServerConfig& config) {
  if (config.is_operator_mode()) return std::nullopt;
  Flows flows;
  add_mappings(flows, nats::kGlobalAccount, config.tree());
  for (const auto& account : value_at(config.tree(), "accounts").fields()) {
    add_imports(flows, account.key, account.value);
    add_mappings(flows, account.key, account.value);
  }
  return flows;
}

Flows flows_in(const ServerConfig& config, const std::string& account) {
  Flows flows;
  const auto* block = account == nats::kGlobalAccount
                          ? &config.tree()
                          : value_at(config.tree(), "accounts").find(account);
  if (block == nullptr) return flows;
  add_imports(flows, account, *block);
  add_mappings(flows, account, *block);
  return flows;
}

Flows flows_of(const base::Json& account) {
  Flows flows;
  const auto name = account["account_name"].text();
  for (const auto& import : account["imports"].items()) {
    const auto type = import["type"].text();
    // For a service, 2.9 reports the local subject as `subject`, and the exported one as `to`.
    const bool is_reversed = type == "service" && import.find("local_subject") == nullptr;
    const auto exported = import[is_reversed ? "to" : "subject"].text();
    const auto local = import[is_reversed ? "subject" : "local_subject"].text();
    if (is_internal_import(exported, local)) continue;
    const auto text = import_text(name, type, import["account"].text(), exported, local);
    flows.imports.insert(text);
    if (type == "service")
      flows.service_subjects[text] = without_references(local.empty() ? exported : local);
  }

  for (const auto& [from, reported] : account["mappings"].fields()) {
    std::vector<Destination> destinations;
    std::map<std::string, std::int64_t> total;  // by cluster; reported weights are cumulative
    for (const auto& one : reported.items()) {
      const auto cluster = one["cluster"].text();
      const auto weight = one["weight"].integer();
      destinations.push_back(
          {one["subject"].text(), cluster, weight - std::exchange(total[cluster], weight)});
    }
    add_mapping(flows, name, from, destinations);
  }
  return flows;
}

}  // namespace config
