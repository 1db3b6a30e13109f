// SPDX-License-Identifier: Apache-2.0
#include "tests/broker/parser_feed.h"

#include <doctest/doctest.h>

using namespace parser_feed;

TEST_SUITE("broker: parser, common prefixes") {
  // Reads like a connection: each operation is passed in again for the next one.
  struct Stream {
    explicit Stream(Dialect its_dialect) : dialect(its_dialect), parser(its_dialect, {}) {}

    void feed(std::string_view piece) {
      const Block block(unread + std::string(piece));
      std::string_view input = block.view();
      Operation op;
      while (parser.next(input, op) == Parsed::operation) {
        // The parser leaves fields unchanged that the operation does not use.
        op.queue = op.sid = op.text = {};
        op.number = 0;
        if (dialect == Dialect::client) op.account = op.origin = op.queues = {};
        received.push_back(copy(op));
        same_subject += op.same_subject ? 1 : 0;
        // The bytes after the subject are forwarded unchanged.
        if (op.tail.empty()) continue;
        const std::string sizes =
            (op.header_bytes > 0 ? std::to_string(op.header_bytes) + " " : "") +
            std::to_string(op.body.size());
        const std::string reply = op.reply.empty() ? "" : std::string(op.reply) + " ";
        CHECK(op.tail == reply + sizes + "\r\n" + std::string(op.body) + "\r\n");
      }
      unread = std::string(input);
    }

    const Dialect dialect;
    Parser parser;
    std::string unread;
    std::vector<ParsedOperation> received;
    int same_subject = 0;
  };

  TEST_CASE("messages with a common prefix parse as they do alone") {
    std::string stream;
    for (const std::string line : {"PUB orders.europe 5\r\nhello\r\n",
                                   "PUB orders.europe 0\r\n\r\n",
                                   "PUB orders.europe 12\r\nPUB a 0\r\n\r\nb\r\n",
                                   "PUB orders.europe inbox 2\r\nhi\r\n",
                                   "PUB orders.europe 1\r\na\r\n",
                                   "PUB orders.europa 1\r\na\r\n",
                                   "PUB orders.europe  1\r\nb\r\n",
                                   "HPUB orders.europe 12 14\r\nNATS/1.0\r\n\r\nhi\r\n",
                                   "HPUB orders.europe inbox 12 14\r\nNATS/1.0\r\n\r\nhi\r\n",
                                   "HPUB orders.europe 12 12\r\nNATS/1.0\r\n\r\n\r\n",
                                   "PUB orders.europe 7 3\r\nabc\r\n"}) {
      stream += line;
    }
    Feed alone(Dialect::client);
    alone.feed(stream);
    REQUIRE(alone.error == ParseError::none);
    REQUIRE(alone.received.size() == 11);
    for (std::size_t cut = 0; cut <= stream.size(); ++cut) {
      Stream together(Dialect::client);
      together.feed(stream.substr(0, cut));
      together.feed(stream.substr(cut));
      CAPTURE(cut);
      REQUIRE(together.received == alone.received);
      CHECK(together.same_subject >= 5);
    }
  }

  TEST_CASE("an invalid message with a common prefix is rejected") {
    for (const std::string wrong : {"PUB orders.europe x\r\n\r\n",
                                    "PUB orders.europe 1234567890\r\n",
                                    "PUB orders.europe 2\r\nabc\r\n",
                                    "PUB orders.europe \r\n\r\n",
                                    "PUB orders.europe 2000000\r\n"}) {
      const std::string good = "PUB orders.europe 2\r\nhi\r\n";
      const Block block(good + wrong);
      std::string_view input = block.view();
      Parser parser(Dialect::client, {});
      Operation op;
      REQUIRE(parser.next(input, op) == Parsed::operation);
      CAPTURE(wrong);
      CHECK(parser.next(input, op) == Parsed::error);
      CHECK(parser.error() == error_of(Dialect::client, wrong));
    }
  }
}
