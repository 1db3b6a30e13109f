// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "nats/config_value.h"

#include <optional>
#include <string>
#include <string_view>

// Tokenizer for nats-server configuration files: keys, scalars, comments and separators. The valid
// tokens depend on the context, so the parser requests the token type that it expects.
//
// Error texts are identical to nats-server's: Parse error on line 3: 'Unexpected EOF processing
// map.'
// Source: nats-server conf/lex.go; config_parser_test compares every text with the real server.
namespace nats {

class ConfigLexer {
 public:
  static constexpr int kEnd = -1;

  static bool is_line_end(int c) { return c == '\n' || c == '\r'; }

  ConfigLexer(std::string_view text, std::shared_ptr<const std::string> file)
      : text_(text), file_(std::move(file)) {}

  int peek(std::size_t ahead = 0) const;
  int next();  // returns kEnd repeatedly at the end

  bool at_comment() const;  // "#" or "//"

  // Skips spaces, newlines and comments.
  void skip_space_and_comments();
  // skip_space() skips all whitespace, whereas skip_blanks() stops at a newline. Neither skips
  // comments, because a comment marker at the start of a value is part of that value.
  void skip_blanks();
  void skip_space();

  // Skips the rest of a comment, up to but not including the newline.
  void skip_comment();

  ConfigPlace place() const;
  base::Error error(std::string_view what) const;

  enum class In { top, map };

  // A bare or quoted key. The bare word `include` followed by a space is a keyword.
  struct Key {
    std::string text;
    ConfigPlace place;
    bool is_include = false;
  };

  base::Result<Key> key(In where);

  // Returns the path after the keyword `include`.
  base::Result<std::string> include_path();

  // A value other than a list or a map. A bare word that starts with '$' references a variable.
  struct Scalar {
    ConfigValue value;
    std::optional<std::string> variable = {};
  };

  base::Result<Scalar> scalar();

 private:
  base::Result<std::string> quoted_key(In where);
  base::Result<Scalar> bare(std::size_t from);
  base::Result<Scalar> number();
  base::Result<Scalar> fraction(std::size_t from);
  base::Result<Scalar> date(std::size_t from);
  base::Result<Scalar> integer(std::size_t from) const;
  base::Result<std::string> raw_string();
  base::Result<std::string> escaped_string();
  base::Result<std::string> block();
  base::Result<void> escape(std::string& out);
  void skip_digits();

  std::string_view text_;
  std::shared_ptr<const std::string> file_;
  std::size_t at_ = 0;
  int line_ = 1;
  std::size_t line_start_ = 0;
};

// Formats a character for use in an error message.
std::string printable(int character);

}  // namespace nats
