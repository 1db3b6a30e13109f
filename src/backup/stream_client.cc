// SPDX-License-Identifier: Apache-2.0
#include "backup/stream_client.h"

#include "backup/archive.h"
#include "base/wait.h"
#include "cluster/io/jetstream_api.h"

#include <algorithm>

#include <fmt/core.h>

namespace backup {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

// A list of consumers takes four seconds if one of them is offline.
constexpr auto kRequestTimeout = std::chrono::seconds(15);
constexpr auto kMaxSilence = std::chrono::seconds(30);

// A server that gets no chunk for five seconds gives up, and another attempt may succeed. It says so even
// if its first response was lost. Source: nats-server server/jetstream_api.go, processStreamRestore.
Error with_stall_as_timeout(Error error) {
  if (error.what.ends_with("is stalled")) error.code = ErrorCode::timeout;
  return error;
}

// Sends the chunks of a restore without waiting for each response.
class ChunkSender {
 public:
  ChunkSender(net::NatsConnection& connection, Inbox& responses, std::string subject)
      : connection_(connection), responses_(responses), subject_(std::move(subject)) {}

  Result<void> send(std::string_view chunk) {
    constexpr std::size_t kMaxUnconfirmed = 16;
    if (!std::exchange(has_begun_, true)) return send_first(chunk);
    TRY(connection_.publish(subject_, chunk, responses_.subject()));
    ++unconfirmed_;
    return wait_until_at_most(kMaxUnconfirmed);
  }

  // Returns the stream's info. The server may read the whole store before it responds.
  Result<Json> finish(std::uint64_t stream_bytes) {
    constexpr std::uint64_t kSlowBytesPerSecond = 10'000'000;
    constexpr std::uint64_t kMaxSeconds = 6 * 3600;
    TRY(connection_.publish(subject_, "", responses_.subject()));
    TRY(wait_until_at_most(0));
    const std::chrono::seconds reading(std::min(stream_bytes / kSlowBytesPerSecond, kMaxSeconds));
    const auto response = TRY(responses_.pop(kMaxSilence + reading));
    TRY(check(response));
    return Json::parse(response.data);
  }

 private:
  static Result<void> check(const net::Message& response) {
    if (response.no_responders) return Error(ErrorCode::timeout, "the server ended the restore");
    if (!response.data.empty()) TRY(cluster::parse_api_response("the server reports", response));
    return {};
  }

  // The subscription of the receiving server may not have reached ours yet.
  Result<void> send_first(std::string_view chunk) {
    net::Message response;
    const auto is_received = [&]() -> Result<bool> {
      TRY(connection_.publish(subject_, chunk, responses_.subject()));
      response = TRY(responses_.pop(kMaxSilence));
      return !response.no_responders;
    };
    TRY(base::wait_until({.timeout = std::chrono::seconds(3), .interval = base::milliseconds(5)},
                         is_received));
    return check(response);
  }

  Result<void> wait_until_at_most(std::size_t unconfirmed) {
    for (; unconfirmed_ > unconfirmed; --unconfirmed_)
      TRY(check(TRY(responses_.pop(kMaxSilence))));
    return {};
  }

  net::NatsConnection& connection_;
  Inbox& responses_;
  const std::string subject_;
  bool has_begun_ = false;
  std::size_t unconfirmed_ = 0;
};

}  // namespace

Result<Json> StreamClient::request(const std::string& verb, const Json& payload) {
  const auto subject = fmt::format("$JS.API.{}.{}", verb, stream_);
  const auto text = payload.is_null() ? std::string() : payload.dump();
  auto response = connection_->request(subject, text, kRequestTimeout);
  if (response) return cluster::parse_api_response(subject, *response);
  // A lack of responders must not pass for a stream that was deleted.
  auto error = std::move(response).error();
  if (error.code == ErrorCode::not_found) error.code = ErrorCode::timeout;
  return error;
}

Result<nats::StreamState> StreamClient::fetch_state() {
  return parse_state(TRY(request("STREAM.INFO"))["state"]);
}

Result<Json> StreamClient::fetch_config() {
  return TRY(request("STREAM.INFO"))["config"];
}

