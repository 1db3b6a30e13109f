// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/jetstream_load.h"

#include "base/base64.h"
#include "base/text.h"
#include "base/wait.h"
#include "cluster/raft_groups.h"
#include "cluster/replica_comparison.h"
#include "cluster/restart_risks.h"
#include "gates/gate_waiter.h"
#include "net/nats_connection.h"
#include "playbook/playbook_reader.h"
#include "probe/jetstream_requests.h"
#include "probe/load_writes.h"
#include "probe/test_message.h"
#include "rehearsal/consumer_progress.h"
#include "rehearsal/stream_copies.h"
#include "rehearsal/stream_ledger.h"
#include "rules/behavior.h"

#include <algorithm>
#include <array>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <set>
#include <thread>

#include <fmt/format.h>

namespace rehearsal {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;
using probe::Write;
using std::chrono::steady_clock;
using namespace std::chrono_literals;

constexpr std::uint64_t kMaxMessages = 50'000;  // of all streams together
constexpr std::uint64_t kMinSize = probe::kMinMessageSize;
constexpr std::uint64_t kMaxSize = 512 * 1024;  // below max_payload, even in base64

constexpr std::size_t kWindow = 256;    // unanswered requests of one kind
constexpr auto kProgressTimeout = 3s;   // how long to wait for outstanding responses
constexpr auto kApiRetryTimeout = 40s;  // JetStream takes time to become ready
constexpr auto kApiTimeout = 2s;

constexpr auto kTick = 10ms;           // one message is published per tick
constexpr auto kPullInterval = 200ms;  // by each consumer
constexpr int kPullBatch = 5;
constexpr std::uint64_t kWritesPerRejection = 4;
constexpr auto kTimerMargin = 10s;  // TTLs and schedules do not fire during an election

constexpr auto kConsumerTimeout = 20s;  // for two elections and a reconnect
constexpr auto kCatchUpTimeout = 60s;   // time for replicas and mirrors to catch up at the end

// The consumer of a mirror or source acknowledges in batches, and the rest when it is idle.
// Source: nats-server server/stream.go of 2.14, AckFlowControl.
constexpr std::string_view kAckOfCopies = "flow_control";

std::uint64_t as_count(const Json& json) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(0, json.integer()));
}

std::optional<std::uint64_t> value_of_counter(const Json& json) {
  const auto value = base::parse_int(json["val"].text());
  return value ? std::optional(static_cast<std::uint64_t>(*value)) : std::nullopt;
}

// Returns whether the stream never removes messages and never generates its own.
bool keeps_everything(const Json& config) {
  const auto has = [&](const char* key) {
    return config[key].integer() > 0 || config[key].boolean();
  };
  return config["retention"].text("limits") == "limits" &&
         std::ranges::none_of(std::array{"max_msgs",
                                         "max_bytes",
                                         "max_age",
                                         "max_msg_size",
                                         "max_msgs_per_subject",
                                         "allow_msg_ttl",
                                         "allow_msg_schedules"},
                              has);
}

struct PendingWrite {
  Write::Kind kind = Write::Kind::message;
  base::nanoseconds delay{};
};

// One stream of the sandbox.
struct Stream {
  StreamModel model;
  std::size_t client = 0;  // index of the connection to its account
  StreamLedger ledger;
  probe::LoadWrites writes;
  std::uint64_t wanted = 0;  // messages to fill it with
  std::size_t size = kMinSize;
  std::uint64_t sent = 0;                              // also the next message number
  std::uint64_t answered = 0;                          // acked, rejected or timed out
  std::string rejected = {};                           // the latest rejection reason
  std::map<std::uint64_t, PendingWrite> pending = {};  // by number
  std::optional<std::uint64_t> to_repeat = {};  // the number of a message that was just stored
  std::uint64_t expected_rejections = 0;
  std::vector<std::uint64_t> wrongly_stored = {};          // sequences
  std::map<std::uint64_t, base::WallTime> expiring = {};   // expiry time, by sequence
  std::map<std::uint64_t, base::WallTime> scheduled = {};  // due time, by message number
  std::map<std::string, ConsumerProgress> progress = {};   // by consumer

  Stream(StreamModel its_model, std::size_t its_client, const StreamFilters& readers)
      : model(std::move(its_model)),
        client(its_client),
        ledger(model.config, readers.copied),
        writes(model.config, readers.filters) {}

  bool is_publishable() const { return !writes.subjects().empty(); }

  void record(std::uint64_t number, const Json& acknowledgment) {
    const auto write = pending.extract(number);
    if (write.empty()) return;

    const auto sequence = as_count(acknowledgment["seq"]);
    const auto subject = writes.subjects().subject(number);
    const auto due = base::wall_now() + write.mapped().delay + kTimerMargin;
    switch (write.mapped().kind) {
      case Write::Kind::message:
        to_repeat = number;
        return ledger.stored(sequence, number, subject);
      case Write::Kind::increment:
        return ledger.stored(sequence, value_of_counter(acknowledgment).value_or(0), subject);
      case Write::Kind::batch:
        ledger.stored(sequence - 1, number, subject);
        return ledger.stored(sequence, number + 1, writes.subjects().subject(number + 1));
      case Write::Kind::expiring:
        expiring[sequence] = due;
        return;
      case Write::Kind::scheduled:
        scheduled[number] = due;
    }
  }

