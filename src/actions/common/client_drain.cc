// SPDX-License-Identifier: Apache-2.0
#include "actions/common/client_drain.h"

#include "actions/common/reconnects.h"
#include "base/text.h"
#include "clients/client_balance.h"
#include "clients/pacing.h"
#include "cluster/client_library.h"
#include "cluster/temp_node_access.h"
#include "net/nats_connection.h"

#include <algorithm>

#include <fmt/core.h>

namespace actions {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr base::nanoseconds kPollInterval = std::chrono::milliseconds(250);
constexpr base::nanoseconds kAcceptTimeout =
    std::chrono::seconds(3);  // client libraries retry after 2 s
constexpr base::nanoseconds kKickInterval = std::chrono::milliseconds(10);    // see disconnect()
constexpr base::nanoseconds kMaxKickSpread = std::chrono::milliseconds(500);  // of one batch
// The grace period ends when no client has reacted to its notification for this long.
constexpr base::nanoseconds kReactionTime = std::chrono::seconds(1);
// Max number of consecutive batches without a client that reconnected elsewhere.
constexpr int kMaxStalledBatches = 3;

// `operation` is LDM or KICK. A client that has already disconnected is not an error; the server's
// response says so.
Result<void> request_for_client(cluster::SystemAccount& system,
                                const std::string& id,
                                const char* operation,
                                std::uint64_t cid) {
  auto response = system.request_server(id, operation, base::Json::object({{"cid", cid}}));
  if (response || response.error().code == ErrorCode::protocol) return {};
  if (response.error().code != ErrorCode::not_found) return std::move(response).error();
  return Error(ErrorCode::not_found,
               "its release cannot notify or disconnect single clients; requires 2.10 or later");
}

Result<std::string> id_of(const cluster::Snapshot& snapshot, const std::string& node) {
  const auto* sample = snapshot.find(node);
  if (!sample || !sample->varz) return Error(ErrorCode::io, node + ": monitoring does not respond");
  return sample->varz->server_id;
}

bool another_is_healthy(const cluster::Snapshot& snapshot, const std::string& node) {
  return std::any_of(snapshot.nodes.begin(), snapshot.nodes.end(), [&](const auto& at) {
    return at.first != node && at.second.varz && at.second.healthz && at.second.healthz->ok() &&
           !cluster::is_access_only(at.second);
  });
}

bool moves_by_itself(const nats::ConnInfo& client) {
  return cluster::is_handover_client(client) || client.kind == "Leafnode";
}

// A poll keeps the servers busy for milliseconds, which delays the reconnects in progress. Steps
// that move clients poll fast otherwise.
class SlowPolling {
 public:
  explicit SlowPolling(cluster::Poller& poller) : poller_(poller) {
    poller_.set_pace(cluster::Poller::Pace::normal);
  }

  ~SlowPolling() { poller_.set_pace(cluster::Poller::Pace::fast); }

  SlowPolling(const SlowPolling&) = delete;
  SlowPolling& operator=(const SlowPolling&) = delete;

 private:
  cluster::Poller& poller_;
};

// Runs the batches of one drain.
class ClientDrain {
 public:
  ClientDrain(const Context& context, const plan::Node& node)
      : context_(context),
        drain_(context.plan.policy.drain),
        node_(node.name),
        end_(context.clock.now() + drain_.duration) {}

  DrainResult run() {
    if (auto done = notify_and_close(); !done) result_.incomplete_reason = done.error().what;
    return result_;
  }

 private:
  Result<void> notify_and_close() {
    auto notified = TRY(notify_all());
    TRY(wait_while_clients_leave(std::move(notified)));
    int batch = 0;
    while (context_.clock.now() < end_) {
      // Closes the clients that receive the most messages first, while batches are small.
      auto clients = clients::quietest_first(TRY(clients_to_move(context_.poller, node_)));
      std::reverse(clients.begin(), clients.end());
      if (clients.empty()) return {};
      if (batch == 0) batch = clients::first_batch(static_cast<int>(clients.size()));
      if (stalled_batches_ == kMaxStalledBatches) return no_progress_error(clients);
      batch = TRY(close_next_batch(clients, batch));
    }
    return Error(ErrorCode::timeout,
                 base::format_duration(drain_.duration) + " elapsed before all clients had moved");
  }

