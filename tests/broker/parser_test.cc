// SPDX-License-Identifier: Apache-2.0
#include "tests/broker/parser_feed.h"

#include <doctest/doctest.h>

using namespace parser_feed;

TEST_SUITE("broker: parser, clients") {
  TEST_CASE("a PUB has a subject, an optional reply subject and a payload") {
    const ParsedOperation plain = only(Dialect::client, "PUB orders.eu 5\r\nhello\r\n");
    CHECK(plain.verb == Verb::pub);
    CHECK(plain.subject == "orders.eu");
    CHECK(plain.reply == "");
    CHECK(plain.body == "hello");
    const ParsedOperation asking = only(Dialect::client, "pub\torders.eu   inbox.1 0 \r\n\r\n");
    CHECK(asking.reply == "inbox.1");
    CHECK(asking.body == "");
  }

  TEST_CASE("all spellings of a PUB parse identically") {
    const ParsedOperation plain = only(Dialect::client, "PUB orders.eu inbox 2\r\nhi\r\n");
    for (const char* spelled : {"pub orders.eu inbox 2\r\nhi\r\n",
                                "PUB\torders.eu inbox 2\r\nhi\r\n",
                                "PUB  orders.eu inbox 2\r\nhi\r\n",
                                "PUB orders.eu\tinbox 2\r\nhi\r\n",
                                "PUB orders.eu  inbox 2\r\nhi\r\n",
                                "PUB orders.eu inbox  2\r\nhi\r\n",
                                "PUB orders.eu inbox 2 \r\nhi\r\n",
                                "PUB orders.eu inbox 2\nhi\r\n",
                                "PUB orders.eu inbox 002\r\nhi\r\n"}) {
      CAPTURE(spelled);
      CHECK(only(Dialect::client, spelled) == plain);
    }
    for (const char* wrong :
         {"PUB\r\n", "PUB a\r\n", "PUB a b\r\n", "PUB a b c 1\r\n", "PUB a 1x\r\n"}) {
      CAPTURE(wrong);
      CHECK(error_of(Dialect::client, wrong) ==
            error_of(Dialect::client, std::string("p") + (wrong + 1)));
      CHECK(error_of(Dialect::client, wrong) != ParseError::none);
    }
  }

  TEST_CASE("an HPUB has a header size") {
    const ParsedOperation received =
        only(Dialect::client, "HPUB a r 12 14\r\nNATS/1.0\r\n\r\nhi\r\n");
    CHECK(received.verb == Verb::hpub);
    CHECK(received.header_bytes == 12);
    CHECK(received.body == "NATS/1.0\r\n\r\nhi");
    CHECK(received.reply == "r");
  }

  TEST_CASE("SUB, UNSUB, CONNECT and operations without arguments are parsed") {
    CHECK(only(Dialect::client, "SUB a.> crew 7\r\n").queue == "crew");
    CHECK(only(Dialect::client, "SUB a.> 7\n").sid == "7");
    CHECK(only(Dialect::client, "UNSUB 7 12\r\n").number == 12);
    CHECK(only(Dialect::client, "UNSUB 7\r\n").number == 0);
    CHECK(only(Dialect::client, "UNSUB 7 x\r\n").number == 0);
    CHECK(only(Dialect::client, "CONNECT  {\"a\":1} \r\n").text == "{\"a\":1}");
    CHECK(only(Dialect::client, "PING\r\n").verb == Verb::ping);
    CHECK(only(Dialect::client, "PINGS and more\r\n").verb == Verb::ping);
    CHECK(only(Dialect::client, "pong\r\n").verb == Verb::pong);
    CHECK(only(Dialect::client, "-ERR 'so what'\r\n").text == "so what");
    CHECK(only(Dialect::client, "+OK\r\n").verb == Verb::ok);
  }

  TEST_CASE("a payload may contain any bytes, including protocol operations") {
    const std::string payload("PING\r\n\0\n PUB a 1\r\n", 18);
    CHECK(only(Dialect::client, "PUB a 18\r\n" + payload + "\r\n").body == payload);
  }

  TEST_CASE("an unknown operation is rejected as early as possible") {
    for (const std::string bytes : {"FOO a\r\n",
                                    "\r\n",
                                    "G",
                                    "PUX",
                                    "SUB\r\n",
                                    "PUB\r\n",
                                    "MSG a 1 0\r\n",
                                    "RS+ $G a\r\n",
                                    "\x16\x03\x01",
                                    "PUB a 1\r\nxy",
                                    "PUB a 1\r\nx\ry"}) {
      CAPTURE(bytes);
      CHECK(error_of(Dialect::client, bytes) == ParseError::unknown_operation);
    }
  }

  TEST_CASE("invalid arguments are reported as bad_arguments") {
    for (const std::string bytes : {"PUB \r\n",
                                    "PUB a\r\n",
                                    "PUB a b c 1\r\n",
                                    "PUB a -1\r\n",
                                    "PUB a 1x\r\n",
                                    "PUB a 9999999999\r\n",
                                    "HPUB a 1\r\n",
                                    "HPUB a 3 2\r\n",
                                    "HPUB a x 2\r\n",
                                    "HPUB a b c 1 2\r\n",
                                    "SUB a\r\n",
                                    "SUB a b c d\r\n",
                                    "UNSUB \r\n",
                                    "UNSUB 1 2 3\r\n"}) {
      CAPTURE(bytes);
      CHECK(error_of(Dialect::client, bytes) == ParseError::bad_arguments);
    }
  }

  TEST_CASE("limits are enforced before the payload arrives") {
    const broker::ParserLimits limits{32, 10};
    for (const auto& [bytes, error] : std::vector<std::pair<std::string, ParseError>>{
             {"PUB a 10\r\n0123456789\r\n", ParseError::none},
             {"PUB a 11\r\n", ParseError::payload},
             {"SUB " + std::string(40, 'a') + " 1\r\n", ParseError::control_line},
             {"SUB " + std::string(60, 'a'), ParseError::control_line},
         }) {
      CAPTURE(bytes);
      Feed feed(Dialect::client, limits);
      feed.feed(bytes);
      CHECK(feed.error == error);
    }
  }

  TEST_CASE("while CONNECT is required, anything else is refused at its first byte") {
    Feed feed(Dialect::client);
    feed.parser.require_connect(true);
    feed.feed("CONNECT {}\r\n");
    CHECK(feed.received.size() == 1);
    feed.feed("P");
    CHECK(feed.error == ParseError::connect_expected);
  }

  TEST_CASE("an incomplete payload reports the expected size") {
    Feed feed(Dialect::client);
    feed.feed("PUB a 100\r\nabc");
    CHECK(feed.parser.expected_bytes() == 11 + 100 + 2);
    feed.feed(std::string(97, 'x') + "\r");
    CHECK(feed.parser.expected_bytes() == 11 + 100 + 2);
    feed.feed("\nPUB");
    CHECK(feed.received.size() == 1);
    CHECK(feed.parser.expected_bytes() == 0);
  }
}

