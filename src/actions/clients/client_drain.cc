// SPDX-License-Identifier: Apache-2.0
#include "actions/clients/client_drain.h"

#include "actions/clients/disconnect_timer.h"
#include "actions/clients/reconnects.h"
#include "actions/common/query_servers.h"
#include "base/text.h"
#include "clients/applications.h"
#include "clients/auth_callout.h"
#include "clients/client_balance.h"
#include "clients/traffic_pause.h"
#include "cluster/client_library.h"
#include "cluster/snapshot_summary.h"
#include "cluster/temp_node_access.h"
#include "config/authentication_cost.h"
#include "gates/unhealthy_assets.h"
#include "net/nats_connection.h"
#include "platform/platform.h"
#include "playbook/drain_policy.h"

#include <algorithm>
#include <functional>
#include <ranges>
#include <set>
#include <utility>

#include <fmt/core.h>

// Lame duck mode disconnects clients on a fixed schedule, whether or not they manage to reconnect.
// A drain uses feedback instead, and has four phases:
//
// 1. Select the clients to move. In a large cluster, these may be only the busiest ones.
// 2. Move any auth callout service that is connected only to this server, because other clients
//    need it to authenticate when they reconnect.
// 3. Notify the clients, and wait while they leave on their own.
// 4. Disconnect the rest in batches. As in TCP slow start, batches grow only while reconnects
//    succeed, so a problem affects few clients.
//
// While the client port is open, a disconnected client may reconnect to the same server. If it
// appears to know other servers, a drain before a restart stops with `needs_closed_port` and
// resumes in lame duck mode, skipping phases 2 and 3. Otherwise, the client is left connected:
// disconnecting it after the port closes would keep it offline until the server has restarted.
//
// Lame duck mode may also shut down JetStream. Clients that must find their consumer when they
// reconnect are therefore retried while the port is open, if a consumer depends on this server.
namespace actions {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr base::nanoseconds kPollInterval = std::chrono::milliseconds(250);
// Client libraries retry after 2 s.
constexpr base::nanoseconds kArrivalTimeout = std::chrono::seconds(5);
constexpr base::nanoseconds kLameDuckArrivalTimeout = std::chrono::milliseconds(2500);
// Rate limit for clients whose authentication progress is not visible in monitoring. A bcrypt check
// takes up to 0.25 s of CPU time.
constexpr int kHiddenAuthsPerBatch = 4;
constexpr base::nanoseconds kHiddenAuthTime = std::chrono::milliseconds(250);
constexpr base::nanoseconds kMaxKickSpread = std::chrono::milliseconds(500);  // of one batch
constexpr int kGrowthByRate = 8;  // from one batch to the next
// The largest batch in which each disconnect waits for a pause in the client's traffic.
constexpr std::size_t kMaxTimedBatch = 50;
constexpr base::nanoseconds kPatiencePerBatch = std::chrono::milliseconds(500);
constexpr base::nanoseconds kTlsKickInterval = std::chrono::milliseconds(100);
// The grace period ends when no client has reacted to its notification for this long.
constexpr base::nanoseconds kReactionTime = std::chrono::seconds(1);
// Max number of consecutive batches without a client that reconnected elsewhere.
constexpr int kMaxStalledBatches = 3;
// nats.js tries the same server once before the next one.
constexpr int kMaxCalloutMoves = 2;
constexpr base::nanoseconds kCalloutTimeout = std::chrono::seconds(30);

Result<std::string> find_server_id(const cluster::Snapshot& snapshot, const std::string& node) {
  const auto* sample = snapshot.find(node);
  if (!sample || !sample->varz)
    return Error(ErrorCode::io, node + ": monitoring is not responding");
  return sample->varz->server_id;
}

bool has_other_healthy_server(const cluster::Snapshot& snapshot, const std::string& node) {
  return std::any_of(snapshot.nodes.begin(), snapshot.nodes.end(), [&](const auto& at) {
    return at.first != node && at.second.varz && at.second.healthz &&
           gates::serves_clients(*at.second.healthz) && !cluster::is_access_only(at.second);
  });
}

base::nanoseconds listing_interval(int total_clients) {
  return std::max(kPollInterval, playbook::min_listing_interval(total_clients));
}

bool must_be_moved(const nats::ConnInfo& client) {
  return cluster::has_attempted_auth(client) && !cluster::is_handover_client(client) &&
         !cluster::is_leaf_node(client);
}

// Returns whether the client has to authenticate but monitoring cannot show its progress.
bool has_unobservable_auth(const nats::ConnInfo& client) {
  return !client.authorized_user.empty() && !clients::is_auth_observable(client);
}

// Returns whether a pull consumer will be offline while the node is in lame duck mode.
bool has_consumer_without_quorum(const Context& context, const std::string& node) {
  return std::ranges::any_of(
      *cluster::shared_raft_groups(context.poller.cached()), [&](const auto& entry) {
        const auto& group = entry.second;
        return !group.consumer.empty() && group.replica_on(node) && group.replicas.size() < 3 &&
               group.replicas.front().consumer->config.deliver_subject.empty();
      });
}

// Notifies the clients that are not in `notice` yet, and adds them to it.
Result<void> notify_clients(const Context& context,
                            const std::string& node,
                            std::vector<nats::ConnInfo> clients,
                            Disruptions::Notice& notice) {
  const std::set notified(std::from_range,
                          std::views::transform(notice.clients, &nats::ConnInfo::cid));
  std::erase_if(clients, [&](const auto& client) { return notified.contains(client.cid); });
  for (const auto& client : clients)
    TRY(context.run.disruptions().notify(
        *context.poller.system(),
        {node, notice.server_id, client.cid, &client == &clients.back()}));
  if (notice.clients.empty() || std::ranges::any_of(clients, must_be_moved))
    notice.sent = context.clock.now();
  notice.clients.append_range(clients);
  return {};
}

bool can_drain_ahead_of_lame_duck(const Context& context, const std::string& node) {
  const auto snapshot = context.poller.cached();
  const auto* sample = snapshot.find(node);
  const bool advertises = sample && sample->varz && !sample->varz->connect_urls.empty();
  return advertises &&
         playbook::can_drain_in_batches(
             context.plan.policy.drain, context.poller.system() != nullptr, sample->varz->version);
}

// Runs the batches of one drain.
class ClientDrain {
 public:
  ClientDrain(const Context& context,
              const plan::Node& node,
              IfNotMoved if_not_moved,
              ServerMode mode)
      : context_(context),
        mode_(mode),
        if_not_moved_(if_not_moved),
        drain_(context.plan.policy.drain),
        node_(node.name),
        can_close_port_(mode == ServerMode::normal && node.monitor) {}

