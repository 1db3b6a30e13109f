// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/take_sample.h"

#include "base/wait.h"
#include "cluster/client_library.h"
#include "cluster/io/fetch_interest.h"
#include "cluster/io/fetch_jsz.h"
#include "cluster/raft_groups.h"
#include "cluster/snapshot_summary.h"

#include <algorithm>
#include <atomic>
#include <functional>

namespace cluster {

namespace {

using base::ErrorCode;
using base::Json;
using base::Result;

constexpr base::nanoseconds kPollTimeout = std::chrono::seconds(1);
// Below this round-trip time, concurrent requests cost more than they save.
constexpr base::nanoseconds kMinDistantRoundTrip = std::chrono::milliseconds(15);
constexpr int kMaxClients = 256;  // limit of connz; its total includes all clients

constexpr int kClosedClientsPerSample = 256;  // closed connections, latest first

// Timeout per page of jsz. It grows with the subscription count, since each stream and consumer has
// several.
constexpr base::nanoseconds kJszTimeout = std::chrono::seconds(5);
constexpr base::nanoseconds kJszTimeoutPerSubscription = std::chrono::microseconds(50);
// Per stream or consumer, a server spends 35 µs on a /jsz response, 120 µs per second on
// heartbeats, and about 3 ms on a restart. Measured on 2.10.27 and 2.15.1 with 2,000 consumers.
constexpr base::nanoseconds kJszIntervalPerGroup = std::chrono::microseconds(1500);
constexpr int kJszIdleFactor = 4;  // idle time as a multiple of the request duration
constexpr base::nanoseconds kDirectGetInterval = std::chrono::seconds(10);
constexpr base::nanoseconds kMaxJszInterval = std::chrono::seconds(25);
// Maximum time by which /jsz may delay the rest of a sample. By default, gates reject samples older
// than two seconds.
constexpr base::nanoseconds kMaxJszDelay = std::chrono::milliseconds(750);

template <class Part>
Result<Part> fetch_endpoint(MonitoringClient& server,
                            MonitoringEndpoint endpoint,
                            const Json& options = {},
                            base::nanoseconds timeout = kPollTimeout) {
  const auto response = TRY(server.request(endpoint, options, timeout));
  auto part = Part::from_json(response);
  if (!part) return std::move(part).error().in(endpoint_name(endpoint));
  return part;
}

Result<Clients> fetch_clients(MonitoringClient& server) {
  const auto options = Json::object({{"limit", kMaxClients}});
  return summarize_clients(
      TRY(fetch_endpoint<nats::Connz>(server, MonitoringEndpoint::connz, options)));
}

// Verified with 2.9.10, 2.10.27 and 2.15.1: sorting by "stop" returns the latest first, and rejected
// connections include name and user.
Result<AuthResults> fetch_auth_results(MonitoringClient& server) {
  const auto closed = Json::object({{"state", kClosedConnections},
                                    {"sort", "stop"},
                                    {"auth", true},
                                    {"limit", kClosedClientsPerSample}});
  const auto connz = TRY(fetch_endpoint<nats::Connz>(server, MonitoringEndpoint::connz, closed));
  AuthResults auth_results;
  for (const auto& client : connz.connections) {
    if (is_rejected(client)) {
      auth_results.rejected[instance_name(client)] = application_name(client);
    } else if (has_attempted_auth(client)) {
      auth_results.accepted.insert(application_name(client));
      const bool has_worked = client.stop &&
                              *client.stop - client.start > std::chrono::seconds(2) &&
                              client.out_msgs > 2;
      if (has_worked && client.reason == "Client Closed" && !is_natsctl_client(client))
        auth_results.exits.push_back(*client.stop);
    }
  }
  return auth_results;
}

// A standalone server has no Raft groups, but lists itself as each leader. Without a server_name, it
// uses its ID, which is not the name of its node. Verified with 2.12.15.
void remove_groups_of_unnamed_server(nats::Jsz& jsz) {
  const auto remove = [&](std::optional<nats::RaftGroup>& group) {
    if (group && !jsz.server_id.empty() && group->leader == jsz.server_id) group.reset();
  };
  for (auto& account : jsz.account_details) {
    for (auto& stream : account.stream_detail) {
      remove(stream.cluster);
      for (auto& consumer : stream.consumer_detail)
        remove(consumer.cluster);
    }
  }
}

// Returns the streams known to have served no direct gets. Each stream has a subscription for them,
// so /subsz counts them. Verified with 2.11.17, 2.12.15 and 2.15.1.
std::set<std::string> find_unread_streams(const std::vector<nats::SubInfo>& subscriptions) {
  constexpr std::string_view kPrefix = "$JS.API.DIRECT.GET.";
  std::map<std::string, std::int64_t> gets;
  for (const auto& one : subscriptions) {
    if (one.subject.starts_with(kPrefix))
      gets[one.subject.substr(kPrefix.size(),
                              one.subject.find('.', kPrefix.size()) - kPrefix.size())] += one.msgs;
  }
  std::set<std::string> unread;
  for (const auto& [stream, count] : gets) {
    if (count == 0) unread.insert(stream);
  }
  return unread;
}

void add_directly_read(std::set<std::string>& paths,
                       MonitoringClient& server,
                       const nats::Jsz& jsz,
                       std::int64_t subscriptions) {
  constexpr std::int64_t kSubscriptionsPerRequest =
      200;  // listing this many subscriptions costs about as much as one request
  std::map<const nats::AccountDetail*, std::vector<std::string>> streams;
  for (const auto& account : jsz.account_details) {
    for (const auto& stream : account.stream_detail) {
      if (stream.config.num_replicas == 1 && stream.config.allow_direct && !stream.mirror &&
          nats::was_written_recently(stream, jsz.now) &&
          !paths.contains(account.name + "/" + stream.name))
        streams[&account].push_back(stream.name);
    }
  }
  const bool lists_all = streams.size() > kFewAccounts &&
                         subscriptions <= kSubscriptionsPerRequest * std::ssize(streams);
  const auto all = lists_all ? fetch_all_subscriptions(server) : std::nullopt;
  for (const auto& [account, names] : streams) {
    const auto& id = account->id;
    std::set<std::string> unread;
    if (all && all->contains(id)) {
      unread = find_unread_streams(all->at(id));
    } else if (const auto listed = fetch_account_subscriptions(server, id)) {
      unread = find_unread_streams(*listed);
    }
    for (const auto& name : names) {
      if (!unread.contains(name)) paths.insert(account->name + "/" + name);
    }
  }
}

// A request that may be sent before its response is needed.
template <class Part>
class Query {
 public:
  explicit Query(std::function<Result<Part>()> fetch) : fetch_(std::move(fetch)) {}

