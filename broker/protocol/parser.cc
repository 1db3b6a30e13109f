// SPDX-License-Identifier: Apache-2.0
#include "broker/protocol/parser.h"

#include "broker/protocol/arguments.h"
#include "broker/protocol/plain_message.h"
#include "broker/protocol/scan.h"
#include "broker/protocol/verbs.h"

#include <cstring>

namespace broker {

namespace {

constexpr std::string_view kLineEnd = "\r\n";

bool has_body(Verb verb) {
  return verb == Verb::pub || verb == Verb::hpub || verb == Verb::rmsg || verb == Verb::hmsg ||
         verb == Verb::lmsg;
}

bool read_arguments(Dialect dialect,
                    std::string_view arguments,
                    Operation& op,
                    std::size_t& body_bytes) {
  switch (dialect) {
    case Dialect::client:
      return read_client_arguments(arguments, op, body_bytes);
    case Dialect::route:
      return read_route_arguments(arguments, op, body_bytes);
    case Dialect::account_route:
      return read_account_route_arguments(arguments, op, body_bytes);
    case Dialect::leaf:
      return read_leaf_arguments(arguments, op, body_bytes);
  }
  return false;
}

std::string_view without_quotes(std::string_view text) {
  if (text.size() >= 2 && text.front() == '\'' && text.back() == '\'')
    return text.substr(1, text.size() - 2);
  return text;
}

}  // namespace

// Fast path that parses a complete message in one pass. Halves the parsing time.
bool Parser::next_plain_message(std::string_view& input, Operation& op) {
  const PlainMessage message = read_plain_message(dialect_, input, op);
  if (message.line_bytes == 0 || message.line_bytes > limits_.max_control_line ||
      message.body_bytes > limits_.max_payload) {
    return false;
  }
  const std::size_t end = message.line_bytes + message.body_bytes;
  if (input.size() < end + kLineEnd.size() || input[end] != '\r' || input[end + 1] != '\n')
    return false;
  op.body = {input.data() + message.line_bytes, message.body_bytes};
  op.line = {input.data(), message.line_bytes - kLineEnd.size()};
  input.remove_prefix(end + kLineEnd.size());
  op.tail = {op.line.data() + message.head_bytes, input.data()};
  scanned_ = 0;
  return true;
}

Parsed Parser::next(std::string_view& input, Operation& op) {
  if (take_repeated_message(input, op, limits_)) return Parsed::operation;
  expected_bytes_ = 0;
  if (input.empty()) return Parsed::incomplete;
  if (connect_required_) [[unlikely]] {
    const int letter = input.front() | 0x20;
    const bool expected = letter == 'c' || (letter == 'i' && info_allowed_);
    if (!expected) return fail(ParseError::connect_expected);
  }
  if (next_plain_message(input, op)) return Parsed::operation;
  op.tail = {};
  op.same_subject = false;

  const void* found = std::memchr(input.data() + scanned_, '\n', input.size() - scanned_);
  if (found == nullptr) return check_partial(input);
  const auto line_bytes =
      static_cast<std::size_t>(static_cast<const char*>(found) - input.data()) + 1;
  scanned_ = 0;

  std::string_view line = input.substr(0, line_bytes - 1);
  if (!line.empty() && line.back() == '\r') line.remove_suffix(1);
  return read_line(line, input, line_bytes, op);
}

Parsed Parser::read_line(std::string_view line,
                         std::string_view& input,
                         std::size_t line_bytes,
                         Operation& op) {
  const auto found = find_verb(dialect_, line);
  if (!found) return fail(ParseError::unknown_operation);
  const std::string_view arguments = trim_blanks(line.substr(found->length));
  if (arguments.size() > limits_.max_control_line) return fail(ParseError::control_line);

  op.verb = found->verb;
  op.line = line;
  std::size_t body_bytes = 0;
  if (!read_arguments(dialect_, arguments, op, body_bytes)) return fail(ParseError::bad_arguments);
  if (has_body(op.verb)) return read_body(input, line_bytes, body_bytes, op);

  op.text = op.verb == Verb::err ? without_quotes(arguments) : arguments;
  input.remove_prefix(line_bytes);
  return Parsed::operation;
}

Parsed Parser::read_body(std::string_view& input,
                         std::size_t line_bytes,
                         std::size_t body_bytes,
                         Operation& op) {
  if (body_bytes > limits_.max_payload) return fail(ParseError::payload);
  const std::size_t end = line_bytes + body_bytes;
  // Checks the received part of the line end, so that an error is reported immediately.
  const std::string_view after =
      input.size() > end ? input.substr(end, kLineEnd.size()) : std::string_view{};
  if (after != kLineEnd.substr(0, after.size())) return fail(ParseError::unknown_operation);
  if (after.size() < kLineEnd.size()) {
    expected_bytes_ = end + kLineEnd.size();
    return Parsed::incomplete;
  }
  op.body = input.substr(line_bytes, body_bytes);
  input.remove_prefix(end + kLineEnd.size());
  return Parsed::operation;
}

Parsed Parser::check_partial(std::string_view input) {
  if (!may_become_verb(dialect_, input)) return fail(ParseError::unknown_operation);
  // The limit applies to the arguments, so an incomplete line gets extra room for the longest verb.
  if (input.size() > limits_.max_control_line + sizeof("CONNECT \r"))
    return fail(ParseError::control_line);
  scanned_ = input.size();
  return Parsed::incomplete;
}

Parsed Parser::fail(ParseError error) {
  error_ = error;
  return Parsed::error;
}

}  // namespace broker
