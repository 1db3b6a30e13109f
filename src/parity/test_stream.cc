// SPDX-License-Identifier: Apache-2.0
#include "parity/test_stream.h"

#include "base/base64.h"
#include "base/text.h"
#include "probe/test_message.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace parity {

namespace {

using base::Json;

Json merged(Json base, const Json& changes) {
  base.merge(changes);
  return base;
}

Json parse_response(const Message& message) {
  if (message.subject.empty()) return {};
  const auto parsed = Json::parse(message.data);
  if (message.status.empty() && parsed) return *parsed;
  return Json::object({{"error", Json::object({{"unexpected", show(message)}})}});
}

std::string show_ack(const Message& message) {
  return show_response(parse_response(message), {"stream", "seq", "duplicate", "val", "count"});
}

// The meta leader may learn of a new stream or consumer after its leader has confirmed it, and denies
// its existence until then.
bool is_not_found(const Json& response) {
  constexpr std::int64_t kConsumerNotFound = 10014;
  constexpr std::int64_t kStreamNotFound = 10059;
  const auto code = response["error"]["err_code"].integer();
  return code == kConsumerNotFound || code == kStreamNotFound;
}

// Nobody may answer for a group that is being deleted or electing a leader, so a query is repeated.
Json call_asset(Exercise& test,
                Client& client,
                const probe::ApiRequest& request,
                bool may_be_gone) {
  const bool is_query = request.operation.contains(".INFO.");
  const auto inbox = client.new_inbox();
  Json response;
  test.wait_until([&] {
    if (is_query)
      client.publish(
          request.subject(), request.payload.is_null() ? "" : request.payload.dump(), inbox);
    response = is_query
                   ? parse_response(client.poll(inbox, base::milliseconds(250)).value_or(Message()))
                   : call_api(client, request);
    return !response.is_null() && (may_be_gone || !is_not_found(response));
  });
  return response;
}

// Repeats a creation until the cluster is able to decide on it. An older server ignores the settings
// that it does not know.
Json create_asset(Exercise& test,
                  Client& client,
                  const probe::ApiRequest& request,
                  const Json& config) {
  Json response;
  test.wait_until([&] {
    const auto inbox = client.new_inbox();
    client.publish(request.subject(), request.payload.dump(), inbox);
    const auto answer = client.poll(inbox, test.election_time());
    if (!answer) test.fail(kNoLeader);
    response = parse_response(answer.value_or(Message()));
    const auto& error = response["error"];
    return error.is_null() || error["code"].integer() == 500 ||
           (probe::is_final_error(error) && !is_not_found(response));
  });
  if (response.find("error")) {
    test.fail(fmt::format("{} with {}: {}",
                          kRejected,
                          show_response(response),
                          response["error"]["description"].text()));
  }
  for (const auto& [key, value] : config.fields()) {
    const auto& actual = response["config"][key];
    const bool is_kept =
        value.is_object() || value.is_array() ? !actual.is_null() : actual.dump() == value.dump();
    if (!is_kept && key != "placement")
      test.fail(
          fmt::format("{}: {} is {} instead of {}", kRejected, key, actual.dump(), value.dump()));
  }
  if (test.has_failed()) test.record("creation", "");
  test.sync_with(response["cluster"]["leader"].text());
  return response;
}

// Returns the last state that was read, which after a timeout is not the expected one.
std::string await_state(Exercise& test, const Json& expected, const std::function<Json()>& read) {
  Json state;
  test.wait_until([&] {
    auto current = read();
    if (!test.has_failed()) state = std::move(current);
    return std::ranges::all_of(expected.fields(), [&](const Json::Field& field) {
      return state[field.first].dump() == field.second.dump();
    });
  });
  std::vector<std::string> parts;
  for (const auto& [key, value] : state.fields())
    parts.push_back(key + " " + value.dump());
  return base::join(parts, ", ");
}

std::string decoded(const Json& text) {
  const auto bytes = base::from_base64(text.text());
  return bytes ? *bytes : "invalid base64";
}

}  // namespace

Json json(const std::string& text) {
  const auto parsed = Json::parse(base::replace_all(text, "'", "\""));
  return parsed ? *parsed : Json();
}

Json call_api(Client& client, const probe::ApiRequest& request) {
  return parse_response(
      client.request(request.subject(), request.payload.is_null() ? "" : request.payload.dump()));
}