  // Returns the number of a stored message, or the value of a counter; nothing if it was changed.
  std::optional<std::uint64_t> content_of(const Json& message) const {
    const auto text = base::from_base64(message["data"].text());
    if (!text) return std::nullopt;
    if (!model.config["allow_msg_counter"].boolean()) return probe::number_of(*text);
    const auto json = Json::parse(*text);
    return json ? value_of_counter(*json) : std::nullopt;
  }
};

// Returns whether a stream, or this consumer of it, is only in the memory of one server, and the
// plan accepts its loss.
bool is_loss_accepted(const plan::Plan& plan,
                      const StreamModel& stream,
                      const Json& consumer = {}) {
  const auto& policy = plan.policy.jetstream;
  const auto in = [&](const std::vector<std::string>& patterns) {
    return plan::matches_asset(
        patterns, stream.account, stream.name(), consumer["durable_name"].text());
  };
  auto path = stream.account + "/" + stream.name();
  if (!consumer.is_null()) path += "/" + consumer["durable_name"].text();
  const bool in_memory =
      stream.config["storage"].text() == "memory" || consumer["mem_storage"].boolean();
  const bool is_single =
      stream.config["num_replicas"].integer(1) == 1 || consumer["num_replicas"].integer() == 1;
  return in_memory && is_single && plan.policy.accept.covers(cluster::kMemoryOnlyData.id, path) &&
         !(policy.keep_online && in(*policy.keep_online));
}

// A connection to one account.
struct Client {
  std::string account;
  std::vector<std::string> nodes;
  std::unique_ptr<net::NatsConnection> connection = {};
  std::string inbox = {};                           // prefix of all reply subjects
  std::map<std::string, std::size_t> streams = {};  // index by name
};

}  // namespace

struct JetStreamLoad::State {
  const plan::Plan& sandbox;
  std::deque<Client> clients;   // constant once there are subscriptions
  std::vector<Stream> streams;  // mutex guards this and all fields below
  std::mutex mutex;
  std::condition_variable changed;
  std::size_t reading = 0;             // the stream whose messages are compared
  std::map<std::uint64_t, Json> read;  // its answers, by sequence
  steady_clock::time_point started = steady_clock::now();
  std::uint64_t publishes = 0;  // by the traffic thread
  std::uint64_t pending_before_traffic = 0;
  bool sends_duplicates = true;
  bool confirms_early = false;  // see has_early_confirmations()
  bool sends_conflicts = true;
  bool may_have_more_replicas = false;
  std::jthread traffic;

  explicit State(const plan::Plan& its_sandbox) : sandbox(its_sandbox) {}

  ~State() {
    if (traffic.joinable()) {
      traffic.request_stop();
      traffic.join();
    }
    // Close the connections first, because their callbacks use the other members.
    clients.clear();
  }

  // ---- Response handlers, called on libnats threads

  static void on_stored(Stream& stream, std::uint64_t number, const net::Message& message) {
    const auto answer = Json::parse(message.data);
    if (answer && answer->find("type")) return;  // the flow control of a fast batch
    ++stream.answered;
    if (!message.no_responders && answer && is_stored(*answer)) {
      stream.record(number, *answer);
    } else {
      stream.rejected = message.no_responders ? "no stream leader"
                        : answer              ? (*answer)["error"]["description"].text()
                                              : message.data;
    }
  }

  static bool is_stored(const Json& answer) {
    return answer["seq"].integer() > 0 && !answer.find("error");
  }

  static void on_repeated(Stream& stream, const net::Message& message) {
    const auto answer = Json::parse(message.data);
    if (!answer) return;
    if (is_stored(*answer) && !(*answer)["duplicate"].boolean()) {
      stream.wrongly_stored.push_back(as_count((*answer)["seq"]));
    } else {
      ++stream.expected_rejections;
    }
  }

  // "INBOX.stored.3.17", "INBOX.confirmed.3.17.WORKER", "INBOX.read.3.17"
  void on_answer(const Client& client, const net::Message& message) {
    const auto words = base::split(message.subject.substr(client.inbox.size() + 1), '.');
    if (words.size() < 3) return;  // the end of a pull request
    const auto index = static_cast<std::size_t>(std::stoull(words[1]));
    const auto number = std::stoull(words[2]);

    const std::lock_guard lock(mutex);
    auto& stream = streams[index];
    if (words[0] == "stored") on_stored(stream, number, message);
    if (words[0] == "repeated") on_repeated(stream, message);
    if (words[0] == "confirmed" && !message.no_responders) {
      stream.ledger.confirmed(words[3], number, base::wall_now());
      stream.progress[words[3]].confirmed();
    }
    if (words[0] == "read" && index == reading && !message.no_responders) {
      auto answer = Json::parse(message.data);
      if (answer) read[number] = *std::move(answer);
    }
    changed.notify_all();
  }

