// SPDX-License-Identifier: Apache-2.0
#include "output/terminal.h"

#include "base/environment.h"
#include "base/printable.h"
#include "base/text.h"
#include "output/console.h"

#include <algorithm>
#include <cstdlib>
#include <limits>
#include <utility>

#include <sys/ioctl.h>
#include <unistd.h>

namespace output {

namespace {

constexpr std::string_view kReset = "\x1b[0m";

std::string_view color_sequence(Color color) {
  switch (color) {
    case Color::plain:
      return "";
    case Color::green:
      return "\x1b[32m";
    case Color::red:
      return "\x1b[31m";
    case Color::yellow:
      return "\x1b[33m";
    case Color::blue:
      return "\x1b[36m";
    case Color::dim:
      return "\x1b[2m";
    case Color::bold:
      return "\x1b[1m";
  }
  return "";
}

bool is_dumb() {
  const char* term =
      std::getenv("TERM");  // NOLINT(concurrency-mt-unsafe): read before other threads
  return term == nullptr || std::string_view(term) == "dumb";
}

// Returns the length of the paint() color sequence that starts at this position, or 0.
std::size_t color_sequence_length(std::string_view text, std::size_t at) {
  if (text[at] != '\x1b') return 0;
  const auto rest = text.substr(at);
  if (rest.starts_with(kReset)) return kReset.size();
  for (const auto color :
       {Color::green, Color::red, Color::yellow, Color::blue, Color::dim, Color::bold}) {
    if (rest.starts_with(color_sequence(color))) return color_sequence(color).size();
  }
  return 0;
}

bool is_utf8_continuation(char c) {
  return (static_cast<unsigned char>(c) & 0xC0U) == 0x80U;
}

}  // namespace

Terminal Terminal::of_stdout(UseColor use) {
  const bool terminal = ::isatty(::fileno(console().out())) == 1;
  Terminal result;
  result.smart = terminal && !is_dumb();
  result.color = use == UseColor::always || (use == UseColor::automatic && result.smart &&
                                             base::environment_variable("NO_COLOR").empty());
  result.width = width_of(::fileno(console().out()));
  return result;
}

int width_of(int descriptor) {
  constexpr int kMinWidth = 40;
  winsize size{};
  if (::ioctl(descriptor, TIOCGWINSZ, &size) == 0)
    return size.ws_col > 0 ? size.ws_col : Terminal().width;
  const auto given = base::parse_int(base::environment_variable("COLUMNS"));
  const bool is_usable = given && *given >= kMinWidth && std::in_range<int>(*given);
  return is_usable ? static_cast<int>(*given) : std::numeric_limits<int>::max();
}

std::string Terminal::paint(Color text_color, std::string_view text) const {
  const auto begin = color_sequence(text_color);
  if (!color || begin.empty()) return std::string(text);
  return std::string(begin) + std::string(text) + std::string(kReset);
}

std::string Terminal::escape(std::string_view text) const {
  if (!color) return base::printable(text);
  std::string result;
  std::size_t from = 0;  // start of the text that is not copied yet
  for (auto at = text.find('\x1b'); at != std::string_view::npos; at = text.find('\x1b', at + 1)) {
    const auto size = color_sequence_length(text, at);
    if (size == 0) continue;
    result += base::printable(text.substr(from, at - from));
    result += text.substr(at, size);
    from = at + size;
  }
  return result + base::printable(text.substr(from));
}

std::size_t columns(std::string_view text) {
  std::size_t count = 0;
  for (std::size_t at = 0; at < text.size();) {
    if (const auto skip = color_sequence_length(text, at); skip > 0) {
      at += skip;
      continue;
    }
    if (!is_utf8_continuation(text[at])) ++count;
    ++at;
  }
  return count;
}

std::string clip(std::string_view text, int width) {
  const auto max_columns = static_cast<std::size_t>(width > 0 ? width : 0);
  if (columns(text) <= max_columns) return std::string(text);

  std::string result;
  std::size_t used = 0;
  bool has_color = false;
  for (std::size_t at = 0; at < text.size();) {
    if (const auto skip = color_sequence_length(text, at); skip > 0) {
      has_color = true;
      result += text.substr(at, skip);
      at += skip;
      continue;
    }
    if (!is_utf8_continuation(text[at]) && ++used >= max_columns) break;
    result += text[at++];
  }

  if (max_columns > 0) result += "…";
  if (has_color) result += kReset;
  return result;
}

namespace {

// Splits a paragraph at the spaces outside backticks.
std::vector<std::string> unbreakable_parts(const std::string& paragraph) {
  std::vector<std::string> parts(1);
  const bool are_paired = std::ranges::count(paragraph, '`') % 2 == 0;
  bool is_code = false;
  for (const char c : paragraph) {
    if (c == '`' && are_paired) is_code = !is_code;
    if (c == ' ' && !is_code) {
      parts.emplace_back();
    } else {
      parts.back() += c;
    }
  }
  return parts;
}

}  // namespace

// A command stays on one line, since a shell would run the name that begins the next one. It is either in
// backticks, or indented below a line that ends with a colon.
std::string wrap(std::string_view text, int width, int indent) {
  const std::string margin(static_cast<std::size_t>(indent), ' ');
  std::string wrapped;
  for (const auto& paragraph : base::split(text, '\n')) {
    auto line = margin;
    bool is_first = true;
    const bool is_command = wrapped.ends_with(":\n") && paragraph.starts_with("  ");
    for (const auto& word : is_command ? std::vector{paragraph} : unbreakable_parts(paragraph)) {
      if (!is_first && std::cmp_greater(columns(line) + 1 + columns(word), width)) {
        wrapped += std::exchange(line, margin) + "\n";
      } else if (!is_first) {
        line += ' ';
      }
      line += word;
      is_first = false;
    }
    wrapped += (paragraph.empty() ? "" : line) + "\n";
  }
  return wrapped;
}

std::string wrap_after(std::string_view label, std::string_view text, int width) {
  const auto indent = columns(label);
  auto wrapped = wrap(text, width, static_cast<int>(indent));
  return wrapped.replace(0, wrapped.starts_with('\n') ? 0 : indent, label);
}

}  // namespace output