  DrainResult run() {
    auto done = select_clients();
    const bool has_work = !selected_ || !selected_->empty();
    if (done && has_work) done = prepare();
    if (done && has_work) done = close_in_batches();
    // That leaves the clients that were not selected, and those that connect from now on.
    if (done) result_.needs_closed_port = can_close_port_;
    if (done && !spared_.empty())
      done =
          Error(ErrorCode::refused, "the auth callout service keeps reconnecting to this server");
    if (!done) result_.incomplete_reason = done.error().what;
    return result_;
  }

 private:
  // In a large cluster, limits the drain to the busiest clients, since only they lose fewer
  // messages with a timed disconnect. The others follow once the client port is closed.
  Result<void> select_clients() {
    if (!mover_.moves_by_rate() || if_not_moved_ == IfNotMoved::retry ||
        mode_ == ServerMode::lame_duck)
      return {};
    if (playbook::choose_drain_method(total_clients_,
                                      config::has_costly_authentication(context_.plan)) !=
        playbook::DrainMethod::steady_rate)
      return {};
    auto clients = clients::quietest_first(TRY(clients_to_move(context_.poller, node_)));
    if (std::ssize(clients) <= playbook::kMaxIndividualMoves) return {};

    clients.erase(clients.begin(), clients.end() - playbook::kMaxIndividualMoves);
    selected_.emplace();
    for (const auto& client : clients) {
      if (clients::is_busy(client) && !cluster::is_natsctl_client(client))
        selected_->insert(client.cid);
    }
    return {};
  }

  bool is_selected(const nats::ConnInfo& client) const {
    return !spared_.contains(client.cid) && (!selected_ || selected_->contains(client.cid));
  }

  // Returns whether only a few newly connected clients remain. In a large cluster, new clients keep
  // arriving for as long as the port is open.
  bool are_few_newcomers(const std::vector<nats::ConnInfo>& clients,
                         std::uint64_t newest_notified) const {
    return mover_.moves_by_rate() && mode_ == ServerMode::normal &&
           std::ssize(clients) <= result_.clients / 10 &&
           std::ranges::all_of(clients,
                               [&](const auto& client) { return client.cid > newest_notified; });
  }