  void on_message(const Client& client, const net::Message& message) {
    if (probe::is_flow_control(message.reply))
      return static_cast<void>(client.connection->publish(message.reply, ""));

    const auto delivery = probe::parse_ack_subject(message.reply);
    if (!delivery) {
      if (message.subject.starts_with(client.inbox + ".")) on_answer(client, message);
      return;
    }

    const auto index = client.streams.find(delivery->stream);
    if (index == client.streams.end()) return;
    {
      const std::lock_guard lock(mutex);
      auto& ledger = streams[index->second].ledger;
      ledger.delivered(delivery->consumer, delivery->sequence);
      ledger.acknowledged(delivery->consumer, delivery->sequence);
      streams[index->second].progress[delivery->consumer].delivered(message.reply);
    }
    send_ack(client, index->second, message.reply);
  }

  static void send_ack(const Client& client, std::size_t stream, const std::string& ack_subject) {
    const auto delivery = probe::parse_ack_subject(ack_subject);
    if (!delivery) return;
    const auto reply = fmt::format(
        "{}.confirmed.{}.{}.{}", client.inbox, stream, delivery->sequence, delivery->consumer);
    static_cast<void>(client.connection->publish(ack_subject, "+ACK", reply));
  }

  // ---- Start

  Result<std::size_t> client_for(const StreamModel& stream, const LoadSettings& settings) {
    for (std::size_t i = 0; i < clients.size(); ++i) {
      if (clients[i].account == stream.account && clients[i].nodes == stream.nodes) return i;
    }

    const auto login = settings.credentials.find(stream.account);
    if (login == settings.credentials.end())
      return Error(ErrorCode::refused,
                   "account " + stream.account + " has no credentials in the sandbox");

    net::ConnectSettings connect;
    for (const auto& node : stream.nodes)
      connect.servers.push_back(net::client_url(sandbox.find(node)->client));
    connect.name = "natsctl rehearse";
    connect.auth = login->second;
    connect.reconnect = net::ConnectSettings::Reconnect::forever;

    auto& client = clients.emplace_back(Client{.account = stream.account, .nodes = stream.nodes});
    auto opened = net::NatsConnection::open(connect);
    if (!opened) return std::move(opened).error().in("account " + stream.account);
    client.connection = *std::move(opened);
    client.inbox = fmt::format("_INBOX.natsctl{}", clients.size());
    return clients.size() - 1;
  }

  Result<void> subscribe(const Client& client,
                         const std::string& subject,
                         const std::string& queue) {
    return client.connection->subscribe(
        subject, queue, [this, &client](const net::Message& message) {
          on_message(client, message);
        });
  }

  // Sends an API request until it succeeds. Returns the server's error after kApiRetryTimeout.
  static Result<Json> request(const Client& client,
                              const std::string& what,
                              const Json& payload,
                              const std::stop_token& stop) {
    const auto text = payload.is_null() ? std::string() : payload.dump();
    std::string cause;
    Result<Json> json = Json();
    const auto has_succeeded = [&]() -> Result<bool> {
      const auto answer = client.connection->request("$JS.API." + what, text, kApiTimeout);
      json = answer ? Json::parse(answer->data) : Result<Json>(answer.error());
      if (json && !json->find("error")) return true;
      cause = json ? (*json)["error"]["description"].text() : json.error().what;
      if (json && probe::is_final_error((*json)["error"])) return Error(ErrorCode::refused, cause);
      return false;
    };

    if (TRY(base::wait_until({.timeout = kApiRetryTimeout}, has_succeeded, {.stop = stop})))
      return json;
    return Error(ErrorCode::refused, cause);
  }

  Result<void> create(Stream& stream, const std::stop_token& stop) {
    const auto& client = clients[stream.client];
    const auto name = stream.model.name();
    auto made =
        request(client, "STREAM.CREATE." + name, stream_to_create(stream.model.config), stop);
    if (!made)
      return std::move(made).error().in("the sandbox rejected stream " + stream.model.title());

    for (const auto& config : stream.model.consumers) {
      const auto consumer = config["durable_name"].text();
      stream.ledger.add_consumer(config);
      if (const auto subject = config["deliver_subject"].text();
          !subject.empty() && config["ack_policy"].text() != kAckOfCopies)
        TRY(subscribe(client, subject, config["deliver_group"].text()));
      const auto creation = probe::create_consumer(name, consumer_to_create(config));
      made = request(client, creation.operation, creation.payload, stop);
      if (!made) {
        return std::move(made).error().in(
            fmt::format("the sandbox rejected consumer {}/{}", stream.model.title(), consumer));
      }
    }
    return {};
  }

