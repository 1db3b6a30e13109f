// SPDX-License-Identifier: Apache-2.0
#include "base/text_file.h"

#include "base/descriptor.h"
#include "base/text.h"
#include "base/wait.h"

#include <algorithm>
#include <cerrno>
#include <codecvt>
#include <map>
#include <memory>
#include <mutex>

#include <boost/locale/encoding_utf.hpp>
#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

namespace base {

namespace {

Result<std::string> read_pipe(const std::filesystem::path& file, const limits::Limit& limit) {
  constexpr int kMaxCancelDelayMillis = 50;
  const auto failure = [&] {
    return Error(ErrorCode::io,
                 fmt::format("{}: cannot read file: {}", file.string(), reason_of(errno)));
  };
  // Standard input cannot be opened again if it is a socket, or another user's pipe.
  const Descriptor in(file == kStandardInput
                          ? ::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
                          : ::open(file.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (!in) return failure();

  std::string bytes;
  std::string buffer(64 * limits::kKiB, '\0');
  const auto has_ended = [&]() -> Result<bool> {
    pollfd input{*in, POLLIN, 0};
    if (::poll(&input, 1, kMaxCancelDelayMillis) <= 0) return false;
    const auto count = ::read(*in, buffer.data(), buffer.size());
    if (count < 0) return errno == EINTR || errno == EAGAIN ? Result<bool>(false) : failure();
    bytes.append(buffer, 0, static_cast<std::size_t>(count));
    if (bytes.size() > limit.value) return oversized_file_error(file, limit);
    return count == 0;
  };
  const Wait wait{.timeout = std::chrono::seconds(limits::kPipeTime.value), .interval = {}};
  if (TRY(wait_until(wait, has_ended))) return bytes;
  return Error(ErrorCode::timeout,
               fmt::format("{}: no end of input within {}; check the command that writes it",
                           file.string(),
                           limits::kPipeTime.text()));
}

Result<std::string> read_pipe_once(const std::filesystem::path& file, const limits::Limit& limit) {
  static std::mutex mutex;
  static std::map<std::filesystem::path, Result<std::string>> pipes;
  const std::lock_guard lock(mutex);
  if (!pipes.contains(file)) pipes.emplace(file, read_pipe(file, limit));
  return pipes.at(file);
}

}  // namespace

bool is_pipe(const std::filesystem::path& file) {
  std::error_code failure;
  return file == kStandardInput || std::filesystem::is_fifo(file, failure);
}

Result<std::string> decode_text(std::string_view bytes) {
  // These facets consume the byte order mark, and take the byte order from it. iconv() would need
  // modules that the static binary cannot load.
  using Facet = std::codecvt<char32_t, char, std::mbstate_t>;
  constexpr unsigned long kMaxCodePoint = 0x10ffff;
  static const std::codecvt_utf8<char32_t, kMaxCodePoint, std::consume_header> utf8;
  static const std::codecvt_utf16<char32_t, kMaxCodePoint, std::consume_header> utf16;
  const bool is_utf16 = bytes.starts_with("\xff\xfe") || bytes.starts_with("\xfe\xff");
  const Facet& facet = is_utf16 ? static_cast<const Facet&>(utf16) : utf8;

  std::u32string characters(bytes.size(), U'\0');
  std::mbstate_t state{};
  const char* read = nullptr;
  char32_t* const first = characters.data();
  char32_t* last = nullptr;
  facet.in(state, bytes.begin(), bytes.end(), read, first, first + characters.size(), last);

  char32_t* const end = std::find(first, last, U'\0');
  auto text = boost::locale::conv::utf_to_utf<char>(first, end);
  if (read != bytes.end() || end != last) {
    return Error(
        ErrorCode::invalid,
        fmt::format("line {} is not UTF-8 text; if this is the right file, save it as UTF-8",
                    std::ranges::count(text, '\n') + 1));
  }
  text = replace_all(std::move(text), "\r\n", "\n");
  std::ranges::replace(text, '\r', '\n');
  return text;
}

Result<std::string> read_text_file(const std::filesystem::path& file, const limits::Limit& limit) {
  const auto bytes =
      TRY(is_pipe(file) ? read_pipe_once(file, limit) : read_file_up_to(file, limit));
  auto text = decode_text(bytes);
  if (!text) return std::move(text).error().in(file.string());
  return text;
}

Error oversized_file_error(const std::filesystem::path& file, const limits::Limit& limit) {
  return {
      ErrorCode::invalid,
      fmt::format(
          "{}: larger than {}; check that this is the right file", file.string(), limit.text())};
}

}  // namespace base
