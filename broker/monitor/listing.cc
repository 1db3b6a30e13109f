// SPDX-License-Identifier: Apache-2.0
#include "broker/monitor/listing.h"

#include "nats/protocol.h"

namespace broker {

namespace {

// Subscriptions of leaf nodes have no sid; they are identified by subject and queue group.
std::string sid_of(const SessionState& state, const Subscription& subscription) {
  if (!state.is_leaf) return subscription.sid;
  return subscription.subject + (subscription.queue.empty() ? "" : " " + subscription.queue);
}

}  // namespace

std::string age(base::WallTime since, base::WallTime until) {
  return base::format_uptime(std::chrono::duration_cast<std::chrono::seconds>(until - since));
}

std::string rtt_text(base::nanoseconds rtt) {
  return rtt.count() == 0 ? std::string{} : base::format_go_duration(rtt);
}

std::string account_display_name(const SessionState& state) {
  return state.account == nats::kGlobalAccount ? std::string{} : state.account.text();
}

base::Json metadata_of(const Options& options) {
  base::Json metadata = base::Json::object();
  for (const auto& [name, value] : options.metadata)
    metadata.set(name, value);
  return metadata;
}

nats::ConnInfo connection_info(const SessionState& state, base::WallTime now) {
  const base::WallTime until = state.stop.value_or(now);
  nats::ConnInfo info;
  info.cid = state.id;
  info.ip = state.remote.ip;
  info.port = state.remote.port;
  info.start = state.start;
  info.last_activity = state.last_activity;
  info.stop = state.stop;
  if (state.stop) info.reason = to_string(state.reason);
  info.rtt = rtt_text(state.rtt);
  info.uptime = age(state.start, until);
  info.idle = age(state.last_activity, until);
  info.pending_bytes = static_cast<std::int64_t>(state.pending_bytes);
  info.in_msgs = static_cast<std::int64_t>(state.traffic.in_messages);
  info.out_msgs = static_cast<std::int64_t>(state.traffic.out_messages);
  info.in_bytes = static_cast<std::int64_t>(state.traffic.in_bytes);
  info.out_bytes = static_cast<std::int64_t>(state.traffic.out_bytes);
  info.subscriptions = static_cast<std::int64_t>(state.subscriptions);
  info.name = state.name;
  info.lang = state.lang;
  info.version = state.version;
  info.tls_version = state.tls_version;
  info.tls_cipher_suite = state.tls_cipher;
  info.tls_first = state.tls_first;
  if (!state.proxy.empty()) info.proxy = base::Json::object({{"key", state.proxy.text()}});
  return info;
}

std::vector<std::string> subjects_of(const SessionState& state) {
  std::vector<std::string> subjects;
  if (state.subscription_list == nullptr) return subjects;
  for (const SubscriptionPtr& subscription : *state.subscription_list)
    subjects.push_back(subscription->subject);
  return subjects;
}

// The account is included only for closed connections.
std::vector<nats::SubInfo> subscriptions_of(const SessionState& state) {
  std::vector<nats::SubInfo> infos;
  if (state.subscription_list == nullptr) return infos;
  for (const SubscriptionPtr& subscription : *state.subscription_list) {
    infos.push_back({.account = state.stop ? state.account.text() : std::string{},
                     .subject = subscription->subject,
                     .qgroup = subscription->queue,
                     .sid = sid_of(state, *subscription),
                     .msgs = subscription->delivered.load(),
                     .max = subscription->max.load(),
                     .cid = state.id});
  }
  return infos;
}

}  // namespace broker
