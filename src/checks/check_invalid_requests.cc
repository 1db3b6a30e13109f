// SPDX-License-Identifier: Apache-2.0
#include "base/first_few.h"
#include "base/printable.h"
#include "base/text.h"
#include "checks/running_node.h"
#include "checks/version_checks.h"
#include "cluster/snapshot_summary.h"
#include "platform/platform.h"
#include "rules/behavior.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

namespace checks {

const findings::Kind kStrictApi(
    {.id = "strict-api",
     .severity = findings::Severity::note,
     .why = "An application that sends such a request only at startup fails at its next start.",
     .explanation =
         "From 2.12 on, the JetStream API rejects requests with unknown fields, with error 10025. "
         "2.11 accepts them and logs \"Invalid JetStream request\", and older versions log "
         "nothing. "
         "natsctl reports this note if it cannot read a server's log back to the server's start. "
         "Search your logs, and update the applications that they name.\n\nTo keep accepting these "
         "requests, set jetstream { strict: false }. Versions before 2.11 do not know that key."});

namespace {

const findings::Kind kInvalidRequests(
    {.id = "invalid-requests",
     .severity = findings::Severity::risk,
     .why = "2.12 and later reject these requests, possibly only when the application next starts.",
     .explanation =
         "A 2.11 server has logged \"Invalid JetStream request\", usually because a client library "
         "sends a field that the server does not know. From 2.12 on, such a request fails with "
         "error 10025. Canary analysis cannot detect that if an application sends the request only "
         "at startup, for example to create its consumer.\n\nIf you have already updated the "
         "application, accept the risk."});

// Source: nats-server server/jetstream_api.go, unmarshalRequest; server/server.go, Start.
constexpr std::string_view kWarning = "Invalid JetStream request '";
constexpr std::string_view kStartLine = "Starting nats-server";

// Returns at least the warnings and start lines of the server's log, as far as it is readable.
std::string read_log(const RunningNode& running) {
  constexpr int kMaxLines = 10'000;
  auto file = running.config.log_file();
  if (running.host.running && !platform::traits_of(running.node.executor).uses_images) {
    if (file.empty()) file = fmt::format("/proc/{}/fd/2", running.host.running->id.pid);
    // Reading from a pipe or a terminal would take the output away from its reader.
    const auto found =
        running.executor.run({.argv = {"sh",
                                       "-c",
                                       R"([ -f "$0" ] && grep -aF -e "$1" -e "$2" <"$0")",
                                       file,
                                       std::string(kWarning),
                                       std::string(kStartLine)},
                              .timeout = std::chrono::seconds(10),
                              .as_server = true});
    if (found && found->ok()) return found->output;
  }
  return running.config.log_file().empty() ? running.executor.last_output(kMaxLines) : "";
}

// Returns the distinct requests by account. A line ends with "'ACCOUNT > SUBJECT': ERROR".
std::map<std::string, std::vector<std::string>> invalid_requests_in(const std::string& log) {
  constexpr std::size_t kMaxBytes = 160;
  std::map<std::string, std::vector<std::string>> requests;
  for (const auto& line : base::split(log, '\n')) {
    const auto begin = line.find(kWarning);
    const auto separator = line.find(" > ", begin);
    const auto end = line.find("': ", separator);
    if (end == std::string::npos) continue;
    const auto account = begin + kWarning.size();
    const auto request = base::shortened(
        fmt::format(
            "{} ({})", line.substr(separator + 3, end - separator - 3), line.substr(end + 3)),
        kMaxBytes);
    auto& known = requests[line.substr(account, separator - account)];
    if (!std::ranges::contains(known, request)) known.push_back(request);
  }
  return requests;
}

findings::Findings check_log(const RunningNode& running) {
  constexpr std::size_t kMaxRequests = 2;
  // Both versions behave the same if the config sets the key.
  if (!rules::Behavior("strict-requests").is_missing_in(running.varz.version) ||
      !cluster::has_jetstream(running.sample) || running.config.jetstream().strict)
    return {};

  const bool logs_requests = rules::Behavior("logs-invalid-requests").is_in(running.varz.version);
  const auto log = logs_requests ? read_log(running) : "";
  findings::Findings found;
  for (const auto& [account, requests] : invalid_requests_in(log)) {
    found.push_back(kInvalidRequests.at(
        account,
        "The servers have logged invalid JetStream requests: " +
            base::first_few(requests, kMaxRequests) + ".",
        "Update the client library, or set jetstream { strict: false } first."));
  }
  if (!found.empty() || log.contains(kStartLine)) return found;
  return {kStrictApi.at(
      running.node.name,
      logs_requests ? "2.12 rejects what 2.11 logs as \"Invalid JetStream request\"."
                    : "2.12 rejects requests with unknown fields, which only 2.11 logs as "
                      "\"Invalid JetStream request\".",
      logs_requests ? "Search the logs, or set jetstream { strict: false }."
                    : "To allow them, set jetstream { strict: false } after the upgrade.")};
}

}  // namespace

findings::Findings check_invalid_requests(const Input& input) {
  if (!rules::Behavior("strict-requests").is_in(input.plan.release.version)) return {};
  return check_running_nodes(input, check_log);
}

}  // namespace checks
