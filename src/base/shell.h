// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

// Quoting for POSIX shells. Every value in a command that natsctl prints or runs goes through
// shell_word(); tests/unit/base/shell_test.cc checks the messages for that.
namespace base {

// Quotes a word if necessary: it's -> 'it'\''s'. A control character other than a tab or a newline
// becomes a command that prints it, so that the word still works after printable().
std::string shell_word(const std::string& text);

// Quotes and joins words: "cat", "a b" -> cat 'a b'.
std::string shell_line(const std::vector<std::string>& words);

// Returns a command for a message. It is a single line: tabs and newlines are written as $'\t' and
// $'\n'. If the program could take one of the `names` for an option, they come last, after "--".
std::string printed_command(std::vector<std::string> words,
                            const std::vector<std::string>& names = {},
                            const std::vector<std::string>& options = {});

}  // namespace base