std::string show_response(const Json& response, std::initializer_list<const char*> fields) {
  if (response.is_null()) return {};
  if (const auto* error = response.find("error"))
    return (*error)["unexpected"].text("error " + (*error)["err_code"].dump());
  std::vector<std::string> parts;
  for (const auto* field : fields) {
    if (const auto* value = response.find(field))
      parts.push_back(std::string(field) + " " + value->text(value->dump()));
  }
  return parts.empty() ? "success" : base::join(parts, ", ");
}

TestStream::TestStream(Exercise& test, const Json& config, const std::string& suffix, Client* owner)
    : test_(test), client_(owner != nullptr ? *owner : test.sender()), name_(test.id() + suffix) {
  const auto& layout = test.layout();
  config_ =
      merged(Json::object(
                 {{"name", name_}, {"storage", layout.storage}, {"num_replicas", layout.replicas}}),
             config);
  if (!config.find("subjects") && !config.find("mirror") && !config.find("sources"))
    config_.set("subjects", std::vector{name_ + ".>"});
  const auto tag = config_["num_replicas"].integer() == 2 ? "pair" : layout.tag;
  if (!tag.empty() && !config.find("placement"))
    config_.set("placement", Json::object({{"tags", std::vector{tag}}}));
  if (const auto subjects = config_["subjects"].texts(); !subjects.empty())
    prefix_ = subjects.front().substr(0, subjects.front().size() - 1);
  create_asset(test, client_, {"STREAM.CREATE." + name_, config_}, config_);
}

std::string TestStream::publish(const std::string& suffix,
                                std::string_view data,
                                const net::Headers& headers) {
  return show_ack(client_.request(subject(suffix), data, headers));
}

// Only the last message of a batch gets a response that names the stream.
std::string TestStream::write(const probe::Write& write) {
  if (write.messages.empty()) return "nothing to write";
  const auto inbox = client_.new_inbox();
  const auto queue = client_.subscribe("acks" + inbox + ".>");
  for (const auto& message : write.messages) {
    client_.publish(message.subject,
                    message.data,
                    "acks" + inbox + ".x" + message.reply_suffix,
                    message.headers);
  }
  while (!test_.has_failed()) {
    const auto response = client_.next(queue);
    if (!response.status.empty() || response.data.contains("\"stream\"")) return show_ack(response);
  }
  return {};
}

std::vector<std::string> TestStream::fill(std::size_t count,
                                          const std::vector<std::string>& suffixes) {
  std::vector<Client::Queue> inboxes;
  for (std::size_t i = 0; i < count; ++i) {
    client_.publish(subject(suffixes[i % suffixes.size()]),
                    probe::make_message(++last_number_),
                    inboxes.emplace_back(client_.new_inbox()));
  }
  std::vector<std::string> acks;
  for (const auto& inbox : inboxes) {
    if (auto ack = show_ack(client_.next(inbox)); !ack.empty()) acks.push_back(std::move(ack));
  }
  if (test_.has_failed()) test_.record("publishing", acks);
  return acks;
}

Json TestStream::call(const std::string& verb, const Json& payload) {
  const bool may_be_gone = std::exchange(is_deleted_, is_deleted_ || verb == "DELETE");
  return call_asset(
      test_, client_, {fmt::format("STREAM.{}.{}", verb, name_), payload}, may_be_gone);
}

std::string TestStream::update(const Json& changes) {
  const auto response = call("UPDATE", merged(config_, changes));
  if (!response.find("error")) config_ = merged(config_, changes);
  test_.sync_with(response["cluster"]["leader"].text());
  return show_response(response);
}

std::string TestStream::state(const std::string& expected) {
  return await_state(test_, json(expected), [&] {
    const auto info = call("INFO");
    if (info.find("error")) return Json::object({{"error", show_response(info)}});
    const auto& state = info["state"];
    return Json::object({{"messages", state["messages"]},
                         {"first", state["first_seq"]},
                         {"last", state["last_seq"]},
                         {"subjects", state["num_subjects"].integer()}});
  });
}

std::string TestStream::get(const Json& query) {
  const auto response = call("MSG.GET", query);
  const auto* message = response.find("message");
  if (message == nullptr) return show_response(response);
  Message stored{.subject = (*message)["subject"].text(), .data = decoded((*message)["data"])};
  if (const auto* headers = message->find("hdrs")) parse_headers(decoded(*headers), stored);
  return fmt::format("{} (sequence {})", show(stored), (*message)["seq"].integer());
}

std::vector<std::string> TestStream::contents() {
  constexpr std::int64_t kMaxRead = 50;
  const auto state = call("INFO")["state"];
  const auto first = std::max<std::int64_t>(state["first_seq"].integer(), 1);
  std::vector<std::string> all;
  for (auto at = first; at <= std::min(state["last_seq"].integer(), first + kMaxRead); ++at) {
    if (auto one = get(Json::object({{"seq", at}})); !one.empty()) all.push_back(std::move(one));
  }
  return all;
}

