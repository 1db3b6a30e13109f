// SPDX-License-Identifier: Apache-2.0
#include "broker/protocol/plain_message.h"

#include <bit>
#include <cstdint>
#include <cstring>

namespace broker {

namespace {

struct PlainRow {
  std::string_view verb;  // including the space
  Verb operation;
  bool account;  // an account precedes the subject
};

constexpr PlainRow kPub{"PUB ", Verb::pub, false};
constexpr PlainRow kHpub{"HPUB ", Verb::hpub, false};
constexpr PlainRow kRmsg{"RMSG ", Verb::rmsg, true};
constexpr PlainRow kHmsg{"HMSG ", Verb::hmsg, true};
constexpr PlainRow kLmsg{"LMSG ", Verb::lmsg, false};
constexpr PlainRow kAccountRmsg{"RMSG ", Verb::rmsg, false};
constexpr PlainRow kAccountHmsg{"HMSG ", Verb::hmsg, false};

const PlainRow& row_for(Dialect dialect, bool headers) {
  switch (dialect) {
    case Dialect::client:
      return headers ? kHpub : kPub;
    case Dialect::route:
      return headers ? kHmsg : kRmsg;
    case Dialect::account_route:
      return headers ? kAccountHmsg : kAccountRmsg;
    case Dialect::leaf:
      break;
  }
  return headers ? kAccountHmsg : kLmsg;
}

// Returns the end of the token that starts at `at`: the first space or control character, or `end`.
// Processes eight bytes per step: x - '!' borrows in each byte that is below '!', and ~x keeps
// those that were below 0x80; the lowest such bit is exact.
const char* end_of_word(const char* at, const char* end) {
  constexpr std::uint64_t kEach = 0x0101010101010101;
  if constexpr (std::endian::native == std::endian::little) {
    for (std::uint64_t word = 0; end - at >= static_cast<std::ptrdiff_t>(sizeof word);
         at += sizeof word) {
      std::memcpy(&word, at, sizeof word);
      const std::uint64_t below = (word - kEach * '!') & ~word & (kEach * 0x80);
      if (below != 0) return at + std::countr_zero(below) / 8;
    }
  }
  while (at != end && static_cast<unsigned char>(*at) > ' ')
    ++at;
  return at;
}

// Returns the token at `at` and moves `at` past the space that follows; empty if there is none.
std::string_view take_word(const char*& at, const char* end) {
  const char* const begin = at;
  at = end_of_word(begin, end);
  if (at == end || *at != ' ') return {};
  return {begin, at++};
}

// Parses one to nine digits; otherwise returns false.
inline bool take_number(const char*& at, const char* end, std::size_t& number) {
  constexpr std::ptrdiff_t kMaxDigits = 9;
  const char* const begin = at;
  number = 0;
  for (; at != end; ++at) {
    const auto digit = static_cast<unsigned>(*at - '0');
    if (digit > 9) break;
    number = number * 10 + digit;
  }
  return at != begin && at - begin <= kMaxDigits;
}

// "[header-size ]size\r\n"
inline bool take_sizes(const char*& at, const char* end, Operation& op, std::size_t& body_bytes) {
  op.header_bytes = 0;
  if (op.verb == Verb::hpub || op.verb == Verb::hmsg) {
    // The general parser handles a header size of 0.
    if (!take_number(at, end, op.header_bytes) || op.header_bytes == 0) return false;
    if (at == end || *at != ' ') return false;
    ++at;
  }
  if (!take_number(at, end, body_bytes) || op.header_bytes > body_bytes) return false;
  if (end - at < 2 || at[0] != '\r' || at[1] != '\n') return false;
  at += 2;
  return true;
}

// Parses an optional reply and the sizes. Returns false for queue groups: "+ reply q1 q2 5".
inline bool take_reply_and_sizes(const char*& at,
                                 const char* end,
                                 Operation& op,
                                 std::size_t& body_bytes) {
  const char* const begin = at;
  op.reply = {};
  if (take_sizes(at, end, op, body_bytes)) return true;
  at = begin;
  op.reply = take_word(at, end);
  const bool by_server = op.verb != Verb::pub && op.verb != Verb::hpub;
  if (op.reply.empty() || (by_server && (op.reply == "+" || op.reply == "|"))) return false;
  return take_sizes(at, end, op, body_bytes);
}

// Parses verb, account and subject. Returns their length; 0 if the line has another format.
std::size_t read_head(Dialect dialect, std::string_view input, Operation& op) {
  const PlainRow& row = row_for(dialect, input.front() == 'H');
  if (!input.starts_with(row.verb)) return 0;
  const char* const end = input.data() + input.size();
  const char* at = input.data() + row.verb.size();
  op.verb = row.operation;
  op.origin = {};
  op.queues = {};
  if (row.account) {
    op.account = take_word(at, end);
    if (op.account.empty()) return 0;
  }
  op.subject = take_word(at, end);
  return op.subject.empty() ? 0 : static_cast<std::size_t>(at - input.data());
}

// Compares strings of at least eight bytes, typically not much longer; faster than a call of
// memcmp. The last two steps overlap.
inline bool bytes_equal(const char* a, const char* b, std::size_t bytes) {
  const auto differ = [&](std::size_t at) {
    std::uint64_t word_a = 0;
    std::uint64_t word_b = 0;
    std::memcpy(&word_a, a + at, sizeof word_a);
    std::memcpy(&word_b, b + at, sizeof word_b);
    return word_a != word_b;
  };
  const std::size_t last = bytes - sizeof(std::uint64_t);
  for (std::size_t at = 0; at < last; at += sizeof(std::uint64_t)) {
    if (differ(at)) return false;
  }
  return !differ(last);
}

// Returns the length of the line start that `input` shares with the plain message `op`: verb,
// subject and their spaces. Returns 0 if it differs.
inline std::size_t repeated_head_length(std::string_view input, const Operation& op) {
  if (op.tail.empty()) return 0;
  const auto bytes = static_cast<std::size_t>(op.tail.data() - op.line.data());
  const bool same = bytes >= sizeof(std::uint64_t) && input.size() >= bytes &&
                    bytes_equal(input.data(), op.line.data(), bytes);
  return same ? bytes : 0;
}

}  // namespace

PlainMessage read_plain_message(Dialect dialect, std::string_view input, Operation& op) {
  PlainMessage message;
  message.head_bytes = repeated_head_length(input, op);
  op.same_subject = message.head_bytes != 0;
  if (!op.same_subject) message.head_bytes = read_head(dialect, input, op);
  if (message.head_bytes == 0) return message;
  const char* at = input.data() + message.head_bytes;
  if (take_reply_and_sizes(at, input.data() + input.size(), op, message.body_bytes))
    message.line_bytes = static_cast<std::size_t>(at - input.data());
  return message;
}

bool take_repeated_message(std::string_view& input, Operation& op, const ParserLimits& limits) {
  constexpr std::size_t kEndBytes = 2;
  const std::size_t head = repeated_head_length(input, op);
  if (head == 0 || op.header_bytes != 0) return false;

  const char* const begin = input.data();
  const char* const end = begin + input.size();
  const char* at = begin + head;
  std::size_t bytes = 0;
  if (!take_number(at, end, bytes) || bytes > limits.max_payload) return false;
  const auto left = static_cast<std::size_t>(end - at);
  if (left < 2 * kEndBytes + bytes || at[0] != '\r' || at[1] != '\n') return false;
  const char* const body = at + kEndBytes;
  const char* const after = body + bytes;
  if (after[0] != '\r' || after[1] != '\n') return false;
  if (static_cast<std::size_t>(body - begin) > limits.max_control_line) return false;

  op.reply = {};
  op.body = {body, bytes};
  op.line = {begin, at};
  op.tail = {begin + head, after + kEndBytes};
  op.same_subject = true;
  input.remove_prefix(op.line.size() + bytes + 2 * kEndBytes);
  return true;
}

}  // namespace broker
