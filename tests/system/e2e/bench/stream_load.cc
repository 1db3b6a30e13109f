// SPDX-License-Identifier: Apache-2.0
#include "tests/system/e2e/bench/stream_load.h"

#include "base/clock.h"
#include "tests/support/eventually.h"
#include "tests/system/e2e/jetstream_client.h"

#include <algorithm>
#include <deque>
#include <future>
#include <stdexcept>

#include <fmt/format.h>
#include <nats/nats.h>
#include <unistd.h>

namespace e2e {

namespace {

using Clock = std::chrono::steady_clock;
using namespace std::chrono_literals;

constexpr int kStreams = 3;
constexpr auto kPublishInterval = 20ms;
constexpr auto kPublishTimeout = 2s;
// A slower acknowledgment counts as an interruption, like a failed publish.
constexpr auto kMaxAckTime = 500ms;
constexpr std::int64_t kFetchTimeoutMs = 5000;  // the default of libnats for JetStream requests
constexpr auto kMaxPause = 120s;

std::string stream_name(int index) {
  return fmt::format("S{}", index % kStreams);
}

double seconds_since(Clock::time_point time) {
  return std::chrono::duration<double>(Clock::now() - time).count();
}

// Calls `work` for 0 to `count` - 1, on several threads.
void in_parallel(int count, int threads, const std::function<void(int)>& work) {
  std::atomic<int> next = 0;
  std::vector<std::future<void>> workers;
  for (int i = 0; i < threads; ++i) {
    workers.push_back(std::async(std::launch::async, [&] {
      for (int index = next++; index < count; index = next++)
        work(index);
    }));
  }
  for (auto& worker : workers)
    worker.get();
}

std::unique_ptr<net::NatsConnection> connect(const std::string& server, const std::string& name) {
  auto opened =
      net::NatsConnection::open({.servers = {server}, .name = name, .auth = {}, .events = {}});
  if (!opened) throw std::runtime_error(opened.error().what);
  return *std::move(opened);
}

bool is_stored(net::NatsConnection& connection, const std::string& subject, std::string_view data) {
  const auto ack = connection.request(subject, data, kPublishTimeout);
  return ack && ack->data.find("\"error\"") == std::string::npos;
}

void create_streams(const StreamShape& shape, const std::vector<std::string>& servers) {
  constexpr std::size_t kBulkMessageSize = 64 * 1024;
  JetStreamClient client(servers);
  for (int i = 0; i < kStreams; ++i)
    client.make_stream(stream_name(i), 3);
  client.make_stream(
      "KV_settings",
      3,
      R"({"subjects":["$KV.settings.>"],"max_msgs_per_subject":1,"discard":"new","allow_rollup_hdrs":true,"deny_delete":true})");
  if (shape.has_mirror) {
    client.make_stream("COPY", 3, R"({"subjects":[],"mirror":{"name":"S2"}})");
    client.make_consumer("COPY", "js");
  }
  const auto filler = connect(servers.front(), "filler");
  const std::string bulk(kBulkMessageSize, 'x');
  in_parallel(static_cast<int>(shape.stored / kBulkMessageSize), 8, [&](int) {
    support::eventually("a message is stored", [&] { return is_stored(*filler, "S0.bulk", bulk); });
  });
  in_parallel(shape.consumers, 50, [&](int index) {
    const auto stream = stream_name(index);
    const bool is_active = index < 2 * kStreams;
    const auto name = !is_active         ? fmt::format("idle-{}", index)
                      : index < kStreams ? "libnats"
                                         : "js";
    client.make_consumer(
        stream,
        name,
        fmt::format(R"({{"filter_subject":"{}.{}","num_replicas":{},"deliver_policy":"new"}})",
                    stream,
                    is_active ? "live" : name,
                    shape.consumer_replicas));
  });
}

// A connection of libnats with its defaults, bound to the consumer "libnats" of a stream.
class PullSubscription {
 public:
  PullSubscription(const std::string& server, const std::string& stream) {
    jsSubOptions options;
    jsSubOptions_Init(&options);
    options.Stream = stream.c_str();
    options.Consumer = "libnats";
    const auto subject = stream + ".live";
    if (natsConnection_ConnectTo(&connection_, server.c_str()) != NATS_OK ||
        natsConnection_JetStream(&jetstream_, connection_, nullptr) != NATS_OK ||
        js_PullSubscribe(
            &subscription_, jetstream_, subject.c_str(), "libnats", nullptr, &options, nullptr) !=
            NATS_OK)
      throw std::runtime_error("cannot subscribe to " + stream);
  }

  ~PullSubscription() {
    natsSubscription_Destroy(subscription_);
    jsCtx_Destroy(jetstream_);
    natsConnection_Destroy(connection_);
  }

  PullSubscription(const PullSubscription&) = delete;
  PullSubscription& operator=(const PullSubscription&) = delete;

  // Fetches and acknowledges one message. Returns whether there was one.
  bool fetch() {
    natsMsgList messages{};
    if (natsSubscription_Fetch(&messages, subscription_, 1, kFetchTimeoutMs, nullptr) != NATS_OK)
      return false;
    natsMsg_Ack(messages.Msgs[0], nullptr);
    natsMsgList_Destroy(&messages);
    return true;
  }

 private:
  natsConnection* connection_ = nullptr;
  jsCtx* jetstream_ = nullptr;
  natsSubscription* subscription_ = nullptr;
};

// Likewise, for the bucket "settings". It updates a key itself, and waits until it sees an update.
class KeyWatcher {
 public:
  explicit KeyWatcher(const std::string& server) {
    if (natsConnection_ConnectTo(&connection_, server.c_str()) != NATS_OK ||
        natsConnection_JetStream(&jetstream_, connection_, nullptr) != NATS_OK ||
        js_KeyValue(&bucket_, jetstream_, "settings") != NATS_OK ||
        kvStore_WatchAll(&watcher_, bucket_, nullptr) != NATS_OK)
      throw std::runtime_error("cannot watch the bucket");
  }