TEST_SUITE("broker: parser, routes") {
  TEST_CASE("route interest is parsed with and without a queue") {
    const ParsedOperation plain = only(Dialect::route, "RS+ $G a.*\r\n");
    CHECK(plain.account == "$G");
    CHECK(plain.subject == "a.*");
    const ParsedOperation queue = only(Dialect::route, "RS+ ACC a crew 3\r\n");
    CHECK(queue.queue == "crew");
    CHECK(queue.number == 3);
    CHECK(only(Dialect::route, "RS- $G a crew\r\n").queue == "crew");
    CHECK(only(Dialect::route, "LS+ LEAF $G a crew 2\r\n").origin == "LEAF");
    CHECK(only(Dialect::route, "LS- $G a\r\n").account == "$G");
    CHECK(only(Dialect::route, "LS- LEAF $G a crew\r\n").origin == "LEAF");
  }

  TEST_CASE("interest on a pinned route is parsed") {
    CHECK(only(Dialect::account_route, "RS+ a.*\r\n").subject == "a.*");
    CHECK(only(Dialect::account_route, "RS+ a crew 3\r\n").number == 3);
    CHECK(only(Dialect::account_route, "RS- a crew\r\n").queue == "crew");
    CHECK(only(Dialect::account_route, "LS+ LEAF a crew 2\r\n").origin == "LEAF");
    CHECK(only(Dialect::account_route, "LS- LEAF a crew\r\n").origin == "LEAF");
    CHECK(error_of(Dialect::account_route, "RS+ $G a crew 1\r\n") == ParseError::bad_arguments);
  }

  TEST_CASE("all forms of route messages are parsed") {
    struct Row {
      std::string line, reply, queues;
      std::size_t header_bytes;
    };

    for (const Row& row : std::vector<Row>{{"RMSG $G s 2", "", "", 0},
                                           {"RMSG $G s r 2", "r", "", 0},
                                           {"RMSG $G s | q1 2", "", "q1", 0},
                                           {"RMSG $G s | q1 q2 2", "", "q1 q2", 0},
                                           {"RMSG $G s + r q1 q2 2", "r", "q1 q2", 0},
                                           {"HMSG $G s 1 2", "", "", 1},
                                           {"HMSG $G s r 1 2", "r", "", 1},
                                           {"HMSG $G s | q1 1 2", "", "q1", 1},
                                           {"HMSG $G s + r q1 1 2", "r", "q1", 1},
                                           {"LMSG LEAF $G s + r q1 0 2", "r", "q1", 0}}) {
      CAPTURE(row.line);
      std::string unnamed = row.line;
      unnamed.erase(unnamed.find("$G "), 3);
      const ParsedOperation named = only(Dialect::route, row.line + "\r\nhi\r\n");
      CHECK(named.account == "$G");
      // On a dedicated route, the same line without the account name.
      for (const ParsedOperation& received :
           {named, only(Dialect::account_route, unnamed + "\r\nhi\r\n")}) {
        CHECK(received.subject == "s");
        CHECK(received.reply == row.reply);
        CHECK(received.queues == row.queues);
        CHECK(received.header_bytes == row.header_bytes);
        CHECK(received.body == "hi");
      }
    }
  }

  TEST_CASE("invalid route operations are rejected") {
    for (const std::string bytes : {"RS+ $G\r\n",
                                    "RS+ $G a crew\r\n",
                                    "RS+ $G a crew x\r\n",
                                    "RS- $G\r\n",
                                    "RMSG $G s r x 2\r\n",
                                    "RMSG $G s | 2\r\n",
                                    "RMSG $G 2\r\n",
                                    "HMSG $G s 3 2\r\n"}) {
      CAPTURE(bytes);
      CHECK(error_of(Dialect::route, bytes) == ParseError::bad_arguments);
    }
    CHECK(error_of(Dialect::route, "PUB a 0\r\n\r\n") == ParseError::unknown_operation);
  }
}

