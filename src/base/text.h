// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// String utilities missing from the standard library.
namespace base {

// Splits `text` at each separator: "a,b,,c" -> "a", "b", "", "c". An empty string yields one empty
// piece.
std::vector<std::string> split(std::string_view text, char separator);

// Removes leading and trailing spaces, tabs and newlines.
std::string_view trim(std::string_view text);

// Joins the pieces with a separator: {"a", "b"} and ", " -> "a, b".
std::string join(const std::vector<std::string>& pieces, std::string_view separator);

// Replaces each occurrence of `from`, which must not be empty.
std::string replace_all(std::string text, std::string_view from, std::string_view to);

// Converts ASCII letters to lowercase. ASCII is sufficient for everything NATS compares
// case-insensitively (protocol verbs, config keys).
std::string lower(std::string_view text);
bool equals_ignoring_case(std::string_view a, std::string_view b);

// Parses the entire string as a decimal integer. Error messages include the input.
Result<std::int64_t> parse_int(std::string_view text);
Result<double> parse_float(std::string_view text);

// Returns the word in `known` that is closest to `word`, for "did you mean" suggestions. Returns an
// empty string if there is no close match.
std::string nearest(std::string_view word, const std::vector<std::string>& known);

// Adds double quotes without escaping: a -> "a".
std::string in_quotes(std::string_view text);

// Adds double quotes and escapes unprintable characters like Go's %q: "a\r\n\x00".
std::string quoted(std::string_view text);

// Percent-encodes all but letters, digits, "-._~" and `keep`: "a b/c" -> "a%20b%2Fc".
std::string url_encode(std::string_view text, std::string_view keep = {});

// Decodes the percent escape at the start of `text` ("%2F..." -> '/'). Returns nullopt if there is
// none.
std::optional<char> url_escape_at(std::string_view text);

// Formats a count with a pluralized noun: "1 node", "2 nodes".
std::string count_of(std::size_t count, std::string_view singular);

// Returns the message for an errno in the lower-case form that nats-server uses: "no such file or
// directory".
std::string reason_of(int error);

}  // namespace base