  Result<void> prepare() {
    if (mode_ == ServerMode::lame_duck) {
      if (!mover_.moves_by_rate()) return {};
      // The server has notified them, and would soon disconnect them at this rate anyway.
      mover_.skip_slow_start();
      return wait_while_clients_leave(
          {.clients = TRY(context_.poller.clients(node_)), .sent = context_.clock.now()});
    }
    if (const auto services = clients::find_auth_callouts(context_.poller)) {
      for (const auto& [account, instances] : *services)
        TRY(move_auth_callout(account, instances));
    }
    return wait_while_clients_leave(TRY(notify_all()));
  }

  Result<void> move_auth_callout(const std::string& account, clients::CalloutInstances instances) {
    for (int moves = 0; instances.size() == 1 && instances.contains(node_); ++moves) {
      if (moves == kMaxCalloutMoves) {
        spared_.insert(instances.at(node_));
        return refuse_unless_accepted(
            Evidence::inconclusive,
            clients::kAuthCallout.at(
                account,
                fmt::format("The auth callout service keeps reconnecting to {}, and no instance is "
                            "connected to another server.",
                            node_),
                "Connect an instance of the auth callout service to another server."));
      }

      const auto all = TRY(list_connections(context_.poller, cluster::Poller::Subjects::omit));
      const auto service =
          std::ranges::find(all, std::pair(node_, instances.at(node_)), &clients::Connection::id);
      if (service == all.end()) return {};  // the service has already disconnected
      TRY(expect_reconnects(context_, node_));
      TRY(BatchMover(context_).move(node_, {service->client}, all));

      instances = TRY(wait_for_auth_callout(account));
      if (instances.empty()) {
        return refuse_unless_accepted(
            Evidence::clients_missing,
            clients::kMissingClients.at(clients::application_of(service->client).name,
                                        "This auth callout service has not reconnected.",
                                        "Restart the service before you continue."));
      }
    }
    return {};
  }

  // Returns no instances if none has subscribed in time.
  Result<clients::CalloutInstances> wait_for_auth_callout(const std::string& account) const {
    clients::CalloutInstances instances;
    const auto is_back = [&] {
      if (auto services = clients::find_auth_callouts(context_.poller))
        instances = (*services)[account];
      return !instances.empty();
    };
    TRY(context_.wait_until(
        {node_ + ": waiting for the auth callout service", kCalloutTimeout, kPollInterval},
        is_back));
    return instances;
  }

  Result<void> refuse_unless_accepted(Evidence evidence, const findings::Finding& risk) {
    auto accepted = findings::refusal({risk}, context_.plan.policy.accept);
    if (!accepted) result_.obstacle = Failure(accepted.error(), evidence);
    return accepted;
  }

  Result<void> close_in_batches() {
    const auto newest_notified = newest_client_;
    int returned = 0;  // clients of the last batch that reconnected here (IfNotMoved::stop)
    for (int stalled = 0; context_.clock.now() < mover_.deadline();) {
      const auto all = TRY(list_connections(context_.poller, cluster::Poller::Subjects::list));
      auto clients = busiest_first(all);
      if (result_.needs_closed_port)
        std::erase_if(clients, std::not_fn(cluster::sleeps_if_consumer_is_offline));
      if (clients.empty()) return {};
      if (are_few_newcomers(clients, newest_notified)) {
        result_.newcomers = static_cast<int>(clients.size());
        return {};
      }

      // Retry clients that reconnected here first: nats.js tries the same server once before
      // others.
      std::stable_partition(clients.begin(), clients.end(), [&](const auto& client) {
        return client.cid > newest_notified;
      });
      if (stalled == kMaxStalledBatches) {
        return Error(ErrorCode::refused,
                     "clients keep returning to the same server or fail to reconnect: " +
                         clients::describe_applications(clients));
      }

      TRY(expect_new_clients(context_, node_, clients, newest_client_));
      const auto batch =
          mover_.choose(clients, all, returned > 0 ? returned : static_cast<int>(clients.size()));
      ++result_.batches;
      // The server's streams are offline, so it must not wait for the last clients to reconnect.
      if (mode_ == ServerMode::lame_duck && batch.size() == clients.size() &&
          !mover_.moves_by_rate()) {
        result_.clients += static_cast<int>(batch.size());
        return disconnect(context_, node_, batch, mode_);
      }
      const auto arrivals = TRY(mover_.move(node_, batch, all));
      result_.clients += arrivals.moved;
      base::report_progress(fmt::format(
          "{}: {}, {} remaining", node_, result_.text(), std::ssize(clients) - arrivals.moved));

      if (if_not_moved_ == IfNotMoved::stop && !result_.needs_closed_port) {
        result_.needs_closed_port = can_close_port_ && arrivals.returned > 0 &&
                                    arrivals.missing.empty() &&
                                    has_returned_by_chance(batch, all, returned > 0);
        if (!result_.needs_closed_port) {
          TRY(check_all_moved(arrivals, returned > 0));
          result_.needs_closed_port =
              can_close_port_ && returned > 0 && std::ssize(clients) > arrivals.moved;
        }
        if (result_.needs_closed_port && !has_consumer_without_quorum(context_, node_)) return {};
        returned = result_.needs_closed_port ? 0 : arrivals.returned;
      }
      stalled = arrivals.moved == 0 ? stalled + 1 : 0;
    }
    return Error(ErrorCode::timeout,
                 base::format_duration(playbook::move_budget(drain_.duration, total_clients_)) +
                     " elapsed before all clients had moved");
  }

