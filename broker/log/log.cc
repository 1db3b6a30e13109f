// SPDX-License-Identifier: Apache-2.0
#include "broker/log/log.h"

#include "base/text.h"
#include "broker/log/syslog.h"

#include <algorithm>
#include <chrono>
#include <ctime>
#include <filesystem>
#include <memory>
#include <mutex>
#include <vector>

#include <fcntl.h>
#include <spdlog/sinks/basic_file_sink.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <unistd.h>

namespace broker::log {

namespace internal {
std::atomic<bool> debug_on{false};
std::atomic<bool> trace_on{false};
}  // namespace internal

namespace {

constexpr std::string_view kNames[] = {"TRC", "DBG", "INF", "WRN", "ERR", "FTL"};

// Colors of nats-server on a terminal. Source: nats-server logger/log.go setColoredLabelFormats.
constexpr std::string_view kColors[] = {
    "\033[33m", "\033[36m", "\033[32m", "\033[0;93m", "\033[31m", "\033[31m"};

std::string format_timestamp(std::string_view pattern_date, bool utc) {
  const auto now = std::chrono::system_clock::now();
  const auto micros =
      std::chrono::duration_cast<std::chrono::microseconds>(now.time_since_epoch()).count() %
      1'000'000;
  const std::time_t seconds = std::chrono::system_clock::to_time_t(now);
  std::tm parts{};
  utc ? gmtime_r(&seconds, &parts) : localtime_r(&seconds, &parts);
  char text[64];
  const auto length = std::strftime(text, sizeof text, std::string(pattern_date).c_str(), &parts);
  return fmt::format("{}.{:06}", std::string_view(text, length), micros);
}

using Sink = std::shared_ptr<spdlog::sinks::sink>;

// Lines are already formatted; spdlog only writes them.
Sink with_plain_pattern(Sink sink) {
  sink->set_pattern("%v");
  return sink;
}

Sink open_sink(const Settings& settings) {
  if (settings.file.empty())
    return with_plain_pattern(std::make_shared<spdlog::sinks::stderr_sink_st>());
  return with_plain_pattern(std::make_shared<spdlog::sinks::basic_file_sink_st>(settings.file));
}

struct State {
  std::mutex mutex;
  Settings settings;
  Sink sink = open_sink({});
  std::optional<Syslog> syslog = {};
  std::uint64_t written = 0;
};

State& state() {
  static State the_state;
  return the_state;
}

std::uint64_t file_size_or_zero(const std::string& file) {
  std::error_code none;
  const auto size = file.empty() ? 0 : std::filesystem::file_size(file, none);
  return none ? 0 : size;
}

void remove_old_files(const Settings& settings) {
  namespace fs = std::filesystem;
  const fs::path file(settings.file);
  std::vector<fs::path> old;
  std::error_code ignored;
  for (const auto& entry :
       fs::directory_iterator(file.parent_path().empty() ? "." : file.parent_path(), ignored)) {
    if (entry.path().filename().string().starts_with(file.filename().string() + "."))
      old.push_back(entry.path());
  }

  std::sort(old.begin(), old.end());
  while (old.size() > static_cast<std::size_t>(settings.keep_files)) {
    fs::remove(old.front(), ignored);
    old.erase(old.begin());
  }
}

// REQUIRES: the mutex is held.
void rotate(State& s) {
  s.sink.reset();
  std::error_code ignored;
  std::filesystem::rename(
      s.settings.file,
      s.settings.file + "." + format_timestamp("%Y.%m.%d.%H.%M.%S", s.settings.utc),
      ignored);
  s.sink = open_sink(s.settings);
  s.written = 0;
  if (s.settings.keep_files > 0) remove_old_files(s.settings);
}

// Fails if the file cannot be opened. Needed because spdlog creates missing directories, whereas
// nats-server reports an error.
base::Result<void> check_file(const std::string& file) {
  if (file.empty()) return {};
  const int fd = ::open(file.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0640);
  if (fd < 0) {
    return base::Error(
        base::ErrorCode::io,
        fmt::format("error opening file: open {}: {}", file, base::reason_of(errno)));
  }
  ::close(fd);
  return {};
}

// Like nats-server, maps trace lines to the severity `notice`.
constexpr Syslog::Severity kSeverities[] = {Syslog::Severity::notice,
                                            Syslog::Severity::debug,
                                            Syslog::Severity::notice,
                                            Syslog::Severity::warning,
                                            Syslog::Severity::error,
                                            Syslog::Severity::critical};

base::Result<std::optional<Syslog>> open_syslog(const Settings& settings) {
  if (!settings.file.empty() || !(settings.syslog || !settings.remote_syslog.empty()))
    return std::optional<Syslog>();
  return std::optional<Syslog>(TRY(Syslog::open(settings.remote_syslog)));
}

}  // namespace

base::Result<void> configure(const Settings& settings) {
  TRY(check_file(settings.file));
  auto syslog = TRY(open_syslog(settings));

  auto& s = state();
  const std::lock_guard lock(s.mutex);
  try {
    s.sink = open_sink(settings);
  } catch (const spdlog::spdlog_ex& failure) {
    return base::Error(base::ErrorCode::io, fmt::format("error opening file: {}", failure.what()));
  }

  s.syslog = std::move(syslog);
  s.settings = settings;
  s.written = file_size_or_zero(settings.file);
  set_debug(settings.debug);
  set_trace(settings.trace);
  return {};
}

base::Result<void> reopen() {
  auto& s = state();
  const std::lock_guard lock(s.mutex);
  if (s.settings.file.empty()) return base::Error(base::ErrorCode::invalid, "not a file logger");
  try {
    s.sink = open_sink(s.settings);
  } catch (const spdlog::spdlog_ex& failure) {
    return base::Error(base::ErrorCode::io, failure.what());
  }
  s.written = file_size_or_zero(s.settings.file);
  return {};
}

void set_debug(bool on) {
  internal::debug_on.store(on, std::memory_order_relaxed);
}

void set_trace(bool on) {
  internal::trace_on.store(on, std::memory_order_relaxed);
}

void internal::write(Level level, std::string_view text) {
  auto& s = state();
  const std::lock_guard lock(s.mutex);
  const auto index = static_cast<std::size_t>(level);
  if (s.syslog) return s.syslog->write(kSeverities[index], text);

  std::string line = fmt::format("[{}] ", ::getpid());
  if (s.settings.time) line += format_timestamp("%Y/%m/%d %H:%M:%S", s.settings.utc) + " ";
  line += s.settings.color ? fmt::format("[{}{}\033[0m] ", kColors[index], kNames[index])
                           : fmt::format("[{}] ", kNames[index]);
  line += text;

  spdlog::details::log_msg message("", spdlog::level::info, line);
  try {
    s.sink->log(message);
    s.sink->flush();
    s.written += line.size() + 1;
    if (s.settings.rotate_at_bytes > 0 && s.written > s.settings.rotate_at_bytes) rotate(s);
  } catch (const spdlog::spdlog_ex&) {
    // A write error, such as a full disk, drops the line and never terminates the process.
    if (!s.sink) s.sink = open_sink({});
  }
}

}  // namespace broker::log
