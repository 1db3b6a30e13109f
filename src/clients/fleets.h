// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "nats/monitoring.h"

#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace clients {

inline constexpr int kMinFleetSize = 50;

// Recognizes fleets: large numbers of clients that would each count as a separate application,
// because they are named by serial number, or are unnamed and have their own addresses. No I/O.
//
// The members of a fleet share an account, a language and a name pattern. Their users may differ.
// If subscriptions are listed, they also share the first token of a subject, so a service with a
// similar name remains a separate application.
class Fleets {
 public:
  // Adds the fleets among the open connections. A fleet is remembered even if it shrinks later.
  void detect(const std::vector<nats::ConnInfo>& clients);

  // Returns the name of the client's fleet, or else cluster::application_name(). A fleet is named
  // after its pattern, such as "meter*" or "unnamed@*", or "fleet" for bare serial numbers.
  std::string name_of(const nats::ConnInfo& client) const;

  // Like name_of(), for callers that know only the client's cluster::application_name().
  std::string generalize(const std::string& application) const;

  base::Json to_json() const;
  static Fleets from_json(const base::Json& json);

 private:
  using Key = std::tuple<std::string, std::string, std::string>;  // pattern, account and language

  std::map<Key, std::set<std::string>> topics_;  // first tokens of each fleet's subjects
};

}  // namespace clients
