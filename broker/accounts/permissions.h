// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"
#include "broker/subjects/subject_set.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// Publish and subscribe permissions of a user. Immutable; shared between sessions and threads.
// Source: docs.nats.io/running-a-nats-service/configuration/securing_nats/authorization;
// nats-server server/auth.go, server/client.go (canSubscribe, pubAllowed)
namespace broker {

// Configured subjects. Without `allow`, all are allowed; `deny` takes precedence.
struct SubjectRules {
  std::optional<std::vector<std::string>> allow = {};  // for subscriptions also "subject queue"
  std::vector<std::string> deny = {};

  bool operator==(const SubjectRules&) const = default;
};

struct ResponseRules {
  std::int64_t max = 1;  // responses per request; negative: unlimited
  base::nanoseconds expires = std::chrono::minutes(2);  // negative: never

  bool operator==(const ResponseRules&) const = default;
};

struct PermissionRules {
  SubjectRules publish = {};
  SubjectRules subscribe = {};
  // If set and publish.allow is not, only responses may be published.
  std::optional<ResponseRules> allow_responses = {};

  bool operator==(const PermissionRules&) const = default;
};

// The subject of auth callout requests.
inline constexpr char kCalloutSubject[] = "$SYS.REQ.USER.AUTH";

// Denies publishing to kCalloutSubject, which is reserved for servers. For users of the account in
// which the callout service subscribes.
// Source: nats-server server/auth.go (mergeDenyPermissions of AuthCalloutSubject)
PermissionRules deny_callout_subject(std::optional<PermissionRules> rules);

class Permissions {
 public:
  explicit Permissions(PermissionRules rules);

  bool may_publish(std::string_view subject) const;

  enum class SubscribeAccess { allowed, filtered, denied };

  // Checks whether a subscription is permitted. A result of `filtered` means that it is, but that
  // messages on subjects in denied() must not be delivered.
  SubscribeAccess may_subscribe(std::string_view subject, std::string_view queue) const;

  // The subjects that must not be delivered to a filtered subscription.
  std::shared_ptr<const SubjectSet> denied() const { return subscribe_denied_; }

  const std::optional<ResponseRules>& allow_responses() const { return rules_.allow_responses; }

  const PermissionRules& rules() const { return rules_; }

 private:
  struct QueueRule {
    std::string subject;
    std::string queue;  // may contain wildcards; empty: applies with or without a queue
  };

  static std::vector<QueueRule> queue_rules(const std::vector<std::string>& entries);

  PermissionRules rules_;
  SubjectSet publish_allowed_;
  SubjectSet publish_denied_;
  std::vector<QueueRule> subscribe_allow_;
  std::vector<QueueRule> subscribe_deny_;
  std::shared_ptr<const SubjectSet> subscribe_denied_;
};

}  // namespace broker