  void send_if(bool is_expected) {
    if (!is_expected || sender_) return;
    sender_.emplace(
        [this, context = base::wait_context()](const std::stop_token& discarded) mutable {
          std::stop_source cancel;
          const std::stop_callback on_cancel(context.stop, [&] { cancel.request_stop(); });
          const std::stop_callback on_discard(discarded, [&] { cancel.request_stop(); });
          context.stop = cancel.get_token();
          const base::WaitScope scope(context);
          response_.emplace(fetch_());
        });
  }

  void discard() { sender_.reset(); }

  Result<Part> get() {
    if (!sender_) return fetch_();
    sender_->join();
    sender_.reset();
    return *std::move(response_);
  }

 private:
  const std::function<Result<Part>()> fetch_;
  std::optional<Result<Part>> response_;
  std::optional<base::Thread> sender_;  // declared last, so that it is joined first
};

enum class Scope { all, without_jsz };

// One poll of one server.
class Poll {
 public:
  Poll(MonitoringClient& server,
       SampleHistory& history,
       const base::Clock& clock,
       PollOptions options,
       Scope scope)
      : server_(server), history_(history), clock_(clock), options_(options), scope_(scope) {}

  Sample run() {
    send_ahead();
    const bool is_responding =
        read_varz() && read_clients() && store(sample_.routez, routez_.get()) && read_health() &&
        read_auth_results() &&
        (!has_gateways(sample_) || store(sample_.gatewayz, gatewayz_.get())) &&
        (!has_leafs(sample_) || store(sample_.leafz, leafz_.get()));
    const auto before_jsz = clock_.now();
    if (is_responding && has_jetstream(sample_)) read_jetstream();
    if (sample_.healthz) history_.account_names->apply(*sample_.healthz);
    was_jsz_slow_ = clock_.now() - before_jsz > kMaxJszDelay;
    // While a server is recovering its streams, /healthz must be fetched before /jsz.
    outline_.has_healthy_jetstream =
        has_jetstream(sample_) && sample_.healthz && sample_.healthz->ok();
    history_.outline = is_responding && sample_.varz ? outline_ : SampleHistory::Outline();
    return std::move(sample_);
  }