  // Sets each stream's message size and count, scaled down to `max_bytes` and kMaxMessages.
  void divide(std::uint64_t max_bytes) {
    double bytes = 0;
    double messages = 0;
    for (const auto& stream : streams) {
      if (!stream.is_publishable()) continue;
      bytes += static_cast<double>(stream.model.bytes);
      messages += static_cast<double>(stream.model.messages);
    }
    const auto share = std::min({1.0,
                                 static_cast<double>(max_bytes) / std::max(1.0, bytes),
                                 static_cast<double>(kMaxMessages) / std::max(1.0, messages)});

    for (auto& stream : streams) {
      if (!stream.is_publishable() || stream.model.messages == 0) continue;
      stream.size = std::clamp(stream.model.bytes / stream.model.messages, kMinSize, kMaxSize);
      stream.wanted = std::max<std::uint64_t>(
          1, static_cast<std::uint64_t>(share * static_cast<double>(stream.model.messages)));
    }
  }

  // Callers of send(), publish(), publish_traffic() and count_unconfirmed() must hold the mutex.
  void send(std::size_t index, const Write& write, std::string_view purpose, std::uint64_t number) {
    const auto& client = clients[streams[index].client];
    for (const auto& message : write.messages) {
      const auto reply = fmt::format("{}.{}.{}.{}{}",
                                     client.inbox,
                                     &message == &write.messages.back() ? purpose : "begun",
                                     index,
                                     number,
                                     message.reply_suffix);
      static_cast<void>(
          client.connection->publish(message.subject, message.data, reply, message.headers));
    }
  }

  void publish(std::size_t index, const Write& write) {
    auto& stream = streams[index];
    const auto number = stream.sent++;
    stream.pending[number] = {write.kind, write.delay};
    send(index, write, "stored", number);
    if (write.kind != Write::Kind::batch && write.kind != Write::Kind::scheduled) return;
    ++stream.sent;
    ++stream.answered;
  }

  void publish_traffic(std::size_t index) {
    auto& stream = streams[index];
    const auto number = std::exchange(stream.to_repeat, std::nullopt);
    if (number && *number % kWritesPerRejection == kWritesPerRejection - 1) {
      const auto& writes = stream.writes;
      if (sends_duplicates)
        send(index, writes.duplicate(*number, stream.size), "repeated", *number);
      if (sends_conflicts) send(index, writes.conflict(*number, stream.size), "repeated", *number);
    }
    ++publishes;
    publish(index, stream.writes.write(stream.sent, stream.size, base::wall_now()));
  }

  std::uint64_t count_unconfirmed() const {
    std::uint64_t count = 0;
    for (const auto& stream : streams)
      count += stream.pending.size();
    return count;
  }

  Result<void> fill(const std::stop_token& stop) {
    std::unique_lock lock(mutex);
    std::uint64_t stored = 0;
    for (auto progress = steady_clock::now();;) {
      const Stream* open = nullptr;
      std::uint64_t now = 0;
      for (std::size_t i = 0; i < streams.size(); ++i) {
        auto& stream = streams[i];
        now += stream.ledger.stored_count();
        if (stream.ledger.stored_count() >= stream.wanted) continue;
        open = &stream;
        while (stream.sent < stream.answered + kWindow &&
               stream.ledger.stored_count() + stream.sent - stream.answered < stream.wanted)
          publish(i, stream.writes.plain_write(stream.sent, stream.size));
      }

      pending_before_traffic = count_unconfirmed();
      if (!open) return {};
      if (stop.stop_requested()) return Error(ErrorCode::canceled, "interrupted");
      if (std::exchange(stored, now) != now) progress = steady_clock::now();
      if (steady_clock::now() - progress > kApiRetryTimeout) {
        return Error(ErrorCode::timeout,
                     fmt::format("stream {} is not accepting messages in the sandbox: {}",
                                 open->model.title(),
                                 open->rejected));
      }

      if (steady_clock::now() - progress > kProgressTimeout) {
        for (auto& stream : streams)
          stream.answered = stream.sent;
      }
      changed.wait_for(lock, 100ms);
    }
  }

  // ---- During the upgrade

  void pull(std::size_t index) {
    const auto& stream = streams[index];
    const auto& client = clients[stream.client];
    for (const auto& config : stream.model.consumers) {
      if (!config["deliver_subject"].text().empty()) continue;
      const auto batch =
          std::min<std::int64_t>(kPullBatch, config["max_batch"].integer(kPullBatch));
      const auto next = probe::pull_messages(
          stream.model.name(), config, Json::object({{"batch", batch}, {"no_wait", true}}));
      static_cast<void>(
          client.connection->publish(next.subject(), next.payload.dump(), client.inbox + ".pull"));
    }
  }

  void run(const std::stop_token& stop) {
    auto pulled = steady_clock::now();
    std::size_t next = 0;
    while (!stop.stop_requested()) {
      std::this_thread::sleep_for(kTick);
      const std::lock_guard lock(mutex);
      next = (next + 1) % streams.size();
      const auto& stream = streams[next];
      if (stream.is_publishable()) publish_traffic(next);
      if (steady_clock::now() - pulled < kPullInterval) continue;
      pulled = steady_clock::now();
      for (std::size_t i = 0; i < streams.size(); ++i)
        pull(i);
    }
  }

  // ---- Comparison at the end

  void wait_for_answers() {
    std::unique_lock lock(mutex);
    changed.wait_for(lock, kProgressTimeout, [&] {
      return std::all_of(streams.begin(), streams.end(), [](const Stream& stream) {
        return stream.answered >= stream.sent;
      });
    });
  }

