// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/jetstream_api.h"

#include "cluster/account_names.h"
#include "cluster/client_library.h"
#include "cluster/temp_node_access.h"

#include <algorithm>
#include <mutex>

#include <fmt/core.h>
#include <sys/resource.h>

namespace cluster {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

constexpr base::nanoseconds kApiTimeout = std::chrono::seconds(2);
constexpr std::int64_t kNotFound = 404;

// "STREAM.INFO.ORDERS", "CONSUMER.INFO.ORDERS.DUR"
std::string api_subject(const RaftGroupView& group, const std::string& verb) {
  if (group.consumer.empty()) return fmt::format("$JS.API.STREAM.{}.{}", verb, group.stream);
  return fmt::format("$JS.API.CONSUMER.{}.{}.{}", verb, group.stream, group.consumer);
}

net::ConnectSettings settings_for(const std::vector<std::string>& servers, const plan::Auth& auth) {
  net::ConnectSettings settings;
  settings.servers = servers;
  settings.name = kRequestClientName;
  settings.auth = auth;
  settings.reconnect = net::ConnectSettings::Reconnect::none;
  settings.is_unbuffered = true;
  settings.shares_threads = true;  // there may be a connection for each account
  return settings;
}

}  // namespace

Result<Json> parse_api_response(const std::string& subject, const net::Message& response) {
  auto json = TRY(Json::parse(response.data));
  const auto* error = json.find("error");
  if (error == nullptr) return json;
  const auto code =
      (*error)["code"].integer() == kNotFound ? ErrorCode::not_found : ErrorCode::refused;
  return Error(code, fmt::format("{}: {}", subject, (*error)["description"].text()));
}

std::size_t max_concurrent_accounts() {
  constexpr std::size_t kMaxConnections = 32;
  constexpr std::size_t kShareOfFiles = 12;  // divides the file limit among several clients
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0) return kMaxConnections;
  return std::clamp<std::size_t>(files.rlim_cur / kShareOfFiles, 1, kMaxConnections);
}

Result<JetStreamApi> JetStreamApi::open(const std::vector<std::string>& servers,
                                        const plan::Auth& auth) {
  JetStreamApi api;
  Connection connection = TRY(net::NatsConnection::open(settings_for(servers, auth)));
  api.connections_.emplace_back("", std::move(connection));
  return api;
}

JetStreamApi JetStreamApi::of_every_account(const SystemSettings& access) {
  JetStreamApi api;
  api.access_ = access;
  return api;
}

JetStreamApi JetStreamApi::of_some_accounts(const std::vector<std::string>& servers,
                                            std::map<std::string, plan::Auth> credentials) {
  JetStreamApi api;
  api.servers_ = servers;
  api.credentials_ = std::move(credentials);
  return api;
}

void JetStreamApi::close_idle_connections() {
  const auto limit = max_concurrent_accounts();
  for (auto at = connections_.begin();
       at != connections_.end() && connections_.size() + opening_ >= limit;)
    at = at->second.use_count() == 1 ? connections_.erase(at) : at + 1;
}

Result<net::ConnectSettings> JetStreamApi::settings_of(const std::string& account) {
  if (!access_) {
    if (!credentials_.contains(account))
      return Error(ErrorCode::refused, "there is no credentials file for this account");
    return settings_for(servers_, credentials_.at(account));
  }
  auto settings = settings_for(access_->servers, access_->auth);
  settings.auth.user = access_user_of(account);
  if (!generated_) generated_ = TRY(access_->generated());
  settings.generated = *generated_;
  return settings;
}

// Opening a connection takes several round trips, so those of different accounts open concurrently.
Result<JetStreamApi::Connection> JetStreamApi::connection_to(const std::string& account) {
  if (!access_ && credentials_.empty()) return connections_.front().second;
  std::unique_lock lock(*mutex_);
  auto& of_account = connecting_[account];
  lock.unlock();
  const std::lock_guard connecting(of_account);
  lock.lock();
  const auto known =
      std::ranges::find_if(connections_, [&](const auto& one) { return one.first == account; });
  if (known != connections_.end()) {
    std::rotate(known, known + 1, connections_.end());
    return connections_.back().second;
  }

  const auto settings = TRY(settings_of(account));
  close_idle_connections();
  ++opening_;
  lock.unlock();
  auto opened = net::NatsConnection::open(settings);
  lock.lock();
  --opening_;
  Connection connection = TRY(std::move(opened));
  connections_.emplace_back(account, connection);
  return connection;
}

Result<Json> JetStreamApi::request(const RaftGroupView& group,
                                   const std::string& verb,
                                   const Json& payload) {
  return send(group.account, api_subject(group, verb), payload, kApiTimeout);
}

Result<Json> JetStreamApi::send(const std::string& account,
                                const std::string& subject,
                                const Json& payload,
                                base::nanoseconds timeout) {
  const auto text = payload.is_null() ? std::string() : payload.dump();
  const auto connection = TRY(connection_to(account));
  return parse_api_response(subject, TRY(connection->request(subject, text, timeout)));
}

