// SPDX-License-Identifier: Apache-2.0
#include "parity/operation.h"
#include "parity/test_stream.h"

#include <algorithm>

#include <fmt/format.h>

// Operations of consumers.
namespace parity {

namespace {

using base::Json;

// A busy machine makes every delay longer, so only a lower bound can be compared.
class Stopwatch {
 public:
  std::string check(base::milliseconds least) const {
    const bool is_early = base::current_clock().now() - started_ < least;
    return fmt::format("{} {} ms", is_early ? "before" : "not before", least.count());
  }

 private:
  base::Time started_ = base::current_clock().now();
};

std::vector<std::string> show_sorted(const Messages& messages) {
  auto shown = show(messages);
  std::ranges::sort(shown);
  return shown;
}

std::vector<std::string> show_counters(const Messages& messages) {
  std::vector<std::string> shown;
  for (const auto& message : messages) {
    const auto delivery = probe::parse_ack_subject(message.reply).value_or(probe::Delivery());
    shown.push_back(fmt::format("{}/{} sequence {}, {} pending",
                                delivery.stream,
                                delivery.consumer,
                                delivery.consumer_sequence,
                                delivery.pending));
  }
  return shown;
}

void consume_and_ack(Exercise& test, const char* config) {
  TestStream stream(test);
  stream.fill(30);
  TestConsumer consumer(stream, json(config));
  const auto first = consumer.fetch(30);
  test.record("stored messages", show(first));
  test.record("state before the acks", consumer.state("{'delivered':30,'unacked':30}"));
  consumer.ack(first);
  test.record("state after the acks", consumer.state("{'floor':30,'unacked':0}"));

  // The request waits before the messages arrive.
  if (!consumer.config().find("deliver_subject")) consumer.pull("{'batch':11}");
  stream.fill(10);
  stream.publish("b", "text", {{"Tag", "1"}});
  const auto second = consumer.next(11);
  test.record("new messages", show(second));
  consumer.ack(second);
  test.record("final state", consumer.state("{'floor':41,'unacked':0}"));
}

void pull_requests(Exercise& test) {
  TestStream stream(test);
  TestConsumer consumer(stream, json("{'max_batch':5,'max_waiting':1}"));
  const auto pull = [&](const char* step, const char* options, std::size_t count = 1) {
    consumer.pull(options);
    const auto messages = consumer.next(count);
    test.record(step, show(messages));
    return messages;
  };
  pull("empty stream", "{'batch':1,'no_wait':true}");
  const Stopwatch stopwatch;
  pull("expiry", "{'batch':2,'expires':150000000}");
  test.record("expiry", stopwatch.check(base::milliseconds(140)));
  pull("batch above the limit", "{'batch':6}");

  stream.fill(8);
  consumer.state("{'pending':8}");
  test.record("counters", show_counters(pull("batch", "{'batch':3}", 3)));
  test.record("state after a batch", consumer.state("{'delivered':3,'pending':5}"));
  pull("batch without waiting", "{'batch':2,'no_wait':true}", 2);
  pull("byte limit", "{'batch':2,'max_bytes':10}");
  pull("rest", "{'batch':3}", 3);
  pull("heartbeat", "{'batch':1,'expires':30000000000,'idle_heartbeat':150000000}");
  test.record("deletion", show_response(consumer.call("DELETE")));
  test.record("deletion", consumer.state("{'error':'error 10014'}"));
}

void ack_policies(Exercise& test) {
  TestStream stream(test);
  stream.fill(5);
  TestConsumer each(stream);
  if (const auto messages = each.fetch(5); messages.size() == 5) {
    each.ack(messages[1]);
    each.ack(messages[3]);
    test.record("acks out of order", each.state("{'delivered':5,'floor':0,'unacked':3}"));
    each.ack(messages[0]);
    test.record("ack that closes a gap", each.state("{'unacked':2,'floor':2}"));
  }
  TestConsumer all(stream, json("{'durable_name':'ALL','ack_policy':'all'}"));
  if (const auto messages = all.fetch(5); messages.size() == 5) all.ack(messages[3]);
  test.record("ack policy all", all.state("{'unacked':1,'floor':4}"));
  TestConsumer none(stream, json("{'durable_name':'NONE','ack_policy':'none'}"));
  none.fetch(5);
  test.record("ack policy none", none.state("{'unacked':0,'floor':5}"));
}

void redelivery(Exercise& test) {
  TestStream stream(test);
  stream.fill(3);
  TestConsumer consumer(stream, json("{'ack_wait':200000000}"));
  const Stopwatch stopwatch;
  if (const auto messages = consumer.fetch(3); messages.size() == 3) consumer.ack(messages[1]);
  test.record("first redelivery", show_sorted(consumer.fetch(2)));
  test.record("first redelivery", stopwatch.check(base::milliseconds(190)));
  const auto last = consumer.fetch(2);
  test.record("second redelivery", show_sorted(last));
  consumer.ack(last);
  test.record("state", consumer.state("{'unacked':0,'floor':7}"));
}

void naks(Exercise& test) {
  TestStream stream(test);
  stream.fill(1);
  TestConsumer consumer(stream);
  auto message = consumer.fetch();
  for (int attempt = 0; attempt < 6; ++attempt) {
    consumer.ack(message, "-NAK");
    message = consumer.fetch();
    test.record("redelivery after a nak", show(message));
  }
  const Stopwatch stopwatch;
  consumer.ack(message, R"(-NAK {"delay":250000000})");
  message = consumer.fetch();
  test.record("nak with a delay", show(message));
  test.record("nak with a delay", stopwatch.check(base::milliseconds(200)));

  const auto advisories = test.receiver().subscribe("$JS.EVENT.ADVISORY.CONSUMER.MSG_TERMINATED." +
                                                    stream.name() + ".*");
  consumer.ack(message, "+TERM");
  test.record("state after a term", consumer.state("{'unacked':0,'floor':8}"));
  test.record(
      "advisory of a term",
      show_response(json(test.receiver().next(advisories).data), {"stream_seq", "deliveries"}));
  stream.fill(2);
  test.receiver().publish(consumer.fetch().reply, "+NXT", consumer.address());
  test.record("ack that asks for the next message", show(consumer.next(1)));
}

void max_deliver(Exercise& test) {
  TestStream stream(test);
  const auto advisories = test.receiver().subscribe("$JS.EVENT.ADVISORY.CONSUMER.MAX_DELIVERIES." +
                                                    stream.name() + ".*");
  stream.fill(1);
  TestConsumer consumer(stream, json("{'max_deliver':3}"));
  for (int attempt = 0; attempt < 3; ++attempt) {
    const auto message = consumer.fetch();
    test.record("deliveries", show(message));
    consumer.ack(message, "-NAK");
  }
  stream.fill(1);
  test.record("message after the last delivery", show(consumer.fetch()));
  test.record(
      "advisory",
      show_response(json(test.receiver().next(advisories).data), {"stream_seq", "deliveries"}));
}

void ack_progress(Exercise& test) {
  TestStream stream(test);
  stream.fill(1);
  TestConsumer consumer(stream, json("{'ack_wait':600000000}"));
  const auto message = consumer.fetch();
  test.receiver().poll(consumer.queue(), base::milliseconds(150));
  const Stopwatch stopwatch;
  consumer.ack(message, "+WPI");
  test.record("redelivery", show(consumer.fetch()));
  test.record("redelivery", stopwatch.check(base::milliseconds(560)));
}

void backoff(Exercise& test) {
  TestStream stream(test);
  stream.fill(1);
  const Stopwatch stopwatch;
  TestConsumer consumer(stream, json("{'max_deliver':4,'backoff':[100000000,500000000]}"));
  test.record("deliveries", show(consumer.fetch(3)));
  test.record("third delivery", stopwatch.check(base::milliseconds(550)));
}

void max_ack_pending(Exercise& test) {
  TestStream stream(test);
  stream.fill(6);
  TestConsumer consumer(stream, json("{'max_ack_pending':2}"));
  consumer.pull("{'batch':6}");
  const auto first = consumer.next(2);
  test.record("state at the limit", consumer.state("{'delivered':2,'unacked':2}"));
  consumer.ack(first);
  test.record("messages after the acks", show(consumer.next(2)));
  test.record("higher limit", consumer.update(json("{'max_ack_pending':10}")));
  test.record("higher limit", show(consumer.next(2)));
  test.record("invalid update", consumer.update(json("{'ack_policy':'none'}")));
}

void read_with(TestStream& stream, const char* step, const char* settings, std::size_t count) {
  auto config = json(settings);
  config.set("durable_name", "");
  config.set("num_replicas", 1);
  TestConsumer consumer(stream, config);
  stream.test().record(step, consumer.state(fmt::format("{{'pending':{}}}", count)));
  stream.test().record(step, show(consumer.fetch(count)));
}

void deliver_policies(Exercise& test) {
  TestStream stream(test);
  stream.fill(9, {"a", "b.x", "b.y"});
  read_with(stream, "last", "{'deliver_policy':'last'}", 1);
  read_with(
      stream, "start sequence", "{'deliver_policy':'by_start_sequence','opt_start_seq':7}", 3);
  read_with(stream,
            "last per subject",
            "{'deliver_policy':'last_per_subject','filter_subject':'b.*'}",
            2);
  const auto time = stream.call("MSG.GET", json("{'seq':6}"))["message"]["time"].text();
  read_with(stream,
            "start time",
            fmt::format("{{'deliver_policy':'by_start_time','opt_start_time':'{}'}}", time).c_str(),
            4);
  TestConsumer only_new(stream, json("{'deliver_policy':'new'}"));
  stream.fill(1);
  test.record("new", show(only_new.fetch()));
}

void filters(Exercise& test) {
  TestStream stream(test);
  stream.fill(12, {"a", "b.x", "b.y", "c"});
  stream.call("MSG.DELETE", json("{'seq':5}"));
  read_with(stream, "literal filter", "{'filter_subject':'a'}", 2);
  read_with(stream, "wildcard filter", "{'filter_subject':'b.*'}", 6);
  read_with(stream, "headers only", "{'filter_subject':'c','headers_only':true}", 3);
  read_with(stream, "last of a filter", "{'filter_subject':'b.x','deliver_policy':'last'}", 1);
}

void multiple_filters(Exercise& test) {
  TestStream stream(test);
  stream.fill(12, {"c", "a", "b.x", "b.y"});
  TestConsumer consumer(stream, json("{'filter_subjects':['a','b.y','d']}"));
  test.record("stored messages", show(consumer.fetch(6)));
  stream.fill(4, {"c", "d", "b.x", "b.y"});
  test.record("new messages", show(consumer.fetch(2)));
  test.record("state", consumer.state("{'delivered':8,'pending':0}"));
  Json names;
  test.wait_until([&] {
    names = call_api(test.receiver(), {"CONSUMER.NAMES." + stream.name()})["consumers"];
    return !names.items().empty();
  });
  test.record("names", names.dump());
}

void push_groups(Exercise& test) {
  TestStream stream(test);
  TestConsumer consumer(stream, json("{'deliver_subject':'push','deliver_group':'workers'}"));
  auto& client = test.receiver();
  const auto second = client.subscribe(consumer.address(), "workers");
  client.flush();
  stream.fill(30);
  Messages all;
  std::size_t of_second = 0;
  test.wait_until([&] {
    client.flush();
    all.append_range(client.take(consumer.queue()));
    const auto more = client.take(second);
    of_second += more.size();
    all.append_range(more);
    return all.size() >= 30;
  });
  test.record("messages", show_sorted(all));
  test.record("distribution", of_second > 0 && of_second < all.size() ? "to both" : "to one");
  consumer.ack(all);
  test.record("state", consumer.state("{'floor':30,'unacked':0}"));
}

void heartbeats(Exercise& test) {
  TestStream stream(test);
  stream.fill(2);
  TestConsumer consumer(
      stream, json("{'deliver_subject':'push','ack_policy':'none','idle_heartbeat':200000000}"));
  // On a busy machine, a heartbeat can precede the messages.
  const auto next = [&](bool is_heartbeat) {
    Message message;
    test.wait_until(
        [&] {
          message = test.receiver().next(consumer.queue());
          return message.status.empty() != is_heartbeat;
        },
        {});
    return show(message);
  };
  for (const bool is_heartbeat : {false, false, true, true})
    test.record(is_heartbeat ? "heartbeats" : "messages", next(is_heartbeat));
}

// Without responses, the server stops after 2 MiB. Source: server/consumer.go, setMaxPendingBytes.
void flow_control(Exercise& test) {
  constexpr std::size_t kCount = 20;
  TestStream stream(test, json("{'storage':'memory'}"));
  for (std::size_t i = 0; i < kCount; ++i)
    stream.publish("a", large_payload(128 * 1024));
  TestConsumer consumer(stream,
                        json("{'deliver_subject':'push','ack_policy':'none','flow_control':true,"
                             "'idle_heartbeat':60000000000}"));
  Messages chunks;
  bool was_asked = false;
  while (chunks.size() < kCount && !test.has_failed()) {
    auto message = test.receiver().next(consumer.queue());
    if (probe::is_flow_control(message.reply)) {
      was_asked = true;
      test.receiver().publish(message.reply, "");
    } else if (!test.has_failed()) {
      chunks.push_back(std::move(message));
    }
  }
  test.record("messages", show(chunks));
  test.record("flow control", was_asked ? "requested" : "never requested");
}

void work_queues(Exercise& test) {
  TestStream stream(test, json("{'retention':'workqueue'}"));
  stream.fill(14, {"a", "a", "a", "a", "a", "a", "b"});
  TestConsumer consumer(stream, json("{'filter_subject':'a'}"));
  auto overlapping = consumer.config();
  overlapping.set("durable_name", "D");
  test.record(
      "overlapping consumer",
      show_response(call_api(test.receiver(), probe::create_consumer(stream.name(), overlapping))));
  auto messages = consumer.fetch(12);
  test.record("messages", show(messages));
  test.record("state before the acks", stream.state());
  if (messages.size() != 12) return;
  consumer.ack(messages.back(), "+TERM");
  consumer.ack(Messages(messages.begin() + 1, messages.end() - 1));
  test.record("state after the acks", stream.state("{'messages':3}"));
  test.record("remaining messages", stream.contents());
}

void interest_retention(Exercise& test) {
  TestStream stream(test, json("{'retention':'interest'}"));
  stream.fill(2);
  test.record("messages without a consumer", stream.state("{'messages':0,'last':2}"));
  TestConsumer fast(stream);
  TestConsumer slow(stream, json("{'durable_name':'SLOW'}"));
  stream.fill(6);
  fast.ack(fast.fetch(6));
  fast.state("{'floor':6}");
  test.record("messages that one consumer has acked", stream.state());
  slow.ack(slow.fetch(4));
  test.record("messages that both have acked", stream.state("{'messages':2}"));
  slow.call("DELETE");
  test.record("messages of a deleted consumer", stream.state("{'messages':0}"));
}

void inactive_consumers(Exercise& test) {
  TestStream stream(test);
  TestConsumer idle(stream, json("{'durable_name':'','inactive_threshold':100000000}"));
  TestConsumer bound(
      stream, json("{'durable_name':'','deliver_subject':'push','inactive_threshold':400000000}"));
  TestConsumer durable(stream);
  test.allow(std::chrono::seconds(2));
  test.record("idle consumer", idle.state("{'error':'error 10014'}"));
  test.record("consumer with a subscriber", bound.state("{}"));
  test.record("durable consumer", durable.state("{}"));
}

void paused_consumers(Exercise& test) {
  TestStream stream(test);
  TestConsumer consumer(stream);
  const auto pause = [&](const char* payload) {
    test.record("request", show_response(consumer.call("PAUSE", json(payload)), {"paused"}));
  };
  pause("{'pause_until':'2200-01-01T00:00:00Z'}");
  test.wait_until([&] { return consumer.call("INFO")["paused"].boolean(); });
  stream.fill(2);
  consumer.pull("{'batch':2,'expires':100000000}");
  test.record("pull while paused", show(consumer.next(1)));
  pause("{}");
  test.wait_until([&] { return !consumer.call("INFO")["paused"].boolean(); });
  consumer.pull("{'batch':3}");
  stream.fill(1);
  test.record("pull after the pause", show(consumer.next(3)));
}

void priority_groups(Exercise& test) {
  TestStream stream(test);
  stream.fill(3);
  TestConsumer overflow(stream, json("{'priority_groups':['g'],'priority_policy':'overflow'}"));
  overflow.pull("{'batch':1,'min_pending':10,'expires':100000000}");
  test.record("pull below the threshold", show(overflow.next(1)));
  overflow.pull("{'batch':1,'min_pending':2}");
  test.record("pull above the threshold", show(overflow.next(1)));

  TestConsumer pinned(stream,
                      json("{'durable_name':'P','priority_groups':['g'],"
                           "'priority_policy':'pinned_client','priority_timeout':60000000000}"));
  const auto id = pinned.fetch().header("Nats-Pin-Id");
  pinned.pull("{'batch':1,'id':'other'}");
  test.record("pull of a different client",
              test.receiver().next(pinned.queue()).status.substr(0, 3));
  pinned.pull(fmt::format("{{'batch':1,'id':'{}'}}", id));
  test.record("pull of the pinned client", show(pinned.next(1)));
}

}  // namespace

Operations consumer_operations() {
  using enum Spread;
  const auto consume = [](const char* config) {
    return [config](Exercise& test) { consume_and_ack(test, config); };
  };
  return {{"pull-consumers", all_streams, consume("{}")},
          {"push-consumers", all_streams, consume("{'deliver_subject':'push'}")},
          {"pull-requests", streams, pull_requests},
          {"ack-policies", streams, ack_policies},
          {"redelivery", streams, redelivery, 0, true},
          {"naks", streams, naks, 0, true},
          {"max-deliver", streams, max_deliver},
          {"ack-progress", streams, ack_progress, 0, true},
          {"backoff", streams, backoff, 0, true},
          {"max-ack-pending", streams, max_ack_pending},
          {"deliver-policies", both_stores, deliver_policies},
          {"filters", both_stores, filters},
          {"multiple-filters", streams, multiple_filters},
          {"push-groups", streams, push_groups},
          {"heartbeats", streams, heartbeats, 0, true},
          {"flow-control", one_stream, flow_control},
          {"work-queues", all_stores, work_queues},
          {"interest-retention", streams, interest_retention},
          {"inactive-consumers", one_stream, inactive_consumers, 0, true},
          {"paused-consumers", streams, paused_consumers, 1},
          {"priority-groups", one_stream, priority_groups, 1}};
}

}  // namespace parity