Result<void> StreamClient::update_config(const Json& config) {
  TRY(request("STREAM.UPDATE", config));
  return {};
}

Result<void> StreamClient::delete_stream() {
  TRY(request("STREAM.DELETE"));
  return {};
}

Result<ConsumerList> StreamClient::list_consumers() {
  ConsumerList list;
  for (std::uint64_t offset = 0;;) {
    const auto page = TRY(request("CONSUMER.LIST", Json::object({{"offset", offset}})));
    list.infos.append_range(page["consumers"].items());
    list.silent.append_range(page["missing"].texts());
    for (const auto& [name, reason] : page["offline"].fields())
      list.silent.push_back(name);
    const auto limit = page["limit"].unsigned_integer();
    offset += limit;
    // Old releases report the size of the page as the total.
    if (limit == 0 || offset > page["total"].unsigned_integer()) return list;
  }
}

Result<void> StreamClient::list_subjects(
    const std::function<void(const std::string&)>& on_subject) {
  for (std::uint64_t offset = 0;;) {
    const auto page =
        TRY(request("STREAM.INFO", Json::object({{"subjects_filter", ">"}, {"offset", offset}})));
    const auto& subjects = page["state"]["subjects"].fields();
    for (const auto& [subject, count] : subjects)
      on_subject(subject);
    offset += subjects.size();
    if (subjects.empty() || offset >= page["total"].unsigned_integer()) return {};
  }
}

Result<void> StreamClient::with_inbox(const std::function<Result<void>(Inbox&)>& transfer) {
  auto inbox = TRY(inboxes_.take(connection_));
  auto result = transfer(*inbox);
  if (result) {
    inboxes_.give_back(connection_, std::move(inbox));
  } else {
    inbox->close();
  }
  return result;
}

// The request omits `jsck`, which blocks the stream's writers while the server reads all of it.
Result<void> StreamClient::download(const Receive& receive) {
  return with_inbox([&](Inbox& inbox) -> Result<void> {
    const auto response =
        TRY(request("STREAM.SNAPSHOT", Json::object({{"deliver_subject", inbox.subject()}})));
    net::Message chunk;
    const auto read_chunk = [&]() -> Result<std::span<char>> {
      chunk = TRY(inbox.pop(kMaxSilence));
      if (!chunk.reply.empty()) TRY(connection_->publish(chunk.reply, ""));  // flow control
      return std::span<char>(chunk.data);
    };
    return receive(Json::object({{"config", response["config"]}, {"state", response["state"]}}),
                   read_chunk);
  });
}

Result<nats::StreamState> StreamClient::upload(const Json& description,
                                               const ReadChunk& read_chunk,
                                               std::size_t max_payload) {
  constexpr std::size_t kMaxChunkBytes = 128 * 1024;
  const auto chunk_bytes = std::clamp<std::size_t>(max_payload, 1, kMaxChunkBytes);
  nats::StreamState state;
  const auto send_archive = [&](Inbox& inbox) -> Result<void> {
    const auto response = request("STREAM.RESTORE", description);
    if (!response && response.error().code == ErrorCode::refused)
      return Error(ErrorCode::invalid, response.error().what);
    if (!response) return response.error();
    const auto subject = (*response)["deliver_subject"].text();
    // Any client in the account could have sent the response.
    if (!subject.starts_with("$JS.SNAPSHOT.RESTORE." + stream_ + "."))
      return Error(ErrorCode::protocol, "the server did not name a subject for the restore");
    ChunkSender sender(*connection_, inbox, subject);
    while (true) {
      const std::string_view bytes(TRY(read_chunk()));
      if (bytes.empty()) break;
      for (std::size_t at = 0; at < bytes.size(); at += chunk_bytes)
        TRY(sender.send(bytes.substr(at, chunk_bytes)));
    }
    const auto info = TRY(sender.finish(description["state"]["bytes"].unsigned_integer()));
    state = parse_state(info["state"]);
    return {};
  };
  if (const auto sent = with_inbox(send_archive); !sent) return with_stall_as_timeout(sent.error());
  return state;
}

}  // namespace backup
