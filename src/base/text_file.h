// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/limits.h"
#include "base/result.h"

#include <filesystem>
#include <string>
#include <string_view>

// Reads the text files that users write. Server configs and Compose files are read as bytes instead
// (files.h), because their owners decide what is valid in them.
namespace base {

inline constexpr const char* kStandardInput = "/dev/stdin";

// Returns the text of a file or a pipe, as decode_text() does. A pipe can be read only once, so its
// text is kept for later calls. Errors name the file, and the limit if it is exceeded. Thread-safe.
Result<std::string> read_text_file(const std::filesystem::path& file, const limits::Limit& limit);

// Returns UTF-8 text with "\n" as its line ending. `bytes` must be UTF-8, with or without a byte
// order mark, or UTF-16 with one. The error names the first line that is neither.
Result<std::string> decode_text(std::string_view bytes);

// Returns whether `file` is standard input or a pipe, such as that of the shell's <(command).
bool is_pipe(const std::filesystem::path& file);

// Like read_file(), but with a lower limit than limits::kAnyFile.
Result<std::string> read_file_up_to(const std::filesystem::path& file, const limits::Limit& limit);

// Returns the error for a file that is larger than `limit`.
Error oversized_file_error(const std::filesystem::path& file, const limits::Limit& limit);

}  // namespace base
