// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

// Colors, wraps and truncates text to suit the output device: an interactive terminal, or a file,
// pipe or CI log.
namespace output {

enum class Color { plain, green, red, yellow, blue, dim, bold };
enum class UseColor { automatic, always, never };

struct Terminal {
  bool smart = false;  // lines can be overwritten
  bool color = false;
  int width = 80;
  bool verbose = false;  // show all notes and all steps

  // Detects the capabilities of standard output. Respects NO_COLOR and TERM=dumb
  // (https://no-color.org). UseColor::automatic enables color only on terminals. Piped output is
  // not wrapped unless $COLUMNS is set.
  static Terminal of_stdout(UseColor use);

  std::string paint(Color text_color, std::string_view text) const;

  // Escapes control characters, which may appear in names and messages from other systems. Color
  // sequences from paint() are preserved only if `color` is set.
  std::string escape(std::string_view text) const;
};

// Returns the display width of `text` in columns. Each UTF-8 character counts as one column, and
// color escape sequences are not counted.
std::size_t columns(std::string_view text);

// Truncates `text` to `width` columns. Truncated text ends with "…", and any active color is reset.
std::string clip(std::string_view text, int width);

// Word-wraps the text to `width`, indenting each line by `indent` spaces. Long words, such as
// paths, are never split. Every line ends with a newline.
std::string wrap(std::string_view text, int width, int indent = 0);

// Word-wraps `text` to `width`, prefixing the first line with `label` and indenting the other lines
// to match.
std::string wrap_after(std::string_view label, std::string_view text, int width);

// Returns the column at which to wrap text written to this file descriptor, using the same rules as
// Terminal::of_stdout().
int width_of(int descriptor);

}  // namespace output