TEST_SUITE("broker: parser, leaf nodes") {
  TEST_CASE("leaf node interest is parsed with and without a queue") {
    CHECK(only(Dialect::leaf, "LS+ a.*\r\n").subject == "a.*");
    const ParsedOperation queue = only(Dialect::leaf, "LS+ a crew 3\r\n");
    CHECK(queue.queue == "crew");
    CHECK(queue.number == 3);
    CHECK(only(Dialect::leaf, "LS- a crew\r\n").queue == "crew");
    CHECK(error_of(Dialect::leaf, "LS+ a crew\r\n") == ParseError::bad_arguments);
    CHECK(error_of(Dialect::leaf, "RS+ $G a\r\n") == ParseError::unknown_operation);
  }

  TEST_CASE("all forms of leaf node messages are parsed") {
    struct Row {
      std::string line, reply, queues;
      std::size_t header_bytes;
    };

    for (const Row& row : std::vector<Row>{{"LMSG s 2", "", "", 0},
                                           {"LMSG s r 2", "r", "", 0},
                                           {"LMSG s | q1 q2 2", "", "q1 q2", 0},
                                           {"LMSG s + r q1 2", "r", "q1", 0},
                                           {"HMSG s 1 2", "", "", 1},
                                           {"HMSG s r 1 2", "r", "", 1},
                                           {"HMSG s + r q1 1 2", "r", "q1", 1}}) {
      CAPTURE(row.line);
      const ParsedOperation received = only(Dialect::leaf, row.line + "\r\nhi\r\n");
      CHECK(received.subject == "s");
      CHECK(received.reply == row.reply);
      CHECK(received.queues == row.queues);
      CHECK(received.header_bytes == row.header_bytes);
      CHECK(received.body == "hi");
    }
  }

  TEST_CASE("three arguments on a route with origins are not parsed as a queue") {
    Feed feed(Dialect::route);
    std::string_view input = "LS- LEAF $G a\r\n";
    Operation op;
    REQUIRE(feed.parser.next(input, op) == Parsed::operation);
    broker::move_origin(op);
    CHECK(op.origin == "LEAF");
    CHECK(op.account == "$G");
    CHECK(op.subject == "a");
    CHECK(op.queue.empty());
  }
}

TEST_SUITE("broker: parser, any split") {
  const std::string kClient =
      "CONNECT {\"verbose\":false}\r\nPING\r\nSUB foo.* crew 1\r\nPUB foo.x reply 5\r\nhello\r\n"
      "HPUB foo 12 14\r\nNATS/1.0\r\n\r\nhi\r\nUNSUB 1 3\r\nPUB a 0\r\n\r\nPONG\r\n";
  const std::string kRoute =
      "INFO {\"a\":1} \r\nRS+ $G a\r\nRS+ $G b q 2\r\nRMSG $G s + r q1 q2 2\r\nhi\r\n"
      "HMSG $G s 12 14\r\nNATS/1.0\r\n\r\nhi\r\nRS- $G a\r\nPING\r\n";

  TEST_CASE("operations split at any byte parse identically") {
    for (const auto& [dialect, stream] :
         {std::pair(Dialect::client, kClient), std::pair(Dialect::route, kRoute)}) {
      Feed whole(dialect);
      whole.feed(stream);
      REQUIRE(whole.error == ParseError::none);
      REQUIRE(whole.unread.empty());
      for (std::size_t first = 0; first <= stream.size(); ++first) {
        for (std::size_t second = first; second <= stream.size(); ++second) {
          Feed split(dialect);
          split.feed(stream.substr(0, first));
          split.feed(stream.substr(first, second - first));
          split.feed(stream.substr(second));
          if (split.received != whole.received || split.error != ParseError::none) {
            CAPTURE(first);
            CAPTURE(second);
            REQUIRE(split.received == whole.received);
          }
        }
      }
    }
  }

  TEST_CASE("operations fed byte by byte parse identically") {
    Feed whole(Dialect::client);
    whole.feed(kClient);
    Feed slow(Dialect::client);
    for (const char byte : kClient)
      slow.feed({&byte, 1});
    CHECK(slow.received == whole.received);
  }
}