Message TestStream::direct_get(const std::string& query, const std::string& last_of_suffix) {
  auto address = "$JS.API.DIRECT.GET." + name_;
  if (!last_of_suffix.empty()) address += "." + subject(last_of_suffix);
  auto& client = test_.receiver();
  const auto inbox = client.new_inbox();
  std::optional<Message> response;
  test_.wait_until([&] {
    client.publish(address, query.empty() ? "" : json(query).dump(), inbox);
    response = client.poll(inbox, base::milliseconds(250));
    return response && !response->status.starts_with("503");
  });
  return response.value_or(Message());
}

TestConsumer::TestConsumer(TestStream& stream, const Json& config)
    : stream_(stream),
      client_(stream.test().receiver()),
      address_("deliver" + client_.new_inbox()) {
  const auto all = merged(json("{'durable_name':'C','ack_policy':'explicit'}"), config);
  for (const auto& [key, value] : all.fields()) {
    if (key != "durable_name" || !value.text().empty()) config_.set(key, value);
  }
  if (config.find("deliver_subject")) config_.set("deliver_subject", address_);
  if (config.find("filter_subject"))
    config_.set("filter_subject", stream.subject(config["filter_subject"].text()));
  if (auto filters = config["filter_subjects"].texts(); !filters.empty()) {
    for (auto& filter : filters)
      filter = stream.subject(filter);
    config_.set("filter_subjects", filters);
  }

  queue_ = client_.subscribe(address_, config["deliver_group"].text());
  const auto request = probe::create_consumer(stream.name(), config_);
  name_ = create_asset(stream.test(), client_, request, config_)["name"].text();
}

void TestConsumer::pull(const std::string& options) {
  auto named = config_;
  named.set("name", name_);
  const auto request = probe::pull_messages(stream_.name(), named, json(options));
  client_.publish(request.subject(), request.payload.dump(), address_);
}

Messages TestConsumer::next(std::size_t count) {
  return client_.next(queue_, count);
}

Messages TestConsumer::fetch(std::size_t count) {
  if (!config_.find("deliver_subject")) pull(fmt::format("{{'batch':{}}}", count));
  return next(count);
}

Message TestConsumer::fetch() {
  auto messages = fetch(1);
  return messages.empty() ? Message() : std::move(messages.front());
}

void TestConsumer::ack(const Message& message, std::string_view kind) {
  auto& test = stream_.test();
  if (test.has_failed()) return;
  const auto response = client_.request(message.reply.empty() ? "no.reply" : message.reply, kind);
  if (!response.status.empty()) test.fail("status " + response.status);
  if (test.has_failed()) test.record("confirmation of an ack", "");
}

void TestConsumer::ack(const Messages& messages) {
  for (const auto& message : messages) {
    if (&message == &messages.back()) return ack(message);
    // Clients send either form.
    if (!message.reply.empty())
      client_.publish(message.reply, (&message - messages.data()) % 2 == 0 ? "+ACK" : "");
  }
}

Json TestConsumer::call(const std::string& verb, const Json& payload) {
  const bool may_be_gone = std::exchange(is_deleted_, is_deleted_ || verb == "DELETE") ||
                           config_.find("inactive_threshold") != nullptr;
  const auto operation = fmt::format("CONSUMER.{}.{}.{}", verb, stream_.name(), name_);
  return call_asset(stream_.test(), client_, {operation, payload}, may_be_gone);
}

std::string TestConsumer::update(const Json& changes) {
  const auto response =
      call_api(client_, probe::create_consumer(stream_.name(), merged(config_, changes)));
  if (!response.find("error")) config_ = merged(config_, changes);
  return show_response(response);
}

std::string TestConsumer::state(const std::string& expected) {
  const auto wanted = json(expected);
  return await_state(stream_.test(), wanted, [&] {
    const auto info = call("INFO");
    if (info.find("error")) return Json::object({{"error", show_response(info)}});
    const auto all = Json::object({{"delivered", info["delivered"]["consumer_seq"]},
                                   {"floor", info["ack_floor"]["consumer_seq"]},
                                   {"unacked", info["num_ack_pending"]},
                                   {"pending", info["num_pending"]}});
    // With replicas, the other fields may lag behind.
    auto state = wanted.fields().empty() || wanted.find("error") ? all : Json::object();
    for (const auto& [key, value] : all.fields()) {
      if (wanted.find(key)) state.set(key, value);
    }
    return state;
  });
}

}  // namespace parity
