// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

// Capabilities of the output: a terminal that can overwrite lines, or a file, pipe or CI log.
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

  // Escapes control characters, which names and messages from other systems may contain. Color
  // sequences from paint() are preserved only if `color` is set.
  std::string escape(std::string_view text) const;
};

// Returns the display width of a text in columns: 0 for a color sequence, 1 for a UTF-8 sequence.
std::size_t columns(std::string_view text);

// Clips the text to the width and appends "…" if it was longer. Resets the color.
std::string clip(std::string_view text, int width);

// Word-wraps the text to `width`, indenting each line by `indent` spaces. Long words, such as
// paths, are never split. Every line ends with a newline.
std::string wrap(std::string_view text, int width, int indent = 0);

// Like wrap(), but prefixes the first line with `label` and indents the other lines to match.
std::string wrap_after(std::string_view label, std::string_view text, int width);

// Returns the width for text on this file descriptor, as Terminal::of_stdout() determines it.
int width_of(int descriptor);

}  // namespace output