  Error no_progress_error(const std::vector<nats::ConnInfo>& clients) {
    const auto names = clients::client_names(clients::count_clients(clients));
    result_.know_only_this_server = static_cast<int>(clients.size()) >= initial_clients_;
    if (!result_.know_only_this_server)
      return {ErrorCode::refused, "no other server accepted any of them; remaining: " + names};
    return {ErrorCode::refused,
            "they reconnect to this server every time, like clients that know only one server: " +
                names};
  }

  // Returns the max size of the next batch.
  Result<int> close_next_batch(const std::vector<nats::ConnInfo>& clients, int batch) {
    if (stalled_batches_ == 0) initial_clients_ = static_cast<int>(clients.size());
    TRY(expect_new_clients(context_, node_, clients, newest_client_));
    const auto closed = TRY(close_batch(context_, node_, clients, batch));
    stalled_batches_ = closed.accepted == 0 ? stalled_batches_ + 1 : 0;
    result_.clients += closed.closed;
    ++result_.batches;
    context_.report_progress(
        fmt::format("{}: {} disconnected, {} remaining{}",
                    node_,
                    base::count_of(static_cast<std::size_t>(closed.closed), "client"),
                    clients.size() - static_cast<std::size_t>(closed.closed),
                    closed.has_backpressure ? "; slower, because the other servers are busy" : ""));
    return closed.next;
  }

  // Notifies all clients, including natsctl's own, which move immediately. Returns them.
  Result<std::vector<nats::ConnInfo>> notify_all() {
    const auto id = TRY(id_of(context_.poller.latest(), node_));
    auto all = TRY(context_.poller.clients(node_));
    TRY(expect_new_clients(context_, node_, all, newest_client_));
    for (const auto& client : all)
      TRY(request_for_client(*context_.poller.system(), id, "LDM", client.cid));
    if (!all.empty()) {
      context_.report_progress(fmt::format(
          "{}: {} notified of the shutdown", node_, base::count_of(all.size(), "client")));
    }
    return all;
  }

  // Most applications ignore the notification, so the grace period lasts only while some react.
  Result<void> wait_while_clients_leave(std::vector<nats::ConnInfo> notified) {
    std::erase_if(notified, moves_by_itself);
    clients::Departures departures(notified);
    auto last_reaction = context_.clock.now();
    const auto have_stopped_leaving = [&]() -> Result<bool> {
      const auto clients = TRY(clients_to_move(context_.poller, node_));
      const auto now = context_.clock.now();
      if (departures.update(clients)) last_reaction = now;
      return clients.empty() || now - last_reaction >= kReactionTime;
    };
    const auto grace = std::min<base::nanoseconds>(end_ - last_reaction, drain_.grace);
    TRY(context_.wait_until({node_ + ": waiting for clients to leave", grace, kPollInterval},
                            have_stopped_leaving));
    return {};
  }

  const Context& context_;
  const plan::Policy::Drain& drain_;
  const std::string node_;
  const base::Time end_;
  std::uint64_t newest_client_ = 0;  // of the recorded ones
  int stalled_batches_ = 0;  // consecutive batches without a client that reconnected elsewhere
  int initial_clients_ = 0;  // number of clients before the first of them
  DrainResult result_;
};

}  // namespace

std::string DrainResult::text() const {
  return fmt::format("{} drained in {}",
                     base::count_of(static_cast<std::size_t>(clients), "client"),
                     batches == 1 ? "1 batch" : fmt::format("{} batches", batches));
}

Result<std::vector<nats::ConnInfo>> clients_to_move(const cluster::Poller& poller,
                                                    const std::string& node) {
  auto clients = TRY(poller.clients(node));
  std::erase_if(clients, moves_by_itself);
  return clients;
}

