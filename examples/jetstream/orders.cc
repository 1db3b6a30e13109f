// SPDX-License-Identifier: Apache-2.0

// The demo's application: an ordinary libnats client that knows nothing about natsctl.
//
// `demo-orders URL` creates the R3 stream ORDERS and publishes numbered orders, retrying each one
// until it is acknowledged. On SIGTERM, it reads the stream back and prints what it measured.
// Exits with 1 if an acknowledged order is missing.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <map>
#include <stdexcept>
#include <string>
#include <thread>

#include <nats/nats.h>

namespace {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

constexpr const char* kStream = "ORDERS";  // also its subject
constexpr auto kPublishInterval = 20ms;
constexpr auto kAckTimeout = 500ms;
constexpr auto kRetryLimit = 60s;

std::atomic<bool> is_stopping = false;

void retry(const std::string& action, auto attempt) {
  const auto deadline = Clock::now() + kRetryLimit;
  for (auto status = attempt(); status != NATS_OK; status = attempt()) {
    if (Clock::now() > deadline)
      throw std::runtime_error("cannot " + action + ": " + natsStatus_GetText(status));
    std::this_thread::sleep_for(kPublishInterval);
  }
}

void create_stream(jsCtx* js) {
  jsStreamConfig config;
  jsStreamConfig_Init(&config);
  config.Name = kStream;
  config.Replicas = 3;
  retry("create the stream", [&] { return js_AddStream(nullptr, js, &config, nullptr, nullptr); });
}

// Orders have no Nats-Msg-Id, because 2.9 and 2.10 deduplicate differently (`natsctl explain
// duplicate-messages`). A retry after a lost acknowledgment therefore stores an order twice.
void publish(jsCtx* js, int order) {
  const auto id = std::to_string(order);
  jsPubOptions options;
  jsPubOptions_Init(&options);
  options.MaxWait = kAckTimeout.count();
  retry("publish order " + id, [&] {
    return js_Publish(
        nullptr, js, kStream, id.data(), static_cast<int>(id.size()), &options, nullptr);
  });
}

// Returns how many times the stream contains each order.
std::map<int, int> count_stored_orders(jsCtx* js) {
  jsStreamInfo* info = nullptr;
  retry("look up the stream",
        [&] { return js_GetStreamInfo(&info, js, kStream, nullptr, nullptr); });
  const auto last_sequence = info->State.LastSeq;
  jsStreamInfo_Destroy(info);

  std::map<int, int> copies;
  for (std::uint64_t sequence = 1; sequence <= last_sequence; ++sequence) {
    natsMsg* message = nullptr;
    retry("read the stream", [&] {
      const auto status = js_GetMsg(&message, js, kStream, sequence, nullptr, nullptr);
      return status == NATS_NOT_FOUND ? NATS_OK : status;
    });
    if (message != nullptr) ++copies[std::stoi(natsMsg_GetData(message))];
    natsMsg_Destroy(message);
  }
  return copies;
}

bool publish_and_verify(jsCtx* js) {
  create_stream(js);
  int acknowledged = 0;
  publish(js, ++acknowledged);
  std::puts("Publishing to the R3 stream ORDERS, and waiting for each acknowledgment.");
  std::fflush(stdout);

  Clock::duration longest_pause{};
  while (!is_stopping) {
    const auto sent = Clock::now();
    publish(js, ++acknowledged);
    longest_pause = std::max(longest_pause, Clock::now() - sent);
    std::this_thread::sleep_until(sent + kPublishInterval);
  }

  auto copies = count_stored_orders(js);
  int lost = 0;
  int duplicated = 0;
  for (int order = 1; order <= acknowledged; ++order) {
    if (copies[order] == 0) ++lost;
    if (copies[order] > 1) ++duplicated;
  }
  std::printf("%d acknowledged messages: %d lost, %d stored twice after a retry\n",
              acknowledged,
              lost,
              duplicated);
  std::printf("Longest pause in publishing: %.2f s\n",
              std::chrono::duration<double>(longest_pause).count());
  return lost == 0;
}

bool run(const std::string& url) {
  natsConnection* connection = nullptr;
  jsCtx* js = nullptr;
  retry("connect to " + url, [&] { return natsConnection_ConnectTo(&connection, url.c_str()); });
  retry("use JetStream", [&] { return natsConnection_JetStream(&js, connection, nullptr); });

  const bool is_complete = publish_and_verify(js);
  jsCtx_Destroy(js);
  natsConnection_Destroy(connection);
  return is_complete;
}

}  // namespace

int main(int argc, char** argv) {
  std::signal(SIGTERM, [](int) { is_stopping = true; });
  try {
    return run(argc > 1 ? argv[1] : NATS_DEFAULT_URL) ? 0 : 1;
  } catch (const std::exception& error) {
    std::fprintf(stderr, "demo-orders: %s\n", error.what());
    return 1;
  }
}
