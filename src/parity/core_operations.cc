// SPDX-License-Identifier: Apache-2.0
#include "parity/operation.h"
#include "probe/test_message.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

// Operations of core NATS.
namespace parity {

namespace {

using base::Json;
using probe::make_message;

void publish_numbers(Client& client, const std::string& subject, std::size_t count) {
  for (std::size_t number = 1; number <= count; ++number)
    client.publish(subject, make_message(number));
}

// Answers the next request with its own content, and returns it.
Message echo_request(Client& service, const Client::Queue& queue) {
  auto request = service.next(queue);
  service.publish(request.reply, request.data, {}, request.headers);
  return request;
}

void publish_subscribe(Exercise& test) {
  constexpr std::size_t kCount = 120;
  auto& second = test.connect(test.layout().receiver);
  const auto first_queue = test.receiver().subscribe(test.subject("a"));
  const auto second_queue = second.subscribe(test.subject("a"));
  test.sync(test.sender(), second);
  test.sync();
  publish_numbers(test.sender(), test.subject("a"), kCount);
  test.sender().publish(test.subject("a"), "");
  test.sender().publish(test.subject("a"), std::string("\0\r\nPING\r\n\xff", 10), "reply.to");
  test.sync(test.sender(), second);
  test.sync();
  test.record("messages", show(test.receiver().take(first_queue)));
  test.record("messages of a second subscriber", show(second.take(second_queue)));
}

void wildcards(Exercise& test) {
  std::vector<std::pair<std::string, Client::Queue>> queues;
  for (const auto* filter : {"*", ">", "a.*", "a.>", "*.b", "*.*.c", "a.*.c.>", "a.b", "A.b"})
    queues.emplace_back(filter, test.receiver().subscribe(test.subject(filter)));
  test.sync();
  // The second round is matched from the server's cache.
  for (int round = 0; round < 2; ++round) {
    for (const auto* subject :
         {"a", "a.b", "a.b.c", "a.x.c.d", "x.b", "ab.c", "a.é-_/$", "a.b.c.d.e.f.g.h.i.j.k.l.m"})
      test.sender().publish(test.subject(subject), "");
  }
  test.sync();
  for (const auto& [filter, queue] : queues)
    test.record("matches of " + filter, show(test.receiver().take(queue)));
}

void headers(Exercise& test) {
  const auto queue = test.receiver().subscribe(test.subject("a"));
  auto& plain = test.connect(test.layout().receiver,
                             kAppUser,
                             Json::object({{"headers", false}, {"no_responders", false}}));
  const auto plain_queue = plain.subscribe(test.subject("a"));
  test.sync(test.sender(), plain);
  test.sync();

  net::Headers many;
  for (int i = 0; i < 20; ++i)
    many.emplace_back(fmt::format("Key-{}", i), std::to_string(i));
  const std::vector<net::Headers> all = {{{"Trace", "1"}},
                                         {{"Tag", "b"}, {"Tag", "a"}, {"lower-case", "a: b"}},
                                         {{"Empty", ""}, {"Long", large_payload(5000)}},
                                         many};
  for (std::size_t i = 0; i < 12; ++i) {
    test.sender().publish(
        test.subject("a"), i % 3 == 0 ? "" : make_message(i), {}, all[i % all.size()]);
  }
  test.record("messages", show(test.receiver().next(queue, 12)));
  test.record("messages to a client without headers", show(plain.next(plain_queue, 12)));
}

void queue_groups(Exercise& test) {
  constexpr std::size_t kCount = 40;
  auto& client = test.receiver();
  const auto first = client.subscribe(test.subject("jobs"), "workers");
  const auto second = client.subscribe(test.subject("jobs"), "workers");
  const auto other_group = client.subscribe(test.subject("*"), "auditors");
  const auto plain = client.subscribe(test.subject("jobs"));
  test.sync();
  publish_numbers(test.sender(), test.subject("jobs"), kCount);
  test.sync();
  auto both = show(client.take(first));
  const auto of_first = both.size();
  both.append_range(show(client.take(second)));
  const bool is_shared = of_first > 0 && of_first < both.size();
  std::ranges::sort(both);
  test.record("messages of a group", both);
  test.record("distribution", is_shared ? "to both members" : "to one member");
  test.record("messages of a second group", show(client.take(other_group)));
  test.record("messages outside the groups", show(client.take(plain)));

  client.unsubscribe(first);
  test.sync();
  publish_numbers(test.sender(), test.subject("jobs"), 20);
  test.sync();
  test.record("messages after a member has left", show(client.take(second)));
}

// Each message must reach exactly one of the members on the other two servers.
void spread_queue_group(Exercise& test) {
  std::vector<std::pair<Client*, Client::Queue>> members;
  for (const int offset : {1, 2}) {
    auto& member = test.connect(test.layout().sender + offset);
    members.emplace_back(&member, member.subscribe(test.subject("jobs"), "workers"));
    test.sync(test.sender(), member);
  }
  publish_numbers(test.sender(), test.subject("jobs"), 40);
  std::vector<std::string> all;
  int busy = 0;
  for (const auto& [member, queue] : members) {
    test.sync(test.sender(), *member);
    const auto own = show(member->take(queue));
    busy += own.empty() ? 0 : 1;
    all.append_range(own);
  }
  std::ranges::sort(all);
  test.record("messages", all);
  test.record("members with messages", std::to_string(busy));
}

void requests(Exercise& test) {
  auto& client = test.sender();
  const auto queue = test.receiver().subscribe(test.subject("service"), "service");
  test.sync();
  const auto inbox = client.new_inbox();
  constexpr std::size_t kCount = 20;
  for (std::size_t i = 0; i < kCount; ++i) {
    client.publish(test.subject("service"),
                   make_message(i),
                   inbox,
                   i % 2 == 0 ? net::Headers() : net::Headers{{"Trace", "1"}});
  }
  for (std::size_t i = 0; i < kCount; ++i)
    echo_request(test.receiver(), queue);
  test.record("responses", show(client.next(inbox, kCount)));
  test.record("request without responders", show(client.request(test.subject("nobody"), "")));

  test.receiver().unsubscribe(queue);
  test.sync();
  test.record("request after the responder has left",
              show(client.request(test.subject("service"), "")));
}

void unsubscribe(Exercise& test) {
  auto& client = test.receiver();
  const auto limited = client.subscribe(test.subject("a"));
  client.unsubscribe(limited, 3);
  const auto ended = client.subscribe(test.subject("a"));
  const auto kept = client.subscribe(test.subject("a"));
  client.unsubscribe(ended);
  client.unsubscribe(client.subscribe(test.subject("b")));
  const auto renewed = client.subscribe(test.subject("b"));
  test.sync();
  publish_numbers(test.sender(), test.subject("a"), 6);
  publish_numbers(test.sender(), test.subject("b"), 2);
  test.sync();
  test.record("messages with a limit of 3", show(client.take(limited)));
  test.record("messages after unsubscribing", show(client.take(ended)));
  test.record("messages of the remaining subscription", show(client.take(kept)));
  test.record("messages after subscribing again", show(client.take(renewed)));

  for (const bool echo : {true, false}) {
    auto& own = test.connect(test.layout().sender, kAppUser, Json::object({{"echo", echo}}));
    const auto queue = own.subscribe(test.subject("own"));
    own.publish(test.subject("own"), "");
    own.flush();
    test.record(echo ? "own messages" : "own messages without echo", show(own.take(queue)));
    own.unsubscribe(queue);
  }
}

void exchange_sizes(Exercise& test, Client& from, Client& to, const std::set<std::size_t>& sizes) {
  const auto queue = to.subscribe(test.subject("a"));
  test.sync(from, to);
  for (const auto size : sizes) {
    from.publish(test.subject("a"), large_payload(size));
    test.record(fmt::format("message of {} bytes", size), show(to.next(queue)));
  }
  from.publish(test.subject("a"), large_payload(70'000), {}, {{"Trace", "1"}});
  test.record("large message with headers", show(to.next(queue)));
  to.unsubscribe(queue);
}

void message_sizes(Exercise& test) {
  exchange_sizes(test, test.sender(), test.receiver(), {1, 512, 4097, 32'768, 65'537, 140'000});
}

void largest_payload(Exercise& test) {
  const auto limit = test.cluster().usage().max_payload;
  auto& client = test.sender();
  test.record("announced limit", client.info()["max_payload"].dump());
  exchange_sizes(test, client, test.receiver(), {limit});
  client.send(fmt::format("PUB {} {}\r\n", test.subject("a"), limit + 1));
  client.flush();
  test.record("message above the limit", client.take_errors());
}

// Clients of current libraries learn the other servers from INFO, and need them to reconnect.
void server_info(Exercise& test) {
  const auto& info = test.sender().info();
  for (const auto* key : {"proto", "headers", "auth_required", "tls_required", "jetstream"})
    test.record(std::string("INFO field ") + key, info[key].dump());
  test.record("advertised servers", std::to_string(info["connect_urls"].items().size()));
}

void permissions(Exercise& test) {
  const auto server = test.layout().sender;
  auto& intruder = test.connect(server, kAppUser, Json::object({{"pass", "wrong"}}));
  test.record("authentication with a wrong password", intruder.take_errors());

  auto& limited = test.connect(server, kLimitedUser);
  auto& other = test.receiver();
  const auto all = other.subscribe(test.subject(">"));
  test.sync(limited, other);
  for (const auto* subject : {"open.a", "open.secret", "closed", "open.a", "closed"})
    limited.publish(test.subject(subject), "");
  test.sync(limited, other);
  limited.flush();
  test.record("permitted publishes", show(other.take(all)));
  test.record("denied publishes", limited.take_errors());

  const auto wide = limited.subscribe(test.subject("open.*"));
  const std::vector queues = {limited.subscribe(test.subject("open.a")),
                              limited.subscribe(test.subject("open.secret")),
                              limited.subscribe(test.subject("closed")),
                              limited.subscribe(test.subject("jobs"), "workers"),
                              limited.subscribe(test.subject("jobs"), "others")};
  test.sync(other, limited);
  for (const auto* subject : {"open.a", "open.secret", "closed", "jobs"})
    other.publish(test.subject(subject), "");
  test.sync(other, limited);
  test.record("denied subscriptions", limited.take_errors());
  test.record("wildcard that includes a denied subject", show(limited.take(wide)));
  for (const auto& queue : queues)
    test.record("permitted subscriptions", show(limited.take(queue)));
}

void response_permissions(Exercise& test) {
  auto& service = test.connect(test.layout().receiver, kResponderUser);
  const auto queue = service.subscribe(test.subject("service"));
  test.sync(test.sender(), service);
  const auto inbox = test.sender().new_inbox();
  test.sender().publish(test.subject("service"), "request", inbox);
  const auto request = echo_request(service, queue);
  test.record("response", show(test.sender().next(inbox)));
  service.publish(request.reply, "second response");
  service.publish(test.subject("other"), "");
  service.flush();
  test.record("denied publishes", std::to_string(service.take_errors().size()));
}

void mappings(Exercise& test) {
  const auto queue = test.receiver().subscribe("to." + test.subject(">"));
  test.sync();
  for (const auto* subject :
       {"plain", "swap.a.b", "rest.a.b.c", "split.a", "split.b", "split.c", "weighted", "unmapped"})
    test.sender().publish("from." + test.subject(subject), subject);
  test.sync();
  test.record("messages", show(test.receiver().take(queue)));
}

// No marker can follow a subscription into another account, so the first message is repeated until
// it arrives.
void stream_imports(Exercise& test) {
  auto& partner = test.connect(test.layout().receiver, kPartnerUser);
  const auto isolated = partner.subscribe(test.subject("private"));
  const auto queue = partner.subscribe("imported.events." + test.subject("a"));
  const auto group = partner.subscribe("imported.events." + test.subject("a"), "workers");
  const auto ready = partner.subscribe("imported.events." + test.subject("ready"));
  test.wait_until([&] {
    test.sender().publish("events." + test.subject("ready"), "");
    return partner.poll(ready, base::milliseconds(10)).has_value();
  });
  test.sender().publish(test.subject("private"), "");
  publish_numbers(test.sender(), "events." + test.subject("a"), 20);
  test.sender().publish("events." + test.subject("a"), "", {}, {{"Trace", "1"}});
  test.record("imported messages", show(partner.next(queue, 21)));
  test.record("imported messages of a queue group", show(partner.next(group, 21)));
  test.record("messages that are not exported", show(partner.take(isolated)));
}

void service_imports(Exercise& test) {
  auto& partner = test.connect(test.layout().sender, kPartnerUser);
  auto& service = test.receiver();
  const auto queue = service.subscribe("service." + test.subject("a"), "service");
  const auto chunks = service.subscribe("chunks." + test.subject("a"));
  test.sync();
  constexpr std::size_t kCount = 12;
  const auto inbox = partner.new_inbox();
  for (std::size_t i = 0; i < kCount; ++i)
    partner.publish("remote." + test.subject("a"), make_message(i), inbox, {{"Trace", "1"}});
  Messages received;
  for (std::size_t i = 0; i < kCount && !test.has_failed(); ++i)
    received.push_back(echo_request(service, queue));
  if (test.has_failed() && !received.empty()) received.pop_back();
  test.record("requests", show(received));
  test.record("responses", show(partner.next(inbox, kCount)));

  partner.publish("chunks." + test.subject("a"), "", inbox);
  publish_numbers(service, service.next(chunks).reply, 3);
  test.record("streamed responses", show(partner.next(inbox, 3)));
}

void system_requests(Exercise& test) {
  auto& system = test.connect(test.layout().receiver, kSystemUser);
  const auto inbox = system.new_inbox();
  system.publish("$SYS.REQ.SERVER.PING", "", inbox);
  std::vector<std::string> names;
  for (const auto& response : system.next(inbox, static_cast<std::size_t>(test.cluster().size()))) {
    const auto json = Json::parse(response.data);
    names.push_back(json ? (*json)["server"]["name"].text() : show(response));
  }
  std::ranges::sort(names);
  test.record("servers that answer a ping", names);
}

void websocket(Exercise& test) {
  auto& browser = test.connect(test.layout().sender, kAppUser, {}, Listener::websocket);
  exchange_sizes(test, browser, test.receiver(), {1, 200, 65'537});
  exchange_sizes(test, test.receiver(), browser, {2, 201, 65'538});
  const auto queue = browser.subscribe(test.subject("*"), "workers");
  test.sync(test.receiver(), browser);
  publish_numbers(test.receiver(), test.subject("b"), 40);
  test.record("messages", show(browser.next(queue, 40)));
  const auto back = test.receiver().subscribe(test.subject("c.d"));
  test.sync(browser, test.receiver());
  publish_numbers(browser, test.subject("c.d"), 40);
  test.record("publishes", show(test.receiver().next(back, 40)));
  test.record("request without responders", show(browser.request(test.subject("x.y"), "")));
}

}  // namespace

Operations core_operations(const Usage& usage) {
  using enum Spread;
  Operations all = {{"publish-subscribe", all_routes, publish_subscribe},
                    {"wildcards", all_routes, wildcards},
                    {"headers", all_routes, headers},
                    {"queue-groups", all_routes, queue_groups},
                    {"spread-queue-group", all_routes, spread_queue_group},
                    {"requests", all_routes, requests},
                    {"unsubscribe", all_routes, unsubscribe},
                    {"message-sizes", all_routes, message_sizes},
                    {"largest-payload", one_route, largest_payload},
                    {"server-info", one_route, server_info},
                    {"permissions", all_routes, permissions},
                    {"response-permissions", one_route, response_permissions},
                    {"mappings", all_routes, mappings},
                    {"stream-imports", all_routes, stream_imports},
                    {"service-imports", all_routes, service_imports},
                    {"system-requests", one_route, system_requests}};
  if (usage.has_websocket) all.push_back({"websocket", all_routes, websocket});
  return all;
}

}  // namespace parity