  // The clients that receive the most messages move while batches are small.
  std::vector<nats::ConnInfo> busiest_first(const clients::Connections& all) const {
    std::vector<nats::ConnInfo> clients;
    for (const auto& [node, client] : all) {
      if (node == node_ && must_be_moved(client) && is_selected(client)) clients.push_back(client);
    }
    clients = clients::quietest_first(std::move(clients));
    std::ranges::reverse(clients);
    return clients;
  }

  // Returns whether clients that reconnected to this server can probably reach another one. If not,
  // they would be offline for the whole grace period. nats.js reorders its servers when the cluster
  // changes. For other libraries, a client from the same host must be connected elsewhere.
  bool has_returned_by_chance(const std::vector<nats::ConnInfo>& batch,
                              const clients::Connections& all,
                              bool is_second_attempt) const {
    return std::ranges::any_of(batch, [&](const nats::ConnInfo& client) {
      const auto is_sibling_elsewhere = [&](const clients::Connection& other) {
        return other.node != node_ && other.client.lang == client.lang &&
               other.client.ip == client.ip && must_be_moved(other.client);
      };
      return cluster::shuffles_servers(client) ||
             (is_second_attempt && cluster::follows_gossip(client) &&
              (client.lang.starts_with("nats.") || std::ranges::any_of(all, is_sibling_elsewhere)));
    });
  }

  static Result<void> check_all_moved(const clients::Arrivals& arrivals, bool is_second_attempt) {
    if (arrivals.returned > 0 && is_second_attempt)
      return Error(ErrorCode::refused,
                   "this is less disruptive for clients that reconnect to the same server");
    if (arrivals.missing.empty()) return {};
    return Error(ErrorCode::timeout,
                 "some clients have not reconnected yet: " +
                     clients::describe_applications(arrivals.missing));
  }

  // Notifies all clients, including natsctl's own, which move immediately.
  Result<Disruptions::Notice> notify_all() {
    const auto id = TRY(find_server_id(context_.poller.cached(), node_));
    auto all = TRY(context_.poller.clients(node_));
    TRY(expect_new_clients(context_, node_, all, newest_client_));
    std::erase_if(all, [&](const auto& client) { return !is_selected(client); });
    auto notice = context_.run.disruptions().take_notice(id);
    TRY(notify_clients(context_, node_, std::move(all), notice));
    if (!notice.clients.empty()) {
      base::report_progress(fmt::format("{}: {} notified of the shutdown",
                                        node_,
                                        base::count_of(notice.clients.size(), "client")));
    }
    return notice;
  }