  ~KeyWatcher() {
    kvWatcher_Destroy(watcher_);
    kvStore_Destroy(bucket_);
    jsCtx_Destroy(jetstream_);
    natsConnection_Destroy(connection_);
  }

  KeyWatcher(const KeyWatcher&) = delete;
  KeyWatcher& operator=(const KeyWatcher&) = delete;

  bool sees_update() {
    constexpr std::int64_t kTimeoutMs = 200;
    natsConnection_PublishString(connection_, "$KV.settings.key", "value");
    kvEntry* entry = nullptr;
    const bool has_entry =
        kvWatcher_Next(&entry, watcher_, kTimeoutMs) == NATS_OK && entry != nullptr;
    kvEntry_Destroy(entry);
    return has_entry;
  }

 private:
  natsConnection* connection_ = nullptr;
  jsCtx* jetstream_ = nullptr;
  kvStore* bucket_ = nullptr;
  kvWatcher* watcher_ = nullptr;
};

// Opens a connection every second, on the servers in turn, and closes it after 15 seconds.
void churn(const std::stop_token& stop, std::vector<std::string> servers) {
  constexpr std::size_t kOpenConnections = 15;
  std::deque<std::unique_ptr<net::NatsConnection>> connections;
  while (base::current_clock().wait(1s, stop)) {
    std::ranges::rotate(servers, servers.begin() + 1);
    auto opened = net::NatsConnection::open(
        {.servers = {servers.front()}, .name = "job", .auth = {}, .events = {}});
    if (opened) connections.push_back(*std::move(opened));
    if (connections.size() > kOpenConnections) connections.pop_front();
  }
}

}  // namespace

StreamLoad::StreamLoad(const StreamShape& shape, const std::vector<std::string>& servers) {
  create_streams(shape, servers);
  ::sync();  // or the first fsync of a server would wait until gigabytes are written
  for (int i = 0; i < kStreams; ++i) {
    const auto& server = servers[static_cast<std::size_t>(i) % servers.size()];
    const auto stream = stream_name(i);
    publishers_.emplace_back([this, server, stream](const std::stop_token& stop) {
      publish(stop, server, stream + ".live");
    });
    consumers_.emplace_back(
        [this, server, stream](const std::stop_token& stop) { consume(stop, server, stream); });
  }
  consumers_.emplace_back(
      [this, server = servers.front()](const std::stop_token& stop) { watch(stop, server); });
  publishers_.emplace_back([servers](const std::stop_token& stop) { churn(stop, servers); });
  js_consumers_.emplace(
      "consume.mjs",
      fmt::format("{}", fmt::join(servers, ",")),
      std::string("S0:js S1:js S2:js S1:") + (shape.has_mirror ? " COPY:js" : ""));
  support::eventually("the consumers receive messages", [&] { return consuming_ == kStreams + 1; });
  const std::lock_guard lock(mutex_);
  result_ = {};
}

// Waits for each acknowledgment. An interruption lasts from a publish until the next acknowledgment.
void StreamLoad::publish(const std::stop_token& stop,
                         const std::string& server,
                         const std::string& subject) {
  const auto connection = connect(server, "publisher");
  while (!stop.stop_requested()) {
    const auto sent = Clock::now();
    int failed = 0;
    for (; !is_stored(*connection, subject, "message") && !stop.stop_requested(); ++failed)
      std::this_thread::sleep_for(kPublishInterval);
    const bool is_delayed = Clock::now() - sent > kMaxAckTime;
    if (failed > 0 || is_delayed) {
      const std::lock_guard lock(mutex_);
      result_.failed_publishes += failed;
      result_.delayed_messages += is_delayed ? 1 : 0;
      result_.unacknowledged += seconds_since(sent);
    }
    std::this_thread::sleep_until(sent + kPublishInterval);
  }
}

// Ends with a message, so that a pause at the end of the upgrade counts in full.
void StreamLoad::consume(const std::stop_token& stop,
                         const std::string& server,
                         const std::string& stream) {
  PullSubscription subscription(server, stream);
  ++consuming_;
  for (auto received = Clock::now(); !stop.stop_requested(); received = Clock::now()) {
    while (!subscription.fetch() && Clock::now() - received < kMaxPause)
      std::this_thread::sleep_for(kPublishInterval);
    const std::lock_guard lock(mutex_);
    result_.libnats_pause = std::max(result_.libnats_pause, seconds_since(received));
  }
}

void StreamLoad::watch(const std::stop_token& stop, const std::string& server) {
  KeyWatcher watcher(server);
  ++consuming_;
  for (auto received = Clock::now(); !stop.stop_requested(); received = Clock::now()) {
    do {
      std::this_thread::sleep_for(5 * kPublishInterval);
    } while (!watcher.sees_update() && Clock::now() - received < kMaxPause);
    const std::lock_guard lock(mutex_);
    result_.watcher_pause = std::max(result_.watcher_pause, seconds_since(received));
  }
}

StreamLoadResult StreamLoad::finish() {
  const auto total = js_consumers_->finish();
  const auto pause = [&](std::size_t reader) { return total["pauses"].items().at(reader).real(); };
  consumers_.clear();
  publishers_.clear();
  result_.js_pause = std::max({pause(0), pause(1), pause(2)});
  result_.ordered_pause = pause(3);
  if (total["pauses"].items().size() > 4) result_.mirror_pause = pause(4);
  return result_;
}

}  // namespace e2e