  bool was_jsz_slow() const { return was_jsz_slow_; }

 private:
  template <class Part>
  Query<Part> query(MonitoringEndpoint endpoint) {
    return Query<Part>([this, endpoint] { return fetch_endpoint<Part>(server_, endpoint); });
  }

  void send_ahead() {
    if (options_.connections == Connections::one || outline_.server_id.empty() ||
        history_.round_trip < kMinDistantRoundTrip)
      return;
    clients_.send_if(!outline_.reuses_clients);
    routez_.send_if(true);
    healthz_.send_if(true);
    auth_results_.send_if(outline_.has_new_auth_results);
    gatewayz_.send_if(outline_.has_gateways);
    leafz_.send_if(outline_.has_leafs);
    jetstream_.send_if(outline_.has_healthy_jetstream && needs_jetstream());
  }

  bool needs_jetstream() const {
    return scope_ == Scope::all && history_.needs_jetstream(outline_.server_id, started_);
  }

  // Stores the result, or the error. This and the next four return whether the server responds.
  template <class Field, class Part>
  bool store(Field& field, Result<Part> response) {
    if (response) {
      field = *std::move(response);
      return true;
    }
    if (sample_.error.empty()) sample_.error = response.error().what;
    return response.error().code == ErrorCode::protocol ||
           response.error().code == ErrorCode::invalid;
  }

  bool read_varz() {
    auto varz = fetch_endpoint<nats::Varz>(server_, MonitoringEndpoint::varz);
    sample_.taken = clock_.now();
    const base::nanoseconds duration = sample_.taken - started_;
    sample_.contact = varz                                      ? Contact::answered
                      : varz.error().code == ErrorCode::refused ? Contact::port_closed
                      : server_.has_access()                    ? Contact::silent
                                                                : Contact::no_access;
    const bool is_responding = store(sample_.varz, std::move(varz));
    if (!sample_.varz) return is_responding;
    history_.round_trip = std::min(duration, history_.round_trip.value_or(duration));
    const bool is_same_process = sample_.varz->server_id == outline_.server_id;
    if (!is_same_process) {
      reuses_health_ = false;
      discard_responses();
    }
    sample_.clients = history_.reusable_clients(*sample_.varz, started_);
    outline_ = {.server_id = sample_.varz->server_id,
                .reuses_clients = sample_.clients.has_value(),
                .has_new_auth_results = history_.needs_auth_results(*sample_.varz, clock_.now()),
                .has_gateways = has_gateways(sample_),
                .has_leafs = has_leafs(sample_),
                .subscriptions = sample_.varz->subscriptions.value_or(0)};
    subscriptions_ = outline_.subscriptions;
    send_ahead();
    return true;
  }

  bool read_clients() {
    if (sample_.clients) return true;
    const bool is_responding = store(sample_.clients, clients_.get());
    if (sample_.clients && sample_.varz)
      history_.store_clients(*sample_.clients, *sample_.varz, started_);
    return is_responding;
  }

  bool read_health() {
    if (!store(sample_.healthz, healthz_.get())) return false;
    if (!sample_.healthz || sample_.healthz->ok()) return true;
    // Releases from 2.10 on report all reasons, older ones only the first.
    const auto details = Json::object({{"details", true}});
    const auto all = fetch_endpoint<nats::Healthz>(server_, MonitoringEndpoint::healthz, details);
    if (all) sample_.healthz->errors = all->errors;
    jetstream_.discard();  // /jsz must be newer than these health errors
    return true;
  }

  bool read_auth_results() {
    if (!sample_.varz || !outline_.has_new_auth_results) return true;
    std::optional<AuthResults> auth_results;
    const bool is_responding = store(auth_results, auth_results_.get());
    history_.store_auth_results(std::move(auth_results));
    return is_responding;
  }

