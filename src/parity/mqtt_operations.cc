// SPDX-License-Identifier: Apache-2.0
#include "parity/mqtt_client.h"
#include "parity/operation.h"
#include "probe/test_message.h"

// Operations of MQTT clients.
namespace parity {

namespace {

// The first client of an account waits for the server to create its streams.
constexpr auto kMqttSetupTime = std::chrono::seconds(3);

void mqtt_messages(Exercise& test) {
  const auto& id = test.id();
  MqttClient publisher(test, 0, {id + "p"});
  test.record("connection", publisher.connect_result());
  auto& service = test.connect(1, kDeviceUser);
  auto& local = test.connect(0, kDeviceUser);
  const auto queue = service.subscribe(test.subject("up.>"));
  MqttClient subscriber(test, 1, {id + "s"});
  test.record("subscriptions", subscriber.subscribe(id + "/up/+", 0));
  test.record("subscriptions", subscriber.subscribe(id + "/safe/#", 1));
  test.record("subscriptions", subscriber.subscribe(id + "/down", 0));
  test.sync(local, service);

  for (std::uint64_t number = 1; number <= 12; ++number)
    publisher.publish(id + "/up/a", probe::make_message(number), 0);
  publisher.publish(id + "/up/b", large_payload(70'000), 0);
  test.record("QoS 0", subscriber.next(13));
  test.record("messages to a NATS client", show(service.next(queue, 13)));
  for (std::uint64_t number = 1; number <= 12; ++number)
    publisher.publish(id + "/safe/a/b", probe::make_message(number), 1);
  test.record("QoS 1", subscriber.next(12));
  local.publish(test.subject("down"), "command");
  test.record("message of a NATS client", subscriber.next(1));
}

void mqtt_sessions(Exercise& test) {
  const auto& id = test.id();
  const MqttClient::Options lasting{.id = id + "k", .keeps_session = true};
  MqttClient first(test, 0, lasting);
  test.record("subscription", first.subscribe(id + "/orders", 1));
  first.disconnect();

  MqttClient publisher(test, 0, {.id = id + "w", .will_topic = id + "/will"});
  publisher.publish(id + "/state", "old", 1, true);
  publisher.publish(id + "/state", "new", 1, true);
  publisher.publish(id + "/orders", "while offline", 1);
  MqttClient second(test, 0, lasting);
  test.record("resumed session", second.connect_result());
  test.record("resumed session", second.next(1));

  MqttClient late(test, 0, {id + "l"});
  late.subscribe(id + "/state", 0);
  test.record("retained message", late.next(1));
  late.subscribe(id + "/will", 0);
  publisher.drop();
  test.record("will", late.next(1));
}

// An empty message removes the retained one, which a server may do only after its ack.
void mqtt_retention(Exercise& test) {
  const auto topic = test.id() + "/kept/a";
  MqttClient publisher(test, 0, {test.id() + "r"});
  MqttClient subscriber(test, 0, {test.id() + "n"});
  const auto subscribe_again = [&] {
    subscriber.subscribe(test.id() + "/kept/+", 0);
    publisher.publish(topic, "live", 1);
    auto messages = subscriber.next(1);
    if (!messages.empty() && !messages[0].contains("live")) subscriber.next(1);
    return messages.empty() ? "" : messages[0];
  };
  const auto record_once = [&](const std::string& step, const std::string& data) {
    std::string first;
    test.wait_until([&] {
      first = subscribe_again();
      return first.contains(data);
    });
    test.record(step, first);
  };
  publisher.publish(topic, "stored", 1, true);
  record_once("retained message for a wildcard", "stored");
  publisher.publish(topic, "", 1, true);
  subscriber.next(1);
  record_once("first message after a removal", "live");
}

}  // namespace

Operations mqtt_operations() {
  // The first clients of an account must not connect at the same time.
  const auto mqtt = [](Exercise& test) {
    test.allow(kMqttSetupTime);
    mqtt_messages(test);
    mqtt_sessions(test);
    mqtt_retention(test);
  };
  return {{"mqtt", Spread::one_stream, mqtt, 0, true, "over MQTT"}};
}

}  // namespace parity
