// SPDX-License-Identifier: Apache-2.0
#include "tests/system/backup/account_client.h"

#include "base/box.h"
#include "base/text.h"
#include "tests/support/eventually.h"

#include <fmt/format.h>

namespace backup_test {

using base::Json;

namespace {

constexpr auto kTimeout = std::chrono::seconds(5);

Json parse_response(const base::Result<net::Message>& response) {
  const auto json = Json::parse(response ? response->data : "");
  return json ? *json : Json();
}

}  // namespace

AccountClient::AccountClient(const net::ConnectSettings& settings) {
  auto unbuffered = settings;
  unbuffered.is_unbuffered = true;
  support::eventually("a client connects", [&] {
    auto opened = net::NatsConnection::open(unbuffered);
    if (opened) connection_ = *std::move(opened);
    return connection_ != nullptr;
  });
  deliveries_ = *backup::InboxPool().take(connection_);
}

Json AccountClient::api(const std::string& what, const std::string& payload) {
  return parse_response(connection_->request("$JS.API." + what, payload, kTimeout));
}

Json AccountClient::expect(const std::string& what, const std::string& payload) {
  Json response;
  try {
    support::eventually(what + " succeeds", [&] {
      response = api(what, payload);
      return response["config"].is_object();
    });
  } catch (const std::runtime_error& error) {
    throw std::runtime_error(fmt::format("{}: {}", error.what(), response.dump()));
  }
  return response;
}

void AccountClient::add_stream(const std::string& name, const std::string& more) {
  auto config = Json::object({{"name", name}, {"subjects", std::vector{name + ".>"}}});
  config.merge(*Json::parse(more));
  expect("STREAM.CREATE." + name, config.dump());
}

void AccountClient::add_consumer(const std::string& stream,
                                 const std::string& name,
                                 const std::string& more) {
  auto config = Json::object({{"durable_name", name}, {"ack_policy", "explicit"}});
  config.merge(*Json::parse(more));
  expect(fmt::format("CONSUMER.DURABLE.CREATE.{}.{}", stream, name),
         Json::object({{"stream_name", stream}, {"config", config}}).dump());
}

Json AccountClient::info(const std::string& stream, const std::string& consumer) {
  return expect(consumer.empty() ? "STREAM.INFO." + stream
                                 : fmt::format("CONSUMER.INFO.{}.{}", stream, consumer));
}

std::uint64_t AccountClient::publish(const std::string& subject, const std::string& data) {
  return parse_response(connection_->request(subject, data, kTimeout))["seq"].unsigned_integer();
}

void AccountClient::fill(const std::string& stream, std::uint64_t count, std::size_t bytes) {
  constexpr std::uint64_t kBatch = 100;
  for (std::uint64_t sent = 0; sent < count; sent += kBatch) {
    std::vector<std::string> payloads(std::min(kBatch, count - sent));
    for (auto& payload : payloads)
      payload = base::random_bytes(bytes);
    if (!connection_->request_each(stream + ".fill", payloads, std::chrono::seconds(30)))
      throw std::runtime_error("cannot fill " + stream);
  }
}

std::uint64_t AccountClient::work(const std::string& stream, const std::string& consumer) {
  const auto subject = fmt::format("$JS.API.CONSUMER.MSG.NEXT.{}.{}", stream, consumer);
  if (!connection_->publish(subject, R"({"batch":1,"no_wait":true})", deliveries_->subject()))
    return 0;
  const auto message = deliveries_->pop(kTimeout);
  if (!message || !message->reply.starts_with("$JS.ACK.")) return 0;
  static_cast<void>(connection_->request(message->reply, "+ACK", kTimeout));
  // $JS.ACK.[DOMAIN.ACCOUNT.]STREAM.CONSUMER.DELIVERIES.SEQUENCE.…
  const auto tokens = base::split(message->reply, '.');
  return std::stoull(tokens.at(tokens.size() == 9 ? 5 : 7));
}

}  // namespace backup_test
