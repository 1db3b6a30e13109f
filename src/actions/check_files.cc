// SPDX-License-Identifier: Apache-2.0
#include "actions/check_files.h"

#include "actions/server_settings.h"
#include "base/files.h"
#include "base/text.h"
#include "gates/server_config.h"
#include "monitor/certificate.h"

#include <fmt/core.h>

namespace actions {

namespace {

std::string text_at(const nats::ConfigValue& block, const char* key) {
  const auto* value = block.find(key);
  return value ? value->as_text() : "";
}

// Returns why clients that accept the server's present certificate may reject the one in `pem`.
std::string find_client_objection(const plan::Plan& plan,
                                  const plan::Node& node,
                                  const monitor::Certificate& next,
                                  const std::string& pem) {
  const auto served = monitor::served_certificate(node.client);
  if (!served || *served == next) return {};
  for (const auto& host : served->hosts) {
    if (!next.hosts.contains(host)) return "lacks " + host + ", which the present one has";
  }
  if (!plan.auth.ca.empty()) {
    if (monitor::is_signed_by(pem, base::read_or_empty(plan.auth.ca))) return {};
    return "is not signed by an authority in " + plan.auth.ca.string();
  }
  if (next.issuer == served->issuer || monitor::is_signed_by(pem, std::nullopt)) return {};
  return "is signed by another authority than the present one, and the plan has no auth.ca";
}

// Returns why a server with this tls block rejects the certificate of a client or another server.
std::string find_peer_objection(exec::Executor& executor,
                                const nats::ConfigValue& tls,
                                const std::string& pem) {
  const auto file = text_at(tls, "ca_file");
  if (file.empty() || tls.find("insecure")) return {};
  const auto authorities = executor.read_file(file);
  if (!authorities || monitor::is_signed_by(pem, *authorities)) return {};
  return "is not signed by an authority in " + file;
}

bool has_file_streams(const monitor::Sample& sample) {
  if (!sample.jetstream) return false;
  for (const auto& account : sample.jetstream->jsz.account_details) {
    for (const auto& stream : account.stream_detail) {
      if (stream.config.storage == "file") return true;
    }
  }
  return false;
}

// Returns whether the host certainly has no such directory. `pattern` follows it, and is expanded.
bool lacks_directory(exec::Executor& executor,
                     const plan::fs::path& directory,
                     const std::string& pattern = {}) {
  const auto script =
      R"sh(at=$1; until [ -e "$at" ]; do at=$(dirname "$at"); done; [ -r "$at" ] || exit; )sh"
      R"sh(for at in "$1")sh" +
      pattern + R"sh(; do [ -d "$at" ] && exit; done; echo missing)sh";
  const auto result = executor.run({{"sh", "-c", script, "sh", directory.string()}});
  return result && base::trim(result->output) == "missing";
}

}  // namespace

std::vector<Finding> check_certificates(const plan::Plan& plan,
                                        const plan::Node& node,
                                        exec::Executor& executor,
                                        const nats::ConfigValue& config,
                                        base::WallTime loaded) {
  std::vector<Finding> findings;
  const bool accepted = plan.policy.accepts_config_change("certificates");
  const auto report = [&](const std::string& file, const std::string& objection) {
    if (objection.empty()) return;
    findings.push_back(
        {node.name,
         fmt::format("new connections may fail: the certificate in {} {}", file, objection),
         accepted ? "" : "correct the files, or add certificates to policy.accept_config_changes",
         accepted ? Severity::warning : Severity::error});
  };
  for (const std::string name : {"", "cluster", "gateway", "leafnodes", "websocket", "mqtt"}) {
    const auto* block = name.empty() ? &config : config.find(name);
    const auto* tls = block ? block->find("tls") : nullptr;
    const auto file = tls ? text_at(*tls, "cert_file") : "";
    if (file.empty()) continue;
    const auto pem = executor.read_file(file);
    if (!pem) continue;  // -t reports it
    const auto next = monitor::certificate_in(*pem);
    if (!next) continue;
    if (!next->is_current) report(file, "is not valid now; it ends on " + next->expires_at);
    // Servers of a cluster verify each other with the same ca_file.
    if (name == "cluster") report(file, find_peer_objection(executor, *tls, *pem));
    if (name.empty()) report(file, find_client_objection(plan, node, *next, *pem));
  }
  if (settings_in(config).at("tls.verify") != "on") return findings;
  // natsctl's own certificate stands for those of the clients.
  const auto& tls = *config.find("tls");
  if (const auto& own = plan.auth.cert; !own.empty()) {
    report(own, find_peer_objection(executor, tls, base::read_or_empty(own)));
  } else if (const auto file = text_at(tls, "ca_file"); !file.empty()) {
    const auto changed = executor.change_time(gates::absolute_path(node, file));
    if (!changed || *changed > loaded)
      report(file, "may be newer than the one in use, and the plan has no auth.cert to test it");
  }
  return findings;
}

std::vector<Finding> check_directories(const plan::Node& node,
                                       exec::Executor& executor,
                                       const monitor::Sample& sample,
                                       const nats::ConfigValue& config) {
  std::vector<Finding> findings;
  // Engines, units and start commands may mount or create directories.
  const auto& settings = node.executor;
  if (settings.runs_image() || !settings.service.empty() || !settings.start.empty()) return {};
  for (const auto* key : {"log_file", "logfile", "pid_file", "pidfile"}) {
    const auto file = text_at(config, key);
    if (file.empty()) continue;
    const auto directory = gates::absolute_path(node, file).parent_path();
    if (!lacks_directory(executor, directory)) continue;
    findings.push_back({node.name,
                        fmt::format("the next start will fail: the directory of its {}, {}, does "
                                    "not exist",
                                    key,
                                    directory.string()),
                        "create it for the server's user"});
  }
  if (!has_file_streams(sample)) return findings;
  const auto reported = sample.varz->jetstream["config"]["store_dir"].text();
  if (reported.empty()) return findings;
  const auto store = gates::absolute_path(node, reported);
  if (lacks_directory(executor, store, "/*/streams")) {
    findings.push_back(
        {node.name,
         "the next start will not find its streams in " + store.string() +
             ": the server has its own mounts, or the directory was moved or covered by a mount",
         "make the server's store available at that path"});
  }
  return findings;
}

}  // namespace actions
