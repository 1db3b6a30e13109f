// SPDX-License-Identifier: Apache-2.0
#include "broker/server/eviction.h"

#include "broker/cluster/route_session.h"
#include "broker/leaf/leaf_session.h"
#include "broker/sessions/client_session.h"

#include <algorithm>
#include <numeric>
#include <random>

namespace broker {

namespace {

void close_client(Workers& workers,
                  const std::shared_ptr<ConnectionHandle>& client,
                  CloseReason reason,
                  std::string_view message) {
  workers.at(client->worker).post([client, reason, message](Worker& worker) {
    for_each_client(worker, [&](ClientSession& session) {
      if (session.destination() == client) session.close(reason, message);
    });
  });
}

// The clients of an account, most recently connected first.
std::vector<std::shared_ptr<ConnectionHandle>> newest_clients(Workers& workers, Account& account) {
  struct Client {
    base::WallTime start;
    std::shared_ptr<ConnectionHandle> destination;
  };

  std::vector<Client> clients;
  for (auto& found : workers.call_all([&account](Worker& worker) {
         std::vector<Client> matching;
         for_each_client(worker, [&](ClientSession& client) {
           if (client.identity().account != &account) return;
           matching.push_back({client.state().start, client.destination()});
         });
         return matching;
       })) {
    clients.insert(clients.end(), found.begin(), found.end());
  }

  std::sort(clients.begin(), clients.end(), [](const Client& a, const Client& b) {
    return a.start > b.start;
  });
  std::vector<std::shared_ptr<ConnectionHandle>> newest;
  for (const Client& client : clients)
    newest.push_back(client.destination);
  return newest;
}

void close_surplus_client(Workers& workers, const std::shared_ptr<ConnectionHandle>& client) {
  close_client(workers,
               client,
               CloseReason::max_account_connections_exceeded,
               "maximum account active connections exceeded");
}

}  // namespace

void close_unpinned(Workers& workers, const Options& before, const Options& after) {
  const auto pins = [](const std::optional<TlsSettings>& tls) {
    return tls ? tls->pinned_certs : std::vector<std::string>{};
  };
  // Unchanged pins need no check.
  const auto changed = [&](const auto& old_tls, const auto& new_tls) {
    return pins(old_tls) == pins(new_tls) ? std::vector<std::string>{} : pins(new_tls);
  };
  const auto routes = changed(before.cluster.tls, after.cluster.tls);
  const auto leafs = changed(before.leaf.tls, after.leaf.tls);
  if (routes.empty() && leafs.empty()) return;

  const auto closed = workers.call_all([&](Worker& worker) {
    int count = 0;
    const auto check = [&](Session& session, const std::vector<std::string>& required) {
      if (session.is_pinned(required)) return;
      session.close(CloseReason::tls_handshake_error);
      ++count;
    };
    for_each_route(worker, [&](RouteSession& route) { check(route, routes); });
    for_each_leaf(worker, [&](LeafSession& leaf) { check(leaf, leafs); });
    return count;
  });

  const int total = std::accumulate(closed.begin(), closed.end(), 0);
  if (total > 0) log::info("Disconnect {} clients due to pinned certs reload", total);
}

void close_excess_clients(Workers& workers, std::int64_t max_connections) {
  if (max_connections <= 0) return;
  const auto found = workers.call_all([](Worker& worker) {
    std::vector<std::shared_ptr<ConnectionHandle>> clients;
    for_each_client(worker,
                    [&](ClientSession& client) { clients.push_back(client.destination()); });
    return clients;
  });
  std::vector<std::shared_ptr<ConnectionHandle>> all;
  for (const auto& clients : found)
    all.insert(all.end(), clients.begin(), clients.end());

  if (all.size() <= static_cast<std::size_t>(max_connections)) return;
  std::shuffle(all.begin(), all.end(), std::mt19937_64(std::random_device{}()));
  all.resize(all.size() - static_cast<std::size_t>(max_connections));
  for (const auto& client : all) {
    close_client(
        workers, client, CloseReason::max_connections_exceeded, "maximum connections exceeded");
  }
}

void close_oldest_clients(Workers& workers, Account& account, std::int64_t max_connections) {
  const auto clients = newest_clients(workers, account);
  for (auto i = static_cast<std::size_t>(max_connections); i < clients.size(); ++i)
    close_surplus_client(workers, clients[i]);
}

void close_newest_clients(Workers& workers, Account& account, std::size_t count) {
  const auto clients = newest_clients(workers, account);
  for (std::size_t i = 0; i < std::min(count, clients.size()); ++i)
    close_surplus_client(workers, clients[i]);
}

}  // namespace broker
