// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "nats/monitoring.h"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace clients {

// The subjects to which a group of clients must subscribe again after a reconnect. Pure.
//
// Applications also change their subscriptions by themselves. So inboxes are ignored, a subject
// needs to be seen only once, and each new subject of a client stands in for a missing one.
class ExpectedSubjects {
 public:
  // Expects the subjects of these clients. Those that are expected already and that they lack remain
  // expected.
  void expect(const std::vector<nats::ConnInfo>& clients);

  // No longer expects the subjects of this connection that it lacks now, or all of them.
  void remove_unsubscribed(const nats::ConnInfo& connection);
  void remove(const nats::ConnInfo& connection);

  // Notes the subjects of the group's open connections. Returns the missing ones.
  std::set<std::string> update(const std::vector<nats::ConnInfo>& clients);

  base::Json to_json() const;
  static ExpectedSubjects from_json(const base::Json& json);

 private:
  using Counts = std::map<std::string, int>;  // subscriptions by subject

  Counts expected() const;

  std::map<std::string, std::vector<std::string>> subjects_;  // by connection
  std::set<std::string> seen_;  // since expect(), with all their subscribers
};

}  // namespace clients