  // Most applications ignore the notification, so the grace period lasts only while some react.
  Result<void> wait_while_clients_leave(Disruptions::Notice notice) {
    std::erase_if(notice.clients, std::not_fn(must_be_moved));
    clients::Departures departures(notice.clients);
    const auto started = context_.clock.now();
    auto last_reaction = notice.sent;
    base::Wait wait{node_ + ": waiting for clients to leave",
                    std::min<base::nanoseconds>(mover_.deadline() - started, drain_.grace)};
    const auto have_stopped_leaving = [&]() -> Result<bool> {
      const auto clients = TRY(clients_to_move(context_.poller, node_, cluster::Counters::current));
      const auto now = context_.clock.now();
      if (departures.update(clients)) last_reaction = now;
      wait.interval =
          std::min(listing_interval(total_clients_), last_reaction + kReactionTime - now);
      return clients.empty() || now - last_reaction >= kReactionTime;
    };
    TRY(context_.wait_until(wait, have_stopped_leaving));
    return {};
  }

  const Context& context_;
  const ServerMode mode_;
  const IfNotMoved if_not_moved_;
  const plan::Policy::Drain& drain_;
  const std::string node_;
  const bool can_close_port_;        // in lame duck mode, only HTTP monitoring lists the clients
  std::uint64_t newest_client_ = 0;  // the highest connection ID recorded so far
  std::set<std::uint64_t> spared_;   // auth callout services that do not move
  std::optional<std::set<std::uint64_t>> selected_;  // by ID; unset if all clients are moved
  const int total_clients_ = cluster::total_clients(context_.poller.cached());
  BatchMover mover_{context_, mode_};
  DrainResult result_;
};

void add_drain_notes(const Context& context,
                     const DrainResult& drained,
                     const std::string& prefix = {}) {
  if (drained.clients > 0) context.add_note(prefix + drained.text());
  if (!drained.incomplete_reason.empty())
    context.add_note("lame duck mode will disconnect the remaining clients: " +
                     drained.incomplete_reason);
}

}  // namespace

std::string DrainResult::text() const {
  return fmt::format(
      "{} drained in {}{}",
      base::count_of(static_cast<std::size_t>(clients), "client"),
      batches == 1 ? "1 batch" : fmt::format("{} batches", batches),
      newcomers == 0 ? "" : fmt::format("; {} connected since the drain began", newcomers));
}

Result<std::vector<nats::ConnInfo>> clients_to_move(const cluster::Poller& poller,
                                                    const std::string& node,
                                                    cluster::Counters counters) {
  auto clients = TRY(poller.clients(node, cluster::Subjects::omit, counters));
  std::erase_if(clients, std::not_fn(must_be_moved));
  return clients;
}

Result<clients::Connections> list_connections(const cluster::Poller& poller,
                                              cluster::Poller::Subjects subjects,
                                              const std::string& skipped_node,
                                              cluster::Counters counters) {
  clients::Connections connections;
  const auto snapshot = poller.cached();
  const auto servers = responsive_servers(snapshot, skipped_node);
  auto lists = query_servers(servers, [&](const std::string& node) {
    const bool is_large = snapshot.find(node)->varz->subscriptions > cluster::kMaxSubscriptions;
    return poller.clients(node, is_large ? cluster::Poller::Subjects::omit : subjects, counters);
  });
  for (std::size_t i = 0; i < servers.size(); ++i) {
    if (!lists[i]) return std::move(lists[i]).error().in(servers[i]);
    for (auto& client : *lists[i])
      connections.push_back({servers[i], std::move(client)});
  }
  return connections;
}

Result<void> disconnect(const Context& context,
                        const std::string& node,
                        const std::vector<nats::ConnInfo>& clients,
                        ServerMode mode) {
  auto* system = TRY(context.system());
  const auto now = context.poller.cached();
  const auto id = TRY(find_server_id(now, node));
  const auto fetch_connz = [&](const base::Json& options) {
    return mode == ServerMode::normal
               ? system->request_server(id, "CONNZ", options)
               : context.poller.request(node, cluster::MonitoringEndpoint::connz, options);
  };

  const bool is_timed = clients.size() <= kMaxTimedBatch;
  // In lame duck mode, the server's streams are offline, and a large cluster must keep its rate.
  const bool has_time =
      mode == ServerMode::normal && !playbook::has_many_clients(cluster::total_clients(now));
  DisconnectTimer timer(context, fetch_connz, has_time ? kPatiencePerBatch : base::nanoseconds());
  for (const auto& client : clients) {
    if (is_timed) TRY(timer.wait_for_gap(client));
    const bool is_awaited = mode == ServerMode::normal && &client == &clients.back();
    const auto interval =
        is_timed && clients::is_busy_tls_subscriber(client)
            ? kTlsKickInterval
            : std::min(Disruptions::kDisconnectInterval, kMaxKickSpread / std::ssize(clients));
    TRY(context.run.disruptions().disconnect(
        *system, {node, id, client.cid, is_awaited}, interval));
    TRY(context.pause({}));  // notices a stop request
  }
  return {};
}