  // Pulls, repeats the last ack, and returns what the consumer has not done yet. A missing consumer is
  // reported by the ledger, and one without a leader by the comparison of the replicas.
  std::string exercise_consumer(std::size_t index, const std::string& name) {
    auto& stream = streams[index];
    const auto& client = clients[stream.client];
    const probe::ApiRequest query{fmt::format("CONSUMER.INFO.{}.{}", stream.model.name(), name)};
    const auto answer = client.connection->request(query.subject(), "", kApiTimeout);
    const auto info = answer ? Json::parse(answer->data) : Result<Json>(answer.error());
    if (!info || info->find("error")) return {};

    const std::lock_guard lock(mutex);
    const auto& progress = stream.progress[name];
    auto problem = progress.find_problem(*info);
    if (problem.empty()) return problem;
    pull(index);
    if ((*info)["config"]["ack_policy"].text() != "none")
      send_ack(client, index, progress.last_ack_subject());
    return problem;
  }

  // Reports the consumers that have worked, but no longer deliver or take acks.
  std::vector<std::string> find_stuck_consumers(const std::stop_token& stop) {
    std::map<std::pair<std::size_t, std::string>, std::string> problems;
    for (std::size_t i = 0; i < streams.size(); ++i) {
      const std::lock_guard lock(mutex);
      for (auto& [name, progress] : streams[i].progress) {
        progress.begin_check();
        problems[{i, name}] = {};
      }
    }
    const auto do_all_work = [&] {
      for (auto& [consumer, problem] : problems)
        problem = stop.stop_requested() ? "" : exercise_consumer(consumer.first, consumer.second);
      std::erase_if(problems, [](const auto& entry) { return entry.second.empty(); });
      return problems.empty();
    };
    const base::Wait wait{.timeout = kConsumerTimeout, .interval = kPullInterval};
    if (!base::wait_until(wait, do_all_work, {.stop = stop})) return {};

    std::vector<std::string> violations;
    for (const auto& [consumer, problem] : problems) {
      violations.push_back(fmt::format("stream {}: consumer {} {}",
                                       streams[consumer.first].model.title(),
                                       consumer.second,
                                       problem));
    }
    return violations;
  }

  // A mirror that copies everything must have the messages that its origin confirmed.
  void copy_to_mirrors() {
    for (auto& stream : streams) {
      const auto& mirror = stream.model.config["mirror"];
      const auto& client = clients[stream.client];
      const auto origin = client.streams.find(mirror["name"].text());
      const bool copies_all = mirror.is_object() && mirror["external"].is_null() &&
                              mirror["filter_subject"].text().empty() &&
                              mirror["subject_transforms"].items().empty();
      if (copies_all && origin != client.streams.end())
        stream.ledger.copy_messages(streams[origin->second].ledger);
    }
  }

  // Fetches a stream's messages, and reports those that are missing, altered or not expired.
  // `expected` maps sequences to content, or to nullopt if the message must have been removed.
  Result<std::vector<std::string>> compare_messages(
      std::size_t index,
      const std::map<std::uint64_t, std::optional<std::uint64_t>>& expected,
      const std::stop_token& stop) {
    const auto& stream = streams[index];
    const auto& client = clients[stream.client];
    const auto fetch = [&](std::uint64_t sequence) {
      static_cast<void>(
          client.connection->publish("$JS.API.STREAM.MSG.GET." + stream.model.name(),
                                     Json::object({{"seq", sequence}}).dump(),
                                     fmt::format("{}.read.{}.{}", client.inbox, index, sequence)));
    };

    std::map<std::string, std::vector<std::uint64_t>> wrong;  // sequences, by what is wrong
    std::set<std::uint64_t> pending;
    auto next = expected.begin();
    auto progress = steady_clock::now();
    std::unique_lock lock(mutex);
    reading = index;
    read.clear();

    while (next != expected.end() || !pending.empty()) {
      for (; next != expected.end() && pending.size() < kWindow; ++next) {
        fetch(next->first);
        pending.insert(next->first);
      }

      changed.wait_for(lock, 100ms, [&] { return !read.empty(); });
      for (const auto& [sequence, answer] : std::exchange(read, {})) {
        const auto* message = answer.find("message");
        const bool is_missing = answer["error"]["code"].integer() == 404;
        if ((!message && !is_missing) || pending.erase(sequence) == 0)
          continue;  // a repeated request
        progress = steady_clock::now();
        const auto& content = expected.at(sequence);
        if (!message && content) wrong["confirmed messages are missing"].push_back(sequence);
        if (message && !content) wrong["expired messages were not removed"].push_back(sequence);
        if (message && content && stream.content_of(*message) != content)
          wrong["confirmed messages were altered"].push_back(sequence);
      }

      if (stop.stop_requested()) return Error(ErrorCode::canceled, "interrupted");
      const auto silence = steady_clock::now() - progress;
      if (silence > kApiRetryTimeout)
        return Error(ErrorCode::timeout, "stream " + stream.model.title() + ": cannot be read");
      if (silence > kProgressTimeout) std::for_each(pending.begin(), pending.end(), fetch);
    }

    if (!stream.wrongly_stored.empty())
      wrong["duplicates or conflicting writes were stored"] = stream.wrongly_stored;
    if (const auto& reused = stream.ledger.reused_sequences(); !reused.empty())
      wrong["sequences were confirmed for two different messages"] = reused;
    std::vector<std::string> violations;
    for (const auto& [what, sequences] : wrong)
      violations.push_back(
          fmt::format("{} {}: {}", sequences.size(), what, numbers_text(sequences)));
    return violations;
  }

