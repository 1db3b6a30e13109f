// SPDX-License-Identifier: Apache-2.0

// $SYS.REQ.USER.INFO: returns the requester's identity and permissions.
#include "broker/monitor/snapshot.h"
#include "broker/protocol/headers.h"
#include "broker/system/services.h"

#include <atomic>
#include <memory>

namespace broker {

namespace {

using base::Json;

Json rules_json(const SubjectRules& rules) {
  Json json = Json::object();
  if (rules.allow) json.set("allow", *rules.allow);
  if (!rules.deny.empty()) json.set("deny", rules.deny);
  return json;
}

Json permissions_json(const PermissionRules& rules) {
  Json json = Json::object(
      {{"publish", rules_json(rules.publish)}, {"subscribe", rules_json(rules.subscribe)}});
  if (rules.allow_responses) {
    json.set(
        "responses",
        Json::object({{"max", rules.allow_responses->max},
                      {"ttl", static_cast<std::int64_t>(rules.allow_responses->expires.count())}}));
  }
  return json;
}

// Returns the nanoseconds until the user's JWT expires, rounded down to seconds; 0 if there is no
// JWT or no expiry. Source: nats-server server/client.go (claimExpiration)
std::int64_t remaining_time(const Identity& identity) {
  if (identity.grant == nullptr || identity.grant->until == base::WallTime::max()) return 0;
  const auto remaining = identity.grant->until - std::chrono::system_clock::now();
  const auto seconds = std::chrono::floor<std::chrono::seconds>(remaining);
  return std::chrono::nanoseconds(std::max(seconds, std::chrono::seconds(0))).count();
}

// Returns the permissions and remaining time of a client; unrestricted ones are omitted.
Json describe_permissions(const Identity& identity) {
  Json permissions = Json::object();
  if (identity.permissions != nullptr)
    permissions.set("permissions", permissions_json(identity.permissions->rules()));
  if (const std::int64_t remaining = remaining_time(identity); remaining > 0)
    permissions.set("expires", remaining);
  return permissions;
}

// Returns nothing if this worker has no client with this ID.
std::optional<Json> find_permissions(Worker& worker, std::uint64_t cid) {
  std::optional<Json> permissions;
  for_each_client(worker, [&](ClientSession& client) {
    if (client.state().id == cid) permissions = describe_permissions(client.identity());
  });
  return permissions;
}

// A query of all workers. The worker that owns the client responds; if none does, because the
// client disconnected or is a leaf node, the last one responds.
struct Search {
  explicit Search(unsigned workers) : remaining_workers(workers) {}

  std::atomic<unsigned> remaining_workers;
  std::atomic<bool> found{false};
};

}  // namespace

void send_user_info(const ServiceContext& context,
                    const ServiceRequest& request,
                    const std::function<void(Json)>& respond) {
  const auto requester = Json::parse(find_header(request.headers, "Nats-Request-Info"));
  if (!requester) return respond(error_response(context, 400, ""));
  const std::uint64_t cid = (*requester)["id"].unsigned_integer();
  const Json user = Json::object(
      {{"user", (*requester)["user"].text()}, {"account", (*requester)["acc"].text()}});

  const auto search = std::make_shared<Search>(context.server.workers().size());
  const auto search_worker = [&context, respond, cid, user, search](Worker& worker) {
    const auto permissions = find_permissions(worker, cid);
    if (permissions) search->found = true;
    const bool last = --search->remaining_workers == 0;
    if (!permissions && (!last || search->found)) return;
    Json data = user;
    if (permissions) {
      for (const auto& [name, value] : permissions->fields())
        data.set(name, value);
    }
    respond(data_response(context, std::move(data)));
  };

  Workers& workers = context.server.workers();
  Worker& own_worker = context.server.internal().worker();
  search_worker(own_worker);
  for (unsigned i = 0; i < workers.size(); ++i) {
    if (i != own_worker.index()) workers.at(i).post(search_worker);
  }
}

}  // namespace broker
