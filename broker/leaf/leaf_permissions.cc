// SPDX-License-Identifier: Apache-2.0
#include "broker/leaf/leaf_permissions.h"

#include "broker/dispatch/routed_reply_table.h"
#include "broker/subjects/subject.h"

namespace broker {

namespace {

// Source: nats-server server/jetstream_api.go (denyAllClientJs, denyAllJs)
constexpr const char* kJetStreamClientSubjects[] = {"$JS.API.>", "$KV.>", "$OBJ.>"};
constexpr const char* kJetStreamServerSubjects[] = {"$JSC.>", "$NRG.>"};

bool is_service_reply(std::string_view subject) {
  return subject.starts_with("_R_.") || subject.starts_with("$JS.ACK.");
}

void deny_jetstream(SubjectSet& denied, bool system) {
  for (const char* filter : kJetStreamClientSubjects)
    denied.add(filter);
  if (!system) return;
  for (const char* filter : kJetStreamServerSubjects)
    denied.add(filter);
}

}  // namespace

bool is_server_interest(std::string_view filter) {
  return filter.starts_with(kLoopSubjects) || filter.starts_with(kRoutedReplies) ||
         filter.starts_with(kLegacyRoutedReplies);
}

LeafPermissions::LeafPermissions(const Rules& rules)
    : all_in_(!rules.in.allow && !rules.allows_replies),
      allowed_in_(rules.in.allow.value_or(std::vector<std::string>{})),
      denied_in_(rules.in.deny),
      denied_interest_(rules.in.deny) {
  if (!rules.allows_jetstream_api) deny_jetstream(denied_in_, rules.system);
  deny_jetstream(denied_interest_, rules.system);

  SubjectSet denied(rules.out.deny);
  deny_jetstream(denied, rules.system);
  denied_out_ = std::make_shared<const SubjectSet>(std::move(denied));
  if (!rules.out.allow) return;
  // Entries may have the form "subject queue"; only the subject is used.
  SubjectSet allowed;
  for (const std::string& entry : *rules.out.allow)
    allowed.add(entry.substr(0, entry.find_first_of(" \t")));
  allowed_out_ = std::make_shared<const SubjectSet>(std::move(allowed));
}

bool LeafPermissions::may_receive(std::string_view subject) const {
  if (is_service_reply(subject)) return true;
  return (all_in_ || allowed_in_.match(subject)) && !denied_in_.match(subject);
}

bool LeafPermissions::may_send_interest(std::string_view filter) const {
  if (is_server_interest(filter)) return true;
  // A wildcard needs to overlap with a permitted subject only; may_receive() then checks each
  // message.
  // Source: nats-server server/client.go (canSubscribe)
  const bool allowed =
      all_in_ || (has_wildcard(filter) ? allowed_in_.overlap(filter) : allowed_in_.match(filter));
  return allowed && !denied_interest_.cover(filter);
}

LeafPermissions::LeafInterestAccess LeafPermissions::check_peer_interest(
    std::string_view filter) const {
  if (is_server_interest(filter)) return LeafInterestAccess::allowed;
  if (!has_wildcard(filter)) {
    const bool allowed = allowed_out_ == nullptr || allowed_out_->match(filter);
    return allowed && !denied_out_->match(filter) ? LeafInterestAccess::allowed
                                                  : LeafInterestAccess::denied;
  }
  return denied_out_->overlap(filter) ? LeafInterestAccess::filtered : LeafInterestAccess::allowed;
}

}  // namespace broker