  std::map<std::uint64_t, std::optional<std::uint64_t>> expected_messages(const Stream& stream,
                                                                          const Json& state) {
    const std::lock_guard lock(mutex);
    const auto stored = stream.ledger.expected(state, steady_clock::now() - started);
    std::map<std::uint64_t, std::optional<std::uint64_t>> expected(stored.begin(), stored.end());
    for (const auto& [sequence, due] : stream.expiring) {
      if (due < base::wall_now()) expected[sequence] = std::nullopt;
    }
    return expected;
  }

  // Reports missing scheduled messages, unless a stream limit could have removed them.
  std::vector<std::string> compare_schedules(const Stream& stream, const std::stop_token& stop) {
    const auto scheduled = [&] {
      const std::lock_guard lock(mutex);
      return stream.scheduled;
    }();
    const auto& config = stream.model.config;
    if (config["max_msgs"].integer() > 0 || config["max_bytes"].integer() > 0 ||
        config["max_age"].integer() > 0)
      return {};

    std::vector<std::uint64_t> missing;
    for (const auto& [number, due] : scheduled) {
      if (due >= base::wall_now()) continue;
      const auto query =
          Json::object({{"last_by_subj", stream.writes.subjects().subject(number + 1)}});
      const auto found =
          request(clients[stream.client], "STREAM.MSG.GET." + stream.model.name(), query, stop);
      if (!found || stream.content_of((*found)["message"]) != number) missing.push_back(number);
    }

    if (missing.empty()) return {};
    return {fmt::format(
        "{} scheduled messages are missing: {}", missing.size(), numbers_text(missing))};
  }

  // A stream whose only input is one unfiltered source must have the same message count.
  Result<std::vector<std::string>> compare_with_source(const Stream& stream,
                                                       const std::stop_token& stop) {
    const auto& client = clients[stream.client];
    const auto& sources = stream.model.config["sources"].items();
    std::vector<std::string> violations;
    if (sources.size() != 1 || sources.front().fields().size() != 1 || stream.is_publishable())
      return violations;
    const auto origin = client.streams.find(sources.front()["name"].text());
    if (origin == client.streams.end() || !keeps_everything(stream.model.config) ||
        !keeps_everything(streams[origin->second].model.config) ||
        is_loss_accepted(sandbox, streams[origin->second].model))
      return violations;

    const auto count = [&](const std::string& name) -> Result<std::int64_t> {
      return TRY(request(client, "STREAM.INFO." + name, {}, stop))["state"]["messages"].integer();
    };
    const auto is_complete = [&]() -> Result<bool> {
      const auto own = TRY(count(stream.model.name()));
      const auto wanted = TRY(count(origin->first));
      violations.clear();
      if (own != wanted)
        violations.push_back(fmt::format("has {} messages, but its source has {}", own, wanted));
      return violations.empty();
    };
    TRY(base::wait_until({.timeout = kCatchUpTimeout}, is_complete, {.stop = stop}));
    return violations;
  }

  // A mirror that has lost its subscription reports no lag until it has subscribed again.
  Result<void> wait_for_mirror(const Stream& stream, const std::stop_token& stop) {
    if (!stream.model.config["mirror"].is_object()) return {};
    const auto has_last_message = [&]() -> Result<bool> {
      const auto info =
          TRY(request(clients[stream.client], "STREAM.INFO." + stream.model.name(), {}, stop));
      const auto expected = expected_messages(stream, info["state"]);
      return expected.empty() || as_count(info["state"]["last_seq"]) >= expected.rbegin()->first;
    };
    TRY(base::wait_until({.timeout = kCatchUpTimeout}, has_last_message, {.stop = stop}));
    return {};
  }