BatchMover::BatchMover(const Context& context, ServerMode mode)
    : context_(context),
      mode_(mode),
      total_clients_(cluster::total_clients(context.poller.cached())),
      deadline_(context.clock.now() +
                playbook::move_budget(context.plan.policy.drain.duration, total_clients_)),
      size_(mode == ServerMode::lame_duck ? playbook::kFirstBatchInLameDuckMode : 1) {
  if (!playbook::has_many_clients(total_clients_)) return;
  // In lame duck mode, the server's streams are offline. The next step waits for the clients.
  using IfEmptied = RateMover::IfEmptied;
  rate_mover_.emplace(
      context, mode == ServerMode::lame_duck ? IfEmptied::finish : IfEmptied::wait_for_reconnects);
  size_ = std::max(size_, clients::ReconnectWindow::min_batch_size(total_clients_));
}

void BatchMover::skip_slow_start() {
  if (moves_by_rate()) size_ = total_clients_;
}

std::vector<nats::ConnInfo> BatchMover::choose(const std::vector<nats::ConnInfo>& candidates,
                                               const clients::Connections& all,
                                               int limit) const {
  std::vector<nats::ConnInfo> eligible;
  int hidden = 0;
  for (const auto& client : candidates) {
    if (moves_by_rate() || !has_unobservable_auth(client) || ++hidden <= kHiddenAuthsPerBatch)
      eligible.push_back(client);
  }
  return clients::choose_batch(eligible, all, std::min(size_, limit));
}

Result<clients::Arrivals> BatchMover::move(const std::string& node,
                                           const std::vector<nats::ConnInfo>& batch,
                                           const clients::Connections& all) {
  const auto kick = [&](const auto& some) { return disconnect(context_, node, some, mode_); };
  const int sent = static_cast<int>(batch.size());
  bool is_slow = false;
  if (rate_mover_) {
    auto arrivals = TRY(rate_mover_->move(node, batch, kick, deadline_));
    if (follows_each_client(batch)) arrivals = TRY(wait_for_each(node, batch, all, is_slow));
    if (arrivals.missing.empty() && arrivals.returned == 0)
      size_ = std::max(size_, sent * kGrowthByRate);
    return arrivals;
  }

  const auto before = context_.poller.cached();
  TRY(kick(batch));
  TRY(context_.pause(kHiddenAuthTime * std::ranges::count_if(batch, has_unobservable_auth)));
  auto arrivals = TRY(wait_for_each(node, batch, all, is_slow));
  const bool must_slow_down = is_slow || !arrivals.missing.empty() ||
                              clients::are_others_busy(node, before, context_.poller.cached());
  size_ = must_slow_down ? std::max(1, sent / 2) : std::max(size_, sent * 2);
  return arrivals;
}

Result<clients::Arrivals> BatchMover::move_and_record(const std::string& node,
                                                      const std::vector<nats::ConnInfo>& batch,
                                                      const clients::Connections& all) {
  if (context_.clock.now() >= deadline_)
    return Error(ErrorCode::timeout, "clients are moving too slowly");
  TRY(expect_reconnects(context_, batch, clients::without_nodes(all)));
  auto arrivals = move(node, batch, all);
  if (!arrivals) return std::move(arrivals).error().in(node);
  if (arrivals->missing.empty() && follows_each_client(batch))
    TRY(confirm_reconnects(context_, batch));
  return arrivals;
}

// A move by rate relies on connection counts, unless the batch is too small to show in them.
bool BatchMover::follows_each_client(const std::vector<nats::ConnInfo>& batch) const {
  return !moves_by_rate() ||
         (std::ssize(batch) < clients::ReconnectWindow::min_batch_size(total_clients_) &&
          context_.clock.now() < deadline_);
}

