// SPDX-License-Identifier: Apache-2.0
#include "tests/system/setups/suite/refusals.h"

#include "run/exit_code.h"
#include "tests/support/findings.h"

#include <regex>
#include <stdexcept>

#include <fmt/format.h>

namespace setups {

namespace {

bool is_true_risk(const std::string& id, const Setup& setup) {
  const bool is_single = setup.has("servers=1");
  if (id == "single-server") return is_single;
  if (setup.has("jetstream=off")) return false;
  if (id == "stream-offline") return is_single;
  if (id == "no-rollback") return setup.has("versions=2.9.10-2.10.27");
  if (id == "duplicate-messages") return setup.has("versions=2.9.10-2.10.27") && !is_single;
  return false;
}

// Without a monitoring port or system account credentials, natsctl can only observe servers through
// a temporary node. That node cannot join a single server, has no users in operator mode, and must
// not be started by a command that promises to change nothing. If it takes clients with a token or
// over TLS, it cannot admit natsctl as well.
bool cannot_observe(const std::string& command, const Setup& setup) {
  const std::set<std::string> read_only = {"status", "check", "discover", "runbook", "rehearse"};
  const bool admits_only_clients =
      command == "add-temp-node" && (setup.has("auth=token") || !setup.has("tls=off"));
  return setup.has("monitoring=none") &&
         (admits_only_clients || setup.has("servers=1") || setup.has("auth=operator") ||
          read_only.contains(command));
}

// The host name occurs in no URL, context or config, and no tunnel vouches for the server.
bool lacks_host_name(const Setup& setup) {
  if (setup.has("tls=off") || setup.has("listen=name")) return false;
  const bool is_in_config = !setup.has("platform=compose") && setup.has("advertise=on");
  if (is_in_config) return false;
  return setup.has_containers()
             ? !setup.has("cluster=context")
             : setup.has("cluster=monitoring-url") && setup.has("monitoring=loopback");
}

// A client URL does not lead to a port on another host's loopback interface, or to the ports of
// several containers on one host. Nor does it let `check` inspect hosts or containers.
bool needs_platform(const std::string& command, const Setup& setup) {
  if (!uses_selected_context(command, setup)) return false;
  if (command == "check" && !setup.has("platform=processes")) return true;
  return setup.has("platform=systemd") ? setup.has("monitoring=loopback")
                                       : setup.has("platform=compose-host") && setup.servers() > 1;
}

struct Refusal {
  std::string names_remedy;  // a regular expression for natsctl's output
  bool is_needed;
  Remedy remedy;
};

std::vector<Refusal> refusals_of(const std::string& command,
                                 const Setup& setup,
                                 const Platform& platform) {
  const bool is_blind = cannot_observe(command, setup);
  const bool has_mirror = setup.has("release=download") || setup.has("release=image");
  return {
      {"--ssh|--compose", needs_platform(command, setup), {platform.options()}},
      {"--system-creds",
       setup.has("auth=operator") && (is_blind || command == "drain"),
       {{"--system-creds", "sys.creds"}}},
      {"--system-user",
       setup.has("auth=accounts") && is_blind,
       {{"--system-user", "sys", "--system-password-file", "sys.password"}}},
      {"http_port|-m 8222", is_blind, {.enables_monitoring = true}},
      {"--binary",
       command == "add-temp-node" && setup.has_containers() && setup.has("auth=operator"),
       {{"--binary", binary_of(setup.new_version())}}},
      // The temporary node runs outside the containers, and reads their private key.
      {"--accept temp-node-files",
       command == "add-temp-node" && setup.has_containers() && !setup.has("tls=off"),
       {{"--accept", "temp-node-files"}}},
      {"--tlsname", lacks_host_name(setup), {{"--tlsname", platform.servers().front().host_name}}},
      {"--from-binary",
       command == "rehearse" && !has_mirror && !setup.has("platform=processes"),
       {{"--from-binary", binary_of(setup.old_version())}}}};
}

}  // namespace

bool uses_selected_context(const std::string& command, const Setup& setup) {
  return setup.has("cluster=context") && (command == "status" || command == "check");
}

Remedy Refusals::find_remedy(const Setup& setup,
                             const Platform& platform,
                             const base::CommandResult& result) {
  const auto found = support::problem_ids(result.output);
  const Words ids(found.begin(), found.end());
  const auto outcome = fmt::format("exit code {} [{}]", result.status, base::join(ids, " "));
  if (result.status != run::kRefused) throw std::runtime_error(outcome);

  const auto is_acceptable = [&](const std::string& id) { return is_true_risk(id, setup); };
  std::smatch accept;
  if (!ids.empty() && std::ranges::all_of(ids, is_acceptable) &&
      std::regex_search(result.output, accept, std::regex(R"(--accept '?([^'\s]+)'?\s*$)")) &&
      tried_.insert(accept[1]).second)
    return {{"--accept", accept[1]}};

  bool is_needed = false;
  for (const auto& refusal : refusals_of(command_, setup, platform)) {
    if (!refusal.is_needed || tried_.contains(refusal.names_remedy)) continue;
    is_needed = true;
    if (!std::regex_search(result.output, std::regex(refusal.names_remedy))) continue;
    tried_.insert(refusal.names_remedy);
    return refusal.remedy;
  }
  if (is_needed) throw std::runtime_error(outcome + " without a remedy that works here");
  throw std::runtime_error(outcome + (tried_.empty() ? " without need" : " after its remedy"));
}

}  // namespace setups
