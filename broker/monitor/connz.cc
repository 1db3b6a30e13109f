// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "broker/monitor/endpoints.h"
#include "broker/monitor/listing.h"
#include "broker/monitor/snapshot.h"
#include "broker/sessions/client_info.h"
#include "broker/subjects/subject.h"
#include "nats/monitoring.h"

#include <algorithm>

namespace broker {

namespace {

enum class StateFilter { open, closed, both };

struct ConnzQuery {
  Page page;
  std::string sort;
  StateFilter state_filter = StateFilter::open;
  Detail detail = Detail::none;
  bool auth = false;
  std::uint64_t cid = 0;
  std::string user;
  std::string account;
  std::string subject;  // only connections subscribed to this subject; empty: all
};

using Less = bool (*)(const SessionState&, const SessionState&);

// Whether `a` comes before `b`, for each sorting option.
struct Sorting {
  std::string_view name;
  Less less;
};

template <auto Key>
bool larger(const SessionState& a, const SessionState& b) {
  return Key(a) > Key(b);
}

constexpr Sorting kSortings[] = {
    {"cid", [](const SessionState& a, const SessionState& b) { return a.id < b.id; }},
    {"start", [](const SessionState& a, const SessionState& b) { return a.id < b.id; }},
    {"subs", larger<[](const SessionState& s) { return s.subscriptions; }>},
    {"pending", larger<[](const SessionState& s) { return s.pending_bytes; }>},
    {"msgs_to", larger<[](const SessionState& s) { return s.traffic.out_messages; }>},
    {"msgs_from", larger<[](const SessionState& s) { return s.traffic.in_messages; }>},
    {"bytes_to", larger<[](const SessionState& s) { return s.traffic.out_bytes; }>},
    {"bytes_from", larger<[](const SessionState& s) { return s.traffic.in_bytes; }>},
    {"last", larger<[](const SessionState& s) { return s.last_activity; }>},
    {"idle",
     [](const SessionState& a, const SessionState& b) {
       return a.last_activity < b.last_activity;
     }},
    {"uptime", [](const SessionState& a, const SessionState& b) { return a.start > b.start; }},
    {"stop", larger<[](const SessionState& s) { return s.stop; }>},
    {"reason",
     [](const SessionState& a, const SessionState& b) {
       return to_string(a.reason) < to_string(b.reason);
     }},
    {"rtt", larger<[](const SessionState& s) { return s.rtt; }>},
};

base::Error invalid_query(std::string what) {
  return {base::ErrorCode::invalid, std::move(what)};
}

base::Result<StateFilter> read_state(const std::string& text) {
  const std::string state = base::lower(text);
  if (state.empty() || state == "open") return StateFilter::open;
  if (state == "closed") return StateFilter::closed;
  if (state == "any" || state == "all") return StateFilter::both;
  return invalid_query("Error decoding state for " + text);
}

base::Result<Detail> read_detail(const Query& query) {
  if (base::lower(query.text("subs")) == "detail") return Detail::full;
  return TRY(query.flag("subs")) ? Detail::subjects : Detail::none;
}

base::Result<ConnzQuery> read_query(const Query& query) {
  ConnzQuery result;
  result.sort = query.text("sort").empty() ? "cid" : query.text("sort");
  result.auth = TRY(query.flag("auth"));
  result.detail = TRY(read_detail(query));
  result.page = TRY(Page::of(query));
  result.cid = TRY(query.unsigned_integer("cid"));
  result.state_filter = TRY(read_state(query.text("state")));
  result.user = query.text("user");
  result.account = query.text("acc");
  // Used only by the system account's version of this endpoint.
  if (query.text("subject") != ">") result.subject = query.text("subject");
  if (result.cid != 0) result.page = {.offset = 0, .limit = 1};

  const auto found =
      std::find_if(std::begin(kSortings), std::end(kSortings), [&](const Sorting& sorting) {
        return sorting.name == result.sort;
      });
  if (found == std::end(kSortings)) return invalid_query("invalid sorting option: " + result.sort);
  if ((result.sort == "stop" || result.sort == "reason") &&
      result.state_filter != StateFilter::closed) {
    return invalid_query("sort by " + result.sort + " only valid on closed connections");
  }
  if (!result.subject.empty() && result.account.empty())
    return invalid_query("filter by subject only valid with account filtering");
  return result;
}

// Closed connections are not filtered by subject.
bool has_subscription(const SessionState& state, const std::string& subject) {
  if (subject.empty() || state.stop) return true;
  if (state.subscription_list == nullptr) return false;
  const auto& list = *state.subscription_list;
  return std::any_of(list.begin(), list.end(), [&](const SubscriptionPtr& each) {
    return overlaps(each->subject, subject);
  });
}

bool matches_query(const SessionState& state, const ConnzQuery& query) {
  return (query.cid == 0 || state.id == query.cid) &&
         (query.user.empty() || state.user == query.user) &&
         (query.account.empty() || state.account == query.account) &&
         has_subscription(state, query.subject);
}

// Names of remote servers are omitted for outgoing connections.
SessionState as_connection(LeafState leaf) {
  SessionState state = std::move(leaf.session);
  state.is_leaf = true;
  if (leaf.is_spoke) state.name = {};
  return state;
}

// Leaf nodes are listed only if the request filters by account and not by cid.
// Source: nats-server server/monitor.go (Connz)
base::Result<std::vector<SessionState>> collect_connections(const MonitorContext& context,
                                                            const ConnzQuery& query) {
  Workers& workers = context.server.workers();
  const bool counted = query.detail == Detail::none && query.subject.empty();
  const auto listed = counted ? Subscriptions::omitted : Subscriptions::listed;
  std::vector<SessionState> all;

  if (query.state_filter != StateFilter::closed) {
    for (SessionState& state : TRY(client_states(workers, listed)))
      all.push_back(std::move(state));
  }
  if (query.state_filter != StateFilter::closed && !query.account.empty() && query.cid == 0) {
    for (LeafState& leaf : TRY(leaf_states(workers, listed))) {
      all.push_back(as_connection(std::move(leaf)));
    }
  }
  if (query.state_filter != StateFilter::open) {
    for (SessionState& state : context.monitor_state.closed.all())
      all.push_back(std::move(state));
  }

  std::erase_if(all, [&](const SessionState& state) { return !matches_query(state, query); });
  return all;
}

void sort_by(const std::string& name, std::vector<SessionState>& all) {
  for (const Sorting& sorting : kSortings) {
    if (sorting.name != name) continue;
    std::sort(all.begin(), all.end(), kSortings[0].less);
    std::stable_sort(all.begin(), all.end(), sorting.less);
  }
}

nats::ConnInfo to_info(const SessionState& state, const ConnzQuery& query, base::WallTime now) {
  nats::ConnInfo info = connection_info(state, now);
  info.kind = state.is_leaf ? "Leafnode" : "Client";
  if (!state.is_leaf) info.type = client_type(state);
  if (query.auth) {
    for (const CertificateSummary& certificate : state.certificates)
      info.tls_peer_certs.push_back(
          {certificate.subject, certificate.key_sha256, certificate.sha256});
    // nats-server applies no_auth_user with the first operation. Source: server/parser.go
    if (state.last_activity != state.start) {
      info.authorized_user = state.user;
      info.account = account_display_name(state);
    }
    info.jwt = state.jwt;
    info.issuer_key = state.issuer_key;
    info.name_tag = state.name_tag;
    info.tags = state.tags;
  }

  if (query.detail == Detail::subjects) info.subscriptions_list = subjects_of(state);
  if (query.detail == Detail::full) info.subscriptions_list_detail = subscriptions_of(state);
  return info;
}

}  // namespace

base::Result<Answer> connz_page(const MonitorContext& context, const Query& query) {
  const ConnzQuery connz_query = TRY(read_query(query));
  std::vector<SessionState> all = TRY(collect_connections(context, connz_query));
  sort_by(connz_query.sort, all);
  nats::Connz connz;
  connz.server_id = context.server.id();
  connz.now = base::wall_now();
  connz.total = static_cast<std::int64_t>(all.size());
  connz.offset = connz_query.page.offset;
  connz.limit = connz_query.page.limit;
  for (const SessionState& state : connz_query.page.cut(all))
    connz.connections.push_back(to_info(state, connz_query, connz.now));
  connz.num_connections = static_cast<std::int64_t>(connz.connections.size());
  return Answer::json(connz.to_json());
}

}  // namespace broker