  Result<std::vector<std::string>> compare_stream(std::size_t index, const std::stop_token& stop) {
    const auto& stream = streams[index];
    const auto& client = clients[stream.client];
    const auto name = stream.model.name();
    TRY(wait_for_mirror(stream, stop));
    const auto info = TRY(request(client, "STREAM.INFO." + name, {}, stop));

    std::vector<std::string> violations;
    if (!is_loss_accepted(sandbox, stream.model)) {
      violations = TRY(compare_messages(index, expected_messages(stream, info["state"]), stop));
      std::ranges::move(compare_schedules(stream, stop), std::back_inserter(violations));
      std::ranges::move(TRY(compare_with_source(stream, stop)), std::back_inserter(violations));
    }

    const auto replicas = info["config"]["num_replicas"].integer();
    const auto original = stream.model.config["num_replicas"].integer(1);
    if (replicas < original || (replicas > original && !may_have_more_replicas))
      violations.push_back(fmt::format("has {} replicas instead of {}", replicas, original));

    std::map<std::string, Json> consumers;
    for (const auto& config : stream.model.consumers) {
      const auto consumer = config["durable_name"].text();
      const auto what = fmt::format("CONSUMER.INFO.{}.{}", name, consumer);
      if (auto found = request(client, what, {}, stop)) consumers[consumer] = *std::move(found);
    }

    const std::lock_guard lock(mutex);
    for (auto& violation : stream.ledger.consumer_violations(consumers))
      violations.push_back(std::move(violation));
    for (const auto& config : stream.model.consumers) {
      if (!is_loss_accepted(sandbox, stream.model, config)) continue;
      const auto prefix = fmt::format("consumer {}:", config["durable_name"].text());
      std::erase_if(violations, [&](const auto& text) { return text.starts_with(prefix); });
    }
    return violations;
  }
};

namespace {

std::string state_text(const nats::StreamState& state) {
  return fmt::format("{} messages, {} bytes, sequences {} to {}",
                     state.messages,
                     state.bytes,
                     state.first_seq,
                     state.last_seq);
}

// Returns whether a replica has the same messages as the leader. A replica of a work queue or of a
// stream with interest retention may still have acknowledged messages after a restart, until it
// becomes the leader. Source: nats-server issue 3368; seen with 2.10.27 and 2.15.1.
bool matches_leader(const nats::StreamDetail& replica,
                    const nats::StreamDetail& leader,
                    bool may_leader_keep_more) {
  const auto& own = replica.state;
  const auto& wanted = leader.state;
  if (leader.config.retention == "limits")
    return own.messages == wanted.messages && own.bytes == wanted.bytes &&
           own.first_seq == wanted.first_seq && own.last_seq == wanted.last_seq;
  return (may_leader_keep_more || own.messages >= wanted.messages) &&
         own.last_seq == wanted.last_seq;
}

// Returns the differences between each stream's replicas, and the mirrors that are lagging.
std::vector<std::string> replica_differences(const cluster::Snapshot& now) {
  std::vector<std::string> differences;
  const auto groups = cluster::raft_groups(now);
  for (const auto& [key, group] : groups) {
    const auto* leader = group.leader();
    if (!group.consumer.empty()) continue;
    if (!leader) {
      differences.push_back(group.name() + ": has no leader");
      continue;
    }

    const bool may_keep_more = cluster::may_keep_removed_messages(groups, group, {});
    for (const auto& copy : group.replicas) {
      if (matches_leader(*copy.stream, *leader->stream, may_keep_more)) continue;
      differences.push_back(fmt::format("{}: leader {} has {}, but replica {} has {}",
                                        group.name(),
                                        leader->node,
                                        state_text(leader->stream->state),
                                        copy.node,
                                        state_text(copy.stream->state)));
    }

    const auto& mirror = leader->stream->mirror;
    if (mirror && mirror->lag > 0) {
      differences.push_back(fmt::format(
          "{}: the mirror is {} messages behind its origin", group.name(), mirror->lag));
    }
  }
  return differences;
}

// Returns whether the running or the target version confirms an ack before replicating it.
bool has_early_confirmations(const plan::Plan& sandbox) {
  const rules::Behavior early("confirms-acks-early");
  cluster::Poller poller(base::current_clock());
  for (const auto& node : sandbox.nodes)
    poller.add(node);
  return early.is_in(sandbox.release.version) ||
         std::ranges::any_of(poller.fetch().nodes, [&](const auto& node) {
           return node.second.varz && early.is_in(node.second.varz->version);
         });
}

bool have_copies_acknowledged(const cluster::Snapshot& now) {
  return std::ranges::all_of(cluster::raft_groups(now), [](const auto& entry) {
    const auto* leader = entry.second.leader();
    const auto* consumer = leader ? leader->consumer : nullptr;
    return !consumer || consumer->config.ack_policy != kAckOfCopies ||
           consumer->num_ack_pending + consumer->num_pending == 0;
  });
}

// Waits until every stream has a leader and identical replicas. Returns what is missing.
std::vector<std::string> wait_for_replicas(const plan::Plan& sandbox,
                                           cluster::Poller& poller,
                                           const std::stop_token& stop) {
  const playbook::Step step{
      .id = "sandbox/data",
      .action = {},
      .node = {},
      .args = {},
      .gate = playbook::common_gate("streams-replicated", {}, kCatchUpTimeout)};

  const cluster::Baseline nothing;
  base::Clock* const clock = &base::current_clock();
  gates::GateWaiter waiter(*clock, [&](const auto& freshness) { return poller.fetch(freshness); });
  const auto result = waiter.wait({.plan = sandbox, .step = step, .before = nothing, .stop = stop});
  if (result.end != gates::GateResult::End::passed) return {result.sentence(*step.gate)};

  // Wait for all mirror and source acks before comparing, as an ack may remove the wrong messages.
  static_cast<void>(base::wait_until({.timeout = kTimerMargin},
                                     [&] { return have_copies_acknowledged(poller.fetch()); },
                                     {.stop = stop}));

  std::vector<std::string> differences;
  const auto are_equal = [&] {
    differences = replica_differences(poller.fetch());
    return differences.empty();
  };
  // On timeout or cancellation, return the differences from the last poll.
  static_cast<void>(base::wait_until({.timeout = kCatchUpTimeout}, are_equal, {.stop = stop}));
  return differences;
}

}  // namespace

