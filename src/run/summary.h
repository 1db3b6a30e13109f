// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/recovery_options.h"

#include <array>
#include <string>
#include <string_view>
#include <vector>

// What natsctl says about a run that has stopped. Every output only lays it out. No I/O.
namespace run {

enum class Topic {
  impact,
  result,
  path,
  servers,
  verified,
  outage,
  consumers,
  clients,
  exit,
  canary,
  traffic,
  jetstream,
  failure,
  accepted,
  way_back,
  follow_up
};

// The names in JSON and in the text report, in the order of the enumerators.
constexpr auto names_of(Topic) {
  return std::to_array<std::string_view>({"impact",
                                          "result",
                                          "path",
                                          "servers",
                                          "verified",
                                          "outage",
                                          "consumers",
                                          "clients",
                                          "exit",
                                          "canary",
                                          "traffic",
                                          "jetstream",
                                          "failure",
                                          "accepted",
                                          "way-back",
                                          "follow-up"});
}

enum class Tone {
  plain,
  warning,
  detail,  // only for reports, which need not fit on one screen
};

struct Statement {
  Topic topic;
  Tone tone;
  std::string text;  // an indented line is a symptom or a command

  std::string_view label() const { return names_of(topic).at(static_cast<std::size_t>(topic)); }
};

struct Summary {
  std::vector<Statement> statements;  // ordered by topic; exactly one is the result
  std::vector<RecoveryOption> next;
  findings::Findings findings = {};  // of all hops
  findings::Acceptances accepted = {};
  std::string traffic_failure = {};  // why the traffic probe has failed, if it has: "2 lost"

  std::vector<std::string> about(Topic topic) const;
};

// Covers the whole run, across its hops, pauses and resumes. Without a final event, it states only
// what the journal shows so far. `state` must include the cluster samples.
Summary summarize(const RunState& state);

// Returns how a hop has ended, such as "35s" or "rolled back"; empty if it has not.
std::string describe_hop(const Hop& hop);

}  // namespace run
