// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace base {

// Escapes control characters other than tabs and newlines in the form "\u001b", which is also valid
// in JSON and YAML. Use it when writing untrusted text to a terminal or file.
std::string printable(std::string_view text);

// Like printable(), but also escapes tabs and newlines.
std::string printable_line(std::string_view text);

// Like printable(), but also escapes U+FFFE and U+FFFF, and drops invalid UTF-8, which XML forbids.
std::string printable_in_xml(std::string_view text);

// Escapes text as a single line of Markdown, so that it cannot inject links, images, HTML or table
// cell separators.
std::string markdown_text(std::string_view text);

// If the text is longer than `max_bytes`, truncates it at a UTF-8 character boundary and appends
// "…".
std::string shortened(std::string_view text, std::size_t max_bytes);

}  // namespace base