Result<std::vector<Json>> JetStreamApi::next_messages(const RaftGroupView& stream,
                                                      const std::vector<std::uint64_t>& sequences) {
  std::vector<std::string> payloads;
  for (const auto sequence : sequences)
    payloads.push_back(fmt::format(R"({{"seq":{},"next_by_subj":">"}})", sequence));
  const auto subject = api_subject(stream, "MSG.GET");
  const auto connection = TRY(connection_to(stream.account));
  const auto responses = TRY(connection->request_each(subject, payloads, kApiTimeout));
  std::vector<Json> messages;
  for (const auto& response : responses) {
    const auto json = parse_api_response(subject, response);
    if (!json && !json.error().what.ends_with("no message found")) return json.error();
    if (json && (*json)["message"]["seq"].unsigned_integer() < sequences[messages.size()])
      return Error(ErrorCode::protocol, "the server returned a different message than requested");
    messages.push_back(json ? (*json)["message"] : Json());
  }
  return messages;
}

Result<bool> JetStreamApi::has(const RaftGroupView& stream) {
  if (access_ || !credentials_.empty()) {
    TRY(connection_to(stream.account));
    return true;
  }
  const auto info = request(stream, "INFO", {});
  if (!info && info.error().code == ErrorCode::not_found) return false;
  if (!info) return info.error();
  return std::ranges::any_of(stream.replicas, [&](const GroupReplica& replica) {
    return replica.stream->created == (*info)["created"].text();
  });
}

// A replica ignores an ack whose consumer sequence is below its ack floor. Otherwise it uses the
// sequence that it recorded for the message. Source: nats-server server/filestore.go, UpdateAcks.
Result<void> JetStreamApi::repeat_acknowledgments(const RaftGroupView& consumer,
                                                  std::uint64_t first,
                                                  const nats::SequencePair& floor) {
  const auto connection = TRY(connection_to(consumer.account));
  for (auto sequence = first; sequence <= floor.stream_seq; ++sequence) {
    const auto subject = fmt::format("$JS.ACK.{}.{}.1.{}.{}.0.0",
                                     consumer.stream,
                                     consumer.consumer,
                                     sequence,
                                     floor.consumer_seq);
    TRY(connection->publish(subject, "+ACK"));
  }
  return connection->flush(kApiTimeout);
}

Result<void> JetStreamApi::set_replicas(const RaftGroupView& group, Json config, int replicas) {
  config.set("num_replicas", replicas);
  if (group.consumer.empty()) {
    TRY(request(group, "UPDATE", config));
    return {};
  }
  // From 2.10 on, the action keeps the server from recreating a consumer that was just deleted.
  const auto update =
      Json::object({{"stream_name", group.stream}, {"config", config}, {"action", "update"}});
  TRY(request(group, "DURABLE.CREATE", update));
  return {};
}

// The list is sorted, so deleting an entry between two requests would hide another one. Pages
// therefore overlap, and the offset goes back until they do.
Result<std::vector<std::string>> JetStreamApi::list_names(const std::string& account,
                                                          const std::string& subject,
                                                          const char* field) {
  constexpr std::uint64_t kOverlap = 16;
  std::set<std::string> names;
  for (std::uint64_t offset = 0;;) {
    const auto page = TRY(send(account, subject, Json::object({{"offset", offset}}), kApiTimeout));
    const auto more = page[field].texts();
    if (offset > 0 && (more.empty() || more.front() > *names.rbegin())) {
      offset -= std::min(offset, kOverlap);
      continue;
    }
    names.insert(more.begin(), more.end());
    const auto total = page["total"].unsigned_integer();
    if (offset + more.size() >= total) return std::vector(names.begin(), names.end());
    if (more.size() <= kOverlap)
      return Error(ErrorCode::protocol,
                   fmt::format("{} counts {} entries, but lists {}", subject, total, names.size()));
    offset += more.size() - kOverlap;
  }
}

Result<std::vector<std::string>> JetStreamApi::stream_names(const std::string& account) {
  return list_names(account, "$JS.API.STREAM.NAMES", "streams");
}

Result<std::vector<std::string>> JetStreamApi::consumer_names(const std::string& account,
                                                              const std::string& stream) {
  return list_names(account, "$JS.API.CONSUMER.NAMES." + stream, "consumers");
}

std::set<std::string> JetStreamApi::accounts_with_credentials() const {
  std::set<std::string> ids;
  for (const auto& [account, auth] : credentials_) {
    if (is_account_key(account)) ids.insert(account);
  }
  return ids;
}

Result<std::function<bool()>> JetStreamApi::subscribe(
    const std::string& account,
    const std::string& subject,
    std::function<void(const net::Message&)> handler) {
  const auto connection = TRY(connection_to(account));
  TRY(connection->subscribe(subject, "", std::move(handler)));
  const std::lock_guard lock(*mutex_);
  subscribed_.push_back(connection);
  return std::function<bool()>([weak = std::weak_ptr(connection)] {
    const auto open = weak.lock();
    return open && !open->server().empty();
  });
}

Result<Json> JetStreamApi::account_info(const std::string& account) {
  return send(account, "$JS.API.INFO", {}, kApiTimeout);
}

}  // namespace cluster