Result<void> disconnect(const Context& context,
                        const std::string& node,
                        const std::vector<nats::ConnInfo>& clients) {
  auto* system = context.poller.system();
  if (!system) return Error(ErrorCode::refused, "natsctl has no access to the system account");
  const auto id = TRY(id_of(context.poller.latest(), node));
  const SlowPolling slow_polling(context.poller);
  for (const auto& client : clients) {
    TRY(request_for_client(*system, id, "KICK", client.cid));
    // A reconnect takes several times as long if many happen at once.
    TRY(context.pause(std::min(kKickInterval, kMaxKickSpread / std::ssize(clients))));
  }
  return {};
}

Result<Batch> close_batch(const Context& context,
                          const std::string& node,
                          const std::vector<nats::ConnInfo>& clients,
                          int count) {
  const auto before = context.poller.latest();
  auto expected = count_clients_elsewhere(context.poller, node);
  const std::vector<nats::ConnInfo> closed(
      clients.begin(), clients.begin() + std::min<std::ptrdiff_t>(count, std::ssize(clients)));
  TRY(disconnect(context, node, closed));
  const auto closed_counts = clients::count_clients(closed);
  if (expected) clients::merge(*expected, closed_counts);
  const bool has_unmonitored_servers = context.plan.has_unmonitored_servers();
  clients::Backpressure backpressure;
  int polls_with_slow_logins = 0;
  auto last_activity = context.clock.now();
  const auto has_settled = [&] {
    const auto current = expected ? count_clients_elsewhere(context.poller, node) : std::nullopt;
    const auto missing_clients =
        current ? clients::missing(closed_counts, *expected, *current) : closed_counts;
    const auto accepted = has_unmonitored_servers
                              ? clients::size_of(closed_counts)
                              : clients::size_of(closed_counts) - clients::size_of(missing_clients);
    const bool is_logging_in = current && clients::count_pending_logins(*expected, *current) > 0;
    const auto time = context.clock.now();
    if (is_logging_in || accepted > backpressure.accepted) last_activity = time;
    if (is_logging_in || (current && clients::count_unnamed_logins(*expected, *current) > 0))
      ++polls_with_slow_logins;
    backpressure = clients::measure_backpressure(node, before, context.poller.latest());
    backpressure.sent = static_cast<int>(closed.size());
    backpressure.accepted = accepted;
    return !backpressure.is_high() || time - last_activity >= kAcceptTimeout;
  };
  TRY(context.wait_until({node + ": waiting for the other servers to accept its clients",
                          context.plan.policy.drain.duration,
                          kPollInterval},
                         has_settled));
  backpressure.has_slow_logins = polls_with_slow_logins > 1;
  return Batch{.closed = backpressure.sent,
               .accepted = backpressure.accepted,
               .has_backpressure = backpressure.is_high(),
               .next = clients::next_batch(backpressure.sent, backpressure)};
}

DrainResult drain_server(const Context& context, const plan::Node& node) {
  auto* system = context.poller.system();
  if (!system) return {.incomplete_reason = "natsctl has no access to the system account"};
  if (!another_is_healthy(context.poller.latest(), node.name) &&
      !another_is_healthy(context.poller.poll_now(), node.name))
    return {.incomplete_reason = "no other healthy server found"};
  system->avoid(net::client_url(node.client));
  auto result = ClientDrain(context, node).run();
  system->avoid("");
  return result;
}

DrainResult drain_before_lame_duck(const Context& context, const plan::Node& node) {
  DrainResult drained;
  auto* system = context.poller.system();
  if (!system) return drained;
  if (context.plan.policy.drain.adaptive) {
    drained = drain_server(context, node);
    if (drained.clients > 0) context.add_note(drained.text());
    if (!drained.incomplete_reason.empty()) {
      context.add_note((drained.know_only_this_server
                            ? "clients without another server: "
                            : "remaining clients are disconnected by lame duck mode: ") +
                       drained.incomplete_reason);
    }
  }
  // A server without clients exits immediately, so natsctl's own connection must not be the last
  // one.
  system->avoid(net::client_url(node.client));
  static_cast<void>(system->verify());  // reconnects by a request through another server
  return drained;
}

}  // namespace actions