  void read_jetstream() {
    if (!needs_jetstream()) return;
    std::optional<JetStreamSample> data;
    store(data, jetstream_.get());
    if (!data) return history_.clear_jetstream();
    // One slow response is typical of a recovery. Backing off for it would hide the end of that
    // recovery from a waiting health gate.
    const auto previous_effort = history_.jsz_effort;
    history_.jsz_effort = data->taken - data->requested - *history_.round_trip;
    const auto effort = std::min(previous_effort, history_.jsz_effort);
    const auto groups = static_cast<std::int64_t>(data->jsz.streams + data->jsz.consumers);
    const auto interval = std::max(kJszIntervalPerGroup * groups, effort * kJszIdleFactor);
    history_.account_names->apply(data->jsz);
    sort_by_name(data->jsz);
    remove_groups_of_unnamed_server(data->jsz);
    // Recount direct gets only on a healthy server. A starting server has not subscribed yet.
    const auto last = history_.direct_gets_counted;
    const bool is_due = !last || (started_ - *last >= kDirectGetInterval && sample_.healthz &&
                                  sample_.healthz->ok());
    if (is_due && data->jsz.meta_cluster) {
      add_directly_read(
          history_.directly_read, server_, data->jsz, sample_.varz->subscriptions.value_or(0));
      history_.direct_gets_counted = started_;
    }
    data->directly_read = history_.directly_read;
    data->healthz = sample_.healthz;
    if (data->healthz) history_.account_names->apply(*data->healthz);
    history_.store_jetstream(
        *std::move(data), std::min(interval, kMaxJszInterval) * SampleHistory::kBackgroundSlowdown);
  }

  Result<nats::Healthz> fetch_health() const {
    if (reuses_health_) return nats::Healthz{.status = "ok"};
    return fetch_endpoint<nats::Healthz>(server_, MonitoringEndpoint::healthz, Json::object());
  }

  Result<JetStreamSample> fetch_jetstream() const {
    const auto requested = clock_.now();
    const std::int64_t subscriptions = subscriptions_;
    const auto timeout = kJszTimeout + kJszTimeoutPerSubscription * subscriptions;
    auto jsz = TRY(fetch_jsz(server_, timeout, subscriptions));
    return JetStreamSample{requested, clock_.now(), std::move(jsz)};
  }

  // Requests that were sent early may have reached the previous process.
  void discard_responses() {
    const auto discard = [](auto&... queries) { (queries.discard(), ...); };
    discard(clients_, routez_, healthz_, auth_results_, gatewayz_, leafz_, jetstream_);
  }

  MonitoringClient& server_;
  SampleHistory& history_;
  const base::Clock& clock_;
  const PollOptions options_;
  const Scope scope_;
  const base::Time started_ = clock_.now();
  SampleHistory::Outline outline_ = history_.outline;
  std::atomic<std::int64_t> subscriptions_ = outline_.subscriptions;
  std::atomic<bool> reuses_health_ =
      options_.health == HealthCheck::reuse && outline_.has_healthy_jetstream;
  Sample sample_;
  bool was_jsz_slow_ = false;
  // Declared last, so that their threads are joined first.
  Query<Clients> clients_{[this] { return fetch_clients(server_); }};
  Query<nats::RoutePeers> routez_ = query<nats::RoutePeers>(MonitoringEndpoint::routez);
  Query<nats::Healthz> healthz_{[this] { return fetch_health(); }};
  Query<AuthResults> auth_results_{[this] { return fetch_auth_results(server_); }};
  Query<nats::Gatewayz> gatewayz_ = query<nats::Gatewayz>(MonitoringEndpoint::gatewayz);
  Query<nats::Leafz> leafz_ = query<nats::Leafz>(MonitoringEndpoint::leafz);
  Query<JetStreamSample> jetstream_{[this] { return fetch_jetstream(); }};
};

}  // namespace

Sample take_sample(MonitoringClient& server,
                   const std::string& node,
                   SampleHistory& history,
                   const base::Clock& clock,
                   PollOptions options) {
  Poll poll(server, history, clock, options, Scope::all);
  auto sample = poll.run();
  if (poll.was_jsz_slow()) {
    const auto jsz_error = sample.error;
    sample = Poll(server, history, clock, options, Scope::without_jsz).run();
    if (sample.error.empty()) sample.error = jsz_error;
  }
  sample.node = node;
  history.complete(sample);
  return sample;
}

}  // namespace cluster