JetStreamLoad::JetStreamLoad(std::unique_ptr<State> state) : state_(std::move(state)) {}

JetStreamLoad::~JetStreamLoad() = default;

Result<std::unique_ptr<JetStreamLoad>> JetStreamLoad::start(const plan::Plan& sandbox,
                                                            const LoadSettings& settings,
                                                            const std::stop_token& stop) {
  auto state = std::make_unique<State>(sandbox);
  state->confirms_early = has_early_confirmations(sandbox);
  for (const auto& model : settings.streams) {
    const auto client = TRY(state->client_for(model, settings));
    state->clients[client].streams[model.name()] = state->streams.size();
    state->streams.emplace_back(model, client, find_stream_filters(model, settings.streams));
  }
  for (const auto& client : state->clients)
    TRY(state->subscribe(client, client.inbox + ".>", {}));

  // Origins first, so that mirrors and sources find them.
  for (const bool copies : {false, true}) {
    for (auto& stream : state->streams) {
      const auto& config = stream.model.config;
      const bool is_copy = config["mirror"].is_object() || !config["sources"].items().empty();
      if (is_copy == copies) TRY(state->create(stream, stop));
    }
  }

  state->divide(settings.max_bytes);
  TRY(state->fill(stop));

  std::unique_ptr<JetStreamLoad> load(new JetStreamLoad(std::move(state)));
  load->avoid(sandbox.policy.accept);
  load->resume();
  return load;
}

void JetStreamLoad::avoid(const findings::Acceptances& risks) {
  const std::lock_guard lock(state_->mutex);
  state_->sends_conflicts = !risks.covers("series-skipped");
  state_->sends_duplicates = state_->sends_conflicts && !risks.covers("duplicate-messages");
}

void JetStreamLoad::allow_additional_replicas() {
  state_->may_have_more_replicas = true;
}

void JetStreamLoad::resume() {
  for (auto& stream : state_->streams) {
    const std::lock_guard lock(state_->mutex);
    stream.to_repeat.reset();  // the server may no longer detect it as a duplicate
  }
  state_->traffic =
      std::jthread([raw = state_.get()](const std::stop_token& end) { raw->run(end); });
}

Result<DataReport> JetStreamLoad::finish(cluster::Poller& poller,
                                         const std::stop_token& stop,
                                         const std::vector<Period>& unreliable) {
  auto& state = *state_;
  DataReport report;
  state.traffic.request_stop();
  state.traffic.join();
  state.wait_for_answers();

  report.violations = state.find_stuck_consumers(stop);
  report.violations.append_range(wait_for_replicas(state.sandbox, poller, stop));
  state.copy_to_mirrors();
  for (auto& stream : state.streams) {
    const std::lock_guard lock(state.mutex);
    for (const auto& [from, until, name] : unreliable) {
      if (name.empty() || name == stream.model.title())
        report.excused_repeats += stream.ledger.forget_repeats(from, until);
    }
    if (state.confirms_early) report.early_repeats += stream.ledger.forget_last_acknowledgments();
  }

  for (std::size_t i = 0; i < state.streams.size(); ++i) {
    const auto& stream = state.streams[i];
    for (const auto& violation : TRY(state.compare_stream(i, stop)))
      report.violations.push_back(fmt::format("stream {}: {}", stream.model.title(), violation));
    const std::lock_guard lock(state.mutex);
    ++report.streams;
    report.consumers += stream.model.consumers.size();
    if (stream.is_publishable()) report.messages += stream.ledger.stored_count();
    report.acknowledgments += stream.ledger.confirmed_count();
    report.rejected_writes += stream.expected_rejections;
  }

  const std::lock_guard lock(state.mutex);
  report.publishes = state.publishes;
  const auto unconfirmed = state.count_unconfirmed();
  report.failed_publishes = unconfirmed - std::min(unconfirmed, state.pending_before_traffic);
  return report;
}

std::string DataReport::sentence() const {
  const auto healthy = early_repeats == 0
                           ? "nothing was lost, changed or redelivered"
                           : fmt::format(
                                 "nothing was lost or changed; leader elections caused redelivery "
                                 "of {}, which is normal on {}",
                                 base::count_of(early_repeats, "message"),
                                 rules::Behavior("confirms-acks-early").releases());
  return fmt::format("{} and {}: the servers confirmed {} messages and {} acks; {}",
                     base::count_of(streams, "stream"),
                     base::count_of(consumers, "consumer"),
                     messages,
                     acknowledgments,
                     violations.empty() ? healthy : base::join(violations, "; "));
}

}  // namespace rehearsal
