// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/protocol/parser.h"

#include <cstring>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

// Feeds bytes to a parser as a connection does, and records the resulting operations.
namespace parser_feed {

using broker::Dialect;
using broker::Operation;
using broker::Parsed;
using broker::ParseError;
using broker::Parser;
using broker::Verb;

// An operation that owns its strings, so that it can be compared after the buffer is released.
struct ParsedOperation {
  Verb verb = Verb::ping;
  std::string subject, reply, queue, sid, account, origin, queues, text, body;
  std::int64_t number = 0;
  std::size_t header_bytes = 0;

  bool operator==(const ParsedOperation&) const = default;
};

inline ParsedOperation copy(const Operation& op) {
  ParsedOperation received{op.verb,
                           std::string(op.subject),
                           std::string(op.reply),
                           std::string(op.queue),
                           std::string(op.sid),
                           std::string(op.account),
                           std::string(op.origin),
                           std::string(op.queues),
                           std::string(op.text),
                           std::string(op.body),
                           op.number,
                           op.header_bytes};
  return received;
}

// A heap block of exactly the required size: a sanitizer detects every read beyond it.
class Block {
 public:
  explicit Block(std::string_view bytes) : data_(new char[bytes.size()]), size_(bytes.size()) {
    if (size_ > 0) std::memcpy(data_.get(), bytes.data(), size_);
  }

  std::string_view view() const { return {data_.get(), size_}; }

 private:
  std::unique_ptr<char[]> data_;
  std::size_t size_;
};

// Feeds pieces as a connection does: unconsumed bytes are passed again with the next piece.
struct Feed {
  explicit Feed(Dialect dialect, broker::ParserLimits limits = {}) : parser(dialect, limits) {}

  void feed(std::string_view piece) {
    if (error != ParseError::none) return;
    const Block block(unread + std::string(piece));
    std::string_view input = block.view();
    while (true) {
      Operation op;
      const Parsed parsed = parser.next(input, op);
      if (parsed == Parsed::operation) {
        received.push_back(copy(op));
        continue;
      }
      if (parsed == Parsed::error) error = parser.error();
      break;
    }
    unread = std::string(input);
  }

  Parser parser;
  std::string unread;
  std::vector<ParsedOperation> received;
  ParseError error = ParseError::none;
};

inline ParsedOperation only(Dialect dialect, std::string_view bytes) {
  Feed feed(dialect);
  feed.feed(bytes);
  REQUIRE(feed.error == ParseError::none);
  REQUIRE(feed.received.size() == 1);
  return feed.received.front();
}

inline ParseError error_of(Dialect dialect, std::string_view bytes) {
  Feed feed(dialect);
  feed.feed(bytes);
  return feed.error;
}

}  // namespace parser_feed
