// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

// Quoting for POSIX shells.
namespace base {

// Quotes a word if necessary: it's -> 'it'\''s'.
std::string shell_word(const std::string& text);

// Quotes and joins words: "cat", "a b" -> cat 'a b'.
std::string shell_line(const std::vector<std::string>& words);

// Like shell_line(), but writes control characters as commands that print them, so that the line
// still works after printable() or after it is copied from a document.
std::string printable_shell_line(const std::vector<std::string>& words);

}  // namespace base