Result<clients::Arrivals> BatchMover::wait_for_each(const std::string& node,
                                                    const std::vector<nats::ConnInfo>& batch,
                                                    const clients::Connections& all,
                                                    bool& is_slow) const {
  clients::Arrivals arrivals{.missing = batch};
  auto last_arrival = context_.clock.now();
  const auto has_settled = [&] {
    const auto now = list_connections(context_.poller, cluster::Poller::Subjects::omit);
    auto next = now ? clients::find_arrivals(node, batch, all, *now) : arrivals;
    is_slow = is_slow || !now || std::ranges::any_of(next.authenticating, [&](const auto& id) {
                return arrivals.authenticating.contains(id);
              });
    if (next.missing.size() < arrivals.missing.size()) last_arrival = context_.clock.now();
    arrivals = std::move(next);

    // The missing clients may have reconnected to an unmonitored server.
    if (now && context_.plan.has_unmonitored_servers() &&
        context_.clock.now() - last_arrival >= kReactionTime) {
      arrivals.moved += static_cast<int>(arrivals.missing.size());
      arrivals.missing.clear();
    }
    return arrivals.missing.empty() ||
           context_.clock.now() - last_arrival >=
               (mode_ == ServerMode::normal ? kArrivalTimeout : kLameDuckArrivalTimeout);
  };

  TRY(context_.wait_until({.progress = node + ": waiting for clients to reconnect",
                           .interval = listing_interval(total_clients_),
                           .starts_fast = !moves_by_rate()},
                          has_settled));
  return arrivals;
}

DrainResult drain_server(const Context& context, const plan::Node& node, IfNotMoved if_not_moved) {
  const auto system = context.system();
  if (!system) return {.incomplete_reason = system.error().what};
  if (!has_other_healthy_server(context.poller.cached(), node.name) &&
      !has_other_healthy_server(context.poller.fetch(cluster::Freshness::health()), node.name))
    return {.incomplete_reason = "no other healthy server found"};
  (*system)->avoid(net::client_url(node));
  auto result = ClientDrain(context, node, if_not_moved, ServerMode::normal).run();
  (*system)->avoid("");
  return result;
}

bool is_behind_service(const Context& context, const plan::Node& node) {
  const auto now = context.poller.cached();
  const auto* sample = now.find(node.name);
  return platform::traits_of(node.executor).has_ephemeral_address && sample && sample->varz &&
         sample->varz->connect_urls.empty() &&
         playbook::can_disconnect_clients(sample->varz->version);
}

void notify_before_drain(const Context& context, const plan::Node& node) {
  const auto now = context.poller.cached();
  if (!can_drain_ahead_of_lame_duck(context, node.name) ||
      !has_other_healthy_server(now, node.name) ||
      playbook::has_many_clients(cluster::total_clients(now)))
    return;
  const auto services = clients::find_auth_callouts(context.poller);
  const auto id = find_server_id(now, node.name);
  auto clients = clients_to_move(context.poller, node.name);
  if (!services || !services->empty() || !id || !clients || clients->empty()) return;

  std::erase_if(*clients, cluster::is_natsctl_client);  // they are still needed
  Disruptions::Notice notice{*id};
  if (expect_reconnects(context, node.name) &&
      notify_clients(context, node.name, *std::move(clients), notice))
    context.run.disruptions().keep_notice(std::move(notice));
}

DrainResult drain_before_lame_duck(const Context& context, const plan::Node& node) {
  auto* system = context.poller.system();
  if (!system) return {};
  auto drained = can_drain_ahead_of_lame_duck(context, node.name)
                     ? drain_server(context, node, IfNotMoved::stop)
                     : DrainResult();
  if (drained.obstacle) return drained;
  add_drain_notes(context, drained);
  // Move natsctl's own connection away, so that a server with no other clients exits immediately.
  system->avoid(net::client_url(node));
  static_cast<void>(system->verify());  // reconnects by a request through another server
  drained.needs_closed_port |=
      context.plan.policy.drain.adaptive && node.monitor && is_behind_service(context, node);
  return drained;
}

void drain_in_lame_duck_mode(const Context& context, const plan::Node& node) {
  auto drained = ClientDrain(context, node, IfNotMoved::stop, ServerMode::lame_duck).run();
  // The server may have disconnected the last clients itself, and exited.
  if (!drained.incomplete_reason.empty()) {
    const auto now = context.poller.fetch(cluster::Freshness::health(node.name));
    if (const auto* sample = now.find(node.name); sample != nullptr && sample->is_port_closed())
      drained.incomplete_reason.clear();
  }
  add_drain_notes(context, drained, "in lame duck mode, ");
}

}  // namespace actions
