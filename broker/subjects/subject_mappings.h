// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/subjects/subject_transform.h"

#include <cstdint>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <vector>

// Subject mappings of an account, which rewrite the subjects of published messages:
//
//   mappings: { "old.*": "new.$1"
//               orders: [ { destination: orders.v2, weight: 10% } ] }     90 % keep their subject
//
// Weights are percentages of the messages. If their total is below 100, the remaining messages keep
// their subject, or are dropped if the source subject itself is a destination. Destinations with a
// cluster apply to the servers of that cluster, the others to all other servers. Source:
// nats-server server/accounts.go (AddWeightedMappings, selectMappedSubject);
// docs.nats.io/nats-concepts/subject_mapping
namespace broker {

struct MappingDestination {
  std::string subject = {};
  int weight = 100;          // percent
  std::string cluster = {};  // empty: all clusters without destinations of their own

  bool operator==(const MappingDestination&) const = default;
};

struct Mapping {
  std::string source = {};
  std::vector<MappingDestination> destinations = {};

  bool operator==(const Mapping&) const = default;
};

// Thread-safe after setup: only add() modifies it.
class SubjectMappings {
 public:
  // Adds a mapping or replaces the one with the same source. Errors match nats-server's.
  base::Result<void> add(const Mapping& mapping);

  bool empty() const { return rules_.empty(); }

  bool is_scoped() const { return scoped_; }  // some destinations depend on the cluster

  // Returns the new subject of a message that is published in `cluster`: nothing if no mapping
  // matches, an empty subject if the message is dropped.
  std::optional<std::string> map(std::string_view subject,
                                 std::string_view cluster,
                                 std::minstd_rand& random) const;

  // A destination, as reported by /accountz.
  struct Share {
    SubjectTransform transform;
    int up_to = 100;  // cumulative weight, including this destination
  };

  struct Rule {
    std::string source = {};
    std::vector<Share> shares = {};
    std::map<std::string, std::vector<Share>, std::less<>> by_cluster = {};
  };

  const std::vector<Rule>& rules() const { return rules_; }

 private:
  std::vector<Rule> rules_;  // the first match applies
  bool scoped_ = false;
};

}  // namespace broker
